// A cluster that lets in only whom it knows, or speaks TLS: what `up` tells the daemons, and the first user.
#ifndef SHARDLET_LAUNCHER_ACCESS_H
#define SHARDLET_LAUNCHER_ACCESS_H

#include "common/net/remote/remote.h"
#include "common/net/security/security.h"
#include "deploy/cli/command_line.h"

#define SECURITY_FILE "security.yaml"

struct access_settings {
  const struct security *security;       // the launcher's own: it is a member like the daemons
  const char *config_file;               // for each daemon; NULL: there is nothing to tell
  const char *root_name, *root_password; // NULL: the first user comes by the localhost exception
  const char *shell_options;             // the options that mongosh needs besides the address
  const char *uri_options;               // "" or "?tls=true"
};

// From security_options and the environment. Writes the daemons' settings into the data folder, and for --auth a key.
// A folder that has had access control keeps it.
[[nodiscard]] bool access_read(struct arena *a, struct options *o, const char *folder, struct access_settings *s,
                               struct error *err);
// Calls root_variables_check() for a command of the launcher. `folder` is NULL for a temporary cluster.
[[nodiscard]] bool access_check_root(struct command_line *line, const char *folder, struct error *err);
bool access_is_declined(const struct command_line *line); // Returns whether the options include --auth=false.
// Returns whether the cluster in this data directory has access control.
bool access_is_controlled(struct arena *a, const char *folder);
// Returns the security_options of the daemons in this data directory, or NULL after an error.
[[nodiscard]] const struct options *access_saved_options(struct arena *a, const char *folder, struct error *err);
// Makes the user root_name on the config servers or the plain set ("name/host,host"), unless a user exists.
[[nodiscard]] bool access_create_root(struct operation *op, struct remotes *r, const char *config,
                                      const struct access_settings *s, struct error *err);

#endif
