#include "deploy/cli/cluster/process_faults.h"

#include <signal.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"
#include "common/service/faults/closing_notice.h"
#include "common/service/faults/fault_timers.h"
#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/fleet_controller.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/maintenance.h"
#include "deploy/cli/cluster/process_records.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/targets.h"

enum { SIGNAL_MS = 10000, FORWARDER_MS = 5000, SHUTDOWN_POLL_MS = 10 };

// --- signals ---

static size_t pending_signals; // they were sent or promised, and have not taken effect yet

void process_faults_await(struct operation *op) {
  while (pending_signals && op_sleep(op, 1, NULL)) continue;
}

// Waits until the process has exited, or until it has stopped if the signal is SIGSTOP. Returns false after `ms`.
static bool await_effect(struct operation *op, const struct member *m, int signal, int64_t ms) {
  const pid_t pid = m->pid;
  int64_t until_ms = loop_now_ms(op->loop) + ms;
  while (pid && m->pid == pid && !(signal == SIGSTOP && member_paused(m)))
    if (loop_now_ms(op->loop) > until_ms || !op_sleep(op, signal == SIGTERM ? SHUTDOWN_POLL_MS : 1, NULL)) return false;
  return true;
}

[[nodiscard]] static bool send_signal(struct member *m, int signal, struct error *err) {
  if (signal != SIGSTOP || !member_paused(m)) process_records_expect(m);
  return (m->pid && kill(m->pid, signal) == 0) ||
         error_set(err, ERR_OperationFailed, "Cannot send a signal to %s", m->name);
}

// The launcher's on_end() does the same after a kill.
static void report_pause(struct member *m, int64_t begun_us) {
  event_say(m->set->fleet, "paused", m, "%s is paused. Its connections stay open, but it does not respond", m->name);
  set_unsettle(m->set->fleet, m->set, begun_us);
}

// Kills or pauses a daemon. The daemon first gets `grace_ms` to do that itself.
[[nodiscard]] static bool halt(struct operation *op, struct member *m, int signal, int64_t grace_ms,
                               struct error *err) {
  int64_t begun_us = clock_mono_us();
  pending_signals++;
  bool ok = grace_ms && await_effect(op, m, signal, grace_ms);
  if (!ok && send_signal(m, signal, err))
    ok = await_effect(op, m, signal, SIGNAL_MS) || error_set(err, ERR_OperationFailed, "%s did not stop", m->name);
  pending_signals--;
  if (ok && signal == SIGSTOP && m->pid) report_pause(m, begun_us);
  return ok;
}

// The forwarder sends no signal if its command was interrupted.
static void halt_forwarder(struct operation *op, void *member) {
  struct member *m = member;
  struct error ignored;
  // The command has already ended, so nobody waits for an error. The launcher reports the halt only if it happens.
  (void)halt(op, m, m->kill_requested ? SIGKILL : SIGSTOP, FORWARDER_MS, &ignored);
  pending_signals--;
}

// --- clean stops ---
//
// A shutdown can take many seconds, so it is no pending signal, and other requests run meanwhile.

static bool is_leaving(const struct member *m) {
  return m->pid && m->kill_requested && m->stop_signal;
}

// Waits until a daemon has finished the shutdown of `kill --clean`. Kills the daemon if that takes too long.
static void await_exit(struct operation *op, void *member) {
  struct member *m = member;
  struct error ignored;
  if (is_leaving(m) && !await_effect(op, m, SIGTERM, MEMBER_STOP_MS) && !op->killed &&
      send_signal(m, SIGKILL, &ignored))
    (void)await_effect(op, m, SIGKILL, SIGNAL_MS);
}

