// The serverStatus command.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/server/advertised.h"
#include "common/net/server/connection_status.h"
#include "common/service/daemon.h"
#include "common/service/process_commands.h"
#include "common/service/profiling/profile.h"
#include "common/node/commands.h"
#include "common/node/indexes/ttl.h"
#include "common/node/internal.h"
#include "common/node/rw_defaults.h"
#include "common/node/sessions/cursors.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/metrics.h"
#include "common/store/files/page_cache.h"
#include "common/store/files/wal_vfs.h"

void node_append_server_info(const struct node *n, bson_t *out) {
  const char *colon = strrchr(n->host_port, ':');
  char host[256];
  snprintf(host, sizeof host, "%.*s", (int)(colon - n->host_port), n->host_port);
  BCON_APPEND(out, "serverInfo", "{", "host", BCON_UTF8(host), "port", BCON_INT32((int32_t)strtol(colon + 1, NULL, 10)),
              "version", BCON_UTF8(shardlet_version), "gitVersion", BCON_UTF8(shardlet_own_version), "}");
}

static void append_opcounters(struct node *n, bson_t *reply) {
  const struct opcounters *o = &n->own->ops;
  bson_t *doc = DOC_BEGIN(reply, "opcounters");
  BSON_APPEND_INT64(doc, "insert", o->insert);
  BSON_APPEND_INT64(doc, "query", o->query);
  BSON_APPEND_INT64(doc, "update", o->update);
  BSON_APPEND_INT64(doc, "delete", o->remove);
  BSON_APPEND_INT64(doc, "getmore", o->getmore);
  BSON_APPEND_INT64(doc, "command", o->command);
  bson_append_document_end(reply, doc);
}

static void append_metrics(struct node *n, bson_t *reply) {
  bson_t part;
  bson_t *metrics = DOC_BEGIN(reply, "metrics");
  BSON_APPEND_DOCUMENT_BEGIN(metrics, "commands", &part);
  dispatcher_metrics(n->dispatcher, &part);
  bson_append_document_end(metrics, &part);
  BSON_APPEND_DOCUMENT_BEGIN(metrics, "cursor", &part);
  cursors_status(n, &part);
  bson_append_document_end(metrics, &part);
  profile_append_metrics(dispatcher_profile(n->dispatcher), metrics);
  ttl_monitor_status(n->own->ttl, metrics);
  bson_append_document_end(reply, metrics);
}

static void append_transactions(struct node *n, bson_t *reply) {
  bson_t *doc = DOC_BEGIN(reply, "transactions");
  transactions_status(n, doc);
  bson_append_document_end(reply, doc);
}

static void append_repl(struct request *r, bson_t *reply) {
  bson_t doc, *description = arena_bson(r->op->arena);
  repl_hello(request_node(r)->repl, description);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "repl", &doc);
  advertised_append(r->op->arena, r->conn, description, &doc);
  BSON_APPEND_INT32(&doc, "rbid", 1); // as in replSetGetRBID
  bson_append_document_end(reply, &doc);
}

// Flow control is never needed, because every write waits for a majority.
static void append_flow_control(bson_t *reply) {
  BCON_APPEND(reply, "flowControl", "{", "enabled", BCON_BOOL(false), "timeAcquiringMicros", BCON_INT64(0), "isLagged",
              BCON_BOOL(false), "isLaggedCount", BCON_INT32(0), "isLaggedTimeMicros", BCON_INT64(0), "}");
}

static bool take_first_time(void *ctx, uint64_t index, int64_t term, const bson_t *entry) {
  uint64_t *ts = ctx;
  if (!doc_timestamp(entry, "first", ts)) *ts = entry_ts(entry);
  return false;
}

// Omits the section if the log is empty or is being compacted. May yield.
static void append_oplog(struct operation *op, struct node *n, bson_t *reply) {
  uint64_t first, last, earliest = 0;
  struct error ignored = {0};
  repl_log_bounds(n->repl, &first, &last);
  if (!first || first > last || !repl_read_log(op, n->repl, first, take_first_time, &earliest, &ignored)) return;
  bson_t *doc = DOC_BEGIN(reply, "oplog");
  doc_append_ts(doc, "latestOptime", repl_last_applied(n->repl).ts);
  doc_append_ts(doc, "earliestOptime", earliest);
  bson_append_document_end(reply, doc);
}

// Appends the sections that are read from the data, which only a primary or a secondary can serve. May yield.
static void append_stored_sections(struct request *r, bson_t *reply) {
  struct node *n = request_node(r);
  if (!repl_config(n->repl) || (!repl_is_primary(n->repl) && repl_state(n->repl) != MEMBER_SECONDARY)) return;
  rw_defaults_append_status(n, r->op->arena, reply);
  if (doc_bool(r->body, "oplog", false)) append_oplog(r->op, n, reply);
}

// Test suites skip their tests of transactions unless the engine's name is "wiredTiger".
static void append_storage_engine(bson_t *reply) {
  BCON_APPEND(reply, "storageEngine", "{", "name", "wiredTiger", "storedIn", "sqlite", "supportsCommittedReads",
              BCON_BOOL(true), "persistent", BCON_BOOL(true), "readOnly", BCON_BOOL(false), "}");
}

// Describes the store's page cache under the names that health checks read. An update changes its page in place, and a
// page is written before it can be evicted, so two of the counters are always 0.
static void append_cache(bson_t *reply) {
  struct page_cache_stats s = page_cache_stats();
  size_t written = wal_vfs_bytes_written();
  const struct {
    const char *name;
    size_t value;
  } counters[] = {
      {"bytes allocated for updates", 0},
      {"bytes currently in the cache", s.pages * s.page_bytes},
      {"bytes read into cache", s.reads * s.page_bytes},
      {"bytes written from cache", written},
      {"maximum bytes configured", s.limit},
      {"modified pages evicted", 0},
      {"pages currently held in the cache", s.pages},
      {"pages read into cache", s.reads},
      {"pages requested from the cache", s.accesses},
      {"pages written from cache", written / s.page_bytes},
      {"tracked dirty bytes in the cache", s.pinned_pages * s.page_bytes},
      {"tracked dirty pages in the cache", s.pinned_pages},
      {"unmodified pages evicted", s.evictions},
  };
  bson_t *section = DOC_BEGIN(reply, "wiredTiger");
  bson_t *cache = DOC_BEGIN(section, "cache");
  for (size_t i = 0; i < sizeof counters / sizeof *counters; i++)
    doc_append_num(cache, counters[i].name, (int64_t)counters[i].value);
  bson_append_document_end(section, cache);
  bson_append_document_end(reply, section);
}

bool server_status_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  process_status_append(n->host_port, n->program, clock_mono_ms() - n->started_ms, reply);
  connection_status_append(n->server, reply);
  network_status_append(n->server, reply);
  profile_append_status(dispatcher_profile(n->dispatcher), reply);
  append_opcounters(n, reply);
  append_transactions(n, reply);
  if (repl_config(n->repl)) append_repl(r, reply);
  repl_append_elections(n->repl, reply);
  if (n->hooks.server_status) n->hooks.server_status(n->hooks.ctx, reply);
  append_storage_engine(reply);
  if (doc_bool(r->body, "wiredTiger", true)) append_cache(reply);
  append_metrics(n, reply);
  append_flow_control(reply);
  append_stored_sections(r, reply);
  return true;
}
