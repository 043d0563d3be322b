// The table of rules, and what holds for all commands. See rules.h.
#include "common/auth/rules/rules.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"

static bool check_explain(struct check *c);

static const struct rule table[] = {
    {"hello isMaster ping buildInfo listCommands isdbgrid", OPEN, ""},
    {"saslStart saslContinue authenticate logout connectionStatus", OPEN, ""},
    {"whatsmyuri features startSession commitTransaction abortTransaction", CLUSTER, ""},

    // documents
    {"find count distinct", COLLECTION, "find"},
    {"aggregate", DATABASE, "", check_aggregate},
    {"mapReduce mapreduce", COLLECTION, "find", check_map_reduce},
    {"explain", DATABASE, "", check_explain},
    {"insert", COLLECTION, "", check_insert},
    {"update", COLLECTION, "", check_update},
    {"delete", COLLECTION, "remove"},
    {"findAndModify findandmodify", COLLECTION, "find", check_find_and_modify},
    {"bulkWrite", CLUSTER, "", check_bulk_write},

    // collections and databases
    {"create", COLLECTION, "", check_create},
    {"collMod", COLLECTION, "collMod", check_view},
    {"drop", COLLECTION, "dropCollection"},
    {"renameCollection", NAMESPACE, "", check_rename},
    {"createIndexes", COLLECTION, "createIndex"},
    {"dropIndexes", COLLECTION, "dropIndex"},
    {"listIndexes collStats validate convertToCapped compact", COLLECTION},
    {"planCacheClear", COLLECTION, "planCacheWrite"},
    {"dataSize checkShardingIndex", NAMESPACE, "find"},
    {"dropDatabase dbStats dbHash", DATABASE},
    {"profile", DATABASE, "", check_profile},
    {"listCollections", DATABASE, "", check_list_collections},
    {"listDatabases", CLUSTER, "", check_list_databases},

    // what is somebody's own
    {"getMore", CLUSTER, "", check_get_more},
    {"killCursors", CLUSTER, "", check_kill_cursors},
    {"endSessions refreshSessions killSessions", CLUSTER, "", check_sessions},
    {"killAllSessions", CLUSTER, "killAnySession", check_kill_all_sessions},
    {"currentOp", CLUSTER, "", check_current_op},
    {"killOp", CLUSTER, "", check_kill_op},

    // users and roles
    {"createUser createRole", DATABASE, NULL, check_grants, .first_step = true},
    {"grantRolesToUser grantRolesToRole grantPrivilegesToRole", DATABASE, "", check_grants},
    {"revokeRolesFromUser revokeRolesFromRole revokePrivilegesFromRole", DATABASE, "", check_revokes},
    {"updateUser", DATABASE, "", check_update_user},
    {"updateRole", DATABASE, "", check_update_role},
    {"dropUser dropAllUsersFromDatabase", DATABASE, "dropUser"},
    {"dropRole dropAllRolesFromDatabase", DATABASE, "dropRole"},
    {"_mergeAuthzCollections", CLUSTER, "", check_restore_users},
    {"usersInfo", DATABASE, "", check_users_info},
    {"rolesInfo", DATABASE, "", check_roles_info},

    // sharding
    {"addShard", CLUSTER, .first_step = true},
    {"removeShard listShards getShardMap shardingState flushRouterConfig cleanupOrphaned", CLUSTER},
    {"checkMetadataConsistency", CLUSTER},
    {"enableSharding shardCollection", NAMESPACE, "enableSharding"},
    {"split mergeChunks mergeAllChunksOnShard", NAMESPACE, "splitChunk"},
    {"moveChunk moveRange movePrimary changePrimary setAllowMigrations", NAMESPACE, "moveChunk"},
    {"configureCollectionBalancing", NAMESPACE, "moveChunk splitChunk"},
    {"balancerCollectionStatus", NAMESPACE, "enableSharding"},
    {"clearJumboFlag splitVector getShardVersion getDatabaseVersion", NAMESPACE},
    {"refineCollectionShardKey analyzeShardKey configureQueryAnalyzer", NAMESPACE},
    {"reshardCollection abortReshardCollection commitReshardCollection cleanupReshardCollection", NAMESPACE,
     "reshardCollection"},
    {"moveCollection abortMoveCollection", NAMESPACE, "moveCollection"},
    {"unshardCollection abortUnshardCollection untrackUnshardedCollection", NAMESPACE, "unshardCollection"},
    {"addShardToZone removeShardFromZone updateZoneKeyRange", CLUSTER, "", check_zones},
    {"balancerStart balancerStop", SETTINGS, "update"},
    {"balancerStatus", SETTINGS, "find"},

    // replica sets
    {"replSetInitiate replSetReconfig", CLUSTER, "replSetConfigure", .first_step = true},
    {"replSetGetStatus", CLUSTER, .first_step = true},
    {"replSetGetRBID", CLUSTER, "internal"},
    {"replSetGetConfig replSetResizeOplog appendOplogNote", CLUSTER},
    {"replSetStepDown replSetStepUp replSetFreeze replSetSyncFrom replSetMaintenance replSetAbortPrimaryCatchUp",
     CLUSTER, "replSetStateChange"},

    // the process
    {"serverStatus hostInfo getLog getCmdLineOpts connPoolStats top logRotate shutdown invalidateUserCache", CLUSTER},
    {"getParameter setParameter getClusterParameter getDefaultRWConcern setDefaultRWConcern", CLUSTER},
    {"fsync rotateCertificates setClusterParameter setFeatureCompatibilityVersion", CLUSTER},
    {"fsyncUnlock", CLUSTER, "unlock"},
    {"lockInfo", CLUSTER, "serverStatus"},
    {"getDiagnosticData", CLUSTER, "serverStatus replSetGetStatus connPoolStats"},
    {"configureFailPoint", CLUSTER, "setParameter"},
};

