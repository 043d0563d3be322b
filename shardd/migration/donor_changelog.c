// The donor's rows of config.changelog.
#include "common/bson/doc.h"
#include "shardd/change_log.h"
#include "shardd/migration/donor.h"

static void log_bounds(struct operation *op, struct migration_donor *d, const char *what, const bson_t *counts) {
  bson_t *details = ARENA_BCON(op->arena, "min", BCON_DOCUMENT(d->doc.min), "max", BCON_DOCUMENT(d->doc.max), "from",
                               BCON_UTF8(d->sh->name), "to", BCON_UTF8(d->request.to));
  if (counts) BSON_APPEND_DOCUMENT(details, "counts", counts);
  log_change_soon(op, d->sh, what, d->request.ns, details);
}

void donor_log(struct operation *op, struct migration_donor *d, const char *what) {
  log_bounds(op, d, what, NULL);
}

void donor_log_commit(struct operation *op, struct migration_donor *d) {
  bson_t *counts = ARENA_BCON(op->arena, "cloned", BCON_INT64(d->cloned), "clonedBytes", BCON_INT64(d->cloned_bytes),
                              "catchup", BCON_INT64(d->catchup), "steady", BCON_INT64(d->steady));
  log_bounds(op, d, "moveChunk.commit", counts);
}

void donor_log_recovery(struct operation *op, struct shard *sh, const struct coordinator_doc *d) {
  bson_t *details = ARENA_BCON(op->arena, "min", BCON_DOCUMENT(d->min), "max", BCON_DOCUMENT(d->max), "from",
                               BCON_UTF8(d->donor), "to", BCON_UTF8(d->recipient), "note",
                               BCON_UTF8(d->decision == DECISION_COMMITTED ? "success" : "aborted"));
  log_change_soon(op, sh, "moveChunk.recovered", d->ns, details);
}

void donor_log_steps(struct operation *op, struct migration_donor *d, const struct error *err) {
  bson_t *details = arena_bson(op->arena);
  bool committed = d->doc.decision == DECISION_COMMITTED;
  for (int i = 0; i < (committed ? MOVE_STEPS : d->steps); i++)
    doc_append_num(details, arena_printf(op->arena, "step %d of %d", i + 1, MOVE_STEPS), d->step_ms[i]);
  if (d->doc.min) BSON_APPEND_DOCUMENT(details, "min", d->doc.min);
  if (d->doc.max) BSON_APPEND_DOCUMENT(details, "max", d->doc.max);
  BSON_APPEND_UTF8(details, "to", d->request.to);
  BSON_APPEND_UTF8(details, "from", d->sh->name);
  BSON_APPEND_UTF8(details, "note", committed ? "success" : "aborted");
  // This row can follow that of a later attempt, and the next primary may still find that this attempt has committed.
  // That primary also unblocks the writes by itself, so the times of the last steps say nothing about them.
  if (!repl_is_primary(d->sh->node.repl)) BSON_APPEND_BOOL(details, "steppedDown", true);
  if (err->code) BSON_APPEND_UTF8(details, "errmsg", error_text(err, op->arena));
  log_change_soon(op, d->sh, "moveChunk.from", d->request.ns, details);
}
