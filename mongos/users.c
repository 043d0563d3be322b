// See users.h.
#include "mongos/users.h"

#include <string.h>

#include "common/auth/names.h"
#include "common/bson/doc.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/remote/control.h"
#include "common/service/requests/rejection.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_call.h"

enum { QUESTION_MS = 15000 };

[[nodiscard]] static bool check_write_concern(const struct request *r, struct error *err) {
  bson_t concern;
  if (!doc_doc(r->sent, "writeConcern", &concern)) return true;
  const char *mode = doc_str(&concern, "w", NULL);
  if (mode ? !strcmp(mode, "majority") : doc_i64(&concern, "w", 1) <= 1) return true;
  rejections_note(r->op, REJECTION_USER_WRITE_CONCERN);
  return error_set(err, ERR_InvalidOptions, "User management write commands may only use w:1 or w:'majority', got: %s",
                   doc_text(r->op->arena, &concern));
}

[[nodiscard]] static bool run_on_config(struct request *r, bson_t *reply, struct error *err) {
  static const char *const own[] = {"writeConcern", "lsid", NULL};
  struct router *rt = router_of(r);
  bool writes = r->command->flags & CMD_WRITE;
  bson_t *body = arena_bson(r->op->arena);
  const bson_t *answer;
  if (writes && !check_write_concern(r, err)) return false;
  forward_fields(body, r->sent, own);
  if (writes) append_majority_concern(body, r);
  COORDINATED_WORK(r->op, call_is_for_client(r->op) ? "user management command" : NULL);
  if (!config_call(r->op, rt, r->db, body, !writes, &answer, err)) return false;
  if (writes) auth_users_changed(rt->auth);
  note_operation_time(r, answer);
  forward_reply(reply, answer);
  return true;
}

const struct command router_user_commands[] = {
#define MANAGEMENT_COMMAND(name, flags, run, help) {name, NULL, flags, run_on_config, help},
#include "common/auth/management_commands.def"
#undef MANAGEMENT_COMMAND
    {0},
};

// --- for access control ---

struct config_poll {
  struct arena *arena;
  struct remote_command command;
  const char **hosts;
  size_t n, replies;
  const bson_t *newest;
  uint64_t newest_time;
};

static void poll_config_server(struct operation *op, size_t i, void *ctx) {
  struct config_poll *p = ctx;
  const bson_t *reply;
  struct error ignored;
  uint64_t time = 0;
  if (!remote_call(op, control_remotes(op->loop), p->hosts[i], &p->command, &reply, &ignored)) return;
  (void)doc_timestamp(reply, "operationTime", &time);
  if (!p->newest || time > p->newest_time) {
    p->newest = doc_copy(p->arena, reply);
    p->newest_time = time;
  }
  if (2 * ++p->replies > p->n && p->n > 1) op_end_siblings(op);
}

// A user must be able to log in to repair a cut between this router and the config servers. A member behind a cut may
// still have a dropped user. The newest reply of a majority therefore counts.
[[nodiscard]] static bool call_across_cuts(struct operation *op, struct router *rt, const bson_t *body,
                                           const bson_t **reply, struct error *err) {
  enum { MEMBER_MS = 1500 };
  struct config_poll p = {.arena = op->arena, .command = {.db = "admin", .body = body, .timeout_ms = MEMBER_MS}};
  const char *name;
  if (!replica_set_parse(op->arena, replica_set_string(rt->config), &name, &p.hosts, &p.n, err)) return false;
  op_parallel(op, p.n, poll_config_server, &p);
  *reply = p.newest;
  return 2 * p.replies > p.n;
}

// Reads the user from a secondary if necessary, so that clients can log in during an election.
[[nodiscard]] static bool find_user(struct operation *op, void *daemon, const char *id, const bson_t **user,
                                    struct error *err) {
  struct router *rt = daemon;
  bson_t *body = arena_bson(op->arena), *name = arena_bson(op->arena), users, one;
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = QUESTION_MS, .movable = true};
  const bson_t *reply;
  const char *host;
  *user = NULL;
  if (*id == '.' || !*id_name(id) || strlen(id) > 2 * LONGEST_NAME) return true;
  id_append(id, "user", name);
  BCON_APPEND(body, "usersInfo", BCON_DOCUMENT(name), "showCredentials", BCON_BOOL(true), "showCustomData",
              BCON_BOOL(false), "showPrivileges", BCON_BOOL(true), "showAuthenticationRestrictions", BCON_BOOL(true),
              "$readPreference", "{", "mode", "primaryPreferred", "}");
  if (!(op->control && call_across_cuts(op, rt, body, &reply, err)) &&
      !replica_set_call(op, rt->config, READ_PRIMARY_PREFERRED, NULL, true, &cmd, &reply, &host, err)) {
    call_error_for_client(err, NULL);
    return false;
  }
  if (doc_doc(reply, "users", &users) && doc_doc(&users, "0", &one)) *user = doc_copy(op->arena, &one);
  return true;
}

[[nodiscard]] static bool knows_anybody(struct operation *op, void *daemon, bool *any, struct error *err) {
  static const char *const collections[] = {"system.users", "system.roles"};
  *any = false;
  for (size_t i = 0; i < 2 && !*any; i++) {
    const bson_t *reply;
    bson_t *body =
        ARENA_BCON(op->arena, "count", BCON_UTF8(collections[i]), "readConcern", "{", "level", "majority", "}");
    if (!config_call(op, daemon, "admin", body, true, &reply, err)) return false;
    *any = doc_i64(reply, "n", 1) != 0;
  }
  return true;
}

struct auth *router_auth_new(struct router *rt) {
  struct auth_hooks hooks = {.daemon = rt,
                             .routes = true,
                             .clock = &rt->clock,
                             .find_user = find_user,
                             .knows_anybody = knows_anybody,
                             .cursor_claim = cursor_claim,
                             .fault_controls_process = rt->hooks->fault_controls_process};
  return auth_new(rt->loop, &hooks, &rt->parameters);
}
