// Keeps config.changelog below 200 MiB and config.actionlog below 20 MiB by deleting their oldest documents.
#ifndef SHARDLET_CONFIGSVR_TRIM_H
#define SHARDLET_CONFIGSVR_TRIM_H

#include "configsvr/config_server.h"

// Runs periodically on the primary. A failure is only logged.
void trim_logs(struct operation *op, struct config_server *cs);

#endif
