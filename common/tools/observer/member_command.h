// The command through which an observer outside the cluster learns about a member's surroundings.
#ifndef SHARDLET_OBSERVER_MEMBER_COMMAND_H
#define SHARDLET_OBSERVER_MEMBER_COMMAND_H

#include "common/service/requests/command.h"

// {_shardletEnvironment: 1} replies with `realistic`, and with `daemons` as in the event `launcher`.
extern const struct command observed_member_commands[];

#endif
