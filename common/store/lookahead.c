// See lookahead.h. This file must follow apply.c: if applying a change tests a document that is not decided here, the
// result is correct, but reads wait for the search.
#include "common/store/lookahead.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/query/index/regex_filter.h"
#include "common/store/change_reader.h"
#include "common/store/internal.h"

// --- stored documents ---

struct walk {
  uint32_t file, index_id;
  int64_t after, last; // the record ids in (after, last] remain
  int64_t n;           // at most this many documents remain
  enum filter_limit limit;
};

// Advances over decided documents until a tick of the timer. Returns the job of an undecided document, or NULL.
static struct filter_job *walk_some(struct arena *a, struct table *t, const struct regex_filter *filter,
                                    struct walk *w) {
  enum { MOST_DOCUMENTS = 256 };
  struct filter_job *job = NULL;
  unsigned tick = budget_ticks;
  sqlite3_stmt *s = table_cursor(t, CURSOR_FORWARD);
  sqlite3_bind_int64(s, 1, w->after);
  for (int k = 0; k < MOST_DOCUMENTS && w->n > 0 && !job && (!k || tick == budget_ticks); k++, w->n--) {
    if (!db_step(t->db, s) || (w->after = sqlite3_column_int64(s, 0)) > w->last) {
      w->n = 0;
      break;
    }
    struct key bytes = column_document(t->db, s);
    const bson_t *doc = DOC_VIEW(bytes.data, bytes.len);
    job = filter_job_new(a, filter, doc, w->limit);
  }
  table_cursor_back(t, CURSOR_FORWARD, s);
  return job;
}

[[nodiscard]] static bool walk(struct store *s, struct walk w, struct budget *b, struct error *err) {
  while (w.n > 0) {
    struct store_file *f = file_find(s, w.file);
    if (!f || !table_has_regex_filter(&f->table) || !file_read(f)) return true;
    const struct table_index *i = table_index(&f->table, w.index_id);
    if (!i || !i->form.regex_filter) return true;
    // Documents that arrive during a yield are decided by their own writes.
    if (w.last >= f->table.next_rid) w.last = f->table.next_rid - 1;
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct filter_job *job = walk_some(a, &f->table, i->form.regex_filter, &w);
    if ((job && !filter_job_run(job, b, err)) || !budget_look(b, err)) return false;
  }
  return true;
}

bool lookahead_build(struct store *s, uint32_t file, uint32_t index_id, int64_t after, int64_t last, struct budget *b,
                     struct error *err) {
  return walk(s, (struct walk){file, index_id, after, last, INT64_MAX, FILTER_LIMITED}, b, err);
}

// --- entries ---

// An index that the entries declare themselves, as the commit of a transaction can.
struct declared {
  struct declared *next;
  uint8_t uuid[16];
  struct index_form form;
};

// Only applying an entry removes a file, so pointers to files stay valid across the yields. Pointers to their indexes do
// not, because a reader that opens a file can load its table again.
struct lookahead {
  struct store *store;
  uint64_t entry;
  struct arena *arena;
  struct declared *declared;
  struct budget *budget;
  struct error *err;
  bool ok;
};

static void declare(struct lookahead *l, const struct change *c) {
  bson_t spec;
  if (!change_doc_view(c->index_spec, &spec) || !doc_has(&spec, "partialFilterExpression")) return;
  struct declared *d = arena_alloc(l->arena, sizeof *d);
  d->next = l->declared;
  memcpy(d->uuid, c->uuid, sizeof d->uuid);
  (void)index_form_read(l->arena, doc_copy(l->arena, &spec), &d->form, NULL);
  l->declared = d;
}

static bool decide(const struct lookahead *l, const struct index_form *form, const bson_t *doc) {
  return regex_filter_decide(form->regex_filter, doc, FILTER_UNLIMITED, l->budget, l->err);
}

static bool decide_in_file(const struct lookahead *l, const struct store_file *f, const bson_t *doc) {
  for (size_t n = 0; f && doc && n < f->table.n_indexes; n++)
    if (!decide(l, &f->table.indexes[n]->form, doc)) return false;
  return true;
}

