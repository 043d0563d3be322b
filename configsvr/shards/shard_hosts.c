// rs.add() and rs.remove() change a shard's members. The config server learns of that from its monitor of the shard's
// set, or from a request of the shard's primary.
#include "configsvr/shards/shard_hosts.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/isolation.h"
#include "configsvr/catalog/catalog_read.h"
#include "configsvr/catalog/commit.h"
#include "configsvr/catalog/setup.h"
#include "configsvr/commands.h"
#include "configsvr/shards/shard_sets.h"

enum { HELLO_MS = 1000 };

struct hosts {
  const char *shard, *was, *is;
};

// Stores the new hosts only if the stored ones are still `was`. The shard may have been removed meanwhile, and its name
// given to another set.
[[nodiscard]] static bool commit_hosts(struct commit *c, void *args, struct error *err) {
  const struct hosts *h = args;
  const bson_t *doc;
  struct shard_type s;
  bool found;
  if (!catalog_read_shard(c->cs, c->arena, h->shard, &s, &found, err)) return false;
  if (!found || strcmp(s.host, h->was) != 0) return true;
  bson_t *set = ARENA_BCON(c->arena, "host", BCON_UTF8(h->is));
  // A daemon that misses this change must notice it later, even if the shard has returned to its former hosts by then.
  doc_append_ts(set, "topologyTime", c->now);
  return catalog_read_doc(c->cs, c->arena, "config.shards", h->shard, &doc) &&
         commit_put(c, "config.shards", doc_with(c->arena, doc, set, NULL), err);
}

[[nodiscard]] static bool update(struct operation *op, struct config_server *cs, struct hosts *h, struct error *err) {
  static const char *const namespaces[] = {"config.shards"};
  if (!strcmp(h->was, h->is)) return true;
  if (!commit_run(op, cs, namespaces, 1, commit_hosts, h, err)) return false;
  log_info("SHARDING", "Updated the hosts of a shard", "shardId:s host:s", h->shard, h->is);
  return true;
}

[[nodiscard]] static bool update_one(struct operation *op, struct config_server *cs, const struct shard_type *s,
                                     struct error *err) {
  struct replica_set *set = shard_set(op, cs, s->name, err); // also starts to monitor the set
  if (!set) return false;
  struct hosts h = {s->name, s->host, arena_strdup(op->arena, replica_set_string(set))};
  return update(op, cs, &h, err);
}

[[nodiscard]] static bool update_all(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct config_server *cs = ctx;
  struct shard_type *shards;
  size_t n;
  *more = false;
  if (!catalog_read_shards(cs, op->arena, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++)
    if (!update_one(op, cs, &shards[i], err)) return false;
  return true;
}

void shard_hosts_update(struct operation *op, struct config_server *cs) {
  struct error err = {0};
  if (op_in_batches(op, update_all, cs, &err)) return; // a temporary arena, because the operation lasts for the term
  log_warn("SHARDING", "The hosts of the shards could not be updated", "error:e", &err);
}

static bool lists_any(const bson_t *hello, const char *const *hosts, size_t n) {
  for (bson_iter_t it = doc_children(hello, "hosts"); bson_iter_next(&it);) {
    for (size_t i = 0; BSON_ITER_HOLDS_UTF8(&it) && i < n; i++)
      if (!strcmp(bson_iter_utf8(&it, NULL), hosts[i])) return true;
  }
  return false;
}

// Fails if the shard has a primary at its stored hosts, and none of the new `hosts` is a member of that primary's set.
// The request then comes from a restored copy of the shard, to which the routers must not turn.
[[nodiscard]] static bool check_not_copy(struct operation *op, struct config_server *cs, const struct shard_type *s,
                                         const char *const *hosts, size_t n, struct error *err) {
  const char *set, **stored;
  size_t n_stored;
  if (replica_sets_isolated) return true; // The whole cluster is moving, and another one may have the stored hosts.
  bson_t *body = doc_of_int32(op->arena, "hello", 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = HELLO_MS};
  if (!replica_set_parse(op->arena, s->host, &set, &stored, &n_stored, err)) return false;
  for (size_t i = 0; i < n_stored; i++) {
    const bson_t *hello;
    struct error ignored = {0};
    if (remote_call(op, cs->node.remotes, stored[i], &cmd, &hello, &ignored) &&
        doc_bool(hello, "isWritablePrimary", false) && !strcmp(doc_str(hello, "setName", ""), set) &&
        !lists_any(hello, hosts, n))
      return error_set(err, ERR_IllegalOperation, "Shard %s is still running at %s", s->name, stored[i]);
  }
  return op_check(op, err);
}

// Implements {_configsvrSetShardHosts: shard, host: "set/host:port,..."}, which the shard's primary sends.
bool config_set_shard_hosts(struct request *r, bson_t *reply, struct error *err) {
  struct config_server *cs = config_of(r);
  struct hosts h = {.shard = r->coll, .is = doc_str(r->body, "host", "")};
  struct shard_type s;
  const char *set, *was_set, **hosts, **was_hosts;
  size_t n, n_was;
  if (!setup_wait(r->op, cs, err) || !catalog_need_shard(cs, r->op->arena, h.shard, &s, err) ||
      !replica_set_parse(r->op->arena, h.is, &set, &hosts, &n, err) ||
      !replica_set_parse(r->op->arena, s.host, &was_set, &was_hosts, &n_was, err))
    return false;
  if (strcmp(set, was_set) != 0) return error_set(err, ERR_BadValue, "%s is the set %s, not %s", s.name, was_set, set);
  h.was = s.host;
  return !strcmp(h.was, h.is) || (check_not_copy(r->op, cs, &s, hosts, n, err) && update(r->op, cs, &h, err));
}
