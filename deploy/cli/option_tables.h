// Declares the options of all commands. A test checks deploy/docs/reference/cli.md against them.
#ifndef SHARDLET_LAUNCHER_OPTION_TABLES_H
#define SHARDLET_LAUNCHER_OPTION_TABLES_H

#include "common/base/options.h"

#define DEFAULT_FOLDER "shardlet-data"
enum { DEFAULT_PORT = 27017, MAX_SHARDS = 99, MAX_MEMBERS = 7, MAX_ROUTERS = 16 };

// The options that one section of --help lists. A command takes an array of groups that ends with NULL.
struct option_group {
  const char *title;
  const struct option *options;
  bool layered; // the options may also come from the configuration file and from the environment
};

extern const struct option_group cluster_group, up_group, test_group, rules_group, report_group, security_group;
extern const struct option_group plan_group, candidates_group, plan_report_group;
extern const struct option_group link_group, close_group, clean_group, timer_group, delay_group, hold_group,
    release_group;
extern const struct option_group selection_group, router_group, fetch_group, logs_group, config_group, help_group;

// The environment variables that set options. A list's values are separated by semicolons or newlines.
struct option_variable {
  const char *option, *variable;
};
extern const struct option_variable option_variables[]; // ends with option == NULL

const struct option *option_find(const struct option_group *const *groups, const char *name); // NULL if there is none

#endif
