// Collects the statements of logs and samples in bounded memory. Each shape has an exact count and a uniform random
// sample of its filters.
#ifndef SHARDLET_LAUNCHER_PLAN_QUERIES_H
#define SHARDLET_LAUNCHER_PLAN_QUERIES_H

#include "common/base/map.h"
#include "common/workload/statements.h"

struct query_shape {
  const bson_t *shape;
  enum method method;
  const bson_t *written; // for an updateMany, has a field for each path that it writes
  bool has_method, is_upsert, is_collated;
  bool is_distinct_in_transaction;
  int64_t count;
  int64_t with_values; // the part of `count` that the examples represent
  uint8_t **examples;  // BSON filters in random order, so that each prefix is a uniform sample too
  size_t n_examples, cap;
};

struct assignment { // the hashes of an _id, and of the value that an update has set in that document
  uint64_t id, value;
};

struct assignment assignment_of(const bson_value_t *id, const bson_value_t *value);

struct field_updates {
  int64_t all, multi;             // updates that may change the field, and those of them that are updateMany
  int64_t deliberate;             // updates that certainly change it, or that write no other field except times
  struct assignment *assignments; // of the first of the other updates
  size_t n_assignments, cap;
};

// The operations of each channel are recorded apart, because only the best channel counts. See evidence.h.
enum channel {
  CHANNEL_DIRECT, // a fair sample of the operations as the application sent them
  CHANNEL_SHARD,  // a fair sample of the operations that reached a shard
  CHANNEL_SLOW,   // operations that a threshold or a filter has selected
  CHANNELS
};

enum server_role { SERVER_UNKNOWN, SERVER_PRIMARY, SERVER_SECONDARY }; // a router counts as a primary

struct provenance { // of an entry
  enum channel channel;
  enum server_role role;
  bool is_filtered, is_of_mongod, is_of_test_report;
};

enum unread_reason { UNREAD_TRUNCATED, UNREAD_NO_FILTERS, UNREAD_TOO_MANY_SHAPES, UNREAD_REASONS };

struct collection_queries { // of one channel
  int64_t count;            // reads, updates and deletes
  int64_t writes;           // the updates and deletes among them
  int64_t inserts;          // documents
  int64_t out_stages;       // pipelines that replace the collection with $out
  int64_t without_values;
  int64_t filtered, of_mongod, of_secondary, of_test_report; // queries and inserts, by their provenance
  int64_t unread[UNREAD_REASONS];                            // entries whose filters are unknown
  struct query_shape **shapes;
  size_t n_shapes, cap;
  struct map *updates; // path -> struct field_updates
};

struct queried_collection {
  const char *ns;
  struct collection_queries *records[CHANNELS]; // NULL if the channel has no entry
  bool is_sharded;                              // according to the entry of a shard
  bool has_fair_sample;
};

struct queries {
  struct arena *arena;
  struct provenance provenance; // the caller sets it before it adds the statements of an entry
  bool has_sample_of_primary;
  struct queried_collection **collections;
  size_t n, cap;
  struct map *by_ns, *by_shape;
  struct map *views, *collations; // namespace -> bson_t, from the dump's metadata
  struct map *time_series;        // the namespaces that the queries reveal as time series collections
  size_t shape_bytes, example_bytes, max_examples, n_assignments;
};

struct queries *queries_new(struct arena *a);  // The arena owns the result.
void queries_free_examples(struct queries *q); // Releases most of the memory of a result that is no longer needed.
// Registers the options of a collection or view, so that its queries get its collation or its pipeline.
void queries_declare(struct queries *q, const char *db, const char *ns, const bson_t *options);
// Makes each view that is defined on another view refer to the collection. Call it after the last declaration.
void queries_resolve_views(struct queries *q);
struct queried_collection *queries_find(const struct queries *q, const char *ns); // Returns NULL if there are none.

// Records that a collection is a time series collection. `ns` may also be the namespace of its buckets.
void queries_mark_time_series(struct queries *q, const char *ns);
// Returns the name of the time series collection if `name` is the name of its buckets, and otherwise NULL.
const char *time_series_of_buckets(const char *name);

void queries_mark_sharded(struct queries *q, const char *ns);
void queries_count_unread(struct queries *q, const char *ns, enum unread_reason reason);

// These functions return false if the limit on the memory for shapes is reached.
bool queries_add(struct queries *q, const struct statement *s, int64_t count, bool has_values);
bool queries_add_shape(struct queries *q, const char *ns, const bson_t *shape, int64_t count);
bool queries_add_inserts(struct queries *q, const char *ns, int64_t documents);

#endif
