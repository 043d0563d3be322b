// Terminates the processes that a user's command has left behind.
#ifndef SHARDLET_LAUNCHER_LEFTOVERS_H
#define SHARDLET_LAUNCHER_LEFTOVERS_H

// Sends SIGTERM to the descendants of the calling process, and SIGKILL two seconds later. The caller must be a subreaper.
// Blocks until they have ended, but gives up on a process that may not be signaled, such as one started with sudo.
//
// With `spares_daemons`, a child keeps running if it or one of its descendants is a daemon. That is a launcher, a router,
// a member, or any program that has detached itself with setsid().
void leftovers_terminate(bool spares_daemons);

#endif
