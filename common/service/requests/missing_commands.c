// See missing_commands.h.
#include "common/service/requests/missing_commands.h"

#include <string.h>

#define CONFIG_SHARDS                                                                                                  \
  "Config shards are not supported, so the config servers are always dedicated. Start a replica set with --shardsvr, " \
  "and add it with sh.addShard()."
#define NEWER "This command was added in MongoDB 8.3, and shardlet implements 8.0. "
#define ANALYSIS "Only a router has this command. To compare shard keys for a replica set, run 'shardlet plan'."
#define SEARCH "Search indexes are not supported without MongoDB Atlas."

// The commands of 8.3 fail with CommandNotFound, as they do on 8.0, because clients detect the version by that code.
static const struct {
  const char *name;
  int32_t code;
  const char *advice;
} known[] = {
    {"listSearchIndexes", ERR_SearchNotEnabled, SEARCH},
    {"createSearchIndexes", ERR_SearchNotEnabled, SEARCH},
    {"updateSearchIndex", ERR_SearchNotEnabled, SEARCH},
    {"dropSearchIndex", ERR_SearchNotEnabled, SEARCH},
    {"analyzeShardKey", ERR_CommandNotFound, ANALYSIS},
    {"configureQueryAnalyzer", ERR_CommandNotFound, ANALYSIS},
    {"transitionFromDedicatedConfigServer", ERR_CommandNotSupported, CONFIG_SHARDS},
    {"transitionToDedicatedConfigServer", ERR_CommandNotSupported, CONFIG_SHARDS},
    {"transitionToShardedCluster", ERR_CommandNotSupported, CONFIG_SHARDS},
    {"startTransitionToDedicatedConfigServer", ERR_CommandNotFound, NEWER CONFIG_SHARDS},
    {"stopTransitionToDedicatedConfigServer", ERR_CommandNotFound, NEWER CONFIG_SHARDS},
    {"getTransitionToDedicatedConfigServerStatus", ERR_CommandNotFound, NEWER CONFIG_SHARDS},
    {"commitTransitionToDedicatedConfigServer", ERR_CommandNotFound, NEWER CONFIG_SHARDS},
    {"startShardDraining", ERR_CommandNotFound, NEWER "Run removeShard to start draining a shard."},
    {"shardDrainingStatus", ERR_CommandNotFound, NEWER "Run removeShard again to see the progress."},
    {"commitShardRemoval", ERR_CommandNotFound, NEWER "Repeat removeShard until its state is 'completed'."},
    {"stopShardDraining", ERR_CommandNotFound,
     NEWER "To cancel removeShard, unset the shard's field 'draining' in config.shards."},
};

bool missing_command(const char *name, bool on_router, struct error *err) {
  for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
    if (!strcmp(name, known[i].name)) return error_set(err, known[i].code, "Cannot run %s. %s", name, known[i].advice);
  }
  return error_set(err, ERR_CommandNotFound, on_router ? "no such cmd: %s" : "no such command: '%s'", name);
}
