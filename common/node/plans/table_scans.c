// See table_scans.h.
#include "common/node/plans/table_scans.h"

#include <string.h>

#include "common/query/pipeline/rewrite/rewrite.h"

static bool forbidden;

void table_scans_add_parameter(struct parameters *p) {
  parameters_add_bool(p, "notablescan", &forbidden, true);
}

bool table_scan_check(const struct collection *c, const struct query *q, const struct plan *p, struct error *err) {
  if (!forbidden || p->empty || p->index_name || p->n_branches || bson_empty(q->filter)) return true;
  if (filter_is_guard(q->filter)) return true; // the client has sent no filter
  bool internal = !strcmp(c->db, "admin") || !strcmp(c->db, "config") || !strcmp(c->db, "local");
  return internal || !strncmp(c->name, "system.", strlen("system.")) ||
         error_set(err, ERR_NoQueryExecutionPlans,
                   "error processing query: ns=%s planner returned error :: caused by :: No indexed plans available, "
                   "and running with 'notablescan'",
                   c->ns);
}
