// Applies a shard's reply to the statements of its child batch.
#include "common/bson/doc.h"
#include "mongos/transactions/transaction.h"
#include "mongos/writes/coverage.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase.h"
#include "mongos/writes/write_error.h"
#include "mongos/writes/write_execution.h"

static void note(struct execution *x, const struct batch_child *c, size_t i, enum child_outcome outcome, bool matched) {
  size_t op = c->ops[i];
  const struct batch_op *o = &x->batch->ops[op];
  if (outcome == CHILD_EXECUTED && !o->only_one && placement_sharded(x->p) && batch_others(o)) {
    if (x->covered == NULL) x->covered = arena_zalloc(x->outer, x->w->n * sizeof *x->covered);
    coverage_add(&x->covered[op], x->outer, x->p->routing->chunks, c->target.shard);
  }
  batch_child_op(x->batch, op, outcome, matched);
}

static void stale(struct execution *x, const struct error *err) {
  stale_learn(router_of(x->r), x->p, err);
}

// The shard has aborted a transaction in which one of several upserts belongs elsewhere, so no second round can follow.
static void refuse_upsert_in_transaction(const struct execution *x, struct error *err) {
  if (x->r->transaction == NULL || !upsert_elsewhere(err)) return;
  err->extra = NULL;
  (void)moved_refuse(err);
}

// Returns the reply's error documents, indexed by the position in the child batch, or NULL if there are none. They
// point into the reply, and a statement without an error has a zeroed element.
static bson_value_t *errors_by_number(struct execution *x, const struct batch_child *c, const bson_t *reply) {
  bson_t list;
  if (!doc_doc(reply, "writeErrors", &list)) return NULL;
  bson_value_t *errors = arena_zalloc(x->r->op->arena, c->n * sizeof *errors);
  for (bson_iter_t it = doc_iter(&list); bson_iter_next(&it);) {
    int64_t index = doc_i64(ITER_DOC(&it), "index", -1);
    if (index >= 0 && (size_t)index < c->n) errors[index] = *bson_iter_value(&it);
  }
  return errors;
}

// Returns NULL if `found` is no error document, and otherwise fills and returns `e`.
[[nodiscard]] static const struct error *parse_error(struct execution *x, const bson_value_t *found, struct error *e) {
  if (found->value_type != BSON_TYPE_DOCUMENT) return NULL;
  int64_t index;
  // A batch can have 100,000 errors. Even an interrupted command must learn what the shard has done, so it continues.
  (void)op_yield_if_due(x->r->op, NULL);
  write_error_parse(x->r->op->arena, VALUE_DOC(found), &index, e);
  refuse_upsert_in_transaction(x, e);
  return e;
}

// Schedules the upsert again as a two-phase write in its own round, which determines the new document's shard.
static void upsert_alone(struct execution *x, const struct batch_child *c, size_t i) {
  if (x->elsewhere == NULL) x->elsewhere = arena_zalloc(x->outer, x->w->n * sizeof *x->elsewhere);
  x->elsewhere[c->ops[i]] = true;
  note(x, c, i, CHILD_STALE, false);
}

static bool has_bit(const bson_value_t *bits, size_t i) {
  return bits->value_type == BSON_TYPE_BINARY && i / 8 < bits->value.v_binary.data_len &&
         (bits->value.v_binary.data[i / 8] >> i % 8 & 1) != 0;
}

// Returns true if another shard has already replayed this statement's result. After a document has moved, both of its
// shards have the record, and it must count only once.
static bool answered_already(const struct execution *x, const bson_t *reply) {
  return x->w->n == 1 && x->out->n_retried > 0 && reply_is_retried(reply);
}

// Subtracts the counts of a statement that another shard has already reported. A statement by _id goes to all shards,
// and after a change of the shard key each of them has its record. Call it before note() records the child's
// statements.
static void count_once(struct execution *x, const struct batch_child *c, const bson_t *reply,
                       const bson_value_t *matched) {
  bson_t repeated;
  bson_iter_t it;
  if (doc_doc(reply, "repeated", &repeated) && bson_iter_init(&it, &repeated)) {
    if (x->recorded == NULL) x->recorded = arena_zalloc(x->outer, x->w->n * sizeof *x->recorded);
    while (bson_iter_next(&it)) {
      size_t i = strtoul(bson_iter_key(&it), NULL, 10);
      if (i < c->n) x->recorded[c->ops[i]] = (struct recorded){.n = 1, .n_modified = bson_iter_as_bool(&it)};
    }
  }
  for (size_t i = 0; x->recorded != NULL && i < c->n; i++) {
    if (!has_bit(matched, i) || !x->batch->ops[c->ops[i]].matched) continue;
    x->out->n -= x->recorded[c->ops[i]].n;
    x->out->n_modified -= x->recorded[c->ops[i]].n_modified;
  }
}

