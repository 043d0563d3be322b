// A session's transaction as its router knows it.
#include "mongos/transactions/transaction.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"

void transaction_reset(struct transaction *t, const bson_t *lsid, int64_t number, enum transaction_state state,
                       const bson_t *read_concern) {
  arena_reset(t->arena);
  t->number = number;
  t->state = state;
  t->lsid = doc_copy(t->arena, lsid);
  t->read_concern = read_concern != NULL ? doc_copy(t->arena, read_concern) : NULL;
  t->for_client = NULL;
  t->placed_by = 0;
  t->participants = NULL;
  t->n = t->cap = 0;
  t->recovery_shard = NULL;
  transaction_times_begin(&t->times);
}

static const char *name_of(const char *shard) {
  return shard != NULL ? shard : CONFIG_PARTICIPANT;
}

static struct participant *find(struct transaction *t, const char *shard) {
  for (size_t i = 0; i < t->n; i++) {
    if (strcmp(t->participants[i].shard, name_of(shard)) == 0) return &t->participants[i];
  }
  return NULL;
}

static void add(struct transaction *t, const char *shard, bool wrote) {
  t->participants = arena_grow(t->arena, t->participants, t->n, &t->cap, sizeof *t->participants);
  t->participants[t->n++] = (struct participant){.shard = arena_strdup(t->arena, name_of(shard)), .wrote = wrote};
}

void transaction_append_id(const struct transaction *t, bson_t *body) {
  bson_append_document(body, "lsid", -1, t->lsid);
  bson_append_int64(body, "txnNumber", -1, t->number);
  bson_append_bool(body, "autocommit", -1, false);
}

bson_t *transaction_body(const struct transaction *t, struct arena *a, bson_t *body) {
  if (t->for_client == NULL) return body; // it was taken off when the client's command came in
  bson_t *own = arena_bson(a);
  bson_copy_to_excluding_noinit(body, own, "lsid", "txnNumber", "readConcern", "writeConcern", NULL);
  bson_append_document(own, "forClient", -1, t->for_client);
  return own;
}

// invariant: a transaction does not meet a document on two shards. Without `snapshot` each has a view of its own, and
// the second would see no conflict with what others wrote between the two. A shard that was read has heard of
// `placed_by`, and reads end before a change of placement is committed: its time is later.
bool transaction_may_route(struct transaction *t, uint64_t placed_at, uint64_t anew, struct error *err) {
  if (t->placed_by == 0 || placed_at <= t->placed_by) return true;
  if (anew != 0) t->placed_by = anew;
  return anew != 0 ||
         error_set(err, ERR_MigrationConflict,
                   "The collection has undergone a catalog change operation at time Timestamp(%u, %u) and no "
                   "longer satisfies the requirements for the current transaction which requires "
                   "Timestamp(%u, %u). Transaction will be aborted.",
                   (unsigned)(placed_at >> 32), (unsigned)placed_at, (unsigned)(t->placed_by >> 32),
                   (unsigned)t->placed_by);
}

void transaction_join(struct transaction *t, const char *shard, bson_t *body) {
  transaction_append_id(t, body);
  t->requests++;
  if (find(t, shard) != NULL) return;
  t->contacted++;
  add(t, shard, false);
  bson_append_bool(body, "startTransaction", -1, true);
  if (t->read_concern != NULL) bson_append_document(body, "readConcern", -1, t->read_concern);
}

void transaction_answered(struct transaction *t, const char *shard, const bson_t *reply) {
  struct participant *p = find(t, shard);
  if (p == NULL) return;
  p->statements++;
  if (doc_bool(reply, "readOnly", true)) return; // not said of what cannot write
  p->wrote = true;
  p->written_mb = doc_i64(reply, "writtenMB", p->written_mb);
  if (t->recovery_shard == NULL) t->recovery_shard = p->shard;
}

void transaction_leave_shard(struct transaction *t, const char *shard) {
  struct participant *p = find(t, shard);
  if (p != NULL && p->statements == 0) *p = t->participants[--t->n];
}

void transaction_found_writer(struct transaction *t, const char *shard) {
  add(t, shard, true);
}

size_t transaction_writers(const struct transaction *t) {
  size_t n = 0;
  for (size_t i = 0; i < t->n; i++) n += t->participants[i].wrote;
  return n;
}

bool transaction_can_commit(struct transaction *t, struct error *err) {
  const struct participant *config = find(t, NULL);
  return config == NULL || !config->wrote || transaction_writers(t) == 1 ||
         error_set(err, ERR_OperationNotSupportedInTransaction,
                   "A transaction cannot write both to the 'admin' database and to others.");
}

static void append_writers(const struct transaction *t, bson_t *body) {
  bson_t list, one;
  uint32_t n = 0;
  bson_append_array_begin(body, "participants", -1, &list);
  for (size_t i = 0; i < t->n; i++) {
    const struct participant *p = &t->participants[i];
    if (!p->wrote) continue;
    char text[16];
    const char *key;
    size_t len = bson_uint32_to_string(n++, &key, text, sizeof text);
    bson_append_document_begin(&list, key, (int)len, &one);
    bson_append_utf8(&one, "shardId", -1, p->shard, -1);
    bson_append_int64(&one, "statements", -1, p->statements);
    if (p->written_mb) bson_append_int64(&one, "writtenMB", -1, p->written_mb);
    bson_append_document_end(&list, &one);
  }
  bson_append_array_end(body, &list);
}

// invariant: nothing is committed but what was answered. Each shard is told how many statements it has answered and
// refuses another number: else a late copy of the first one, executed after a failover, would be committed alone.
void transaction_append_commit(const struct transaction *t, const struct participant *p, bson_t *body) {
  INVARIANT(t->state == TRANSACTION_OPEN || t->state == TRANSACTION_COMMITTING);
  // Only the coordinator is sent the commit of the writes, because the recovery token names it.
  INVARIANT(!p->wrote || (t->recovery_shard != NULL && strcmp(p->shard, t->recovery_shard) == 0));
  bool several = p->wrote && transaction_writers(t) > 1;
  bson_append_int32(body, several ? "coordinateCommitTransaction" : "commitTransaction", -1, 1);
  bson_append_int64(body, "statements", -1, p->statements);
  if (several) append_writers(t, body);
  transaction_append_id(t, body);
}
