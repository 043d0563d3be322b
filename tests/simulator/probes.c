// Shows the driver what a member stores in its Raft log, what other members promise it, and what it applies. Lets the driver
// hold an operation at a fail point.
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/repl/consensus/consensus_internal.h"
#include "common/repl/log/log_file.h"
#include "common/service/faults/fail_points.h"
#include "common/store/change.h"
#include "common/store/store.h"
#include "tests/simulator/kernel/control.h"
#include "tests/simulator/probes.h"

WRAPPED(store_apply_long);
WRAPPED(log_file_write);
WRAPPED(log_file_cut);
WRAPPED(consensus_start);
WRAPPED(consensus_persisted);
WRAPPED(consensus_receive);
WRAPPED(sqlite3_step);
WRAPPED(fail_point_pause);

enum { HOLD_POLL_MS = 25 };

// A seed's run must not depend on the environment.
__attribute__((constructor)) static void enable_slow_invariants(void) {
  slow_invariants = true;
}

// A statement on cached pages makes no system call. It would otherwise take no time, so no time slice could end during it.
int __wrap_sqlite3_step(sqlite3_stmt *statement) {
  machine_compute();
  return __real_sqlite3_step(statement);
}

bool __wrap_fail_point_pause(struct operation *op, enum fail_point point, struct error *err) {
#define NAME(name, ...) #name,
  static const char *const names[] = {FAIL_POINT_TABLE(NAME)};
  struct machine *m = machine_current();
  int before = m->hold;
  moment_report(&(struct moment){.kind = MOMENT_STEP, .machine = m, .call = names[point], .index = point});
  for (int hold = m->hold; hold && hold != before && m->hold == hold;)
    if (!op_sleep(op, HOLD_POLL_MS, err)) return false;
  return __real_fail_point_pause(op, point, err);
}

void __wrap_store_apply_long(struct store *s, uint64_t index, const bson_t *entry, void (*pause)(void *ctx),
                             void *ctx) {
  probe_lag_entry(index, entry);
  probe_verdict_entry(entry);
  moment_report(&(struct moment){.kind = MOMENT_ENTRY,
                                 .machine = machine_current(),
                                 .data = (const char *)bson_get_data(entry),
                                 .length = entry->len,
                                 .index = index,
                                 .time = entry_ts(entry)});
  __real_store_apply_long(s, index, entry, pause, ctx);
  probe_sharding_entry(s, index, entry);
}

static void report_stored(enum moment_kind kind, uint64_t index, uint64_t term) {
  moment_report(&(struct moment){.kind = kind, .machine = machine_current(), .index = index, .term = term});
}

// The disk sees the same calls for each of these changes, although some are much rarer than others.
static void before_log_change(const char *change) {
  moment_report(&(struct moment){.kind = MOMENT_DISK, .machine = machine_current(), .call = change});
}

static void report_append(const struct log_op *o) {
  if (o->replaces) report_stored(MOMENT_TRUNCATING, o->first, 0);
  for (size_t i = 0; i < o->n; i++) {
    const struct entry *e = o->entries[i];
    bool is_command = e->type == ENTRY_COMMAND;
    moment_report(&(struct moment){.kind = MOMENT_APPENDING,
                                   .machine = machine_current(),
                                   .data = is_command ? (const char *)e->data : NULL,
                                   .length = is_command ? e->len : 0,
                                   .index = o->first + i,
                                   .term = e->term});
  }
}

void __wrap_log_file_write(struct log_file *f, struct log_op *const *ops, size_t n) {
  for (size_t i = 0; i < n; i++) {
    if (ops[i]->kind == LOG_PUT_VOTE) before_log_change("store a vote");
    if (ops[i]->kind == LOG_PUT_SNAPSHOT) before_log_change("install a snapshot");
    if (ops[i]->kind == LOG_PUT_MARK) before_log_change("mark a snapshot");
    if (ops[i]->replaces) before_log_change("replace log entries");
  }
  for (size_t i = 0; i < n; i++)
    if (ops[i]->kind == LOG_PUT_ENTRIES) report_append(ops[i]);
  __real_log_file_write(f, ops, n);
  for (size_t i = 0; i < n; i++) {
    const struct log_op *o = ops[i];
    if (o->kind == LOG_PUT_VOTE) report_stored(MOMENT_STORED, 0, o->term);
    if (o->kind == LOG_PUT_SNAPSHOT || o->kind == LOG_PUT_MARK) report_stored(MOMENT_SNAPSHOT, o->mark.index, 0);
    for (size_t k = 0; o->kind == LOG_PUT_ENTRIES && k < o->n; k++)
      report_stored(MOMENT_STORED, o->first + k, o->entries[k]->term);
  }
  report_stored(MOMENT_WRITTEN, 0, 0);
}

bool __wrap_log_file_cut(struct log_file *f, uint64_t below, uint64_t keep, uint64_t *oldest) {
  uint64_t before = *oldest;
  bool more = __real_log_file_cut(f, below, keep, oldest);
  if (*oldest != before) report_stored(MOMENT_CUT, *oldest - 1, 0);
  return more;
}

// The previous process may have been killed during a write that has reached the disk.
bool __wrap_consensus_start(struct consensus *c, uint64_t now, const struct consensus_state *s, struct error *err) {
  report_stored(MOMENT_STORED, 0, s->term);
  report_stored(MOMENT_SNAPSHOT, s->snapshot.index, 0);
  for (size_t i = 0; i < s->n; i++) report_stored(MOMENT_STORED, (s->first ? s->first : 1) + i, s->heads[i].term);
  return __real_consensus_start(c, now, s, err);
}

// A primary counts its own stored entries towards the majority, and no message shows that.
void __wrap_consensus_persisted(struct consensus *c, uint64_t now, size_t writes) {
  uint64_t before = c->raft.last_stored;
  __real_consensus_persisted(c, now, writes);
  uint64_t index = c->raft.last_stored;
  if (index > before) report_stored(MOMENT_COUNTED, index, consensus_term_of(c, index));
}

static void report_promise(const struct consensus_message *m, uint64_t index, uint64_t term) {
  struct machine *sender = machine_at((int)strtol(strrchr(m->address, ':') + 1, NULL, 10));
  moment_report(&(struct moment){
      .kind = MOMENT_PROMISE, .machine = sender, .peer = machine_current(), .index = index, .term = term});
}

void __wrap_consensus_receive(struct consensus *c, uint64_t now, const struct consensus_message *m) {
  bool votes = !m->pre_vote && (m->kind == RAFT_MSG_VOTE || (m->kind == RAFT_MSG_VOTE_RESULT && m->granted));
  bool acknowledges = m->kind == RAFT_MSG_APPEND_RESULT && !m->rejected && m->term == consensus_term(c);
  if (votes || acknowledges) report_promise(m, 0, m->term);
  if (acknowledges && m->last) report_promise(m, m->last, consensus_term_of(c, m->last));
  probe_history_receiving(c, m);
  __real_consensus_receive(c, now, m);
  probe_history_received(c, m);
}
