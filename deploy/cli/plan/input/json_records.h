// Finds the JSON documents in a text stream, which may have one on each line, indented ones, or an array of them. This
// code only matches brackets. libbson parses each document.
#ifndef SHARDLET_LAUNCHER_PLAN_JSON_RECORDS_H
#define SHARDLET_LAUNCHER_PLAN_JSON_RECORDS_H

#include "deploy/cli/plan/input/input.h"

enum {
  JSON_MAX_BYTES = 32 << 20, // of the text of one document
  JSON_MAX_VALUES = 3000000, // in one document; an array element of 2 bytes of text can have 13 bytes in BSON
  JSON_MAX_DEPTH = 100,      // libbson's limit
};

// Calls fn for each document of an export. Fails with the offset and the line if the text contains anything else.
[[nodiscard]] bool json_read_export(struct input *s, void (*fn)(void *ctx, const bson_t *doc), void *ctx,
                                    struct error *err);

struct json_skipped {
  int64_t other_lines, old_log_lines, incomplete, not_utf8, beyond_limits;
};

struct log_reader {
  void (*entry)(void *ctx, const bson_t *entry);         // receives the result of log_line_convert()
  void (*text)(void *ctx, const char *text, size_t len); // receives any other document, followed by a zero byte
  void *ctx;
};

// Passes each document to the reader. Ignores the text around a document, and counts the lines that it skips. The
// caller must check the stream with input_ok() afterwards.
void json_scan_log(struct input *s, const struct log_reader *reader, struct json_skipped *skipped);
// Returns whether a document's text starts like a line of a server's log.
bool json_is_log_line(const char *text);

#endif
