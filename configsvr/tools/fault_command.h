// shardletFault on a config server. A router does not start while the config servers are cut off, so `join` cannot rely
// on one.
#ifndef SHARDLET_CONFIGSVR_FAULT_COMMAND_H
#define SHARDLET_CONFIGSVR_FAULT_COMMAND_H

#include "common/service/requests/command.h"

extern const struct command config_fault_commands[];

#endif
