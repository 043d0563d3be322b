// All that a write evaluates for one document: its new version, what the validator says of that, the record for
// retries.
//
// The locks that a statement holds, and effects that are not proposed, allow no yield. So what takes long is given up,
// and done again on a copy while others run (STEP_LONG); that counts if document and validator are still the same
// then. A document that others change each time is reserved for the next try (batch_reserve()).
#ifndef SHARDLET_NODE_PREPARATION_H
#define SHARDLET_NODE_PREPARATION_H

#include "common/node/crud/validation.h"
#include "common/node/crud/write_batch.h"

struct preparation {
  const bson_t *after; // NULL: the document is deleted
  bool modified;       // false: nothing is written, and the rest says nothing
  bool validated;      // `validity` is computed even if the document is not modified
  struct validity validity;
  const bson_t *outline; // of an update's changes (common/query/update/outline.h); may be NULL
  const bson_t *answer;  // NULL: nobody needs a record
};

// Its functions are given `before` NULL for a new document, and use nothing that others can change.
struct recipe {
  // Sets `after`, and `modified` and `validated` if they matter. NULL: a delete.
  bool (*make)(void *statement, struct arena *a, const bson_t *before, struct preparation *out, struct error *err);
  const bson_t *(*answer)(void *statement, struct arena *a, const bson_t *before, const bson_t *after);
  void *statement;
  struct budget *budget; // that they spend from
};

// row NULL: the document is new. *out lives until the batch's next document.
enum step prepare_document(struct batch *b, const struct collection *c, const struct exec_row *row,
                           const struct recipe *recipe, struct preparation *out, struct error *err);

#endif