void write_digest_reply(struct execution *x, const struct batch_child *c, const bson_t *reply) {
  const bson_value_t *errors = errors_by_number(x, c, reply);
  bson_value_t matched;
  if (!doc_value(reply, "matched", &matched) || matched.value_type != BSON_TYPE_BINARY) matched = value_null();
  if (!answered_already(x, reply)) {
    write_result_add(x->out, reply, c->ops, c->n, c->target.shard);
    count_once(x, c, reply, &matched);
  }
  bool stopped = false; // an ordered child executes nothing after an error
  for (size_t i = 0; i < c->n; i++) {
    struct error parsed;
    const struct error *e = errors != NULL ? parse_error(x, &errors[i], &parsed) : NULL;
    if (stopped) {
      note(x, c, i, CHILD_NOT_REACHED, false);
    } else if (e == NULL) {
      note(x, c, i, CHILD_EXECUTED, has_bit(&matched, i));
    } else if (stale_is(e)) {
      stale(x, e);
      note(x, c, i, CHILD_STALE, false);
    } else if (upsert_elsewhere(e)) {
      upsert_alone(x, c, i);
    } else {
      write_result_error(x->out, c->ops[i], e);
      note(x, c, i, CHILD_ERROR, false);
    }
    stopped = stopped || (e != NULL && x->w->ordered);
  }
}

bool write_ends_command(const struct request *r, const struct error *err) {
  if (r->transaction != NULL && transaction_error_label(r->command, err->code) != NULL) return true;
  // A write error would tell the client that the statement has failed, and that the later ones have not run.
  if (replica_set_outcome_is_unknown(err)) return true;
  return (error_is_network(err->code) && r->has_txn_number) || error_is_interruption(err->code);
}

// Returns true if a child's failure fails the whole command. It does if the client's retry can repair it, if the
// operation itself must end, or if the shard has rejected all of the command's statements.
static bool fails_whole(const struct execution *x, const struct batch_round *round, const struct shard_call *call) {
  if (write_ends_command(x->r, &call->err) || x->r->transaction != NULL) return true;
  if (error_is_network(call->err.code)) return false;
  return x->rounds == 1 && round->n == 1 && round->children[0].n == x->w->n;
}

// Returns true if other shards have found all documents that the child's statements name by _id. The child's failure
// then loses nothing.
static bool found_already(const struct execution *x, const struct batch_child *c) {
  for (size_t i = 0; i < c->n; i++) {
    const struct batch_op *o = &x->batch->ops[c->ops[i]];
    if (!o->only_one || !o->matched) return false;
  }
  return true;
}

bool write_digest_failure(struct execution *x, const struct batch_round *round, const struct batch_child *c,
                          const struct shard_call *call, struct error *err) {
  if (stale_is(&call->err)) {
    stale(x, &call->err);
    for (size_t i = 0; i < c->n; i++) note(x, c, i, CHILD_STALE, false);
    return true;
  }
  struct error refused = call->err;
  refuse_upsert_in_transaction(x, &refused);
  if (upsert_elsewhere(&refused) && c->n == 1) {
    upsert_alone(x, c, 0);
    return true;
  }
  if (moved_refuse(&refused) && x->r->transaction == NULL) { // a statement of a batch may not move its document
    write_result_error(x->out, c->ops[0], &refused);
    note(x, c, 0, CHILD_ERROR, false);
    return true;
  }
  if (x->r->transaction == NULL && found_already(x, c)) { // a transaction would have lost this participant
    for (size_t i = 0; i < c->n; i++) note(x, c, i, CHILD_EXECUTED, false);
    return true;
  }
  if (fails_whole(x, round, call)) {
    error_copy(err, &refused, x->outer);
    return false;
  }
  for (size_t i = 0; i < c->n; i++) {
    if (i > 0 && x->w->ordered) break; // the first error also fails the later statements
    write_result_error(x->out, c->ops[i], &call->err);
    note(x, c, i, CHILD_ERROR, false);
  }
  return true;
}
