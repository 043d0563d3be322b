// What each command asks of its user. Internal to common/auth.
#ifndef SHARDLET_AUTH_RULES_H
#define SHARDLET_AUTH_RULES_H

#include "common/auth/rules/check.h"

// The resource that a command is about.
enum scope {
  OPEN, // none, and strangers may ask
  CLUSTER,
  DATABASE,   // that it is sent to
  COLLECTION, // that its first field names in there
  NAMESPACE,  // its first field is "db.collection" or "db"
  SETTINGS,   // config.settings
};

struct rule {
  const char *command;
  enum scope scope;
  const char *actions;           // on that resource; NULL: the one that is named as the command; "": none
  bool (*more)(struct check *c); // what depends on its other fields; may be NULL
  bool first_step;               // the localhost exception may allow it
};

struct map *rules_new(void); // by command; the caller's to map_free(), without the values
const struct rule *rule_of(const struct map *rules, const struct command *command); // NULL: none
bool rule_check(struct check *c, const struct rule *rule);                          // rule may be NULL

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

// pipelines.c
bool check_aggregate(struct check *c);
// Of a view or a sub-pipeline: the stages in spec's `pipeline`, on the collection that spec's field `from` names.
bool check_reading(struct check *c, const bson_t *spec, const char *from);

// own.c: cursors, sessions, operations and lists, of which users have their own
void claim_begin(struct check *c);
void own_session(const struct check *c, const bson_t *lsid); // changes its id in place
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
