// serverStatus of a router.
#include "mongos/diagnostics/server_status.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/server/connection_status.h"
#include "common/service/process_commands.h"
#include "common/service/profiling/profile.h"
#include "mongos/analysis/sampler.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/rw_defaults.h"
#include "mongos/transactions/transactions.h"
#include "mongos/writes/write_counts.h"

static const char *const family_names[TARGETED_FAMILIES] = {"find", "insert", "update", "delete", "aggregate"};
static const char *const width_names[TARGETED_WIDTHS] = {"allShards", "manyShards", "oneShard", "unsharded"};

static void append_opcounters(struct router *rt, bson_t *reply) {
  static const char *const names[OPCOUNTERS] = {"insert", "query", "update", "delete", "getmore", "command"};
  bson_t *doc = DOC_BEGIN(reply, "opcounters");
  for (int i = 0; i < OPCOUNTERS; i++) bson_append_int64(doc, names[i], -1, rt->ops[i]);
  bson_append_document_end(reply, doc);
}

static void append_metrics(struct router *rt, bson_t *reply) {
  bson_t part;
  bson_t *metrics = DOC_BEGIN(reply, "metrics");
  bson_append_document_begin(metrics, "commands", -1, &part);
  dispatcher_metrics(rt->dispatcher, &part);
  bson_append_document_end(metrics, &part);
  bson_append_document_begin(metrics, "cursor", -1, &part);
  router_cursors_status(rt->cursors, &part);
  bson_append_document_end(metrics, &part);
  write_counts_append(metrics);
  profile_append_metrics(dispatcher_profile(rt->dispatcher), metrics);
  bson_append_document_end(reply, metrics);
}

static void append_sharding(struct router *rt, bson_t *reply) {
  bson_t doc, part;
  bson_append_document_begin(reply, "sharding", -1, &doc);
  bson_append_utf8(&doc, "configsvrConnectionString", -1, replica_set_string(rt->config), -1);
  if (rt->chunk_bytes) BSON_APPEND_INT64(&doc, "maxChunkSizeInBytes", rt->chunk_bytes);
  bson_append_document_end(reply, &doc);
  bson_append_document_begin(reply, "shardingStatistics", -1, &doc);
  bson_append_document_begin(&doc, "numHostsTargeted", -1, &part);
  for (int f = 0; f < TARGETED_FAMILIES; f++) {
    bson_t *family = DOC_BEGIN(&part, family_names[f]);
    for (int w = 0; w < TARGETED_WIDTHS; w++) doc_append_num(family, width_names[w], rt->targeted[f][w]);
    bson_append_document_end(&part, family);
  }
  bson_append_document_end(&doc, &part);
  bson_append_document_begin(&doc, "catalogCache", -1, &part);
  routing_cache_status(rt->cache, &part);
  bson_append_document_end(&doc, &part);
  bson_append_bool(&doc, "configServerInShardCache", -1, false);
  bson_append_document_end(reply, &doc);
}

static void append_transactions(struct router *rt, bson_t *reply) {
  bson_t *doc = DOC_BEGIN(reply, "transactions");
  router_transactions_status(rt->transactions, doc);
  bson_append_document_end(reply, doc);
}

bool run_server_status(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  process_status_append(rt->host_port, "mongos", clock_wall_ms() - rt->started_ms, reply);
  connection_status_append(rt->server, reply);
  network_status_append(rt->server, reply);
  profile_append_status(dispatcher_profile(rt->dispatcher), reply);
  append_opcounters(rt, reply);
  append_sharding(rt, reply);
  router_rw_defaults_append_status(rt, reply);
  sampler_append_status(rt->sampler, reply);
  append_transactions(rt, reply);
  rt->hooks->server_status(rt, reply);
  append_metrics(rt, reply);
  return true;
}
