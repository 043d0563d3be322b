// count and distinct. The router asks every targeted shard, and adds the counts or forms the union of the values.
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/key.h"
#include "common/net/loop/work.h"
#include "common/service/requests/rejection.h"
#include "mongos/reads/read_commands.h"
#include "mongos/routing/body.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_call.h"
#include "mongos/routing/snapshot.h"

#include <stdckdint.h>
#include <stdlib.h>

struct read_job {
  struct request *r;
  bson_t filter;
  bson_t *reply;
};

// Finds the shards that the job's filter targets.
[[nodiscard]] static bool targets_of(struct read_job *j, struct operation *op, const struct placement *p,
                                     struct target **targets, size_t *n, struct error *err) {
  struct filter_spec f = {.filter = &j->filter, .options = j->r->body, .command = j->r->body, .op = j->r->op};
  bool exact;
  return placement_targets(op->arena, p, &f, targets, n, &exact, err);
}

// --- count ---

static void reply_count(bson_t *reply, const struct shard_call *calls, size_t n, int64_t skip, int64_t limit) {
  int64_t total = 0;
  bson_t *shards = DOC_BEGIN(reply, "shards");
  for (size_t i = 0; i < n; i++) {
    int64_t part = doc_i64(calls[i].reply, "n", 0);
    doc_append_num(shards, calls[i].target.shard != NULL ? calls[i].target.shard : "config", part);
    total += part;
  }
  bson_append_document_end(reply, shards);
  total = total > skip ? total - skip : 0;
  if (limit > 0 && total > limit) total = limit;
  doc_append_num(reply, "n", total);
}

[[nodiscard]] static bool count_attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                        struct error *err) {
  static const char *const windowed[] = {"skip", "limit", NULL};
  struct read_job *j = ctx;
  struct request *r = j->r;
  struct target *targets;
  size_t n;
  if (p->kind == PLACE_NOWHERE) {
    if (!body_filter_check(j->r, &j->filter, err)) return false;
    reply_count(j->reply, NULL, 0, 0, 0);
    return true;
  }
  if (!targets_of(j, op, p, &targets, &n, err)) return false;
  int64_t skip = doc_i64(r->body, "skip", 0), limit = doc_i64(r->body, "limit", 0), most;
  if (skip < 0) return error_set(err, ERR_BadValue, "skip value must be non-negative, but received: %" PRId64, skip);
  if (limit < 0) limit = limit == INT64_MIN ? INT64_MAX : -limit;
  // A shard cannot know how many of the skipped documents are its own.
  bson_t *body = forward_body(r, n > 1 ? windowed : NULL);
  if (n > 1 && limit > 0 && !ckd_add(&most, limit, skip)) bson_append_int64(body, "limit", -1, most);
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, body);
  shard_calls_run(r, op, calls, n, CALL_READ);
  if (!shard_calls_ok(rt, p, calls, n, err)) return false;
  reply_count(j->reply, calls, n, n > 1 ? skip : 0, n > 1 ? limit : 0);
  return true;
}

bool run_count(struct request *r, bson_t *reply, struct error *err) {
  struct read_job j = {.r = r, .reply = reply};
  if (!request_needs_collection(r, err)) return false;
  if (!body_document(r, "query", &j.filter, err)) return false;
  return routed_run(r->op, router_of(r), r->ns, "count", false, count_attempt, &j, err);
}

// --- distinct ---

struct distinct_value {
  struct key key;
  bson_value_t value;
};

static int compare_distinct(const void *a, const void *b) {
  return key_compare(((const struct distinct_value *)a)->key, ((const struct distinct_value *)b)->key);
}

// Appends the union of the shards' values in ascending order, without duplicates. A single shard's values are sorted
// too, because it returns them in the order in which it finds them. Yields, because there can be a million values.
[[nodiscard]] static bool reply_union(struct operation *op, const struct collation *c, const struct shard_call *calls,
                                      size_t n, bson_t *reply, struct error *err) {
  struct budget budget = {0};
  work_yields(op, &budget, NULL, NULL);
  bool ok = true;
  struct distinct_value *all = NULL;
  size_t count = 0, cap = 0;
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 0; i < n; i++) {
    bson_t values;
    bson_iter_t it;
    if (!doc_doc(calls[i].reply, "values", &values) || !bson_iter_init(&it, &values)) continue;
    while (ok && bson_iter_next(&it)) {
      all = array_grow(all, &cap, count + 1, sizeof *all);
      all[count].value = *bson_iter_value(&it);
      buf_clear(&encoded);
      key_append_by(c, &encoded, &all[count].value, false);
      all[count++].key = key_copy(op->arena, &encoded);
      ok = budget_spend(&budget, 2, err);
    }
  }
  ok = ok && (count == 0 || budget_sort(&budget, all, count, sizeof *all, compare_distinct, err));
  struct bson_array array = BSON_ARRAY_BEGIN(reply, "values");
  for (size_t i = 0; ok && i < count; i++) {
    ok = budget_spend(&budget, 2, err);
    if (i > 0 && key_compare(all[i - 1].key, all[i].key) == 0) continue;
    bson_array_add_value(&array, all[i].value);
  }
  bson_array_end(reply, &array);
  free(all);
  return ok;
}

[[nodiscard]] static bool distinct_attempt(struct operation *op, struct router *rt, const struct placement *p,
                                           void *ctx, struct error *err) {
  struct read_job *j = ctx;
  struct target *targets;
  size_t n;
  const struct collation *collation;
  if (!collation_of(op->arena, body_collated(op->arena, p, NULL, j->r->body), &collation, err)) return false;
  if (p->kind == PLACE_NOWHERE) {
    return body_filter_check(j->r, &j->filter, err) && reply_union(op, collation, NULL, 0, j->reply, err);
  }
  if (!targets_of(j, op, p, &targets, &n, err)) return false;
  if (j->r->transaction != NULL && placement_sharded(p)) {
    rejections_note(op, REJECTION_DISTINCT_IN_TRANSACTION);
    return error_set(err, ERR_OperationNotSupportedInTransaction,
                     "Cannot run 'distinct' on a sharded collection in a multi-document transaction. Please see "
                     "http://dochub.mongodb.org/core/transaction-distinct for a recommended alternative.");
  }
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, forward_body(j->r, NULL));
  shard_calls_run(j->r, op, calls, n, CALL_READ);
  return shard_calls_ok(rt, p, calls, n, err) && reply_union(op, collation, calls, n, j->reply, err);
}

bool run_distinct(struct request *r, bson_t *reply, struct error *err) {
  struct read_job j = {.r = r, .reply = reply};
  const char *key;
  if (!request_needs_collection(r, err) || !request_required_str(r, "key", &key, err)) return false;
  if (!body_document(r, "query", &j.filter, err)) return false;
  return snapshot_routed_run(r, "distinct", distinct_attempt, &j, err);
}
