// A driver may send the retry of a transaction to another router, and other clients may write through any router. The
// comparison of two attempts therefore needs the first attempt and the last changes from the other routers.
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/tools/tracker/attempts.h"

static void append_steps(struct arena *a, const struct attempt *x, bson_t *body) {
  struct bson_array steps = {.bson = arena_bson(a)};
  for (const struct step *s = x->steps; s < x->steps + x->n; s++) {
    bson_t *doc = ARENA_BCON(a, "method", BCON_INT32((int32_t)s->method), "ns", BCON_UTF8(s->ns), "shape",
                             BCON_DOCUMENT((bson_t *)s->shape), "hadEffect", BCON_BOOL(s->had_effect), "line",
                             BCON_INT32(s->origin.line), "inCallback", BCON_BOOL(s->origin.in_callback));
    if (s->origin.file != NULL) BSON_APPEND_UTF8(doc, "file", s->origin.file);
    bson_array_add(&steps, doc);
  }
  BSON_APPEND_ARRAY(body, "steps", steps.bson);
}

static bson_t *describe_attempt(const struct request *r, const char *command, const struct attempt *x) {
  bson_t *body = arena_bson(r->op->arena);
  doc_append_uuid(body, command, r->lsid);
  BCON_APPEND(body, "number", BCON_INT64(x->number), "began", BCON_INT64(x->began_us), "token",
              BCON_UTF8(x->victim.token), "conflicted", BCON_BOOL(x->conflicted));
  append_steps(r->op->arena, x, body);
  return body;
}

[[nodiscard]] static bool read_session(const struct request *r, uint8_t lsid[16], struct error *err) {
  return doc_uuid(r->body, r->command->name, lsid) ||
         error_set(err, ERR_BadValue, "%s needs the UUID of a session", r->command->name);
}

// --- failed attempts ---

bool attempt_share(struct request *r, const struct attempt *x) {
  const bson_t *body = describe_attempt(r, "_shardletFailedAttempt", x);
  struct peer_reply *replies;
  size_t n;
  return !tracker_call_routers(r, body, &replies, &n) || n > 0;
}

bool run_failed_attempt(struct request *r, bson_t *reply, struct error *err) {
  struct tracker *t = process_tracker;
  uint8_t lsid[16];
  if (!read_session(r, lsid, err)) return false;
  struct attempt *x = attempts_begin(t, lsid, doc_i64(r->body, "number", 0), doc_i64(r->body, "began", 0));
  x->failed = true;
  x->conflicted = doc_bool(r->body, "conflicted", false);
  bson_strncpy(x->victim.token, doc_str(r->body, "token", ""), sizeof x->victim.token);
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "steps")); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    int64_t method = doc_i64(doc, "method", -1);
    if (method < METHOD_FIND || method > METHOD_FIND_AND_MODIFY) continue;
    struct step s = {.method = (enum method)method,
                     .ns = doc_str(doc, "ns", ""),
                     .shape = part_at(r->op->arena, doc, "shape"),
                     .origin = origin_at(t, doc_str(doc, "file", ""), (int32_t)doc_i64(doc, "line", 0)),
                     .had_effect = doc_bool(doc, "hadEffect", false)};
    s.origin.in_callback = doc_bool(doc, "inCallback", false);
    attempt_add_step(x, &s);
  }
  return true;
}

// --- changes by other clients ---

void attempt_query_changes(struct request *r, struct attempt *x) {
  const bson_t *body = describe_attempt(r, "_shardletChangedSteps", x);
  struct peer_reply *replies;
  size_t n;
  if (!tracker_call_routers(r, body, &replies, &n)) return;
  for (size_t i = 0; i < n; i++) {
    if (replies[i].reply == NULL) continue;
    bson_iter_t it = doc_iter(part_at(r->op->arena, replies[i].reply, "changed"));
    for (size_t k = 0; k < x->n && bson_iter_next(&it); k++) x->steps[k].saw_change |= bson_iter_as_bool(&it);
  }
}

// Replies with one boolean for each step.
bool run_changed_steps(struct request *r, bson_t *reply, struct error *err) {
  int64_t began_us = doc_i64(r->body, "began", 0);
  bson_t *changed = arena_bson(r->op->arena), doc;
  uint8_t lsid[16];
  if (!read_session(r, lsid, err)) return false;
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "steps")); bson_iter_next(&it);) {
    iter_doc(&doc, &it);
    bool was_changed = was_changed_by_others(process_tracker, lsid, doc_str(&doc, "ns", ""), began_us);
    BSON_APPEND_BOOL(changed, bson_iter_key(&it), was_changed);
  }
  return BSON_APPEND_ARRAY(reply, "changed", changed);
}
