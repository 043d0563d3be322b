// Evaluates partial filters with regular expressions (common/query/index/regex_filter.h) on documents before the store
// needs the results. A document is *decided* when its result is cached. These functions may yield through the budget,
// and they fail with its error.
#ifndef SHARDLET_STORE_LOOKAHEAD_H
#define SHARDLET_STORE_LOOKAHEAD_H

#include "common/base/budget.h"
#include "common/store/store.h"

// Returns false if lookahead_entries() has certainly nothing to do for the entry. Does not yield.
bool lookahead_may_concern(const bson_t *entry);
// Decides every document that applying these consecutive entries will test. `first` is the log index of the first one.
// No other fiber may apply entries meanwhile.
[[nodiscard]] bool lookahead_entries(struct store *s, uint64_t first, const bson_t *entries, size_t n, struct budget *b,
                                     struct error *err);
// Decides the documents of a file with record ids in (after, last] for an index that is being built. Ends early if the
// file or the index is dropped. Fails with CannotBuildIndexKeys if a document exceeds the time limit.
[[nodiscard]] bool lookahead_build(struct store *s, uint32_t file, uint32_t index_id, int64_t after, int64_t last,
                                   struct budget *b, struct error *err);

#endif
