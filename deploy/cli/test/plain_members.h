// Prepares the members of a plain replica set for chaos and the report. They read their settings from a file at each
// start, so that a revived member serves no request without them.
#ifndef SHARDLET_LAUNCHER_PLAIN_MEMBERS_H
#define SHARDLET_LAUNCHER_PLAIN_MEMBERS_H

#include <sys/types.h>

#include "common/base/error.h"

// The run's directory inside the data directory. That can also hold the user's files, so the name must be unusual.
#define RUN_FOLDER "shardlet-test-run"

#define CRASH_ADVICE "A correct program may see an error here, so look for a crash or a hang."

// Replaces the run's directory with one that contains only the shardletConfigure command.
[[nodiscard]] bool plain_members_write_settings(struct arena *a, const char *run, const bson_t *configure,
                                                struct error *err);
// Names that directory and its settings in the environment, for the members that this process starts.
void plain_members_use_settings(struct arena *a, const char *run);
// Returns true if the chaos kind `crashes` has killed this process. `status` is the result of waitpid().
bool plain_member_crashed(const char *run, pid_t pid, int status);

#endif
