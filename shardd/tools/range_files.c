#include "shardd/tools/range_files.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/query/index/index_form.h"
#include "common/store/files/location.h"
#include "shardd/migration/migrations.h"
#include "shardd/migration/recipient.h"
#include "shardd/ranges/shard_index.h"

// The part of a range that lies in one interval of the store. All its documents are in that interval's file.
struct piece {
  struct key_range keys;
  size_t range; // the position of the range in the request
  uint32_t file;
  int64_t documents;
};

struct pieces { // ascending and disjoint
  struct piece *items;
  size_t n, capacity;
  bool counted;
};

struct survey {
  struct shard *sh;
  struct collection *collection; // referenced
  struct shard_key key;
  bool count;
};

// --- the pieces of a range ---

static void add_piece(struct arena *a, struct pieces *p, struct piece piece) {
  ARENA_PUSH(a, p->items, p->n, p->capacity, piece);
}

static size_t interval_of(const struct collection *c, struct key key) {
  size_t low = 0, high = c->n_intervals;
  while (high - low > 1) {
    size_t middle = low + (high - low) / 2;
    if (key_compare(c->intervals[middle].min, key) <= 0)
      low = middle;
    else
      high = middle;
  }
  return low;
}

static bool has_interval(const struct collection *c, uint32_t file) {
  for (size_t i = 0; i < c->n_intervals; i++)
    if (c->intervals[i].file == file) return true;
  return false;
}

// A range of all keys needs no scan. An unsharded collection depends on that, because its files can have another key.
static void add_all_files(struct arena *a, const struct collection *c, struct pieces *p) {
  for (size_t i = 0; i < c->n_files; i++)
    if (c->files[i]->state == FILE_ACTIVE && has_interval(c, c->files[i]->id))
      add_piece(a, p, (struct piece){.file = c->files[i]->id, .documents = c->files[i]->count});
  p->counted = true;
}

[[nodiscard]] static bool add_range(struct arena *a, const struct survey *s, const bson_t *min, const bson_t *max,
                                    size_t position, struct pieces *p, struct error *err) {
  const struct collection *c = s->collection;
  if (!shard_key_is_bound(&s->key, min) || !shard_key_is_bound(&s->key, max))
    return error_set(err, ERR_BadValue, "The range %s does not fit the shard key", range_text(a, min, max));
  struct key_range keys = shard_index_range(a, min, max);
  if (p->counted || key_compare(keys.low, keys.high) >= 0 ||
      (p->n && key_compare(p->items[p->n - 1].keys.high, keys.low) > 0))
    return error_set(err, ERR_BadValue, "The ranges must be ascending and disjoint");
  if (bound_is_all(min, BSON_TYPE_MINKEY) && bound_is_all(max, BSON_TYPE_MAXKEY)) {
    add_all_files(a, c, p);
    return true;
  }
  for (size_t i = interval_of(c, keys.low); i < c->n_intervals && key_compare(keys.low, keys.high) < 0; i++) {
    bool is_cut = i + 1 < c->n_intervals && key_compare(c->intervals[i + 1].min, keys.high) < 0;
    struct key end = is_cut ? c->intervals[i + 1].min : keys.high;
    add_piece(a, p, (struct piece){.keys = {keys.low, end}, .range = position, .file = c->intervals[i].file});
    keys.low = end;
  }
  return true;
}

// --- counting ---

static void count_key(struct pieces *p, struct key key) {
  size_t low = 0, high = p->n;
  while (low < high) {
    size_t middle = low + (high - low) / 2;
    if (key_compare(p->items[middle].keys.high, key) <= 0)
      low = middle + 1;
    else
      high = middle;
  }
  if (low < p->n && key_compare(p->items[low].keys.low, key) <= 0) p->items[low].documents++;
}

static void count_document(const struct survey *s, struct pieces *p, struct arena *scratch, const bson_t *doc) {
  const bson_t *values;
  struct error ignored;
  if (doc && shard_key_of_document(&s->key, scratch, doc, &values, &ignored)) count_key(p, bound_key(scratch, values));
  arena_reset(scratch);
}

