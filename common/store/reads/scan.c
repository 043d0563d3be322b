// Scans, which read their sources one after another or merge them in order.
#include "common/store/reads/scan.h"

#include "common/store/reads/scan_tail.h"

#include "common/base/heap.h"
#include "common/bson/doc.h"
#include "common/store/reads/relocation.h"
#include "common/store/reads/scan_count.h"
#include "common/store/reads/source.h"

// --- opening ---

static struct key keep(struct arena *a, struct key k) {
  return (struct key){.data = arena_memdup(a, k.data ? k.data : (const uint8_t *)"", k.len), .len = k.len};
}

static void copy_ranges(struct scan *s, const struct scan_spec *spec) {
  static const struct key_range everything;
  bool all = spec->n_ranges == 0 || !spec->index;
  const struct key_range *from = all ? &everything : spec->ranges;
  s->n_ranges = all ? 1 : spec->n_ranges;
  s->ranges = arena_alloc(s->arena, s->n_ranges * sizeof *s->ranges);
  for (size_t i = 0; i < s->n_ranges; i++)
    s->ranges[i] = (struct key_range){.low = keep(s->arena, from[i].low), .high = keep(s->arena, from[i].high)};
}

// The ids file takes the place of the _id index of all files that have none.
static void add_sources(struct scan *s) {
  const struct collection *c = s->collection;
  bool by_id = s->indexed && s->index_id == 0, ids = false;
  s->sources = arena_zalloc(s->arena, (c->n_files + 1) * sizeof *s->sources);
  for (size_t i = 0; i < c->n_files; i++) {
    struct store_file *f = c->files[i]->handle;
    if (!scan_includes(s, c->files[i])) continue;
    file_ref(f)->scans++;
    if (by_id && !f->table.own_id) {
      ids = true;
    } else {
      s->sources[s->n_sources++] = (struct source){.scan = s, .file = f};
    }
  }
  if (ids) s->sources[s->n_sources++] = (struct source){.scan = s};
  s->heap = arena_alloc(s->arena, (s->n_sources + 1) * sizeof(*s->heap));
}

static void close_with_arena(void *arg) {
  scan_close(arg);
}

struct scan *scan_open(struct arena *a, struct collection *c, const struct scan_spec *spec) {
  struct scan *s = arena_zalloc(a, sizeof *s);
  s->arena = a;
  s->store = c->store;
  s->collection = collection_ref(c);
  s->core = core_of(c);
  s->indexed = spec->index != NULL;
  s->index_id = spec->index ? spec->index->id : 0;
  s->backward = spec->backward;
  s->only_file = spec->only_file;
  s->sieve = spec->sieve;
  s->fields = s->indexed || !s->backward ? spec->fields : NULL;
  s->every_key = spec->every_key;
  s->doc = arena_alloc(a, sizeof *s->doc);
  copy_ranges(s, spec);
  add_sources(s);
  s->ordered = spec->by_order;
  s->by_order = spec->by_order && s->n_sources > 1;
  arena_on_free(a, close_with_arena, s);
  return s;
}

// --- saving and closing ---

void scans_save_all(struct store *s) {
  while (s->active) scan_save(s->active);
}

void scan_close(struct scan *s) {
  if (!s || s->closed) return;
  s->closed = true;
  relocation_end(s);
  scan_release_document(s);
  buf_free(&s->doc_copy);
  for (size_t i = 0; i < s->n_sources; i++) source_free(&s->sources[i]);
  scan_save(s);
  const struct collection *c = s->collection;
  for (size_t i = 0; i < c->n_files; i++) {
    if (scan_includes(s, c->files[i])) file_scan_ends(c->files[i]->handle);
  }
  collection_unref(s->collection);
}

// --- rows ---

static bool is_before(const void *a, const void *b, const void *unused) {
  return source_compare(*(struct source *const *)a, *(struct source *const *)b) < 0;
}

static const struct heap_type next_first = {.size = sizeof(struct source *), .precedes = is_before};

static inline void sift_down(struct scan *s, size_t at) {
  struct source *moved = s->heap[at];
  heap_sift_down(next_first, s->heap, s->n_heap, at, &moved);
}

