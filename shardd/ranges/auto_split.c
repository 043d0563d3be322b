// See auto_split.h.
//
// Writes are sampled: each time SAMPLE_BYTES have been written, they are credited to the range of the last document.
// That is accurate enough for many small writes. A range is first measured when a fifth of the chunk size has been
// written to it. The measurement shows how much more the range can take before it is too large.
#include "shardd/ranges/auto_split.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/sharding/catalog_client.h"
#include "shardd/metadata/metadata.h"
#include "shardd/peer.h"
#include "shardd/ranges/split_scan.h"

enum {
  SAMPLE_BYTES = 8 * 1024,
  SHARE = 5,          // a range is measured when 1/SHARE of the chunk size has been written to it
  LEAST_SHARE = 100,  // a range that may now be too large is measured again after 1/LEAST_SHARE
  MOST_RANGES = 1000, // the limit on the ranges whose writes are counted
  POLICY_MS = 2000,   // how long the config servers' policy is cached
  REST_MS = 100,      // the pause between two passes of the worker
  DEFAULT_CHUNK_MB = 128,
  MEGABYTE = 1024 * 1024,
};

struct grown { // a range that was written to
  char *ns;
  uint8_t *min; // its lower bound, encoded
  size_t min_len;
  int64_t bytes;    // written since it was measured
  int64_t measured; // its size at the last measurement; 0 = not measured
};

struct auto_split {
  struct shard *sh;
  int64_t unnoted; // bytes since the last sample
  struct grown ranges[MOST_RANGES];
  size_t n;
  bool fresh; // writes were sampled since the worker's last pass
  struct event wrote;
  int64_t asked_ms; // when the policy was last read from the config servers
  bool classic;
  int64_t chunk_bytes; // the chunk size of collections that do not specify one
};

struct auto_split *auto_split_new(struct shard *sh) {
  struct auto_split *s = object_new(sizeof *s);
  s->sh = sh;
  return s;
}

static void forget(struct auto_split *s, size_t i) {
  free(s->ranges[i].ns);
  free(s->ranges[i].min);
  s->ranges[i] = s->ranges[--s->n];
}

void auto_split_free(struct auto_split *s) {
  if (!s) return;
  while (s->n) forget(s, 0);
  free(s);
}

// --- Counting writes ---

static struct grown *range_of(struct auto_split *s, const char *ns, struct key min) {
  size_t i = 0;
  while (i < s->n && (strcmp(s->ranges[i].ns, ns) != 0 || s->ranges[i].min_len != min.len ||
                      memcmp(s->ranges[i].min, min.data, min.len) != 0))
    i++;
  if (i < s->n) return &s->ranges[i];
  while (s->n == MOST_RANGES) forget(s, 0); // an evicted range is measured again after further writes
  struct grown *g = &s->ranges[s->n++];
  *g = (struct grown){.ns = string_new("%s", ns), .min = object_new(min.len + 1), .min_len = min.len};
  memcpy(g->min, min.data, min.len);
  return g;
}

static void note(struct auto_split *s, const char *ns, struct key min, int64_t bytes) {
  range_of(s, ns, min)->bytes += bytes;
  s->fresh = true;
  event_signal(&s->wrote);
}

void auto_split_wrote(struct auto_split *s, const struct collection *c, const bson_t *doc, size_t size) {
  s->unnoted += (int64_t)size;
  if (s->unnoted < SAMPLE_BYTES) return;
  int64_t bytes = s->unnoted;
  s->unnoted = 0;
  const struct ns_metadata *n = metadata_find_ns(s->sh->metadata, c->ns);
  if (!n || !n->routing || !n->routing->tracked || n->routing->collection.unsplittable) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct error err;
  const bson_t *key;
  struct chunk chunk;
  if (!shard_key_of_document(chunk_map_key(n->routing->chunks), a, doc, &key, &err)) return;
  chunk_map_find(n->routing->chunks, bound_point(a, key), &chunk);
  note(s, c->ns, chunk.min, bytes);
}

// --- Splitting ---

[[nodiscard]] static bool read_policy(struct operation *op, struct auto_split *s, struct error *err) {
  if (s->asked_ms && loop_now_ms(op->loop) - s->asked_ms < POLICY_MS) return true;
  bson_t *ask = arena_bson(op->arena), *chunk_size = arena_bson(op->arena);
  const bson_t *reply, **docs;
  size_t n;
  BSON_APPEND_INT32(ask, "getParameter", 1);
  BSON_APPEND_INT32(ask, "balancerClassicPolicy", 1);
  BSON_APPEND_UTF8(chunk_size, "_id", "chunksize");
  if (!config_call(op, s->sh, ask, &reply, err) ||
      !catalog_find(op, s->sh->config, "settings", chunk_size, NULL, 1, &docs, &n, err))
    return false;
  s->classic = doc_bool(reply, "balancerClassicPolicy", false);
  s->chunk_bytes = (n ? doc_i64(docs[0], "value", DEFAULT_CHUNK_MB) : DEFAULT_CHUNK_MB) * MEGABYTE;
  s->asked_ms = loop_now_ms(op->loop);
  return true;
}

