// Creating and changing time series collections (see common/query/time_series.h). None of these functions yields.
//
// A time series collection has two internal indexes, which clients do not see. The _id index identifies documents in
// the store and in migrations. The time index serves expiry, and time ranges over all series.
#ifndef SHARDLET_NODE_TIME_SERIES_CATALOG_H
#define SHARDLET_NODE_TIME_SERIES_CATALOG_H

#include "common/node/node.h"
#include "common/query/time_series.h"

#define TIME_INDEX_NAME "_time_"

// Reads the collection's field names, which are valid as long as `c` is. Returns false if `c` is NULL or of another kind.
bool collection_time_series(const struct collection *c, struct time_series *out);
// Returns whether the index is one of the internal indexes of a time series collection.
bool index_is_internal(const struct collection *c, const struct index *i);
// Returns whether inserts sort the fields within the meta field. Collections that an earlier release created keep the
// client's order, because their existing series would otherwise split, and queries would miss the new measurements.
bool collection_sorts_meta(const struct collection *c);
// Like collection_index_by_key(), but skips internal indexes.
const struct index *collection_public_index_by_key(const struct collection *c, const bson_t *key);
// Returns the number of the collection's indexes that are not internal.
int32_t collection_public_indexes(const struct collection *c);
// Returns the number of seconds after which the index expires documents, or -1 if it does not.
int64_t index_expiry_seconds(const struct collection *c, const struct index *i);

// Validates a create command that has the option `timeseries`, and sets *options to the collection's options.
[[nodiscard]] bool time_series_create_options(struct arena *a, const bson_t *command, const bson_t **options,
                                              struct error *err);
// Returns the array of index specifications with which a collection is created, or NULL for other kinds of collection.
const bson_t *time_series_first_indexes(struct arena *a, const bson_t *options);
// Returns the options of a time series collection with another expireAfterSeconds. A negative value removes it.
const bson_t *time_series_with_expiry(struct arena *a, const bson_t *options, int32_t seconds);
// Rejects the options of a collMod command that do not apply to the kind of `c`.
[[nodiscard]] bool time_series_check_coll_mod(const struct collection *c, const bson_t *command, struct error *err);

#endif
