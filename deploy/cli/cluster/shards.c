#include "deploy/cli/cluster/shards.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/balancing.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/process_records.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/targets.h"
#include "deploy/cli/test/router_requests.h"

enum { START_MS = 60000, CALL_MS = 10000, POLL_MS = 20 };

[[nodiscard]] static bool call_fleet(struct operation *op, void *fleet, const char *name, const char *db,
                                     const bson_t *body, const bson_t **reply, struct error *err) {
  struct fleet *f = fleet;
  // An administrative command can move a whole database, so it needs more time than a query.
  if (!name && !strcmp(db, "admin") && !doc_has(body, "aggregate")) return router_call(op, f, body, reply, err);
  struct member *m = name ? NULL : fleet_router(f);
  while (m && !member_reachable(m)) m = fleet_next(f, m, m->set);
  for (struct set *set = f->sets; name && set < f->sets + f->n_sets; set++)
    if (!strcmp(set == f->sets ? "config" : set->name, name)) m = set_leader(op, f, set);
  return m ? member_call(op, m, db, body, CALL_MS, reply, err)
           : error_set(err, ERR_HostUnreachable, "%s is not available.", name ? name : "A router");
}

bool shards_command(struct operation *op, const struct cluster_access *c, const char *command, const char *name,
                    const bson_t **result, struct error *err) {
  bson_t *body = doc_of_str(op->arena, command, name);
  return c->call(op, c->ctx, NULL, "admin", body, result, err);
}

// --- adding ---

[[nodiscard]] static bool await_primary(struct operation *op, struct fleet *f, struct set *set, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + START_MS;
  while (!(set->leader = set_leader(op, f, set))) {
    for (struct member *m = NULL; (m = fleet_next(f, m, set));) {
      if (!m->pid || loop_now_ms(op->loop) > until)
        return error_set(err, ERR_OperationFailed, "%s did not start. See %s/%s.log.", m->name, f->settings.shown,
                         m->name);
    }
    if (!op_sleep(op, POLL_MS, err)) return false;
  }
  return true;
}

bool shard_add_set(struct operation *op, const struct cluster_access *c, const char *name, const char *address,
                   bson_t *reply, struct error *err) {
  const bson_t *result;
  if (!shards_command(op, c, "addShard", address, &result, err)) return false;
  const char *forecast = balancing_forecast(op, c);
  BSON_APPEND_UTF8(reply, "shard", name);
  return BSON_APPEND_UTF8(reply, "text", arena_printf(op->arena, "%s was added as %s.%s", name, address, forecast));
}

[[nodiscard]] static bool start_and_add(struct operation *op, struct fleet *f, bson_t *reply, struct error *err) {
  const struct cluster_access c = {call_fleet, f};
  const bson_t *result;
  struct targets started;
  if (!f->up) return error_set(err, ERR_NotYetInitialized, "The cluster is still starting.");
  if (!check_electable(fleet_look(op, f, NULL), f->sets, err) || !shards_command(op, &c, "ping", "", &result, err))
    return false;
  struct set *set = fleet_add_shard(f, err);
  if (!set || !targets_find(op, f, set->name, &started, err)) return false;
  const char *address = membership_address(op->arena, set);
  for (size_t i = 0; i < started.n; i++)
    if (!member_start(f, started.members[i], err)) return false;
  event_say(f, "adding", started.members[0], "%s is starting as %s", set->name, address);
  if (!await_primary(op, f, set, err) || !shard_add_set(op, &c, set->name, address, reply, err)) return false;
  const char *text = doc_str(reply, "text", "");
  event_say(f, "added", started.members[0], "%.*s", (int)strcspn(text, "\n"), text);
  targets_append(&started, reply);
  return true;
}

bool shard_add(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply, struct error *err) {
  struct command_note note = command_note_begin(op->arena, "add-shard", request, nullptr, &(struct daemon_list){});
  process_records_note(&note);
  return process_records_end_note(&note, start_and_add(op, f, reply, err), reply);
}

// --- removing ---

