// Entering, holding and leaving critical sections, and waiting for their end.
#include "shardd/metadata/critical_section.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/distance.h"

enum {
  SMALL_WRITE_BYTES = 4096,
  SMALL_WRITE_SPARED_MS = 50, // a small write's delay is this much shorter than brake_ms
  BRAKED_STATEMENTS = 250,    // a larger write waits brake_ms once for each such number of statements
  BRAKED_BYTES = 1 << 20,     // or of bytes
  BRAKE_CHECK_MS = 25,        // a waiting write notices a released brake after this time
  NEWCOMER_MS = 25,           // the delay before a new transaction is rejected, because its client retries at once
  BRIEF_MS = 1000,            // the longest wait of a transaction's statement
  SECTION_TRIPS = 10,         // a migration's section needs fewer round trips
  WAIT_UNKNOWN_MS = 5000,     // for a migration whose commit's outcome is unknown
  WAIT_MS = 30000,            // for any section; the client then gets ExceededTimeLimit, which its driver may retry
};

static bool owned_by(const struct critical_section *s, const char *owner) {
  return s->owner && !strcmp(s->owner, owner);
}

static void raise_section(struct critical_section *s, const char *owner, const char *reason, bool reads) {
  INVARIANT(!s->owner);
  s->owner = string_new("%s", owner);
  s->reason = string_new("%s", reason);
  s->reads = reads;
  s->unknown_since_ms = 0;
}

// Waits until all writes that hold the namespace lock are applied. If `moves` is set, the wait fails rather than abort
// a transaction, because a migration can be tried again. Other changes of placement were requested explicitly, so they
// take precedence.
[[nodiscard]] static bool drain(struct operation *op, struct shard *sh, const char *ns, bool moves, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  if (moves) write_yields_to_transactions(w);
  if (!write_await_namespace(op, w, ns, true, err)) return false;
  write_abandon(w);
  return true;
}

// Raises the section, or extends it if `owner` holds it already. Returns true in the second case: the earlier call still
// counts if this one is interrupted.
static bool claim(struct critical_section *s, const char *owner, const char *reason, bool reads) {
  ATOMIC_SECTION();
  INVARIANT(!s->owner || owned_by(s, owner));
  bool held = s->owner;
  s->entered++;
  if (held)
    s->reads |= reads;
  else
    raise_section(s, owner, reason, reads);
  return held;
}

#define END_OF_SECTION "the end of the critical section of a migration or DDL operation on {on}"

// The caller has pinned `n`.
[[nodiscard]] static bool await_other_owner(struct operation *op, struct ns_metadata *n, const char *owner,
                                            struct error *err) {
  WAITING(op, criticalSection, END_OF_SECTION, .on = n->ns);
  while (n->section.owner && !owned_by(&n->section, owner))
    if (!event_wait(op, &n->section.changed, err)) return false;
  return true;
}

bool section_enter(struct operation *op, struct shard *sh, const char *ns, const char *owner, const char *reason,
                   bool reads, struct error *err) {
  struct ns_metadata *n = metadata_ns(sh->metadata, ns);
  metadata_pin(n);
  bool ok = await_other_owner(op, n, owner, err);
  if (ok) {
    bool held = claim(&n->section, owner, reason, reads); // invariant: the flag is set before drain()
    ok = drain(op, sh, ns, !reads, err);
    if (!ok && !held) section_leave(sh, ns, owner);
  }
  metadata_unpin(n);
  return ok;
}

void section_block_reads(struct shard *sh, const char *ns, const char *owner) {
  struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  if (n && owned_by(&n->section, owner)) n->section.reads = true;
}

void section_restore(struct shard *sh, const char *ns, const char *owner, const char *reason, bool reads) {
  struct ns_metadata *n = metadata_ns(sh->metadata, ns);
  if (!n->section.owner) raise_section(&n->section, owner, reason, reads);
}

void section_leave(struct shard *sh, const char *ns, const char *owner) {
  struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  if (n && owned_by(&n->section, owner)) section_end(&n->section);
}

void section_outcome_unknown(struct shard *sh, const char *ns, const char *owner, bool unknown) {
  struct ns_metadata *n = metadata_find_ns(sh->metadata, ns);
  if (!n || !owned_by(&n->section, owner)) return;
  n->section.unknown_since_ms = unknown ? loop_now_ms(sh->loop) : 0;
  event_signal(&n->section.changed);
}

static bool add_migration(void *rows, struct ns_metadata *n) {
  enum { MAX_REPORTED = 16 };
  if (!n->section.owner || !strstr(n->section.reason, "moveChunk")) return true;
  bson_t *row = BSON_ARRAY_BEGIN_DOC(rows);
  BSON_APPEND_UTF8(row, "ns", n->ns);
  bson_array_end_doc(rows, row);
  return ((struct bson_array *)rows)->n < MAX_REPORTED;
}

void sections_append_state(void *shard, bson_t *reply) {
  struct bson_array rows = BSON_ARRAY_BEGIN(reply, "criticalSections");
  metadata_each(((struct shard *)shard)->metadata, add_migration, &rows);
  bson_array_end(reply, &rows);
}

bool section_blocks(const struct ns_metadata *n, bool write) {
  return n->section.owner && (write || n->section.reads);
}

