// $queryStats: how often queries of each shape (query/shape.h) ran in this process, and what they took.
//
// Off until the parameter internalQueryStatsRateLimit says how many finds and aggregates a second are counted (-1:
// all), or until internalQueryStatsSampleRate selects a fraction of them. A query counts when its cursor ends, with all
// of its getMores. Memory is bounded, and the shapes that were used longest ago are evicted.
#ifndef SHARDLET_SERVICE_QUERY_STATS_H
#define SHARDLET_SERVICE_QUERY_STATS_H

#include "common/service/parameters/parameters.h"

void query_stats_add_parameter(struct parameters *p, int64_t *rate);
// examines: this process reads documents itself, so that keysExamined and its like are known.
struct query_stats *query_stats_new(const int64_t *rate, bool examines);
void query_stats_free(struct query_stats *s); // NULL is allowed

// After every command of a client. Does not yield.
void query_stats_count(struct query_stats *s, const struct request *r, int64_t micros, const bson_t *reply);
// The stage's documents. May yield.
bool query_stats_list(struct query_stats *s, struct request *r, const bson_value_t *argument, bson_t *array,
                      struct error *err);
// For explain: the queryShapeHash by which a find or an aggregate is listed. Nothing for other commands.
void query_stats_append_hash(const struct request *r, const bson_t *command, bson_t *reply);
void query_stats_append_status(const struct query_stats *s, bson_t *metrics);

#endif
