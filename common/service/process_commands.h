// Commands that all daemons implement in the same way because they concern the process, such as ping, buildInfo,
// hostInfo and getLog.
#ifndef SHARDLET_SERVICE_PROCESS_COMMANDS_H
#define SHARDLET_SERVICE_PROCESS_COMMANDS_H

#include "common/base/options.h"
#include "common/service/requests/command.h"
#include "common/net/remote/remote.h"

extern const struct command process_commands[];
extern const struct command monitor_commands[]; // setFeatureCompatibilityVersion planCacheClear

// Appends the reply of getCmdLineOpts. `role` is "shardsvr", "configsvr" or NULL. It is passed separately, because a
// daemon can have its role without the option.
void command_line_append(const struct options *o, const char *role, bson_t *reply);
// Appends the first fields of serverStatus, and serverStatus.mem.
void process_status_append(const char *host, const char *program, int64_t up_ms, bson_t *reply);
// Appends serverStatus.network.
void network_status_append(const struct server *s, bson_t *reply);
// Appends the reply of connPoolStats, which describes the connections to other daemons.
void conn_pool_stats_append(const struct remotes *r, bson_t *reply);
// Appends the reply of getDiagnosticData. `member` is true on a replica set member, and false on a router.
void diagnostic_data_append(struct request *r, struct dispatcher *d, bool member, bson_t *reply);

#endif
