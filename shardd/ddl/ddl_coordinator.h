// The common parts of DDL operations. One operation runs on a namespace at a time. It records its progress, so that it
// can resume after a crash. Only the functions that take an operation may yield.
//
// An operation that changes the config server's metadata writes a coordinator document to
// config.system.sharding_ddl_coordinators before its first irreversible step. Once it is decided (ddl_run.h), it
// only rolls forward, by idempotent steps, on whichever member is primary. Its last step removes the document. An
// operation that changes the placement of documents holds the collection's critical section on every affected shard.
// The section begins before the commit on the config server, and ends when that shard's metadata is cleared.
#ifndef SHARDLET_SHARDD_DDL_COORDINATOR_H
#define SHARDLET_SHARDD_DDL_COORDINATOR_H

#include "common/node/catalog/ddl.h"
#include "shardd/ddl/ddl_locks.h"
#include "shardd/metadata/metadata.h"

#define DDL_NS "config.system.sharding_ddl_coordinators"
#define DEFINITION_CHANGE "changeDefinition" // the operationType of a change of indexes or options

// Completes unfinished earlier operations on `ns`. The caller must hold the DDL lock of `ns`.
[[nodiscard]] bool ddl_finish_earlier(struct operation *op, struct shard *sh, const char *ns, struct error *err);
// Returns true if an operation that overlaps `ns` is running or recorded.
bool ddl_is_pending(struct arena *a, struct shard *sh, const char *ns);

// Acquires the DDL lock and completes unfinished earlier operations on `ns`, which may be a database name. It
// aborts running migrations of `ns`, or waits for them if they are in their critical section, and it blocks new ones.
[[nodiscard]] bool ddl_enter(struct operation *op, struct shard *sh, const char *ns, struct error *err);
void ddl_leave(struct shard *sh, const char *ns);
// Like ddl_leave(), but for a command that continues and that identical commands may still join.
void ddl_release(struct shard *sh, const char *ns);
// Like ddl_enter(), but also locks the target of a rename, which may be in another database. Leaving `ns` releases both.
[[nodiscard]] bool ddl_enter_both(struct operation *op, struct shard *sh, const char *ns, const char *target,
                                  struct error *err);

struct shard_list {
  const char **names;
  size_t n;
};

// Starts a coordinator document with {_id: {namespace, operationType}}.
bson_t *ddl_document(struct arena *a, const char *ns, const char *type);
// Stores the document. On failure it was not stored, unless this member has stepped down. The next primary may then
// find it. The job is protected from here on (ddl_protect()).
[[nodiscard]] bool ddl_remember(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err);
// Returns the stored document, or NULL if there is none.
const bson_t *ddl_recorded(struct arena *a, struct shard *sh, const char *ns, const char *type);
// Removes the document of an operation that has had no effect. A retry of its command starts again.
[[nodiscard]] bool ddl_discard(struct operation *op, struct shard *sh, const char *ns, const char *type,
                               struct error *err);
// Removes the document. The same log entry marks the command with the document's clientOperationKey as done.
[[nodiscard]] bool ddl_forget(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err);
[[nodiscard]] bool ddl_forget_answering(struct operation *op, struct shard *sh, const bson_t *doc, const bson_t *reply,
                                        struct error *err);
// ddl_tell() logs an event that all shards have performed: "drop", "rename" (with `to`) or "dropDatabase" (without
// `uuid`). Call it before the namespace is unblocked, so that the event precedes later writes under that name. The
// event is logged once even if the step is repeated, because the same entry marks it in the coordinator document.
struct ddl_news {
  const char *what;
  const uint8_t *uuid;
  const char *from, *to;
  const uint8_t *drop_target;
};
[[nodiscard]] bool ddl_tell(struct operation *op, struct shard *sh, const bson_t *doc, const struct ddl_news *news,
                            struct error *err);
// Appends the request's clientOperationKey. `r` is NULL if no client will retry.
void ddl_append_key(bson_t *doc, const struct request *r);
// Checks that the shards are reachable. Call it before an operation is recorded, because a recorded operation waits for
// them indefinitely. Fails with FailedToSatisfyReadPreference. If ddl_needs_majorities() holds, it also waits for a
// majority of each other shard.
[[nodiscard]] bool ddl_check_answers(struct operation *op, struct shard *sh, const struct shard_list *shards,
                                     struct error *err);

