// A router's records of the failovers that its monitors and its clients' requests have met. All monitors of the process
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
  uint64_t outage;    // identifies the last outage in this process, or is 0
  bool lacks_primary; // the primary was lost, and no other has been found
  bool lacks_success; // no request has succeeded since that loss
  size_t affected;    // the running requests that an outage has held or interrupted
  struct {
    int64_t held, interrupted, retried, failed, longest_us;
  } totals; // since the last loss at which no request was affected
};

// The progress of one replica_set_call().
struct call_trace {
  struct replica_set *set; // NULL if the call is not recorded
  const struct remote_command *command;
  const char *write; // the name of the command if it is a write outside a transaction or a commit, and otherwise NULL
  int64_t began_us, sent_us;
  int attempts;
  bool held, interrupted;
};

void set_history_name(struct replica_set *s, const char *shard);
// `reason` is a string literal.
void set_history_primary_lost(const struct member *m, const char *reason);
void set_history_primary_found(const struct member *m);

// The caller must keep a reference to the set until call_trace_end().
struct call_trace call_trace_begin(struct operation *op, struct replica_set *s, enum read_mode mode,
                                   const struct remote_command *command);
void call_trace_waiting(struct call_trace *t); // Call it before a wait for a primary.
void call_trace_sending(struct call_trace *t); // Call it before each attempt.
// Reports that an attempt has failed because the member is not, or no longer, a reachable primary.
void call_trace_interrupted(struct call_trace *t, const char *host, const struct error *err);
// `host` and `reply` belong to the last attempt, and may be NULL unless the call has succeeded.
void call_trace_end(struct call_trace *t, bool ok, const char *host, const bson_t *reply, const struct error *err);

#endif