// Counts all pieces in one scan, because a scan for each piece would seek in every file. The index of a hashed key can
// have been dropped, and the scan then reads the documents.
[[nodiscard]] static bool count_pieces(struct operation *op, const struct survey *s, struct pieces *p,
                                       struct error *err) {
  if (!s->count || p->counted || !p->n) return true;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  const struct index *index = shard_index_find(s->collection, &s->key, NULL);
  if (index && (index->multikey || index->form->collation)) index = NULL;
  struct key_range span = {p->items[0].keys.low, p->items[p->n - 1].keys.high};
  struct scan *scan = scan_open(a, s->collection, &(struct scan_spec){.index = index, .ranges = &span, .n_ranges = 1});
  struct scan_row row;
  while (scan_next(scan, &row, err)) {
    if (index)
      count_key(p, row.key);
    else
      count_document(s, p, scratch, scan_document(scan, &row));
    if (!op_yield_due(op)) continue;
    scan_save(scan);
    if (!op_yield(op, err)) return false;
  }
  return !err->code;
}

// --- the reply ---

static const char *file_name(struct arena *a, const struct range_file *f) {
  return basename(range_file_path(a, f));
}

// Appends the files of the pieces from *next on that belong to one range, and advances *next. Files can have been merged
// during the count, and a file can have several pieces of a range.
static void append_files(struct arena *a, const struct survey *s, struct pieces *p, size_t range, size_t *next,
                         bson_t *to) {
  const struct collection *now = store_collection_by_uuid(s->sh->node.store, s->collection->uuid);
  struct bson_array files = BSON_ARRAY_BEGIN(to, "files");
  size_t first = *next;
  for (; *next < p->n && p->items[*next].range == range; ++*next)
    if (now != s->collection) p->items[*next].file = collection_file_now(s->collection, p->items[*next].file);
  for (size_t i = first; now && i < *next; i++) {
    const struct range_file *f = collection_file(now, p->items[i].file);
    if (!f) continue;
    int64_t documents = 0;
    for (struct piece *same = p->items + i; same < p->items + *next; same++) {
      if (same->file != f->id) continue;
      documents += same->documents;
      same->file = 0;
    }
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&files);
    BSON_APPEND_UTF8(row, "name", file_name(a, f));
    if (s->count) BSON_APPEND_INT64(row, "documents", documents);
    bson_array_end_doc(&files, row);
  }
  bson_array_end(to, &files);
}

[[nodiscard]] static bool append_ranges(struct request *r, const struct survey *s, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct pieces pieces = {0};
  struct bson_array rows = {.bson = arena_bson(a)};
  size_t n = 0, next = 0;
  bson_t range, min, max;
  for (struct array_reader ranges = array_at(r->body, "ranges"); array_next_doc(&ranges, &range); n++) {
    if (!doc_doc(&range, "min", &min) || !doc_doc(&range, "max", &max))
      return error_set(err, ERR_BadValue, "A range needs min and max");
    if (!add_range(a, s, &min, &max, n, &pieces, err) || !op_yield_if_due(r->op, err)) return false;
  }
  if (!count_pieces(r->op, s, &pieces, err)) return false;
  for (size_t i = 0; i < n; i++) {
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&rows);
    append_files(a, s, &pieces, i, &next, row);
    bson_array_end_doc(&rows, row);
    if (!op_yield_if_due(r->op, err)) return false;
  }
  return BSON_APPEND_ARRAY(reply, "ranges", rows.bson);
}

// No interval leads to the file of an incoming range before its adoption.
static void add_staged_file(struct arena *a, const struct survey *s, const uint8_t migration[16], struct pieces *p) {
  const struct migration_recipient *r = s->sh->migrations->recipient;
  const struct collection *now = store_collection_by_uuid(s->sh->node.store, s->collection->uuid);
  const struct range_file *f = now && r && !memcmp(r->id, migration, 16) ? collection_file(now, r->file) : NULL;
  if (f) add_piece(a, p, (struct piece){.file = f->id, .documents = f->count});
  p->counted = true;
}

