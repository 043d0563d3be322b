// The launcher's control socket: the Unix socket control.sock in the data directory. Each request and each reply is one
// JSON object on one line. A request that fails gets {"ok": false, "text": "the reason"}.
//
//   {"do": "kill", "what": "sh1-primary"}
//   {"ok": true, "text": "sh1-1 was killed", "names": ["sh1-1"]}
//
// `what` is a daemon ("sh1-1", "mongos"), a replica set ("sh1") or a role ("sh1-primary", "sh1-secondary").
//
// "status"        replies with {uri, port, data, pid, up, members: [{name, set, host, pid, state}]}; see leaders.h.
// "kill", "pause", "cut", "revive", "continue", "join"
//                 act on `what`. The last three apply to all daemons if `what` is missing. With "wait": true, the reply
//                 comes when the set has a primary again, and has `leads` and `afterMs`.
// "delay", "lag"  take `what` and `duration`, which is a number of milliseconds or a text such as "5s".
// "hold"          takes `what` ("migration", "commit" or "resharding") and `step`. Without `what`, it reports the hold.
//                 With "wait": true, the reply comes when an operation is held. It has the fields of shardletHold.
// "release"       ends the hold. With "next": true, it advances the held operation to its next step instead.
// "add-shard"     replies with `shard` and `names` when the new shard is part of the cluster.
// "remove-shard"  drains the shard `what`, and replies with `state` and `remaining` as removeShard does. Repeat it until
//                 the state is "completed", or use "wait": true.
// "report", "reset", "expire", "label"
//                 run the router's testing commands; see testing/router_requests.h. "label" takes `name`.
// "down"          stops the cluster.
// "watch"         makes the launcher send each event (events.h) as a line:
//                 {"at": milliseconds since 1970, "event": "leads", "name": "sh1-2", "set": "sh1", "text": "..."}
//
// The daemons work in the data directory and have SHARDLET_CONTROL=control.sock in their environment. A daemon that has
// this variable accepts faults (common/service/faults/faults.h), and a router offers the actions in its live view. The
// permissions of the directory decide who can connect to the socket.
#ifndef SHARDLET_LAUNCHER_CONTROL_H
#define SHARDLET_LAUNCHER_CONTROL_H

#include "deploy/launcher/fleet.h"

// Creates the socket in the working directory. If the file system has no sockets, prints a warning and continues.
void control_listen(struct fleet *f);
void control_close(struct fleet *f);
// Sends a line to all clients that watch.
void control_tell(struct fleet *f, const char *line);

#endif
