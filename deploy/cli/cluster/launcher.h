// The launcher is the parent process of a cluster's daemons. It starts them, serves the control socket and stops them.
#ifndef SHARDLET_LAUNCHER_LAUNCHER_H
#define SHARDLET_LAUNCHER_LAUNCHER_H

#include "deploy/cli/test/test_settings.h"

struct launch {
  struct options *options;
  const bson_t *configure;              // the shardletConfigure command, or NULL
  const struct report_settings *report; // for the report when the cluster stops, or NULL
  // If this is not -1, the launcher writes a byte to it when the cluster is ready, and then prints to cluster.log.
  int ready_fd;
  bool long_periods; // see struct settings
  bool serves_page;  // a plain set gets the live view (set_page.h)
};

// Runs a cluster in this process until it is stopped. Changes the working directory. Returns the exit code.
int launcher_run(struct arena *a, const struct launch *launch);

int launcher_up(const char *name, struct command_line *line);   // shardlet up
int launcher_demo(const char *name, struct command_line *line); // shardlet demo

#endif
