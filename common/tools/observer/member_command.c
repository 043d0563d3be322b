#include "common/tools/observer/member_command.h"

#include "common/net/remote/realistic.h"
#include "common/tools/control/launcher_client.h"
#include "common/tools/observer/fault_fields.h"

enum { LAUNCHER_MS = 4000 };

static bool run_environment(struct request *r, bson_t *reply, struct error *err) {
  const bson_t *status = launcher_there() ? launcher_ask(r->op, "{\"do\":\"status\"}", LAUNCHER_MS) : NULL;
  r->waited = true;
  BSON_APPEND_BOOL(reply, "realistic", realistic_failures);
  launcher_rows_append(r->op->arena, status, reply);
  return op_check(r->op, err);
}

const struct command observed_member_commands[] = {
    {"_shardletEnvironment", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_environment,
     "Reports the states of the daemons of this member's launcher."},
    {0},
};
