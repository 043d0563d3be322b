// The identity of a finding, by which a baseline recognizes it and chaos spares its operation.
//
// Most findings are identified by their kind, collection, method, and the fields that the filter compares for equality.
// A transaction that is not retried is identified by its first statement and by the function that starts it. Without
// withTransaction, the nearest callers of both count too. Parallel operations are accepted for their whole transaction.
// An unhandled error is identified by its file, its function and the text of its line.
#ifndef SHARDLET_WORKLOAD_FINDING_GROUP_H
#define SHARDLET_WORKLOAD_FINDING_GROUP_H

#include "common/base/error.h"

struct finding_subject {
  const char *kind, *ns, *method;
  const char *cause; // may be NULL
  const char *scope; // the file and the function that start a transaction; may be NULL
  const bson_t *shape;
};

// Returns a text that a finding shares with the variants of its query. It does not depend on the database, on the
// generated part of a collection's name, or on line numbers. Baselines store it, so it must not change.
const char *finding_group_of(struct arena *a, const struct finding_subject *subject);

// A token of `spares` is a hash of a group, so it fits only the name that its collection had in that run. An alias is
// another element of `spares`. It supplies that name, so that a daemon can compute the token of a variant of the name.
struct alias {
  const char *collection;
  uint32_t function_hash; // of the function that has sent the operation; 0 if it is unknown
};

const char *alias_text(struct arena *a, struct alias alias);
// Returns false if the element is a token or a group. The result points into the text.
bool alias_parse(const char *text, struct alias *alias);

#endif
