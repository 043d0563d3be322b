// See builtin_roles.h.
#include "common/auth/builtin_roles.h"

#include <string.h>

#define READ                                                                                                           \
  "changeStream collStats dbHash dbStats find killCursors listCollections listIndexes listSearchIndexes "              \
  "planCacheRead "
#define INDEXES "createIndex createSearchIndexes dropIndex dropSearchIndex "
#define COLLECTIONS "convertToCapped createCollection dropCollection "
#define WRITE                                                                                                          \
  READ INDEXES COLLECTIONS "insert remove update renameCollectionSameDB updateSearchIndex "                            \
                           "cleanupStructuredEncryptionData compactStructuredEncryptionData "
#define ADMINISTER                                                                                                     \
  INDEXES COLLECTIONS                                                                                                  \
      "analyze bypassDocumentValidation collMod collStats compact configureQueryAnalyzer dbStats dropDatabase "        \
      "enableProfiler listCollections listIndexes listSearchIndexes updateSearchIndex planCacheIndexFilter "           \
      "planCacheRead planCacheWrite reIndex renameCollectionSameDB storageDetails validate "
#define USERS                                                                                                          \
  "changeCustomData changePassword createRole createUser dropRole dropUser grantRole revokeRole "                      \
  "setAuthenticationRestriction viewRole viewUser "
#define SHARD                                                                                                          \
  "analyzeShardKey enableSharding moveCollection refineCollectionShardKey reshardCollection unshardCollection "
#define REPLICA_SET_STATE "local.replset.election local.replset.minvalid "

enum { MOST_GRANTS = 9 };

