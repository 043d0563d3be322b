#include "mongos/chaos/members.h"

#include <string.h>

#include "common/bson/doc.h"

enum { CALL_MS = 3000 };

static bool add_set(struct arena *a, struct replica_set *set, const char *set_name, struct member_list *list,
                    struct error *err) {
  const char *name, **hosts;
  size_t n;
  if (!replica_set_parse(a, replica_set_string(set), &name, &hosts, &n, err)) return false;
  struct set_member *items = arena_zalloc(a, (list->n + n) * sizeof *items);
  if (list->n) memcpy(items, list->items, list->n * sizeof *items);
  list->items = items;
  for (size_t i = 0; i < n; i++)
    items[list->n++] = (struct set_member){.set = set, .set_name = set_name, .host = hosts[i]};
  return true;
}

bool members_list(struct operation *op, struct router *rt, bool with_config, struct member_list *out,
                  struct error *err) {
  struct shard_type *shards;
  size_t n;
  *out = (struct member_list){0};
  if (!shard_registry_all(op, rt->shards, true, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    struct replica_set *set = shard_registry_at(rt->shards, shards[i].host, err);
    if (!set || !add_set(op->arena, set, shards[i].name, out, err)) return false;
  }
  return !with_config || add_set(op->arena, rt->config, replica_set_name(rt->config), out, err);
}

// Returns the field of hello that a member must have set if `target` is a role in its set, or NULL.
static const char *role_field(const struct set_member *m, const char *target) {
  size_t n = strlen(m->set_name);
  if (strncmp(target, m->set_name, n) != 0) return NULL;
  return !strcmp(target + n, "-primary") ? "isWritablePrimary" : !strcmp(target + n, "-secondary") ? "secondary" : NULL;
}

static bool keep_role(struct operation *op, struct router *rt, const char *target, struct member_list *list,
                      struct error *err) {
  bson_t *hello = arena_bson(op->arena);
  BSON_APPEND_INT32(hello, "hello", 1);
  members_call(op, rt, list, hello);
  for (struct set_member *m = list->items; m < list->items + list->n; m++) {
    if (!m->reply || !doc_bool(m->reply, role_field(m, target), false)) continue;
    *list = (struct member_list){m, 1};
    return true;
  }
  return error_set(err, ERR_BadValue, "No member is %s at the moment.", target);
}

bool members_select(struct operation *op, struct router *rt, const char *target, struct member_list *out,
                    struct error *err) {
  struct member_list all;
  if (!members_list(op, rt, true, &all, err)) return false;
  *out = (struct member_list){.items = all.items};
  for (size_t i = 0; i < all.n; i++)
    if (!strcmp(target, all.items[i].set_name) || !strcmp(target, all.items[i].host))
      out->items[out->n++] = all.items[i];
  if (out->n) return true;
  for (size_t i = 0; i < all.n; i++)
    if (role_field(&all.items[i], target)) out->items[out->n++] = all.items[i];
  if (out->n) return keep_role(op, rt, target, out, err);
  return error_set(err, ERR_BadValue,
                   "There is no '%s'. Specify a replica set (sh1), a role (sh1-primary, sh1-secondary) or a member's "
                   "host:port.",
                   target);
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

bool members_succeeded(const struct member_list *members, struct error *err) {
  bool any = false;
  for (size_t i = 0; i < members->n; i++) any |= members->items[i].reply != NULL;
  for (const struct set_member *m = members->items; m < members->items + members->n; m++) {
    if (m->reply || (any && m->error.code != ERR_CommandNotFound && m->error.code != ERR_Unauthorized)) continue;
    return error_set(err, m->error.code, "%s (%s): %s", m->set_name, m->host, m->error.message);
  }
  return true;
}
