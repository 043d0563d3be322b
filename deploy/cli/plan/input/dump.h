// Reads the output of mongodump, mongoexport and Compass. A dump is read in two steps, so that the definitions of all
// collections are known before the first document arrives.
#ifndef SHARDLET_LAUNCHER_PLAN_DUMP_H
#define SHARDLET_LAUNCHER_PLAN_DUMP_H

#include "deploy/cli/plan/input/files.h"

enum dump_format { DUMP_BSON, DUMP_EXPORT, DUMP_ARCHIVE };

struct dump_collection {
  const char *db, *name;
  bool db_is_guess;       // the input does not name the database, so `db` is the name of the file's directory
  bool name_is_guess;     // the documents come from a pipe
  const bson_t *metadata; // {options, indexes}; NULL if the input has none
  const char *path;       // of its file
  void *user;             // belongs to the caller
};

struct dump_file {
  enum dump_format format;
  size_t first, n; // the collections whose documents it has
};

struct dump {
  struct arena *arena;
  struct files *files;
  struct progress *progress;
  const char *path;
  struct dump_collection *collections;
  size_t n, cap;
  struct map *by_path;    // path -> struct dump_file
  bool has_inner_bundles; // the bundles below the path belong to the dump
  int64_t parallel;       // the number of collections whose documents can be interleaved
  struct input *pipe;     // stays open between the steps if the input cannot be read twice
};

struct dump_reader {
  bool (*wants)(void *ctx, const struct dump_collection *c);
  // Receives a well-formed document, whose strings may be invalid UTF-8. The bytes are valid only during the call.
  void (*document)(void *ctx, struct dump_collection *c, const uint8_t *data, size_t len);
  void (*end)(void *ctx, struct dump_collection *c); // may be NULL
  void *ctx;
};

// Lists the collections of a directory, a bundle, a file or "-", and records the files that it skips. The list may be
// empty. The arena of `files` owns the result. Returns NULL on failure.
[[nodiscard]] struct dump *dump_open(struct files *files, const char *path, struct progress *progress,
                                     struct error *err);
// Reads the documents of the collections that the reader wants. It may be called again unless d->pipe was set. An error
// about damage names the file and the offset.
[[nodiscard]] bool dump_read(struct dump *d, const struct dump_reader *reader, struct error *err);

bool dump_is_view(const struct dump_collection *c);
bool dump_is_time_series(const struct dump_collection *c);
bool dump_is_profile(const struct dump_collection *c);
// Adds a collection. The result is valid until the next call.
struct dump_collection *dump_add(struct dump *d, const char *db, const char *name);
// Parses the JSON text of a collection's metadata. Returns NULL if it is invalid.
const bson_t *dump_parse_metadata(struct arena *a, const char *text, size_t len);

#endif
