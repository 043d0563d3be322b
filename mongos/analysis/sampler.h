// Samples of the reads and writes that come through this router, for analyzeShardKey.
//
// Which collections are sampled stands in config.queryAnalyzers, the samples in config.sampledQueries. A collection has
// 10,000 places there, which routers fill in turn: it may be sampled for ever. A client never waits for its sample to
// be stored, and those that cannot be are lost.
#ifndef SHARDLET_MONGOS_ANALYSIS_SAMPLER_H
#define SHARDLET_MONGOS_ANALYSIS_SAMPLER_H

#include "mongos/analysis/subject.h"

#define SAMPLED_QUERIES "sampledQueries"

struct sampler *sampler_new(struct router *rt);
void sampler_free(struct sampler *s); // NULL is allowed

void sampler_take(struct sampler *s, const struct request *r); // after a command that went well; does not yield
// Stores what was taken, learns what other routers were told, and removes what is old or of dropped collections.
void sampler_tick(struct operation *op, struct sampler *s);
bool sampler_flush(struct operation *op, struct sampler *s, struct error *err); // the first of these

bool run_configure_analyzer(struct request *r, bson_t *reply, struct error *err);
// The documents of $listSampledQueries, in the request's arena.
bool sampled_queries(struct request *r, const bson_value_t *argument, const bson_t ***docs, size_t *n,
                     struct error *err);
void sampler_append_status(const struct sampler *s, bson_t *reply); // queryAnalyzers of serverStatus

#endif
