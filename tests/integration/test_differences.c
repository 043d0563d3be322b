// What deploy/differences.md lists as refused: each answers with its code, and an error that names it.
//
// A line here without a line there is a mistake, and the other way round.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "tests/integration/harness.h"

static struct cluster the_cluster;
static mongoc_client_t *router, *shard;

struct refusal {
  const char *db;
  const char *command; // JSON with single quotes
  int code;
  const char *named; // what the message must contain
};

// shop.c: {k: 1} over both shards, documents k = 1 and k = 100; shop.plain: not sharded.
static int set_up(void **state) {
  cluster_start(&the_cluster, 2, 1, "");
  router = client_of(&the_cluster.routers[0]);
  shard = client_of(&the_cluster.shards[0]);
  must(router, "admin", "{'balancerStop':1}");
  must(router, "admin", "{'enableSharding':'shop','primaryShard':'sh1'}");
  must(router, "admin", "{'shardCollection':'shop.c','key':{'k':1}}");
  must(router, "admin", "{'split':'shop.c','middle':{'k':50}}");
  must(router, "admin", "{'moveChunk':'shop.c','find':{'k':100},'to':'sh2'}");
  must(router, "shop", "{'insert':'c','documents':[{'_id':1,'k':1,'a':[1,2]},{'_id':2,'k':100,'a':[3]}]}");
  must(router, "shop", "{'insert':'plain','documents':[{'_id':1,'k':1}]}");
  return 0;
}

static int tear_down(void **state) {
  mongoc_client_destroy(router);
  mongoc_client_destroy(shard);
  cluster_stop(&the_cluster);
  return 0;
}

// Asserts the code, and the name in the message, of the whole command or of its first statement.
static void refused(mongoc_client_t *client, const struct refusal *r) {
  bson_t reply;
  bool ok = command(client, r->db, &reply, "%s", r->command);
  const char *statement = "writeErrors.0.code";
  int64_t code = reply_i64(&reply, ok ? statement : "code");
  char *text = bson_as_relaxed_extended_json(&reply, NULL);
  if (code != r->code || strstr(text, r->named) == NULL) {
    print_error("%s\n  must be refused with %d, naming %s, but:\n  %s\n", r->command, r->code, r->named, text);
    fail();
  }
  bson_free(text);
  bson_destroy(&reply);
}

static void all_refused(mongoc_client_t *client, const struct refusal *table, size_t n) {
  for (size_t i = 0; i < n; i++) refused(client, &table[i]);
}

static void whole_features(void **state) {
  static const struct refusal table[] = {
    {"admin", "{'saslStart':1,'mechanism':'PLAIN','payload':''}", 334, "PLAIN"},
    {"admin", "{'saslStart':1,'mechanism':'SCRAM-SHA-256','payload':''}", 18, "Access control is off"},
