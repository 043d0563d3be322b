// Serving a moving range to its recipient: the clone, then changed documents, then session records.
#include "shardd/migration/donor_cloner.h"

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/store/catalog/description.h"
#include "common/store/reads/scan.h"
#include "shardd/migration/migration_documents.h"
#include "common/store/session_scan.h"
#include "shardd/ranges/id_group.h"
#include "shardd/ranges/shard_index.h"

enum {
  // The smallest batch of the clone. Batches grow with the amount already sent. For a small range, donor and recipient
  // thus work in parallel, and for a large range the round trips do not matter.
  CLONE_BATCH_MIN_BYTES = 192 * 1024,
};

struct cloner {
  struct shard *sh;
  struct collection *collection; // referenced
  struct arena *arena;
  struct capture *capture;
  struct scan *scan; // NULL when the scan has finished
  struct key min, max;
  struct mutex busy;            // one call at a time
  int64_t bytes;                // sent by the clone so far
  struct session_scan *records; // NULL until the first ones are requested
  bool records_read;            // the scan of the records has finished, and newer ones are in the capture
};

struct cloner *cloner_new(struct shard *sh, const struct cloner_spec *spec) {
  struct arena *a = arena_new();
  struct cloner *c = arena_zalloc(a, sizeof *c); // the arena provides the alignment that the iterator needs
  c->sh = sh;
  c->arena = a;
  c->collection = collection_ref(spec->collection);
  c->min = bound_key(c->arena, spec->min);
  c->max = bound_end(c->arena, spec->max);
  struct key_range *range = arena_alloc(c->arena, sizeof *range);
  *range = shard_index_range(c->arena, spec->min, spec->max);
  c->capture = capture_new(c->collection, c->min, c->max);
  c->scan = scan_open(c->arena, c->collection,
                      &(struct scan_spec){.index = spec->index, .ranges = range, .n_ranges = 1, .by_order = true});
  return c;
}

void cloner_free(struct cloner *c) {
  if (!c) return;
  if (c->scan) scan_close(c->scan);
  capture_free(c->capture);
  collection_unref(c->collection);
  arena_free(c->arena);
}

struct capture *cloner_capture(struct cloner *c) {
  return c->capture;
}

int64_t cloner_untransferred(const struct cloner *c) {
  struct collection_stats stats;
  collection_stats(c->collection, &stats);
  int64_t average = stats.count ? stats.bytes / stats.count + 12 : 0;
  return (int64_t)capture_bytes(c->capture) + (int64_t)capture_count(c->capture) * average;
}

// --- the clone ---

// Returns true if the scan has failed, which also happens if its collection is dropped.
static bool scan_failed(const struct error *err) {
  return err->code != 0;
}

static int64_t batch_bytes(const struct cloner *c, int factor) {
  if (factor > 1) return factor * tunables.migration_batch_bytes;
  int64_t n = c->bytes / 4 < CLONE_BATCH_MIN_BYTES ? CLONE_BATCH_MIN_BYTES : c->bytes / 4;
  return n < tunables.migration_batch_bytes ? n : tunables.migration_batch_bytes;
}

[[nodiscard]] static bool fill_clone(struct operation *op, struct cloner *c, int factor, struct bson_array *out,
                                     struct error *err) {
  struct scan_row row;
  size_t full = (size_t)batch_bytes(c, factor);
  while (c->scan && out->bytes < full) {
    if (!scan_next(c->scan, &row, err)) {
      if (scan_failed(err)) return false;
      scan_close(c->scan);
      c->scan = NULL;
      return true;
    }
    const bson_t *doc = scan_document(c->scan, &row);
    if (doc) capture_sent(c->capture, row.rid);
    if (doc && !capture_sends_later(c->capture, doc)) {
      bson_array_add(out, doc);
      c->bytes += doc->len;
    }
    if (!op_yield_due(op)) continue;
    scan_save(c->scan);
    if (!op_yield(op, err)) return false;
  }
  if (c->scan) scan_save(c->scan);
  return true;
}

bool cloner_clone(struct operation *op, struct cloner *c, int factor, bson_t *reply, struct error *err) {
  if (!mutex_lock(op, &c->busy, err)) return false;
  struct bson_array out = BSON_ARRAY_BEGIN(reply, "objects");
  bool ok = fill_clone(op, c, factor, &out, err);
  bson_array_end(reply, &out);
  BSON_APPEND_BOOL(reply, "more", c->scan != NULL);
  mutex_unlock(&c->busy);
  return ok;
}

// --- changed documents ---

static bool document_in_range(struct cloner *c, struct arena *a, const bson_t *doc) {
  struct shard_point at;
  struct error err = {0};
  return collection_point_of(c->collection, a, doc, &at, &err) && key_compare(c->min, at.key) <= 0 &&
         key_compare(at.key, c->max) < 0;
}

