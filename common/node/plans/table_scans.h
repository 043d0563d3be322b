// The parameter notablescan, which rejects queries that no index supports.
#ifndef SHARDLET_NODE_TABLE_SCANS_H
#define SHARDLET_NODE_TABLE_SCANS_H

#include "common/node/plans/plan.h"
#include "common/service/parameters/parameters.h"

void table_scans_add_parameter(struct parameters *p);
// Fails with NoQueryExecutionPlans if notablescan is on and the plan reads the whole collection. As in MongoDB, empty
// filters, system collections and the databases admin, config and local are exempt.
[[nodiscard]] bool table_scan_check(const struct collection *c, const struct query *q, const struct plan *p,
                                    struct error *err);

#endif
