// The commands that carry a batch's statements to the shards.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/writes/coverage.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/write_execution.h"

static bool in_one_piece(const struct write_statement *s, const struct batch_child *c) {
  for (size_t i = 1; i < c->n; i++) {
    const struct write_statement *last = &s[c->ops[i - 1]], *next = &s[c->ops[i]];
    if (last->data + last->len != next->data) return false;
  }
  return true;
}

// Returns the child's statements, each with the ranges that remain for it in `onlyRanges`.
static const struct write_statement *restricted(struct arena *a, const struct write_statement *s,
                                                const struct batch_child *c) {
  struct write_statement *out = arena_alloc(a, c->n * sizeof *out);
  for (size_t i = 0; i < c->n; i++) {
    out[i] = s[c->ops[i]];
    if (c->only[i] == NULL) continue;
    bson_t was, *now = arena_bson(a);
    doc_view(&was, out[i].data, out[i].len);
    bson_concat(now, &was);
    bson_append_array(now, "onlyRanges", -1, c->only[i]);
    out[i].data = bson_get_data(now);
    out[i].len = now->len;
  }
  return out;
}

// Builds the message section with the child's statements. It points to the client's own bytes if the statements are
// adjacent there, and otherwise to a copy.
static void child_sequence(const struct execution *x, const struct batch_child *c, struct sequence *out) {
  const struct write_statement *s = x->w->statements;
  *out = (struct sequence){.name = write_statements_field(x->w->kind), .count = c->n};
  if (c->only != NULL) {
    s = restricted(x->r->op->arena, s, c);
    for (size_t i = 0; i < c->n; i++) out->len += s[i].len;
  } else {
    for (size_t i = 0; i < c->n; i++) out->len += s[c->ops[i]].len;
  }
  if (c->only == NULL && in_one_piece(s, c)) {
    out->data = s[c->ops[0]].data;
    return;
  }
  uint8_t *to = arena_alloc(x->r->op->arena, out->len);
  out->data = to;
  for (size_t i = 0; i < c->n; i++) {
    const struct write_statement *one = &s[c->only != NULL ? i : c->ops[i]];
    memcpy(to, one->data, one->len);
    to += one->len;
  }
}

// Returns true if the statement ids differ from the statements' positions in the child, which a shard uses by default.
static bool needs_stmt_ids(const struct execution *x, const struct batch_child *c) {
  for (size_t i = 0; i < c->n; i++) {
    if (x->w->statements[c->ops[i]].stmt_id != (int32_t)i) return true;
  }
  return false;
}

static bool any_only_one(const struct execution *x, const struct batch_child *c) {
  for (size_t i = 0; i < c->n; i++) {
    if (x->batch->ops[c->ops[i]].only_one) return true;
  }
  return false;
}

static bson_t *child_body(const struct execution *x, const struct batch_child *c) {
  bson_t *body = doc_clone(x->r->op->arena, x->w->base);
  // `matchedOf` makes the shard report for each statement whether it has found a document
  // (common/node/crud/write_batch.h).
  if (any_only_one(x, c)) bson_append_int64(body, "matchedOf", -1, (int64_t)c->n);
  if (x->w->kind == WRITE_UPDATE && x->w->alone) moved_expect(x->r, body);
  if (!x->r->has_txn_number || !needs_stmt_ids(x, c)) return body;
  struct bson_array ids = BSON_ARRAY_BEGIN(body, "stmtIds");
  for (size_t i = 0; i < c->n; i++) bson_array_add_value(&ids, value_int32(x->w->statements[c->ops[i]].stmt_id));
  bson_array_end(body, &ids);
  return body;
}

void write_child_call(const struct execution *x, const struct batch_child *c, struct sequence *sequence,
                      struct shard_call *out) {
  child_sequence(x, c, sequence);
  *out = (struct shard_call){
      .target = c->target, .body = child_body(x, c), .sequences = sequence, .n_sequences = 1, .db = x->w->db};
}

bool write_route(void *ctx, size_t op, struct batch_targeting *out, struct error *err) {
  struct execution *x = ctx;
  if (x->elsewhere != NULL && x->elsewhere[op] && placement_sharded(x->p)) {
    out->alone = true;
    return true;
  }
  if (!write_target(&x->targeter, op, out, err)) return false;
  if (x->covered != NULL && x->covered[op] != NULL)
    coverage_restrict(x->covered[op], x->r->op->arena, x->p->kind == PLACE_CHUNKS ? x->p->routing->chunks : NULL, out);
  return true;
}