// Begins a shutdown. If `reply` is not NULL, it tells the daemon to send the signal itself.
static void begin_stop(struct member *m, bson_t *reply) {
  struct fleet *f = m->set->fleet;
  INVARIANT(m->pid && m->kill_requested);
  (void)kill(m->pid, SIGCONT);
  if (m->stop_signal) return; // a repeated signal would abort the shutdown
  m->stop_signal = SIGTERM;
  if (reply)
    BSON_APPEND_INT32(reply, OWN_SIGNAL_FIELD, SIGTERM);
  else
    (void)kill(m->pid, SIGTERM);
  (void)operation_start(f->loop, "stop", await_exit, m);
  event_say(f, "stopping", m, "%s is shutting down", m->name);
  set_unsettle(f, m->set, clock_mono_us());
}

// --- repairs ---

[[nodiscard]] static bool resume(struct member *m, struct error *err) {
  if (!send_signal(m, SIGCONT, err)) return false;
  fault_timer_cancel((struct fault_key){"pause", .owner = m});
  event_say(m->set->fleet, "continued", m, "%s has resumed", m->name);
  set_unsettle(m->set->fleet, m->set, clock_mono_us());
  return true;
}

[[nodiscard]] static bool revive(struct operation *op, struct member *m, struct error *err) {
  int64_t begun_us = clock_mono_us();
  if (!member_revive(op, m->set->fleet, m, err)) return false;
  set_unsettle(m->set->fleet, m->set, begun_us);
  return true;
}

// The daemons whose fault ends together.
struct expiry {
  struct targets due;
  const char *region; // NULL for a single daemon
  bool was_killed;
  size_t repaired;
};

static void end_member_halt(struct operation *op, size_t i, void *ctx) {
  struct expiry *x = ctx;
  struct member *m = x->due.members[i];
  struct error ignored; // a failed start is reported as an event
  process_faults_await(op);
  if (x->was_killed) await_exit(op, m);
  if (m->set->fleet->stopping || (x->was_killed ? m->pid != 0 : !member_paused(m))) return;
  m->muted_events = x->region ? "revived continued" : NULL;
  bool ok = x->was_killed ? revive(op, m, &ignored) : resume(m, &ignored);
  x->repaired += ok;
  m->muted_events = NULL;
}

// The daemons of one command share the pointer to the region's name, so the first of their timers ends the fault for all.
static void end_halt(struct operation *op, struct fault_key key) {
  struct member *first = key.owner;
  struct fleet *f = first->set->fleet;
  struct expiry x = {.due.members = arena_alloc(op->arena, f->n * sizeof *x.due.members),
                     .was_killed = !strcmp(key.fault, "kill")};
  x.region = x.was_killed ? first->killed_with : first->paused_with;
  for (struct member *m = f->members; m < f->members + f->n; m++) {
    struct fault_key own = {key.fault, .owner = m};
    bool is_due =
        x.region && x.region == (x.was_killed ? m->killed_with : m->paused_with) && fault_timer_remaining(own);
    if (m != first && !is_due) continue;
    fault_timer_cancel(own);
    x.due.members[x.due.n++] = m;
  }
  op_parallel(op, x.due.n, end_member_halt, &x);
  if (!x.region || !x.repaired) return;
  const char *effect = x.was_killed      ? (x.repaired == 1 ? "runs again" : "run again")
                       : x.repaired == 1 ? "has resumed"
                                         : "have resumed";
  event_say_of_region(
      f, x.was_killed ? "revived" : "continued", x.region,
      arena_printf(op->arena, "%s %s", region_count_text(op->arena, x.region, x.repaired, "daemon"), effect));
}

// --- requests ---

// The work of one request.
struct action {
  struct fleet *fleet;
  const bson_t *request;
  const char *what;
  const char *region; // if `what` is a region, its name in the fleet's arena
  struct targets asked, done;
  struct member *forwarder; // NULL unless one of `asked` has forwarded the request and is not paused
  bson_t *reply;
  struct disturbance fault; // zeroed for a repair
  struct command_note note;
};

static bool contains(const struct targets *t, const struct member *m) {
  for (size_t i = 0; i < t->n; i++)
    if (t->members[i] == m) return true;
  return false;
}

