// Creates a member's tracker, keeps its settings equal to those of the other members, and saves its records.
#include <stdlib.h>
#include <time.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/node/sessions/cursors.h"
#include "common/node/tools/internal.h"
#include "common/node/transactions/transaction.h"
#include "common/tools/tracker/saved_records.h"
#include "common/tools/tracker/stale_reads.h"

enum {
  CALL_MS = 2000,
  SAVE_PERIOD_MS = 100,
  SAVE_PAUSE_FACTOR = 50,  // large records are saved less often, so that saving takes at most 2% of the time
  SAVE_BUDGET_US = 500000, // for the saves that precede a reply
  SAVE_REFILL_US = 5000,   // in each period
};

// --- the other members ---

struct round {
  struct remotes *remotes;
  struct arena *arena;
  const bson_t *body;
  struct peer_reply *replies;
};

static void call_member(struct operation *op, size_t i, void *ctx) {
  const struct round *x = ctx;
  struct remote_command command = {.db = "admin", .body = x->body, .timeout_ms = CALL_MS};
  const bson_t *reply;
  struct error ignored;
  if (remote_call(op, x->remotes, x->replies[i].name, &command, &reply, &ignored))
    x->replies[i].reply = doc_copy(x->arena, reply);
}

size_t other_members_call(struct operation *op, struct node *n, const bson_t *body, struct peer_reply **replies) {
  if (n->own->standalone || !repl_config(n->repl)) return 0;
  size_t count, others = 0;
  const bson_t **members = array_docs(op->arena, doc_copy(op->arena, repl_config(n->repl)), "members", &count);
  bson_t *hello = arena_bson(op->arena);
  repl_hello(n->repl, hello);
  *replies = arena_zalloc(op->arena, count * sizeof **replies);
  for (size_t i = 0; i < count; i++) {
    const char *host = doc_str(members[i], "host", "");
    if (strcmp(host, doc_str(hello, "me", n->host_port)) != 0) (*replies)[others++].name = host;
  }
  if (others) op_parallel(op, others, call_member, &(struct round){n->remotes, op->arena, body, *replies});
  return others;
}

void member_adopt_settings(struct member_testing *m, const bson_t *settings, bool begins_recording) {
  if (doc_i64(settings, "version", 0) <= m->tracker->settings.version) return;
  // Outside a run, a restarted member has neither its settings nor its records, and it cannot know what it has lost.
  if (!begins_recording && !m->tracker->settings.record && doc_bool(settings, "record", false))
    m->tracker->records->began_late = true;
  bson_destroy(m->settings);
  m->settings = bson_copy(settings);
  testing_settings_apply(m->tracker, settings);
  (void)injector_follow_settings(m->tracker->injector);
}

void member_exchange_settings(struct operation *op, struct node *n, bool begins_recording) {
  struct member_testing *m = n->own->testing;
  bson_t *body = arena_bson(op->arena);
  struct peer_reply *replies;
  BSON_APPEND_DOCUMENT(body, "_shardletSettings", m->settings);
  BSON_APPEND_BOOL(body, "beginsRecording", begins_recording);
  size_t others = other_members_call(op, n, body, &replies);
  for (size_t i = 0; i < others; i++)
    if (replies[i].reply) member_adopt_settings(m, part_at(op->arena, replies[i].reply, "settings"), false);
}

// --- the records ---

void member_settle(struct member_testing *m, bool final) {
  struct injector *in = m->tracker->injector;
  sites_read(m->tracker->sites);
  in->history.errors += aborted_settle(&in->aborted, m->tracker->host.loop, final);
  m->has_unsaved_records = m->has_served;
}

void member_append_history(const struct member_testing *m, bson_t *out) {
  bson_t *history = DOC_BEGIN(out, "history");
  fault_history_export(&m->tracker->injector->history, history);
  bson_append_document_end(out, history);
}

// Returns a number that grows with everything from which a further finding, or a gap in the report, can result.
static int64_t evidence_of(const struct records *all) {
  return (int64_t)(map_count(all->findings) + stale_reads_entries(all)) + all->firsts + (all->unrecorded > 0) +
         all->began_late;
}

static void set_mark(struct member_testing *m, bool has_unsaved) {
  if (m->is_marked != has_unsaved) saved_records_mark("member", has_unsaved);
  m->is_marked = has_unsaved;
}

