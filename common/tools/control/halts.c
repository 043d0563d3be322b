#include "common/tools/control/halts.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/self_halt.h"
#include "common/tools/control/broadcast.h"
#include "common/tools/control/discovery.h"
#include "common/tools/control/fault_options.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"

enum { CALL_MS = 2000, POLL_MS = 50, RESTART_MS = 90000, REDISCOVERY_MS = 1000 };

bool halt_is_temporary(const char *name, const bson_t *request) {
  return !strcmp(name, "restart") || doc_has(request, "for");
}

static bool is_this_process(const struct roster_daemon *d) {
  return doc_i64(d->faults, "instance", 0) == own_instance();
}

static bool is_halting(const bson_t *faults) {
  bson_t halt;
  return doc_doc(faults, "halt", &halt) && !doc_bool(&halt, "ended", true);
}

[[nodiscard]] static bool halt(struct operation *op, const struct controller *c, struct roster_daemon *d,
                               const char *fault, int64_t for_ms, struct error *err) {
  bson_t *command = ARENA_BCON(op->arena, "_shardletHalt", BCON_UTF8(fault), "forMs", BCON_INT64(for_ms));
  bool ok = is_this_process(d) ? self_halt_after_reply(op, c->client, fault, for_ms, err)
                               : daemon_call(op, d, command, CALL_MS, NULL, err);
  if (!ok) return error_prefix(err, "%s", d->name);
  d->responds = false; // A probe of a paused daemon would only delay the reply.
  d->silent = !strcmp(fault, "pause");
  d->state = d->silent ? DAEMON_UNRESPONSIVE : DAEMON_UNREACHABLE;
  return true;
}

// Lets one of the other daemons report the timer of `d`. A failure costs only that report.
static void share_timer(struct operation *op, const struct roster *r, const struct daemon_list *targets,
                        const struct roster_daemon *d, const char *fault, int64_t for_ms) {
  struct roster_daemon *witness = NULL;
  for (struct roster_daemon **w = r->all.items; w < r->all.items + r->all.n; w++)
    if ((*w)->responds && !daemon_list_has(targets, *w) && (!witness || is_this_process(*w))) witness = *w;
  bson_t *command =
      ARENA_BCON(op->arena, "_shardletHalt", BCON_UTF8(fault), "forMs", BCON_INT64(for_ms), "of", BCON_UTF8(d->id));
  if (witness) (void)daemon_call(op, witness, command, CALL_MS, NULL, &(struct error){0});
}

struct halts {
  const struct controller *controller;
  const struct daemon_list *targets;
  const char *fault;
  int64_t for_ms;
  struct error *errors; // for each target
};

static void halt_target(struct operation *op, size_t i, void *ctx) {
  const struct halts *x = ctx;
  const struct controller *c = x->controller;
  if (halt(op, c, x->targets->items[i], x->fault, x->for_ms, &x->errors[i]))
    share_timer(op, c->roster, x->targets, x->targets->items[i], c->client->coll, x->for_ms);
}

// Halts the targets at once, so that none of them takes over from another.
[[nodiscard]] static bool halt_all(struct operation *op, const struct controller *c, const struct daemon_list *targets,
                                   const char *fault, int64_t for_ms, struct error *err) {
  struct halts x = {c, targets, fault, for_ms, arena_zalloc(op->arena, targets->n * sizeof *x.errors)};
  struct daemon_list halted = {};
  op_parallel(op, targets->n, halt_target, &x);
  for (size_t i = 0; i < targets->n; i++) {
    if (x.errors[i].code)
      (void)error_set(err, x.errors[i].code, "%s", x.errors[i].message);
    else
      daemon_list_add(op->arena, &halted, targets->items[i]);
  }
  return halted.n == targets->n || fault_fail_partly(op->arena, &halted, err);
}

static const char *subject(struct arena *a, const char *region, const struct daemon_list *daemons) {
  return region ? region_count_text(a, region, daemons->n, "daemon") : daemon_list_text(a, daemons);
}

// --- restart ---

// Waits until the daemon serves again, so that its replica set can spare the next one.
[[nodiscard]] static bool await_return(struct operation *op, const struct controller *c, struct roster_daemon *d,
                                       struct error *err) {
  bson_t *command = doc_of_int32(op->arena, "_shardletFaults", 1);
  for (int64_t until_ms = clock_mono_ms() + RESTART_MS; clock_mono_ms() < until_ms;) {
    const bson_t *faults;
    if (!op_sleep(op, POLL_MS, err)) return false;
    d->responds = daemon_call(op, d, command, CALL_MS, &faults, err) && !is_halting(faults);
    if (!d->responds) continue;
    // Drivers retry only once, so their retries must be over before the next router stops.
    if (d->is_router) return op_sleep(op, REDISCOVERY_MS, err);
    discover_again(op, c->roster, d->set);
    bool is_ready = d->responds && !daemon_is(d, DAEMON_STARTING) && !daemon_is(d, DAEMON_RECOVERING);
    if (is_ready || (d->responds && !election_is_possible(c->roster, d->set))) return true;
  }
  return error_set(err, ERR_OperationFailed, "%s is not ready after its restart. See its log.", d->name);
}

[[nodiscard]] static bool restart(struct operation *op, const struct controller *c, struct roster_daemon *d,
                                  struct election *outcome, struct error *err) {
  discover_again(op, c->roster, d->set);
  if (daemon_is(d, DAEMON_PRIMARY) && step_down_has_successor(c->roster, d->set) &&
      !step_down_primary(op, c, d, outcome, err) && !error_is_not_primary(err->code))
    return false;
  struct disturbance change = {clock_mono_us()};
  if (!halt(op, c, d, "stop", 0, err)) return false;
  if (is_this_process(d)) return true;
  if (!await_return(op, c, d, err)) return false;
  if (!d->is_router) c->settle(op, c, d, change, outcome);
  return true;
}

