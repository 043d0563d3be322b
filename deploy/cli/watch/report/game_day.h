// Records a run of `shardlet watch`, runs the user's command meanwhile, and publishes the report.
#ifndef SHARDLET_CLI_WATCH_REPORT_GAME_DAY_H
#define SHARDLET_CLI_WATCH_REPORT_GAME_DAY_H

#include "deploy/cli/test/child.h"
#include "deploy/cli/test/test_settings.h"
#include "deploy/cli/watch/report/report.h"
#include "deploy/cli/watch/writer/writer.h"

struct game_day {
  const struct command_line *line;
  struct report_settings settings;
  struct limits limits;
  const bson_t *earlier;     // the report of --compare, or NULL
  bool is_wanted;            // the command line has a command, --report, --limit or --compare
  struct run_record *record; // NULL until the owner begins to record
  bool may_start;            // the owner sets it when the command may start
  struct calls *calls;
  struct child child;
  bool has_started, is_interrupted;
};

// Checks the command, the limits and the files. Returns 0, or prints the error and returns the exit code.
[[nodiscard]] int game_day_prepare(struct game_day *g, const struct command_line *line);
// Measures the calls until the command has ended, or until an interruption if there is none. The feed must be open.
void game_day_run(struct operation *op, struct game_day *g, struct feed *f);
// Passes a signal on to the command, or kills the command at the second call. Does not yield.
void game_day_interrupt(struct game_day *g, int signal);
// Prints the report and writes its files. `writes` is NULL without a writer. Returns the exit code.
int game_day_publish(struct game_day *g, const struct output *out, const struct writer_result *writes);

#endif
