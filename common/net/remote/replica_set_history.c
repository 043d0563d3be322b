#include "common/net/remote/replica_set_history.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/record_ring.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/replica_set_internal.h"

static struct record_ring ring;
static bool is_recording;
static uint64_t outages;

void replica_set_history_start(struct replica_set *config) {
  is_recording = true;
  set_history_name(config, "config");
}

void set_history_name(struct replica_set *s, const char *shard) {
  if (is_recording) s->history.name = string_new("%s", shard);
}

void replica_set_history_reply(const bson_t *request, bson_t *reply) {
  record_ring_reply(&ring, clock_mono_us(), request, reply);
}

static bson_t *record_new(const struct replica_set *s, const char *kind, const char *peer) {
  bson_t *record = BCON_NEW("kind", BCON_UTF8(kind), "set", BCON_UTF8(s->history.name));
  if (peer) BSON_APPEND_UTF8(record, "peer", peer);
  return record;
}

// Destroys the record.
static void add(bson_t *record, int64_t now_us, uint64_t key) {
  record_ring_add(&ring, now_us, key, record);
  bson_destroy(record);
}

// --- the monitor ---

static void record_last_write(const struct member *m, int64_t now_us) {
  const struct set_history *h = &m->set->history;
  bson_t *record = record_new(m->set, "last_write", m->host);
  BCON_APPEND(record, "command", BCON_UTF8(h->last_write.command), "sentAgo",
              BCON_DOUBLE(record_ms(now_us - h->last_write.sent_us)), "repliedAgo",
              BCON_DOUBLE(record_ms(now_us - h->last_write.replied_us)));
  if (h->last_write.ts) record_append_ts(record, h->last_write.ts);
  add(record, now_us, 0);
}

void set_history_primary_lost(const struct member *m, const char *reason) {
  struct set_history *h = &m->set->history;
  if (!h->name) return;
  int64_t now_us = clock_mono_us();
  if (h->last_write.primary == m) record_last_write(m, now_us);
  h->last_write.primary = NULL;
  h->lacks_primary = h->lacks_success = true;
  // A primary that transfers its leadership can be lost and found several times while the same requests wait.
  if (!h->affected) {
    h->outage = ++outages;
    h->totals = (typeof(h->totals)){0};
  }
  bson_t *record = record_new(m->set, "primary_lost", m->host);
  BSON_APPEND_UTF8(record, "reason", reason);
  add(record, now_us, 0);
}

void set_history_primary_found(const struct member *m) {
  struct replica_set *s = m->set;
  if (!s->history.lacks_primary) return;
  s->history.lacks_primary = false;
  uint64_t term = 0; // An electionId ends with the term.
  for (size_t i = sizeof s->election - sizeof term; i < sizeof s->election; i++) term = term << 8 | s->election[i];
  bson_t *record = record_new(s, "primary_found", m->host);
  BSON_APPEND_INT64(record, "term", (int64_t)term);
  add(record, clock_mono_us(), 0);
}

// --- requests ---

static const char *command_name(const struct remote_command *command) {
  bson_iter_t it;
  return bson_iter_init(&it, command->body) && bson_iter_next(&it) ? bson_iter_key(&it) : "";
}

static const char *write_name(const struct remote_command *command) {
  static const char *const writes[] = {"insert", "update", "delete", "findAndModify", "bulkWrite"};
  const char *name = command_name(command);
  for (size_t i = 0; i < sizeof writes / sizeof *writes; i++)
    if (!strcmp(name, writes[i])) return doc_has(command->body, "autocommit") ? NULL : writes[i];
  return strcmp(name, "commitTransaction") ? NULL : "commitTransaction";
}

struct call_trace call_trace_begin(struct operation *op, struct replica_set *s, enum read_mode mode,
                                   const struct remote_command *command) {
  if (!s->history.name || mode != READ_PRIMARY) return (struct call_trace){0};
  const char *write = write_name(command);
  // The live view's writer has no connection. The router's own writes go to the database config.
  if (!operation_serves_client(op) && (!write || !strcmp(command->db, "config"))) return (struct call_trace){0};
  return (struct call_trace){.set = s, .command = command, .write = write, .began_us = clock_mono_us()};
}

