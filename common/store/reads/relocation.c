// Scans that follow documents from file to file. See relocation.h.
#include "common/store/reads/relocation.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/base/map.h"
#include "common/query/match/bounds_checker.h"
#include "common/store/reads/source.h"

struct due {
  int64_t rid;
  struct buf key; // of the document's first row
};

struct follower {
  struct follower *next, *prev;
  struct scan *scan;
  struct id_set hidden; // documents that were returned already, or that are in `due`
  struct map *by_rid;   // the members of `due`; NULL until there is one
  struct due **due;     // the documents that no source will return; the next one is at the end
  size_t n_due, cap_due;
  bool unsorted;
  struct due *taken; // the row that was taken from `due` last
};

void scan_follow_relocations(struct scan *s) {
  if (s->n_sources < 2 && !(s->ordered && s->indexed)) return;
  s->follower = arena_zalloc(s->arena, sizeof *s->follower);
  s->follower->scan = s;
  DL_APPEND(s->core->followers, s->follower);
}

static void due_free(void *arg) {
  struct due *d = arg;
  if (d) buf_free(&d->key);
  free(d);
}

void relocation_end(struct scan *s) {
  if (!s->follower) return;
  DL_DELETE(s->core->followers, s->follower);
  id_set_free(&s->follower->hidden);
  map_free(s->follower->by_rid, due_free);
  due_free(s->follower->taken);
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

// Returns the position of the key's range in the scan's direction, or n_ranges if there is none.
static size_t range_with(const struct scan *s, struct key key) {
  for (size_t i = 0; i < s->n_ranges; i++) {
    const struct key_range *r = &s->ranges[s->backward ? s->n_ranges - 1 - i : i];
    if (key_compare(key, r->low) >= 0 && (!r->high.len || key_compare(key, r->high) < 0)) return i;
  }
  return s->n_ranges;
}

// Finds the key of the first row of the document in the scan's direction. Returns false if the scan covers none.
static bool first_key(const struct scan *s, struct arena *a, const bson_t *doc, struct key *out) {
  const struct collection *c = s->collection;
  struct buf leap __attribute__((cleanup(buf_cleanup))) = {0};
  struct index_keys keys = {0};
  *out = (struct key){0};
  if (!s->indexed) return true;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (c->indexes[i]->id == s->index_id && !index_form_keys(a, c->indexes[i]->form, doc, &keys, NULL)) return false;
  for (size_t i = 0; i < keys.n; i++) {
    *out = keys.keys[s->backward ? keys.n - 1 - i : i];
    if (range_with(s, *out) < s->n_ranges && (!s->sieve || sieve_passes(s->sieve, *out, s->backward, &leap)))
      return true;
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

static struct key key_in(const struct buf *b) {
  return (struct key){b->data, b->len};
}

// Compares two rows in the scan's direction.
static int compare_rows(const struct scan *s, struct key a, int64_t a_rid, struct key b, int64_t b_rid) {
  int order = s->indexed ? key_compare(a, b) : 0;
  if (!order) order = (a_rid > b_rid) - (a_rid < b_rid);
  return s->backward ? -order : order;
}

static bool is_behind(const struct source *x, struct key key, int64_t rid) {
  return x->placed ? compare_rows(x->scan, key, rid, key_in(&x->at_key), x->at_rid) <= 0 : x->ended;
}

static bool was_passed(const struct scan *s, const struct source *x, struct key key, int64_t rid) {
  const struct table_index *i = s->indexed && x->file ? table_index(&x->file->table, s->index_id) : NULL;
  bool by_seen = i && i->multikey && !s->every_key;
  if (by_seen && id_set_has(&x->seen, rid)) return true;
  if (by_seen && !s->ordered) return false;
  if (s->by_order) return s->n_heap ? is_behind(s->heap[0], key, rid) : x->ended;
  size_t at = (size_t)(x - s->sources);
  return at < s->at || (at == s->at && is_behind(x, key, rid));
}

// --- the documents that are due ---

static struct due *due_of(const struct follower *f, int64_t rid) {
  return f->by_rid ? map_get(f->by_rid, &rid, sizeof rid) : NULL;
}

static void add_due(struct follower *f, int64_t rid, struct key key) {
  struct due *d = due_of(f, rid);
  if (!d) {
    if (!f->by_rid) f->by_rid = map_new();
    d = object_new(sizeof *d);
    d->rid = rid;
    map_put(f->by_rid, &rid, sizeof rid, d);
    ARENA_PUSH(f->scan->arena, f->due, f->n_due, f->cap_due, d);
  } else if (key_compare(key, key_in(&d->key)) == 0) {
    return;
  }
  buf_clear(&d->key);
  if (key.len) buf_add(&d->key, key.data, key.len);
  f->unsorted = f->scan->ordered;
}

// Hides the document's rows from the sources, and makes it due unless the scan has passed it in the source x.
static void take_over(struct follower *f, const struct source *x, struct store_file *file, int64_t rid) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  sqlite3_stmt *held;
  struct key bytes, key;
  if (!table_get(&file->table, rid, &held, &bytes)) return;
  const bson_t *doc = arena_bson_copy(a, bytes.data, bytes.len);
  table_cursor_back(&file->table, CURSOR_GET, held);
  bool covered = first_key(f->scan, a, doc, &key);
  if (covered || (x->file && x->file->heir)) (void)id_set_add(&f->hidden, rid); // A merged file may have an older key.
  if (covered && !was_passed(f->scan, x, key, rid)) add_due(f, rid, key);
}

void relocation_begins(struct store_file *from, int64_t rid) {
  from->core->relocated = true;
  for (struct follower *f = from->core->followers; f; f = f->next) {
    const struct source *x = id_set_has(&f->hidden, rid) ? NULL : source_of(f->scan, from, rid);
    if (x) take_over(f, x, from, rid);
  }
}

void relocation_stored(struct store_file *in, int64_t rid) {
  if (!in->core || !in->core->relocated || in->state != FILE_ACTIVE) return;
  for (struct follower *f = in->core->followers; f; f = f->next) {
    const struct scan *s = f->scan;
    if (!s->ordered || !s->indexed) continue;
    bool due = due_of(f, rid) != NULL;
    const struct source *x = due ? s->sources : id_set_has(&f->hidden, rid) ? NULL : source_of(s, in, rid);
    if (due || (x && x->file && x->file->heir)) take_over(f, x, in, rid);
  }
}

static int later_first(const void *a, const void *b, void *scan) {
  const struct due *x = *(struct due *const *)a, *y = *(struct due *const *)b;
  return compare_rows(scan, key_in(&y->key), y->rid, key_in(&x->key), x->rid);
}

// Makes all sources of an ordered scan continue after the row, because documents may arrive there.
static void place_sources(struct scan *s, struct source *next, const struct scan_row *row) {
  if (next) source_save(next, true);
  scan_save(s);
  for (struct source *x = s->sources; x < s->sources + s->n_sources; x++) {
    x->ended = x->parked = false;
    x->placed = true;
    x->range = range_with(s, row->key);
    buf_clear(&x->at_key);
    if (row->key.len) buf_add(&x->at_key, row->key.data, row->key.len);
    x->at_rid = row->rid;
    x->at_file = s->backward ? 0 : UINT32_MAX; // the ids file continues behind the key
  }
  s->heap[0] = s->sources;
  s->n_heap = 1;
  s->heap_ready = false;
  s->at = 0;
}

bool relocation_next(struct scan *s, struct source *next, struct scan_row *row) {
  struct follower *f = s->follower;
  if (!f || !f->n_due || (next && !s->ordered)) return false;
  if (f->unsorted) qsort_r(f->due, f->n_due, sizeof(struct due *), later_first, s);
  f->unsorted = false;
  while (f->n_due) {
    struct due *d = f->due[f->n_due - 1];
    if (next && compare_rows(s, key_in(&d->key), d->rid, next->key, next->rid) > 0) break;
    f->n_due--;
    due_free(f->taken);
    f->taken = map_remove(f->by_rid, &d->rid, sizeof d->rid);
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    const bson_t *doc;
    struct key key;
    *row = (struct scan_row){.rid = d->rid};
    if (!store_follow_rid(s->collection, a, &row->file, d->rid, &doc) || !first_key(s, a, doc, &key)) continue;
    // An update has moved the document to a place that the scan has passed.
    if (s->ordered && key_compare(key, key_in(&d->key)) != 0) continue;
    buf_clear(&d->key);
    if (key.len) buf_add(&d->key, key.data, key.len);
    row->key = key_in(&d->key);
    if (s->ordered) place_sources(s, next, row);
    return true;
  }
  return false;
}
