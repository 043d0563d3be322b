#include "deploy/cli/plan/rehearsal/balance.h"

#include <math.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/workload/statements.h"
#include "deploy/cli/plan/sharding_commands.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

enum {
  MAX_CHUNKS = 1200,         // of all collections, because the migrations take most of the time
  SMALL_CHUNKS_A_SHARD = 32, // as in the prediction for a collection that is too small to be balanced
  MIN_CHUNKS_A_SHARD = 8,
  MIN_DOCUMENTS_IN_A_CHUNK = 4,
  POLL_MS = 200,
  STALL_MS = 30000,
};

// --- sharding ---

[[nodiscard]] static bool run_commands(struct session *s, struct sharding_commands c, struct error *err) {
  if (c.index_is_fallback) {
    if (session_run(s, "admin", c.shard, err)) return true;
    if (!strstr(err->message, NO_INDEX_MESSAGE) && !strstr(err->message, NO_VALID_INDEX_MESSAGE)) return false;
  }
  return (!c.index || session_run(s, c.db, c.index, err)) && session_run(s, "admin", c.shard, err);
}

[[nodiscard]] static bool apply_key(struct session *s, const struct rehearsed_collection *c, struct error *err) {
  const struct collection_plan *plan = c->plan;
  struct arena *a = s->op->arena;
  show_progress("Sharding %s", plan->ns);
  if (!plan->current_key || is_current_key(plan, c->key))
    return run_commands(s, commands_to_shard(a, plan, c->key->key), err);
  session_note(s,
               "%s was resharded from %s. Resharding can create larger chunks than the prediction assumes, so more "
               "queries can be targeted.",
               plan->ns, pattern_text(a, plan->current_key));
  return run_commands(s, commands_to_shard(a, plan, plan->current_key), err) &&
         run_commands(s, commands_to_reshard(a, plan, c->key, c->documents), err);
}

// --- the chunk size ---

// Returns the collection's future size as a multiple of the chunk size.
static double planned_chunks(const struct session *s, const struct collection_plan *c) {
  if (c->is_enlarged) return (double)(SMALL_CHUNKS_A_SHARD * s->rehearsal->shards);
  return (double)c->bytes * s->plan->settings.growth / (double)s->plan->settings.chunk_bytes;
}

static double affordable_chunks(const struct session *s, const struct collection_plan *c) {
  double all = 0, own = planned_chunks(s, c);
  for (size_t i = 0; i < s->rehearsal->n_collections; i++) all += planned_chunks(s, s->rehearsal->collections[i].plan);
  return fmin(own, fmax(own * MAX_CHUNKS / all, (double)(MIN_CHUNKS_A_SHARD * s->rehearsal->shards)));
}

// Smaller chunks must not turn a document or a value that fits into a real chunk into a jumbo chunk.
static double possible_chunks(const struct rehearsed_collection *c) {
  double chunks = (double)c->documents / MIN_DOCUMENTS_IN_A_CHUNK;
  if (!c->key->problems[PROBLEM_JUMBO_VALUE] && c->key->largest_value_share > 0)
    chunks = fmin(chunks, 1 / c->key->largest_value_share);
  return fmax(chunks, 1);
}

// Returns the reason why the loaded data cannot use the real chunk size, or NULL if it can.
static const char *reason_to_scale(struct session *s, const struct rehearsed_collection *c) {
  if (c->plan->is_enlarged) return "is too small to be balanced";
  if (c->sample_rate < 1) return "was loaded as a sample";
  if (s->plan->settings.growth > 1) return "is expected to grow";
  if (c->plan->is_time_series) return "is stored without buckets in shardlet";
  return affordable_chunks(s, c->plan) < planned_chunks(s, c->plan) ? "would need too many migrations" : NULL;
}

