// Conflicts with prepared transactions. See prepared_wait.h.
#include "common/node/transactions/prepared_wait.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/net/loop/work.h"
#include "common/net/remote/distance.h"
#include "common/node/internal.h"
#include "common/node/plans/query.h"
#include "common/node/transactions/internal.h"
#include "common/node/transactions/prepared_set.h"
#include "common/query/geo/near.h"

enum {
  QUERY_DELAY_MS = 20,         // a read queries the coordinator only after this time, in which most decisions arrive
  QUERY_TIMEOUT_MS = 1000,     // a read waits this long for the coordinator's reply
  DELIVERY_TIMEOUT_MS = 10000, // a read waits this long for a commit that the coordinator has decided
  UNRESPONSIVE_MS = 5000,      // a coordinator that has not replied is not queried again for this long
};

void prepared_set_decision_query(struct node *n, decision_query query) {
  n->own->transactions->query_coordinator = query;
}

struct prepared_horizon prepared_horizon_of_read(const struct request *r) {
  const struct node *n = request_node(r);
  uint64_t now = n->clock.time;
  if (!prepared_set_any(prepared_set_of(n))) return (struct prepared_horizon){0};
  bool for_write = r->has_shard_version && doc_has(r->body, FOR_WRITE_FIELD);
  if (for_write || r->read_level == LEVEL_LINEARIZABLE) return (struct prepared_horizon){.waits = now};
  return (struct prepared_horizon){.waits = r->after_cluster_time, .queries = repl_in_office(n->repl) ? now : 0};
}

// A snapshot waits for the transactions that were prepared at or before its time (rule T7).
struct prepared_horizon prepared_horizon_of_view(const struct view *v) {
  return (struct prepared_horizon){.waits = view_time(v)};
}

// --- finding conflicts ---

struct search {
  struct operation *op;
  struct node *node;
  const char *ns;
  const struct query *query;
  struct prepared_horizon horizon;
  bool yields;
  struct arena *arena;
  struct arena *row;   // holds a committed version; NULL until the first transaction is examined
  struct match *match; // NULL: the filter counts as matching every document
  struct budget budget;
};

static bool has_namespace(const struct prepared *p, const char *ns) {
  for (bson_iter_t it = doc_iter(p->namespaces); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) && !strcmp(bson_iter_utf8(&it, NULL), ns)) return true;
  return false;
}

static bool is_relevant(const struct search *s, const struct prepared *p) {
  return !p->ended && (p->time <= s->horizon.waits || p->time <= s->horizon.queries) && has_namespace(p, s->ns);
}

// A failed evaluation stays in its match. The search parses a copy, so that a version that the query never reads cannot
// fail the query. $text cannot be evaluated before the planner has bound it to an index.
static void parse_filter(struct search *s) {
  struct match_options options = s->query->options;
  struct error ignored;
  bool in_or;
  s->row = arena_child(s->arena);
  options.budget = &s->budget;
  options.metadata = NULL;
  if (s->yields)
    work_yields(s->op, &s->budget, NULL, NULL);
  else
    work_pauses(s->op, &s->budget);
  s->match = match_parse(s->arena, s->query->filter, &options, &ignored);
  if (s->match && match_text(s->match, &in_or)) s->match = NULL;
}

// Counts a document as matching if the evaluation fails or cannot finish here.
static bool may_match(const struct search *s, const bson_t *doc) {
  return !s->match || match_measures_long(s->match, doc) || match_doc(s->match, doc) || !match_ok(s->match, NULL);
}

static bool change_conflicts(struct search *s, const struct prepared_change *change) {
  if (strcmp(change->ns, s->ns) != 0) return false;
  if (change->after && may_match(s, change->after)) return true;
  struct collection *c = change->inserts ? NULL : store_collection_by_uuid(s->node->store, change->collection);
  const bson_t *committed;
  arena_reset(s->row);
  return c && store_find_rid(c, s->row, change->file, change->rid, &committed) && may_match(s, committed);
}

// Also returns true if the search cannot finish, because it may not yield or because the operation was interrupted.
static bool conflicts(struct search *s, const struct prepared *p) {
  if (!is_relevant(s, p)) return false;
  if (p->large) return true;
  if (!s->row) parse_filter(s);
  for (size_t i = 0; i < p->n_changes && !p->ended; i++) {
    if (change_conflicts(s, &p->changes[i])) return true;
    if (op_yield_due(s->op) && !(s->yields && op_yield(s->op, NULL))) return true;
  }
  return false;
}

