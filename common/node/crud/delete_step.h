// Deletes a single document. The delete and findAndModify commands share this code.
#ifndef SHARDLET_NODE_DELETE_STEP_H
#define SHARDLET_NODE_DELETE_STEP_H

#include "common/node/crud/write_batch.h"
#include "common/node/plans/executor.h"

struct delete_statement {
  struct query query;
  bool multi;
  struct map *done; // the documents that a multi-document delete has handled, as in update_statement
  const struct key_ranges *only;
  // Builds the record for retries. If it is NULL, the record is {n: 1}.
  const bson_t *(*answer)(struct arena *a, void *ctx, const bson_t *before);
  void *answer_ctx;
  struct arena *arena; // holds `before`; NULL if `before` is not needed
  int32_t deleted;     // the outcome
  const bson_t *before;
};

[[nodiscard]] bool delete_statement_parse(struct request *r, struct arena *a, const bson_t *spec,
                                          struct delete_statement *s, struct error *err);
[[nodiscard]] enum step delete_document(struct batch *b, void *statement, struct collection *c,
                                        const struct exec_row *row, struct error *err);
[[nodiscard]] enum step delete_evaluate(struct batch *b, void *statement, struct error *err); // a batch_evaluate()

#endif
