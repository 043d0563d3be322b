// Sends calls to the shards and the config servers, singly or in parallel, and translates their errors for the client.
#ifndef SHARDLET_MONGOS_SHARD_CALL_H
#define SHARDLET_MONGOS_SHARD_CALL_H

#include "mongos/routing/placement.h"

enum call_kind {
  CALL_READ,         // goes to the member that the read preference selects; retried after network errors
  CALL_PARTIAL_READ, // a read with allowPartialResults; fails soon if no member of the shard replies
  CALL_WRITE,        // goes to the primary; retried only with a txnNumber, which makes it idempotent
  CALL_DDL,          // goes to the primary; retried, because the command names the state that it expects
};

struct shard_call {
  // The input:
  struct target target;
  bson_t *body; // the call adds the versions to it, so several calls need separate copies
  const struct sequence *sequences;
  size_t n_sequences;
  const char *db;           // NULL = the request's database
  bool may_lack_collection; // the shard's reply NamespaceNotFound counts as a success
  // The output, which lives in the arena of the request's operation:
  bool ok;
  const bson_t *reply; // the whole reply, even with ok: 0; NULL if none has arrived
  const char *host;    // the member that has replied
  // The cursor that a read has left open, or NULL. It is killed when the request ends, unless a router cursor takes it.
  struct opened_cursor *cursor;
  struct error err;
};

// The first function makes one call in this fiber, and the second makes several in parallel. Both store each call's
// outcome in its struct.
void shard_call_run(struct request *r, struct operation *op, struct shard_call *call, enum call_kind kind);
void shard_calls_run(struct request *r, struct operation *op, struct shard_call *calls, size_t n, enum call_kind kind);
// Like shard_calls_run(), for an unversioned read from every shard. It removes the call to a shard that has left the
// cluster since it was listed, and returns the number of remaining calls.
size_t shard_calls_survey(struct request *r, struct shard_call *calls, size_t n);

// Creates one call for each target, each with its own copy of `body`.
struct shard_call *shard_calls_new(struct arena *a, const struct target *targets, size_t n, const bson_t *body);

// Returns true if all calls have succeeded. Otherwise sets err to a stale version error if there is one, or else to the
// first error. It invalidates the cache for the other stale version errors, and leaves the returned one to the retry
// loop.
[[nodiscard]] bool shard_calls_ok(struct router *rt, const struct placement *p, const struct shard_call *calls,
                                  size_t n, struct error *err);

// Runs a command on the config servers' primary. If `idempotent` is true, the command is retried when its outcome is
// unknown.
[[nodiscard]] bool config_call(struct operation *op, struct router *rt, const char *db, const bson_t *body,
                               bool idempotent, const bson_t **reply, struct error *err);
// Like config_call(), but for a client's command. Appends the reply's fields to `out`.
[[nodiscard]] bool config_forward(struct request *r, const char *db, const bson_t *body, bson_t *out,
                                  struct error *err);
[[nodiscard]] bool config_forward_write(struct request *r, bson_t *reply, struct error *err);

// Translates an error for the client. A shard without a primary, a lost connection and a member that is shutting down
// all become HostUnreachable (6), because a router itself is never "not primary".
void call_error_for_client(struct error *err, const char *shard);
// Does the same for a call whose reply is known. `reply` is NULL if none has arrived. With realisticFailures, a network
// error that the shard has reported keeps its code, and a retryable error loses the shard's labels.
void call_failure_for_client(struct error *err, const char *shard, const bson_t *reply);
// Translates the writeConcernError of a reply in the same way. Returns the reply itself or a copy in `a`. `concern` is
// the request's write concern, or NULL.
const bson_t *call_reply_for_client(struct arena *a, const char *shard, const bson_t *concern, const bson_t *reply);
// Returns true if the error means that the shard is unavailable. allowPartialResults skips such a shard.
bool call_error_is_absence(const struct error *err);
// Returns true for the WouldChangeOwningShard error of an upsert whose new document belongs to another shard. A shard
// also returns that code for an update that would move a document (writes/moved_document.h).
bool upsert_elsewhere(const struct error *err);

#endif
