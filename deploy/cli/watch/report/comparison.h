// The option --compare. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_COMPARISON_H
#define SHARDLET_CLI_WATCH_REPORT_COMPARISON_H

#include "deploy/cli/command_line.h"

// Sets *earlier to the report that --compare names, in the command line's arena, or to NULL without that option. Fails with
// BadValue.
[[nodiscard]] bool comparison_read(const struct command_line *line, const bson_t **earlier, struct error *err);
// Returns a view of the earlier incident with these words, or NULL. If the words were repeated, `occurrence` selects one of
// them from 0, or else the last.
const bson_t *comparison_incident(struct arena *a, const bson_t *earlier, const char *words, size_t occurrence);
// Appends an application's figures from a document with `applications` as the field `before`, if it has them.
void comparison_append(const bson_t *earlier, const char *app, bson_t *to);

#endif
