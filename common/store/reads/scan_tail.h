// Continues a scan that has reached its end, for tailable cursors.
#ifndef SHARDLET_STORE_SCAN_TAIL_H
#define SHARDLET_STORE_SCAN_TAIL_H

#include "common/store/reads/scan.h"

// Lets a saved forward scan in insertion order return the documents that were inserted after its last row. Fails with
// CappedPositionLost if that row's document has been deleted.
[[nodiscard]] bool scan_tail(struct scan *s, struct error *err);

// Checks a saved scan of a capped collection in insertion order. Fails with CappedPositionLost if the last document
// that it returned is gone.
[[nodiscard]] bool scan_keeps_position(const struct scan *s, struct error *err);

#endif
