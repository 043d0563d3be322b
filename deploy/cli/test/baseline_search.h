// Collects the findings for --saveBaseline. A fault that fails one test can hide the operations of later tests, so the
// command runs again with the known operations spared, until a run adds nothing. README.md describes the stages.
#ifndef SHARDLET_LAUNCHER_BASELINE_SEARCH_H
#define SHARDLET_LAUNCHER_BASELINE_SEARCH_H

#include "deploy/cli/test/test_settings.h"

struct baseline_search;

// `configure` is the router's command for the user's options.
struct baseline_search *baseline_search_new(struct arena *a, const bson_t *configure);
// Announces the next run and returns its command, or returns NULL if the search is over.
const bson_t *baseline_search_next(struct baseline_search *s);
// Adds the result of that run. The report must live as long as the search.
void baseline_search_add(struct baseline_search *s, const bson_t *report, int exit_code);
// Replaces the two functions above if another search has combined its runs into one report.
void baseline_search_adopt(struct baseline_search *s, const bson_t *report, int exit_code, int runs);
const struct baseline *baseline_search_result(const struct baseline_search *s);
// Writes the file and prints the outcome. Returns false if the baseline is incomplete or cannot be written.
[[nodiscard]] bool baseline_search_save(const struct baseline_search *s, const struct output_file *file);

#endif