// A scan can merge more files than the process may keep open. The sources beyond that limit do not pin their files.
static inline bool pins_too_many(const struct scan *s) {
  return s->store->n_open > s->store->most_open;
}

[[nodiscard]] static enum step fill_heap(struct scan *s, struct error *err) {
  s->n_heap = 0;
  for (struct source *x = s->sources; x < s->sources + s->n_sources; x++) {
    enum step got = x->parked ? STEP_ROW : source_next(x, err);
    if (got == STEP_KILLED) return got;
    if (got == STEP_END) continue;
    s->heap[s->n_heap++] = x;
    if (!x->parked && x->file && pins_too_many(s)) source_park(x);
  }
  for (size_t i = s->n_heap / 2; i-- > 0;) sift_down(s, i);
  s->heap_ready = true;
  return s->n_heap ? STEP_ROW : STEP_END;
}

[[nodiscard]] static inline enum step advance_first(struct scan *s, struct error *err) {
  struct source *x = s->heap[0];
  enum step got = source_next(x, err);
  if (got == STEP_KILLED) return got;
  if (got == STEP_END) s->heap[0] = s->heap[--s->n_heap];
  sift_down(s, 0);
  if (got == STEP_ROW && x != s->heap[0] && x->file && pins_too_many(s)) source_park(x);
  return got;
}

[[nodiscard]] static enum step next_merged(struct scan *s, struct source **from, struct error *err) {
  enum step got = !s->heap_ready ? fill_heap(s, err) : s->n_heap ? advance_first(s, err) : STEP_END;
  while (got != STEP_KILLED && s->n_heap && s->heap[0]->parked) got = advance_first(s, err);
  if (got == STEP_KILLED) return got;
  if (!s->n_heap) return STEP_END;
  *from = s->heap[0];
  return STEP_ROW;
}

[[nodiscard]] static enum step next_in_turn(struct scan *s, struct source **from, struct error *err) {
  for (; s->at < s->n_sources; s->at++) {
    enum step got = source_next(&s->sources[s->at], err);
    *from = &s->sources[s->at];
    if (got != STEP_END) return got;
  }
  return STEP_END;
}

bool scan_next(struct scan *s, struct scan_row *row, struct error *err) {
  if (err) err->code = 0;
  if (s->collection->dropped)
    return error_set(err, ERR_QueryPlanKilled, "collection dropped: %s was dropped while it was read",
                     s->collection->ns);
  struct source *from = NULL;
  // This step must also fail if the previous row's document could not be read.
  uint64_t before = s->unread ? s->store->unread - 1 : s->store->unread;
  enum step got;
  do {
    got = s->by_order ? next_merged(s, &from, err) : next_in_turn(s, &from, err);
  } while (got == STEP_ROW && !from->sifted && relocation_hides(s, from->rid));
  bool relocated = got != STEP_KILLED && s->follower && relocation_next(s, got == STEP_ROW ? from : NULL, row);
  if (!store_all_read(s->store, before, err)) return false;
  if (relocated) return true;
  if (got != STEP_ROW) {
    if (got == STEP_END) scan_save(s);
    return false;
  }
  *row = (struct scan_row){
      .file = from->file_id, .rid = from->rid, .key = from->key, .traits = from->traits, .sifted = from->sifted};
  return true;
}

void scan_skip(struct scan *s, struct key to) {
  if (!s->indexed) return;
  // In a merge, only the first source skips. Each other source that is before the key comes to the top later, and skips
  // then.
  if (!s->by_order && s->at < s->n_sources)
    source_skip(&s->sources[s->at], to);
  else if (s->by_order && s->heap_ready && s->n_heap)
    source_skip(s->heap[0], to);
}