static struct daemon_list asked_daemons(const struct roster *r, const struct action *x) {
  struct daemon_list asked = {};
  for (size_t i = 0; i < r->all.n; i++)
    if (contains(&x->asked, r->all.items[i]->source)) daemon_list_add(r->arena, &asked, r->all.items[i]);
  return asked;
}

static const char *describe_done(struct arena *a, const struct action *x, const char *one, const char *several) {
  const char *subject = x->region ? region_count_text(a, x->region, x->done.n, "daemon") : targets_text(a, &x->done);
  return arena_printf(a, "%s %s", subject, x->done.n == 1 ? one : several);
}

// If the target is a region, one event about it replaces these events about its daemons.
static void mute(const struct action *x, struct member *m, const char *events) {
  m->muted_events = x->region ? events : NULL;
}

static void announce_region(const struct action *x, const char *event, const char *text) {
  if (x->region && x->done.n) event_say_of_region(x->fleet, event, x->region, text);
}

[[nodiscard]] static bool check_any_done(struct arena *a, const struct action *x, const char *otherwise,
                                         struct error *err) {
  const char *subject = x->region ? arena_printf(a, "Region %s", x->region) : targets_text(a, &x->asked);
  return x->done.n || !x->what || error_set(err, ERR_BadValue, "%s %s", subject, otherwise);
}

// Waits for the elections if the request asks for that, and appends the reply.
static bool finish(struct operation *op, const struct action *x, const char *text) {
  bool waits = x->done.n && doc_bool(x->request, "wait", false) && !doc_has(x->reply, OWN_SIGNAL_FIELD);
  struct election outcome = {0};
  struct set_outcomes outcomes = {};
  for (size_t i = 0; waits && i < x->done.n; i++) {
    outcome = set_await_outcome(op, x->done.members[i]->set, x->fault);
    set_outcomes_put(op->arena, &outcomes, x->done.members[i]->set->name, outcome);
  }
  targets_append(&x->done, x->reply);
  if (x->region)
    set_outcomes_append(op->arena, &outcomes, text, x->reply);
  else
    election_append(op->arena, &outcome, text, x->reply);
  return true;
}

// Fails if a client would lose the last daemon to which it could send the repair.
[[nodiscard]] static bool check_repairable(const struct action *x, struct error *err) {
  struct fleet *f = x->fleet;
  bool affects_entry = false;
  for (size_t i = 0; i < x->asked.n; i++) affects_entry |= x->asked.members[i]->set == f->entry;
  if (!doc_has(x->request, FORWARDER_FIELD) || !affects_entry) return true;
  for (struct member *m = NULL; (m = fleet_next(f, m, f->entry));)
    if (member_reachable(m) && !is_leaving(m) && !contains(&x->asked, m)) return true;
  return error_set(err, ERR_BadValue,
                   "No %s would be left to receive the repair. Give the fault a time with the option 'for'.",
                   f->routers ? "router" : "member");
}

[[nodiscard]] static bool apply_signal(struct operation *op, struct action *x, struct member *m, int signal,
                                       struct error *err) {
  if (signal == SIGTERM) {
    begin_stop(m, m == x->forwarder ? x->reply : NULL);
    return true;
  }
  if (m != x->forwarder) return halt(op, m, signal, 0, err);
  BSON_APPEND_INT32(x->reply, OWN_SIGNAL_FIELD, signal);
  pending_signals++;
  (void)operation_start(op->loop, "halt", halt_forwarder, m);
  return true;
}

struct signals {
  struct action *action;
  int signal;
  struct error err; // its code is 0 unless a signal has failed
};

// A daemon that `watch` observes first reports the requests that will die with it. The kill follows even if it does not reply.
static void announce_kill(struct operation *op, size_t i, void *action) {
  const struct action *x = action;
  const struct member *m = x->asked.members[i];
  if (m->set == x->fleet->entry && member_reachable(m))
    (void)member_ask(op, m, "_shardletBeforeKill", CLOSING_NOTICE_MS, NULL, &(struct error){});
}