// Continues one kind of operation from its document, by idempotent steps. Returns true if the operation has ended, and
// sets refused->code if it ended without effect. Returns false and sets err if it must be tried again.
typedef bool (*ddl_steps)(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                          struct error *refused, struct error *err);
// Repeats the steps of a recorded operation until it ends. Fails if the operation ended without effect, or if this
// member has stepped down, in which case the next primary continues.
//
// Invariant: a recorded operation ends before its namespaces are unlocked and unblocked. Otherwise a later step could
// remove documents that were acknowledged in the meantime.
[[nodiscard]] bool ddl_carry_out(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                 ddl_steps steps, struct error *err);

// Blocks the namespaces of recorded operations on this shard. Call it at step-up, before any request is served.
void ddl_restore_blocks(struct shard *sh);

// Runs on a primary (ddl_leftovers.c). It releases the blocks that a coordinator on another shard has left behind here.
void ddl_end_leftovers(struct operation *op, void *shard);

// Resumes the recorded operations in a new fiber, after a step-up.
void ddl_resume_soon(struct shard *sh);

// --- Calls to the shards ---
[[nodiscard]] bool ddl_all_shards(struct operation *op, struct shard *sh, struct shard_list *out, struct error *err);
// Makes the requests that were admitted earlier check again and meet the block. Call it on every affected shard after
// the database has been blocked on its primary shard (metadata_block_database()). When it returns, any collection that
// such a request was creating exists.
[[nodiscard]] bool ddl_turn_away(struct operation *op, struct shard *sh, const char *db, struct error *err);
// Reads the config server's documents for the database's collections.
[[nodiscard]] bool ddl_tracked_of(struct operation *op, struct shard *sh, const char *db, const bson_t ***docs,
                                  size_t *n, struct error *err);
// Reads the collection's zone ranges, in order.
[[nodiscard]] bool ddl_zones_of(struct operation *op, struct shard *sh, const char *ns, struct tag_type **zones,
                                size_t *n, struct error *err);
// Checks that the shard may receive data. Fails with ShardNotFound if it does not exist or is draining.
[[nodiscard]] bool ddl_check_target(struct operation *op, struct shard *sh, const char *shard, struct error *err);
// Returns true if this error from a commit on the config server proves that the commit has not happened and never will.
bool ddl_refused(const struct error *err);
// Sends a command on admin to all of these shards in parallel, including this one if it is listed. It retries until
// each shard replies, and fails with the first error.
[[nodiscard]] bool ddl_call(struct operation *op, struct shard *sh, const struct shard_list *shards, const bson_t *cmd,
                            struct error *err);
// Sends _shardsvrParticipantBlock to the shards. While `ns` is blocked, reads and writes wait. Unblocking also clears
// the shards' metadata.
[[nodiscard]] bool ddl_block(struct operation *op, struct shard *sh, const struct shard_list *shards, const char *ns,
                             const char *owner, bool block, struct error *err);

// Returns the name of a critical section's owner, such as "dropCollection/<uuid>".
const char *ddl_owner(struct arena *a, const char *type, const uint8_t uuid[16]);

// A kind of recorded operation. The coordinator reads the table through `struct shard`, because every kind depends on
// the coordinator.
struct ddl_kind {
  const char *type; // the operationType in its document
  ddl_steps resume;
};
extern const struct ddl_kind ddl_kinds[]; // ends with a NULL type

// The steps of each kind, which are defined in ddl_create.c, ddl_drop.c and the other files of the operations.
[[nodiscard]] bool ddl_resume_create(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                     struct error *refused, struct error *err);
[[nodiscard]] bool ddl_resume_definition(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                         struct error *refused, struct error *err);
[[nodiscard]] bool ddl_resume_drop(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                   struct error *refused, struct error *err);
[[nodiscard]] bool ddl_resume_drop_database(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                            struct error *refused, struct error *err);
[[nodiscard]] bool ddl_resume_move_primary(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                           struct error *refused, struct error *err);
[[nodiscard]] bool ddl_resume_rename(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                                     struct error *refused, struct error *err);

#endif
