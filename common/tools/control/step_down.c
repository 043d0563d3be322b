// The command `step-down`.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"

enum { STEP_DOWN_SECONDS = 15, CALL_MS = 20000, VOTE_MS = 5000, POLL_MS = 20 };

bool step_down_has_successor(const struct roster *r, const char *set) {
  struct daemon_list members = roster_set(r, set);
  for (size_t i = 0; i < members.n; i++)
    if (daemon_is(members.items[i], DAEMON_SECONDARY) && !members.items[i]->member.passive &&
        !members.items[i]->retired)
      return true;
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
