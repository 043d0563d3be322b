// Repeats the command of `shardlet test --errors` until each of its operations has failed once.
//
// The daemons select the operations (common/tools/tracker/failed_operations.h), and the hooks see their errors escape.
// Both append to the journal that this search follows. An operation counts as tried only once its error has reached the
// application. The search ends after 20 runs with errors, or after a run that has failed no operation.
#ifndef SHARDLET_LAUNCHER_ERRORS_SEARCH_H
#define SHARDLET_LAUNCHER_ERRORS_SEARCH_H

#include "deploy/cli/test/test_cluster.h"
#include "deploy/cli/test/test_settings.h"

struct error_search;

// `configure` is the daemons' command for the user's options. `baseline` may be NULL.
struct error_search *error_search_new(struct arena *a, const bson_t *configure, const struct baseline *baseline);
// Runs the command once, prints the progress, and returns the command's exit code. The first run has no errors. The
// cluster must be new, must have been started with ERRORS_VARIABLE, and must have the hooks in the directory `run`.
int error_search_run(struct error_search *s, const char *const *argv, const struct test_cluster *cluster,
                     const char *run);
bool error_search_continues(const struct error_search *s); // Returns whether another run is worthwhile.
bool error_search_is_broken(const struct error_search *s); // Returns whether a run has lacked its files.
bool error_search_saw_operation(const struct error_search *s);
bool error_search_saw_hook(const struct error_search *s); // Returns whether an operation has come through a hook.
int error_search_runs(const struct error_search *s);
// Returns the report of the first run, with the unhandled errors and with the field `errors`.
const bson_t *error_search_report(const struct error_search *s, const bson_t *first);

#endif
