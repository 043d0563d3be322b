// Writes a GameDayReport. All names and texts remain plain text in each format. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_FORMATS_H
#define SHARDLET_CLI_WATCH_REPORT_FORMATS_H

#include "common/base/buf.h"
#include "deploy/cli/watch/report/calls.h"
#include "deploy/cli/watch/report/wording.h"

enum { MARKDOWN_MAX_BYTES = 60000 }; // A comment on GitHub has at most 65,536 characters.

void game_day_text(struct arena *a, const bson_t *report, struct buf *out); // for the terminal
void game_day_markdown(struct arena *a, const bson_t *report, struct buf *out);
void game_day_junit(struct arena *a, const bson_t *report, struct buf *out);
// `series` has an element for each of the report's applications.
void game_day_html(struct arena *a, const bson_t *report, const struct call_series *series, struct buf *out);

#endif
