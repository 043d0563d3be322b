#include "shardd/ddl/ddl_send.h"

#include "common/node/catalog/ddl_fence.h"
#include "shardd/peer.h"

// Public commands such as cleanupOrphaned take no stamp.
static bool is_internal(const bson_t *body) {
  bson_iter_t it;
  return bson_iter_init(&it, body) && bson_iter_next(&it) && bson_iter_key(&it)[0] == '_';
}

// Sends to the config servers if `shard` is NULL.
[[nodiscard]] static bool send_stamped(struct operation *op, struct shard *sh, const char *shard, const char *db,
                                       const bson_t *body, const bson_t **reply, struct error *err) {
  if (!repl_in_office(sh->node.repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  struct fenced_request request = {.receiver = shard ? shard : "config"};
  bson_t *stamped = bson_copy(body);
  ddl_fence_begin(&sh->node, sh->name, &request, stamped);
  bool ok = shard ? peer_call(op, sh, shard, db, stamped, PEER_TIMEOUT_MS, true, reply, err)
                  : config_call(op, sh, stamped, reply, err);
  ddl_fence_end(&sh->node, &request);
  bson_destroy(stamped);
  return ok;
}

bool ddl_send_to_shard(struct operation *op, struct shard *sh, const char *shard, const char *db, const bson_t *body,
                       const bson_t **reply, struct error *err) {
  if (!is_internal(body)) return peer_call(op, sh, shard, db, body, PEER_TIMEOUT_MS, true, reply, err);
  return send_stamped(op, sh, shard, db, body, reply, err);
}

bool ddl_send_to_config(struct operation *op, struct shard *sh, const bson_t *body, const bson_t **reply,
                        struct error *err) {
  return send_stamped(op, sh, NULL, "admin", body, reply, err);
}
