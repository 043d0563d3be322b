// Lets the demonstrations of the replica set view act on this router's cluster.
#include <string.h>

#include "common/service/faults/daemon_names.h"
#include "common/tools/control/launcher_client.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/live_view/daemons.h"

enum { FIRST_INSERTS = 30, FIRST_INSERTS_MS = 10000, DATABASE_MS = 15000, HALT_CALL_MS = 40000 };

[[nodiscard]] static bool run_fault(struct operation *op, void *view, const struct daemon_state *target,
                                    const bson_t *command, struct error *err) {
  const struct view *v = view;
  const char *name = doc_str(command, "shardletFault", "");
  if (launcher_there() || (strcmp(name, "kill") != 0 && strcmp(name, "pause") != 0))
    return dispatch_local(v->rt->dispatcher, op, "admin", command, arena_bson(op->arena), err);
  // A router halts itself only after a reply, so it needs a connection.
  struct remote_command call = {.db = "admin", .body = command, .timeout_ms = HALT_CALL_MS};
  const bson_t *reply;
  return control_call(op, v->rt->host_port, true, &call, &reply, err) || error_is_network(err->code);
}

struct chunk_search {
  const char *shard;
  bool found;
};

static bool find_chunk(void *search, const struct chunk *c) {
  struct chunk_search *s = search;
  s->found = !strcmp(c->shard, s->shard);
  return !s->found;
}

// The config servers have no orders, and neither has a shard that was added after the sample.
static bool has_orders(const struct view *v, const char *set) {
  const struct routing *r = routing_cache_peek(v->rt->cache, VIEW_ORDERS);
  struct chunk_search search = {.shard = set};
  if (r && r->tracked) chunk_map_all(r->chunks, find_chunk, &search);
  return search.found;
}

[[nodiscard]] static bool start_writer(struct operation *op, void *view, const char *set, struct error *err) {
  struct view *v = view;
  writer_switch(v->writer, true, true);
  if (!sample_have_orders(op, v, err)) return false;
  const char *shard = has_orders(v, set) ? set : NULL;
  int64_t enough = writer_acknowledged(v->writer, shard) + FIRST_INSERTS;
  int64_t until_ms = loop_now_ms(op->loop) + FIRST_INSERTS_MS;
  while (writer_acknowledged(v->writer, shard) < enough && loop_now_ms(op->loop) < until_ms)
    if (!op_sleep(op, STAGE_POLL_MS, err)) return false;
  return true;
}

static void suspend_writer(void *view, bool suspended) {
  const struct view *v = view;
  writer_suspend(v->writer, suspended);
}

// The demonstration writes directly to the shard. That is safe only in a database whose primary shard it is.
[[nodiscard]] static const char *own_database(struct operation *op, void *view, const char *set, struct error *err) {
  const struct view *v = view;
  const char *db = arena_printf(op->arena, VIEW_DB "_%s", set);
  bson_t *body = ARENA_BCON(op->arena, "enableSharding", BCON_UTF8(db), "primaryShard", BCON_UTF8(set));
  view_deadline(op, DATABASE_MS);
  bool ok = dispatch_local(v->rt->dispatcher, op, "admin", body, arena_bson(op->arena), err);
  op->deadline_ms = OPERATION_NO_DEADLINE;
  if (!ok) (void)error_prefix(err, "Cannot create the database %s", db);
  return ok ? db : NULL;
}

struct stage router_stage(struct view *v) {
  return (struct stage){.web = v->web,
                        .observer = &v->survey->observer,
                        .ctx = v,
                        .run_fault = run_fault,
                        .start_writer = start_writer,
                        .suspend_writer = suspend_writer,
                        .own_database = own_database};
}