// Other requests wait meanwhile, so that the checks of this one remain valid.
static void announce_kills(struct operation *op, struct action *x) {
  pending_signals++;
  op_parallel(op, x->asked.n, announce_kill, x);
  pending_signals--;
}

static void signal_target(struct operation *op, size_t i, void *ctx) {
  struct signals *s = ctx;
  struct member *m = s->action->done.members[i];
  struct error err;
  if (m->pid && !apply_signal(op, s->action, m, s->signal, &err)) s->err = err;
}

// Waits for the shutdowns that a signal has begun, and describes its effect. The forwarder must reply before it stops.
static const char *complete_halt(struct operation *op, const struct action *x, int signal) {
  struct arena *a = op->arena;
  if (signal == SIGKILL) return describe_done(a, x, "was killed", "were killed");
  if (signal == SIGSTOP) return describe_done(a, x, "is paused", "are paused");
  for (size_t i = 0; !x->forwarder && i < x->done.n; i++) await_exit(op, x->done.members[i]);
  return x->forwarder ? describe_done(a, x, "is shutting down", "are shutting down")
                      : describe_done(a, x, "was shut down", "were shut down");
}

// A restart would start the daemon again after its shutdown.
[[nodiscard]] static bool check_not_restarting(const struct targets *t, struct error *err) {
  for (size_t i = 0; i < t->n; i++)
    if (t->members[i]->pid && t->members[i]->stop_signal && !is_leaving(t->members[i]))
      return error_set(err, ERR_ConflictingOperationInProgress, "%s is being restarted.", t->members[i]->name);
  return true;
}

[[nodiscard]] static bool run_halt(struct operation *op, struct action *x, const char *fault, int signal,
                                   struct error *err) {
  struct arena *a = op->arena;
  int64_t for_ms = doc_i64(x->request, "for", 0);
  bool kills = signal != SIGSTOP;
  if (!x->what) return target_fail_missing(fleet_roster(a, x->fleet, NULL), fault, err);
  if (!for_ms && !check_repairable(x, err)) return false;
  if (signal == SIGTERM && !check_not_restarting(&x->asked, err)) return false;
  if (signal == SIGKILL) announce_kills(op, x);
  x->fault = (struct disturbance){clock_mono_us(), for_ms, kills};
  for (size_t i = 0; i < x->asked.n; i++) {
    struct member *m = x->asked.members[i];
    struct fault_key key = {fault, .owner = m};
    bool changes_timer = kills && m->kill_requested && (for_ms || fault_timer_remaining(key));
    if (!m->pid && !changes_timer) continue;
    m->kill_requested |= kills;
    fault_timer_set(op->loop, key, for_ms, end_halt);
    *(kills ? &m->killed_with : &m->paused_with) = x->region;
    mute(x, m, signal == SIGTERM ? "stopping stopped" : kills ? "killed" : "paused");
    x->done.members[x->done.n++] = m;
  }
  if (!check_any_done(a, x, "is not running", err)) return false;
  const char *time = fault_time_phrase(a, for_ms);
  // All targets get the signal at once, so that none of them takes over from another.
  struct signals s = {x, signal};
  pending_signals++; // A short timer must not end the fault before it has begun.
  op_parallel(op, x->done.n, signal_target, &s);
  pending_signals--;
  if (s.err.code) return error_set(err, s.err.code, "%s", s.err.message);
  const char *begun =
      signal == SIGTERM ? describe_done(a, x, "is shutting down", "are shutting down") : complete_halt(op, x, signal);
  announce_region(x,
                  signal == SIGTERM ? "stopping"
                  : kills           ? "killed"
                                    : "paused",
                  arena_printf(a, "%s%s", begun, time));
  return finish(op, x, arena_printf(a, "%s%s", complete_halt(op, x, signal), time));
}

