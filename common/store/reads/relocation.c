// Scans that follow documents from file to file. See relocation.h.
#include "common/store/reads/relocation.h"

#include <utlist.h>

#include "common/store/reads/source.h"

struct follower {
  struct follower *next, *prev;
  struct scan *scan;
  struct id_set hidden; // documents that were returned already, or that are in `due`
  int64_t *due;         // documents to return after the last file
  size_t n_due, cap_due;
  struct buf key; // of the row that was taken from `due` last
};

void scan_follow_relocations(struct scan *s) {
  if (s->n_sources < 2) return;
  s->follower = arena_zalloc(s->arena, sizeof *s->follower);
  s->follower->scan = s;
  DL_APPEND(s->core->followers, s->follower);
}

void relocation_end(struct scan *s) {
  if (!s->follower) return;
  DL_DELETE(s->core->followers, s->follower);
  id_set_free(&s->follower->hidden);
  buf_free(&s->follower->key);
  s->follower = NULL;
}

bool scan_met_relocation(const struct scan *s) {
  return s->follower && s->follower->hidden.n;
}

bool relocation_hides(const struct scan *s, int64_t rid) {
  return s->follower && id_set_has(&s->follower->hidden, rid);
}

bool store_follow_rid(struct collection *c, struct arena *a, uint32_t *file, int64_t rid, const bson_t **doc) {
  const struct collection_core *core = core_of(c);
  if (store_find_rid(c, a, *file, rid, doc)) return true;
  for (size_t i = 0; (core->relocated || !*file) && i < core->n_files; i++) {
    uint32_t other = core->files[i]->table.file;
    if (core->files[i]->state != FILE_ACTIVE || other == *file || !store_find_rid(c, a, other, rid, doc)) continue;
    *file = other;
    return true;
  }
  return false;
}

// --- a document's place in a scan ---

static bool in_ranges(const struct scan *s, struct key key) {
  for (size_t i = 0; i < s->n_ranges; i++) {
    const struct key_range *r = &s->ranges[i];
    if (key_compare(key, r->low) >= 0 && (!r->high.len || key_compare(key, r->high) < 0)) return true;
  }
  return false;
}

// Finds the key of the first row of the document in the scan's direction. Returns false if the scan covers none.
static bool first_key(const struct scan *s, struct arena *a, const bson_t *doc, struct key *out) {
  const struct collection *c = s->collection;
  struct index_keys keys = {0};
  *out = (struct key){0};
  if (!s->indexed) return true;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (c->indexes[i]->id == s->index_id && !index_form_keys(a, c->indexes[i]->form, doc, &keys, NULL)) return false;
  for (size_t i = 0; i < keys.n; i++) {
    *out = keys.keys[s->backward ? keys.n - 1 - i : i];
    if (in_ranges(s, *out)) return true;
  }
  return false;
}

// Returns the source that has the rows of the document, or NULL. The rows of a merged file stay with their old source.
static struct source *source_of(const struct scan *s, const struct store_file *f, int64_t rid) {
  for (struct source *x = s->sources; x < s->sources + s->n_sources; x++) {
    sqlite3_stmt *held;
    struct key bytes;
    if (!x->file) return f->table.own_id ? NULL : x; // the ids file is the last source
    if (x->file == f) return x;
    if (file_now(x->file) != f || !file_read(x->file) || !table_get(&x->file->table, rid, &held, &bytes)) continue;
    table_cursor_back(&x->file->table, CURSOR_GET, held);
    return x;
  }
  return NULL;
}

static bool is_behind(const struct source *x, struct key key, int64_t rid) {
  if (!x->placed) return x->ended;
  int order = x->scan->indexed ? key_compare(key, (struct key){x->at_key.data, x->at_key.len}) : 0;
  if (!order) order = (rid > x->at_rid) - (rid < x->at_rid);
  return x->scan->backward ? order >= 0 : order <= 0;
}

static bool was_passed(const struct scan *s, const struct source *x, struct key key, int64_t rid) {
  const struct table_index *i = s->indexed && x->file ? table_index(&x->file->table, s->index_id) : NULL;
  if (i && i->multikey && !s->every_key) return id_set_has(&x->seen, rid);
  if (s->by_order) return s->n_heap ? is_behind(s->heap[0], key, rid) : x->ended;
  size_t at = (size_t)(x - s->sources);
  return at < s->at || (at == s->at && is_behind(x, key, rid));
}

// Each source of an ordered scan stands at its own next row, or at its end. A document may arrive before that place.
static void align_sources(struct scan *s) {
  const struct source *lead = s->n_heap ? s->heap[0] : NULL;
  for (struct source *x = s->sources; lead && lead->placed && x < s->sources + s->n_sources; x++) {
    if (x == lead) continue;
    x->ended = x->parked = false;
    x->placed = true;
    x->range = lead->range;
    buf_clear(&x->at_key);
    if (lead->at_key.len) buf_add(&x->at_key, lead->at_key.data, lead->at_key.len);
    x->at_rid = lead->at_rid;
    x->at_file = s->backward ? 0 : UINT32_MAX; // the ids file continues behind the key
  }
}

static void follow(struct follower *f, struct arena *a, const struct store_file *from, int64_t rid, const bson_t *doc) {
  struct scan *s = f->scan;
  struct key key;
  const struct source *x = id_set_has(&f->hidden, rid) ? NULL : source_of(s, from, rid);
  if (!x || !first_key(s, a, doc, &key)) return;
  bool passed = was_passed(s, x, key, rid);
  if (!passed && s->by_order) {
    align_sources(s);
    return;
  }
  (void)id_set_add(&f->hidden, rid);
  if (passed) return;
  f->due = arena_grow(s->arena, f->due, f->n_due, &f->cap_due, sizeof *f->due);
  f->due[f->n_due++] = rid;
}

void relocation_begins(struct store_file *from, int64_t rid) {
  sqlite3_stmt *held;
  struct key bytes;
  from->core->relocated = true;
  if (!from->core->followers || !table_get(&from->table, rid, &held, &bytes)) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *doc = arena_bson_copy(a, bytes.data, bytes.len);
  table_cursor_back(&from->table, CURSOR_GET, held);
  for (struct follower *f = from->core->followers; f; f = f->next) follow(f, a, from, rid, doc);
}

bool relocation_next(struct scan *s, struct scan_row *row) {
  struct follower *f = s->follower;
  while (f && f->n_due) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const bson_t *doc;
    struct key key;
    *row = (struct scan_row){.rid = f->due[--f->n_due]};
    if (!store_follow_rid(s->collection, a, &row->file, row->rid, &doc) || !first_key(s, a, doc, &key)) continue;
    buf_clear(&f->key);
    if (key.len) buf_add(&f->key, key.data, key.len);
    row->key = (struct key){f->key.data, f->key.len};
    return true;
  }
  return false;
}
