#include "mongos/chaos/first_commits.h"

#include <string.h>

#include "mongos/testing/testing.h"
#include "mongos/transactions/transaction.h"
#include "mongos/transactions/transactions.h"

enum { MAX_SHAPES = 10000 };

void first_commits_clear(struct first_commits *all) {
  map_free(all->shapes, NULL);
  *all = (struct first_commits){0};
}

static bool is_due(struct first_commits *all, const struct request *r) {
  if (strcmp(r->command->name, "commitTransaction") != 0 || !r->transaction ||
      r->transaction->state != TRANSACTION_OPEN)
    return false;
  if (!all->shapes) all->shapes = map_new();
  // A retry has no shape, because it must commit to show whether it has lost a write.
  uint64_t shape = testing_transaction_shape(r);
  return shape && map_count(all->shapes) < MAX_SHAPES && !map_put(all->shapes, &shape, sizeof shape, all);
}

bool first_commits_abort(struct first_commits *all, struct request *r, bool *other_routers, struct error *err) {
  if (!is_due(all, r)) return false;
  transaction_set_state(router_of(r), r->transaction, TRANSACTION_ABORTED, "NoSuchTransaction");
  *other_routers = testing_note_failed_commit(r);
  transaction_abort_now(r->op, router_of(r), r->transaction); // the retry must not meet its locks
  error_set(
      err, ERR_NoSuchTransaction,
      "The transaction was aborted at its commit and must be retried. This fault was injected by shardlet --chaos");
  return true;
}
