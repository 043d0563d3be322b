// The donor's step 4. It polls the recipient until the remaining changes are few enough to transfer while writes are
// blocked.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "shardd/metadata/long_writes.h"
#include "shardd/migration/donor.h"
#include "shardd/migration/migrations.h"
#include "shardd/peer.h"

enum {
  CATCH_UP_MS = 6 * 60 * 60 * 1000,
  PROGRESS_MS = 1000, // the interval between two progress messages in the log
  // The longest wait for multi-document updates and deletes while new ones may still start.
  LONG_WRITES_MS = 10 * 60 * 1000,
  LONG_WRITES_POLL_MS = 20,
  CONNECT_MS = 1000,
  TALLY_MS = 100, // the time for the tally between two requests for the status
};

void donor_read_counts(struct migration_donor *d, const bson_t *report) {
  bson_t counts;
  d->orphans = doc_i64(report, "documents", d->orphans);
  if (!doc_doc(report, "counts", &counts)) return;
  d->cloned = doc_i64(&counts, "cloned", 0);
  d->cloned_bytes = doc_i64(&counts, "clonedBytes", 0);
  d->catchup = doc_i64(&counts, "catchup", 0);
  d->steady = doc_i64(&counts, "steady", 0);
}

// Reports that the recipient's primary does not know the migration. MongoDB's donor polls only the member with which it
// has started. If that member has died, the donor returns a network error, after which the migration is requested again.
[[nodiscard]] static bool fail_forgotten(struct operation *op, const struct migration_donor *d, struct error *err) {
  bool has_died = d->recipient_host && remote_is_refused(op, d->sh->node.remotes, d->recipient_host, CONNECT_MS);
  return error_set(err, has_died ? ERR_HostUnreachable : ERR_OperationFailed,
                   "Data transfer error: the recipient does not know this migration any more; it was restarted, or "
                   "another member of %s became primary",
                   d->request.to);
}

[[nodiscard]] static bool ask_status(struct operation *op, struct migration_donor *d, const bson_t **report,
                                     struct error *err) {
  bson_t *cmd = doc_of_str(op->arena, "_recvChunkStatus", d->request.ns);
  BSON_APPEND_BOOL(cmd, "waitForSteadyOrDone", tally_is_complete(d->tally));
  BSON_APPEND_UTF8(cmd, "sessionId", d->doc.session_id);
  if (!peer_call(op, d->sh, d->request.to, "admin", cmd, PEER_TIMEOUT_MS, true, report, err))
    return error_prefix(err, "Failed to contact recipient shard to monitor data transfer");
  const char *state = doc_str(*report, "state", "");
  if (!strcmp(state, "fail"))
    return error_set(err, ERR_OperationFailed, "Data transfer error: %s", doc_str(*report, "errmsg", "unknown"));
  if (!doc_bool(*report, "active", false) || strcmp(doc_str(*report, "sessionId", ""), d->doc.session_id) != 0)
    return fail_forgotten(op, d, err);
  donor_read_counts(d, *report);
  return true;
}

// Returns true if the remaining changes are few enough to transfer while writes are blocked.
static bool caught_up(const struct migration_donor *d, const char *state) {
  int64_t left = cloner_untransferred(d->cloner);
  if (!strcmp(state, "steady") && left == 0) return true;
  if (strcmp(state, "steady") != 0 && strcmp(state, "catchup") != 0) return false;
  return left * 100 < d->request.max_chunk_bytes * d->sh->parameters.max_catch_up_percentage;
}

void donor_show(struct operation *op, const struct migration_donor *d) {
  static const char *const activities[MOVE_STEPS] = {"checking the request",        "reading the placement",
                                                     "starting the recipient",      "waiting for the recipient's copy",
                                                     "committing on the recipient", "committing on the config server"};
  const bson_t *min = d->doc.min ? d->doc.min : d->request.min, *max = d->doc.max ? d->doc.max : d->request.max;
  bson_t *about = migration_about(op, "moveRange", d->request.ns, min, max, d->sh->name, d->request.to, d->steps + 1,
                                  MOVE_STEPS),
         progress;
  BSON_APPEND_UTF8(about, "desc", "MoveChunk");
  BSON_APPEND_UTF8(about, "activity", activities[d->steps]);
  BSON_APPEND_UTF8(about, "migrationId", d->id_text);
  BSON_APPEND_DOCUMENT_BEGIN(about, "progress", &progress);
  doc_append_num(&progress, "done", d->cloned);
  if (d->documents) doc_append_num(&progress, "total", d->documents);
  doc_append_num(&progress, "bytes", d->cloned_bytes);
  bson_append_document_end(about, &progress);
  op->about = about;
}

static void log_progress(struct operation *op, struct migration_donor *d, const char *state) {
  int64_t now = loop_now_ms(op->loop);
  if (d->progress_ms && now - d->progress_ms < PROGRESS_MS) return;
  d->progress_ms = now;
  log_info("MIGRATE", "moveChunk data transfer progress",
           "namespace:s migrationId:s state:s cloned:l clonedBytes:l catchup:l steady:l untransferredBytes:l",
           d->request.ns, d->id_text, state, d->cloned, d->cloned_bytes, d->catchup, d->steady,
           cloner_untransferred(d->cloner));
}

bool donor_catch_up(struct operation *op, struct migration_donor *d, struct error *err) {
  int64_t end = loop_now_ms(op->loop) + CATCH_UP_MS, ready_ms = 0;
  for (int64_t pause = 1; loop_now_ms(op->loop) < end; pause = pause < 1024 ? pause * 2 : pause) {
    const bson_t *report;
    int64_t cloned = d->cloned;
    if (!tally_advance(op, d->tally, TALLY_MS, err) || !capture_ok(cloner_capture(d->cloner), err) ||
        !ask_status(op, d, &report, err))
      return false;
    if (d->cloned != cloned) donor_show(op, d);
    log_progress(op, d, doc_str(report, "state", ""));
    if (!tally_is_complete(d->tally)) continue;
    int64_t now = loop_now_ms(op->loop);
    bool ready = caught_up(d, doc_str(report, "state", ""));
    if (ready && !ready_ms) ready_ms = now;
    if (ready && now < ready_ms + LONG_WRITES_MS && long_writes_since(d->sh, d->request.ns, ready_ms)) {
      if (!op_sleep(op, LONG_WRITES_POLL_MS, err)) return false;
      continue;
    }
    if (ready) {
      d->clone_ms = loop_now_ms(op->loop) - d->clone_began_ms;
      return true;
    }
    if (!doc_bool(report, "waited", false) && !op_sleep(op, pause, err)) return false;
  }
  return error_set(err, ERR_ExceededTimeLimit, "Timed out waiting for the cloner to catch up");
}
