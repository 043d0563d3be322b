// Tells where a range file is on disk.
#ifndef SHARDLET_STORE_LOCATION_H
#define SHARDLET_STORE_LOCATION_H

#include "common/store/store.h"

// Returns the absolute path in `a`. A new file may not exist before its first commit. Does not yield.
const char *range_file_path(struct arena *a, const struct range_file *f);

#endif
