// See checksum.h.
#include "shardd/ranges/checksum.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/id_set.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/faults/fail_points.h"
#include "common/store/watch.h"

// --- checksums ---

// CRC-32 is linear, so related changes of two documents could cancel out in a sum. The multiplications prevent that.
static uint64_t document_hash(const bson_t *doc) {
  return hash_mix(hash_mix((uint64_t)doc->len << 32 | crc32(0, bson_get_data(doc), doc->len)));
}

void checksum_append(bson_t *to, const char *field, struct checksum c) {
  BCON_APPEND(to, BCON_UTF8(field), "{", "documents", BCON_INT64(c.documents), "sum", BCON_INT64((int64_t)c.sum), "}");
}

bool checksum_read(const bson_t *from, const char *field, struct checksum *out) {
  bson_t doc;
  if (!doc_doc(from, field, &doc)) return false;
  *out = (struct checksum){.documents = doc_i64(&doc, "documents", 0), .sum = (uint64_t)doc_i64(&doc, "sum", 0)};
  return true;
}

bool checksum_verify(const char *ns, struct checksum donor, struct checksum recipient, struct error *err) {
  if (donor.documents == recipient.documents && donor.sum == recipient.sum) return true;
  error_set(
      err, ERR_OperationFailed,
      "The copy of %s differs from the original, which is kept: the original has %lld documents with the checksum "
      "%016llx, and the copy has %lld documents with the checksum %016llx",
      ns, (long long)donor.documents, (unsigned long long)donor.sum, (long long)recipient.documents,
      (unsigned long long)recipient.sum);
  log_error("SHARDING", "Failed to verify copied documents; aborting", "namespace:s error:e", ns, err);
  return false;
}

// --- tallies ---

// Invariant: `checksum` covers the current version of exactly the selected documents for which is_counted() is true. The
// first change of a document makes it counted, so the scan only has to find the documents that never change.
struct tally {
  struct store *store;
  struct store_watcher watcher;
  struct tally_spec spec;
  uint32_t index_id; // if spec.index is set; that pointer is not valid after a yield
  struct checksum checksum;
  struct arena *scratch, *scan_arena;
  struct scan *scan;     // NULL if the tally is complete
  int64_t passed_rid;    // a collection scan has counted the records up to this one
  int64_t first_new_rid; // this record and the later ones are newer than the scan
  struct id_set counted; // the other counted records
};

static bool is_counted(const struct tally *t, int64_t rid) {
  return !t->scan || rid <= t->passed_rid || rid >= t->first_new_rid || id_set_has(&t->counted, rid);
}

static void count(struct tally *t, const bson_t *doc, int sign) {
  if (!t->spec.includes || t->spec.includes(t->spec.ctx, t->scratch, doc)) {
    t->checksum.documents += sign;
    t->checksum.sum += (uint64_t)sign * document_hash(doc);
  }
  arena_reset(t->scratch);
}

static void see_change(void *tally, enum watched_version version, int64_t rid, const bson_t *doc) {
  struct tally *t = tally;
  bool counted = is_counted(t, rid);
  if (!counted) (void)id_set_add(&t->counted, rid);
  if (version == VERSION_AFTER)
    count(t, doc, 1);
  else if (counted)
    count(t, doc, -1);
}

static void end_scan(struct tally *t) {
  arena_free(t->scan_arena);
  t->scan_arena = NULL;
  t->scan = NULL;
  id_set_free(&t->counted);
}

static void begin_scan(struct tally *t, struct collection *c) {
  struct scan_spec spec = {.ranges = &t->spec.range, .n_ranges = 1};
  for (size_t i = 0; t->spec.index && i < c->n_indexes; i++)
    if (c->indexes[i]->id == t->index_id) spec.index = c->indexes[i];
  t->spec.index = spec.index;
  spec.by_order = !spec.index;
  t->checksum = (struct checksum){0};
  t->passed_rid = 0;
  t->first_new_rid = collection_next_rid(c);
  t->scan_arena = arena_new();
  t->scan = scan_open(t->scan_arena, c, &spec);
}

struct tally *tally_new_empty(struct collection *c, uint32_t file) {
  struct tally *t = object_new(sizeof *t);
  t->store = c->store;
  t->scratch = arena_new();
  t->watcher = (struct store_watcher){.file = file, .see = see_change, .ctx = t};
  memcpy(t->watcher.collection, c->uuid, sizeof c->uuid);
  store_watch(t->store, &t->watcher);
  return t;
}

struct tally *tally_new(struct collection *c, const struct tally_spec *spec) {
  struct tally *t = tally_new_empty(c, 0);
  t->spec = *spec;
  t->index_id = spec->index ? spec->index->id : 0;
  begin_scan(t, c);
  return t;
}

void tally_free(struct tally *t) {
  if (!t) return;
  store_unwatch(t->store, &t->watcher);
  end_scan(t);
  arena_free(t->scratch);
  free(t);
}

// A scan fails if a range deletion removes one of its files. The tally then starts again with the remaining files.
[[nodiscard]] static bool restart(struct tally *t, struct error *err) {
  struct collection *c = store_collection_by_uuid(t->store, t->watcher.collection);
  if (err->code != ERR_QueryPlanKilled || !c) return false;
  err->code = 0;
  end_scan(t);
  begin_scan(t, c);
  return true;
}

[[nodiscard]] static bool count_next(struct tally *t, struct error *err) {
  struct scan_row row;
  if (!scan_next(t->scan, &row, err) || (!t->spec.index && row.rid >= t->first_new_rid)) {
    if (err->code) return restart(t, err);
    end_scan(t);
    return true;
  }
  if (is_counted(t, row.rid)) return true;
  const bson_t *doc = scan_document(t->scan, &row);
  if (doc) count(t, doc, 1);
  if (t->spec.index)
    (void)id_set_add(&t->counted, row.rid);
  else
    t->passed_rid = row.rid;
  return true;
}

bool tally_advance(struct operation *op, struct tally *t, int64_t ms, struct error *err) {
  int64_t until = clock_mono_ms() + ms;
  while (t->scan) {
    bool ok = count_next(t, err);
    if (ok && !op_yield_due(op)) continue;
    if (t->scan) scan_save(t->scan);
    if (!ok || !op_yield(op, err)) return false;
    if (clock_mono_ms() >= until) break;
  }
  return true;
}

bool tally_is_complete(const struct tally *t) {
  return !t->scan;
}

struct checksum tally_checksum(const struct tally *t) {
  INVARIANT(tally_is_complete(t));
  return t->checksum;
}

// --- the fail point ---

const bson_t *corrupt_if_requested(struct arena *a, const bson_t *doc) {
  const bson_t *data = fail_point_data(FAIL_corruptCopiedDocument);
  bool lose = data && doc_bool(data, "lose", false);
  if (!data || !fail_point_fires(FAIL_corruptCopiedDocument)) return doc;
  if (lose) return NULL;
  bson_t *altered = doc_clone(a, doc);
  BSON_APPEND_BOOL(altered, "corrupted", true);
  return altered;
}