// Returns a description, or NULL if no target was stalled.
static const char *end_stalls(struct operation *op, struct action *x) {
  struct controller c = fleet_controller_of(x->fleet, fleet_roster(op->arena, x->fleet, NULL));
  if (x->region) c.announce = NULL;
  struct daemon_list asked = asked_daemons(c.roster, x);
  struct daemon_list ended = stalls_end(op, &c, &asked);
  for (size_t i = 0; i < ended.n; i++) {
    struct member *m = ended.items[i]->source;
    if (contains(&x->done, m)) continue;
    x->done.members[x->done.n++] = m;
    set_unsettle(x->fleet, m->set, clock_mono_us()); // so that the reply names the current primary
  }
  return ended.n ? stalls_ended_text(op->arena, &ended) : NULL;
}

[[nodiscard]] static bool run_continue(struct operation *op, struct action *x, struct error *err) {
  struct arena *a = op->arena;
  for (size_t i = 0; i < x->asked.n; i++) {
    struct member *m = x->asked.members[i];
    if (!member_paused(m)) continue;
    mute(x, m, "continued");
    bool ok = resume(m, err);
    mute(x, m, NULL);
    if (!ok) return false;
    x->done.members[x->done.n++] = m;
  }
  const char *text = x->done.n ? describe_done(a, x, "has resumed", "have resumed") : NULL;
  const char *stalls = end_stalls(op, x);
  if (stalls) text = text ? arena_printf(a, "%s\n%s", stalls, text) : stalls;
  if (x->region) text = describe_done(a, x, "has resumed", "have resumed");
  announce_region(x, "continued", text);
  return check_any_done(a, x, "is not paused or stalled", err) &&
         finish(op, x, text ? text : "There was nothing to do.");
}

// Returns a sentence about the targets that are in quiesce mode, or NULL if there is none. The launcher does not know of
// a SIGTERM that another process has sent, so it asks the daemons.
static const char *quiescing_text(struct operation *op, const struct action *x) {
  if (!x->fleet->settings.realistic) return NULL;
  const struct roster *r = fleet_look(op, x->fleet, NULL);
  struct daemon_list found = {0};
  for (size_t i = 0; i < r->all.n; i++)
    if (daemon_is(r->all.items[i], DAEMON_STOPPING) && contains(&x->asked, r->all.items[i]->source))
      daemon_list_add(op->arena, &found, r->all.items[i]);
  if (!found.n) return NULL;
  return arena_printf(op->arena, "%s %s shutting down. Repeat this command after %s exited.",
                      daemon_list_text(op->arena, &found), found.n > 1 ? "are" : "is",
                      found.n > 1 ? "they have" : "it has");
}

static bool has_cut_member(const struct targets *t) {
  for (size_t i = 0; i < t->n; i++)
    if (t->members[i]->cut || member_has_cuts(t->members[i])) return true;
  return false;
}

[[nodiscard]] static bool run_revive(struct operation *op, struct action *x, struct error *err) {
  const char *text = "";
  for (size_t i = 0; i < x->asked.n; i++) {
    struct member *m = x->asked.members[i];
    await_exit(op, m);
    if (m->pid || (!x->what && m->set->removed)) continue;
    // Waiting routers start by themselves, so they must not fail a command that has revived their config servers.
    if (!x->what && x->done.n && x->fleet->routers_wait && is_router(m)) continue;
    mute(x, m, "revived");
    bool ok = revive(op, m, err);
    mute(x, m, NULL);
    if (!ok) return false;
    text = arena_printf(op->arena, "%s%s%s runs again (pid %ld)", text, *text ? "\n" : "", m->name, (long)m->pid);
    x->done.members[x->done.n++] = m;
  }
  if (x->region) text = describe_done(op->arena, x, "runs again", "run again");
  announce_region(x, "revived", text);
  if (x->region && has_cut_member(&x->done))
    text = arena_printf(
        op->arena,
        "%s, but some of the region's links are still cut, so its daemons may not serve until you repair them", text);
  const char *quiescing = x->done.n ? NULL : quiescing_text(op, x);
  if (quiescing) return x->what ? error_set(err, ERR_BadValue, "%s", quiescing) : finish(op, x, quiescing);
  return check_any_done(op->arena, x, "is already running", err) &&
         finish(op, x, *text ? text : "All daemons are running.");
}

