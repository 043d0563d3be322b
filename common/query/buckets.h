// Conversion between measurements and MongoDB's time series buckets. shardlet does not store buckets, but mongodump
// reads them from system.buckets.NAME and mongorestore inserts them there. None of these functions yields.
#ifndef SHARDLET_QUERY_BUCKETS_H
#define SHARDLET_QUERY_BUCKETS_H

#include "common/query/time_series.h"

// Returns NAME if the collection's name is system.buckets.NAME, and otherwise NULL. The result points into the argument.
const char *buckets_owner(const char *collection);
// Returns DB.NAME, allocated in `a`, if the namespace is DB.system.buckets.NAME, and otherwise NULL.
const char *buckets_series_namespace(struct arena *a, const char *ns);
const char *buckets_namespace(struct arena *a, const char *series_ns); // Does the reverse.
// Renames the fields `meta` and `control.min.TIME` of a shard key or its value to those of a measurement. `series` is the
// option `timeseries`.
const bson_t *buckets_key_of_series(struct arena *a, const bson_t *series, const bson_t *key);
// Returns a pipeline, allocated in `a`, that turns each measurement into an uncompressed bucket of its own. `options`
// are those of a time series collection. `sorts_meta` says whether its inserts sort the fields within the meta field.
const bson_t *buckets_pipeline(struct arena *a, const bson_t *options, bool sorts_meta);
// Returns whether a restore must keep the order within the bucket's meta field, because the bucket is from a collection
// that sorts it. An unsorted order is then the result of an update. Any other bucket has the order in which the client
// sent the fields, and keeping it would separate the restored measurements from later ones of the same series.
bool bucket_keeps_meta_order(const bson_t *bucket);
// Sets *docs to the *n measurements of an uncompressed or compressed bucket, allocated in `a`. Fails with BadValue if
// the bucket is malformed or too large.
[[nodiscard]] bool bucket_unpack(struct arena *a, const struct time_series *t, const bson_t *bucket, bson_t ***docs,
                                 size_t *n, struct error *err);

#endif
