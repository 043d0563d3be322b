// Orders multi-document writes and migrations. See long_writes.h.
#include "shardd/metadata/long_writes.h"

#include "common/net/loop/trace.h"
#include "shardd/metadata/critical_section.h"

// The longest time for which new multi-document writes are held back. It is shorter than a request's wait for a
// critical section (critical_section.c).
enum { MAX_WAIT_MS = 20000 };

bool long_writes_since(struct shard *sh, const char *ns, int64_t ms) {
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  for (const struct access *u = n ? n->users : NULL; u; u = u->next)
    if (u->many_since_ms && u->many_since_ms <= ms) return true;
  return false;
}

// Rule M9: the donor first waits for the running statements. `near` keeps new ones from starting meanwhile.
bool long_writes_await(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  struct ns_metadata *n = metadata_ns(sh->metadata, ns);
  int64_t deadline = loop_now_ms(op->loop) + MAX_WAIT_MS;
  bool ok = true, timed_out = false;
  WAITING(op, work, "{detail}", .detail = "the end of long writes", .on = ns);
  metadata_pin(n);
  n->section.near++;
  while (ok && !timed_out && long_writes_since(sh, ns, INT64_MAX)) {
    int64_t left = deadline - loop_now_ms(op->loop);
    if (left <= 0) break;
    ok = event_wait_for(op, &n->section.changed, left, &timed_out, err) || timed_out;
  }
  n->section.near--;
  event_signal(&n->section.changed);
  metadata_unpin(n);
  return ok;
}

// Rule M9: the donor kills the statements that have outlasted its wait.
void long_writes_end(struct shard *sh, const char *ns, struct key min, struct key max) {
  struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  for (struct access *u = n ? n->users : NULL; u; u = u->next)
    if (u->many_since_ms && metadata_user_owns_part(u, min, max)) u->ended = ERR_QueryPlanKilled;
}

// --- the hooks, whose contracts are in common/node/node.h ---

// Holds a new statement back if a critical section is about to begin (rule M9). The exception is a transaction that
// already holds the namespace lock, because the running statements may be waiting for that transaction.
static bool begin_statement(void *ctx, struct access *a) {
  const struct shard *sh = ctx;
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, a->ns);
  if (n && n->section.near && !a->inside) return false;
  a->many_since_ms = loop_now_ms(sh->loop);
  return true;
}

static void end_statement(void *ctx, struct access *a) {
  const struct shard *sh = ctx;
  struct ns_metadata *n = metadata_find_ns(sh->metadata, a->ns);
  a->many_since_ms = 0;
  if (n) event_signal(&n->section.changed);
}

// A running statement waits only for a critical section that has begun. It must not wait for one that is about to
// begin, because that section is waiting for the statement.
[[nodiscard]] static bool wait_until_allowed(struct operation *op, void *ctx, const struct access *a,
                                             struct error *err) {
  struct shard *sh = ctx;
  struct ns_metadata *n = metadata_ns(sh->metadata, a->ns);
  if (a->kind == ACCESS_TRANSACTION) return a->inside || section_wait_briefly(op, n, !a->many_since_ms, err);
  bool ok = true;
  metadata_pin(n);
  while (ok && !a->many_since_ms && n->section.near) {
    WAITING(op, criticalSection, "a migration of {on} to commit", .on = a->ns);
    ok = event_wait(op, &n->section.changed, err);
  }
  if (ok && section_blocks(n, true)) ok = section_wait(op, n, true, err);
  metadata_unpin(n);
  return ok;
}

void long_writes_hooks(struct node_hooks *hooks) {
  hooks->many_begin = begin_statement;
  hooks->many_end = end_statement;
  hooks->many_wait = wait_until_allowed;
}