bool scan_pass_rows(struct scan *s, int64_t n) {
  enum { MOST_KEY_BYTES = 512 }; // longer keys would make the step too long
  if (!s->indexed || s->by_order || s->backward || s->sieve || scan_met_relocation(s) || s->at == s->n_sources)
    return false;
  struct source *x = &s->sources[s->at];
  if (!x->stmt || !x->file || x->file->heir || x->key.len > MOST_KEY_BYTES) return false;
  const struct table_index *i = table_index(&x->file->table, s->index_id);
  if (!i || i->multikey || i->pending.set) return false;
  struct index_row start = {x->key, x->rid};
  sqlite3_stmt *nth = index_nth_row(&x->file->table, i->id, start, x->reader.end, n);
  bool found = db_step(x->pinned, nth);
  if (found) {
    x->key = column_key(nth, 0);
    x->rid = sqlite3_column_int64(nth, 1);
    source_save(x, false);
    s->keys += n;
  }
  sqlite3_finalize(nth);
  return found;
}

const bson_t *scan_next_in_file(struct scan *s, uint32_t *file, int64_t *rid) {
  if (s->indexed || s->fields || s->by_order || s->at == s->n_sources || scan_met_relocation(s)) return NULL;
  struct source *x = &s->sources[s->at];
  if (!x->stmt || x->file->heir) return NULL;
  if (!db_step(x->pinned, x->stmt)) {
    source_save(x, false); // scan_next() finds the end again
    return NULL;
  }
  s->keys++;
  *file = x->file_id;
  *rid = x->rid = sqlite3_column_int64(x->stmt, 0);
  struct key bytes = column_document(x->pinned, x->stmt);
  doc_view(s->doc, bytes.data, bytes.len);
  return s->doc;
}

void scan_every_key(struct scan *s) {
  s->every_key = true;
}

// --- documents ---

const bson_t *scan_document(struct scan *s, const struct scan_row *row) {
  const struct source *from = NULL; // the source of the row, unless the scan has moved since
  if (s->by_order) {
    if (s->n_heap) from = s->heap[0];
  } else if (s->at < s->n_sources) {
    from = &s->sources[s->at];
  }
  struct key bytes;
  if (from && !s->indexed && !s->fields && from->stmt && from->rid == row->rid && !from->file->heir &&
      from->file_id == row->file) {
    bytes = column_document(from->file->table.db, from->stmt); // the source is still on this row, so no fetch is needed
  } else {
    struct store_file *f = scan_file(s, row->file);
    if (!f || !scan_fetch(s, f, row->rid)) return NULL;
    bytes = s->doc_bytes;
  }
  doc_view(s->doc, bytes.data, bytes.len);
  return s->doc;
}

int64_t scan_keys_examined(const struct scan *s) {
  return s->keys;
}

int64_t scan_seeks(const struct scan *s) {
  return s->seeks;
}

void collection_index_traits(const struct collection *c, const struct index *i, struct key_traits *to) {
  for (size_t k = 0; k < c->n_files; k++) {
    const struct table_index *t = table_index(&c->files[k]->handle->table, i->id);
    if (t) key_traits_add(to, &t->traits);
  }
}

static bool has_row(const struct scan *s, const struct source *from, int64_t rid) {
  return store_find_rid(s->collection, NULL, file_now(from->file)->table.file, rid, NULL);
}

[[nodiscard]] static bool position_lost(const struct source *from, struct error *err) {
  return error_set(err, ERR_CappedPositionLost,
                   "CollectionScan died due to position in capped collection being deleted. Last seen record id: "
                   "RecordId(%lld)",
                   (long long)from->rid);
}

bool scan_keeps_position(const struct scan *s, struct error *err) {
  for (const struct source *from = s->sources; from < s->sources + s->n_sources; from++) {
    if (!from->ended && from->rid && !has_row(s, from, from->rid)) return position_lost(from, err);
  }
  return true;
}

bool scan_tail(struct scan *s, struct error *err) {
  scan_save(s);
  s->at = 0;
  for (size_t i = 0; i < s->n_sources; i++) {
    struct source *from = &s->sources[i];
    if (from->rid && !has_row(s, from, from->rid)) return position_lost(from, err);
    if (!from->ended) continue;
    from->ended = false;
    from->range = 0;
    from->placed = from->rid != 0;
    from->at_rid = from->rid;
  }
  return true;
}
