// The check makes up to four passes:
//
//   1. Read the documents, and add a hash of each expected row to the balance of the document's bucket.
//   2. Read the indexes, and subtract the hash of each row. Adjacent equal keys in a unique index are duplicates.
//   3. Look up the keys of the documents whose bucket is not balanced, to find missing rows.
//   4. Look up the documents of the rows whose bucket is not balanced, to find extra rows.
//
// A bucket is unbalanced if it has a fault or if a document has changed between the passes. A consistent collection
// without writes therefore needs only the first two passes, which make no random reads.
#include "common/node/diagnostics/index_check.h"

#include <stdlib.h>
#include <zlib.h>

#include "common/base/fast_hash.h"
#include "common/base/map.h"
#include "common/base/tunables.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/key_fields.h"
#include "common/net/loop/work.h"
#include "common/node/indexes/key_owners.h"
#include "common/node/internal.h"
#include "common/query/index/index_form.h"
#include "common/query/index/regex_filter.h"
#include "common/store/reads/index_row.h"

enum {
  BUCKETS = 1 << 16,
  ATTEMPTS = 20,
  LISTED_BYTES = 512 << 10, // the limit for each list of entries in the reply
  SHOWN_VALUE_BYTES = 1024, // the limit for a key or an _id in such an entry
  CACHED_FROM_KEYS = 16,    // pass 4 remembers the keys of a document that has this many
};

struct checker {
  struct operation *op;
  struct index_check *out;
  struct collection *c;
  uint64_t *balances;
  struct scan *scan;
  struct arena *document, *keys; // reset for each document, and for each of its indexes
  struct buf previous;           // pass 2: the key of the previous row
  struct arena *cache;           // pass 4: holds `cached`
  struct map *cached;            // rid -> struct row_hashes
};

struct row_hashes {
  size_t n;
  uint64_t sorted[];
};

// --- common parts ---

static uint64_t row_hash(const struct index *i, struct key key, int64_t rid) {
  return hash_mix(hash_mix((uint64_t)key.len << 32 | crc32(i->id, key.data, (uInt)key.len)) + (uint64_t)rid);
}

static uint64_t *balance_of(const struct checker *x, int64_t rid) {
  return &x->balances[(uint64_t)rid % BUCKETS];
}

// A document whose keys cannot be computed has no rows, as in the store.
static struct index_keys expected_keys(struct checker *x, const struct index *i, const bson_t *doc) {
  struct index_keys keys;
  struct error ignored;
  arena_reset(x->keys);
  return index_form_stored_keys(x->keys, i->form, doc, &keys, &ignored) ? keys : (struct index_keys){0};
}

// An index whose collation is not available has keys that cannot be computed again. The caller reports that.
static bool is_comparable(const struct index *i) {
  struct error ignored;
  return collation_check_available(i->form->collation, &ignored);
}

static bool has_index(const struct collection *c, const struct index *i) {
  for (size_t n = 0; n < c->n_indexes; n++)
    if (c->indexes[n]->id == i->id) return c->indexes[n]->unique == i->unique;
  return false;
}

// Returns the current version of the collection, or NULL if it has lost one of the indexes or has been dropped.
[[nodiscard]] static struct collection *current(const struct checker *x, struct error *err) {
  struct collection *now = store_collection_by_uuid(x->c->store, x->c->uuid);
  for (size_t n = 0; now && now != x->c && n < x->out->n_indexes; n++)
    if (!has_index(now, x->out->indexes[n].index)) now = NULL;
  if (!now) error_set(err, ERR_QueryPlanKilled, "%s or one of its indexes was dropped during the validation", x->c->ns);
  return now;
}

[[nodiscard]] static bool pause_if_due(struct checker *x, struct error *err) {
  if (!op_yield_due(x->op)) return true;
  scan_save(x->scan);
  return op_yield(x->op, err) && current(x, err);
}

static void save_scan(void *scan) {
  scan_save(scan);
}