// The lists are separated by spaces. In a resource, '@' stands for the role's database.
static const struct builtin {
  const char *name;
  bool everywhere;
  const char *includes; // other roles
  struct {
    const char *resources, *actions;
  } grants[MOST_GRANTS];
} roles[] = {
    {"read", true, "", {{"@. @.system.js", READ}}},
    {"readWrite", true, "", {{"@. @.system.js", WRITE}}},
    {"dbAdmin", true, "", {{"@.", ADMINISTER}, {"@.system.profile", READ COLLECTIONS}}},
    {"userAdmin", true, "", {{"@.", USERS}}},
    {"dbOwner", true, "readWrite dbAdmin userAdmin"},
    {"enableSharding", true, "", {{"@.", SHARD}}},
    {"readAnyDatabase", false, "", {{". .system.js", READ}, {"cluster", "listDatabases"}}},
    {"readWriteAnyDatabase", false, "", {{". .system.js", WRITE}, {"cluster", "listDatabases"}}},
    {"dbAdminAnyDatabase",
     false,
     "",
     {{".", ADMINISTER}, {".system.profile", READ COLLECTIONS}, {"cluster", "listDatabases applyOps"}}},
    {"userAdminAnyDatabase",
     false,
     "",
     {{". config. local.", USERS},
      {".", "listCachedAndActiveUsers"},
      {"cluster", "authSchemaUpgrade invalidateUserCache listDatabases viewUser"},
      {"admin.system.users admin.system.roles", READ INDEXES},
      {".system.users admin.system.version admin.system.backup_users", READ}}},
    {"clusterMonitor",
     false,
     "",
     {{"cluster", "allCollectionStats connPoolStats getCmdLineOpts getDefaultRWConcern getLog getParameter getShardMap "
                  "hostInfo inprog listClusterCatalog listDatabases listSampledQueries listSessions listShards netstat "
                  "operationMetrics queryStatsRead queryStatsReadTransformed replSetGetConfig replSetGetStatus "
                  "serverStatus shardedDataDistribution shardingState top useUUID"},
      {"config. config.system.js local. local.system.js", READ},
      {". config. local. config.system.sessions", "collStats dbStats getDatabaseVersion getShardVersion indexStats"},
      {REPLICA_SET_STATE "local.system.replset .system.profile", "find"}}},
    {"clusterManager",
     false,
     "",
     {{"cluster",
       "addShard appendOplogNote applicationMessage checkMetadataConsistency cleanupOrphaned flushRouterConfig "
       "getChangeStreamState getClusterParameter getDefaultRWConcern listSessions listShards querySettings removeShard "
       "replSetConfigure replSetGetConfig replSetGetStatus replSetStateChange resync runTenantMigration "
       "setChangeStreamState setClusterParameter setDefaultRWConcern setFeatureCompatibilityVersion "
       "transitionFromDedicatedConfigServer transitionToDedicatedConfigServer"},
      {". config. local.", SHARD "clearJumboFlag configureQueryAnalyzer moveChunk splitChunk splitVector"},
      {REPLICA_SET_STATE "config. local.", "insert remove update"},
      {"config. config.system.js local.system.replset local.system.healthlog", READ},
      {"anyResource", "dbCheck"}}},
    {"hostManager",
     false,
     "",
     {{"cluster",
       "applicationMessage auditConfigure compact connPoolSync dropConnections flushRouterConfig fsync "
       "invalidateUserCache killAnyCursor killAnySession killop logRotate oidcListKeys oidcRefreshKeys oidReset "
       "replSetResizeOplog resync rotateCertificates setParameter shutdown touch trafficRecord unlock"},
      {".", "killCursors"}}},
    {"clusterAdmin",
     false,
     "clusterMonitor clusterManager hostManager",
     {{".", "dropDatabase"}, {"anyResource", "exportCollection importCollection"}}},
    {"backup",
     false,
     "",
     {{"cluster",
       "appendOplogNote getParameter listDatabases readBackupFile serverStatus setUserWriteBlockMode useUUID"},
      {"anyResource", "collStats listCollections listIndexes listSearchIndexes"},
      {REPLICA_SET_STATE ". config. local. .system.js .system.users .system.profile admin.system.backup_users "
                         "admin.system.roles admin.system.version",
       "find"},
      {"config.settings", "find insert update"}}},
    {"restore",
     false,
     "",
     {{"cluster", "applyOps bypassWriteBlockingMode forceUUID getParameter setUserWriteBlockMode useUUID"},
      {REPLICA_SET_STATE
       ". config. local. local.system.replset .system.js .system.users admin.system.backup_users admin.system.version",
       COLLECTIONS "bypassDocumentValidation collMod createIndex createSearchIndexes insert updateSearchIndex"},
      {"anyResource", "listCollections"},
      {".", USERS},
      {"admin.tempusers admin.temproles admin.system.version", "find"},
      {".system.users", "find remove update"},
      {"admin.system.roles", "createIndex"},
      {".system.views", "dropCollection"}}},
    {"directShardOperations", false, "", {{"cluster", "issueDirectShardOperations"}}},
    {"root",
     false,
     "clusterAdmin userAdminAnyDatabase dbAdminAnyDatabase readWriteAnyDatabase backup restore directShardOperations",
     {{"cluster", "bypassDefaultMaxTimeMS useTenant"},
      {"anyResource", "validate"},
      {"config.system.preimages", "find remove"},
      {"config.system.change_collection", "find insert remove update"}}},
    {"__system", false, "", {{"anyResource", "anyAction"}}},
    {0},
};

static const struct builtin *find_role(const char *id) {
  if (id_is_of(id, EXTERNAL_DB)) return NULL;
  for (const struct builtin *r = roles; r->name; r++)
    if (!strcmp(r->name, id_name(id))) return r->everywhere || id_is_of(id, "admin") ? r : NULL;
  return NULL;
}

bool builtin_role_exists(const char *id) {
  return find_role(id) != NULL;
}

void builtin_role_grant(struct arena *a, const char *id, struct privileges *to) {
  const struct builtin *r = find_role(id);
  const char *db = resource_database(a, id);
  if (!r) return;
  if (!strcmp(id, "admin.enableSharding")) db = RESOURCE_DATABASES; // no collection of admin can be sharded
  char *rest = arena_strdup(a, r->includes), *word;
  while ((word = strtok_r(rest, " ", &rest))) builtin_role_grant(a, arena_printf(a, "%s%s", db, word), to);
  for (size_t i = 0; i < MOST_GRANTS && r->grants[i].resources; i++) {
    for (rest = arena_strdup(a, r->grants[i].resources); (word = strtok_r(rest, " ", &rest));)
      privileges_grant(to, *word == '@' ? arena_printf(a, "%s%s", db, word + 2) : word, r->grants[i].actions);
  }
}

void builtin_roles_of(const char *db, struct names *out) {
  for (const struct builtin *r = roles; r->name; r++) {
    const char *id = arena_printf(out->arena, "%s.%s", db, r->name);
    if (builtin_role_exists(id)) names_add(out, id);
  }
}