// Follows MongoDB's procedure for upgrades. Each set's primary comes last, so that the set has only one election.
static struct daemon_list restart_order(struct arena *a, const struct daemon_list *targets) {
  enum { CONFIG = 0, SHARDS = 2, ROUTERS = 4, THIS_PROCESS = 5 };
  struct daemon_list order = {};
  for (int round = CONFIG; round <= THIS_PROCESS; round++) {
    for (struct roster_daemon **d = targets->items; d < targets->items + targets->n; d++) {
      int turn = (*d)->is_router ? ROUTERS : ((*d)->is_config ? CONFIG : SHARDS) + daemon_is(*d, DAEMON_PRIMARY);
      if (round == (is_this_process(*d) ? THIS_PROCESS : turn)) daemon_list_add(a, &order, *d);
    }
  }
  return order;
}

[[nodiscard]] static bool restart_all(struct operation *op, const struct controller *c, const char *region,
                                      const struct daemon_list *targets, bson_t *reply, struct error *err) {
  struct arena *a = op->arena;
  struct daemon_list order = restart_order(a, targets);
  struct election outcome = {};
  struct set_outcomes outcomes = {};
  int64_t begun_ms = clock_mono_ms();
  for (size_t i = 0; i < order.n; i++) {
    if (region) outcome = (struct election){};
    if (!restart(op, c, order.items[i], &outcome, err))
      return i > 0 && error_prefix(err, "The restart ended after %zu of %zu daemons", i, order.n);
    if (outcome.primary) outcome.result = ELECTION_SOME_PRIMARY; // It may have changed twice.
    if (region) set_outcomes_put(a, &outcomes, order.items[i]->set, outcome);
  }
  const struct roster_daemon *last = order.items[order.n - 1];
  bool includes_self = is_this_process(last);
  struct daemon_list finished = {order.items, order.n - includes_self};
  int64_t ms = clock_mono_ms() - begun_ms;
  const char *text = !finished.n ? ""
                                 : arena_printf(a, "%s %s in %.1f s%s", subject(a, region, &finished),
                                                finished.n == 1 ? "was restarted" : "were restarted one at a time",
                                                (double)ms / 1000, includes_self ? "\n" : "");
  if (includes_self)
    text = arena_printf(a, "%sThe restart of %s has begun%s", text, last->name, region && finished.n ? "" : ".");
  if (includes_self) BSON_APPEND_BOOL(reply, "restarting", true);
  if (!region && outcome.primary && !strcmp(order.items[0]->set, last->set))
    BSON_APPEND_UTF8(reply, "leads", outcome.primary);
  daemon_list_append(a, &order, "names", reply);
  BSON_APPEND_INT64(reply, "afterMs", ms);
  set_outcomes_append(a, &outcomes, text, reply);
  return true;
}

// --- the request ---

// A restart needs all its targets, because it could otherwise take a set's majority away.
[[nodiscard]] static bool select_targets(const struct controller *c, const char *what, bool restarts,
                                         struct daemon_list *targets, struct error *err) {
  struct daemon_list asked;
  if (!what && !restarts) return target_fail_missing(c->roster, c->client->coll, err);
  if (!target_select(c->roster, what, &asked, err)) return false;
  for (size_t i = 0; i < asked.n; i++) {
    struct roster_daemon *d = asked.items[i];
    bool is_fit = d->responds && !is_halting(d->faults) && !(restarts && d->isolated);
    if (d->retired && asked.n > 1) continue;
    if (is_fit) daemon_list_add(c->roster->arena, targets, d);
    if (!is_fit && restarts)
      return error_set(err, ERR_IllegalOperation, "%s is %s, so nothing was restarted.", d->name,
                       daemon_status_name(is_halting(d->faults) ? DAEMON_STOPPING : d->state));
  }
  return targets->n || error_set(err, ERR_HostUnreachable, "%s does not respond or is already stopping.",
                                 what ? what : "The cluster");
}

bool request_halt(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                  struct error *err) {
  struct arena *a = op->arena;
  bool restarts = !strcmp(c->client->coll, "restart"), pauses = !strcmp(c->client->coll, "pause");
  bool is_clean = doc_bool(request, "clean", false), waits = doc_bool(request, "wait", false);
  struct daemon_list targets = {};
  if (!select_targets(c, doc_str(request, "what", NULL), restarts, &targets, err)) return false;
  const char *region = target_region(doc_str(request, "what", NULL));
  if (restarts) return restart_all(op, c, region, &targets, reply, err);
  struct disturbance fault = {clock_mono_us(), doc_i64(request, "for", 0), !pauses};
  if (!halt_all(op, c, &targets, pauses ? "pause" : is_clean ? "stop" : "kill", fault.for_ms, err)) return false;
  for (size_t i = 0; i < targets.n; i++)
    waits &= !is_this_process(targets.items[i]); // Its fault begins only after the reply.
  struct set_outcomes outcomes = set_outcomes_settle(op, c, &targets, fault, waits);
  bool one = targets.n == 1;
  const char *effect = pauses     ? (one ? "is paused" : "are paused")
                       : is_clean ? (one ? "is shutting down" : "are shutting down")
                                  : (one ? "was killed" : "were killed");
  daemon_list_append(a, &targets, "names", reply);
  const char *text =
      arena_printf(a, "%s %s%s", subject(a, region, &targets), effect, fault_time_phrase(a, fault.for_ms));
  if (region)
    set_outcomes_append(a, &outcomes, text, reply);
  else
    election_append(a, &outcomes.items[0].election, text, reply);
  return true;
}
