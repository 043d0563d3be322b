// Reports events of the cluster to the terminal, as text or JSON, and to the clients that watch the control socket.
#ifndef SHARDLET_LAUNCHER_EVENTS_H
#define SHARDLET_LAUNCHER_EVENTS_H

#include "deploy/cli/cluster/fleet.h"

// The event for the progress of a starting member, and the beginning of its line on standard error. The npm package
// recognizes that beginning.
#define PROGRESS_EVENT "starting"
#define PROGRESS_PREFIX "Still starting: "

// `what` is one of the events of ClusterEvent in deploy/npm/formats.d.ts.
void event_say(struct fleet *f, const char *what, const struct member *about, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
// Reports an event about a whole region. Its name is "region:NAME", and its set is empty.
void event_say_of_region(struct fleet *f, const char *what, const char *region, const char *text);

#endif
