// The router's cache while its config servers cannot be asked: who waits for the same refresh shares its failure.
#include "mongos/routing/routing_cache.h"

#include <stdlib.h>

#include "common/bson/doc.h"
#include "common/service/requests/command.h"
#include "common/net/remote/replica_set.h"
#include "tests/unit/common/net/net_test.h"

enum { CROWD = 8, FIND_MS = 100 };

struct config_server {
  struct dispatcher *dispatcher;
  struct server *server;
  struct remotes *remotes;
  struct replica_set *set;
  struct routing_cache *cache;
  char host[32];
  int finds;
  bool works;
};

static bool run_hello(struct request *r, bson_t *reply, struct error *err) {
  struct config_server *c = r->daemon;
  bson_t hosts;
  BSON_APPEND_UTF8(reply, "setName", "cfg");
  BSON_APPEND_BOOL(reply, "isWritablePrimary", true);
  BSON_APPEND_ARRAY_BEGIN(reply, "hosts", &hosts);
  BSON_APPEND_UTF8(&hosts, "0", c->host);
  bson_append_array_end(reply, &hosts);
  return true;
}

// Answers nothing for a while and then fails, or says that there is no such thing.
static bool run_find(struct request *r, bson_t *reply, struct error *err) {
  struct config_server *c = r->daemon;
  bson_t cursor, batch;
  c->finds++;
  if (!c->works)
    return op_sleep(r->op, FIND_MS, err) && error_set(err, ERR_FailedToSatisfyReadPreference, "there is no primary");
  BSON_APPEND_DOCUMENT_BEGIN(reply, "cursor", &cursor);
  BSON_APPEND_ARRAY_BEGIN(&cursor, "firstBatch", &batch);
  bson_append_array_end(&cursor, &batch);
  BSON_APPEND_INT64(&cursor, "id", 0);
  BSON_APPEND_UTF8(&cursor, "ns", r->ns);
  bson_append_document_end(reply, &cursor);
  return true;
}

static void handle(void *ctx, struct operation *op, struct connection *conn, const struct message *m, bson_t *reply) {
  dispatch(((struct config_server *)ctx)->dispatcher, op, conn, m, reply);
}

static void setup(struct operation *op, struct config_server *c) {
  static const struct command commands[] = {
      {"hello", NULL, 0, run_hello, NULL}, {"find", NULL, CMD_READ, run_find, NULL}, {0}};
  static const struct command *const tables[] = {commands, NULL};
  static const char *const ips[] = {"127.0.0.1"};
  struct error err;
  struct dispatch_hooks hooks = {.daemon = c};
  struct server_options o = {.bind_ips = ips, .n_bind_ips = 1, .max_connections = 100, .what = "test"};
  *c = (struct config_server){.dispatcher = dispatcher_new(tables, &hooks)};
  c->server = server_listen(op->loop, &o, handle, c, &err);
  EXPECT(c->server != NULL);
  (void)snprintf(c->host, sizeof c->host, "127.0.0.1:%d", server_port(c->server));
  c->remotes = remotes_new(op->loop, "test");
  c->set = replica_set_watch(op->loop, c->remotes, arena_printf(op->arena, "cfg/%s", c->host), &err);
  c->cache = routing_cache_new(op->loop, c->set);
}

static void teardown(struct operation *op, struct config_server *c) {
  routing_cache_free(c->cache);
  replica_set_unwatch(c->set);
  remotes_close(c->remotes);
  server_close(op, c->server, ERR_InterruptedAtShutdown, 1000);
  dispatcher_free(c->dispatcher);
}

struct crowd {
  struct config_server *c;
  bool collections; // they ask for a collection, else for a database
  int failed;
};

static void ask(struct operation *op, size_t i, void *ctx) {
  struct crowd *crowd = ctx;
  struct error err = {0};
  struct database_type db;
  struct routing *routing = NULL;
  bool exists, ok = crowd->collections ? routing_cache_get(op, crowd->c->cache, "db.c", &routing, &err)
                                       : routing_cache_database(op, crowd->c->cache, "db", &db, &exists, &err);
  if (routing) routing_unref(routing);
  if (ok) return;
  EXPECT(err.code == ERR_FailedToSatisfyReadPreference);
  crowd->failed++;
}

static void no_config_server(struct operation *op, void *arg) {
  struct config_server c;
  setup(op, &c);
  for (int collections = 0; collections < 2; collections++) {
    struct crowd crowd = {.c = &c, .collections = collections};
    c.finds = 0;
    c.works = false;
    op_parallel(op, CROWD, ask, &crowd);
    EXPECT(crowd.failed == CROWD);
    EXPECT(c.finds == 2); // the first one's, and one that began when the others were there
    c.works = true;
    crowd.failed = 0;
    op_parallel(op, CROWD, ask, &crowd);
    EXPECT(crowd.failed == 0);
  }
  teardown(op, &c);
}

static void a_crowd_shares_a_failure(void **state) {
  in_loop(no_config_server, NULL);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(a_crowd_shares_a_failure)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
