// A shard's part in one attempt at changing a shard key, in its primary's memory.
//
// Invariant: a part may be ended at any time. Its next step fails then, and with it the attempt; what its last step has
// promised is kept by the critical section in the log, which only swap.h ends.
#ifndef SHARDLET_SHARDD_RESHARD_PART_H
#define SHARDLET_SHARDD_RESHARD_PART_H

#include "shardd/metadata/metadata.h"
#include "shardd/reshard/donor.h"

#define KEY_CHANGE "changeShardKey" // the type of its leader's document (ddl/ddl_coordinator.h)

struct part {
  struct shard *sh;
  struct arena *arena;
  uint8_t id[16];                  // of the attempt; the UUID of the new collection, where there is one
  const char *ns, *leader, *owner; // owner: of its critical section
  const bson_t *request;           // of the first step
  struct ns_metadata *metadata;    // pinned
  struct routing *routing;         // of when migrations were held; NULL: not yet
  struct donor *donor;             // NULL: it sends nothing
  struct tally *received;          // of the new collection; NULL if this shard is no recipient
  struct operation *step;          // the one that runs; NULL = none
  bool holds_migrations, holds_long_writes, ended;
  struct part *next;
};

struct retired {    // a collection that was replaced, and may still be read
  uint64_t seq;     // by those who were let in with this table or an earlier one
  int64_t since_ms; // loop time
  char ns[];        // that it had
};

struct parts {
  struct part *first;
  struct map *retired; // UUID -> struct retired
  bool untidy;         // there may be something for the janitor
  struct event changed;
};

struct parts *parts_new(void);
void parts_free(struct parts *all); // all have ended
void parts_applied(struct parts *all, const bson_t *entry);
void parts_call_janitor(struct parts *all);

// Ends another one of the same namespace: its leader has given it up.
struct part *part_new(struct shard *sh, const char *ns, const uint8_t id[16], const bson_t *request);
struct part *part_find(const struct shard *sh, const uint8_t id[16]); // NULL = none
// Frees it; while a step runs, that is killed, and calls this again when it is over. NULL is allowed.
void part_end(struct part *p);

void part_hold_long_writes(struct part *p); // none begins
void part_let_writes_in(struct part *p);    // undoes that, `brake_ms` and `closed`

#endif
