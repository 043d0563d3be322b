// The commands through which an observer outside the cluster learns about a member's surroundings and clients.
#ifndef SHARDLET_OBSERVER_MEMBER_COMMAND_H
#define SHARDLET_OBSERVER_MEMBER_COMMAND_H

#include "common/service/requests/command.h"

// {_shardletEnvironment: 1, run, after} replies with `realistic`, and with the reply of its launcher (launcher_feed.h).
// {_shardletAttempts: 1, log, next, names} reads the log of attempt_log.h.
extern const struct command observed_member_commands[];

#endif
