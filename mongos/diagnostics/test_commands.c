// What a router has with --setParameter enableTestCommands=1 only.
#include "common/service/requests/fail_command.h"
#include "mongos/router.h"

static bool configure_fail_point(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  if (!rt->test_commands) return error_set(err, ERR_CommandNotFound, "no such command: '%s'", r->name);
  return fail_command_configure(&rt->fail_command, r, reply, err);
}

const struct command router_test_commands[] = {
    {"configureFailPoint", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, configure_fail_point,
     "lets commands fail (tests only)"},
    {NULL, NULL, 0, NULL, NULL},
};
