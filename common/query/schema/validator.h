// Parses a collection's validator, which is a filter that its documents must match, and explains why a document fails
// it.
#ifndef SHARDLET_QUERY_VALIDATOR_H
#define SHARDLET_QUERY_VALIDATOR_H

#include "common/query/match/match.h"

// Parses a filter as a validator, in which $where, $text and the operators that sort by distance are errors (BadValue
// or MongoDB's specific code). The result does not point into `filter`.
[[nodiscard]] struct match *validator_parse(struct arena *a, const bson_t *filter, const struct match_options *o,
                                            struct error *err);
// Returns true if the validator can be used for another document. It cannot after a failed evaluation, unless only the
// budget has interrupted it.
bool validator_is_usable(const struct match *m);

// Appends {failingDocumentId, details}, which is MongoDB's errInfo for a document that the filter rejects.
void validator_explain(struct arena *a, const bson_t *filter, const struct match_options *o, const bson_t *doc,
                       bson_t *out);

#endif
