// shardletFault on a member of a shard or of a plain replica set.
#ifndef SHARDLET_SHARDD_FAULT_COMMAND_H
#define SHARDLET_SHARDD_FAULT_COMMAND_H

#include "common/service/requests/command.h"

extern const struct command shardd_fault_commands[];

#endif