bool prepared_may_conflict(struct operation *op, struct node *n, const char *ns, const struct query *q,
                           struct prepared_horizon h) {
  if (!prepared_set_any(prepared_set_of(n))) return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct search s = {.op = op, .node = n, .ns = ns, .query = q, .horizon = h, .arena = a};
  struct prepared **list;
  size_t count = prepared_set_list(prepared_set_of(n), a, &list);
  for (size_t i = 0; i < count; i++)
    if (conflicts(&s, list[i])) return true;
  return false;
}

bool prepared_changes_document(struct node *n, const struct collection *c, int64_t rid) {
  if (!prepared_set_any(prepared_set_of(n))) return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct prepared **list;
  size_t count = prepared_set_list(prepared_set_of(n), a, &list);
  for (size_t i = 0; i < count; i++)
    if (list[i]->large ? has_namespace(list[i], c->ns) : prepared_changes(list[i], c->uuid, rid)) return true;
  return false;
}

// --- resolving them ---

// Limits a wait to half of the remaining time. An undecided transaction or an unresponsive coordinator must not make a
// read exceed its maxTimeMS.
static int64_t limit_wait(const struct operation *op, int64_t ms) {
  int64_t half = (op->deadline_ms - loop_now_ms(op->loop)) / 2;
  return half < 1 ? 1 : half < ms ? half : ms;
}

// Queries the coordinator, and waits for the transaction only if it has committed there.
[[nodiscard]] static bool await_if_committed(struct operation *op, struct node *n, struct prepared *p,
                                             struct error *err) {
  decision_query query = n->own->transactions->query_coordinator;
  bool committed = false;
  if (p->unresponsive_at_ms && loop_now_ms(op->loop) - p->unresponsive_at_ms < UNRESPONSIVE_MS) return true;
  if (!prepared_set_await(op, prepared_set_of(n), p, limit_wait(op, QUERY_DELAY_MS), err)) return false;
  if (p->ended || !query) return true;
  int64_t timeout_ms = with_round_trips(QUERY_TIMEOUT_MS, CALL_TRIPS), ms = limit_wait(op, timeout_ms);
  bool replied = query(op, n, p->coordinator, p->lsid, p->txn_number, ms, &committed);
  if (!op_check(op, err)) return false;
  if (!replied && ms == timeout_ms) p->unresponsive_at_ms = loop_now_ms(op->loop);
  return !committed || prepared_set_await(op, prepared_set_of(n), p, DELIVERY_TIMEOUT_MS, err);
}

// Spares the read the same wait for the other transactions of an unresponsive coordinator.
static void share_unresponsiveness(const struct prepared *p, struct prepared **list, size_t count) {
  for (size_t i = 0; i < count; i++)
    if (p->unresponsive_at_ms > list[i]->unresponsive_at_ms && !strcmp(p->coordinator, list[i]->coordinator))
      list[i]->unresponsive_at_ms = p->unresponsive_at_ms;
}

bool prepared_await(struct operation *op, struct node *n, const char *ns, const struct query *q,
                    struct prepared_horizon h, struct error *err) {
  if ((!h.waits && !h.queries) || !prepared_set_any(prepared_set_of(n))) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct search s = {.op = op, .node = n, .ns = ns, .query = q, .horizon = h, .yields = true, .arena = a};
  struct prepared **list;
  size_t count = prepared_set_list(prepared_set_of(n), a, &list);
  for (size_t i = 0; i < count; i++) {
    struct prepared *p = list[i];
    if (!conflicts(&s, p)) continue;
    WAITING(op, prepared, "the decision on a prepared transaction that changes {on} (coordinator: shard {detail})",
            .on = ns, .detail = p->coordinator);
    // A transaction that was prepared up to h.waits may commit before that time, so the wait has no limit (rule T7).
    if (p->time <= h.waits ? !prepared_set_await(op, prepared_set_of(n), p, -1, err)
                           : !await_if_committed(op, n, p, err))
      return false;
    share_unresponsiveness(p, list, count);
  }
  return op_check(op, err);
}
