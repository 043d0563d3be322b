// Counts the rows of an index scan without returning them.
#ifndef SHARDLET_STORE_SCAN_COUNT_H
#define SHARDLET_STORE_SCAN_COUNT_H

#include "common/store/reads/scan.h"

// Advances the scan by exactly `n` rows, which have the same file, range and traits as the row that scan_next() has just
// returned. That row's key becomes invalid. Returns false and changes nothing if fewer rows remain, or if the rows must
// be examined one by one. Does not yield.
bool scan_pass_rows(struct scan *s, int64_t n);

#endif
