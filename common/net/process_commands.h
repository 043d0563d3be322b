// Commands that every daemon answers alike, because they are about the process: ping, buildInfo, hostInfo, getLog...
#ifndef SHARDLET_NET_PROCESS_COMMANDS_H
#define SHARDLET_NET_PROCESS_COMMANDS_H

#include "common/net/command.h"
#include "common/net/remote.h"

extern const struct command process_commands[];
extern const struct command monitor_commands[]; // getClusterParameter planCacheClear

// serverStatus.network.
void network_status_append(const struct server *s, bson_t *reply);
// connPoolStats: the connections to other daemons.
void conn_pool_stats_append(const struct remotes *r, bson_t *reply);
// getDiagnosticData: what serverStatus says, and below the process's role what this other command does.
void diagnostic_data_append(struct request *r, struct dispatcher *d, const char *role, const char *command,
                            bson_t *reply);

#endif
