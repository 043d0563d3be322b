// The launcher's control socket: the Unix socket control.sock in the data directory. Each request and each reply is one
// JSON object on one line. The section "Control socket" of deploy/docs/reference/json.md specifies them.
//
// The daemons work in the data directory and have SHARDLET_CONTROL=control.sock in their environment. A daemon that has
// this variable accepts faults (common/service/faults/faults.h), and a router offers the actions in its live view. The
// permissions of the directory decide who can connect to the socket.
#ifndef SHARDLET_LAUNCHER_CONTROL_H
#define SHARDLET_LAUNCHER_CONTROL_H

#include "deploy/cli/cluster/fleet.h"

// Creates the socket in the working directory. If the file system has no sockets, prints a warning and continues.
void control_listen(struct fleet *f);
void control_close(struct fleet *f);
// Sends a line to all clients that watch.
void control_tell(struct fleet *f, const char *line);

#endif
