// A collection's validator: a filter that its documents have to match, and why one does not.
#ifndef SHARDLET_QUERY_VALIDATOR_H
#define SHARDLET_QUERY_VALIDATOR_H

#include "common/query/match/match.h"

// The filter as one of a validator, where $where, $text and what sorts by distance have no place (BadValue). The
// match borrows from nothing.
struct match *validator_parse(struct arena *a, const bson_t *filter, const struct match_options *o, struct error *err);
// For another document. One that could not be evaluated is not, but one that its budget interrupted.
bool validator_is_usable(const struct match *m);

// {failingDocumentId, details}: MongoDB's errInfo for a document that the filter refuses.
void validator_explain(struct arena *a, const bson_t *filter, const struct match_options *o, const bson_t *doc,
                       bson_t *out);

#endif
