// See writing_pipeline.h.
#include "mongos/writes/writing_pipeline.h"

#include "common/bson/doc.h"
#include "common/service/aggregation/writer.h"
#include "common/service/requests/rejection.h"
#include "common/sharding/shard_key.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/routing/placement.h"

[[nodiscard]] static bool command(struct operation *op, void *daemon, const char *db, const bson_t *body,
                                  const bson_t **reply, struct error *err) {
  struct router *rt = daemon;
  bson_t *answer = arena_bson(op->arena);
  *reply = answer;
  if (rt->stopping) return error_set(err, ERR_InterruptedAtShutdown, "interrupted at shutdown");
  return dispatch_local(rt->dispatcher, op, db, body, answer, err);
}

[[nodiscard]] static bool shard_key(struct request *r, const char *ns, const bson_t **pattern, struct error *err) {
  struct placement p;
  if (!placement_get(r->op, router_of(r), ns, false, &p, err)) return false;
  *pattern = placement_sharded(&p) ? doc_copy(r->op->arena, placement_key(&p)->pattern) : NULL;
  return true;
}

[[nodiscard]] static bool check_database(struct request *r, const char *db, struct error *err) {
  struct placement p;
  if (!placement_get_database(r->op, router_of(r), db, false, &p, err)) return false;
  if (p.kind != PLACE_NOWHERE) return true;
  rejections_note(r->op, REJECTION_TARGET_DATABASE);
  return error_set(err, ERR_NamespaceNotFound,
                   "database %s not found. Create it first, for example with enableSharding", db);
}

static void background(void *daemon, const char *what, void (*fn)(struct operation *op, void *arg), void *arg) {
  operation_start(((struct router *)daemon)->loop, what, fn, arg);
}

bool run_writing_pipeline(struct request *r, const struct writing_stage *w, bson_t *reply, struct error *err) {
  static const struct pipeline_writer writer = {command,        shard_key,           background,
                                                check_database, .not_unique = 51190, .out_needs_concern = true};
  return pipeline_write(r, w, &writer, router_foreign_reads(r->op->arena, r, &r->op), reply, err);
}
