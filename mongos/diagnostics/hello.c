// hello and isMaster of a router.
//
// A router's reply changes only when it shuts down. Its topologyVersion lets drivers learn of that at once.
#include "mongos/diagnostics/hello.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/server/advertised.h"
#include "common/service/quiesce_mode.h"
#include "mongos/load_balancer.h"
#include "mongos/quiesce.h"
#include "mongos/router_hooks.h"

enum { SESSION_TIMEOUT_MINUTES = 30 };

// Replies with the compressors that both sides support, in the client's order. The connection uses the first one from
// then on.
static void agree_on_compression(struct request *r, bson_t *reply) {
  bson_t agreed = BSON_INITIALIZER;
  struct bson_array names = {.bson = &agreed};
  enum compressor chosen = COMPRESSOR_NONE;
  for (bson_iter_t it = doc_children(r->body, "compression"); bson_iter_next(&it);) {
    enum compressor c = BSON_ITER_HOLDS_UTF8(&it) ? compressor_by_name(bson_iter_utf8(&it, NULL)) : COMPRESSOR_NONE;
    if (c == COMPRESSOR_NONE) continue;
    bson_array_add_str(&names, bson_iter_utf8(&it, NULL));
    if (chosen == COMPRESSOR_NONE) chosen = c;
  }
  if (chosen != COMPRESSOR_NONE) {
    bson_append_array(reply, "compression", -1, &agreed);
    if (r->conn != NULL) connection_set_compressor(r->conn, chosen);
  }
  bson_destroy(&agreed);
}

[[nodiscard]] static bool answer(struct request *r, const char *primary_field, bson_t *reply, struct error *err) {
  struct topology *topology = &router_of(r)->topology;
  if (!quiesce_check(err) || !quiesce_mode_await_topology(r, topology, err) || !quiesce_check(err)) return false;
  if (!load_balancer_hello(r, reply, err)) return false;
  bson_t *as_member = arena_bson(r->op->arena);
  if (hooks_of(r)->describe_role(router_of(r), primary_field, as_member)) {
    advertised_append(r->op->arena, r->conn, as_member, reply);
  } else {
    bson_append_bool(reply, primary_field, -1, true);
    bson_append_utf8(reply, "msg", -1, "isdbgrid", -1);
  }
  topology_append(topology, reply);
  if (doc_bool(r->body, "helloOk", false)) bson_append_bool(reply, "helloOk", -1, true);
  bson_append_int32(reply, "maxBsonObjectSize", -1, DOC_MAX_BYTES);
  bson_append_int32(reply, "maxMessageSizeBytes", -1, MESSAGE_MAX_BYTES);
  bson_append_int32(reply, "maxWriteBatchSize", -1, MESSAGE_MAX_STATEMENTS);
  bson_append_date_time(reply, "localTime", -1, clock_wall_ms());
  bson_append_int32(reply, "logicalSessionTimeoutMinutes", -1, SESSION_TIMEOUT_MINUTES);
  bson_append_int32(reply, "connectionId", -1, r->conn != NULL ? (int32_t)connection_id(r->conn) : 0);
  bson_append_int32(reply, "maxWireVersion", -1, WIRE_VERSION_MAX);
  bson_append_int32(reply, "minWireVersion", -1, WIRE_VERSION_MIN);
  bson_append_bool(reply, "readOnly", -1, false);
  agree_on_compression(r, reply);
  return true;
}

bool run_hello(struct request *r, bson_t *reply, struct error *err) {
  return answer(r, "isWritablePrimary", reply, err);
}

bool run_is_master(struct request *r, bson_t *reply, struct error *err) {
  return answer(r, "ismaster", reply, err);
}
