// Commands that every daemon answers alike, because they are about the process: ping, buildInfo, hostInfo, getLog...
#ifndef SHARDLET_SERVICE_PROCESS_COMMANDS_H
#define SHARDLET_SERVICE_PROCESS_COMMANDS_H

#include "common/base/options.h"
#include "common/service/requests/command.h"
#include "common/net/remote/remote.h"

extern const struct command process_commands[];
extern const struct command monitor_commands[]; // setFeatureCompatibilityVersion planCacheClear

// getCmdLineOpts. role: "shardsvr" or "configsvr", which need no option here; NULL = neither.
void command_line_append(const struct options *o, const char *role, bson_t *reply);
// The first fields of serverStatus, and serverStatus.mem.
void process_status_append(const char *host, const char *program, int64_t up_ms, bson_t *reply);
// serverStatus.network.
void network_status_append(const struct server *s, bson_t *reply);
// connPoolStats: the connections to other daemons.
void conn_pool_stats_append(const struct remotes *r, bson_t *reply);
// getDiagnosticData. member: of a replica set, not a router.
void diagnostic_data_append(struct request *r, struct dispatcher *d, bool member, bson_t *reply);

#endif