[[nodiscard]] static bool add_task(struct operation *op, const struct survey *s, const struct range_deletion_doc *t,
                                   struct bson_array *rows, struct error *err) {
  struct arena *a = op->arena;
  struct pieces pieces = {0};
  bool incoming = t->pending && strcmp(t->donor, s->sh->name) != 0;
  // The bounds of a task can be older than a refinement of the shard key.
  const bson_t *min = shard_key_refined_bound(&s->key, a, t->min), *max = shard_key_refined_bound(&s->key, a, t->max);
  if (incoming && !migration_is_adopted(op, s->sh, t->id))
    add_staged_file(a, s, t->id, &pieces);
  else if (!add_range(a, s, min, max, 0, &pieces, err) || !count_pieces(op, s, &pieces, err))
    return false;
  bson_t *row = BSON_ARRAY_BEGIN_DOC(rows);
  BCON_APPEND(row, "min", BCON_DOCUMENT(min), "max", BCON_DOCUMENT(max), "incoming", BCON_BOOL(incoming));
  append_files(a, s, &pieces, 0, &(size_t){0}, row);
  bson_array_end_doc(rows, row);
  return op_yield_if_due(op, err);
}

[[nodiscard]] static bool append_tasks(struct operation *op, const struct survey *s, bson_t *reply, struct error *err) {
  struct arena *a = op->arena;
  struct bson_array rows = {.bson = arena_bson(a)};
  struct range_deletion_doc task;
  bson_t *filter = arena_bson(a);
  const bson_t **docs;
  doc_append_uuid(filter, "collectionUuid", s->collection->uuid);
  size_t n = local_find(&s->sh->node, a, RANGE_DELETIONS_NS, filter, NULL, 0, &docs);
  for (size_t i = 0; i < n; i++)
    if (!range_deletion_doc_parse(a, docs[i], &task, err) || !add_task(op, s, &task, &rows, err)) return false;
  return BSON_APPEND_ARRAY(reply, "tasks", rows.bson);
}

static void append_location(struct request *r, const struct collection *c, bson_t *reply) {
  struct arena *a = r->op->arena;
  const char *path = range_file_path(a, c->files[0]);
  bson_t point;
  BSON_APPEND_UTF8(reply, "directory", arena_printf(a, "%.*s", (int)(basename(path) - path - 1), path));
  const struct range_file *f =
      doc_doc(r->body, "point", &point) ? collection_file_for(c, bound_point(a, &point)) : NULL;
  if (f) BSON_APPEND_UTF8(reply, "file", file_name(a, f));
}

[[nodiscard]] static bool run_range_files(struct request *r, bson_t *reply, struct error *err) {
  struct survey s = {.sh = shard_of(r), .count = doc_bool(r->body, "count", false)};
  struct store *store = s.sh->node.store;
  uint8_t uuid[16];
  bson_t pattern;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  if (!shard_require_identity(s.sh, err) || !request_required_doc(r, "key", &pattern, err) ||
      !shard_key_parse(r->op->arena, &pattern, &s.key, err))
    return false;
  s.collection =
      doc_uuid(r->body, "uuid", uuid) ? store_collection_by_uuid(store, uuid) : store_collection(store, r->coll);
  if (!s.collection || !s.collection->n_files) return true;
  append_location(r, collection_ref(s.collection), reply);
  bool ok =
      append_ranges(r, &s, reply, err) && (!doc_bool(r->body, "tasks", false) || append_tasks(r->op, &s, reply, err));
  collection_unref(s.collection);
  return ok;
}

const struct command shardd_range_file_commands[] = {
    {"_shardletRangeFiles", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, run_range_files,
     "Returns the files that store ranges of the shard key."},
    {0},
};
