// The router's state of a session's transaction. See transaction.h.
#include "mongos/transactions/transaction.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/concern_state.h"

void transaction_reset(struct transaction *t, const bson_t *lsid, int64_t number, enum transaction_state state,
                       const bson_t *read_concern) {
  arena_reset(t->arena);
  t->number = number;
  t->state = state;
  t->lsid = doc_copy(t->arena, lsid);
  t->read_concern = read_concern != NULL ? doc_copy(t->arena, read_concern) : NULL;
  t->for_client = NULL;
  t->majority_waits = false;
  t->lost_statement = false;
  t->stale = (struct stale_rejections){0};
  t->placement_time = 0;
  t->participants = NULL;
  t->n = t->cap = 0;
  t->recovery_shard = NULL;
  transaction_times_begin(&t->times);
}

static const char *participant_name(const char *shard) {
  return shard != NULL ? shard : CONFIG_PARTICIPANT;
}

static struct participant *find_participant(struct transaction *t, const char *shard) {
  for (size_t i = 0; i < t->n; i++) {
    if (strcmp(t->participants[i].shard, participant_name(shard)) == 0) return &t->participants[i];
  }
  return NULL;
}

static void add_participant(struct transaction *t, const char *shard, bool wrote) {
  ARENA_PUSH(t->arena, t->participants, t->n, t->cap,
             (struct participant){.shard = arena_strdup(t->arena, participant_name(shard)), .wrote = wrote});
}

void transaction_append_id(const struct transaction *t, bson_t *body) {
  bson_append_document(body, "lsid", -1, t->lsid);
  bson_append_int64(body, "txnNumber", -1, t->number);
  bson_append_bool(body, "autocommit", -1, false);
}

bson_t *transaction_body(const struct transaction *t, struct arena *a, bson_t *body) {
  if (t->for_client == NULL) return body; // transactions_enter() has removed the client's fields
  bson_t *own = DOC_WITHOUT(a, body, "lsid", "txnNumber", "readConcern", "writeConcern");
  bson_append_document(own, "forClient", -1, t->for_client);
  return own;
}

// A transaction must not see one document on two shards. Without the read concern `snapshot`, each shard opens its own
// view, so the second shard would miss conflicts with the writes between the two views. Comparing the times detects a
// migration between the two reads. The first read has advanced its shard's clock to placement_time, and a donor blocks
// reads before it commits, so a later migration has a later time.
bool transaction_may_route(struct transaction *t, uint64_t placed_at, uint64_t restart_time, struct error *err) {
  if (t->placement_time == 0 || placed_at <= t->placement_time) return true;
  if (restart_time != 0) t->placement_time = restart_time;
  return restart_time != 0 ||
         error_set(err, ERR_MigrationConflict,
                   "The collection has undergone a catalog change operation at time Timestamp(%u, %u) and no "
                   "longer satisfies the requirements for the current transaction which requires "
                   "Timestamp(%u, %u). Transaction will be aborted.",
                   (unsigned)(placed_at >> 32), (unsigned)placed_at, (unsigned)(t->placement_time >> 32),
                   (unsigned)t->placement_time);
}

void transaction_join(struct transaction *t, const char *shard, bson_t *body) {
  transaction_append_id(t, body);
  t->requests++;
  if (find_participant(t, shard) != NULL) return;
  t->contacted++;
  add_participant(t, shard, false);
  bson_append_bool(body, "startTransaction", -1, true);
  if (t->read_concern != NULL) bson_append_document(body, "readConcern", -1, t->read_concern);
}

void transaction_answered(struct transaction *t, const char *shard, const bson_t *reply) {
  struct participant *p = find_participant(t, shard);
  if (p == NULL) return;
  p->statements++;
  t->majority_waits |= doc_bool(reply, MAJORITY_WAITS_FIELD, true);
  if (doc_bool(reply, "readOnly", true)) return; // a command that cannot write may omit the field
  p->wrote = true;
  p->written_mb = doc_i64(reply, "writtenMB", p->written_mb);
  if (t->recovery_shard == NULL) t->recovery_shard = p->shard;
}

bool transaction_leave_shard(struct transaction *t, const char *shard) {
  struct participant *p = find_participant(t, shard);
  if (p == NULL || p->statements > 0) return false;
  *p = t->participants[--t->n];
  return true;
}

void transaction_note_stale(struct transaction *t, const char *shard, bool continues) {
  t->stale.any = true;
  if (transaction_leave_shard(t, shard))
    t->stale.left++;
  else
    t->stale.fatal |= !continues;
}

bool transaction_may_reroute(struct transaction *t, const struct request *r, bool excused) {
  if (t->stale.any && t->statement == r && !excused) t->stale.fatal |= !t->first_statement || t->n + t->stale.left > 1;
  t->stale = (struct stale_rejections){.fatal = t->stale.fatal};
  return !t->stale.fatal;
}

void transaction_add_recovered_writer(struct transaction *t, const char *shard) {
  add_participant(t, shard, true);
}

size_t transaction_writers(const struct transaction *t) {
  size_t n = 0;
  for (size_t i = 0; i < t->n; i++) n += t->participants[i].wrote;
  return n;
}

bool transaction_can_commit(struct transaction *t, struct error *err) {
  const struct participant *config = find_participant(t, NULL);
  return config == NULL || !config->wrote || transaction_writers(t) == 1 ||
         error_set(err, ERR_OperationNotSupportedInTransaction,
                   "A transaction cannot write both to the 'admin' database and to others.");
}

static void append_writers(const struct transaction *t, bson_t *body) {
  struct bson_array list = BSON_ARRAY_BEGIN(body, "participants");
  for (size_t i = 0; i < t->n; i++) {
    const struct participant *p = &t->participants[i];
    if (!p->wrote) continue;
    bson_t *element = BSON_ARRAY_BEGIN_DOC(&list);
    bson_append_utf8(element, "shardId", -1, p->shard, -1);
    bson_append_int64(element, "statements", -1, p->statements);
    if (p->written_mb) bson_append_int64(element, "writtenMB", -1, p->written_mb);
    bson_array_end_doc(&list, element);
  }
  bson_array_end(body, &list);
}

// Each request has the number of statements that the shard has acknowledged, and the shard rejects a different number
// (rule T6). Otherwise a delayed copy of the first statement, executed after a failover, could commit alone.
void transaction_append_commit(const struct transaction *t, const struct participant *p, bson_t *body) {
  INVARIANT(t->state == TRANSACTION_OPEN || t->state == TRANSACTION_COMMITTING);
  // Only the coordinator is sent the commit of the writes, because the recovery token names it.
  INVARIANT(!p->wrote || (t->recovery_shard != NULL && strcmp(p->shard, t->recovery_shard) == 0));
  bool two_phase = p->wrote && transaction_writers(t) > 1;
  bson_append_int32(body, two_phase ? "coordinateCommitTransaction" : "commitTransaction", -1, 1);
  bson_append_int64(body, "statements", -1, p->statements);
  if (two_phase) append_writers(t, body);
  transaction_append_id(t, body);
}
