// The position of a change stream: its resume tokens, and the total order of all events.
//
// A token is {_data: hexadecimal text} in MongoDB's format of version 2. It is the KeyString (key_string.h) of
//
//   clusterTime, version, tokenType, txnOpIndex, fromInvalidate, collection UUID, event identifier[, fragment number]
//
// Events are ordered as the texts of their tokens are. common/node/streams/log_events.h explains txnOpIndex.
//
// Two shards can log events that agree in all these parts: the events of one DDL command, and writes whose document keys
// differ only in digits that the encoding of a decimal drops. In a router's stream, the identifier of such an event ends
// with the field `shard`. The streams of members omit that field.
#ifndef SHARDLET_SERVICE_RESUME_TOKEN_H
#define SHARDLET_SERVICE_RESUME_TOKEN_H

#include "common/base/arena.h"
#include "common/base/error.h"

enum { PLACE_LAST_FRAGMENT = 128 }; // is above the number of every real fragment

struct stream_place {
  uint64_t ts;
  bool event;           // false: before all events of this time
  uint64_t index;       // txnOpIndex
  bool invalidate;      // the invalidate event that this event causes
  const char *identity; // the encoded UUID and event identifier, in hexadecimal; NULL unless `event` is set
  uint32_t fragment;    // of a split event, from 1; 0 = the whole event
};

struct stream_place place_before(uint64_t ts);
// Returns the `identity` of an event, in `a`. `uuid` may be NULL.
const char *place_identity(struct arena *a, const uint8_t *uuid, const bson_t *identifier);
// Appends the field `shard` to an event identifier.
void place_append_shard(bson_t *identifier, const char *shard);
// Returns whether `p` is the place of the event `without`, but with the field `shard`. Ignores fragment numbers.
bool place_adds_shard(const struct stream_place *p, const struct stream_place *without);
struct stream_place place_copy(struct arena *a, const struct stream_place *p);
int place_compare(const struct stream_place *a, const struct stream_place *b);

const bson_t *place_token(struct arena *a, const struct stream_place *p);
// Parses a token. Strings are allocated in `a`.
[[nodiscard]] bool place_of_token(struct arena *a, const bson_t *token, struct stream_place *out, struct error *err);

#endif
