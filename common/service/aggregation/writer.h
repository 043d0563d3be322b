// Runs pipelines that end with $merge or $out. The results of the earlier stages are written with ordinary commands.
#ifndef SHARDLET_SERVICE_WRITER_H
#define SHARDLET_SERVICE_WRITER_H

#include "common/service/aggregation/foreign_reads.h"
#include "common/query/pipeline/writing.h"

// The hooks and settings that differ between a router and a member.
struct pipeline_writer {
  // Runs a command where collections can be written. *reply is in op->arena.
  bool (*command)(struct operation *op, void *daemon, const char *db, const bson_t *body, const bson_t **reply,
                  struct error *err);
  // Sets *pattern to a collection's shard key, in the request's arena, or to NULL if it is not sharded. May yield.
  bool (*shard_key)(struct request *r, const char *ns, const bson_t **pattern, struct error *err);
  void (*background)(void *daemon, const char *what, void (*fn)(struct operation *op, void *arg), void *arg);
  // Fails with NamespaceNotFound if the database does not exist. NULL if databases need no creating. May yield.
  bool (*check_database)(struct request *r, const char *db, struct error *err);
  int32_t not_unique; // the error code for `on` fields that have no unique index
  // If the write concern of the new documents fails, $out fails before it replaces the target.
  bool out_needs_concern;
};

// Runs the request's pipeline, whose last stage is `w`, and appends an empty cursor to the reply. `by` must never be
// freed, and `reads` comes from foreign_reads_new().
[[nodiscard]] bool pipeline_write(struct request *r, const struct writing_stage *w, const struct pipeline_writer *by,
                                  const struct pipeline_host *reads, bson_t *reply, struct error *err);

#endif