[[nodiscard]] static bool order_split(struct operation *op, struct auto_split *s, const struct routing *r,
                                      const bson_t *min, const bson_t *max, const bson_t *at, struct error *err) {
  bson_t *cmd = arena_bson(op->arena);
  struct chunk_version v = chunk_map_version(r->chunks);
  BSON_APPEND_UTF8(cmd, "splitChunk", r->ns);
  BSON_APPEND_UTF8(cmd, "from", s->sh->name);
  BSON_APPEND_DOCUMENT(cmd, "keyPattern", r->collection.key);
  BSON_APPEND_OID(cmd, "epoch", &v.epoch);
  doc_append_ts(cmd, "timestamp", v.timestamp);
  BSON_APPEND_DOCUMENT(cmd, "min", min);
  BSON_APPEND_DOCUMENT(cmd, "max", max);
  BCON_APPEND(cmd, "splitKeys", "[", BCON_DOCUMENT(at), "]");
  return dispatch_local(s->sh->node.dispatcher, op, "admin", cmd, arena_bson(op->arena), err);
}

// Splits the chunk if it is larger than `limit`. Sets *bytes to its estimated size, or to 0 if it was split or cannot
// be split.
[[nodiscard]] static bool cut_if_large(struct operation *op, struct auto_split *s, const struct routing *r,
                                       const struct chunk *chunk, int64_t limit, int64_t *bytes, struct error *err) {
  struct collection *c = store_collection_by_uuid(s->sh->node.store, r->collection.uuid);
  const bson_t *min, *max;
  struct collection_stats stats;
  struct split_spec spec = {.policy = SPLIT_MEDIAN, .chunk_bytes = limit};
  struct split_result median;
  *bytes = 0;
  if (!c || c->dropped) return true;
  collection_stats(c, &stats);
  *bytes = stats.bytes;
  if (stats.bytes <= limit) return true;
  chunk_docs(r->chunks, op->arena, chunk, &min, &max);
  collection_ref(c);
  bool ok = split_scan(op, c, chunk_map_key(r->chunks), min, max, &spec, &median, err);
  collection_unref(c);
  *bytes = ok ? median.records * (stats.bytes / stats.count) : 0;
  if (!ok || *bytes <= limit) return ok;
  *bytes = 0;
  if (!median.n) return true; // all documents have the same key
  if (!order_split(op, s, r, min, max, median.points[0], err)) return false;
  log_info("SHARDING", "Split a chunk that exceeded the chunk size", "namespace:s min:b max:b at:b", r->ns, min, max,
           median.points[0]);
  // Measure both halves too, because a large load may have made them exceed the limit.
  note(s, r->ns, chunk->min, limit);
  note(s, r->ns, bound_key(op->arena, median.points[0]), limit);
  return true;
}

static bool is_due(const struct grown *g, int64_t limit) {
  if (!g->measured) return g->bytes >= limit / SHARE;
  return g->bytes >= limit / LEAST_SHARE && g->measured + g->bytes > limit;
}

static void look_at(struct operation *op, struct auto_split *s, const char *ns, struct key min) {
  struct grown *g = range_of(s, ns, min);
  const struct ns_metadata *n = metadata_find_ns(s->sh->metadata, ns);
  if (!n || !n->routing || !n->routing->tracked) return;
  int64_t own = n->routing->collection.max_chunk_size_bytes, limit = own > 0 ? own : s->chunk_bytes, bytes;
  if (!is_due(g, limit)) return;
  struct routing *r = routing_ref(n->routing);
  struct chunk chunk;
  struct error err = {0};
  chunk_map_find(r->chunks, (struct shard_point){min}, &chunk);
  g->bytes = g->measured = 0; // reset first, so that writes during the measurement count
  if (!strcmp(chunk.shard, s->sh->name)) {
    if (!cut_if_large(op, s, r, &chunk, limit, &bytes, &err))
      log_info("SHARDING", "Failed to split a chunk", "namespace:s error:e", ns, &err);
    range_of(s, ns, min)->measured = bytes;
  }
  routing_unref(r);
}

static void look(struct operation *op, struct auto_split *s) {
  size_t n = s->n;
  struct grown *grown = arena_alloc(op->arena, (n + 1) * sizeof *grown);
  for (size_t i = 0; i < n; i++) {
    grown[i] = s->ranges[i];
    grown[i].ns = arena_strdup(op->arena, grown[i].ns);
    grown[i].min = arena_memdup(op->arena, grown[i].min, grown[i].min_len);
  }
  for (size_t i = 0; i < n; i++) look_at(op, s, grown[i].ns, (struct key){grown[i].min, grown[i].min_len});
}

void auto_split_run(struct operation *op, void *arg) {
  struct auto_split *s = arg;
  struct error err = {0};
  while (s->fresh || event_wait(op, &s->wrote, &err)) {
    s->fresh = false;
    if (read_policy(op, s, &err) && s->classic)
      look(op, s);
    else
      while (s->n) forget(s, 0);
    arena_reset(op->arena);
    if (!op_sleep(op, REST_MS, &err)) return;
  }
}
