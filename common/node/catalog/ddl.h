// Creates and drops collections and indexes, both for the DDL commands and for a daemon's own steps.
//
// A collection's catalog entry is changed under the namespace's exclusive lock. The lock guarantees that all earlier
// writes are applied, and that no write is evaluated during the change. ddl_evaluate.h describes the changes for which
// the shared lock suffices.
#ifndef SHARDLET_NODE_DDL_H
#define SHARDLET_NODE_DDL_H

#include "common/node/node.h"

// The context of a DDL change. For a request, the version check must still hold when the change is made. For a daemon's
// own step, `access` and `command` are NULL.
struct ddl {
  struct operation *op;
  struct node *node;
  struct access *access; // NULL: no version check
  // The command whose clientOperationKey is recorded with the change (ddl_retries.h). NULL if it is never retried.
  const bson_t *command;
  bool ends_request; // the reply follows the change, so ddl_commit() acts like node_commit_last()
  bool quiet;        // the change is part of an operation on several shards, whose coordinator reports the change event
  bool
      only_if_present; // ddl_create_indexes() changes nothing, and fails with IndexNotFound unless all indexes are ready
  bool
      is_creation; // the change creates the collection or its first indexes, so it does not wait for readers of the name
  bson_t *builds;  // If set, index builds are listed in this document instead of being awaited.
  uint64_t index;  // out: log position of the last change, for the write concern
  // Runs under the change's locks, just before the change is proposed, and can reject it. It must not yield. May be NULL.
  bool (*may_commit)(struct operation *op, void *ctx, struct error *err);
  void *ctx;
};

struct collection_spec {
  const char *ns;
  const uint8_t *uuid;     // NULL = generate a new UUID
  const bson_t *options;   // NULL: none
  const bson_t *shard_key; // NULL: not sharded
  const bson_t *indexes;   // an array of specifications, without that of _id, or NULL; they need not be normalised
};

// Returns the collection or view with this name, or NULL if there is none.
struct collection *ddl_namespace(struct store *s, const char *ns);
// Creates a collection. Fails with NamespaceExists (48) if the name is taken, unless that collection has the given
// UUID.
[[nodiscard]] bool ddl_create(struct ddl *d, const struct collection_spec *spec, struct error *err);
// Drops a collection or view. If it does not exist or has another UUID, the call succeeds and sets *existed to false. A
// NULL `uuid` matches any UUID.
[[nodiscard]] bool ddl_drop(struct ddl *d, const char *ns, const uint8_t *uuid, bool *existed, int32_t *n_indexes,
                            struct error *err);
// Waits for the writes and transactions that hold a lock on a collection of the database. The caller must keep new ones out.
[[nodiscard]] bool ddl_await_writers(struct ddl *d, const char *db, struct error *err);
// Also logs the event dropDatabase if d->ends_request is set.
[[nodiscard]] bool ddl_drop_database(struct ddl *d, const char *db, struct error *err);
[[nodiscard]] bool ddl_rename(struct ddl *d, const char *from, const char *to, bool drop_target, struct error *err);

// With realisticFailures, fails with BackgroundOperationInProgressForNamespace (12587) if a client's command meets an index
// build. A tracked collection is exempt, because its other shards would still apply the command. Does not yield.
[[nodiscard]] bool ddl_check_no_build(const struct ddl *d, const struct collection *c, struct error *err);

struct create_indexes_result {
  int32_t before, after;
  bool all_existed;
  bool built; // at least one index needed a build, because the collection has documents
};
// Declares the missing indexes of the array `specs`, builds them in slices, and waits until all are ready. Fails with
// DuplicateKey (11000) if documents violate a unique index, which is then removed again.
[[nodiscard]] bool ddl_create_indexes(struct ddl *d, const char *ns, const bson_t *specs,
                                      struct create_indexes_result *out, struct error *err);
// Works like ddl_create_indexes() for a statement of the transaction that owns the write `held`. A transaction can add
// indexes only to a collection that it is creating, and only before it writes to that collection.
[[nodiscard]] bool ddl_create_indexes_in(struct ddl *d, struct write *held, struct collection *c, const bson_t *specs,
                                         struct create_indexes_result *out, struct error *err);
// Drops the indexes that `which` selects: a name, a key pattern or an array of names. "*" selects all except the _id
// index and, in a sharded collection, the index of the shard key.
[[nodiscard]] bool ddl_drop_indexes(struct ddl *d, const char *ns, const bson_value_t *which, int32_t *n_was,
                                    struct error *err);

// Converts a client's index specification to the stored form {v: 2, key, name, unique, ...}. Fails with an error such
// as CannotCreateIndex or BadValue, whose message names the unsupported part.
[[nodiscard]] bool index_spec_normalise(struct arena *a, const bson_t *spec, const bson_t **out, struct error *err);
// Returns a copy of the specification without unknown options, for ignoreUnknownIndexOptions.
const bson_t *index_spec_known_options(struct arena *a, const bson_t *spec);
const char *index_name_of(struct arena *a, const bson_t *key); // "a_1_b_-1_c_hashed"

// Initializes *d and performs the command's version check, whose result is held until the command ends.
[[nodiscard]] bool ddl_begin(struct ddl *d, struct request *r, const char *ns, struct error *err);

// --- helpers that ddl_indexes.c also uses ---
// Makes the write atomic, takes the namespace's exclusive lock, and then checks ddl_may_act().
[[nodiscard]] bool ddl_lock(struct ddl *d, struct write *w, const char *ns, struct error *err);
// Returns true if an earlier attempt of the same command has made the change, and sets *reply to that attempt's reply.
// The caller must hold the namespace lock.
bool ddl_was_done(struct ddl *d, const bson_t **reply);
// Records in the change's own log entry that the command is done.
[[nodiscard]] bool ddl_note_done(struct ddl *d, struct write *w, const bson_t *reply, struct error *err);
[[nodiscard]] bool ddl_may_act(struct ddl *d, struct error *err);
[[nodiscard]] bool ddl_commit(struct ddl *d, struct write *w, struct error *err);
// Logs an index event for change streams. `what` is the event's operationType.
void ddl_announce_indexes(struct arena *a, struct write *w, const char *what, const struct collection *c,
                          const bson_t *const *specs, size_t n);

// --- index_build.c ---
struct index_build;
// Starts the build of a declared index, or joins its running build.
struct index_build *index_build_start(struct node *n, const struct collection *c, uint32_t index_id);
// Makes the end of the build conflict with transactions (catalog_conflicts.h).
void index_build_set_conflicts(struct index_build *b);
[[nodiscard]] bool index_build_wait(struct operation *op, struct index_build *b, struct error *err);
// Waits for the builds that ddl.builds lists as {<index id>: <collection's UUID>, ...}. It also works on a later
// primary. Fails with the error of a failed build, even if that build ended before this call.
[[nodiscard]] bool index_builds_follow(struct operation *op, struct node *n, const bson_t *builds, struct error *err);
// Returns true if the collection has an index that is declared but not ready yet.
bool index_is_being_built(const struct collection *c);
// Waits until the collection has no unfinished index or is dropped. Fails if the wait is interrupted, or if a build
// fails with an error that the documents did not cause.
[[nodiscard]] bool index_builds_await(struct operation *op, struct node *n, const uint8_t uuid[16], struct error *err);

#endif
