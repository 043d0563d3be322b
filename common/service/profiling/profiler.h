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
enum { PROFILE_BYTES = 1 << 20, PROFILE_MOST_BYTES = 64 << 20 }; // of a system.profile

struct profiled { // one database
  int level;
  struct profile_filter *filter;  // says what is slow, instead of slowms and sampleRate; NULL = none
  int64_t most_bytes, most_count; // most_bytes 0: there is no system.profile; most_count 0: any number
  int64_t bytes;
  uint64_t first, end;   // documents are numbered as they come: [first, end) are there
  struct map *documents; // internal
};

struct profiler *profiler_new(void);
void profiler_free(struct profiler *p);
struct profiled *profiler_find(const struct profiler *p, const char *db); // NULL: nothing was ever set for it
struct profiled *profiler_get(struct profiler *p, const char *db);
void profiler_forget(struct profiler *p, const char *db); // it was dropped

void profiled_set_level(struct profiled *d, int level); // makes system.profile if that needs it
bool profiled_set_filter(struct profiled *d, const bson_t *filter, struct error *err); // NULL: none
void profiled_append_filter(const struct profiled *d, bson_t *reply);                  // of one that has a filter
// A filter that fails, or takes more than about a millisecond, does not match.
bool profiled_matches(struct profiled *d, const bson_t *report);

void profiled_add(struct profiled *d, const bson_t *report);                // the oldest make room
const bson_t *profiled_document(const struct profiled *d, uint64_t number); // NULL: not there
void profiled_drop(struct profiled *d);                                     // its system.profile

#endif