static void choose_chunk_size(struct session *s, struct rehearsed_collection *c, const struct distribution *loaded) {
  struct arena *a = s->op->arena;
  const char *reason = reason_to_scale(s, c);
  c->chunk_bytes = s->plan->settings.chunk_bytes;
  if (!reason) return;
  double planned = planned_chunks(s, c->plan), chunks = fmin(affordable_chunks(s, c->plan), possible_chunks(c));
  double bytes = 0;
  for (size_t i = 0; i < s->rehearsal->shards; i++) bytes += loaded->bytes[i];
  c->chunk_bytes = llround(fmax(1, bytes / chunks));
  session_note(s, "%s %s, so its chunk size was scaled from %s to %s.", c->plan->ns, reason,
               size_text(a, (double)s->plan->settings.chunk_bytes), size_text(a, (double)c->chunk_bytes));
  if (chunks < 0.9 * planned)
    session_note(s,
                 "%s had the size of %s instead of the plan's %s. With fewer chunks, the data is less even and more "
                 "queries are targeted.",
                 c->plan->ns, text_count(a, llround(chunks), "chunk"), text_count(a, llround(planned), NULL));
}

// configureCollectionBalancing does not accept less than 1 MB, so this function writes to the catalog.
[[nodiscard]] static bool set_chunk_size(struct session *s, const struct rehearsed_collection *c, uint8_t uuid[16],
                                         struct error *err) {
  const bson_t *command =
      COMMAND(s, "findAndModify", "collections", "query", "{", "_id", BCON_UTF8(c->plan->ns), "}", "update", "{",
              "$set", "{", "maxChunkSizeBytes", BCON_INT64(c->chunk_bytes), "}", "}");
  const bson_t *reply = session_run(s, "config", command, err);
  if (!reply) return false;
  return doc_uuid(part_at(s->op->arena, reply, "value"), "uuid", uuid) ||
         error_set(err, ERR_NamespaceNotSharded, "The collection is not sharded.");
}

// --- waiting ---

[[nodiscard]] static bool count_chunks(struct session *s, const uint8_t uuid[16], bool only_jumbo, int64_t *n,
                                       struct error *err) {
  bson_t *filter = arena_bson(s->op->arena);
  doc_append_uuid(filter, "uuid", uuid);
  if (only_jumbo) BSON_APPEND_BOOL(filter, "jumbo", true);
  const bson_t *reply = session_run(s, "config", COMMAND(s, "count", "chunks", "query", BCON_DOCUMENT(filter)), err);
  if (reply) *n = doc_i64(reply, "n", 0);
  return reply != NULL;
}

// Waits until the collection is balanced or its number of chunks stops growing. The balancer is stopped to confirm
// the result, because the sizes are only estimates during a migration.
[[nodiscard]] static bool await_balance(struct session *s, struct rehearsed_collection *c, const uint8_t uuid[16],
                                        struct error *err) {
  bool is_running = false;
  for (int64_t deadline = clock_mono_ms() + STALL_MS; clock_mono_ms() < deadline;) {
    arena_reset(s->op->arena);
    int64_t before = c->chunks;
    const bson_t *status = session_run(s, "admin", COMMAND(s, "balancerCollectionStatus", BCON_UTF8(c->plan->ns)), err);
    if (!status || !count_chunks(s, uuid, false, &c->chunks, err)) return false;
    if (c->chunks > before) deadline = clock_mono_ms() + STALL_MS;
    show_progress("Balancing %s: %s", c->plan->ns, text_count(s->op->arena, c->chunks, "chunk"));
    bool is_balanced = doc_bool(status, "balancerCompliant", false);
    if (is_balanced && !is_running) return true;
    if (is_balanced == is_running && !session_set_balancer(s, !is_balanced, err)) return false;
    is_running = !is_balanced;
    if (is_running && !op_sleep(s->op, POLL_MS, err)) return false;
  }
  session_note(s, "The balancer made no progress on %s for %d seconds, so the figures show an unfinished state.",
               c->plan->ns, STALL_MS / 1000);
  return session_set_balancer(s, false, err);
}

bool shard_and_balance(struct session *s, struct rehearsed_collection *c, struct error *err) {
  struct distribution loaded;
  uint8_t uuid[16];
  if (!apply_key(s, c, err) || !session_distribution(s, c->plan->ns, &loaded, err)) return false;
  choose_chunk_size(s, c, &loaded);
  return set_chunk_size(s, c, uuid, err) && await_balance(s, c, uuid, err) &&
         count_chunks(s, uuid, true, &c->jumbo_chunks, err);
}
