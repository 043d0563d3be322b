// Receives the events of a launcher directly, so that `watch` learns of a fault and of its time even if no router
// responds. No function yields or blocks.
#ifndef SHARDLET_CLI_WATCH_LAUNCHER_EVENTS_H
#define SHARDLET_CLI_WATCH_LAUNCHER_EVENTS_H

#include "common/base/buf.h"
#include "deploy/cli/command_line.h"

struct launcher_events {
  const char *folder; // NULL if the command line selects no launcher
  int fd;             // -1 without a connection
  struct buf unread;  // the beginning of a line
};

void launcher_events_init(struct launcher_events *l, const struct command_line *line);
// Calls on_event() for each event that has arrived. Connects if necessary, because the launcher can be restarted.
void launcher_events_read(struct launcher_events *l, void (*on_event)(void *ctx, const bson_t *event), void *ctx);
void launcher_events_close(struct launcher_events *l);

#endif
