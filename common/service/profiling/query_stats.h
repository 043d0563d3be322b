// Implements $queryStats, which shows how often the queries of each shape (query/shape.h) have run in this process, and
// what they have cost.
//
// Off until the parameter internalQueryStatsRateLimit says how many finds and aggregates a second are counted (-1:
// all), or until internalQueryStatsSampleRate selects a fraction of them. A query counts when its cursor ends, with all
// of its getMores. Memory is bounded, and the shapes that were used longest ago are evicted.
#ifndef SHARDLET_SERVICE_QUERY_STATS_H
#define SHARDLET_SERVICE_QUERY_STATS_H

#include "common/service/parameters/parameters.h"

void query_stats_add_parameter(struct parameters *p, int64_t *rate);
// `examines` is true if this process reads documents itself, so that it knows metrics such as keysExamined.
struct query_stats *query_stats_new(const int64_t *rate, bool examines);
void query_stats_free(struct query_stats *s); // NULL is allowed

// Updates the statistics. Call it after each command of a client. Does not yield.
void query_stats_count(struct query_stats *s, const struct request *r, int64_t micros, const bson_t *reply);
// Appends the stage's documents to the array. May yield.
[[nodiscard]] bool query_stats_list(struct query_stats *s, struct request *r, const bson_value_t *argument,
                                    bson_t *array, struct error *err);
// Appends to the reply of explain the queryShapeHash under which a find or an aggregate is listed. Appends nothing for
// other commands.
void query_stats_append_hash(const struct request *r, const bson_t *command, bson_t *reply);
void query_stats_append_status(const struct query_stats *s, bson_t *metrics);

#endif
