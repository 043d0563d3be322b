// Statements that change many documents, and ranges that move.
#include "shardd/metadata/long_writes.h"

#include "common/net/loop/wait_reason.h"
#include "shardd/metadata/critical_section.h"

// How long others are kept from beginning. Less than they wait for a section (critical_section.c).
enum { AWAIT_MS = 20000 };

bool long_writes_since(struct shard *sh, const char *ns, int64_t ms) {
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  for (const struct access *u = n ? n->users : NULL; u; u = u->next)
    if (u->many_since_ms && u->many_since_ms <= ms) return true;
  return false;
}

bool long_writes_await(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  struct ns_metadata *n = metadata_ns(sh->metadata, ns);
  int64_t end = loop_now_ms(op->loop) + AWAIT_MS;
  bool ok = true, timed_out = false;
  metadata_pin(n);
  n->section.near++;
  while (ok && !timed_out && long_writes_since(sh, ns, INT64_MAX)) {
    int64_t left = end - loop_now_ms(op->loop);
    if (left <= 0) break;
    ok = event_wait_for(op, &n->section.changed, left, &timed_out, err) || timed_out;
  }
  n->section.near--;
  event_signal(&n->section.changed);
  metadata_unpin(n);
  return ok;
}

void long_writes_end(struct shard *sh, const char *ns, struct key min, struct key max) {
  struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  for (struct access *u = n ? n->users : NULL; u; u = u->next)
    if (u->many_since_ms && metadata_user_owns_part(u, min, max)) u->ended = ERR_QueryPlanKilled;
}

static bool begin(void *ctx, struct access *a) {
  const struct shard *sh = ctx;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, a->ns);
  if (n && n->section.near && !a->inside) return false; // those at work may wait for a transaction that is inside
  a->many_since_ms = loop_now_ms(sh->loop);
  return true;
}

static void end(void *ctx, struct access *a) {
  const struct shard *sh = ctx;
  struct ns_metadata *n = metadata_find_ns(sh->metadata, a->ns);
  a->many_since_ms = 0;
  if (n) event_signal(&n->section.changed);
}

// One that is at work waits for sections only: who is about to enter one waits for it.
static bool wait(struct operation *op, void *ctx, const struct access *a, struct error *err) {
  struct shard *sh = ctx;
  struct ns_metadata *n = metadata_ns(sh->metadata, a->ns);
  if (a->view) return a->inside || section_wait_briefly(op, n, true, !a->many_since_ms, err); // of a transaction
  bool ok = true;
  metadata_pin(n);
  while (ok && !a->many_since_ms && n->section.near)
    ok = event_wait(op, &n->section.changed, err) || wait_failed(op, err, "a migration of %s to commit", a->ns);
  if (ok && section_blocks(n, true)) ok = section_wait(op, n, true, err);
  metadata_unpin(n);
  return ok;
}

void long_writes_hooks(struct node_hooks *hooks) {
  hooks->many_begin = begin;
  hooks->many_end = end;
  hooks->many_wait = wait;
}
