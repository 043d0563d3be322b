#include "mongos/chaos/first_commits.h"

#include <stdlib.h>
#include <string.h>

#include "mongos/testing/testing.h"
#include "mongos/transactions/transaction.h"
#include "mongos/transactions/transactions.h"

enum { MAX_SHAPES = 10000 };

void first_commits_clear(struct first_commits *all) {
  map_free(all->shapes, NULL);
  map_free(all->retrying, free);
  *all = (struct first_commits){0};
}

void first_commits_note_retry(struct first_commits *all, const uint8_t lsid[16]) {
  if (all->retrying) free(map_remove(all->retrying, lsid, 16));
}

static bool is_due(struct first_commits *all, const struct request *r) {
  if (strcmp(r->command->name, "commitTransaction") != 0 || !r->transaction ||
      r->transaction->state != TRANSACTION_OPEN)
    return false;
  if (!all->shapes) *all = (struct first_commits){map_new(), map_new()};
  // A retry that has lost a write has a new shape, and it must commit to show that.
  // A retry without statements never arrives, so the session's next commit may belong to another transaction.
  int64_t *failed = map_remove(all->retrying, r->lsid, sizeof r->lsid);
  bool is_retry = failed && *failed == r->txn_number - 1;
  free(failed);
  if (is_retry) return false;
  uint64_t shape = testing_transaction_shape(r);
  if (!shape || map_count(all->shapes) == MAX_SHAPES || map_put(all->shapes, &shape, sizeof shape, all)) return false;
  int64_t *number = object_new(sizeof *number);
  *number = r->txn_number;
  (void)map_put(all->retrying, r->lsid, sizeof r->lsid, number);
  return true;
}

bool first_commits_abort(struct first_commits *all, struct request *r, struct error *err) {
  if (!is_due(all, r)) return false;
  testing_note_failed_commit(r);
  transaction_set_state(router_of(r), r->transaction, TRANSACTION_ABORTED, "NoSuchTransaction");
  transaction_abort_now(r->op, router_of(r), r->transaction); // the retry must not meet its locks
  error_set(
      err, ERR_NoSuchTransaction,
      "The transaction was aborted at its commit and must be retried. This fault was injected by shardlet --chaos");
  return true;
}
