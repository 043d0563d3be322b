#include "configsvr/balancer/drain_orphans.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/replica_set_status.h"

enum { SECONDARY_TIMEOUT_MS = 2000 };

struct search {
  const struct balancer_view *view;
  struct key max;
  bool found;
};

static bool has_draining_shard(const struct balancer_view *v) {
  for (size_t i = 0; i < v->n_shards; i++)
    if (v->shards[i].draining) return true;
  return false;
}

static bool find_draining_chunk(void *ctx, const struct chunk *c) {
  struct search *s = ctx;
  if (key_compare(c->min, s->max) >= 0) return false;
  for (size_t i = 0; i < s->view->n_shards; i++)
    s->found |= s->view->shards[i].draining && !strcmp(s->view->shards[i].name, c->shard);
  return !s->found;
}

static bool blocks_drain(struct arena *a, const struct balancer_view *v, const struct collection_view *c, size_t i) {
  struct policy_block b = view_orphan_block(a, v, c, i);
  struct search s = {.view = v, .max = b.max};
  if (v->shards[c->orphans[i].shard].draining) return false;
  chunk_map_each(c->routing->chunks, (struct shard_point){b.min}, (struct shard_point){b.max}, find_draining_chunk, &s);
  return s.found;
}

// Returns true if a secondary still reads the range. A secondary that does not reply is added to `silent`, and it is not
// asked again.
static bool is_read_by_secondary(struct operation *op, struct remotes *remotes, struct replica_set *set, const char *ns,
                                 const struct orphaned_range *o, struct map *silent) {
  bson_t *body = ARENA_BCON(op->arena, "_shardletRangeInUse", BCON_UTF8(ns), "min", BCON_DOCUMENT(o->min), "max",
                            BCON_DOCUMENT(o->max));
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = SECONDARY_TIMEOUT_MS};
  for (const char *const *host = replica_set_secondaries(set, op->arena); *host; host++) {
    const bson_t *reply;
    struct error ignored;
    if (map_gets(silent, *host)) continue;
    if (!remote_call(op, remotes, *host, &command, &reply, &ignored))
      (void)map_puts(silent, *host, silent);
    else if (doc_bool(reply, "inUse", false))
      return true;
  }
  return false;
}

[[nodiscard]] static bool end_delay(struct operation *op, struct replica_set *set, const struct orphaned_range *o,
                                    struct error *err) {
  bson_t *filter = arena_bson(op->arena), *body = arena_bson(op->arena);
  const bson_t *reply;
  doc_append_uuid(filter, "_id", o->task);
  BCON_APPEND(body, "update", "rangeDeletions", "updates", "[", "{", "q", BCON_DOCUMENT(filter), "u", "{", "$set", "{",
              "whenToClean", "now", "}", "}", "}", "]");
  return replica_set_call_primary(op, set, "config", body, VIEW_CALL_TIMEOUT_MS, true, &reply, err) &&
         (doc_i64(reply, "nModified", 0) > 0 || error_set(err, ERR_OperationFailed, "The task was not changed"));
}

static bool may_release(struct operation *op, const struct balancer_view *v, const struct collection_view *c, size_t i,
                        struct remotes *remotes, struct map *silent) {
  const struct orphaned_range *o = &c->orphans[i];
  return o->until_ms && blocks_drain(op->arena, v, c, i) &&
         !is_read_by_secondary(op, remotes, v->sets[o->shard], c->type.ns, o, silent);
}

bool drain_orphans_rehearse(struct operation *op, const struct balancer_view *v, struct collection_view *c,
                            struct remotes *remotes) {
  if (!c->n_orphans || !has_draining_shard(v)) return false;
  struct map *silent = map_new();
  size_t kept = 0, before = c->n_orphans;
  for (size_t i = 0; i < before; i++)
    if (!may_release(op, v, c, i, remotes, silent)) c->orphans[kept++] = c->orphans[i];
  map_free(silent, NULL);
  c->n_orphans = kept;
  return kept < before;
}

bool drain_orphans_release(struct operation *op, const struct balancer_view *v, const struct collection_view *c,
                           struct remotes *remotes) {
  if (!c->n_orphans || !has_draining_shard(v)) return false;
  struct map *silent = map_new();
  bool released = false;
  for (size_t i = 0; i < c->n_orphans; i++) {
    const struct orphaned_range *o = &c->orphans[i];
    const char *shard = v->shards[o->shard].name;
    struct error err = {0};
    if (!may_release(op, v, c, i, remotes, silent)) continue;
    if (!end_delay(op, v->sets[o->shard], o, &err)) {
      log_warn("BALANCER", "Failed to end the delay of orphans that block a drain; retrying",
               "namespace:s shard:s error:e", c->type.ns, shard, &err);
      break;
    }
    log_info("BALANCER", "Ended the delay of orphans that block a drain", "namespace:s min:b max:b shard:s", c->type.ns,
             o->min, o->max, shard);
    released = true;
  }
  map_free(silent, NULL);
  return released;
}
