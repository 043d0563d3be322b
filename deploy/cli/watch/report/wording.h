// The table and the sentences of a GameDayReport, which all formats share. They are plain text, and contain names that clients
// have chosen. The results are in the given arena, and no function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_WORDING_H
#define SHARDLET_CLI_WATCH_REPORT_WORDING_H

#include "common/base/arena.h"
#include "common/bson/doc_array.h"

enum column {
  COLUMN_FAULT,
  COLUMN_APP,
  COLUMN_CALLS,
  COLUMN_FAILED,
  COLUMN_RETRIED,
  COLUMN_LONGEST,
  COLUMN_SILENT,
  COLUMN_BEFORE,
  COLUMN_REMARKS,
  COLUMNS
};
extern const char *const column_names[COLUMNS];

// One application in an incident, outside the incidents or in the whole run. A time without applications has one line.
struct table_line {
  const char *cells[COLUMNS];
  const bson_t *part, *figures; // the incident, `outside` or the report, and the application's entry or NULL
  size_t number;                // of the incident from 1, or 0
  bool is_first;                // among the lines of its part
  bool is_total, exceeds;
};

struct table {
  struct table_line *lines;
  size_t n, capacity;
  bool has_before;
  const char *legend;
};

struct table table_of(struct arena *a, const bson_t *report);
static inline bool table_shows(const struct table *t, enum column c) {
  return c != COLUMN_BEFORE || t->has_before;
}
static inline bool column_is_numeric(enum column c) {
  return c >= COLUMN_CALLS && c <= COLUMN_BEFORE;
}

const char *game_day_verdict(const bson_t *report);
bool verdict_is_ok(const bson_t *report);
const char *run_summary(struct arena *a,
                        const bson_t *report);                // the date, the mode, the limits and the writer's result
const char *incident_title(const bson_t *incident);           // its command, or else its fault
const char *span_length(struct arena *a, const bson_t *span); // of a document with `ms`, and optionally `ended`
const char *figures_text(struct arena *a, const bson_t *figures, bool is_incomplete);
const char *gap_text(struct arena *a, const bson_t *gap);
extern const char method_text[];

// A heading that may be NULL, and the items of its list.
struct story_section {
  const char *heading;
  const char **items; // ends with NULL; none begins with a client's text
};
enum { STORY_SECTIONS = 4 };
// Tells an incident or `outside`. A section can be empty.
void story_of(struct arena *a, const bson_t *part, struct story_section sections[STORY_SECTIONS]);

#endif
