// The functions that the files of aggregate share with each other and with explain.
#ifndef SHARDLET_MONGOS_AGGREGATE_H
#define SHARDLET_MONGOS_AGGREGATE_H

#include "common/query/pipeline/pipeline.h"
#include "common/query/pipeline/writing.h"
#include "mongos/cursors/router_cursor.h"

// Parses a request's pipeline into `a`, which must live as long as the pipeline is used.
[[nodiscard]] struct pipeline *aggregate_parse(struct operation *op, struct arena *a, const bson_t *stages,
                                               const bson_t *let, const bson_t *command, struct error *err);
// Parses the router's half of a split pipeline, which may have more stages than a client's pipeline.
[[nodiscard]] struct pipeline *aggregate_parse_merger(struct operation *op, struct arena *a, const bson_t *stages,
                                                      const bson_t *let, const bson_t *command, struct error *err);

// The division of a pipeline between a collection's shards and the router.
struct aggregate_plan {
  const bson_t *filter; // selects the target shards
  // A first stage such as "$collStats", which runs on every shard with a part; NULL if it reads documents.
  const char *initial;
  bson_value_t initial_argument;
  bool on_router;                     // the pipeline accesses other collections, which only the router can route to
  const struct writing_stage *writes; // the last stage when it is $merge or $out
  struct pipeline_split split;        // used if several shards are targeted, or if `on_router` or `writes` is set
  // The plans for any default collation and for none, if they differ. Otherwise NULL.
  const struct aggregate_plan *variants;
};
// Plans a pipeline. Fails with CommandNotSupported for a stage that only replica sets support.
[[nodiscard]] bool aggregate_plan(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                                  const bson_t *command, struct aggregate_plan *out, struct error *err);
// Replaces the plan by its variant for the collection. Call it in each attempt.
void aggregate_plan_select(struct aggregate_plan *plan, const struct placement *p);

// Builds the command for each of several shards. It is the client's command with the shards' part of the pipeline.
bson_t *aggregate_for_shards(struct arena *a, const bson_t *body, const struct aggregate_plan *plan);

// Runs {aggregate: 1}, whose pipeline begins with a stage that the router produces itself.
[[nodiscard]] bool run_aggregate_database(struct request *r, const bson_t *stages, bson_t *reply, struct error *err);
// Returns the rows of $shardedDataDistribution.
[[nodiscard]] bool data_distribution(struct request *r, const bson_t ***rows, size_t *n, struct error *err);
// Appends $listClusterCatalog's documents to the empty array.
[[nodiscard]] bool cluster_catalog(struct request *r, const bson_value_t *options, bson_t *array, struct error *err);
// Appends $currentOp's documents to the empty array. They describe all shards, or this router if localOps is set.
[[nodiscard]] bool current_operations(struct request *r, const bson_t *options, bson_t *array, struct error *err);

#endif
