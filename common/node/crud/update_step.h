// Updates a single document, or inserts one for an upsert. The update and findAndModify commands share this code.
#ifndef SHARDLET_NODE_UPDATE_STEP_H
#define SHARDLET_NODE_UPDATE_STEP_H

#include "common/node/crud/write_batch.h"
#include "common/node/plans/executor.h"
#include "common/query/update/update.h"

struct update_statement {
  struct query query;
  struct update *update;
  bool replays;         // the update is a pipeline that applyOps runs (REPLAY_FIELD)
  const bson_t *change; // the update as the client wrote it, or NULL if it is a pipeline
  bool multi, upsert;
  struct map *done;              // the documents that a multi-document update has already changed
  const struct key_ranges *only; // the ranges to which a multi-document update is restricted; NULL = all
  const bson_t *supplied;        // with upsertSupplied, the document that an upsert inserts; otherwise NULL
  int64_t now_ms;
  int position; // the index of the array element that the filter matched in the current document; -1 = none
  // Builds the record for retries of a single update. findAndModify supplies this function. If it is NULL, the record
  // is {n, nModified[, upserted]}.
  const bson_t *(*answer)(struct arena *a, void *ctx, const bson_t *before, const bson_t *after, bool inserted);
  void *answer_ctx;
  bool raced;   // the last attempt has found no document, and another write was taking a key of the new one
  int searches; // how often the statement has searched again after a duplicate key
  // --- the outcome ---
  int32_t matched, modified;
  bool upserted;
  bson_value_t upserted_id;     // in `arena`
  const bson_t *before, *after; // set only if the statement has `answer`; in `arena`
  struct arena *arena;          // lives as long as the command
};

// Reads {q, u, multi, upsert, ...}; the filter's options come from the command. *s and what it refers to live in `a`.
[[nodiscard]] bool update_statement_parse(struct request *r, struct arena *a, const bson_t *spec,
                                          struct update_statement *s, struct error *err);
// Parses only the modification: the operators, replacement or pipeline in spec's `field`, and spec's arrayFilters.
// s->query must already be parsed.
[[nodiscard]] bool update_modification_parse(struct request *r, struct arena *a, const bson_t *spec, const char *field,
                                             struct update_statement *s, struct error *err);
// An act_on() for struct update_statement.
[[nodiscard]] enum step update_document(struct batch *b, void *statement, struct collection *c,
                                        const struct exec_row *row, struct error *err);
// Evaluates a whole statement as a batch_evaluate(). It finds and updates the documents, or else performs the upsert.
[[nodiscard]] enum step update_evaluate(struct batch *b, void *statement, struct error *err);

#endif
