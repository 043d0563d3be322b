// The profiler of each database: its level, its filter, and the documents of its system.profile.
//
// They are this process's own, and in memory only: profiling writes nothing to the disk or to other members. Nothing
// here yields, and no pointer is kept over a yield.
#ifndef SHARDLET_SERVICE_PROFILER_H
#define SHARDLET_SERVICE_PROFILER_H

#include "common/base/arena.h"
#include "common/base/error.h"

#define PROFILE_COLLECTION "system.profile"

enum { PROFILE_OFF, PROFILE_SLOW, PROFILE_ALL };
enum { PROFILE_BYTES = 1 << 20, PROFILE_MOST_BYTES = 64 << 20 }; // default and maximum size of system.profile

struct profiled { // one database
  int level;
  struct profile_filter *filter; // selects the slow commands in place of slowms and sampleRate; may be NULL
  // The limits of system.profile. If most_bytes is 0, the collection does not exist. If most_count is 0, the number of
  // documents is unlimited.
  int64_t most_bytes, most_count;
  int64_t bytes;
  uint64_t first, end;   // documents are numbered in order of arrival, and those in [first, end) are stored
  struct map *documents; // private to profiler.c
};

struct profiler *profiler_new(void);
void profiler_free(struct profiler *p);
// Returns NULL if nothing was ever set for the database.
struct profiled *profiler_find(const struct profiler *p, const char *db);
struct profiled *profiler_get(struct profiler *p, const char *db);
void profiler_forget(struct profiler *p, const char *db); // Call it when the database is dropped.

void profiled_set_level(struct profiled *d, int level); // Also creates system.profile, unless the level is off.
[[nodiscard]] bool profiled_set_filter(struct profiled *d, const bson_t *filter,
                                       struct error *err);            // A NULL filter removes it.
void profiled_append_filter(const struct profiled *d, bson_t *reply); // The database must have a filter.
// A filter that fails, or takes more than about a millisecond, does not match.
bool profiled_matches(struct profiled *d, const bson_t *report);

void profiled_add(struct profiled *d, const bson_t *report);                // Evicts the oldest documents to make room.
const bson_t *profiled_document(const struct profiled *d, uint64_t number); // Returns NULL if it is not stored.
void profiled_drop(struct profiled *d);                                     // Drops the database's system.profile.

#endif
