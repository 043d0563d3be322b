// Prints the report and writes its files.
#ifndef SHARDLET_LAUNCHER_PUBLISH_H
#define SHARDLET_LAUNCHER_PUBLISH_H

#include <stdio.h>

#include "common/base/buf.h"
#include "deploy/cli/test/test_settings.h"

enum report_printing {
  PRINT_TEXT,
  PRINT_JSON,
  PRINT_FAILURE, // prints the text on standard error, and only if the report fails the run
};

// Writes a file, and keeps its old contents if the disk is full.
[[nodiscard]] bool publish_file(struct arena *a, const struct output_file *file, const struct buf *text,
                                struct error *err);
// Does the same for a text that is too large for memory. `print` may be called twice, and it can ignore write errors.
typedef void (*print_fn)(const void *ctx, FILE *out);
[[nodiscard]] bool publish_stream(struct arena *a, const struct output_file *file, print_fn print, const void *ctx,
                                  struct error *err);
// Checks before a run that the file of --saveKeys can be updated.
[[nodiscard]] bool publish_check(struct arena *a, const struct report_settings *s, struct error *err);
// Publishes the reply of shardletReport. Returns 1 if it fails the run or a file cannot be written, otherwise 0.
[[nodiscard]] int publish_report(struct arena *a, const bson_t *reply, const struct report_settings *s,
                                 enum report_printing printing);
// Prints only the possible causes of a failed command, on standard error. Prints nothing if there are none.
void publish_causes(struct arena *a, const bson_t *reply, const struct report_settings *s);

#endif
