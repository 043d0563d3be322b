// Helpers for the router's commands on databases, collections and indexes. primary_call() and broadcast_run() may
// yield.
#ifndef SHARDLET_MONGOS_DDL_H
#define SHARDLET_MONGOS_DDL_H

#include "mongos/routing/shard_call.h"

// Sends `body` to the primary shard of `db`, with the database version. `command_db` is the body's $db, or NULL for
// `db`. If `create` is set, it creates a missing database first. Otherwise *reply is NULL if the database does not
// exist.
[[nodiscard]] bool primary_call(struct request *r, const char *db, const char *command_db, bool create,
                                const bson_t *body, const bson_t **reply, struct error *err);

// A command for every shard that has a part of the collection. Each call carries its shard version.
struct broadcast {
  struct request *r;
  const bson_t *body;
  bool create;
  bool flat_if_single; // for an unsharded collection, the reply begins with the shard's own fields
  bool raw_failure;    // with flat_if_single, a failure also has `raw`
  bool plain;          // the reply consists of one shard's fields, without `raw`
  bool also_primary;   // includes the database's primary shard, which lists the collections, even if it has no chunk
  bool led; // the command changes indexes or options, so the primary shard coordinates it for a tracked collection
  bool probably_done; // createIndexes first asks the shards, and needs no coordination if all of them have the indexes
  // Runs before any call is sent. May be NULL.
  bool (*check)(struct broadcast *b, const struct placement *p, struct error *err);
};
// Runs the command and appends raw: {<connection string>: reply, ...}. If a shard fails, it also appends ok: 0 with the
// code, codeName and errmsg of the first failure.
[[nodiscard]] bool broadcast_run(struct broadcast *b, const char *ns, bson_t *reply, struct error *err);

// Splits a command's argument "db.coll". Fails with InvalidNamespace.
[[nodiscard]] bool split_namespace(struct request *r, const char *ns, const char **db, const char **coll,
                                   struct error *err);
// Reads the first field of an admin command as "db.coll". Fails with TypeMismatch or InvalidNamespace.
[[nodiscard]] bool namespace_argument(struct request *r, const char **ns, const char **db, const char **coll,
                                      struct error *err);

// If a shard or config server does not know an internal command, rewrites err to name the client's command as
// unsupported.
void name_unsupported(const struct request *r, struct error *err);

// Rejects a MongoDB command that shardlet does not implement.
[[nodiscard]] bool run_not_supported(struct request *r, bson_t *reply, struct error *err);

#endif