struct detached_restart {
  struct member *forwarder;
  bson_t *request;
  struct command_note note;
};

static void restart_detached(struct operation *op, void *arg) {
  struct detached_restart *d = arg;
  struct fleet *f = d->forwarder->set->fleet;
  struct error err;
  bson_t reply = BSON_INITIALIZER;
  if (!process_records_end_note(&d->note, maintenance_restart(op, f, d->request, &reply, &err), &reply) && !f->stopping)
    event_say(f, "restart failed", d->forwarder, "%s", err.message);
  bson_destroy(&reply);
  bson_destroy(d->note.fields);
  bson_destroy(d->request);
  bson_free(d);
}

// The forwarder must reply before it stops, so its restart continues in the background.
[[nodiscard]] static bool run_restart(struct operation *op, struct action *x, struct error *err) {
  struct fleet *f = x->fleet;
  if (x->forwarder && f->up && !f->restarting && !maintenance_check_restart(op, f, x->request, x->reply, err))
    return false;
  // That function also rejects a restart that comes too early.
  if (!x->forwarder || !f->up || f->restarting) return maintenance_restart(op, f, x->request, x->reply, err);
  struct detached_restart *d = bson_malloc(sizeof *d);
  *d = (struct detached_restart){x->forwarder, bson_copy(x->request), {bson_copy(x->note.fields), x->note.begun_us}};
  x->note.fields = nullptr; // The restart ends its own copy.
  (void)operation_start(op->loop, "restart", restart_detached, d);
  const char *text =
      arena_printf(op->arena, "The restart of %s has begun.",
                   x->region ? arena_printf(op->arena, "region %s", x->region) : targets_text(op->arena, &x->asked));
  targets_append(&x->asked, x->reply);
  BSON_APPEND_UTF8(x->reply, "text", text);
  return true;
}

[[nodiscard]] static bool run_action(struct operation *op, struct action *x, const char *name, struct error *err) {
  if (!strcmp(name, "kill"))
    return run_halt(op, x, "kill", doc_bool(x->request, "clean", false) ? SIGTERM : SIGKILL, err);
  if (!strcmp(name, "pause")) return run_halt(op, x, "pause", SIGSTOP, err);
  if (!strcmp(name, "continue")) return run_continue(op, x, err);
  if (!strcmp(name, "revive")) return run_revive(op, x, err);
  INVARIANT(!strcmp(name, "restart"));
  return run_restart(op, x, err);
}

static struct command_note begin_note(struct arena *a, const struct action *x, const char *name) {
  struct daemon_list targets = asked_daemons(fleet_roster(a, x->fleet, NULL), x);
  return command_note_begin(a, name, x->request, nullptr, &targets);
}

bool process_fault_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply, struct error *err) {
  const char *name = doc_str(request, "do", "");
  struct action x = {.fleet = f, .request = request, .what = doc_str(request, "what", NULL), .reply = reply};
  if (!targets_find(op, f, x.what, &x.asked, err)) return false;
  if (target_region(x.what)) x.region = arena_strdup(f->arena, target_region(x.what));
  x.done.members = arena_alloc(op->arena, x.asked.n * sizeof *x.done.members);
  process_faults_await(op); // another request may have run during the search for a role
  for (size_t i = 0; i < x.asked.n; i++) {
    struct member *m = x.asked.members[i];
    // A paused forwarder reads the reply only after the repair, so it must not signal itself then.
    if (m->pid == doc_i64(request, FORWARDER_FIELD, -1) && !member_paused(m)) x.forwarder = m;
  }
  x.note = begin_note(op->arena, &x, name);
  process_records_note(&x.note);
  bool ok = run_action(op, &x, name, err);
  return process_records_end_note(&x.note, ok, reply);
}
