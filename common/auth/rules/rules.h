// The privileges that each command requires. This header is internal to common/auth.
#ifndef SHARDLET_AUTH_RULES_H
#define SHARDLET_AUTH_RULES_H

#include "common/auth/rules/check.h"

// The resource on which a command acts.
enum scope {
  OPEN, // no resource; unauthenticated clients may run the command
  CLUSTER,
  DATABASE,   // the database to which the command is sent
  COLLECTION, // the collection that the first field names in that database
  NAMESPACE,  // the "db.collection" or "db" that the first field names
  SETTINGS,   // config.settings
};

struct rule {
  const char *command;
  enum scope scope;
  const char *actions; // the actions required on that resource; NULL = the action with the command's name; "" = none
  bool (*more)(struct check *c); // checks privileges that depend on other fields; may be NULL
  bool first_step;               // the localhost exception may allow the command
};

// Returns the rules by command name. The caller frees the map with map_free(), but not its values.
struct map *rules_new(void);
// Returns NULL if the command has no rule.
const struct rule *rule_of(const struct map *rules, const struct command *command);
bool rule_check(struct check *c, const struct rule *rule); // `rule` may be NULL.

// documents.c
bool check_insert(struct check *c);
bool check_update(struct check *c);
bool check_find_and_modify(struct check *c);
bool check_bulk_write(struct check *c);
bool check_map_reduce(struct check *c);
bool check_file_md5(struct check *c);
bool check_create(struct check *c);
bool check_view(struct check *c);
bool check_rename(struct check *c);
bool check_profile(struct check *c);
bool check_zones(struct check *c);
bool check_fault(struct check *c);

// pipelines.c
bool check_aggregate(struct check *c);
// Checks the stages in spec.pipeline of a view or sub-pipeline. `from` is the field of `spec` that names the
// collection.
bool check_reading(struct check *c, const bson_t *spec, const char *from);

// own.c: commands on cursors, sessions, operations and lists, which users may run on the objects that they own
void claim_begin(struct check *c);
void own_session(const struct check *c, const bson_t *lsid); // Modifies the session id in place.
const bson_t *own_sessions_filter(struct check *c, const char *path);
const bson_t *own_operations_filter(struct check *c);
bool check_get_more(struct check *c);
bool check_kill_cursors(struct check *c);
bool check_sessions(struct check *c);
bool check_kill_all_sessions(struct check *c);
bool check_current_op(struct check *c);
bool check_kill_op(struct check *c);
bool check_list_databases(struct check *c);
bool check_list_collections(struct check *c);

// users.c
bool check_grants(struct check *c);
bool check_revokes(struct check *c);
bool check_update_user(struct check *c);
bool check_update_role(struct check *c);
bool check_restore_users(struct check *c);
bool check_users_info(struct check *c);
bool check_roles_info(struct check *c);

#endif
