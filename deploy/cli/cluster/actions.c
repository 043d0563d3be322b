#include "deploy/cli/cluster/actions.h"

#include <signal.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/control/requests.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/fleet_controller.h"
#include "deploy/cli/cluster/fleet_status.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/maintenance.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/shards.h"
#include "deploy/cli/cluster/targets.h"

enum { REAP_MS = 10000 };

static bool await_end(struct operation *op, struct fleet *f, const struct member *m, struct error *err) {
  bool timed_out;
  int64_t until = loop_now_ms(op->loop) + REAP_MS;
  while (m->pid && loop_now_ms(op->loop) < until) {
    if (!event_wait_for(op, &f->ended, REAP_MS, &timed_out, err) && !timed_out) return false;
  }
  return !m->pid || error_set(err, ERR_OperationFailed, "%s did not exit", m->name);
}

static bool send_signal(struct operation *op, struct fleet *f, struct member *m, int signal, struct error *err) {
  return kill(m->pid, signal) == 0 || error_set(err, ERR_OperationFailed, "Cannot send a signal to %s", m->name);
}

static bool do_kill(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  m->kill_requested = true;
  return send_signal(op, f, m, SIGKILL, err) && await_end(op, f, m, err); // on_end() reports the event
}

static bool do_pause(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!send_signal(op, f, m, SIGSTOP, err)) return false;
  event_say(f, "paused", m, "%s is paused. Its connections stay open, but it does not respond", m->name);
  return true;
}

static bool do_continue(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!send_signal(op, f, m, SIGCONT, err)) return false;
  event_say(f, "continued", m, "%s has resumed", m->name);
  return true;
}

static bool runs(const struct member *m) {
  return m->pid != 0;
}

static bool has_ended(const struct member *m) {
  return !m->pid;
}

static const struct action {
  const char *name, *done, *done_many;     // "was killed"
  bool (*applies)(const struct member *m); // the action skips the other daemons
  bool (*run)(struct operation *op, struct fleet *f, struct member *m, struct error *err);
  const char *otherwise; // "is not running"
  bool all;              // without a target, the action applies to all daemons
} actions[] = {
    {"kill", "was killed", "were killed", runs, do_kill, "is not running", false},
    {"pause", "is paused", "are paused", runs, do_pause, "is not running", false},
    {"continue", "has resumed", "have resumed", member_paused, do_continue, "is not paused", true},
    {"revive", NULL, NULL, has_ended, member_revive, "is already running", true},
};

// Describes what the action has done.
static const char *describe(struct arena *a, const struct action *action, const struct targets *did) {
  if (!did->n) return action->run == member_revive ? "All daemons are running." : "There was nothing to do.";
  if (action->run != member_revive)
    return arena_printf(a, "%s %s", targets_text(a, did), did->n == 1 ? action->done : action->done_many);
  const char *text = "";
  for (size_t i = 0; i < did->n; i++) {
    const struct member *m = did->members[i];
    text = arena_printf(a, "%s%s%s runs again (pid %ld)", text, i ? "\n" : "", m->name, (long)m->pid);
  }
  return text;
}

static bool run_action(struct operation *op, struct fleet *f, const struct action *a, const bson_t *request,
                       bson_t *answer, struct error *err) {
  const char *what = doc_str(request, "what", NULL);
  struct targets asked = {0}, did = {0};
  if (!what && !a->all)
    return error_set(err, ERR_BadValue, "The target to %s is missing. An example is sh1-primary.", a->name);
  if (!targets_find(op, f, what, &asked, err)) return false;
  did.members = arena_alloc(op->arena, asked.n * sizeof *did.members);
  for (size_t i = 0; i < asked.n; i++) {
    struct member *m = asked.members[i];
    if (!a->applies(m) || (!what && m->set->removed && a->run == member_revive)) continue;
    // Waiting routers start by themselves, so they must not fail a command that has revived their config servers.
    if (!what && did.n && f->routers_wait && is_router(m)) continue;
    int64_t begun = clock_mono_us();
    if (!a->run(op, f, m, err)) return false;
    if (strcmp(a->name, "kill") != 0) set_unsettle(f, m->set, begun); // on_end() does this after a kill
    did.members[did.n++] = m;
  }
  if (!did.n && what) return error_set(err, ERR_BadValue, "%s %s", targets_text(op->arena, &asked), a->otherwise);
  bool wait = doc_bool(request, "wait", false);
  for (size_t i = 0; wait && i < did.n; i++) set_settled(op, did.members[i]->set);
  const struct set *settled = wait && did.n ? did.members[did.n - 1]->set : NULL;
  targets_append_outcome(op->arena, &did, describe(op->arena, a, &did), settled, answer);
  return true;
}

static const struct {
  const char *name;
  bool (*run)(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer, struct error *err);
} requests[] = {
    {"add-shard", shard_add},
    {"remove-shard", shard_remove},
    {"check-restart", maintenance_check_restart},
    {"restart", maintenance_restart},
};

bool action_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer, struct error *err) {
  const char *name = doc_str(request, "do", "");
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
  if (!strcmp(name, "status")) {
    status_append(op, f, answer);
    return true;
  }
  fault_request *fault = fault_request_find(name);
  if (fault == request_step_down && !f->up)
    return error_set(err, ERR_NotYetInitialized, "The cluster is still starting.");
  if (fault) {
    struct controller controller = fleet_controller(op, f);
    return fault(op, &controller, request, answer, err);
  }
  for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
    if (!strcmp(name, actions[i].name)) return run_action(op, f, &actions[i], request, answer, err);
  }
  for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
    if (!strcmp(name, requests[i].name)) return requests[i].run(op, f, request, answer, err);
  }
  return error_set(err, ERR_BadValue, "unknown action '%s'", name);
}
