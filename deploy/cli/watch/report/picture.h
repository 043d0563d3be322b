// Draws the applications' completed calls and their durations as HTML, under bands for the faults.
#ifndef SHARDLET_CLI_WATCH_REPORT_PICTURE_H
#define SHARDLET_CLI_WATCH_REPORT_PICTURE_H

#include "common/base/buf.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/watch/report/calls.h"

struct picture_panel {
  const char *name;
  const struct call_series *series;
};

extern const char picture_style[];

// Each band links to the element "incident-N". Does not yield.
void picture_add(struct arena *a, const bson_t *report, const struct picture_panel *panels, size_t n, struct buf *out);

#endif