struct map *rules_new(void) {
  struct map *rules = map_new();
  for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
    for (const char *name = table[i].commands; *name; name += strspn(name, " ")) {
      size_t len = strcspn(name, " ");
      (void)map_put(rules, name, len, (void *)&table[i]);
      name += len;
    }
  }
  return rules;
}

// A shard's internal command may be named as a router's. Fail points are hidden, but applications' tests set them.
const struct rule *rule_of(const struct map *rules, const struct command *command) {
  if (command->flags & CMD_INTERNAL && strcmp(command->name, "configureFailPoint") != 0) return NULL;
  return map_gets(rules, command->name);
}

// Handlers trust these. A command with a version is not even held to its known fields, and shardCollection passes on
// what it does not know.
static bool is_internal_field(const char *name) {
  static const char *const names[] = {"shardVersion",
                                      "databaseVersion",
                                      "$audit",
                                      "$client",
                                      "$configTime",
                                      "$topologyTime",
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
  bson_iter_t it;
  bson_t lsid, let;
  if (!fields_differ(c, c->body)) return false;
  if (doc_doc(c->body, "let", &let) && doc_has(&let, "USER_ROLES"))
    return refuse(c, "nobody chooses their $$USER_ROLES");
  for (bson_iter_init(&it, c->body); bson_iter_next(&it);)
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
  case COLLECTION: return collection_resource(c, c->r->db, name_in(c, c->body, command_name(c->body), NULL));
  case NAMESPACE: return namespace_resource(c, name_in(c, c->body, command_name(c->body), NULL));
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

// As much as the command itself takes.
static bool check_explain(struct check *c) {
  bson_t command;
  iter_doc(&command, &c->r->first);
  const struct rule *rule = map_gets(c->rules, command_name(&command));
  if (!rule || !rule->actions ||
      (rule->scope != COLLECTION && rule->more != check_aggregate && rule->more != check_bulk_write))
    return error_set(c->err, rule ? ERR_IllegalOperation : ERR_CommandNotFound, "Cannot explain cmd: %s",
                     command_name(&command));
  struct check inner = *c;
  inner.body = &command;
  return rule_check(&inner, rule);
}
