// Pieces of aggregate that its files and explain share.
#ifndef SHARDLET_MONGOS_AGGREGATE_H
#define SHARDLET_MONGOS_AGGREGATE_H

#include "common/query/pipeline/pipeline.h"
#include "common/query/pipeline/writing.h"
#include "mongos/cursors/router_cursor.h"

// A request's pipeline, parsed into `a` (which must live as long as it is used).
struct pipeline *aggregate_parse(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                                 const bson_t *command, struct error *err);
// Parses the router's half of a split pipeline, which may have more stages than a client's pipeline.
struct pipeline *aggregate_parse_merger(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                                        const bson_t *command, struct error *err);

// What a pipeline asks of a collection's shards.
struct aggregate_plan {
  const bson_t *filter; // it selects the shards
  const char *initial;  // "$collStats"...: produced by every shard that has a part; NULL = documents
  bson_value_t initial_argument;
  bool on_router; // it reads or writes other collections, to which this router knows the way and a shard does not
  const struct writing_stage *writes; // the last stage when it is $merge or $out
  struct pipeline_split split;        // when several shards answer, or one of the two above is set
  // The plans for any default collation and for none, if they differ. Otherwise NULL.
  const struct aggregate_plan *variants;
};
// err: CommandNotSupported for what only replica sets have.
bool aggregate_plan(struct operation *op, struct arena *a, const bson_t *stages, const bson_t *let,
                    const bson_t *command, struct aggregate_plan *out, struct error *err);
// Replaces the plan by its variant for the collection. Call it in each attempt.
void aggregate_plan_select(struct aggregate_plan *plan, const struct placement *p);

// The command for each of several shards: the client's with the shards' part of the pipeline.
bson_t *aggregate_for_shards(struct arena *a, const bson_t *body, const struct aggregate_plan *plan);

// {aggregate: 1}: pipelines that begin with a stage of the router's own.
bool run_aggregate_database(struct request *r, const bson_t *stages, bson_t *reply, struct error *err);
// Rows of $shardedDataDistribution.
bool data_distribution(struct request *r, const bson_t ***rows, size_t *n, struct error *err);
// Appends $listClusterCatalog's documents to the empty array.
bool cluster_catalog(struct request *r, const bson_value_t *options, bson_t *array, struct error *err);
// Appends $currentOp's documents to the empty array: of all shards, or with localOps of this router.
bool current_operations(struct request *r, const bson_t *options, bson_t *array, struct error *err);

#endif
