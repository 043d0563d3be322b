// A router's records of the failovers that its monitors have seen. All monitors of the process
// share one ring. common/tools/observer/README.md lists the kinds of record. No function yields.
#ifndef SHARDLET_NET_REPLICA_SET_HISTORY_H
#define SHARDLET_NET_REPLICA_SET_HISTORY_H

#include "common/net/remote/replica_set.h"

// Makes this process record the failovers of `config`, and of the shards that replica_sets_get() watches from now on.
void replica_set_history_start(struct replica_set *config);
// Answers the request {run, after} as record_ring_reply() does.
void replica_set_history_reply(const bson_t *request, bson_t *reply);

// --- The remaining declarations are internal to replica_set*.c. ---

struct member;

// The history of one monitor. It starts as zero, and nothing is recorded until it has a name.
struct set_history {
  char *name; // of the shard, or "config"
  struct {
    const struct member *primary; // NULL if there has been no write since the last outage began
    const char *command;          // a string literal
    uint64_t ts;
    int64_t sent_us, replied_us;
  } last_write;
  bool lacks_primary; // the primary was lost, and no other has been found
};

void set_history_name(struct replica_set *s, const char *shard);
// `reason` is a string literal.
void set_history_primary_lost(const struct member *m, const char *reason);
void set_history_primary_found(const struct member *m);
// Notes a successful call to `host` if it was a client's write. `sent_us` is the start of its last attempt.
void set_history_call_succeeded(struct operation *op, struct replica_set *s, const struct remote_command *command,
                                int64_t sent_us, const char *host, const bson_t *reply);

#endif
