// Looks up the privileges that a command requires, and makes the checks that apply to all commands. See rules.h.
#include "common/auth/rules/rules.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/service/requests/oplog_operation.h"

static bool check_explain(struct check *c);
static bool check_apply_ops(struct check *c);

static const struct rule table[] = {
#define NEEDS(...) __VA_ARGS__
#define COMMAND(name, needs, ...) {name, needs},
#include "common/service/requests/commands.def"
#undef COMMAND
#undef NEEDS
};

struct map *rules_new(void) {
  struct map *rules = map_new();
  for (size_t i = 0; i < sizeof table / sizeof *table; i++) (void)map_puts(rules, table[i].command, (void *)&table[i]);
  return rules;
}

// A shard's internal command can have the same name as a public command of the router, whose rule must not apply to it.
const struct rule *rule_of(const struct map *rules, const struct command *command) {
  if (command->flags & CMD_INTERNAL && !command_is(command, TRAIT_FOR_TESTS)) return NULL;
  return map_gets(rules, command->name);
}

// Returns true for a field that only daemons may send, because handlers trust these fields. For example, a command with
// a version is not checked for unknown fields, and shardCollection forwards the fields that it does not know.
static bool is_internal_field(const char *name) {
  static const char *const names[] = {"shardVersion",
                                      "databaseVersion",
                                      "$audit",
                                      "$client",
                                      "$configTime",
                                      "$topologyTime",
                                      "$replData",
                                      "fromMongos",
                                      "fromRouter",
                                      "needsMerge",
                                      "forClient",
                                      "unsplittable",
                                      "clientOperationKey",
                                      "mayBypassWriteBlocking"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (!strcmp(name, names[i])) return true;
  return !strncmp(name, "$_", 2);
}

static bool check_envelope(struct check *c) {
  bson_t lsid, let;
  if (!fields_differ(c, c->body)) return false;
  if (doc_doc(c->body, "let", &let) && doc_has(&let, "USER_ROLES"))
    return refuse(c, "nobody chooses their $$USER_ROLES");
  for (bson_iter_t it = doc_iter(c->body); bson_iter_next(&it);)
    if (is_internal_field(bson_iter_key(&it)) && !need_membership(c, bson_iter_key(&it))) return false;
  if (strcmp(doc_str(c->body, "$db", c->r->db), c->r->db) != 0)
    return error_set(c->err, ERR_InvalidNamespace, "$db names another database than %s", c->r->db);
  if (!doc_doc(c->body, "lsid", &lsid)) return true;
  own_session(c, &lsid);
  if (c->body == c->r->body) {
    (void)doc_doc(c->body, "lsid", &c->r->lsid_doc);
    (void)doc_uuid(&lsid, "id", c->r->lsid);
  }
  return true;
}

static const char *resource_of(struct check *c, enum scope scope) {
  switch (scope) {
  case DATABASE: return namespace_resource(c, c->r->db);
  case COLLECTION: return collection_resource(c, c->r->db, name_in(c, c->body, doc_first_key(c->body), NULL));
  case NAMESPACE: return namespace_resource(c, name_in(c, c->body, doc_first_key(c->body), NULL));
  case SETTINGS: return "config.settings";
  default: return RESOURCE_CLUSTER;
  }
}

bool rule_check(struct check *c, const struct rule *rule) {
  if (!rule) return need_membership(c, "this command");
  if (!check_envelope(c) || !(c->resource = resource_of(c, rule->scope))) return false;
  const char *actions = rule->actions ? rule->actions : c->r->command->name;
  return (!*actions || need(c, c->resource, actions)) && (!rule->more || rule->more(c));
}

// Requires the same privileges as the explained command.
static bool check_explain(struct check *c) {
  const bson_t *command = ITER_DOC(&c->r->first);
  const struct rule *rule = map_gets(c->rules, command_definition_of(doc_first_key(command))->name);
  if (!rule || !rule->actions ||
      (rule->scope != COLLECTION && rule->more != check_aggregate && rule->more != check_bulk_write))
    return error_set(c->err, rule ? ERR_IllegalOperation : ERR_CommandNotFound, "Cannot explain cmd: %s",
                     doc_first_key(command));
  struct check inner = *c;
  inner.body = command;
  return rule_check(&inner, rule);
}

// Requires the privileges of every command that the operations stand for.
static bool check_apply_ops(struct check *c) {
  struct oplog_operations operations;
  if (!oplog_operations_parse(c->arena, c->body, &operations, c->err)) return false;
  for (size_t i = 0; i < operations.n; i++) {
    const struct oplog_operation *o = &operations.items[i];
    if (!o->command) continue;
    const struct command command = {.name = doc_first_key(o->command)};
    const struct message without_sequences = {.opcode = OP_MSG};
    struct request request = {.op = c->r->op,
                              .daemon = c->r->daemon,
                              .message = &without_sequences,
                              .command = &command,
                              .body = o->command,
                              .name = command.name,
                              .db = o->db};
    struct check inner = *c;
    inner.r = &request;
    inner.body = o->command;
    if (!rule_check(&inner, map_gets(c->rules, command.name))) return false;
  }
  return true;
}
