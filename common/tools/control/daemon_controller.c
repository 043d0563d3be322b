#include "common/tools/control/daemon_controller.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/failover_time.h"
#include "common/net/loop/operation_internal.h"
#include "common/tools/control/command_note.h"
#include "common/tools/control/halts.h"
#include "common/tools/control/late_repair.h"
#include "common/tools/control/process_advice.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"
#include "common/service/faults/cut_state.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/faults.h"

enum { CALL_MS = 10000, POLL_MS = 20 };

// --- cuts ---

[[nodiscard]] static bool isolate(struct operation *op, struct roster_daemon *d, bool isolated, int64_t for_ms,
                                  struct error *err) {
  if (!d->responds) return error_set(err, ERR_HostUnreachable, "%s is %s", d->name, daemon_status_name(d->state));
  bson_t *command =
      ARENA_BCON(op->arena, "_shardletNetwork", BCON_UTF8(isolated ? "cut" : "join"), "forMs", BCON_INT64(for_ms));
  late_repairs_await(op, d);
  if (!daemon_call(op, d, command, CALL_MS, NULL, err)) return error_prefix(err, "%s", d->name);
  discovery_note_cut(d, isolated);
  return true;
}

// An end that does not respond learns of the change from the other end (cut_state.h).
[[nodiscard]] static bool set_link_end(struct operation *op, struct roster_daemon *d, const struct roster_daemon *peer,
                                       struct link_state state, struct error *err) {
  struct discovered *found = d->source;
  struct link_end near = {d->id, d->is_router}, far = {peer->id, peer->is_router};
  if (!d->responds) return true;
  bool ok = daemon_call(op, d, cut_link_command(op->arena, near, far, state), CALL_MS, NULL, err);
  // A daemon that allows no faults has nothing to repair.
  if (!ok && (state.cut || err->code != ERR_CommandNotFound)) return error_prefix(err, "%s", d->name);
  (void)(state.cut ? map_puts(found->cut_from, peer->id, found) : map_removes(found->cut_from, peer->id));
  return true;
}

static int64_t next_link_version(const struct roster_daemon *d) {
  return doc_i64(d->faults, "linkVersion", 0) + 1;
}

[[nodiscard]] static bool set_link(struct operation *op, struct roster_daemon *a, struct roster_daemon *b, bool cut,
                                   int64_t for_ms, struct error *err) {
  if (!a->responds && !b->responds)
    return error_set(err, ERR_HostUnreachable, "Neither %s nor %s responds.", a->name, b->name);
  // The clock supersedes the version of an end that does not respond.
  int64_t now = clock_wall_ms(), next = BSON_MAX(next_link_version(a), next_link_version(b));
  struct link_state state = {cut, BSON_MAX(now, next), for_ms};
  struct error ignored;
  if (!set_link_end(op, a, b, state, err)) return false;
  if (set_link_end(op, b, a, state, err)) return true;
  // The command reports the first error even if it cannot undo this half of the cut.
  if (cut) (void)set_link_end(op, a, b, (struct link_state){.version = state.version + 1}, &ignored);
  return false;
}

static bool has_cut_timer(const struct roster_daemon *d, const char *from) {
  bson_t timer;
  for (struct array_reader r = array_at(d->faults, "timers"); array_next_doc(&r, &timer);)
    if (!strcmp(doc_str(&timer, "fault", ""), "cut") && !strcmp(doc_str(&timer, "from", ""), from)) return true;
  return false;
}

static bool cut_is_timed(const struct roster_daemon *d, const struct roster_daemon *peer) {
  return peer ? has_cut_timer(d, peer->id) || has_cut_timer(peer, d->id) : has_cut_timer(d, "");
}

// --- elections ---

// The roster still has the states from before the change.
static int64_t primary_term(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  int64_t term = 0;
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], DAEMON_PRIMARY)) term = BSON_MAX(term, members.items[i]->member.term);
  return term;
}

