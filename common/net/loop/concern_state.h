// The state of a client's write concern, which the nested commands and the parallel branches of an operation share.
// common/node/concern_limit.h explains how a member uses it. No function here yields.
#ifndef SHARDLET_NET_CONCERN_STATE_H
#define SHARDLET_NET_CONCERN_STATE_H

#include "common/net/loop/operation.h"

// A member sets this field in its reply to a router if the reply describes a write that has not committed.
#define UNCONFIRMED_FIELD "$unconfirmed"
// A router sets this field in a read on which a write will depend. The value is the client's limit_ms.
#define FOR_WRITE_FIELD "$_forWrite"
// A member tells a daemon whether a write with w: "majority" must still wait after its commit, here or on a shard that
// the request has involved. It does so if the request has a shard version or belongs to a transaction.
#define MAJORITY_WAITS_FIELD "$majorityWaits"
// A member reports `read_time` to a daemon in this field if the write has caused no change event.
#define READ_TIME_FIELD "$readTime"

struct concern_state {
  int64_t limit_ms; // the longest wait for a majority; 0 = unlimited
  // The time of the last change that the operation's writes can have read, or 0. The operationTime covers it, because the
  // next read of a causal session must not return older data.
  uint64_t read_time;
  bool
      for_client; // the operation runs a client's command; a member maintains the flag only for commands that may write
  bool majority_waits;    // a member's reply has set MAJORITY_WAITS_FIELD to true, or has omitted it
  bool wants_no_majority; // the client's command has w: 0 or w: 1, so its nested writes do not get the implicit default
  bool reads_for_write;   // the operation runs a pipeline that writes to its own source
  bool times_itself;      // the current wait observes the limit, so the operation need not be killed
  bool outlives_client;   // a disconnect does not kill the operation (common/net/server/disconnects.h)
  bool client_has_left;   // such a disconnect has happened, so no reply will be sent
  // The code of the error that has ended the wait for a proposed write, or 0. The reply reports that write's result with
  // a writeConcernError. The operation must not write again, because a further statement would not see that write.
  int32_t unconfirmed;
  // The following fields are used only by members with the parameter rollbacks (common/repl/overlay/overlay.h).
  bool sees_pending;     // the operation has the mark of rule U6
  bool needs_barrier;    // its last write has proposed nothing, so no commit confirms that the member is still primary
  uint64_t pending_term; // the earliest term whose uncommitted entries it has seen or published; 0 = none
};

static inline void concern_note_pending(struct concern_state *state, uint64_t term) {
  if (!state->pending_term) state->pending_term = term;
}

// Returns the state of the operation's outermost parent.
struct concern_state *operation_concern(struct operation *op);
// Takes MAJORITY_WAITS_FIELD and READ_TIME_FIELD from a member's reply.
void operation_note_concern(struct operation *op, const bson_t *reply);
// Fails if an earlier write of the operation is unconfirmed. Call it before each further write.
[[nodiscard]] bool operation_may_write(struct operation *op, struct error *err);

#endif
