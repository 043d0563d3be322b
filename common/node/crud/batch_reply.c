// Collects the errors and the other results of a batch's statements, and appends them to the reply.
#include "common/node/crud/batch_internal.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/transactions/moved_documents.h"
#include "common/node/transactions/transaction.h"
#include "common/service/requests/transaction_protocol.h"
#include "proto/reply.h"

bool batch_error_ends_command(const struct error *err) {
  if (err->code == ERR_WriteConflict || err->code == ERR_SnapshotTooOld || err->code == ERR_SnapshotUnavailable ||
      err->code == ERR_MigrationConflict || err->code == ERR_TransactionTooLarge ||
      err->code == ERR_TransactionTooLargeForCache)
    return true;
  return error_is_not_primary(err->code) || error_is_interruption(err->code) || error_is_network(err->code) ||
         err->code == ERR_MaxTimeMSExpired || err->code == ERR_OutOfDiskSpace || err->code == ERR_TransactionTooOld;
}

static void append_error(struct batch *b, size_t i, const struct error *err) {
  reply_append_write_error(b->write_errors, b->n_errors++, (int32_t)i, err);
}

enum outcome batch_refuse(struct batch *b, size_t i, size_t total, struct error *err) {
  if (b->transaction) transaction_fail(b->transaction);
  // A router runs an update that moves a document to another shard alone and expects the command itself to fail.
  bool moves_alone = err->code == ERR_WouldChangeOwningShard && total == 1;
  if (batch_error_ends_command(err) || moves_alone || transaction_plan_was_killed(b->r, err)) {
    struct error kept;
    error_copy(&kept, err, b->op->arena); // the error's extra fields are in the attempt's memory
    *err = kept;
    return OUTCOME_ABORT;
  }
  append_error(b, i, err);
  if (error_is_stale(err->code)) {
    // The versions belong to the whole command, so the remaining statements would get the same error.
    for (size_t k = i + 1; k < total && !b->ordered; k++) append_error(b, k, err);
    b->stale = err->code == ERR_StaleConfig;
    b->refused = true;
    return OUTCOME_STOP;
  }
  return b->ordered || b->transaction ? OUTCOME_STOP : OUTCOME_FAILED;
}

void batch_moved(struct batch *b, const bson_t *doc, const bson_t *answer) {
  bson_t *moved = arena_bson(b->op->arena);
  BSON_APPEND_DOCUMENT(moved, "document", doc);
  // The reply of findAndModify is its answer. A second copy of a large document would not fit into the message.
  if (!doc_has(answer, "lastErrorObject")) BSON_APPEND_DOCUMENT(moved, "answer", answer);
  b->moved = moved;
  moved_documents_note(b->r->transaction, b->ns);
}

void batch_matched(struct batch *b, size_t i, bool found) {
  if (found && b->matched && i / 8 < b->matched_bytes) b->matched[i / 8] |= (uint8_t)(1U << i % 8);
}

void batch_reply(struct batch *b, bson_t *reply) {
  if (b->n_errors) BSON_APPEND_ARRAY(reply, "writeErrors", b->write_errors);
  if (b->moved) BSON_APPEND_DOCUMENT(reply, "moved", b->moved);
  if (b->matched) BSON_APPEND_BINARY(reply, "matched", BSON_SUBTYPE_BINARY, b->matched, (uint32_t)b->matched_bytes);
  if (b->repeated) BSON_APPEND_DOCUMENT(reply, "repeated", b->repeated);
  if (b->stale && b->n->hooks.stale_config_seen) b->n->hooks.stale_config_seen(b->n->hooks.ctx);
  uint64_t index = write_last_index(b->w);
  if (!b->transaction) node_write_concern(b->r, index ? index : repl_last_applied(b->n->repl).index, reply);
  if (b->n_retried) BSON_APPEND_ARRAY(reply, "retriedStmtIds", b->retried);
  if (b->n_retried) transactions_count_retry(b->n, b->n_retried);
  struct collection *c = store_collection(b->n->store, b->ns);
  if (c) usage_count(b->n, c->uuid, USAGE_WRITE, clock_mono_us() - b->started_us);
}
