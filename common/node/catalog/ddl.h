// Creating and dropping collections and indexes, as the DDL commands and a daemon's own steps do it.
//
// Every change of a collection's catalog entry is made under the namespace's exclusive lock: all writes proposed before
// are applied, none is evaluated meanwhile.
#ifndef SHARDLET_NODE_DDL_H
#define SHARDLET_NODE_DDL_H

#include "common/node/node.h"

// Who asks: a request whose version check must still hold when the change is made, or NULL fields for the daemon
// itself.
struct ddl {
  struct operation *op;
  struct node *node;
  struct access *access; // NULL: no version check
  const bson_t
      *command;      // whose clientOperationKey is noted with the change (ddl_retries.h); NULL: nobody sends it again
  bool ends_request; // the reply follows the change, so ddl_commit() acts like node_commit_last()
  bool quiet;        // the change is part of an operation on several shards, whose coordinator reports the change event
  bool
      only_if_present; // ddl_create_indexes() changes nothing, and fails with IndexNotFound unless all indexes are ready
  bool
      is_creation; // the change creates the collection or its first indexes, so it does not wait for readers of the name
  bson_t *builds;  // index builds are described in here instead of waited for; NULL: they are waited for
  uint64_t index;  // out: log position of the last change, for the write concern
  // Runs under the change's locks, just before the change is proposed, and can reject it. It must not yield. May be NULL.
  bool (*may_commit)(struct operation *op, void *ctx, struct error *err);
  void *ctx;
};

struct collection_spec {
  const char *ns;
  const uint8_t *uuid;     // NULL: a new one
  const bson_t *options;   // NULL: none
  const bson_t *shard_key; // NULL: not sharded
  const bson_t *indexes;   // array of specs besides _id's, NULL: none; normalised here
};

// What is there of this name: a collection or a view; NULL = nothing.
struct collection *ddl_namespace(struct store *s, const char *ns);
// err NamespaceExists (48) when it is there, unless with the same uuid.
bool ddl_create(struct ddl *d, const struct collection_spec *spec, struct error *err);
// Nothing to do when it is not there (*existed false) or has another uuid. uuid NULL: whatever is there.
bool ddl_drop(struct ddl *d, const char *ns, const uint8_t *uuid, bool *existed, int32_t *n_indexes, struct error *err);
// Waits for the writes and transactions that hold a lock on a collection of the database. The caller must keep new ones out.
bool ddl_await_writers(struct ddl *d, const char *db, struct error *err);
// Also logs the event dropDatabase if d->ends_request is set.
bool ddl_drop_database(struct ddl *d, const char *db, struct error *err);
bool ddl_rename(struct ddl *d, const char *from, const char *to, bool drop_target, struct error *err);

struct create_indexes_result {
  int32_t before, after;
  bool all_existed;
  bool built; // at least one index needed a build, because the collection has documents
};
// Declares the indexes that are not there, fills them in slices, waits until all are ready. specs: an array. err
// DuplicateKey (11000) when documents violate a unique one, which is then removed again.
bool ddl_create_indexes(struct ddl *d, const char *ns, const bson_t *specs, struct create_indexes_result *out,
                        struct error *err);
// The same as a statement of the transaction that has the write `held`. Only its own drafts get new indexes, before it
// writes to them.
bool ddl_create_indexes_in(struct ddl *d, struct write *held, struct collection *c, const bson_t *specs,
                           struct create_indexes_result *out, struct error *err);
// which: a name, a key pattern or an array of names; "*": all but _id's (and, on a sharded collection, the shard
// key's).
bool ddl_drop_indexes(struct ddl *d, const char *ns, const bson_value_t *which, int32_t *n_was, struct error *err);

// {v: 2, key, name, unique?...} of what a client wrote. err CannotCreateIndex, BadValue... naming what is not
// supported.
bool index_spec_normalise(struct arena *a, const bson_t *spec, const bson_t **out, struct error *err);
// Returns a copy of the specification without unknown options, for ignoreUnknownIndexOptions.
const bson_t *index_spec_known_options(struct arena *a, const bson_t *spec);
const char *index_name_of(struct arena *a, const bson_t *key); // "a_1_b_-1_c_hashed"

// The command's version check, held to its end.
bool ddl_begin(struct ddl *d, struct request *r, const char *ns, struct error *err);

// --- the pieces, for ddl_indexes.c ---
bool ddl_lock(struct ddl *d, struct write *w, const char *ns, struct error *err); // exclusive, checked, atomic
// Under that lock: an earlier attempt of the same command did it, and answered *reply.
bool ddl_was_done(struct ddl *d, const bson_t **reply);
bool ddl_note_done(struct ddl *d, struct write *w, const bson_t *reply, struct error *err); // in the change's own entry
bool ddl_may_act(struct ddl *d, struct error *err);
bool ddl_commit(struct ddl *d, struct write *w, struct error *err);
// For change streams; what: the event's operationType.
void ddl_announce_indexes(struct arena *a, struct write *w, const char *what, const struct collection *c,
                          const bson_t *const *specs, size_t n);

// --- index_build.c ---
struct index_build;
// Builds an index that is declared, or joins the build that runs.
struct index_build *index_build_start(struct node *n, const struct collection *c, uint32_t index_id);
// Makes the end of the build conflict with transactions (catalog_conflicts.h).
void index_build_set_conflicts(struct index_build *b);
bool index_build_wait(struct operation *op, struct index_build *b, struct error *err);
// The same for those of ddl.builds, {<index id>: collection's UUID, ...}, also on a later primary. err: what has ended
// one, also before this call.
bool index_builds_follow(struct operation *op, struct node *n, const bson_t *builds, struct error *err);
// Whether an index of the collection is declared and not ready yet.
bool index_is_being_built(const struct collection *c);
// Waits until none is, or the collection is gone. err: a build that does not get on.
bool index_builds_await(struct operation *op, struct node *n, const uint8_t uuid[16], struct error *err);

#endif
