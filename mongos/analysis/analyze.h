// analyzeShardKey estimates how well a key would distribute documents and queries. It reads the documents themselves
// instead of an index.
#ifndef SHARDLET_MONGOS_ANALYSIS_ANALYZE_H
#define SHARDLET_MONGOS_ANALYSIS_ANALYZE_H

#include "common/service/requests/command.h"

extern const struct command router_analysis_commands[]; // analyzeShardKey configureQueryAnalyzer

#endif
