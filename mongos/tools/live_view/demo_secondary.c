// Shows that a secondary serves reads while its primary is stalled, but not after it has restarted.
//
// A read cannot name its member, so one of the two secondaries is always down. Every fault has a time, which lets the
// demonstration run without a launcher too.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/faults/faults.h"
#include "mongos/tools/chaos/fault_commands.h"
#include "mongos/tools/live_view/narration.h"

enum { READ_MS = 4000, READING_TIME_MS = 5000, RESTART_MS = 60000, POLL_MS = 200 };

struct trial {
  struct view *view;
  const char *shard;
  int customer;
  const struct roster_daemon *primary, *running, *restarted; // the last two are the secondaries
};

// --- the members ---

static struct daemon_list discover_members(struct operation *op, const struct trial *t) {
  struct error ignored;
  struct discovery_seeds seeds = router_discovery_seeds(op, t->view->rt, false);
  const struct roster *roster = discover_for_target(op, &seeds, t->shard, &ignored);
  return roster ? roster_set(roster, t->shard) : (struct daemon_list){0};
}

[[nodiscard]] static bool find_members(struct operation *op, struct trial *t, struct error *err) {
  struct daemon_list members = discover_members(op, t);
  for (size_t i = 0; i < members.n; i++) {
    const struct roster_daemon *d = members.items[i];
    if (daemon_is(d, DAEMON_PRIMARY)) t->primary = d;
    if (daemon_is(d, DAEMON_SECONDARY)) *(t->running ? &t->restarted : &t->running) = d;
  }
  if (members.n == 3 && t->primary && t->restarted) return true;
  error_set(err, ERR_IllegalOperation,
            "This demonstration requires three healthy members in %s. "
            "'shardlet up --members 3 --temporary --port 0' starts such a cluster.",
            t->shard);
  return false;
}

// The demonstration restarts two members, and ends the primary's stall.
[[nodiscard]] static bool check_no_faults(struct arena *a, const struct trial *t, struct error *err) {
  struct daemon_list members = roster_set(evidence_roster(a, t->view->stage.observer->evidence, t->shard), t->shard);
  for (size_t i = 0; i < members.n; i++) {
    const struct daemon_state *d = members.items[i]->source;
    if (stage_has_own_fault(d) || doc_has(d->faults, "cutFrom"))
      return error_set(err, ERR_IllegalOperation,
                       "%s has a fault. A demonstration never repairs your own faults, so repair it first.", d->name);
  }
  return true;
}

// --- the faults ---

[[nodiscard]] static bool inject(struct operation *op, const struct trial *t, const char *fault,
                                 const struct roster_daemon *d, int64_t for_ms, struct error *err) {
  bson_t *body = ARENA_BCON(op->arena, "shardletFault", BCON_UTF8(fault), "what", BCON_UTF8(d->id));
  if (for_ms) BSON_APPEND_INT64(body, "for", for_ms);
  return dispatch_local(t->view->rt->dispatcher, op, "admin", body, arena_bson(op->arena), err);
}

[[nodiscard]] static bool await_secondary(struct operation *op, const struct trial *t, const struct roster_daemon *d,
                                          struct error *err) {
  for (int64_t until_ms = loop_now_ms(op->loop) + RESTART_MS; loop_now_ms(op->loop) < until_ms;) {
    if (!op_sleep(op, POLL_MS, err)) return false;
    struct daemon_list members = discover_members(op, t);
    for (size_t i = 0; i < members.n; i++)
      if (!strcmp(members.items[i]->id, d->id) && daemon_is(members.items[i], DAEMON_SECONDARY)) return true;
  }
  return error_set(err, ERR_ExceededTimeLimit, "%s has not returned as a secondary. See its log.", d->name);
}

// --- the reads ---

