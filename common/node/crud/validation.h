// Document validation, which a collection's options {validator, validationLevel, validationAction} define.
#ifndef SHARDLET_NODE_VALIDATION_H
#define SHARDLET_NODE_VALIDATION_H

#include "common/base/budget.h"
#include "common/node/node.h"

// Checks the three validation options of a create or collMod command. Fails with BadValue, with InvalidOptions for one
// of the cluster's internal collections, or with an error of the filter's parser.
[[nodiscard]] bool validation_check(struct arena *a, const char *ns, const bson_t *command, struct error *err);
// Returns the collection's options with the command's validation options applied. If `modifies` is set, it also fills
// in the default level and action, as collMod does.
const bson_t *validation_options(struct arena *a, const bson_t *options, const bson_t *command, bool modifies);

struct validators; // a cache of parsed validators, by collection
struct validators *validators_new(void);
void validators_free(struct validators *v); // NULL is allowed

// The parts of a collection that validation depends on.
enum { VALIDATED_UUID_BYTES = 16 };
struct validated {
  const uint8_t *uuid;
  uint64_t generation;
  const bson_t *options;
};

struct validity {
  bool invalid;
  const bson_t *refusal; // {errInfo}; NULL if the document is accepted with a warning
};

// Validates `doc`. `before` is the version that it replaces, or NULL. Yields if the budget allows it. The result is
// meaningless if the budget has ended.
struct validity validation_judge(struct validators *v, struct arena *a, const struct validated *c, const bson_t *before,
                                 const bson_t *doc, struct budget *budget);
// Acts on a verdict. For an invalid document, it logs a warning or fails with DocumentValidationFailure, whose errInfo
// is allocated from `a`.
[[nodiscard]] bool validation_enforce(struct arena *a, const char *ns, const bson_t *doc, struct validity v,
                                      struct error *err);

#endif
