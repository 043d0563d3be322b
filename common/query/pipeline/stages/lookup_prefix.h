// Runs the constant leading stages (the prefix) of a $lookup's pipeline once, and caches their results.
//
// The prefix ends before the first stage that reads a variable of the $lookup, is random, or runs a script. It is
// determined after the rewrites, which depend on the variables' values. The pipeline is therefore rewritten for each
// document, and the cache is used only if the prefix is the same. Nothing is cached in these cases:
//
// - The $lookup has a localField, or one of its leading $match stages reads a variable. An index or the shard key may
//   then serve the join instead. The stages of a view in `from` do not count as leading.
// - The pipeline uses $meta, begins with $documents, or reads a view with random stages.
// - One result exceeds 16 MB, all results exceed 100 MB, or they do not fit into common/base/cache_memory.h. In a
//   transaction, a marker replaces an oversized result, so that the read succeeds.
// - The pipeline and the pipelines around it have more than MAX_STACKED_STAGES stages together.
//
// A later $limit can end the pipeline early unless a $sort or $group precedes it, and the cache could then read far
// more than the plain evaluation. It therefore reads at most tunables.lookup_ahead_documents for each input document so
// far, and tries again after four times as many inputs. An error only abandons the cache. A failed read would abort a
// transaction, so a transaction does not cache such a pipeline.
#ifndef SHARDLET_QUERY_LOOKUP_PREFIX_H
#define SHARDLET_QUERY_LOOKUP_PREFIX_H

#include "common/query/pipeline/pipeline_internal.h"

struct lookup_prefix;

// `from` is the joined collection, and the names of `own_variables` are those of the stage's `let`. The arguments must
// outlive the result, which the stage's pipeline owns.
struct lookup_prefix *lookup_prefix_new(struct stage *s, const char *from, const bson_t *own_variables);

// Starts `stages` on the cached results, with the values of all variables in `let`. *out lives in `a`, and it can be read
// until the next call. It is NULL if the caller must run the stages on the collection. May yield.
[[nodiscard]] bool lookup_prefix_start(struct lookup_prefix *c, struct arena *a, const bson_t *stages,
                                       const bson_t *let, struct pipeline **out, struct error *err);

#endif
