// Routes each statement of a write.
#ifndef SHARDLET_MONGOS_WRITE_TARGET_H
#define SHARDLET_MONGOS_WRITE_TARGET_H

#include "mongos/writes/write_command.h"

struct write_targeter {
  struct operation *op; // yields during the analysis of a large filter
  const struct write_command *w;
  const struct placement *p;
  struct arena *scratch; // temporary memory for the current statement
  size_t *counted;       // how many statements are counted in metrics.query; NULL if none is to be counted
  bool retryable;        // the command has a txnNumber
  struct target one;     // the last single target, which consecutive statements often share
};

// Implements batch_target_fn. `ctx` is a struct write_targeter. A statement that needs two phases is marked as `alone`.
[[nodiscard]] bool write_target(void *ctx, size_t op, struct batch_targeting *out, struct error *err);

// The parts of an update or delete statement. The documents are views into the statement's bytes.
struct write_query {
  bson_t statement, filter;
  bson_value_t update; // only for an update; a document or an array
  bool multi, upsert, replacement;
};
[[nodiscard]] bool write_query_parse(enum write_kind kind, const struct write_statement *s, struct write_query *out,
                                     struct error *err);

#endif
