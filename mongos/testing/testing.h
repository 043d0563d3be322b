// Testing an application against sharding: shard key rules, the report, strict mode, and the commands for use between
// tests. README.md in this folder describes the design.
#ifndef SHARDLET_MONGOS_TESTING_H
#define SHARDLET_MONGOS_TESTING_H

#include "common/workload/test_run.h"
#include "mongos/router.h"

struct placement;
struct resolved_view;

// The report lists findings in this order.
enum finding_kind {
  FINDING_REJECTED,
  FINDING_RETRY_DIFFERS,
  FINDING_OUTSIDE_TRANSACTION,
  FINDING_PARALLEL_IN_TRANSACTION,
  FINDING_NOT_RETRIED,
  FINDING_DUPLICATE_ID,
  FINDING_UNIQUE_INDEX_CONFLICT,
  FINDING_NOT_SHARDABLE,
  FINDING_SHARD_KEY_UPDATE,
  FINDING_UNSTABLE_PAGING,
  FINDING_BROADCAST_WRITE,
  FINDING_CROSS_SHARD_TRANSACTION,
  FINDING_BROADCAST_READ,
  FINDING_MONOTONIC_KEY,
  FINDING_LOW_CARDINALITY_KEY,
  FINDING_KINDS,
  FINDING_SUSPECT = FINDING_KINDS, // no finding, but an operation that may explain why a test has failed
};

// The cluster's settings, as shardletConfigure and shardletLabel stored them. Any yield may replace them, so a caller
// must not keep the pointers across a yield.
struct testing_settings {
  int64_t version; // increases with every change; 0 if nothing was ever configured
  bool shard_all, record, strict;
  int64_t seed;
  unsigned reject;          // one bit for each enum finding_kind
  const bson_t *shard_keys; // an array of {pattern, key}; the key `false` leaves a collection unsharded
  const bson_t *test_files; // an array of patterns; empty for the default patterns
  const bson_t *chaos;      // an array of the names of the fault kinds; empty if chaos is off
  const char *label;        // "" if there is none
  const char *repl_set;     // the replica set as whose primary the router presents itself, or ""
  struct map *spares;       // the set of the tokens that sparing.h describes
  enum survey survey;
  bool thorough; // enables the faults that could fail a run without a current baseline
};

struct testing *testing_new(struct router *rt);
void testing_free(struct testing *t); // accepts NULL
// Reads the settings from the config servers and puts them into force.
bool testing_load(struct operation *op, struct router *rt, struct error *err);

// Tells all members of the cluster whether strict mode is on, if it was ever configured. Ignores failures.
void testing_announce_strict(struct operation *op, struct router *rt);

const struct testing_settings *testing_settings(const struct router *rt);
// Returns whether the setting `chaos` contains this name, for example "lost-replies".
bool testing_chaos_includes(const struct router *rt, const char *kind);

// Returns whether a request is an application's operation. These requests are not: commands that the router gives
// itself, commands of daemons and of the launcher, handshakes, and commands on admin, config or local. The exceptions
// on admin are bulkWrite, commitTransaction and abortTransaction.
bool testing_is_application(const struct request *r);
// Returns a hash of the namespaces, methods, shapes and sites of the writes of the request's transaction. Returns 0 if
// it has no writes, if it retries a failed commit, or if the chaos kind `retries` or recording is off. Never yields.
uint64_t testing_transaction_shape(const struct request *r);
// Notes that chaos has aborted the request's transaction at its commit. The transaction must have a shape. Call it
// before testing_finish(). Returns whether the retry may go to another router. Yields.
bool testing_note_failed_commit(struct request *r);

// --- Hooks in the router. Each returns at once if the feature that it serves is off. ---

// Notes a request before transactions_enter(), which makes it wait for the other statements of its transaction.
void testing_arrive(const struct request *r);
// Prepares a command after transactions_enter(). May yield and may replace r->body. Fails if the setting `reject`
// applies to the command.
bool testing_admit(struct request *r, struct error *err);
// Records a command and completes its shard key rule, before transactions_leave(). Must be called for every request,
// whether or not it was admitted. May yield, and may reorder the documents in the reply.
void testing_finish(struct request *r, bson_t *reply, const struct error *err);
// Creates the collection of *p as a sharded collection if it does not exist and a rule matches it. Sets *changed if the
// caller must look up the placement again.
bool testing_before_creation(struct operation *op, struct router *rt, const struct placement *p, bool *changed,
                             struct error *err);
// Notes a createIndexes command, and returns whether it probably repeats an earlier one on the same sharded collection.
// Returns false if there are no rules. Never yields.
bool testing_repeats_indexes(const struct request *r, const struct placement *p);
// Calls the handler of createIndexes or collMod. If it fails because of a rule's default key or of orphans, removes
// that obstacle and calls the handler again.
bool testing_run_index_change(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err),
                              bson_t *reply, struct error *err);
// Returns whether testing_before_creation() has created a collection for the request's transaction.
bool testing_created_for_transaction(const struct request *r);
// Returns whether the operation or an ancestor is applying a shard key rule, which blocks other requests. Never yields.
bool testing_holds_claim(const struct router *rt, const struct operation *op);
// Notes that the request's namespace is a view. May yield. Fails if the setting `reject` applies to the resolved read.
bool testing_note_view(struct request *r, const struct resolved_view *view, struct error *err);

extern const struct command router_testing_commands[];

#endif