[[nodiscard]] static bool read_secondary(struct operation *op, const struct trial *t, struct error *err) {
  bool ok = demo_command(op, t->view, VIEW_DB, NULL, err,
                         "{'find':'orders','filter':{'customerId':%d},'limit':1,'singleBatch':true,'maxTimeMS':%d,"
                         "'$readPreference':{'mode':'secondary'}}",
                         t->customer, READ_MS);
  op->deadline_ms = OPERATION_NO_DEADLINE; // maxTimeMS has set it
  return ok;
}

// Reads from the only secondary that is up, and narrates the result.
[[nodiscard]] static bool show_read(struct operation *op, const struct trial *t, const struct roster_daemon *d,
                                    const char *if_served, const char *if_failed, struct error *err) {
  struct error failure = {0};
  bool ok = read_secondary(op, t, &failure);
  char code[24];
  const char *state = d == t->running ? "running" : "restarted";
  const char *result =
      ok ? "succeeded" : arena_printf(op->arena, "failed with %s", error_code_name(failure.code, code));
  narration_note(t->view, t->shard, (const char *[]){d->name, NULL}, ok,
                 arena_printf(op->arena, "A read from the %s secondary %s %s. %s", state, d->name, result,
                              ok ? if_served : if_failed));
  narration_say(t->view, NULL,
                arena_printf(op->arena, "The %s secondary %s", state, ok ? "serves reads" : "cannot serve reads"),
                ok ? if_served : arena_printf(op->arena, "The read %s. %s", result, if_failed));
  return op_sleep(op, READING_TIME_MS, err);
}

[[nodiscard]] static bool play(struct operation *op, const struct trial *t, struct error *err) {
  narration_say(
      t->view, NULL, "The primary stalls",
      "It keeps its role, but completes no write. One secondary is killed, so that the other gets the reads.");
  if (!inject(op, t, "kill", t->restarted, 2L * READING_TIME_MS, err)) return false;
  (void)read_secondary(op, t, &(struct error){0}); // The running secondary loads the routing metadata.
  if (!inject(op, t, "stall", t->primary, RESTART_MS, err)) return false;
  narration_step(t->view, t->shard, (const char *[]){t->restarted->name, t->primary->name, NULL},
                 arena_printf(op->arena, "%s was killed, and the primary %s was stalled, so it completed no write.",
                              t->restarted->name, t->primary->name));
  if (!op_sleep(op, READING_TIME_MS / 2, err) ||
      !show_read(op, t, t->running, "It has the documents, and it has the routing metadata in memory.", "", err))
    return false;
  narration_say(t->view, NULL, "The other secondary restarts",
                "The primary is still stalled, and the read is repeated.");
  if (!await_secondary(op, t, t->restarted, err) || !inject(op, t, "kill", t->running, READ_MS + READING_TIME_MS, err))
    return false;
  narration_step(
      t->view, t->shard, (const char *[]){t->restarted->name, t->running->name, NULL},
      arena_printf(op->arena, "%s was restarted, and %s was killed instead.", t->restarted->name, t->running->name));
  return show_read(
      op, t, t->restarted, "It has loaded the routing metadata.",
      "It has the documents, but it lacks the routing metadata, which says which ranges its shard owns. It "
      "can load that only through a write of its primary.",
      err);
}

bool demo_secondary(struct operation *op, struct view *v, const char *shard, int customer, struct error *err) {
  struct trial t = {.view = v, .shard = shard, .customer = customer};
  struct error ignored;
  if (!faults_are_allowed()) return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  if (!find_members(op, &t, err) || !check_no_faults(op->arena, &t, err)) return false;
  bool ok = play(op, &t, err);
  // These steps only shorten the recovery, because the faults end by their own timers.
  (void)inject(op, &t, "continue", t.primary, 0, &ignored);
  // The next demonstration needs a picture that shows the repairs.
  if (await_secondary(op, &t, t.running, &ignored) && op_sleep(op, 5L * POLL_MS, &ignored))
    (void)stage_await_recovery(op, &v->stage, shard, &ignored);
  return ok;
}
