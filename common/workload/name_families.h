// Sorts the names of one run into families, whose members differ only in generated parts. This function is pure.
#ifndef SHARDLET_WORKLOAD_NAME_FAMILIES_H
#define SHARDLET_WORKLOAD_NAME_FAMILIES_H

#include "common/base/arena.h"

// Returns the pattern of each name's family, such as jobs_*, or NULL for an ordinary name. A name may occur repeatedly.
const char **family_patterns(struct arena *a, const char *const *names, size_t n);

#endif