static void settle(struct operation *op, const struct controller *c, const struct roster_daemon *d,
                   struct disturbance change, struct election *outcome) {
  const struct roster *r = c->roster;
  struct error ignored;
  if (!outcome) return;
  int64_t former_term = primary_term(r, d->set);
  int64_t until_us = change.since_us + 1000 * election_limit_ms(failover_time_ms);
  discover_again(op, r, d->set);
  if (election_outlasts_fault(op, r, d->set, change, outcome)) return;
  while (!election_primary(r, d->set) && election_is_possible(r, d->set) && clock_mono_us() < until_us &&
         op_sleep(op, POLL_MS, &ignored)) {
    if (election_wait_expired(change, outcome)) return;
    discover_again(op, r, d->set);
  }
  if (op_check(op, &ignored)) *outcome = election_describe(op, r, d->set, former_term, change.since_us);
}

// --- holds ---

static void follow_hold(struct operation *op, void *config) {
  struct error ignored;
  struct controller c = {.roster = discover_cluster(op, &(struct discovery_seeds){.config = config}, &ignored)};
  if (c.roster) cluster_hold_follow(op, &c);
  bson_free(config);
}

static struct operation *start_follower(struct loop *l, const struct controller *c) {
  return operation_start(l, "hold", follow_hold, bson_strdup(c->ctx));
}

// --- requests ---

bool daemon_controller_run(struct operation *op, const struct discovery_seeds *seeds, const char *name,
                           fault_request *run, const bson_t *request, bson_t *reply, struct error *err) {
  struct controller c = {.ctx = seeds->config ? arena_strdup(op->arena, seeds->config) : NULL,
                         .client = operation_request(op),
                         .isolate = isolate,
                         .set_link = set_link,
                         .cut_is_timed = cut_is_timed,
                         .settle = settle,
                         .start_follower = start_follower};
  c.roster = discover_cluster(op, seeds, err);
  if (!c.roster) return false;
  struct command_note note = command_note_begin(op->arena, name, request, c.roster, nullptr);
  command_note_send(op, &note, c.roster);
  bool ok = run(op, &c, request, reply, err);
  command_note_end(&note, ok ? reply : nullptr);
  command_note_send(op, &note, c.roster);
  return ok;
}

// Ends the stalls. Only the user can resume a paused daemon.
[[nodiscard]] static bool request_continue(struct operation *op, const struct controller *c, const bson_t *request,
                                           bson_t *reply, struct error *err) {
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  if (!target_select(c->roster, what, &asked, err)) return false;
  struct daemon_list ended = stalls_end(op, c, &asked);
  if (!ended.n) return process_advise(c->roster, "continue", request, err);
  const char *text = stalls_ended_text(op->arena, &ended);
  if (daemon_list_silent(op->arena, &asked).n) {
    (void)process_advise(c->roster, "continue", request, err);
    text = arena_printf(op->arena, "%s\n%s", text, err->message);
  }
  daemon_list_append(op->arena, &ended, "names", reply);
  return BSON_APPEND_UTF8(reply, "text", text);
}

[[nodiscard]] static bool fail_faults_off(struct arena *a, struct error *err) {
  if (!runs_in_pod()) return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  const char *namespace_option = kubectl_command(a) + strlen("kubectl");
  return error_set(err, ERR_IllegalOperation,
                   "Faults are turned off. This command turns them on, and replaces every pod:\n"
                   "  helm%s upgrade RELEASE CHART --reuse-values --set faults=true",
                   namespace_option);
}

bool daemon_controller_command(struct request *r, const struct discovery_seeds *seeds, const bson_t *request,
                               bson_t *reply, struct error *err) {
  const char *name = r->coll;
  if (!strcmp(name, "continue") && faults_are_allowed())
    return daemon_controller_run(r->op, seeds, name, request_continue, request, reply, err);
  bool halts = is_process_command(name) && halt_is_temporary(name, request) && faults_are_allowed();
  if (is_process_command(name) && !halts) {
    const struct roster *roster = discover_cluster(r->op, seeds, err);
    return roster && process_advise(roster, name, request, err);
  }
  fault_request *run = halts ? request_halt : fault_request_find(name);
  if (!faults_are_allowed()) return fail_faults_off(r->op->arena, err);
  if (daemon_controller_run(r->op, seeds, name, run, request, reply, err)) return true;
  // With a member's own code, the client would conclude that this daemon lacks shardletFault.
  if (err->code == ERR_CommandNotFound) err->code = ERR_IllegalOperation;
  return false;
}
