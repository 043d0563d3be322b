// Computes everything that a write needs for one document: its new version, the validator's verdict on that version,
// and the record for retries.
//
// A statement may not yield while it holds locks or has unproposed effects. A slow evaluation is therefore abandoned,
// and repeated on a copy with yields allowed (STEP_LONG). Its result is used if the document and the validator are
// still the same afterwards. If other writes keep changing the document, it is reserved for the next attempt
// (batch_reserve()).
#ifndef SHARDLET_NODE_PREPARATION_H
#define SHARDLET_NODE_PREPARATION_H

#include "common/node/crud/validation.h"
#include "common/node/crud/write_batch.h"

struct preparation {
  const bson_t *after; // NULL: the document is deleted
  bool modified;       // if false, nothing is written and the other results are meaningless
  struct validity validity;
  const bson_t *outline; // describes an update's changes (common/query/update/outline.h); may be NULL
  const bson_t *answer;  // the record for retries, or NULL if none is needed
};

// Describes how to evaluate a document. The functions get NULL as `before` for a new document. They may yield, so they
// must not use data that other operations can change.
struct recipe {
  // Sets `after`, and also `modified` if it matters. It is NULL for a delete.
  bool (*make)(void *statement, struct arena *a, const bson_t *before, struct preparation *out, struct error *err);
  const bson_t *(*answer)(void *statement, struct arena *a, const bson_t *before, const bson_t *after);
  void *statement;
  struct budget *budget; // the work budget of both functions
};

// Evaluates the recipe for `row`, which is NULL for a new document. *out is valid until the batch's next document.
[[nodiscard]] enum step prepare_document(struct batch *b, const struct collection *c, const struct exec_row *row,
                                         const struct recipe *recipe, struct preparation *out, struct error *err);

#endif
