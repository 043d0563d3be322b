// Lets the commands on chunks address a sharded time series as MongoDB does: as system.buckets.NAME, and with the fields
// of a bucket. shardlet stores no buckets, so its metadata has the series' own name and fields.
#ifndef SHARDLET_MONGOS_SERIES_NAMES_H
#define SHARDLET_MONGOS_SERIES_NAMES_H

#include "mongos/router.h"

// Rewrites such a request with the series' own names, and leaves all other requests alone. May yield.
[[nodiscard]] bool series_names_admit(struct request *r, struct error *err);

#endif
