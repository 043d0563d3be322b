#include "deploy/cli/cluster/demo.h"

#include <stdio.h>

#include "common/bson/doc.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/actions.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/writer/writer.h"

enum { WRITE_FIRST_MS = 1500, WRITE_AFTER_MS = 1500, COMMAND_MS = 30000, POLL_MS = 100, POLLS = 100 };

static const char *router(struct fleet *f) {
  return fleet_router(f)->host;
}

[[nodiscard]] static bool run_on(struct operation *op, struct fleet *f, const char *host, const char *db,
                                 const char *json, const bson_t **reply, struct error *err) {
  bson_t *body = arena_bson(op->arena), *parsed = bson_new_from_json((const uint8_t *)json, -1, NULL);
  bson_concat(body, parsed);
  bson_destroy(parsed);
  struct remote_command cmd = {.db = db, .body = body, .timeout_ms = COMMAND_MS};
  return remote_call(op, f->remotes, host, &cmd, reply, err);
}

[[nodiscard]] static bool run(struct operation *op, struct fleet *f, const char *db, const char *json,
                              const bson_t **reply, struct error *err) {
  return run_on(op, f, router(f), db, json, reply, err);
}

[[nodiscard]] static bool act(struct operation *op, struct fleet *f, const char *json, struct error *err) {
  bson_t *request = bson_new_from_json((const uint8_t *)json, -1, NULL);
  bool ok = action_run(op, f, request, arena_bson(op->arena), err);
  bson_destroy(request);
  return ok;
}

// Waits, and keeps the writer's picture of the cluster up to date.
[[nodiscard]] static bool follow_for(struct operation *op, struct feed *feed, int64_t ms, struct error *err) {
  for (int64_t waited = 0; waited < ms; waited += POLL_MS)
    if (!op_sleep(op, POLL_MS, err) || !(feed_poll(op, feed, err) || feed_connect(op, feed, err))) return false;
  return true;
}

[[nodiscard]] static bool kill_under_writes(struct operation *op, struct fleet *f, struct feed *feed,
                                            const struct watch_writer *w, struct error *err) {
  while (!watch_writer_acknowledged(w)) {
    if (watch_writer_result(w)) return error_set(err, ERR_OperationFailed, "%s", watch_writer_result(w)->summary);
    if (!follow_for(op, feed, POLL_MS, err)) return false;
  }
  (void)printf("demo.ticks is sharded by a hash of _id, so sh1 and sh2 share its documents.\n"
               "A client now inserts on both shards, and the primary of sh1 is killed.\n\n");
  (void)fflush(stdout);
  return follow_for(op, feed, WRITE_FIRST_MS, err) &&
         act(op, f, "{\"do\": \"kill\", \"what\": \"sh1-primary\", \"wait\": true}", err) &&
         follow_for(op, feed, WRITE_AFTER_MS, err) && act(op, f, "{\"do\": \"revive\", \"wait\": true}", err);
}

static void print_result(struct arena *a, const struct writer_result *r) {
  (void)printf("\n%lld inserts were acknowledged, %lld are there.\nThe slowest insert took %s%s%s. ",
               (long long)r->acknowledged, (long long)(r->acknowledged - r->lost), duration_text(a, r->longest_ms),
               *r->slowest_shard ? ", on " : "", r->slowest_shard);
  if (r->errors)
    (void)printf("The client retried after %s.\n", text_count(a, r->errors, "error"));
  else
    (void)puts("The client saw no error.");
  (void)fflush(stdout);
}

[[nodiscard]] static bool show_failover(struct operation *op, struct fleet *f, struct error *err) {
  struct feed *feed = arena_zalloc(f->arena, sizeof *feed); // the writer can outlive this operation
  feed->arena = f->arena;
  feed_init(feed, f->loop);
  if (!uri_parse(f->arena, f->uri, &feed->uri, err) || !feed_open(op, feed, err)) return false;
  struct watch_writer *w = watch_writer_start(f->loop, feed, NULL, "demo.ticks", WRITER_MAJORITY);
  bool ok = kill_under_writes(op, f, feed, w, err);
  watch_writer_stop(w);
  while (ok && !watch_writer_result(w)) ok = follow_for(op, feed, POLL_MS, err);
  if (!ok) return false;
  const struct writer_result *result = watch_writer_result(w);
  if (!result->ok) return error_set(err, ERR_OperationFailed, "%s", result->summary);
  print_result(op->arena, result);
  return true;
}

