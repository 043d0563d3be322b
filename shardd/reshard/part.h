// The state of a shard that participates in one attempt to change a shard key. It exists only in the primary's memory.
// No function here yields.
//
// A participant may be ended at any time. Its next step then fails, and so does the attempt. If it has completed the
// step "block", its logged critical section remains until swap_finish() ends it (rule S2 of switch.h).
#ifndef SHARDLET_SHARDD_RESHARD_PART_H
#define SHARDLET_SHARDD_RESHARD_PART_H

#include "shardd/metadata/metadata.h"
#include "shardd/reshard/donor.h"

#define KEY_CHANGE "changeShardKey" // the operationType of the coordinator document (ddl/ddl_coordinator.h)

struct reshard_participant {
  struct shard *sh;
  struct arena *arena;
  uint8_t id[16];                 // the attempt's id; also the UUID of the new collection, if the change copies
  const char *ns, *coordinator;   // the collection, and the name of the coordinating shard
  const char *owner;              // the owner name of its critical section
  const bson_t *request;          // the request of the step "begin"
  struct ns_metadata *metadata;   // pinned
  struct routing *routing;        // the table at the time when migrations were stopped; NULL before that
  struct donor *donor;            // NULL if this shard sends no documents
  struct tally *received;         // the checksum of the new collection; NULL if this shard is not a recipient
  struct operation *running_step; // NULL = none
  bool holds_migrations, holds_long_writes, ended;
  struct reshard_participant *next;
};

// A collection that a resharding has replaced, and that may still have readers.
struct retired {
  uint64_t seq;     // its readers were admitted with this routing table or an earlier one
  int64_t since_ms; // the loop time of the replacement
  char ns[];        // its former name
};

// All participants and replaced collections of a shard.
struct parts {
  struct reshard_participant *first;
  struct map *retired; // UUID -> struct retired
  bool needs_cleanup;  // the janitor may have work
  struct event changed;
};

struct parts *parts_new(void);
void parts_free(struct parts *all);                         // All participants must have ended.
void parts_applied(struct parts *all, const bson_t *entry); // Passes an applied log entry to the donors.
void parts_wake_janitor(struct parts *all);

// Creates a participant. Ends any earlier one of the namespace, because the coordinator has abandoned that attempt.
struct reshard_participant *participant_new(struct shard *sh, const char *ns, const uint8_t id[16],
                                            const bson_t *request);
// Returns the participant of an attempt, or NULL.
struct reshard_participant *participant_find(const struct shard *sh, const uint8_t id[16]);
// Frees the participant. If a step is running, kills it instead, and the step's command calls this function again.
// Accepts NULL.
void participant_end(struct reshard_participant *p);

// Prevents new multi-document writes on the collection.
void participant_hold_long_writes(struct reshard_participant *p);
// Admits multi-document writes and transactions again, and ends the throttling of writes.
void participant_admit_writes(struct reshard_participant *p);

#endif
