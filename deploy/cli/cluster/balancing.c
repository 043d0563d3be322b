#include "deploy/cli/cluster/balancing.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"

enum {
  CALL_MS = 60000,
  MEGABYTE = 1024 * 1024,
  DEFAULT_CHUNK_MB = 128,
  THRESHOLD_CHUNKS = 3, // the balancer acts if two shards differ by this many chunk sizes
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
static const char *exemption_of(const bson_t *collection) {
  if (doc_bool(collection, "noBalance", false)) return "its balancing is disabled. sh.enableBalancing() enables it";
  if (!doc_bool(collection, "permitMigrations", true))
    return "its migrations are disabled. setAllowMigrations enables them";
  return NULL;
}

// --- a new shard ---

struct forecast {
  struct arena *arena;
  struct map *sizes, *zoned; // by namespace: the row of $shardedDataDistribution, and a row of config.tags
  struct map *jumbo;         // the namespaces that have a jumbo chunk
  double chunk_mb;
  const char *moving, *staying; // a line for each of the first collections
  int64_t n_moving, n_staying;
  bool below_threshold; // a smaller chunk size could make a collection move
};

static struct map *by_namespace(struct arena *a, const bson_t *reply) {
  struct map *found = map_new();
  bson_t row;
  for (struct array_reader rows = array_at(reply, ROWS); array_next_doc(&rows, &row);)
    (void)map_puts(found, doc_str(&row, "ns", ""), (void *)doc_copy(a, &row));
  return found;
}

static double *largest_of(double *sizes, size_t n) {
  double *largest = sizes;
  for (size_t i = 1; i < n; i++)
    if (sizes[i] > *largest) largest = &sizes[i];
  return largest;
}

// Estimates the megabytes that an empty shard receives, and sets *most to those on the fullest shard.
static double estimate_move(const bson_t *distribution, double chunk_mb, double *most) {
  double sizes[MAX_SHARDS] = {0}, moved = 0;
  size_t n = 0;
  bson_t shard;
  for (struct array_reader rows = array_at(distribution, "shards"); n < MAX_SHARDS && array_next_doc(&rows, &shard);)
    sizes[n++] = doc_double(&shard, "ownedSizeBytes", 0) / MEGABYTE;
  *most = *largest_of(sizes, n);
  while (chunk_mb > 0 && *largest_of(sizes, n) - moved >= THRESHOLD_CHUNKS * chunk_mb) {
    *largest_of(sizes, n) -= chunk_mb;
    moved += chunk_mb;
  }
  return moved;
}

static void add_line(struct forecast *x, bool moves, const char *ns, const char *text) {
  const char **lines = moves ? &x->moving : &x->staying;
  int64_t *n = moves ? &x->n_moving : &x->n_staying;
  if (++*n <= MAX_LISTED) *lines = arena_printf(x->arena, "%s\n  %s %s.", *lines, text_plain(x->arena, ns), text);
}

static void forecast_collection(struct forecast *x, const bson_t *collection) {
  struct arena *a = x->arena;
  const char *ns = doc_str(collection, "_id", ""), *exemption = exemption_of(collection);
  const bson_t *distribution = map_gets(x->sizes, ns);
  if (doc_bool(collection, "unsplittable", false) || !strncmp(ns, "config.", strlen("config."))) return;
  double most = 0, chunk_mb = doc_double(collection, "maxChunkSizeBytes", x->chunk_mb * MEGABYTE) / MEGABYTE;
  double moved = distribution ? estimate_move(distribution, chunk_mb, &most) : 0;
  if (exemption) {
    add_line(x, false, ns, arena_printf(a, "stays, because %s", exemption));
  } else if (!distribution) {
    add_line(x, true, ns, "may move, but its size is unknown");
  } else if (moved == 0) {
    x->below_threshold = true;
    add_line(x, false, ns,
             arena_printf(a, "stays, because its fullest shard has %.1f MB, and balancing starts at %g MB", most,
                          THRESHOLD_CHUNKS * chunk_mb));
  } else if (map_gets(x->zoned, ns)) {
    add_line(x, true, ns, "can move only ranges outside its zones, unless you run sh.addShardToZone()");
  } else if (map_gets(x->jumbo, ns)) {
    add_line(x, true, ns, "has jumbo chunks, which stay. Only its other chunks can move");
  } else {
    add_line(x, true, ns, arena_printf(a, "will move about %g MB", moved));
  }
}

static const char *with_rest(struct arena *a, const char *lines, int64_t n, const char *verb) {
  if (n <= MAX_LISTED) return lines;
  return arena_printf(a, "%s\n  %s %s.", lines, text_count(a, n - MAX_LISTED, "more collection"), verb);
}

static const char *forecast_text(const struct forecast *x, const char *window) {
  struct arena *a = x->arena;
  const char *staying = with_rest(a, x->staying, x->n_staying, "will stay");
  if (x->n_moving)
    return arena_printf(a, "The balancer can now move data to it.%s%s%s", window,
                        with_rest(a, x->moving, x->n_moving, "may move"), staying);
  if (!x->n_staying) return "Nothing will move to it, because no collection is sharded.";
  return arena_printf(
      a, "Nothing will move to it.%s%s", staying,
      x->below_threshold ? "\nBalancing starts at three times the chunk size, which the option --chunkSize sets." : "");
}

static bool has_classic_policy(struct operation *op, const struct cluster_access *c) {
  const bson_t *reply;
  struct error ignored;
  bson_t *command = ARENA_BCON(op->arena, "getParameter", BCON_INT32(1), "balancerClassicPolicy", BCON_INT32(1));
  return c->call(op, c->ctx, "config", "admin", command, &reply, &ignored) &&
         doc_bool(reply, "balancerClassicPolicy", false);
}

// Returns a row {ns} for each collection that has a jumbo chunk.
static const bson_t *jumbo_collections(struct operation *op, const struct cluster_access *c) {
  return query(op, c, "config",
               "{\"aggregate\": \"chunks\", \"cursor\": {\"batchSize\": 1000000}, \"pipeline\": ["
               "{\"$match\": {\"jumbo\": true}}, {\"$group\": {\"_id\": \"$uuid\"}},"
               "{\"$lookup\": {\"from\": \"collections\", \"as\": \"collection\","
               "\"localField\": \"_id\", \"foreignField\": \"uuid\"}},"
               "{\"$project\": {\"ns\": {\"$first\": \"$collection._id\"}}}]}");
}

const char *balancing_forecast(struct operation *op, const struct cluster_access *c) {
  static const char sizes_query[] =
      "{\"aggregate\": 1, \"pipeline\": [{\"$shardedDataDistribution\": {}}], \"cursor\": {\"batchSize\": 1000000}}";
  const bson_t *settings = read_config(op, c, "settings");
  if (settings && is_stopped(settings))
    return "Nothing will move to it, because the balancer is stopped. sh.startBalancer() starts it.";
  if (has_classic_policy(op, c)) return "The balancer will even out the numbers of chunks.";
  const bson_t *collections = settings ? read_config(op, c, "collections") : NULL;
  static const char zones_query[] =
      "{\"find\": \"tags\", \"filter\": {\"ignored\": null}, \"batchSize\": 1000000, \"singleBatch\": true}";
  const bson_t *zones = collections ? query(op, c, "config", zones_query) : NULL;
  const bson_t *jumbo = zones ? jumbo_collections(op, c) : NULL;
  const bson_t *sizes = jumbo ? query(op, c, "admin", sizes_query) : NULL;
  if (!sizes) return "The balancer can now move data to it. The sizes of the collections could not be read.";
  struct forecast x = {.arena = op->arena,
                       .sizes = by_namespace(op->arena, sizes),
                       .zoned = by_namespace(op->arena, zones),
                       .jumbo = by_namespace(op->arena, jumbo),
                       .chunk_mb = DEFAULT_CHUNK_MB,
                       .moving = "",
                       .staying = ""};
  bson_t row;
  if (array_find_doc(settings, ROWS, "_id", "chunksize", &row))
    x.chunk_mb = doc_double(&row, "value", DEFAULT_CHUNK_MB);
  for (struct array_reader rows = array_at(collections, ROWS); array_next_doc(&rows, &row);)
    forecast_collection(&x, &row);
  map_free(x.sizes, NULL);
  map_free(x.zoned, NULL);
  map_free(x.jumbo, NULL);
  return forecast_text(&x, balancing_window_note(op, c));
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
                                               : exemption_of(&collection);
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
