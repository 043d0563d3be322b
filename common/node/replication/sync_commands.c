// The commands that a member sends during its initial sync to copy this member's data (repl/members/initial_sync.h).
#include "common/node/internal.h"

[[nodiscard]] static bool begin_run(struct request *r, bson_t *reply, struct error *err) {
  return repl_copy_begin(r->op, request_node(r)->repl, r->body, reply, err);
}

[[nodiscard]] static bool read_run(struct request *r, bson_t *reply, struct error *err) {
  return repl_copy_read(r->op, request_node(r)->repl, r->body, reply, err);
}

[[nodiscard]] static bool end_run(struct request *r, bson_t *reply, struct error *err) {
  return repl_copy_end(r->op, request_node(r)->repl, r->body, reply, err);
}

const struct command node_sync_commands[] = {
    {"_initialSyncBegin", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, begin_run,
     "Starts a copy of this member's data."},
    {"_initialSyncRead", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, read_run,
     "Returns a part of a data file."},
    {"_initialSyncEnd", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, end_run,
     "Ends a copy of this member's data."},
    {0},
};