// A shard cannot receive a range while it keeps orphans in it, which it does for orphanCleanupDelaySecs after it gave
// the range away. Without this, a shard that was added a minute ago could not be drained for a quarter of an hour.
static void hurry_deletions(struct operation *op, const struct cluster_access *c, const char *shard) {
  bson_t *update =
      ARENA_BCON(op->arena, "update", "rangeDeletions", "updates", "[", "{", "q", "{", "whenToClean", "delayed", "}",
                 "u", "{", "$set", "{", "whenToClean", "now", "}", "}", "multi", BCON_BOOL(true), "}", "]");
  const bson_t *reply;
  struct error ignored; // the next poll tries again
  (void)c->call(op, c->ctx, shard, "config", update, &reply, &ignored);
}

// Runs {<command>: name, <to_field>: another shard} for each name in the array `list` of removeShard's reply.
[[nodiscard]] static bool move_each(struct operation *op, const struct cluster_access *c, const bson_t *status,
                                    const char *list, const char *command, const char *to_field, const char *to,
                                    struct error *err) {
  const char *name;
  for (struct array_reader names = array_at(status, list); array_next_str(&names, &name);) {
    const bson_t *result;
    bson_t *body = arena_bson(op->arena);
    if (!to) return error_set(err, ERR_ShardNotFound, "No other shard can take the data.");
    BSON_APPEND_UTF8(body, command, name);
    BSON_APPEND_UTF8(body, to_field, to);
    if (!c->call(op, c->ctx, NULL, "admin", body, &result, err))
      return error_prefix(err, "%s %s failed", command, name);
  }
  return true;
}

// Moves the data that the balancer does not move, once the balancer has moved all chunks.
[[nodiscard]] static bool help_draining(struct operation *op, const struct cluster_access *c, const char *name,
                                        const bson_t *status, const bson_t *remaining, bool stalled,
                                        struct error *err) {
  const bson_t *shards;
  const char *to = NULL;
  bson_t row;
  if (!shards_command(op, c, "listShards", "", &shards, err)) return false;
  for (struct array_reader rows = array_at(shards, "shards"); array_next_doc(&rows, &row);) {
    if (doc_bool(&row, "draining", false)) continue;
    hurry_deletions(op, c, doc_str(&row, "_id", ""));
    if (!to) to = doc_str(&row, "_id", "");
  }
  if (doc_i64(remaining, "chunks", 0) > 0) return !stalled || balancing_check_draining(op, c, name, err);
  // movePrimary also moves the untracked collections, which collectionsToMove lists too.
  if (doc_i64(remaining, "dbs", 0) > 0) return move_each(op, c, status, "dbsToMove", "movePrimary", "to", to, err);
  return move_each(op, c, status, "collectionsToMove", "moveCollection", "toShard", to, err);
}

static const char *progress_text(struct operation *op, const struct cluster_access *c, const char *name,
                                 const bson_t *status) {
  struct arena *a = op->arena;
  bson_t remaining;
  if (!strcmp(doc_str(status, "state", ""), "completed"))
    return arena_printf(a, "%s was removed. Its daemons run until the cluster stops%s.", name,
                        c->call != call_fleet
                            ? ""
                            : arena_printf(a, ", or until '%s'", user_command(a, arena_printf(a, "kill %s", name))));
  if (!doc_doc(status, "remaining", &remaining)) return arena_printf(a, "%s is draining.", name);
  return arena_printf(a, "%s is draining. Chunks left: %lld. Unsharded collections left: %lld. Databases left: %lld.%s",
                      name, (long long)doc_i64(&remaining, "chunks", 0),
                      (long long)doc_i64(&remaining, "collectionsToMove", 0), (long long)doc_i64(&remaining, "dbs", 0),
                      balancing_window_note(op, c));
}

