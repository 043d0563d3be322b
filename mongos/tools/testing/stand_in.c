// Each member that a suite starts is a separate cluster. The member that receives replSetInitiate presents itself as the
// only member of the set, so drivers ignore the others, and all clients of the set see the same data.
#include "mongos/tools/testing/stand_in.h"

#include <stdlib.h>
#include <string.h>

#include "common/auth/auth.h"
#include "common/bson/doc.h"
#include "common/service/requests/request.h"
#include "mongos/tools/testing/internal.h"
#include "proto/reply.h"

struct role {
  const char *set;  // NULL if the router appears as a router
  const char *host; // NULL before replSetInitiate
  char address[sizeof "127.0.0.1:65535"];
};

// The set of the setting `replSet` is always initiated. It ignores the hosts of a set-up script, which are often the
// names of containers.
static void find_role(const struct router *rt, struct role *role) {
  const struct testing *t = rt->testing;
  role->set = t->set_name;
  role->host = t->member_host;
  if (t->tracker->settings.repl_set[0] == '\0' || getenv(STAND_IN_VARIABLE) != NULL) return;
  (void)snprintf(role->address, sizeof role->address, "127.0.0.1%s", strrchr(rt->host_port, ':'));
  role->set = t->tracker->settings.repl_set;
  role->host = role->address;
}

bool stand_in_describe(struct router *rt, const char *primary_field, bson_t *reply) {
  struct role role;
  find_role(rt, &role);
  if (role.set == NULL) return false;
  BCON_APPEND(reply, BCON_UTF8(primary_field), BCON_BOOL(role.host != NULL), "secondary", BCON_BOOL(false));
  if (role.host == NULL) return BSON_APPEND_BOOL(reply, "isreplicaset", true);
  BCON_APPEND(reply, "setName", BCON_UTF8(role.set), "setVersion", BCON_INT32(1), "hosts", "[", BCON_UTF8(role.host),
              "]", "primary", BCON_UTF8(role.host), "me", BCON_UTF8(role.host));
  return true;
}

void stand_in_append_status(const struct router *rt, bson_t *reply) {
  struct role role;
  find_role(rt, &role);
  if (role.set == NULL) return;
  BCON_APPEND(reply, "storageEngine", "{", "name", "wiredTiger", "storedIn", "sqlite", "supportsCommittedReads",
              BCON_BOOL(true), "persistent", BCON_BOOL(true), "readOnly", BCON_BOOL(false), "}");
}

// Clients must find the member under the name that its configuration has.
static void initiate(struct router *rt, const bson_t *body) {
  const char *port = strrchr(rt->host_port, ':'), *own = NULL;
  bson_t config, members;
  bson_iter_t it;
  if (doc_doc(body, "replSetInitiate", &config) && doc_doc(&config, "members", &members)) {
    for (bson_iter_init(&it, &members); own == NULL && bson_iter_next(&it);) {
      const bson_t *member = ITER_DOC(&it);
      const char *host = doc_str(member, "host", ""), *colon = strrchr(host, ':');
      if (colon != NULL && strcmp(colon, port) == 0) own = arena_strdup(rt->arena, host);
    }
  }
  rt->testing->member_host = own != NULL ? own : arena_printf(rt->arena, "127.0.0.1%s", port);
  topology_bump(&rt->topology);
}

static bool is_answered(const struct router *rt, const struct role *role, const char *name) {
  if (strcmp(name, "replSetInitiate") == 0 || strcmp(name, "replSetReconfig") == 0) return true;
  if (strcmp(name, "replSetGetStatus") == 0 || strcmp(name, "replSetGetConfig") == 0) return role->host != NULL;
  // A signal follows the shutdown of a suite's own server, and the records are saved then.
  return rt->testing->set_name != NULL && strcmp(name, "shutdown") == 0;
}

// Requires the same privileges as a member does. The router's dispatcher does not know most of these commands.
[[nodiscard]] static bool authorize(struct router *rt, struct operation *op, struct connection *c,
                                    const struct message *m, struct error *err) {
  struct request r = {.op = op, .daemon = rt, .conn = c};
  if (!request_parse(&r, m, NULL, err)) return false;
  r.command = &(struct command){.name = r.name, .definition = command_definition_of(r.name)};
  r.guard = auth_guard(rt->auth);
  request_hide_secrets(&r);
  return r.guard->admit(&r, err);
}

bool stand_in_answer(struct router *rt, struct operation *op, struct connection *c, const struct message *m,
                     bson_t *reply) {
  struct role role;
  bson_iter_t first;
  find_role(rt, &role);
  if (role.set == NULL || !doc_first(&m->body, &first)) return false;
  const char *name = bson_iter_key(&first);
  if (!is_answered(rt, &role, name)) return false;
  role.set = arena_strdup(op->arena, role.set); // the settings may change during the authorization
  struct error err = {0};
  if (!authorize(rt, op, c, m, &err)) {
    reply_error(reply, &err);
    return true;
  }
  if (strcmp(name, "replSetInitiate") == 0) {
    if (role.host == NULL) initiate(rt, &m->body);
  } else if (strcmp(name, "replSetGetStatus") == 0) {
    BCON_APPEND(reply, "set", BCON_UTF8(role.set), "myState", BCON_INT32(1), "members", "[", "{", "_id", BCON_INT32(0),
                "name", BCON_UTF8(role.host), "health", BCON_DOUBLE(1), "state", BCON_INT32(1), "stateStr", "PRIMARY",
                "self", BCON_BOOL(true), "}", "]");
  } else if (strcmp(name, "replSetGetConfig") == 0) {
    BCON_APPEND(reply, "config", "{", "_id", BCON_UTF8(role.set), "version", BCON_INT32(1), "members", "[", "{", "_id",
                BCON_INT32(0), "host", BCON_UTF8(role.host), "}", "]", "}");
  }
  reply_ok(reply);
  return true;
}
