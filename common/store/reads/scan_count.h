// Shortcuts through the rows of a long scan.
#ifndef SHARDLET_STORE_SCAN_COUNT_H
#define SHARDLET_STORE_SCAN_COUNT_H

#include "common/store/reads/scan.h"

// Advances the scan by exactly `n` rows, which have the same file, range and traits as the row that scan_next() has just
// returned. That row's key becomes invalid. Returns false and changes nothing if fewer rows remain, or if the rows must
// be examined one by one. Does not yield.
bool scan_pass_rows(struct scan *s, int64_t n);

// Steps to the next row of the file that a collection scan is reading, and returns its document, which is valid until the
// next step. Returns NULL if scan_next() must take that step. Does not yield.
const bson_t *scan_next_in_file(struct scan *s, uint32_t *file, int64_t *rid);

#endif
