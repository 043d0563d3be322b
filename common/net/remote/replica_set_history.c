#include "common/net/remote/replica_set_history.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/record_ring.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/replica_set_internal.h"
#include "proto/reply.h"

static struct record_ring ring;
static bool is_recording;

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
static void add(bson_t *record, int64_t now_us) {
  record_ring_add(&ring, now_us, 0, record);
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
  add(record, now_us);
}

void set_history_primary_lost(const struct member *m, const char *reason) {
  struct set_history *h = &m->set->history;
  if (!h->name) return;
  int64_t now_us = clock_mono_us();
  if (h->last_write.primary == m) record_last_write(m, now_us);
  h->last_write.primary = NULL;
  h->lacks_primary = true;
  bson_t *record = record_new(m->set, "primary_lost", m->host);
  BSON_APPEND_UTF8(record, "reason", reason);
  add(record, now_us);
}

void set_history_primary_found(const struct member *m) {
  struct replica_set *s = m->set;
  if (!s->history.lacks_primary) return;
  s->history.lacks_primary = false;
  uint64_t term = 0; // An electionId ends with the term.
  for (size_t i = sizeof s->election - sizeof term; i < sizeof s->election; i++) term = term << 8 | s->election[i];
  bson_t *record = record_new(s, "primary_found", m->host);
  BSON_APPEND_INT64(record, "term", (int64_t)term);
  add(record, clock_mono_us());
}

// --- requests ---

static const char *write_name(const struct remote_command *command) {
  static const char *const writes[] = {"insert", "update", "delete", "findAndModify", "bulkWrite"};
  const char *name = doc_first_key(command->body);
  for (size_t i = 0; i < sizeof writes / sizeof *writes; i++)
    if (!strcmp(name, writes[i])) return doc_has(command->body, "autocommit") ? NULL : writes[i];
  return strcmp(name, "commitTransaction") ? NULL : "commitTransaction";
}

// Returns the current primary if it has this address, and NULL otherwise.
static const struct member *primary_at(const struct replica_set *s, const char *host) {
  for (const struct member *m = s->members; m; m = m->next)
    if (m->kind == KIND_PRIMARY) return strcmp(m->host, host) ? NULL : m;
  return NULL;
}

void set_history_call_succeeded(struct operation *op, struct replica_set *s, const struct remote_command *command,
                                int64_t sent_us, const char *host, const bson_t *reply) {
  const char *write = s->history.name && operation_serves_client(op) ? write_name(command) : NULL;
  const struct member *primary = write ? primary_at(s, host) : NULL;
  if (!primary || reply_write_error(reply)) return;
  uint64_t ts = 0;
  (void)doc_timestamp(reply, "operationTime", &ts);
  s->history.last_write = (typeof(s->history.last_write)){primary, write, ts, sent_us, clock_mono_us()};
}