// Creates shop.orders with two chunks on sh1 and one document.
[[nodiscard]] static bool create_orders(struct operation *op, struct fleet *f, struct error *err) {
  const bson_t *reply;
  return run(op, f, "admin", "{\"enableSharding\": \"shop\", \"primaryShard\": \"sh1\"}", &reply, err) &&
         run(op, f, "admin", "{\"shardCollection\": \"shop.orders\", \"key\": {\"_id\": 1}}", &reply, err) &&
         run(op, f, "admin", "{\"split\": \"shop.orders\", \"middle\": {\"_id\": 100}}", &reply, err) &&
         run(op, f, "shop", "{\"insert\": \"orders\", \"documents\": [{\"_id\": 150}]}", &reply, err);
}

[[nodiscard]] static bool find_order(struct operation *op, struct fleet *f, const struct member *via,
                                     struct error *err) {
  const bson_t *reply;
  bson_t cursor, batch;
  if (!run_on(op, f, via->host, "shop", "{\"find\": \"orders\", \"filter\": {\"_id\": 150}}", &reply, err))
    return false;
  return (doc_doc(reply, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", &batch) && !bson_empty(&batch)) ||
         error_set(err, ERR_NoSuchKey, "%s did not find the order", via->name);
}

// Waits for the router's first record of a stale version (mongos/tools/live_view/rejections.c).
[[nodiscard]] static bool await_rejection(struct operation *op, struct fleet *f, const struct member *m,
                                          bson_t *rejection, struct error *err) {
  for (int i = 0; i < POLLS; i++) {
    const bson_t *reply;
    bson_t all;
    if (!op_sleep(op, POLL_MS, err) || !run_on(op, f, m->host, "admin", "{\"_shardletRouterState\": 1}", &reply, err))
      return false;
    if (doc_doc(reply, "rejections", &all) && doc_doc(&all, "0", rejection)) return true;
  }
  return error_set(err, ERR_OperationFailed, "%s was not stale", m->name);
}

[[nodiscard]] static bool show_stale_router(struct operation *op, struct fleet *f, struct error *err) {
  struct member *first = fleet_router(f), *second = fleet_next(f, first, first->set);
  const bson_t *reply;
  bson_t rejection;
  if (!second) return error_set(err, ERR_IllegalOperation, "the cluster has only one router");
  if (!create_orders(op, f, err) || !find_order(op, f, second, err)) return false;
  if (!run(op, f, "admin", "{\"moveChunk\": \"shop.orders\", \"find\": {\"_id\": 150}, \"to\": \"sh2\"}", &reply, err))
    return false;
  (void)printf("\nThe router %s has read order 150 of shop.orders from sh1.\n"
               "Its chunk has since migrated to sh2, and routers are not notified.\n"
               "A client now reads the order through %s again.\n\n",
               second->name, second->name);
  (void)fflush(stdout);
  if (!find_order(op, f, second, err) || !await_rejection(op, f, second, &rejection, err)) return false;
  const char *shard = doc_str(&rejection, "shard", "");
  (void)printf("  %s sent the find to %s with version %s.\n  %s has version %s and replied %s.\n"
               "  %s refreshed its routing table, retried, and returned the order.\n",
               second->name, shard, doc_str(&rejection, "sent", ""), shard, doc_str(&rejection, "wanted", ""),
               doc_str(&rejection, "error", ""), second->name);
  (void)printf("\nThe cluster keeps running until you press Ctrl-C.\nTry '%s' in another terminal.\n",
               user_command(op->arena, "watch --write"));
  (void)fflush(stdout);
  return true;
}

static void demo(struct operation *op, void *arg) {
  struct fleet *f = arg;
  struct error err = {0};
  if (!(show_failover(op, f, &err) && show_stale_router(op, f, &err)) && !f->stopping)
    (void)fprintf(stderr, "The demo failed: %s\n", err.message);
}

void demo_start(struct fleet *f) {
  (void)operation_start(f->loop, "demo", demo, f);
}
