// Keeps the rows of a sliding window in sorted order, and selects the few that determine an accumulator's result. The
// accumulator then need not read the whole window for each document.
//
// This serves $median, $percentile, $top, $bottom, their N variants, $minN, $maxN and $addToSet. Each row of the window
// costs 32 bytes and its sort key, however small `n` is. Beyond tunables.sorted_window_bytes, the accumulator reads the
// whole window again.
#ifndef SHARDLET_QUERY_SORTED_WINDOW_H
#define SHARDLET_QUERY_SORTED_WINDOW_H

#include "common/query/pipeline/windows/window.h"

struct sorted_window;

// Returns an empty window that lives in `a`, or NULL if no order helps this accumulator. `inputs` has its value for each row.
struct sorted_window *sorted_window_new(struct arena *a, const struct window_rows *rows,
                                        const struct accumulator_call *call, struct column *inputs);

// Moves the window forward. It may yield. Returns false if the keys need too much memory, if a sort key is invalid, or if
// the work was interrupted. The caller must then read whole windows instead, which also reports any error.
[[nodiscard]] bool sorted_window_move(struct sorted_window *s, struct window_range w);

// Sets *out to the result of $median or $percentile, which lives in `scratch`. Returns false for other accumulators. It may
// yield, so check the budget afterwards.
bool sorted_window_quantiles(const struct sorted_window *s, struct arena *scratch, bson_value_t *out);

// Returns the rows that the accumulator must add, in that order, and sets *n to their number. `limit` is the number of
// values that the accumulator keeps, and $addToSet ignores it. The list lives in `scratch`. It may yield, and the list is
// incomplete if the budget has ended the work.
const size_t *sorted_window_select(const struct sorted_window *s, size_t limit, struct arena *scratch, size_t *n);

#endif