// Returns the milliseconds that remain for a wait that began at `since`.
static int64_t remaining(const struct critical_section *s, int64_t since, int64_t now) {
  int64_t end = since + WAIT_MS;
  if (s->unknown_since_ms) {
    int64_t from = s->unknown_since_ms > since ? s->unknown_since_ms : since;
    if (from + WAIT_UNKNOWN_MS < end) end = from + WAIT_UNKNOWN_MS;
  }
  return end - now;
}

[[nodiscard]] static bool wait_for_end(struct operation *op, struct ns_metadata *n, bool write, struct error *err) {
  int64_t since = loop_now_ms(op->loop);
  WAITING(op, criticalSection, END_OF_SECTION, .on = n->ns);
  while (section_blocks(n, write)) {
    int64_t ms = remaining(&n->section, since, loop_now_ms(op->loop));
    if (ms <= 0)
      return error_set(err, ERR_ExceededTimeLimit, "The critical section for %s is acquired with reason: %s, and %s",
                       n->ns, n->section.reason,
                       n->section.unknown_since_ms ? "the outcome of its commit is not known yet"
                                                   : "the time limit has expired") ||
             wait_name_timeout(op, err);
    bool timed_out = false;
    if (!event_wait_for(op, &n->section.changed, ms, &timed_out, err) && !timed_out) return false;
  }
  return true;
}

bool section_wait(struct operation *op, struct ns_metadata *n, bool write, struct error *err) {
  metadata_pin(n);
  bool ok = wait_for_end(op, n, write, err);
  metadata_unpin(n);
  return ok;
}

bool section_wait_briefly(struct operation *op, struct ns_metadata *n, bool many, struct error *err) {
  int ms = (int)with_round_trips(BRIEF_MS, SECTION_TRIPS);
  int64_t end = loop_now_ms(op->loop) + ms;
  bool ok = true;
  metadata_pin(n);
  // Stop waiting if the namespace is closed to new transactions. The statement then repeats its check, which rejects
  // it.
  while (ok && (section_blocks(n, true) || (many && n->section.near && !n->section.closed))) {
    int64_t left = end - loop_now_ms(op->loop);
    bool timed_out = false;
    WAITING(op, criticalSection, END_OF_SECTION, .on = n->ns);
    ok = left > 0 ? event_wait_for(op, &n->section.changed, left, &timed_out, err) || timed_out
                  : error_set(err, ERR_ExceededTimeLimit, "The placement of %s is being changed, for more than %d ms",
                              n->ns, ms);
  }
  metadata_unpin(n);
  return ok;
}

struct write_size {
  size_t bytes, statements;
};

static struct write_size size_of_write(const struct request *r) {
  static const char *const lists[] = {"documents", "updates", "deletes"};
  struct write_size size = {.bytes = r->body->len};
  bson_t list;
  for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
    if (doc_doc(r->body, lists[i], &list)) size.statements += bson_count_keys(&list);
  for (size_t i = 0; r->message && i < r->message->n_sequences; i++) {
    size.bytes += r->message->sequences[i].len;
    size.statements += r->message->sequences[i].count;
  }
  return size;
}

// Large writes are delayed first, and in proportion to their size.
static int64_t brake_for(struct write_size size, const struct critical_section *s) {
  if (size.bytes <= SMALL_WRITE_BYTES) return s->brake_ms - SMALL_WRITE_SPARED_MS;
  size_t delays = BSON_MAX(size.statements / BRAKED_STATEMENTS, size.bytes / BRAKED_BYTES);
  return s->brake_ms * (int64_t)BSON_MAX(delays, 1);
}

// Delays a write while a resharding throttles the namespace. A transaction continues as soon as the namespace is closed
// to new ones, because the resharding's switch waits for the open transactions.
[[nodiscard]] static bool await_brake(const struct request *r, struct operation *op, const struct critical_section *s,
                                      struct error *err) {
  struct write_size size = size_of_write(r);
  int64_t since = loop_now_ms(op->loop);
  for (;;) {
    int64_t left = since + brake_for(size, s) - loop_now_ms(op->loop);
    if (left <= 0 || (r->transaction && s->closed)) return true;
    if (!op_sleep(op, BSON_MIN(left, BRAKE_CHECK_MS), err)) return false;
  }
}

bool section_approach(const struct request *r, struct operation *op, struct ns_metadata *n, bool newcomer,
                      struct error *err) {
  WAITING(op, work, "{detail}", .detail = "a migration or resharding to catch up");
  bool waited = newcomer && n->section.closed ? op_sleep(op, NEWCOMER_MS, err) : await_brake(r, op, &n->section, err);
  if (!waited) return false;
  return !newcomer || !n->section.closed ||
         error_set(err, ERR_SnapshotUnavailable, "The shard key of %s is about to change; please retry the transaction",
                   n->ns);
}

const bson_t *section_document(struct arena *a, const char *ns, const char *owner, const char *reason, bool reads) {
  bson_t *doc = ARENA_BCON(a, "_id", BCON_UTF8(ns), "reason", "{", "owner", BCON_UTF8(owner), "text", BCON_UTF8(reason),
                           "}", "blockReads", BCON_BOOL(reads));
  return doc;
}
