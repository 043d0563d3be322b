#include "mongos/tools/chaos/inject.h"

#include <string.h>

#include "common/bson/doc.h"
#include "mongos/tools/chaos/orphans.h"
#include "mongos/tools/chaos/schedule.h"
#include "mongos/routing/shard_call.h"

enum {
  CALL_MS = 10000,
  PAUSE_MS = 200,
  STEP_DOWN_SECS = 1,
  SPLIT_BELOW_CHUNKS = 16, // with fewer chunks, half a chunk moves, so that the collection stays on several shards
};

// --- migrations ---

struct range {
  const bson_t *min, *max;
  const char *donor, *recipient;
};

struct chunk_choice {
  uint64_t left; // chunks to skip
  struct chunk chunk;
};

static bool skip_chunks(void *ctx, const struct chunk *c) {
  struct chunk_choice *choice = ctx;
  choice->chunk = *c;
  return choice->left-- > 0;
}

// Narrows a chunk of a hashed key to its upper half.
static void halve(struct arena *a, const struct shard_key *key, struct range *r) {
  int64_t low = doc_i64(r->min, key->paths[0], INT64_MIN), high = doc_i64(r->max, key->paths[0], INT64_MAX);
  int64_t middle = low / 2 + high / 2;
  if (middle <= low || middle >= high) return;
  bson_t *prefix = arena_bson(a);
  BSON_APPEND_INT64(prefix, key->paths[0], middle);
  r->min = shard_key_extend(key, a, prefix, false);
}

[[nodiscard]] static bool choose_range(struct operation *op, struct router *rt, const struct routing *routing,
                                       uint64_t *random, struct range *r, struct error *err) {
  struct shard_type *shards;
  size_t n, chunks = chunk_map_count(routing->chunks);
  if (!shard_registry_all(op, rt->shards, false, &shards, &n, err)) return false;
  const struct shard_key *key = chunk_map_key(routing->chunks);
  uint64_t first_chunk = random_below(random, chunks), first_shard = random_below(random, n ? n : 1);
  for (size_t i = 0; i < chunks && i < SPLIT_BELOW_CHUNKS; i++) {
    struct chunk_choice choice = {.left = (first_chunk + i) % chunks};
    chunk_map_all(routing->chunks, skip_chunks, &choice);
    chunk_docs(routing->chunks, op->arena, &choice.chunk, &r->min, &r->max);
    if (key->hashed == 0 && chunks < SPLIT_BELOW_CHUNKS) halve(op->arena, key, r);
    r->donor = arena_strdup(op->arena, choice.chunk.shard);
    for (size_t j = 0; j < n; j++) {
      const struct shard_type *to = &shards[(first_shard + j) % n];
      r->recipient = to->name;
      if (!to->draining && strcmp(to->name, r->donor) != 0 &&
          !orphans_overlap(op, rt, to->name, routing->ns, r->min, r->max))
        return true;
    }
  }
  return error_set(err, ERR_ShardNotFound, "no other shard can receive a range of the collection");
}

bool inject_migration(struct operation *op, struct router *rt, const char *ns, uint64_t *random, bool keep_orphans,
                      const char **route, struct error *err) {
  struct routing *routing;
  struct range r = {0};
  bool incremental;
  if (!keep_orphans) (void)orphans_release(op, rt, ns); // the cursors that kept them may have ended
  if (!catalog_load_routing(op, rt->config, ns, NULL, &routing, &incremental, err)) return false;
  bool ok = routing->tracked && !routing->collection.unsplittable
                ? choose_range(op, rt, routing, random, &r, err)
                : error_set(err, ERR_NamespaceNotSharded, "the collection is not sharded");
  bson_t *move = arena_bson(op->arena);
  if (ok)
    BCON_APPEND(move, "_configsvrMoveRange", BCON_UTF8(ns), "toShard", BCON_UTF8(r.recipient), "min",
                BCON_DOCUMENT((bson_t *)r.min), "max", BCON_DOCUMENT((bson_t *)r.max), "waitForDelete",
                BCON_BOOL(false), "forceJumbo", BCON_INT32(0));
  routing_unref(routing);
  append_majority(move);
  const bson_t *reply;
  if (!ok || !config_call(op, rt, "admin", move, false, &reply, err)) return false;
  if (!keep_orphans) (void)orphans_release(op, rt, ns);
  *route = arena_printf(op->arena, "%s to %s", r.donor, r.recipient);
  return true;
}

// --- failovers and pauses ---

// Finds the primary, and checks that the set has a majority without it.
[[nodiscard]] static bool find_dispensable_primary(struct operation *op, struct replica_set *set, const char **host,
                                                   struct error *err) {
  bson_t *status = arena_bson(op->arena), member;
  struct remote_command command = {.db = "admin", .body = status, .timeout_ms = CALL_MS};
  const bson_t *reply;
  int all = 0, secondaries = 0;
  BSON_APPEND_INT32(status, "replSetGetStatus", 1);
  if (!replica_set_call(op, set, READ_PRIMARY, NULL, true, &command, &reply, host, err)) return false;
  for (bson_iter_t it = doc_children(reply, "members"); bson_iter_next(&it);) {
    iter_doc(&member, &it);
    all++;
    secondaries += !strcmp(doc_str(&member, "stateStr", ""), "SECONDARY");
  }
  return 2 * secondaries > all ||
         error_set(err, ERR_IllegalOperation, "%s has no majority without its primary", replica_set_name(set));
}

[[nodiscard]] static bool call_member(struct operation *op, struct router *rt, const char *host, const bson_t *body,
                                      struct error *err) {
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = CALL_MS};
  const bson_t *reply;
  return remote_call(op, rt->remotes, host, &command, &reply, err);
}

bool inject_failover(struct operation *op, struct router *rt, struct replica_set *set, struct error *err) {
  const char *host;
  bson_t *step_down = ARENA_BCON(op->arena, "replSetStepDown", BCON_INT32(STEP_DOWN_SECS), "secondaryCatchUpPeriodSecs",
                                 BCON_INT32(STEP_DOWN_SECS));
  if (!find_dispensable_primary(op, set, &host, err) || !call_member(op, rt, host, step_down, err)) return false;
  struct error news;
  error_set(&news, ERR_NotWritablePrimary, "the primary has stepped down");
  replica_set_report(set, host, &news);
  // The fault has happened even if the wait for a new primary fails.
  (void)replica_set_select(op, set, READ_PRIMARY, NULL, &host, &news);
  return true;
}

bool inject_pause(struct operation *op, struct router *rt, struct replica_set *set, struct error *err) {
  const char *host;
  bson_t *stall = doc_of_int32(op->arena, "_shardletStall", PAUSE_MS);
  return find_dispensable_primary(op, set, &host, err) && call_member(op, rt, host, stall, err);
}
