// See final_reply.h.
#include "common/node/final_reply.h"

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/server/disconnects.h"
#include "common/node/internal.h"
#include "common/repl/writes/unawaited.h"

static bool may_lead_to_change(const struct request *r) {
  return r->command->flags & CMD_WRITE || r->starts_transaction || operation_concern(r->op)->reads_for_write ||
         (r->has_shard_version && doc_has(r->body, FOR_WRITE_FIELD));
}

static bool must_wait(const struct request *r) {
  if (r->autocommit_given) return r->starts_transaction; // the later statements use the snapshot of the first
  if (command_is(r->command, TRAIT_WRITES_DOCUMENTS)) return false; // batch_wait() waits for these commands
  return !operation_concern(r->op)->unconfirmed;                    // such an operation may not write again
}

bool final_reply_admit(struct request *r, struct error *err) {
  if (!may_lead_to_change(r)) return true;
  if (r->conn) {
    connection_notice_disconnects(r->conn);
    // An interrupted commit or abort still runs, because it must release the transaction's locks.
    if (!(r->command->flags & CMD_ENDS_TRANSACTION) && !op_check(r->op, err)) return false;
  }
  struct repl *repl = request_node(r)->repl;
  return !must_wait(r) || repl_await_proposals(r->op, repl, repl_newest_unawaited(repl), err);
}
