// Implements the commands that send a request to the launcher of a running cluster.
#ifndef SHARDLET_LAUNCHER_ASK_H
#define SHARDLET_LAUNCHER_ASK_H

#include "deploy/cli/locate.h"

// Sends a request to the control socket in `folder` (control.h), and waits for the reply. Sets *reply, and returns the
// reply's JSON text. Returns NULL if the request fails or if a caught signal interrupts it.
[[nodiscard]] const char *launcher_request(struct arena *a, const char *folder, const bson_t *request,
                                           const bson_t **reply, struct error *err);
// Prints a reply's text, or its JSON with --json.
void reply_print(const struct command_line *line, const bson_t *reply);
// Sends a request to the selected launcher and prints the reply. Returns the exit code.
int launcher_request_print(const struct command_line *line, const bson_t *request);

// Each command returns its exit code. `name` is the name of the command.
int ask_status(const char *name, struct command_line *line);
int ask_down(const char *name, struct command_line *line);
int ask_logs(const char *name, struct command_line *line);

#endif
