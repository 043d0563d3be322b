// The settings of shardletConfigure and shardletLabel. Each daemon distributes them in its own way. No function here
// yields.
#ifndef SHARDLET_WORKLOAD_TESTING_SETTINGS_H
#define SHARDLET_WORKLOAD_TESTING_SETTINGS_H

#include "common/base/map.h"
#include "common/service/requests/command.h"
#include "common/workload/test_run.h"

// The cluster's settings, as shardletConfigure and shardletLabel stored them. Any yield may replace them, so a caller
// must not keep the pointers across a yield.
struct testing_settings {
  int64_t version; // increases with every change; 0 if nothing was ever configured
  bool shard_all, record, strict;
  int64_t seed;
  unsigned reject;           // one bit for each enum finding_kind
  const bson_t *shard_keys;  // an array of {pattern, key}; the key `false` leaves a collection unsharded
  const bson_t *test_files;  // an array of patterns; empty for the default patterns
  const bson_t *chaos;       // an array of the names of the fault kinds; empty if chaos is off
  const char *label;         // "" if there is none
  const char *repl_set;      // the replica set as whose primary the router presents itself, or ""
  struct map *spares;        // the set of the tokens that sparing.h describes
  struct map *found_aliases; // a cache of the searches in `spares` (sparing.c)
  enum survey survey;
  int64_t crash_at;    // the position of the crash among the distinct operations, from 1 on; 0 if the seed selects it
  bool crash_in_tests; // the position counts the operations of the test files instead of the others
};

struct tracker;

// Replaces the settings in force with those of a document. An absent field gets its default.
void testing_settings_apply(struct tracker *t, const bson_t *doc);
// Returns whether the setting `chaos` contains this name, for example "lost-replies".
bool testing_chaos_includes(const struct testing_settings *s, const char *kind);
// Appends the settings that a shardletConfigure command changes. Fails with TypeMismatch or BadValue.
[[nodiscard]] bool testing_settings_parse(struct arena *a, const bson_t *command, bson_t *changes, struct error *err);
// Does the same for shardletLabel.
[[nodiscard]] bool testing_label_parse(const struct request *r, bson_t *changes, struct error *err);
// Appends the fields of the reply to shardletConfigure.
void testing_settings_append(struct arena *a, const struct testing_settings *s, bson_t *reply);

#endif
