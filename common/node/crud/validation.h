// Validators of collections: {validator, validationLevel, validationAction} of a collection's options.
#ifndef SHARDLET_NODE_VALIDATION_H
#define SHARDLET_NODE_VALIDATION_H

#include "common/base/budget.h"
#include "common/node/node.h"

// The three fields of a command (create, collMod) that are well-formed. err BadValue, InvalidOptions (a collection of
// the cluster's own), what parsing the filter says.
bool validation_check(struct arena *a, const char *ns, const bson_t *command, struct error *err);
// A collection's options with those of the command in their place. modifies: as collMod leaves them, with the defaults.
const bson_t *validation_options(struct arena *a, const bson_t *options, const bson_t *command, bool modifies);

struct validators; // parsed, by collection
struct validators *validators_new(void);
void validators_free(struct validators *v); // NULL is allowed

// What counts of a collection.
enum { VALIDATED_UUID_BYTES = 16 };
struct validated {
  const uint8_t *uuid;
  uint64_t generation;
  const bson_t *options;
};

struct validity {
  bool invalid;
  const bson_t *refusal; // {errInfo}; NULL: the document is taken all the same
};

// before: what the document replaces, NULL = nothing. Yields if the budget does; says anything once that has ended.
struct validity validation_judge(struct validators *v, struct arena *a, const struct validated *c, const bson_t *before,
                                 const bson_t *doc, struct budget *budget);
// Warns in the log, or fails: DocumentValidationFailure, with errInfo in `a`.
bool validation_enforce(struct arena *a, const char *ns, const bson_t *doc, struct validity v, struct error *err);

#endif