static bool is_affected(const struct call_trace *t) {
  return t->held || t->interrupted;
}

static bson_t *request_record_new(const struct call_trace *t, const char *kind, const char *peer) {
  bson_t *record = record_new(t->set, kind, peer);
  BSON_APPEND_UTF8(record, "command", command_name(t->command));
  return record;
}

void call_trace_waiting(struct call_trace *t) {
  if (!t->set || t->held || !t->set->history.lacks_primary) return;
  struct set_history *h = &t->set->history;
  h->affected += !is_affected(t);
  t->held = true;
  if (h->totals.held++ == 0) add(request_record_new(t, "waiting", NULL), clock_mono_us(), 0);
}

void call_trace_sending(struct call_trace *t) {
  if (!t->set) return;
  t->sent_us = is_affected(t) ? clock_mono_us() : t->began_us;
  if (++t->attempts == 2 && t->interrupted) t->set->history.totals.retried++;
}

void call_trace_interrupted(struct call_trace *t, const char *host, const struct error *err) {
  if (!t->set || t->interrupted || !t->set->history.outage) return;
  struct set_history *h = &t->set->history;
  h->affected += !is_affected(t);
  t->interrupted = true;
  if (h->totals.interrupted++) return;
  int64_t now_us = clock_mono_us();
  char name[24];
  bson_t *record = request_record_new(t, "interrupted", host);
  BCON_APPEND(record, "error", BCON_UTF8(error_code_name(err->code, name)), "sentAgo",
              BCON_DOUBLE(record_ms(now_us - t->sent_us)));
  add(record, now_us, 0);
}

// Returns the current primary if it has this address, and NULL otherwise.
static const struct member *primary_at(const struct replica_set *s, const char *host) {
  for (const struct member *m = s->members; m; m = m->next)
    if (m->kind == KIND_PRIMARY) return strcmp(m->host, host) ? NULL : m;
  return NULL;
}

static void note_success(const struct call_trace *t, const char *host, const bson_t *reply) {
  struct set_history *h = &t->set->history;
  if (!t->write && !h->lacks_success) return;
  const struct member *primary = primary_at(t->set, host);
  if (!primary || doc_has(reply, "writeErrors") || doc_has(reply, "writeConcernError")) return;
  int64_t now_us = clock_mono_us();
  uint64_t ts = 0;
  if (t->write) {
    (void)doc_timestamp(reply, "operationTime", &ts);
    h->last_write = (typeof(h->last_write)){primary, t->write, ts, t->sent_us, now_us};
  }
  if (!h->lacks_success) return;
  h->lacks_success = false;
  bson_t *record = request_record_new(t, "resumed", host);
  BCON_APPEND(record, "sentAgo", BCON_DOUBLE(record_ms(now_us - t->sent_us)), "waitedMs",
              BCON_DOUBLE(record_ms(now_us - t->began_us)), "attempts", BCON_INT32(t->attempts));
  if (ts) record_append_ts(record, ts);
  add(record, now_us, 0);
}

static void settle(const struct call_trace *t, bool failed) {
  struct set_history *h = &t->set->history;
  int64_t now_us = clock_mono_us();
  h->totals.failed += failed;
  h->totals.longest_us = BSON_MAX(h->totals.longest_us, now_us - t->began_us);
  if (--h->affected) return;
  bson_t *record = record_new(t->set, "settled", NULL);
  BCON_APPEND(record, "held", BCON_INT64(h->totals.held), "retried", BCON_INT64(h->totals.retried), "failed",
              BCON_INT64(h->totals.failed), "longestMs", BCON_DOUBLE(record_ms(h->totals.longest_us)));
  add(record, now_us, h->outage);
}

void call_trace_end(struct call_trace *t, bool ok, const char *host, const bson_t *reply, const struct error *err) {
  if (!t->set) return;
  if (ok) note_success(t, host, reply);
  // An error of the command itself, such as a stale routing table, is not the outage's doing.
  if (is_affected(t)) settle(t, !ok && (!reply || error_is_retriable(err->code)));
}