static bool decide_new(const struct lookahead *l, const struct store_file *f, const struct change *c) {
  for (const struct declared *d = l->declared; d; d = d->next)
    if (!memcmp(d->uuid, c->uuid, sizeof d->uuid) && !decide(l, &d->form, &c->doc)) return false;
  return decide_in_file(l, f, &c->doc);
}

// Decides the stored document of the change, after the change's patch if it has one.
static bool decide_stored(const struct lookahead *l, struct store_file *f, const struct change *c) {
  sqlite3_stmt *held;
  struct key bytes;
  if (!f || !table_has_regex_filter(&f->table) || !file_read(f) || !table_get(&f->table, c->rid, &held, &bytes))
    return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *doc = arena_bson_copy(a, bytes.data, bytes.len);
  table_cursor_back(&f->table, CURSOR_GET, held);
  if (c->patch.data) doc = patch_fits(c->patch, doc) ? patch_apply(a, c->patch, doc) : NULL;
  return decide_in_file(l, f, doc);
}

static bool has_entry(const struct lookahead *l, const struct store_file *f) {
  return f && f->table.db && l->entry <= f->table.db->applied;
}

// Decides the documents of a slice, and those whose buffered rows were lost in a restart (tables/table_build.c).
static bool decide_slice(const struct lookahead *l, const struct store_file *f, const struct change *c) {
  const struct table_index *i = f ? table_index(&f->table, c->index_id) : NULL;
  if (!i || has_entry(l, f)) return true;
  uint32_t file = f->table.file;
  struct walk lost = {file, i->id, i->buffered.first - 1, i->buffered.last, INT64_MAX, FILTER_UNLIMITED};
  struct walk slice = {file, i->id, c->after_rid, INT64_MAX, c->count, FILTER_UNLIMITED};
  if (!i->buffer && lost.last && !walk(l->store, lost, l->budget, l->err)) return false;
  return walk(l->store, slice, l->budget, l->err);
}

static bool decide_ready(const struct lookahead *l, const struct change *c) {
  const struct collection_core *core = map_get(l->store->by_uuid, c->uuid, sizeof c->uuid);
  for (size_t n = 0; core && n < core->n_files; n++)
    if (!decide_slice(l, core->files[n], c)) return false;
  return true;
}

static bool decide_change(void *ctx, const struct change *c) {
  struct lookahead *l = ctx;
  struct store_file *f = c->file ? file_find(l->store, c->file) : NULL;
  if (has_entry(l, f)) return true;
  switch (c->kind) {
  case CHANGE_PUT:
  case CHANGE_COPY: l->ok = c->patch.data ? decide_stored(l, f, c) : decide_new(l, f, c); break;
  case CHANGE_DELETE:
    // A scan that follows a relocation needs the keys of the deleted version (reads/relocation.h).
    if (c->relocates) l->ok = decide_stored(l, f, c);
    break;
  case CHANGE_BUILD: l->ok = decide_slice(l, f, c); break;
  case CHANGE_READY: l->ok = decide_ready(l, c); break;
  case CHANGE_INDEX: declare(l, c); break;
  case CHANGE_UNCOPY:
  case CHANGE_SESSION:
  case CHANGE_NOOP:
  case CHANGE_CREATE:
  case CHANGE_DROP:
  case CHANGE_RENAME:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: break;
  }
  l->ok = l->ok && budget_spend(l->budget, 1, l->err);
  return l->ok;
}

bool lookahead_may_concern(const bson_t *entry) {
  static const char option[] = "partialFilterExpression";
  return regex_filters_exist() || memmem(bson_get_data(entry), entry->len, option, sizeof option);
}

bool lookahead_entries(struct store *s, uint64_t first, const bson_t *entries, size_t n, struct budget *b,
                       struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct lookahead l = {.store = s, .arena = a, .budget = b, .err = err, .ok = true};
  regex_filter_keep_verdicts(true); // a transaction can have more slow documents than the cache
  for (size_t k = 0; k < n && l.ok; k++) {
    l.entry = first + k;
    changes_each(&entries[k], decide_change, &l);
  }
  regex_filter_keep_verdicts(false);
  return l.ok;
}
