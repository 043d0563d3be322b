// The command `step-down`.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/tools/control/list_text.h"
#include "common/tools/control/region_reply.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"

enum { STEP_DOWN_SECONDS = 15, CALL_MS = 20000, VOTE_MS = 5000, POLL_MS = 20 };

static bool can_succeed(const struct roster_daemon *d) {
  return daemon_is(d, DAEMON_SECONDARY) && !d->member.passive && !d->retired;
}

bool step_down_has_successor(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (can_succeed(members.items[i])) return true;
  return false;
}

bool step_down_primary(struct operation *op, const struct controller *c, const struct roster_daemon *primary,
                       struct election *outcome, struct error *err) {
  bson_t *command = arena_bson(op->arena), *unfreeze = arena_bson(op->arena);
  struct error ignored;
  int64_t begun_us = clock_mono_us();
  BSON_APPEND_INT32(command, "replSetStepDown", STEP_DOWN_SECONDS);
  BSON_APPEND_INT32(unfreeze, "replSetFreeze", 0);
  while (!daemon_call(op, primary, command, CALL_MS, NULL, err)) {
    if (err->code != ERR_ExceededTimeLimit) return error_prefix(err, "%s did not step down", primary->name);
    // The command fails at once if a new secondary has not received its vote yet.
    if ((clock_mono_us() - begun_us) / 1000 < VOTE_MS && op_sleep(op, POLL_MS, err)) continue;
    return error_set(err, ERR_ExceededTimeLimit,
                     "%s is still the primary, because no electable secondary has caught up.", primary->name);
  }
  controller_announce(c, "stepped down", primary, arena_printf(op->arena, "%s stepped down", primary->name));
  c->settle(op, c, primary, (struct disturbance){.since_us = begun_us}, outcome);
  // The member must be electable for the user's next fault. If this call fails, it becomes electable after
  // STEP_DOWN_SECONDS.
  (void)daemon_call(op, primary, unfreeze, CALL_MS, NULL, &ignored);
  return true;
}

// --- a region ---

struct evacuation {
  struct controller controller; // announces nothing
  const char *region;
  struct daemon_list primaries;
  struct error *errors; // for each primary
  struct arena *arena;
  struct set_outcomes outcomes;
};

static void freeze(struct operation *op, const struct daemon_list *members, int32_t seconds) {
  bson_t *command = doc_of_int32(op->arena, "replSetFreeze", seconds);
  // If a call fails, the reply still names the actual successor, and a freeze ends by itself.
  for (size_t i = 0; i < members->n; i++)
    (void)daemon_call(op, members->items[i], command, CALL_MS, NULL, &(struct error){});
}

// The region's other members are frozen meanwhile, unless they are ineligible already, as after a user's own freeze.
static void leave_region(struct operation *op, size_t i, void *ctx) {
  struct evacuation *x = ctx;
  const struct roster *r = x->controller.roster;
  const struct roster_daemon *primary = x->primaries.items[i];
  struct daemon_list members = roster_set(r, primary->set), neighbors = {};
  struct election outcome = {};
  bool has_successor = false;
  for (struct roster_daemon **d = members.items; d < members.items + members.n; d++) {
    if (!can_succeed(*d) || *(*d)->member.ineligible) continue;
    if (daemon_is_in_region(*d, x->region))
      daemon_list_add(op->arena, &neighbors, *d);
    else
      has_successor |= !r->is_cut(primary, *d);
  }
  if (!has_successor) {
    (void)error_set(&x->errors[i], ERR_BadValue, "%s has no secondary outside the region that could take over.",
                    primary->set);
    return;
  }
  freeze(op, &neighbors, CALL_MS / 1000 + STEP_DOWN_SECONDS);
  if (step_down_primary(op, &x->controller, primary, &outcome, &x->errors[i])) {
    x->errors[i].code = 0; // An earlier attempt may have failed.
    set_outcomes_put(x->arena, &x->outcomes, primary->set, outcome);
  }
  freeze(op, &neighbors, 0);
}

struct daemon_list step_down_targets(const struct roster *r, const struct daemon_list *asked) {
  struct daemon_list primaries = {};
  for (size_t i = 0; i < asked->n; i++)
    if (!asked->items[i]->is_router && asked->items[i] == election_primary(r, asked->items[i]->set))
      daemon_list_add(r->arena, &primaries, asked->items[i]);
  return primaries;
}

[[nodiscard]] static bool step_down_region(struct operation *op, const struct controller *c, const char *region,
                                           const struct daemon_list *asked, bson_t *reply, struct error *err) {
  struct arena *a = op->arena;
  struct evacuation x = {
      .controller = *c, .region = region, .primaries = step_down_targets(c->roster, asked), .arena = a};
  if (!x.primaries.n)
    return error_set(err, ERR_BadValue, "Region %s has no primary that responds at the moment.", region);
  x.controller.announce = NULL;
  x.errors = arena_zalloc(a, x.primaries.n * sizeof *x.errors);
  for (size_t i = 0; i < x.primaries.n; i++)
    set_outcomes_put(a, &x.outcomes, x.primaries.items[i]->set, (struct election){});
  op_parallel(op, x.primaries.n, leave_region, &x);
  struct daemon_list done = {};
  const char *failures = NULL;
  for (size_t i = 0; i < x.primaries.n; i++) {
    if (x.errors[i].code) failures = join_sentences(a, failures, x.errors[i].message);
    if (!x.errors[i].code) daemon_list_add(a, &done, x.primaries.items[i]);
  }
  const char *text = arena_printf(a, "%s in region %s stepped down", names_text(a, &done), region);
  if (done.n) region_announce(c, "stepped down", region, text);
  if (failures)
    return error_set(err, ERR_OperationFailed, "%s%s", failures, done.n ? arena_printf(a, " Only %s.", text) : "");
  daemon_list_append(a, &done, "names", reply);
  set_outcomes_append(a, &x.outcomes, text, reply);
  return true;
}

// --- the request ---

bool request_step_down(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                       struct error *err) {
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  struct election outcome = {0};
  if (!what)
    return error_set(err, ERR_BadValue, "The replica set is missing. An example is %s.", target_example_set(c->roster));
  // The primary can be an external member, which is not a target.
  const char *named = target_set_of_role(op->arena, what);
  if (named && !strcmp(what + strlen(named), "-primary")) what = named;
  if (!target_select(c->roster, what, &asked, err)) return false;
  if (target_region(what)) return step_down_region(op, c, target_region(what), &asked, reply, err);
  if (asked.items[0]->is_router)
    return error_set(err, ERR_BadValue, "A router cannot step down. Specify a replica set, such as sh1 or cfg.");
  const char *set = asked.items[0]->set;
  struct roster_daemon *primary = election_primary(c->roster, set);
  if (!primary) return error_set(err, ERR_BadValue, "%s has no primary that responds at the moment.", set);
  if (asked.n == 1 && strcmp(what, set) != 0 && asked.items[0] != primary)
    return error_set(err, ERR_BadValue, "%s is not the primary. The primary is %s.", what, primary->name);
  if (!step_down_has_successor(c->roster, set))
    return error_set(err, ERR_BadValue, "%s has no secondary that could take over.%s", set,
                     roster_set(c->roster, set).n == 1 ? " Start the cluster with --members 3." : "");
  if (!step_down_primary(op, c, primary, &outcome, err)) return false;
  daemon_list_append(op->arena, &(struct daemon_list){&primary, 1}, "names", reply);
  election_append(op->arena, &outcome, arena_printf(op->arena, "%s stepped down", primary->name), reply);
  return true;
}