// Evaluates a slow partial filter before expected_keys() needs its verdict. May yield.
[[nodiscard]] static bool decide(struct checker *x, const struct index *i, const bson_t *doc, struct error *err) {
  struct budget budget;
  if (!i->form->regex_filter) return true;
  work_yields(x->op, &budget, save_scan, x->scan);
  return regex_filter_decide(i->form->regex_filter, doc, FILTER_UNLIMITED, &budget, err) && current(x, err);
}

typedef bool (*row_fn)(struct checker *x, struct index_findings *f, const struct scan_row *row, struct error *err);

// Calls fn for each row of the index, or for each document if `f` is NULL.
[[nodiscard]] static bool each_row(struct checker *x, struct index_findings *f, row_fn fn, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct collection *c = current(x, err);
  if (!c) return false;
  struct scan_spec spec = {.index = f ? f->index : NULL, .by_order = f && f->index->unique, .every_key = true};
  struct scan_row row;
  x->scan = scan_open(a, c, &spec);
  while (scan_next(x->scan, &row, err)) {
    arena_reset(x->document);
    if (!fn(x, f, &row, err) || !pause_if_due(x, err)) return false;
  }
  return !err->code;
}

// --- reports ---

// Returns the fields of a key. A field whose value the key does not determine is shown as its encoding.
static const bson_t *describe_key(struct arena *a, const struct index *i, struct key key,
                                  const struct key_traits *traits) {
  bson_t *out = arena_bson(a);
  if (key.len > SHOWN_VALUE_BYTES || !index_form_is_of_values(i->form)) {
    BSON_APPEND_BINARY(out, "encoded", BSON_SUBTYPE_BINARY, key.data, (uint32_t)BSON_MIN(key.len, SHOWN_VALUE_BYTES));
    return out;
  }
  bson_iter_t it = doc_iter(i->key);
  for (size_t n = 0; key.len && n < KEY_MAX_FIELDS && bson_iter_next(&it); n++) {
    bool descending = iter_is_number(&it) && iter_i64(&it) < 0;
    struct key field = {key.data, key_field_length(key, descending)};
    bson_value_t value;
    if (traits && !i->form->collation && key_field_value(a, field, descending, traits->types[n], &value) &&
        (value.value_type != BSON_TYPE_UTF8 ||
         bson_utf8_validate(value.value.v_utf8.str, value.value.v_utf8.len, true)))
      doc_append_value(out, bson_iter_key(&it), &value);
    else
      BSON_APPEND_BINARY(out, bson_iter_key(&it), BSON_SUBTYPE_BINARY, field.data, (uint32_t)field.len);
    key = (struct key){key.data + field.len, key.len - field.len};
  }
  return out;
}

// Lists a row. `doc` is its document, or NULL for an extra row.
static void list_entry(struct bson_array *list, const struct index *i, int64_t rid, const bson_t *doc, struct key key,
                       const struct key_traits *traits) {
  if (list->bytes >= LISTED_BYTES) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *entry = arena_bson(a), *id = arena_bson(a);
  bson_iter_t it;
  BSON_APPEND_UTF8(entry, "indexName", i->name);
  BSON_APPEND_INT64(entry, "recordId", rid);
  if (doc && doc_get(doc, "_id", &it)) doc_append_iter(id, NULL, &it);
  if (doc && id->len <= SHOWN_VALUE_BYTES) BSON_APPEND_DOCUMENT(entry, "idKey", id);
  BSON_APPEND_DOCUMENT(entry, "indexKey", describe_key(a, i, key, traits));
  bson_array_add(list, entry);
}

static void note_duplicate(struct checker *x, struct index_findings *f, struct key key,
                           const struct key_traits *traits) {
  struct arena *a = x->op->arena;
  if (!f->duplicates++) f->first_duplicate = doc_text(a, describe_key(a, f->index, key, traits));
}

// --- passes 1 and 2 ---