bool shard_drain(struct operation *op, const struct cluster_access *c, const char *name, const char *progress,
                 bson_t *reply, struct error *err) {
  const bson_t *status;
  bson_t remaining;
  if (!shards_command(op, c, "removeShard", name, &status, err)) return false;
  const char *text = progress_text(op, c, name, status);
  BCON_APPEND(reply, "shard", BCON_UTF8(name), "state", BCON_UTF8(doc_str(status, "state", "")), "text",
              BCON_UTF8(text));
  if (!doc_doc(status, "remaining", &remaining)) return true;
  BSON_APPEND_DOCUMENT(reply, "remaining", &remaining);
  return help_draining(op, c, name, status, &remaining, progress && !strcmp(progress, text), err);
}

// A step lists all collections of the shard, so a long drain takes few. No chunk migrates faster than CHUNK_MS.
int64_t shard_drain_pause_ms(const bson_t *reply) {
  enum { CHUNK_MS = 10, SHORTEST_MS = 200, LONGEST_MS = 5000 };
  bson_t remaining;
  int64_t chunks = doc_doc(reply, "remaining", &remaining) ? doc_i64(&remaining, "chunks", 0) : 0;
  return BSON_MIN(BSON_MAX(chunks * CHUNK_MS, SHORTEST_MS), LONGEST_MS);
}

struct removal {
  struct fleet *fleet;
  struct set *set;
  bool wait;
  bson_t *reply;
};

// Checks that the config servers, the shard and a destination for its data can elect primaries.
[[nodiscard]] static bool check_removal(struct operation *op, const struct removal *x, struct error *err) {
  struct fleet *f = x->fleet;
  const struct roster *r = check_look(op, f);
  bool others = false;
  if (fleet_is_restarting(f)) return true;
  if (!check_electable(r, f->sets, err)) return false;
  if (x->set->removed) return true;
  if (!check_electable(r, x->set, err)) return false;
  for (const struct set *set = f->sets; set < f->sets + f->n_sets; set++) {
    if (!set_is_shard(set) || set == x->set || set->removed) continue;
    if (check_electable(r, set, err)) return true;
    others = true;
  }
  return !others; // removeShard rejects the last shard
}

[[nodiscard]] static bool drain_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct removal *x = ctx;
  struct fleet *f = x->fleet;
  bson_t *step = arena_bson(op->arena);
  bool ok = check_removal(op, x, err) &&
            shard_drain(op, &(struct cluster_access){call_fleet, f}, x->set->name, x->set->progress, step, err);
  const char *text = doc_str(step, "text", NULL);
  bool completed = !strcmp(doc_str(step, "state", ""), "completed");
  if (completed) membership_mark_shard(x->set, true);
  if (text && (!x->set->progress || strcmp(x->set->progress, text) != 0)) {
    x->set->progress = arena_strdup(f->arena, text);
    event_say(f, completed ? "removed" : "draining", fleet_next(f, NULL, x->set), "%s", text);
  }
  *more = x->wait && !completed;
  return ok && (*more ? op_sleep(op, shard_drain_pause_ms(step), err) : bson_concat(x->reply, step));
}

bool shard_remove(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply, struct error *err) {
  const char *what = doc_str(request, "what", NULL);
  struct removal x = {.fleet = f, .wait = doc_bool(request, "wait", false), .reply = reply};
  if (!what) return error_set(err, ERR_BadValue, "The shard to remove is missing. An example is sh2.");
  for (struct set *set = f->sets; set < f->sets + f->n_sets; set++)
    if (set_is_shard(set) && !strcmp(set->name, what)) x.set = set;
  if (!x.set)
    return error_set(err, ERR_BadValue, "There is no shard '%s'. The shards are named sh1, sh2 and so on.", what);
  // A client polls with this request until the shard is removed, and all its requests count as one command.
  static struct map *notes;
  if (!notes) notes = map_new();
  if (!map_gets(notes, what) && !x.set->removed) {
    struct command_note note = command_note_begin(f->arena, "remove-shard", request, nullptr, &(struct daemon_list){});
    process_records_note(&note);
    (void)map_puts(notes, what, arena_memdup(f->arena, &note, sizeof note));
  }
  bool ok = op_in_batches(op, drain_step, &x, err);
  struct command_note *ended = !ok || x.set->removed ? map_removes(notes, what) : nullptr;
  return ended ? process_records_end_note(ended, ok, reply) : ok;
}
