// The hello command (also isMaster and ismaster), by which drivers and monitors learn this member's role.
//
// The topologyVersion changes whenever the reply's description of the set does, for example the role, the primary or
// the configuration. The description is compared every 100 ms, at every change of role and at every hello, so the
// version in a reply always matches the rest of the reply.
#include "common/bson/doc_array.h"
#include "common/net/loop/trace_notices.h"
#include "common/node/commands.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/cluster_id.h"
#include "common/net/remote/old_peers.h"
#include "common/net/server/advertised.h"
#include "common/node/internal.h"
#include "common/service/quiesce_mode.h"

enum { MAX_WIRE_VERSION = 25, SESSION_TIMEOUT_MINUTES = 30, CONFIG_SERVER_MODE = 2 };

// The compressors that both sides have, in the client's order; the first one is used for replies.
static void negotiate_compression(struct request *r, bson_t *reply) {
  bson_iter_t it;
  if (!doc_get(r->body, "compression", &it) || !BSON_ITER_HOLDS_ARRAY(&it)) return;
  struct bson_array common = {.bson = arena_bson(r->op->arena)};
  for (bson_iter_t name = iter_children(&it); bson_iter_next(&name);) {
    if (!BSON_ITER_HOLDS_UTF8(&name)) continue;
    enum compressor c = compressor_by_name(bson_iter_utf8(&name, NULL));
    if (c == COMPRESSOR_NONE) continue;
    if (common.n == 0 && r->conn) connection_set_compressor(r->conn, c);
    bson_array_add_str(&common, bson_iter_utf8(&name, NULL));
  }
  if (common.n) BSON_APPEND_ARRAY(reply, "compression", common.bson);
}

// A client that speaks the old command reads `ismaster`.
static void append_old_name(const struct request *r, bson_t *reply) {
  if (!strcmp(r->name, "hello") || doc_has(reply, "ismaster")) return;
  BSON_APPEND_BOOL(reply, "ismaster", doc_bool(reply, "isWritablePrimary", false));
}

void node_topology_check(struct node *n) {
  if (!n->repl) return; // the node is still starting
  bson_t now = BSON_INITIALIZER, *kept = n->own->hello;
  bson_t all = BSON_INITIALIZER;
  repl_hello(n->repl, &all);
  cluster_id_append(&all);
  bson_copy_to_excluding_noinit(&all, &now, "lastWrite", NULL);
  bson_destroy(&all);
  if (kept && bson_equal(kept, &now)) {
    bson_destroy(&now);
    return;
  }
  bson_destroy(kept);
  n->own->hello = bson_copy(&now);
  bson_destroy(&now);
  topology_bump(&n->own->topology);
}

static void append_set(struct request *r, bson_t *reply) {
  bson_t *description = arena_bson(r->op->arena);
  const struct repl *repl = request_node(r)->repl;
  bson_iter_t secondary;
  repl_hello(repl, description);
  // After a pause, a primary confirms its role before it claims it again. PyMongo never uses sessions on a connection whose
  // handshake has shown no role, so it would stop retrying writes.
  bool is_handshake = r->conn && connection_is_from_application(r->conn) && doc_has(r->body, "client");
  bool serves = repl_state(repl) == MEMBER_PRIMARY || repl_state(repl) == MEMBER_SECONDARY;
  if (is_handshake && serves && doc_has(description, "setName") && !doc_has(description, "arbiterOnly") &&
      !doc_bool(description, "isWritablePrimary", false) && bson_iter_init_find(&secondary, description, "secondary"))
    bson_iter_overwrite_bool(&secondary, true);
  advertised_append(r->op->arena, r->conn, description, reply);
}

bool hello_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  if (r->conn && !old_peers_check_caller(r->body, connection_remote(r->conn), err)) return false;
  node_topology_check(n);
  if (!quiesce_mode_await_topology(r, &n->own->topology, err)) return false;
  node_topology_check(n);
  if (n->own->standalone)
    BSON_APPEND_BOOL(reply, "isWritablePrimary", true);
  else
    append_set(r, reply);
  topology_append(&n->own->topology, reply);
  struct cluster_id caller = cluster_id_read(r->body);
  cluster_id_note_caller(caller);
  if (caller.state != CLUSTER_UNREPORTED) {
    cluster_id_append(reply);
    BSON_APPEND_BOOL(reply, NOTICES_FIELD, true);
    old_peers_append_release(reply);
  }
  append_old_name(r, reply);
  if (!strcmp(n->program, "configsvr")) BSON_APPEND_INT32(reply, "configsvr", CONFIG_SERVER_MODE);
  if (doc_bool(r->body, "helloOk", false)) BSON_APPEND_BOOL(reply, "helloOk", true);
  BSON_APPEND_INT32(reply, "maxBsonObjectSize", DOC_MAX_BYTES);
  BSON_APPEND_INT32(reply, "maxMessageSizeBytes", MESSAGE_MAX_BYTES);
  BSON_APPEND_INT32(reply, "maxWriteBatchSize", MESSAGE_MAX_STATEMENTS);
  BSON_APPEND_DATE_TIME(reply, "localTime", clock_wall_ms());
  BSON_APPEND_INT32(reply, "logicalSessionTimeoutMinutes", SESSION_TIMEOUT_MINUTES);
  if (r->conn) BSON_APPEND_INT32(reply, "connectionId", (int32_t)(connection_id(r->conn) & INT32_MAX));
  BSON_APPEND_INT32(reply, "minWireVersion", 0);
  BSON_APPEND_INT32(reply, "maxWireVersion", MAX_WIRE_VERSION);
  BSON_APPEND_BOOL(reply, "readOnly", false);
  negotiate_compression(r, reply);
  return true;
}
