// Reads a file of --queries, or the collection system.profile of a dump.
#ifndef SHARDLET_LAUNCHER_PLAN_QUERY_FILE_H
#define SHARDLET_LAUNCHER_PLAN_QUERY_FILE_H

#include "deploy/cli/plan/input/entries.h"
#include "deploy/cli/plan/input/json_records.h"

struct query_file {
  const char *name;
  struct entries entries;
  struct json_skipped lines;
  const char *unusable;     // if the file has no entry of a known format, the reason for files_skip()
  const char *invalid_date; // the result of json_invalid_date() for a rejected line, or NULL
  bool is_empty;
  bool is_cut; // the compressed data ends too early
};

// Reads JSON text or BSON documents. Fails if the file is damaged.
[[nodiscard]] bool query_file_read(struct query_file *f, struct input *s, struct error *err);

#endif
