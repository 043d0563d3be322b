// A rival for the scan of a time series or of its time index, if the filter has conditions inside the meta field.
//
// Such a condition cannot bound an index on the whole meta field. All measurements with the same first key field form a
// series, however, and they have the same result. The plan therefore tests one measurement, and skips its series if it
// fails. The plan counts and is logged as a collection scan, because MongoDB scans its buckets for such a filter.
#ifndef SHARDLET_NODE_SERIES_PLAN_H
#define SHARDLET_NODE_SERIES_PLAN_H

#include "common/node/plans/candidate.h"

// Returns false if the query, the collection or the plan `first` does not admit this rival. Does not yield.
bool series_plan_consider(const struct planning *g, const struct plan *first, struct candidate *out);

#endif
