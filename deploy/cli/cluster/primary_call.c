#include "deploy/cli/cluster/primary_call.h"

#include "common/bson/doc.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"

enum { RETRY_MS = 20 };

bool primary_call_run(struct operation *op, struct set *set, struct primary_call *call, struct error *err) {
  int64_t until = loop_now_ms(op->loop) + election_limit_ms(membership_failover_ms(set));
  do {
    const struct roster *r = fleet_look(op, set->fleet, set);
    const struct roster_daemon *d = election_primary(r, set->name);
    if (!check_electable(r, set, err)) return false;
    (void)error_set(err, ERR_NotWritablePrimary, "%s has no primary.", set->name);
    if (!d) continue;
    call->primary = d->source;
    if (member_call(op, call->primary, "admin", call->body, call->timeout_ms, &call->reply, err)) {
      if (!doc_has(call->reply, "writeErrors") && !doc_has(call->reply, "writeConcernError")) return true;
      (void)error_set(err, ERR_OperationFailed, "%s did not complete the write.", d->name);
    } else if (!error_is_not_primary(err->code) && !error_is_network(err->code)) {
      return false;
    }
  } while (loop_now_ms(op->loop) < until && op_sleep(op, RETRY_MS, err));
  return false;
}
