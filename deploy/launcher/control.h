// The launcher's control: a unix socket, control.sock in the data folder. One JSON object a line, answered by one.
//
//   {"do": "kill", "what": "sh1-primary"}
//   {"ok": true, "text": "sh1-1 was killed", "names": ["sh1-1"]}
//
// do: "status"; "kill", "pause", "continue", "cut" (off the network), "join", "revive"; "down"; "watch".
// what: a daemon ("sh1-1", "mongos"), a whole set ("sh1"), or "sh1-primary", "sh1-secondary". "revive", "continue" and
// "join" without it: all that need it.
// "wait": true   answers when it is known who leads afterwards: {..., "leads": "sh1-2", "afterMs": 1830}
//
// A refusal is {"ok": false, "text": "why"}. status: {"ok": true, "uri", "port", "data", "pid", "up", "members":
// [{"name", "set", "host", "pid", "state"}]}; the states are in leaders.h. After "watch" each event (events.h) is a
// line of its own:
// {"at": ms since 1970, "event": "leads", "name": "sh1-2", "set": "sh1", "text": "sh1-2 leads after 1.8 s"}
//
// "report", "reset", "expire" and "label" (with "name") run the router's testing commands; see testing/router_requests.h.
//
// Daemons work in the data folder and have SHARDLET_CONTROL=control.sock in their environment: a router that finds it
// there can offer these actions. Who may write to the socket is up to the folder: the user who started the cluster.
#ifndef SHARDLET_LAUNCHER_CONTROL_H
#define SHARDLET_LAUNCHER_CONTROL_H

#include "deploy/launcher/fleet.h"

void control_listen(
    struct fleet *f); // in the working directory. Without it (some mounts have no sockets) a cluster runs as well
void control_close(struct fleet *f);
void control_tell(struct fleet *f, const char *line); // to all that watch

#endif
