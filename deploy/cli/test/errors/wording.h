// Puts the result of --errors into words.
#ifndef SHARDLET_LAUNCHER_ERRORS_WORDING_H
#define SHARDLET_LAUNCHER_ERRORS_WORDING_H

#include "common/base/buf.h"
#include "deploy/cli/test/reading.h"

// Appends the fields with which the report describes an operation of the journal.
void append_failed_operation(struct arena *a, const bson_t *entry, bson_t *out);
// Returns a text such as "findAndModify on shop.jobs, at src/jobs.js:7" for those fields.
const char *failed_operation_text(struct arena *a, const bson_t *operation);
// Sets the report's summary of the runs and adds its notes, if the report has the field `errors`.
void read_errors(struct report *r, struct sentences *notes);
// Writes the findings of the kind `unhandled-error`, those notes and the summary for the terminal.
void format_errors(const struct report *r, struct buf *out);

#endif
