// Each unsupported feature of deploy/docs/reference/differences.md fails with its code, and the error names it.
//
// The cases follow its section "Unsupported features".
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "tests/support/harness.h"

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
      {"admin", "{'profile':1}", 2, "not permitted on mongoS"},
      {"shop", "{'create':'e','encryptedFields':{'fields':[]}}", 115, "encryptedFields"},
      {"shop", "{'planCacheSetFilter':'c'}", 59, "planCacheSetFilter"},
      {"admin", "{'setQuerySettings':{}}", 59, "setQuerySettings"},
  };
  all_refused(router, table, sizeof table / sizeof *table);
}

// Clients that look for users find none.
static void no_users(void **state) {
  static const char *const asked[] = {"users", "roles"};
  for (size_t i = 0; i < 2; i++) {
    bson_t reply, list;
    assert_true(command(router, "shop", &reply, "{'%sInfo':1}", asked[i]));
    assert_true(doc_doc(&reply, asked[i], &list) && bson_empty(&list));
    bson_destroy(&reply);
  }
}

static void stages(void **state) {
  static const char *const names[] = {
      "$search",
      "$searchMeta",
      "$vectorSearch",
      "$listSearchIndexes",
  };
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    char text[200];
    (void)snprintf(text, sizeof text, "{'aggregate':'c','pipeline':[{'%s':{}}],'cursor':{}}", names[i]);
    refused(router, &(struct refusal){"shop", text, 31082, names[i]});
  }
  static const struct refusal table[] = {
      {"admin", "{'aggregate':1,'pipeline':[{'$querySettings':{}}],'cursor':{}}", 115, "$querySettings"},
      {"shop", "{'aggregate':'c','pipeline':[{'$rankFusion':{}}],'cursor':{}}", 115, "$rankFusion"},
      {"admin", "{'aggregate':1,'pipeline':[{'$listCatalog':{}}],'cursor':{}}", 115, "$listCatalog"},
      {"admin", "{'aggregate':1,'pipeline':[{'$currentOp':{'targetAllNodes':true}}],'cursor':{}}", 115,
       "targetAllNodes"},
      {"admin", "{'aggregate':1,'pipeline':[{'$currentOp':{'idle':true}}],'cursor':{}}", 40415, "idle"},
      {"admin", "{'aggregate':1,'pipeline':[{'$currentOp':{'localOps':1}}],'cursor':{}}", 14, "localOps"},
  };
  all_refused(router, table, sizeof table / sizeof *table);
}

static void filters_and_expressions(void **state) {
  static const struct refusal table[] = {
      {"shop", "{'find':'c','tailable':true}", 2, "tailable"},
      {"shop", "{'aggregate':'c','pipeline':[{'$set':{'m':'$$SEARCH_META'}}],'cursor':{}}", 115, "$$SEARCH_META"},
      {"shop", "{'aggregate':'c','pipeline':[{'$set':{'m':{'$meta':'searchScore'}}}],'cursor':{}}", 115, "searchScore"},
      {"shop", "{'create':'w','validator':{'$expr':'$$CLUSTER_TIME'}}", 115, "$$CLUSTER_TIME"},
      {"shop", "{'create':'w','validator':{'$expr':'$$USER_ROLES'}}", 115, "$$USER_ROLES"},
  };
  all_refused(router, table, sizeof table / sizeof *table);
}

// No difference, but a text that applications read: recorded cases compare only codes.
static void a_missing_geo_index_is_told_by_its_field(void **state) {
  refused(router, &(struct refusal){"shop", "{'find':'c','filter':{'at':{'$nearSphere':[1,1]}}}", 291, " field=at "});
}

static void indexes_and_collections(void **state) {
  static const struct refusal table[] = {
      {"shop", "{'collMod':'c','index':{'name':'b','forceNonUnique':true}}", 115, "forceNonUnique"},
      {"shop", "{'createIndexes':'c','indexes':[{'key':{'b':1},'name':'b','bits':3}]}", 67, "bits"},
      {"shop", "{'createIndexes':'c','indexes':[{'key':{'k':1},'name':'u','unique':true,'collation':{'locale':'fr'}}]}",
       67, "collation"},
  };
  all_refused(router, table, sizeof table / sizeof *table);
}

static void sharding(void **state) {
  static const struct refusal table[] = {
      {"admin", "{'changePrimary':'shop','to':'sh2'}", 115, "changePrimary"},
  };
  all_refused(router, table, sizeof table / sizeof *table);
}

static void the_members(void **state) {
  static const struct refusal table[] = {
      {"admin", "{'replSetSyncFrom':'127.0.0.1:1'}", 95, "primaries don't sync"},
      {"admin", "{'replSetResizeOplog':1,'minRetentionHours':1}", 115, "minRetentionHours"},
  };
  all_refused(shard, table, sizeof table / sizeof *table);
}

static void replica_set_configurations(void **state) {
  static const struct {
    const char *of_member, *of_set, *named;
  } table[] = {
      {",'priority':0,'buildIndexes':false", "", "buildIndexes"},
      {"", ",'writeConcernMajorityJournalDefault':false", "writeConcernMajorityJournalDefault"},
  };
  for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
    char text[300];
    (void)snprintf(text, sizeof text,
                   "{'replSetReconfig':{'_id':'sh1','version':9,'members':[{'_id':0,'host':'127.0.0.1:%d'%s}]%s}}",
                   the_cluster.shards[0].port, table[i].of_member, table[i].of_set);
    refused(shard, &(struct refusal){"admin", text, 93, table[i].named});
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(whole_features),
      cmocka_unit_test(no_users),
      cmocka_unit_test(stages),
      cmocka_unit_test(a_missing_geo_index_is_told_by_its_field),
      cmocka_unit_test(filters_and_expressions),
      cmocka_unit_test(indexes_and_collections),
      cmocka_unit_test(sharding),
      cmocka_unit_test(the_members),
      cmocka_unit_test(replica_set_configurations),
  };
  return cmocka_run_group_tests_name("integration/differences", tests, set_up, tear_down);
}