// Adds all documents of the range with this `_id`, in a collection where it is not unique.
[[nodiscard]] static bool reload_group(struct cloner *c, struct arena *a, const bson_value_t *id,
                                       struct bson_array *reload, struct error *err) {
  struct id_group group = id_group_open(a, c->collection, id, 0);
  struct scan_row row;
  for (const bson_t *doc; (doc = id_group_next(&group, &row, err));) {
    bool wanted = document_in_range(c, a, doc);
    if (!id_group_admit(&group, wanted ? doc->len : 0, err)) break;
    if (!wanted) continue;
    capture_sent(c->capture, row.rid);
    bson_array_add(reload, doc);
  }
  id_group_close(&group);
  return !scan_failed(err);
}

// Takes one changed `_id` and reads its document in the same step: a later change is captured again. If the `_id` is not
// unique, the recipient deletes all documents with it and inserts the current ones. Returns false at the end, or with an
// error.
[[nodiscard]] static bool next_mod(struct cloner *c, struct arena *a, struct bson_array *deleted,
                                   struct bson_array *reload, struct error *err) {
  bson_value_t id;
  bool appended;
  if (!capture_take(c->capture, a, &id, &appended)) return false;
  uint32_t file;
  int64_t rid;
  const bson_t *doc;
  if (!collection_id_is_unique(c->collection)) {
    if (!reload_group(c, a, &id, reload, err)) return false;
  } else if (store_find_id(c->collection, a, &id, &file, &rid, &doc) && document_in_range(c, a, doc)) {
    capture_sent(c->capture, rid);
    bson_array_add(reload, doc);
    if (!appended) return true; // otherwise the recipient first deletes an earlier document with this `_id`
  }
  bson_t gone = BSON_INITIALIZER;
  doc_append_value(&gone, "_id", &id);
  bson_array_add(deleted, &gone);
  bson_destroy(&gone);
  return true;
}

[[nodiscard]] static bool fill_mods(struct operation *op, struct cloner *c, int factor, bson_t *reply,
                                    struct error *err) {
  bson_t *deleted_docs = arena_bson(op->arena), *reload_docs = arena_bson(op->arena);
  struct bson_array deleted = {.bson = deleted_docs}, reload = {.bson = reload_docs};
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  capture_begin_batch(c->capture);
  err->code = 0;
  for (;;) {
    uint64_t unread = store_unread(c->collection->store);
    if (deleted.bytes + reload.bytes >= (size_t)(factor * tunables.migration_batch_bytes) ||
        !next_mod(c, a, &deleted, &reload, err))
      break;
    // An unreadable document must not be sent as deleted.
    if (!store_all_read(c->collection->store, unread, err)) return false;
    arena_reset(a);
    if (!op_yield_if_due(op, err)) return false;
  }
  if (err->code) return false;
  BSON_APPEND_ARRAY(reply, "deleted", deleted_docs);
  BSON_APPEND_ARRAY(reply, "reload", reload_docs);
  BSON_APPEND_INT64(reply, "size", (int64_t)(deleted.bytes + reload.bytes));
  BSON_APPEND_BOOL(reply, "more", capture_count(c->capture) > 0);
  BSON_APPEND_BOOL(reply, "records", capture_has_records(c->capture));
  return true;
}

bool cloner_mods(struct operation *op, struct cloner *c, int factor, bson_t *reply, struct error *err) {
  if (!capture_ok(c->capture, err) || !mutex_lock(op, &c->busy, err)) return false;
  bool ok = c->collection->dropped
                ? error_set(err, ERR_NamespaceNotFound, "Collection %s was dropped", c->collection->ns)
                : fill_mods(op, c, factor, reply, err);
  mutex_unlock(&c->busy);
  return ok;
}

// --- retryable writes ---

// Reads the records that existed at the recipient's first request for them. It may yield after each page.
[[nodiscard]] static bool read_records(struct operation *op, struct cloner *c, int factor, bson_t *records,
                                       struct error *err) {
  capture_records(c->capture); // invariant: the capture starts before the first page is read
  if (!c->records) c->records = session_scan_range(c->arena, c->sh->node.store, c->collection, c->min, c->max);
  while (!c->records_read && records->len < (size_t)(factor * tunables.records_batch_bytes)) {
    c->records_read = !session_scan_next(c->records, records);
    if (!op_yield_if_due(op, err)) return false;
  }
  return true;
}

bool cloner_sessions(struct operation *op, struct cloner *c, int factor, bson_t *reply, struct error *err) {
  bson_t *records = arena_bson(op->arena), *next = NULL;
  if (!mutex_lock(op, &c->busy, err)) return false;
  bool ok = read_records(op, c, factor, records, err);
  struct bson_array out = {.bson = records, .n = bson_count_keys(records), .bytes = records->len};
  while (ok && c->records_read && out.bytes < (size_t)(factor * tunables.records_batch_bytes) &&
         (next = capture_take_record(c->capture))) {
    bson_array_add(&out, next);
    bson_destroy(next);
  }
  mutex_unlock(&c->busy);
  BSON_APPEND_ARRAY(reply, "oplog", records);
  BSON_APPEND_BOOL(reply, "more", !c->records_read || capture_has_records(c->capture));
  return ok;
}
