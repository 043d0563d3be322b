// Collects the chunks of one collection from the config servers, their files from the shards, and the versions that the
// routers have cached. The shards and the routers are reached through control connections. Results are in op's arena.
#ifndef SHARDLET_MONGOS_CHUNKS_LISTING_H
#define SHARDLET_MONGOS_CHUNKS_LISTING_H

#include "common/tools/control/roster.h"
#include "mongos/router.h"

struct cluster_outline {
  struct router *rt;
  struct roster *roster;
  struct daemon_list routers;
  struct shard_type *shards;
  size_t n_shards;
};

struct listing_request {
  const char *ns;
  const bson_t *find; // a shard key or a prefix of one, whose chunks are the only ones to list, or NULL
  const bson_t *next; // the result of an earlier call for this collection, or NULL
  size_t bytes;       // the approximate limit on the size of the chunks' rows; at least one chunk is listed
};

// Appends the fields of a collection that follow `ns` to `out`. Sets *next to the position at which to continue, or to
// NULL after the last chunk. Fails with NamespaceNotFound, with BadValue if `find` is no prefix of the shard key, or if
// the config servers cannot be read. A shard or a router that fails is only marked. May yield.
[[nodiscard]] bool listing_append(struct operation *op, const struct cluster_outline *cluster,
                                  const struct listing_request *request, bson_t *out, const bson_t **next,
                                  struct error *err);
// Explains that an error has come from the config servers. Returns false.
[[nodiscard]] bool listing_catalog_failed(struct error *err);

#endif
