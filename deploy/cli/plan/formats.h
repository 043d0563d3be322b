// Writes a plan in each format. Names and values come from the input, and they remain plain text in all formats.
#ifndef SHARDLET_LAUNCHER_PLAN_FORMATS_H
#define SHARDLET_LAUNCHER_PLAN_FORMATS_H

#include <stdio.h>

#include "common/base/buf.h"
#include "deploy/cli/plan/plan.h"

void plan_format_terminal(const struct plan *p, struct buf *out); // shortens long lists
void plan_format_summary(const struct plan *p, struct buf *out);  // the end of the report in the terminal
void remedy_format_terminal(struct arena *a, const struct remedy *r, struct buf *out);

// A full report can have hundreds of megabytes, so these functions move `out` to the file after each collection.
// The end of the report remains in `out`.
void plan_format_markdown(const struct plan *p, struct buf *out, FILE *file);
void plan_format_json(const struct plan *p, struct buf *out, FILE *file);
void plan_format_html(const struct plan *p, struct buf *out, FILE *file);

// Writes the text and clears it. The owner of the file checks ferror().
static inline void move_to_file(struct buf *text, FILE *file) {
  (void)fwrite(buf_str(text), 1, text->len, file);
  buf_clear(text);
}

#endif
