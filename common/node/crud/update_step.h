// One update of one document, and the insert of an upsert: shared by update and findAndModify.
#ifndef SHARDLET_NODE_UPDATE_STEP_H
#define SHARDLET_NODE_UPDATE_STEP_H

#include "common/node/crud/write_batch.h"
#include "common/node/plans/executor.h"
#include "common/query/update/update.h"

struct update_statement {
  struct query query;
  struct update *update;
  bool replaces_without_id; // the update is a replacement that has no _id
  bool replays;             // the update is a pipeline that applyOps runs (REPLAY_FIELD)
  const bson_t *change;     // the update as the client wrote it, or NULL if it is a pipeline
  bool multi, upsert;
  struct map *done;              // of a multi update: documents that were changed already
  const struct key_ranges *only; // ... and what it is about; NULL = everything
  const bson_t *supplied;        // with upsertSupplied, the document that an upsert inserts; otherwise NULL
  int64_t now_ms;
  int position; // of the array element that the filter met in the document at hand, -1 = none
  // The record for retries of a single update; findAndModify makes its own. NULL: {n, nModified[, upserted]}.
  const bson_t *(*answer)(struct arena *a, void *ctx, const bson_t *before, const bson_t *after, bool inserted);
  void *answer_ctx;
  // --- the outcome ---
  int32_t matched, modified;
  bool upserted;
  bson_value_t upserted_id;     // in `arena`
  const bson_t *before, *after; // of a statement that has `answer`, in `arena`
  struct arena *arena;          // lives as long as the command
};

// Reads {q, u, multi, upsert, ...}; the filter's options come from the command. *s and what it refers to live in `a`.
bool update_statement_parse(struct request *r, struct arena *a, const bson_t *spec, struct update_statement *s,
                            struct error *err);
// Only what it does: spec's `field` as operators, replacement or pipeline, and spec's arrayFilters. After s->query.
bool update_modification_parse(struct request *r, struct arena *a, const bson_t *spec, const char *field,
                               struct update_statement *s, struct error *err);
// An act_on() for struct update_statement.
enum step update_document(struct batch *b, void *statement, struct collection *c, const struct exec_row *row,
                          struct error *err);
// A whole statement: find, update, else upsert. A batch_evaluate().
enum step update_evaluate(struct batch *b, void *statement, struct error *err);

#endif
