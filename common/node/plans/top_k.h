// The first rows of a sort with a limit, chosen by what index keys say, before any document is read.
//
// Others write between the choice and the reading. If a picked row has gone or sorts elsewhere by then, one that was
// dropped may belong in its place: the executor then sorts documents, from the beginning.
#ifndef SHARDLET_NODE_TOP_K_H
#define SHARDLET_NODE_TOP_K_H

#include "common/node/plans/plan_run.h"

struct picks;

struct picks *picks_new(struct arena *a, const struct query *q);
// Its document need have only the sort's fields. false: the picks have outgrown their memory, and are of no use.
bool picks_offer(struct picks *p, const struct exec_row *row);
// After the last offer: where the next one is, in the sort's order. false: there are no more.
bool picks_next(struct picks *p, struct exec_row *row);
// Whether the document of the last one sorts where it was picked.
bool picks_confirm(struct picks *p, const bson_t *doc);

#endif