[[nodiscard]] static bool add_expected_rows(struct checker *x, struct index_findings *unused,
                                            const struct scan_row *row, struct error *err) {
  const bson_t *doc = scan_document(x->scan, row);
  if (!doc) return true;
  doc = doc_copy(x->document, doc);
  x->out->records++;
  for (size_t n = 0; n < x->out->n_indexes; n++) {
    const struct index *i = x->out->indexes[n].index;
    if (!is_comparable(i)) continue;
    if (!decide(x, i, doc, err)) return false;
    struct index_keys keys = expected_keys(x, i, doc);
    for (size_t k = 0; k < keys.n; k++) *balance_of(x, row->rid) += row_hash(i, keys.keys[k], row->rid);
    if (!pause_if_due(x, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool subtract_row(struct checker *x, struct index_findings *f, const struct scan_row *row,
                                       struct error *err) {
  struct document_place other;
  f->keys++;
  if (is_comparable(f->index)) *balance_of(x, row->rid) -= row_hash(f->index, row->key, row->rid);
  if (!f->index->unique) return true;
  bool repeated = f->keys > 1 && key_compare(row->key, (struct key){x->previous.data, x->previous.len}) == 0;
  if (repeated && key_is_duplicated(x->c, f->index, row->key, row->rid, &other))
    note_duplicate(x, f, row->key, row->traits);
  buf_set(&x->previous, row->key.data, row->key.len);
  return true;
}

// --- pass 3 ---

static bool is_unchanged(const struct checker *x, const struct scan_row *row, const bson_t *doc) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *now;
  return store_find_rid(x->c, a, row->file, row->rid, &now) && doc_equal_bytes(now, doc);
}

// The SQL table of a unique index holds each key once, so a duplicate in one file appears as a missing row.
static bool has_other_owner(const struct checker *x, const struct index *i, struct key key, int64_t rid) {
  uint32_t file;
  int64_t owner;
  return i->unique && store_find_unique(x->c, i, key, &file, &owner) && owner != rid;
}

[[nodiscard]] static bool find_missing_keys(struct checker *x, struct index_findings *f, const struct scan_row *row,
                                            const bson_t *doc, struct error *err) {
  if (!decide(x, f->index, doc, err)) return false;
  struct index_keys keys = expected_keys(x, f->index, doc);
  for (size_t k = 0; k < keys.n; k++) {
    if (!pause_if_due(x, err)) return false;
    if (store_index_has_row(x->c, f->index, row->file, keys.keys[k], row->rid)) continue;
    if (!is_unchanged(x, row, doc)) return true;
    f->missing++;
    list_entry(&x->out->missing, f->index, row->rid, doc, keys.keys[k], &keys.traits);
    if (has_other_owner(x, f->index, keys.keys[k], row->rid)) note_duplicate(x, f, keys.keys[k], &keys.traits);
  }
  return pause_if_due(x, err);
}

[[nodiscard]] static bool find_missing(struct checker *x, struct index_findings *unused, const struct scan_row *row,
                                       struct error *err) {
  const bson_t *doc = *balance_of(x, row->rid) ? scan_document(x->scan, row) : NULL;
  if (!doc) return true;
  doc = doc_copy(x->document, doc);
  for (struct index_findings *f = x->out->indexes; f < x->out->indexes + x->out->n_indexes; f++)
    if (is_comparable(f->index) && !find_missing_keys(x, f, row, doc, err)) return false;
  return true;
}

// --- pass 4 ---

static int compare_hashes(const void *a, const void *b) {
  uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
  return (left > right) - (left < right);
}

static void clear_cache(struct checker *x) {
  arena_reset(x->cache);
  x->cached = map_in_arena(x->cache);
}

// Without the cache, the keys of a document with a large array would be computed again for each of its rows.
static void cache_keys(struct checker *x, const struct index *i, int64_t rid, const struct index_keys *keys) {
  if (keys->n < CACHED_FROM_KEYS) return;
  if (arena_bytes(x->cache) > (size_t)tunables.validate_cache_bytes) clear_cache(x);
  struct row_hashes *h = arena_alloc(x->cache, sizeof *h + keys->n * sizeof *h->sorted);
  h->n = keys->n;
  for (size_t k = 0; k < keys->n; k++) h->sorted[k] = row_hash(i, keys->keys[k], rid);
  qsort(h->sorted, h->n, sizeof *h->sorted, compare_hashes);
  (void)map_put(x->cached, &rid, sizeof rid, h);
}

static bool is_expected(struct checker *x, const struct index *i, const struct scan_row *row) {
  const struct row_hashes *h = map_get(x->cached, &row->rid, sizeof row->rid);
  uint64_t hash = row_hash(i, row->key, row->rid);
  if (h && bsearch(&hash, h->sorted, h->n, sizeof hash, compare_hashes)) return true;
  const bson_t *doc;
  if (!store_find_rid(x->c, x->document, row->file, row->rid, &doc)) return false;
  struct index_keys keys = expected_keys(x, i, doc);
  cache_keys(x, i, row->rid, &keys);
  for (size_t k = 0; k < keys.n; k++)
    if (key_compare(keys.keys[k], row->key) == 0) return true;
  return false;
}

// After a merge of files, the scan can return a row that no longer exists.
[[nodiscard]] static bool find_extra(struct checker *x, struct index_findings *f, const struct scan_row *row,
                                     struct error *err) {
  if (!*balance_of(x, row->rid)) return true;
  struct scan_row copy = {.file = row->file, .rid = row->rid};
  const bson_t *doc;
  if (f->index->form->regex_filter && store_find_rid(x->c, x->document, row->file, row->rid, &doc)) {
    copy.key = (struct key){arena_memdup(x->document, row->key.data, row->key.len), row->key.len};
    if (row->traits) copy.traits = arena_memdup(x->document, row->traits, sizeof *row->traits);
    row = &copy;
    if (!decide(x, f->index, doc, err)) return false;
  }
  if (is_expected(x, f->index, row) || !store_index_has_row(x->c, f->index, row->file, row->key, row->rid)) return true;
  f->extra++;
  list_entry(&x->out->extra, f->index, row->rid, NULL, row->key, row->traits);
  return true;
}

// --- the whole check ---

static bool is_balanced(const struct checker *x) {
  for (size_t b = 0; b < BUCKETS; b++)
    if (x->balances[b]) return false;
  return true;
}

[[nodiscard]] static bool run_passes(struct checker *x, struct error *err) {
  struct index_findings *begin = x->out->indexes, *end = begin + x->out->n_indexes;
  if (!each_row(x, NULL, add_expected_rows, err)) return false;
  for (struct index_findings *f = begin; f < end; f++)
    if (!each_row(x, f, subtract_row, err)) return false;
  if (is_balanced(x)) return true;
  if (!each_row(x, NULL, find_missing, err)) return false;
  for (struct index_findings *f = begin; f < end; f++) {
    clear_cache(x);
    if (is_comparable(f->index) && !each_row(x, f, find_extra, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool attempt(struct operation *op, struct collection *c, struct index_check *out,
                                  struct error *err) {
  struct arena *a = op->arena;
  *out = (struct index_check){.collection = collection_hold(a, c),
                              .indexes = arena_alloc(a, c->n_indexes * sizeof *out->indexes),
                              .missing = {.bson = arena_bson(a)},
                              .extra = {.bson = arena_bson(a)}};
  for (size_t n = 0; n < c->n_indexes; n++)
    if (c->indexes[n]->ready) out->indexes[out->n_indexes++] = (struct index_findings){.index = c->indexes[n]};
  struct checker x = {.op = op,
                      .out = out,
                      .c = c,
                      .balances = object_new(BUCKETS * sizeof *x.balances),
                      .document = arena_new(),
                      .keys = arena_new(),
                      .cache = arena_new()};
  uint64_t unread = store_unread(c->store);
  bool ok = run_passes(&x, err) && store_all_read(c->store, unread, err);
  free(x.balances);
  buf_free(&x.previous);
  arena_free(x.document);
  arena_free(x.keys);
  arena_free(x.cache);
  return ok;
}

bool index_check_run(struct operation *op, struct collection *c, struct index_check *out, struct error *err) {
  for (int n = 1; !attempt(op, c, out, err); n++) {
    c = store_collection_by_uuid(c->store, c->uuid);
    if (err->code != ERR_QueryPlanKilled || !c || n == ATTEMPTS) return false;
    err->code = 0;
  }
  return true;
}
