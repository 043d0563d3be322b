// The option --limit. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_LIMITS_H
#define SHARDLET_CLI_WATCH_REPORT_LIMITS_H

#include "deploy/cli/command_line.h"
#include "deploy/cli/watch/report/calls.h"

enum limit_name { LIMIT_FAILED, LIMIT_IN_DOUBT, LIMIT_WAIT, LIMIT_SILENCE, LIMIT_NAMES };

struct limit {
  const char *app;  // NULL for every application, and "" for the clients without an appName
  const char *text; // as typed, such as "wait=12s"
  enum limit_name name;
  int64_t value; // a number of calls, or milliseconds
};

struct limits {
  struct limit *all;
  size_t n, capacity;
};

// Reads every --limit into the command line's arena. Fails with BadValue.
[[nodiscard]] bool limits_read(const struct command_line *line, struct limits *limits, struct error *err);
bool limit_applies(const struct limit *l, const char *app);
bool limit_is_exceeded(const struct limit *l, const struct application_figures *f);
// Returns the kind of call with the longest silence, which the limit `silence` judges. That is CALL_ANY only for an
// application without reads, writes and events.
enum call_kind longest_silence(const struct application_figures *f);

#endif
