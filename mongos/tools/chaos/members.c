#include "mongos/tools/chaos/members.h"

#include "common/bson/doc.h"

enum { CALL_MS = 3000 };

bool members_of(struct arena *a, const struct replica_set *set, struct member_list *out, struct error *err) {
  const char *name, **hosts;
  if (!replica_set_parse(a, replica_set_string(set), &name, &hosts, &out->n, err)) return false;
  out->items = arena_zalloc(a, out->n * sizeof *out->items);
  for (size_t i = 0; i < out->n; i++) out->items[i].host = hosts[i];
  return true;
}

struct broadcast {
  struct router *rt;
  struct arena *arena;
  const struct member_list *members;
  const bson_t *command;
};

static void call_one(struct operation *op, size_t i, void *ctx) {
  const struct broadcast *b = ctx;
  struct set_member *m = &b->members->items[i];
  struct remote_command command = {.db = "admin", .body = b->command, .timeout_ms = CALL_MS};
  const bson_t *reply;
  m->reply = remote_call(op, b->rt->remotes, m->host, &command, &reply, &m->error) ? doc_copy(b->arena, reply) : NULL;
  m->error.extra = NULL; // it belongs to this branch's arena
}

void members_call(struct operation *op, struct router *rt, const struct member_list *members, const bson_t *command) {
  if (members->n) op_parallel(op, members->n, call_one, &(struct broadcast){rt, op->arena, members, command});
}
