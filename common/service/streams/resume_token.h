// Where a change stream is: its resume tokens, and the one order of all events.
//
// Events come by the time of their entry in a shard's log, then by the shard's name, then as they stand in the entry. A
// token is {_data: "82..."}, whose text compares as the place does; as in MongoDB the time stands right behind 82.
//
// A transaction over several shards has the time of its decision and the name of its coordinator, which has no other
// entry of that time; on the other shards that name is followed by a byte 1 and their own. So nothing comes between.
#ifndef SHARDLET_SERVICE_RESUME_TOKEN_H
#define SHARDLET_SERVICE_RESUME_TOKEN_H

#include "common/base/arena.h"
#include "common/base/error.h"

struct stream_place {
  uint64_t ts;       // of the entry
  bool event;        // false: before all that has this time
  const char *shard; // "": a replica set by itself
  uint32_t number;   // of the event in its entry
  bool invalidate;   // the event that this one brings about
  uint32_t fragment; // of an event that was split; 0 = all of it
};

struct stream_place place_before(uint64_t ts);
int place_compare(const struct stream_place *a, const struct stream_place *b);
const bson_t *place_token(struct arena *a, const struct stream_place *p);
// err: what is wrong with it, as MongoDB says it. Strings go into `a`.
bool place_of_token(struct arena *a, const bson_t *token, struct stream_place *out, struct error *err);

#endif
