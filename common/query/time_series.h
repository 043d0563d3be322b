// The options of time series collections, and the rules that follow from them.
//
// A time series collection stores each measurement as an ordinary document. The bucketing options are validated and
// reported, but they do not affect storage. None of these functions yields, and each error is MongoDB's.
#ifndef SHARDLET_QUERY_TIME_SERIES_H
#define SHARDLET_QUERY_TIME_SERIES_H

#include "common/base/arena.h"
#include "common/base/error.h"

struct time_series {
  const char *time_field;
  const char *meta_field; // NULL if there is none
};

// Reads the field names from a collection's options, into which they point. Returns false for other kinds of collection.
bool time_series_of(const bson_t *options, struct time_series *out);
// Returns whether the dotted path is the meta field or lies within it.
bool time_series_is_meta(const struct time_series *t, const char *path);

// This flag in `timeseriesFields` of config.collections tells routers that the shards sort the meta field.
#define SORTS_META_FIELD "sortsMetaFields"
// The daemons add this flag to the insert of a restored bucket or a replayed update.
#define KEEP_META_ORDER_FIELD "_keepMetaOrder"
// Returns whether an insert command restores stored measurements, whose meta field must keep its order.
bool time_series_is_restore(const bson_t *insert);

#define MEASUREMENT_META "measurementMeta" // in an oplog entry: a document with only the meta field, if there is one
#define MEASUREMENT_HASH "measurementHash"
// Returns a hash of the measurement's fields in any order. It leaves out the meta field, which is the only one that an
// update can change. Oplog entries store the hash as MEASUREMENT_HASH, so the function must never change.
int64_t time_series_hash(const struct time_series *t, const bson_t *doc);

// Validates the field `timeseries` of `holder`, which is a command or a stage. `where` is its name in error messages.
// Sets *out to the option with its defaults, allocated in `a`, or to NULL if the field is missing or null.
[[nodiscard]] bool time_series_parse(struct arena *a, const char *where, const bson_t *holder, const bson_t **out,
                                     struct error *err);
// Applies the field `timeseries` of a collMod command to *options, which are those of a time series collection.
[[nodiscard]] bool time_series_modify(struct arena *a, const bson_t *command, const bson_t **options,
                                      struct error *err);
// Returns the interval to which MongoDB rounds the start of a bucket. `options` are those of a time series collection.
int64_t time_series_rounding_seconds(const bson_t *options);
// Returns whether a collection's options contain exactly this result of time_series_parse().
bool time_series_matches(const bson_t *options, const bson_t *parsed);

// Checks that a document has a date in its time field.
[[nodiscard]] bool time_series_check_measurement(const struct time_series *t, const bson_t *doc, struct error *err);
// Checks that an update selects and changes only the meta field. `change` is NULL for a pipeline.
[[nodiscard]] bool time_series_check_update(const struct time_series *t, const bson_t *filter, const bson_t *change,
                                            bool multi, bool upsert, struct error *err);
// Checks the restrictions on findAndModify of a time series. `command` is the command's body.
[[nodiscard]] bool time_series_check_find_and_modify(const bson_t *command, bool retryable, struct error *err);
// Checks the type and the options of an index specification.
[[nodiscard]] bool time_series_check_index(const struct time_series *t, const bson_t *spec, struct error *err);
// Checks that a shard key consists of meta fields, optionally followed by the time field.
[[nodiscard]] bool time_series_check_shard_key(const struct time_series *t, const bson_t *key, struct error *err);

#endif
