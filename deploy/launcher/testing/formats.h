// Writes the report in each format. Names, shapes and labels come from clients, and remain plain text in all formats.
#ifndef SHARDLET_LAUNCHER_FORMATS_H
#define SHARDLET_LAUNCHER_FORMATS_H

#include "common/base/buf.h"
#include "deploy/launcher/testing/report.h"

void format_terminal(const struct report *r, struct buf *out); // shortens long lists
void format_json(const struct report *r, struct buf *out);
void format_junit(const struct report *r, struct buf *out);
void format_markdown(const struct report *r, struct buf *out);
void format_html(const struct report *r, struct buf *out);

// Appends a document as one line of plain JSON, in which dates are ISO 8601 strings.
void json_add_document(struct arena *a, struct buf *out, const bson_t *doc);

#endif