void member_save_records(struct member_testing *m) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *fields = arena_bson(a);
  struct error err;
  m->has_unsaved_records = false;
  member_append_history(m, fields);
  if (!getenv(STAND_IN_VARIABLE)) BSON_APPEND_BOOL(fields, "ownCluster", true);
  bool is_saved = saved_records_write(a, m->tracker->records, fields, &err);
  if (!is_saved) log_warn("CONTROL", "Failed to save the records", "error:e", &err);
  m->saved_evidence = evidence_of(m->tracker->records);
  set_mark(m, !is_saved);
}

// Returns this thread's processor time. On a busy machine, the elapsed time of a save would delay the next by seconds.
static int64_t processor_us(void) {
  struct timespec t = {0};
  (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return (int64_t)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

// A failover test kills the primary right after a request. If that could lose a finding, --failOn would fail at random.
void member_secure_evidence(struct member_testing *m) {
  if (m->saved_evidence == evidence_of(m->tracker->records) || !getenv(RUN_VARIABLE)) return;
  if (m->save_budget_us <= 0) {
    m->has_unsaved_records = true;
    set_mark(m, true);
    return;
  }
  int64_t since_us = processor_us();
  member_save_records(m);
  m->save_budget_us -= processor_us() - since_us;
}

// A suite may kill a member at any time, so the member cannot wait for its shutdown to save the records.
static void maintain(struct operation *op, void *node) {
  struct node *n = node;
  for (int64_t pause_ms = SAVE_PERIOD_MS; op_sleep(op, pause_ms, NULL); arena_reset(op->arena)) {
    struct member_testing *m = n->own->testing;
    int64_t since_us = processor_us();
    if (m->has_unsaved_records) member_save_records(m);
    pause_ms = SAVE_PERIOD_MS + SAVE_PAUSE_FACTOR * (processor_us() - since_us) / 1000;
    m->save_budget_us = BSON_MIN(m->save_budget_us + SAVE_REFILL_US, SAVE_BUDGET_US);
    if (!m->may_be_outdated) continue;
    m->may_be_outdated = false;
    member_exchange_settings(op, n, false);
  }
}

// --- the tracker ---

static void kill_cursor(const struct request *r, int64_t id) {
  cursor_end(request_node(r), id);
}

static void abort_transaction(struct request *r) {
  transactions_kill_session(request_node(r), r->lsid);
}

static bool run_command(const struct request *r, const char *db, const bson_t *body, bson_t *reply) {
  struct error ignored;
  return dispatch_local(request_node(r)->dispatcher, r->op, db, body, reply, &ignored);
}

struct member_testing *member_testing_of(struct node *n) {
  // The reply also has the current topology version, so the driver retries without searching for a new primary.
  static const struct error lost_reply = {
      .code = ERR_InterruptedDueToReplStateChange,
      .message = "The operation was interrupted after its write was applied. " INJECTED_BY_CHAOS};
  if (n->own->testing) return n->own->testing;
  struct tracker_host host = {.loop = n->loop,
                              .host_port = n->host_port,
                              .fault_kinds = fault_kinds_of_topology(true),
                              .lost_reply = &lost_reply,
                              .kill_cursor = kill_cursor,
                              .transaction_is_open = transaction_is_open_for,
                              .abort_transaction = abort_transaction,
                              .run_command = run_command};
  struct member_testing *m = n->own->testing = object_new(sizeof *m);
  *m = (struct member_testing){.tracker = tracker_new(&host),
                               .settings = bson_new(),
                               .sessions = map_new(),
                               .may_be_outdated = true,
                               .save_budget_us = SAVE_BUDGET_US};
  node_background(n, "test records", maintain, n);
  return m;
}

void member_testing_role_changed(struct node *n) {
  struct member_testing *m = n->own->testing;
  member_settle(m, false);
  if (m->has_unsaved_records) member_save_records(m); // a kill often follows a step-down
  aborted_free(&m->tracker->injector->aborted);       // their retries go to the next primary
  map_free(m->sessions, NULL);
  m->sessions = map_new();
  m->may_be_outdated = true;
}

void member_testing_stop(struct node *n) {
  struct member_testing *m = n->own->testing;
  member_settle(m, getenv(STAND_IN_VARIABLE) != NULL); // a suite stops its own server after the tests
  if (m->has_unsaved_records) member_save_records(m);
  tracker_free(m->tracker);
  bson_destroy(m->settings);
  map_free(m->sessions, NULL);
  free(m);
  n->own->testing = NULL;
}
