// Selects the first rows of a sort with a limit by their index keys, before any document is read.
//
// Writes can occur between the selection and the read. If a selected document has been deleted or sorts differently by
// then, a discarded row may belong in its place. The executor then starts again and sorts the documents themselves.
#ifndef SHARDLET_NODE_TOP_K_H
#define SHARDLET_NODE_TOP_K_H

#include "common/node/plans/plan_run.h"

struct picks;

struct picks *picks_new(struct arena *a, const struct query *q);
// Offers a row, whose document needs only the fields of the sort. Returns false if the picks have exceeded their memory
// limit, after which they are unusable.
bool picks_offer(struct picks *p, const struct exec_row *row);
// Returns the location of the next pick in sort order, or false if there are no more. Call it after the last offer.
bool picks_next(struct picks *p, struct exec_row *row);
// Returns true if the document of the last pick still has the sort key for which it was picked.
bool picks_confirm(struct picks *p, const bson_t *doc);

#endif
