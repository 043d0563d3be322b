// The options that a data directory keeps for its next start, apart from its shape (shape.h).
//
// The file cluster.settings has the format of --config. The TLS options are in the daemons' security.yaml (access.h).
#ifndef SHARDLET_LAUNCHER_STORED_SETTINGS_H
#define SHARDLET_LAUNCHER_STORED_SETTINGS_H

#include "deploy/cli/command_line.h"

#define STORED_SETTINGS_FILE "cluster.settings"

// Adds the stored options that the user has not overridden to `line`, and prints them. With --forgetSettings, it adds
// none, but fails if the cluster would lose TLS without an explicit --tlsMode. Does nothing if `folder` is NULL.
[[nodiscard]] bool stored_settings_restore(struct command_line *line, const char *folder, struct error *err);
// Stores the options in the working directory.
[[nodiscard]] bool stored_settings_write(struct arena *a, const struct options *o, struct error *err);

#endif
