// Each member that a suite starts is a separate cluster. The member that receives replSetInitiate presents itself as the
// only member of the set, so drivers ignore the others, and all clients of the set see the same data.
#include "mongos/testing/stand_in.h"

#include <string.h>

#include "common/bson/doc.h"
#include "mongos/testing/internal.h"
#include "proto/reply.h"

bool stand_in_describe(struct router *rt, const char *primary_field, bson_t *reply) {
  const struct testing *t = rt->testing;
  if (t->set_name == NULL) return false;
  BCON_APPEND(reply, primary_field, BCON_BOOL(t->member_host != NULL), "secondary", BCON_BOOL(false));
  if (t->member_host == NULL) return BSON_APPEND_BOOL(reply, "isreplicaset", true);
  BCON_APPEND(reply, "setName", BCON_UTF8(t->set_name), "setVersion", BCON_INT32(1), "hosts", "[",
              BCON_UTF8(t->member_host), "]", "primary", BCON_UTF8(t->member_host), "me", BCON_UTF8(t->member_host));
  return true;
}

// Clients must find the member under the name that its configuration has.
static void initiate(struct router *rt, const bson_t *body) {
  const char *port = strrchr(rt->host_port, ':'), *own = NULL;
  bson_t config, members, member;
  bson_iter_t it;
  if (rt->testing->member_host != NULL) return;
  if (doc_doc(body, "replSetInitiate", &config) && doc_doc(&config, "members", &members)) {
    for (bson_iter_init(&it, &members); own == NULL && bson_iter_next(&it);) {
      iter_doc(&member, &it);
      const char *host = doc_str(&member, "host", ""), *colon = strrchr(host, ':');
      if (colon != NULL && strcmp(colon, port) == 0) own = arena_strdup(rt->arena, host);
    }
  }
  rt->testing->member_host = own != NULL ? own : arena_printf(rt->arena, "127.0.0.1%s", port);
  topology_bump(&rt->topology);
}

bool stand_in_answer(struct router *rt, const struct message *m, bson_t *reply) {
  const struct testing *t = rt->testing;
  bson_iter_t first;
  if (t->set_name == NULL || !bson_iter_init(&first, &m->body) || !bson_iter_next(&first)) return false;
  const char *name = bson_iter_key(&first);
  if (strcmp(name, "replSetInitiate") == 0) {
    initiate(rt, &m->body);
  } else if (strcmp(name, "replSetGetStatus") == 0 && t->member_host != NULL) {
    BCON_APPEND(reply, "set", BCON_UTF8(t->set_name), "myState", BCON_INT32(1), "members", "[", "{", "_id",
                BCON_INT32(0), "name", BCON_UTF8(t->member_host), "health", BCON_DOUBLE(1), "state", BCON_INT32(1),
                "stateStr", "PRIMARY", "self", BCON_BOOL(true), "}", "]");
  } else if (strcmp(name, "shutdown") != 0) { // a signal follows it, and the records are saved then
    return false;
  }
  reply_ok(reply);
  return true;
}
