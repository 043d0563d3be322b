// Inserts into system.buckets.NAME, which mongorestore sends to restore the time series collection NAME.
#ifndef SHARDLET_SERVICE_BUCKET_INSERT_H
#define SHARDLET_SERVICE_BUCKET_INSERT_H

#include "common/service/requests/command.h"

// Unpacks the buckets of an insert command and inserts their measurements into `collection`. The first error fails the
// whole command, and earlier measurements remain. May yield.
[[nodiscard]] bool bucket_insert_run(struct request *r, struct dispatcher *d, const char *collection, bson_t *reply,
                                     struct error *err);

#endif
