// See replica_set_status.h.
#include "common/net/remote/replica_set_status.h"

#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set_internal.h"

void replica_set_append_status(const struct replica_set *s, bson_t *out) {
  bson_t hosts;
  struct bson_array list = {.bson = &hosts};
  bson_t *set = DOC_BEGIN(out, s->name);
  BSON_APPEND_ARRAY_BEGIN(set, "hosts", &hosts);
  for (const struct member *m = s->members; m; m = m->next) {
    if (m->gone) continue;
    // The monitor never learns of hidden members.
    bson_t *row = BCON_NEW("addr", BCON_UTF8(m->host), "ok", BCON_BOOL(m->kind != KIND_UNKNOWN), "ismaster",
                           BCON_BOOL(m->kind == KIND_PRIMARY), "hidden", BCON_BOOL(false), "secondary",
                           BCON_BOOL(m->kind == KIND_SECONDARY), "pingTimeMillis", BCON_DOUBLE(BSON_MAX(m->rtt_ms, 0)));
    bson_array_add(&list, row);
    bson_destroy(row);
  }
  bson_append_array_end(set, &hosts);
  bson_append_document_end(out, set);
}

const char **replica_set_secondaries(const struct replica_set *s, struct arena *a) {
  size_t n = 0;
  for (const struct member *m = s->members; m; m = m->next) n++;
  const char **hosts = arena_zalloc(a, (n + 1) * sizeof *hosts), **next = hosts;
  for (const struct member *m = s->members; m; m = m->next)
    if (!m->gone && m->kind == KIND_SECONDARY) *next++ = arena_strdup(a, m->host);
  return hosts;
}

bool replica_set_allows_fallback(const struct replica_set *s) {
  return s->falls_back;
}

int64_t replica_set_changed_ms(const struct replica_set *s) {
  return s->changed_ms;
}

bool replica_set_lacks_primary(const struct replica_set *s) {
  for (const struct member *m = s->members; m; m = m->next)
    if (!m->gone && (!m->asked || m->kind == KIND_PRIMARY)) return false;
  return true;
}

bool replica_set_has_frozen_member(const struct replica_set *s) {
  for (const struct member *m = s->members; m; m = m->next)
    if (!m->gone && m->timed_out) return true;
  return false;
}

bool replica_set_has_recovering_member(const struct replica_set *s) {
  for (const struct member *m = s->members; m; m = m->next)
    if (!m->gone && m->kind == KIND_OTHER && m->match == CLUSTER_ACCEPTED) return true;
  return false;
}

bool replica_set_serves_since(const struct replica_set *s, int64_t since_ms) {
  for (const struct member *m = s->members; m; m = m->next) {
    bool serves = m->kind == KIND_PRIMARY || m->kind == KIND_SECONDARY;
    if (!m->gone && serves && m->replied_ms >= since_ms) return true;
  }
  return false;
}

bool replica_set_await_serving(struct operation *op, struct replica_set *s, int64_t since_ms, int64_t limit_ms,
                               struct error *err) {
  int64_t until_ms = loop_now_ms(op->loop) + limit_ms;
  bool ok = true, timed_out = false;
  s->waiting++;
  for (struct member *m = s->members; m; m = m->next) member_look(m);
  while (ok && !replica_set_serves_since(s, since_ms) && loop_now_ms(op->loop) < until_ms)
    ok = event_wait_for(op, &s->changed, until_ms - loop_now_ms(op->loop), &timed_out, err) || timed_out;
  s->waiting--;
  return ok;
}
