// The stage $listClusterCatalog, which lists the collections and views of a database. On admin, it lists all databases.
#ifndef SHARDLET_SERVICE_AGGREGATION_CATALOG_LISTING_H
#define SHARDLET_SERVICE_AGGREGATION_CATALOG_LISTING_H

#include "common/bson/doc_array.h"
#include "common/service/requests/command.h"

struct catalog_listing {
  struct request *r;
  struct dispatcher *dispatcher;
  // Appends the fields that describe the collection's sharding, and may yield. It is NULL on a plain replica set.
  bool (*append_placement)(struct catalog_listing *l, const char *db, const char *ns, bson_t *row, struct error *err);
  void *ctx;
  struct bson_array rows;
  bool shards, tracked, balancing; // the stage's options, which catalog_listing_run() sets
};

// Adds the stage's documents to l->rows. Fails if the options are invalid. May yield.
[[nodiscard]] bool catalog_listing_run(struct catalog_listing *l, const bson_value_t *options, struct error *err);

#endif
