// Samples the reads and writes on this router for analyzeShardKey.
//
// config.queryAnalyzers lists the sampled collections, and config.sampledQueries stores the samples. Each collection
// has 10,000 slots, which routers overwrite in rotation, so sampling can stay enabled indefinitely. A client never
// waits for its sample to be stored, and a sample that cannot be stored is dropped.
#ifndef SHARDLET_MONGOS_ANALYSIS_SAMPLER_H
#define SHARDLET_MONGOS_ANALYSIS_SAMPLER_H

#include "mongos/analysis/subject.h"

#define SAMPLED_QUERIES "sampledQueries"

struct sampler *sampler_new(struct router *rt);
void sampler_free(struct sampler *s); // Accepts NULL.

void sampler_take(struct sampler *s, const struct request *r); // Samples a command that has succeeded. Does not yield.
// Stores the pending samples, loads the settings that were made through other routers, and removes samples that are old
// or belong to dropped collections. May yield.
void sampler_tick(struct operation *op, struct sampler *s);
// Stores the pending samples. May yield.
[[nodiscard]] bool sampler_flush(struct operation *op, struct sampler *s, struct error *err);

[[nodiscard]] bool run_configure_analyzer(struct request *r, bson_t *reply, struct error *err);
// Returns the documents of $listSampledQueries in the request's arena. May yield.
[[nodiscard]] bool sampled_queries(struct request *r, const bson_value_t *argument, const bson_t ***docs, size_t *n,
                                   struct error *err);
void sampler_append_status(const struct sampler *s, bson_t *reply); // Appends queryAnalyzers of serverStatus.

#endif
