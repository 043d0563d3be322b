#include "common/tools/observer/member_command.h"

#include "common/net/remote/realistic.h"
#include "common/tools/calls/attempt_log.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/observer/launcher_feed.h"

[[nodiscard]] static bool run_environment(struct request *r, bson_t *reply, struct error *err) {
  const bson_t *processes = launcher_there() ? launcher_feed_ask(r->op, NULL, r->body) : NULL;
  r->waited = true;
  BSON_APPEND_BOOL(reply, "realistic", realistic_failures);
  if (processes) bson_copy_to_excluding_noinit(processes, reply, "ok", NULL);
  return op_check(r->op, err);
}

[[nodiscard]] static bool run_attempts(struct request *r, bson_t *reply, struct error *err) {
  attempt_log_reply(r, reply);
  return true;
}

const struct command observed_member_commands[] = {
    {"_shardletEnvironment", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_environment,
     "Reports the states of the daemons of this member's launcher."},
    {"_shardletAttempts", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_attempts,
     "Returns the applications' latest commands to shardlet watch."},
    {0},
};
