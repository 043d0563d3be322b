// See ranges.h.
#include "shardd/consistency/ranges.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/sharding/catalog_scan.h"
#include "common/sharding/shard_key.h"
#include "common/sharding/zone_rows.h"

struct walk { // a scan of chunks or zones, in the order of their lower bounds
  const char *ns;
  struct shard_key key;
  struct map *owners;
  struct bson_array *findings;
  struct arena *scratch; // holds `last` and `end`
  const bson_t *last;    // the previous range, or NULL
  struct key end;        // the upper bound of `last`
  int64_t chunks;
};

static bool fits_key(const struct walk *w, const bson_t *range, bson_t *min, bson_t *max) {
  return doc_doc(range, "min", min) && doc_doc(range, "max", max) && shard_key_is_bound(&w->key, min) &&
         shard_key_is_bound(&w->key, max);
}

static void step(struct walk *w, const bson_t *range, const bson_t *max) {
  arena_reset(w->scratch);
  w->last = doc_copy(w->scratch, range);
  w->end = bound_key(w->scratch, max);
}

[[nodiscard]] static bool check_chunk(void *ctx, const bson_t *chunk, struct error *err) {
  struct walk *w = ctx;
  bson_t min, max;
  w->chunks++;
  (void)map_puts(w->owners, doc_str(chunk, "shard", ""), w->owners);
  if (!fits_key(w, chunk, &min, &max)) {
    finding_add(w->findings, w->ns, "CorruptedChunkShardKey", "A chunk's bounds are not values of the shard key",
                BCON_NEW("chunkObj", BCON_DOCUMENT(chunk), "shardKeyPattern", BCON_DOCUMENT(w->key.pattern)));
    return true;
  }
  int order = w->last ? key_compare(w->end, bound_key(w->scratch, &min)) : 0;
  if (order)
    finding_add(w->findings, w->ns, order < 0 ? "RoutingTableRangeGap" : "RoutingTableRangeOverlap",
                "A chunk does not begin where the one before it ends",
                BCON_NEW("leftChunkObj", BCON_DOCUMENT(w->last), "rightChunkObj", BCON_DOCUMENT(chunk)));
  if (!w->last && !bound_is_all(&min, BSON_TYPE_MINKEY))
    finding_add(w->findings, w->ns, "RoutingTableMissingMinKey", "The first chunk does not begin with MinKey",
                BCON_NEW("minKeyObj", BCON_DOCUMENT(&min)));
  step(w, chunk, &max);
  return true;
}

static void check_end(const struct walk *w, bool unsharded) {
  bson_t max;
  if (!w->chunks) finding_add(w->findings, w->ns, "MissingRoutingTable", "The collection has no chunks", bson_new());
  if (w->last && doc_doc(w->last, "max", &max) && !bound_is_all(&max, BSON_TYPE_MAXKEY))
    finding_add(w->findings, w->ns, "RoutingTableMissingMaxKey", "The last chunk does not end with MaxKey",
                BCON_NEW("maxKeyObj", BCON_DOCUMENT(&max)));
  if (unsharded && w->chunks > 1)
    finding_add(w->findings, w->ns, "TrackedUnshardedCollectionHasMultipleChunks",
                "An unsharded collection has more than one chunk", BCON_NEW("numChunks", BCON_INT64(w->chunks)));
  // A collection that was unsharded in place keeps the key {_id: "hashed"} (shardd/ranges/merge.c).
  if (unsharded && (w->key.n != 1 || strcmp(w->key.paths[0], "_id") != 0))
    finding_add(w->findings, w->ns, "TrackedUnshardedCollectionHasInvalidKey",
                "An unsharded collection has another key than {_id: 1}",
                BCON_NEW("key", BCON_DOCUMENT(w->key.pattern)));
}

[[nodiscard]] static bool check_zone(void *ctx, const bson_t *zone, struct error *err) {
  struct walk *w = ctx;
  bson_t min, max;
  if (!fits_key(w, zone, &min, &max)) {
    finding_add(w->findings, w->ns, "CorruptedZoneShardKey", "A zone's bounds are not values of the shard key",
                BCON_NEW("zoneObj", BCON_DOCUMENT(zone), "shardKeyPattern", BCON_DOCUMENT(w->key.pattern)));
    return true;
  }
  if (w->last && key_compare(w->end, bound_key(w->scratch, &min)) > 0)
    finding_add(w->findings, w->ns, "ZonesRangeOverlap", "Two ranges of zones overlap",
                BCON_NEW("leftZoneObj", BCON_DOCUMENT(w->last), "rightZoneObj", BCON_DOCUMENT(zone)));
  step(w, zone, &max);
  return true;
}

bool ranges_check(struct operation *op, struct shard *sh, const bson_t *row, struct map *owners,
                  struct bson_array *findings, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct walk w = {.ns = doc_str(row, "_id", ""), .owners = owners, .findings = findings, .scratch = scratch};
  bson_t *chunks = arena_bson(op->arena), *by_min = arena_bson(op->arena), pattern;
  bool unsharded = doc_bool(row, "unsplittable", false);
  uint8_t uuid[16];
  if (!doc_uuid(row, "uuid", uuid) || !doc_doc(row, "key", &pattern) ||
      !shard_key_parse(op->arena, &pattern, &w.key, err))
    return error_set(err, ERR_FailedToParse, "the document of %s in config.collections lacks a UUID or a shard key",
                     w.ns);
  doc_append_uuid(chunks, "uuid", uuid);
  const bson_t *zones = zone_rows_filter(op->arena, w.ns, false);
  BSON_APPEND_INT32(by_min, "min", 1);
  if (!catalog_scan(op, sh->config, &(struct catalog_query){"chunks", chunks, by_min, 0}, check_chunk, &w, err))
    return false;
  check_end(&w, unsharded);
  w.last = NULL;
  // The zones of an unsharded collection refer to its future shard key, so they are not checked.
  return unsharded ||
         catalog_scan(op, sh->config, &(struct catalog_query){"tags", zones, by_min, 0}, check_zone, &w, err);
}
