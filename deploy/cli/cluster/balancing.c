#include "deploy/cli/cluster/balancing.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/text.h"

enum {
  CALL_MS = 60000,
  MAX_LISTED = 10,
  MAX_ATTEMPTS = 3,
};

static const char ROWS[] = "cursor.firstBatch";

bool balancing_set_chunk_size(struct operation *op, struct fleet *f, struct error *err) {
  if (!f->settings.chunk_mb) return true;
  bson_t *update =
      ARENA_BCON(op->arena, "update", "settings", "updates", "[", "{", "q", "{", "_id", "chunksize", "}", "u", "{",
                 "$set", "{", "value", BCON_INT32(f->settings.chunk_mb), "}", "}", "upsert", BCON_BOOL(true), "}", "]");
  struct remote_command command = {.db = "config", .body = update, .timeout_ms = CALL_MS};
  const bson_t *reply;
  // A config server of higher priority can take over just after the start, and the update may safely be repeated.
  for (int attempt = 1; !remote_call(op, f->remotes, fleet_router(f)->host, &command, &reply, err); attempt++)
    if (attempt == MAX_ATTEMPTS || !error_is_retriable(err->code))
      return error_prefix(err, "Cannot set the chunk size");
  return doc_i64(reply, "n", 0) == 1 ||
         error_set(err, ERR_OperationFailed, "The config servers did not store the chunk size.");
}

// --- reading the catalog ---

// Runs a command that is given as JSON on the first reachable router. Returns NULL if it fails.
static const bson_t *query(struct operation *op, const struct cluster_access *c, const char *db, const char *json) {
  struct error ignored;
  const bson_t *reply = NULL;
  bson_t *body = bson_new_from_json((const uint8_t *)json, -1, NULL);
  bool ok = body && c->call(op, c->ctx, NULL, db, body, &reply, &ignored);
  bson_destroy(body);
  return ok ? reply : NULL;
}

static const bson_t *read_config(struct operation *op, const struct cluster_access *c, const char *collection) {
  return query(
      op, c, "config",
      arena_printf(op->arena, "{\"find\": \"%s\", \"batchSize\": 1000000, \"singleBatch\": true}", collection));
}

static bool is_stopped(const bson_t *settings) {
  bson_t row;
  return array_find_doc(settings, ROWS, "_id", "balancer", &row) &&
         (doc_bool(&row, "stopped", false) || !strcmp(doc_str(&row, "mode", ""), "off"));
}

const char *balancing_window_note(struct operation *op, const struct cluster_access *c) {
  const bson_t *settings = read_config(op, c, "settings");
  bson_t row, window;
  if (!settings || !array_find_doc(settings, ROWS, "_id", "balancer", &row) || !doc_doc(&row, "activeWindow", &window))
    return "";
  return text_plain(op->arena, arena_printf(op->arena, " The balancer works only from %s to %s.",
                                            doc_str(&window, "start", ""), doc_str(&window, "stop", "")));
}

// Returns why the balancer skips a row of config.collections, with the remedy. Returns NULL if it does not.
static const char *exemption_of(struct arena *a, const bson_t *collection) {
  if (doc_bool(collection, "noBalance", false))
    return arena_printf(a, "its balancing is disabled. sh.enableBalancing(%s) enables it",
                        user_js_string(a, doc_str(collection, "_id", "")));
  if (!doc_bool(collection, "permitMigrations", true))
    return "its migrations are disabled. setAllowMigrations enables them";
  return NULL;
}

// --- a new shard ---

static bool wants_migration(const bson_t *balancer) {
  const char *state = doc_str(balancer, "state", "");
  return !strcmp(state, "next") || !strcmp(state, "migrating") || !strcmp(state, "waiting");
}

const char *balancing_forecast(struct operation *op, const struct cluster_access *c) {
  struct arena *a = op->arena;
  const bson_t *reply = query(op, c, "admin", "{\"_shardletChunks\": 1, \"balancerOnly\": true}");
  size_t n = 0, listed = 0;
  const bson_t **rows = reply ? array_docs(a, reply, "collections", &n) : NULL;
  if (rows && !n) return "\nNothing will move to it, because no collection is sharded.";
  const char *text = "";
  bool all_balanced = true;
  for (int pass = 0; pass < 2; pass++) { // the collections that move come first
    for (size_t i = 0; i < n && listed < MAX_LISTED; i++) {
      bson_t balancer, threshold;
      if (!doc_doc(rows[i], "balancer", &balancer) || wants_migration(&balancer) != (pass == 0)) continue;
      all_balanced &= !strcmp(doc_str(&balancer, "state", ""), "balanced") &&
                      doc_doc(&balancer, "threshold", &threshold) && doc_has(&threshold, "bytes");
      text = arena_printf(a, "%s\n  %s: %s", text, text_plain(a, doc_str(rows[i], "ns", "")),
                          text_plain(a, doc_str(&balancer, "text", "")));
      listed++;
    }
  }
  if (!listed || listed < n)
    return arena_printf(a, "%s\nTo see what the balancer will do with each collection, run: %s", text,
                        user_command(a, "chunks"));
  return all_balanced ? arena_printf(a, "%s\nThe option --chunkSize sets the chunk size.", text) : text;
}

// --- a draining shard ---

// Returns a row {collection, onlyJumbo} for each collection that has chunks on the shard.
static const bson_t *collections_on(struct operation *op, const struct cluster_access *c, const char *shard) {
  return query(
      op, c, "config",
      arena_printf(op->arena,
                   "{\"aggregate\": \"chunks\", \"cursor\": {\"batchSize\": 1000000}, \"pipeline\": ["
                   "{\"$match\": {\"shard\": \"%s\"}},"
                   "{\"$group\": {\"_id\": \"$uuid\", \"onlyJumbo\": {\"$min\": {\"$eq\": [\"$jumbo\", true]}}}},"
                   "{\"$lookup\": {\"from\": \"collections\", \"as\": \"collection\","
                   "\"localField\": \"_id\", \"foreignField\": \"uuid\"}},"
                   "{\"$unwind\": \"$collection\"}]}",
                   shard));
}

bool balancing_check_draining(struct operation *op, const struct cluster_access *c, const char *shard,
                              struct error *err) {
  const bson_t *settings = read_config(op, c, "settings");
  if (settings && is_stopped(settings))
    return error_set(err, ERR_IllegalOperation,
                     "%s is draining, but the balancer is stopped. Run sh.startBalancer(), and run remove-shard again.",
                     shard);
  const bson_t *reply = collections_on(op, c, shard);
  if (!reply) return true; // the next poll tries again
  const char *ns = NULL, *cause = NULL;
  int64_t blocked = 0;
  bson_t row, collection;
  for (struct array_reader rows = array_at(reply, ROWS); array_next_doc(&rows, &row);) {
    if (!doc_doc(&row, "collection", &collection) || doc_bool(&collection, "unsplittable", false)) continue;
    ns = doc_str(&collection, "_id", "");
    cause = doc_bool(&row, "onlyJumbo", false) ? "only jumbo chunks remain. moveChunk with forceJumbo moves them"
                                               : exemption_of(op->arena, &collection);
    if (!cause) return true;
    blocked++;
  }
  if (!blocked) return true;
  const char *others = blocked > 1 ? arena_printf(op->arena, " %s cannot leave either.",
                                                  text_count(op->arena, blocked - 1, "other collection"))
                                   : "";
  return error_set(err, ERR_IllegalOperation, "%s cannot leave %s, because %s.%s Run remove-shard again afterwards.",
                   ns, shard, cause, others);
}
