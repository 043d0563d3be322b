#include "common/tools/observer/request_list.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/tools/observer/history_events.h"
#include "common/tools/observer/request_text.h"

struct source {
  const struct daemon_state *daemon;
  const bson_t *reply; // NULL after a failure
  int32_t refusal;     // the code of the daemon's error, or 0 if it has not answered
  bool has_gap;        // it has dropped records that this reader had not fetched
  int64_t offset_ms;   // converts a wall time of the daemon to one of this process
};

struct listing {
  struct arena *arena;
  const struct request_reader *reader;
  struct source *sources;
  struct entry {
    bson_t *request;
    const char *story; // as its daemon has named it
  } *entries;
  size_t n, capacity;
};

static void ask_source(struct operation *op, size_t i, void *listing) {
  const struct listing *l = listing;
  const struct request_reader *r = l->reader;
  struct source *s = &l->sources[i];
  struct history_cursor *cursor = r->cursors ? map_gets(r->cursors, s->daemon->id) : NULL;
  if (r->cursors && !cursor)
    map_puts(r->cursors, s->daemon->id, cursor = arena_zalloc(r->evidence->arena, sizeof *cursor));
  bson_t *body = arena_bson(op->arena), record;
  BSON_APPEND_INT32(body, "shardletRequests", 1);
  if (cursor) history_append_request(cursor, body);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REQUEST_LIST_REPLY_MS};
  const bson_t *reply = NULL;
  struct error err;
  int64_t sent_ms = clock_wall_ms();
  bool ok = r->call(op, r->ctx, s->daemon->id, s->daemon->is_router, &command, &reply, &err);
  // A pooled connection may have led to an earlier process.
  if (!ok && err.code == ERR_HostUnreachable && clock_wall_ms() - sent_ms < REQUEST_LIST_REPLY_MS / 2)
    ok = r->call(op, r->ctx, s->daemon->id, s->daemon->is_router, &command, &reply, &err);
  if (!ok) {
    s->refusal = reply && !error_is_retriable(err.code) ? err.code : 0;
    return;
  }
  // The clocks count as equal if the daemon's time lies within the round trip.
  int64_t now_ms = clock_wall_ms(), remote_ms = doc_i64(reply, "now", now_ms);
  if (remote_ms < sent_ms || remote_ms > now_ms) s->offset_ms = (sent_ms + now_ms) / 2 - remote_ms;
  s->reply = doc_copy(l->arena, reply);
  if (!cursor) return;
  s->has_gap = doc_has(reply, "gap");
  if (strcmp(cursor->run, doc_str(reply, "run", "")) != 0) cursor->after = 0;
  bson_strncpy(cursor->run, doc_str(reply, "run", ""), sizeof cursor->run);
  for (struct array_reader rows = array_at(reply, "records"); array_next_doc(&rows, &record);)
    cursor->after = BSON_MAX(cursor->after, doc_i64(&record, "n", 0));
}

static const bson_t *source_row(struct arena *a, const struct source *s) {
  bson_t *row = arena_bson(a);
  char code[24];
  BCON_APPEND(row, "name", BCON_UTF8(s->daemon->name), "reached", BCON_BOOL(s->reply != NULL));
  if (s->reply) {
    BCON_APPEND(row, "since", BCON_INT64(doc_i64(s->reply, "since", 0) + s->offset_ms), "evicted",
                BCON_INT64(doc_i64(s->reply, "evicted", 0)));
    if (doc_has(s->daemon->faults, "clientCuts"))
      BSON_APPEND_UTF8(
          row, "note",
          arena_printf(a, "%s is cut from some or all clients. Requests that it has not read yet are not listed.",
                       s->daemon->name));
    if (s->has_gap) BSON_APPEND_BOOL(row, "gap", true);
    if (doc_has(s->reply, "unlisted")) BSON_APPEND_INT64(row, "unlisted", doc_i64(s->reply, "unlisted", 0));
    return row;
  }
  const char *reason = "silent", *cause = "does not answer";
  if (s->refusal) {
    reason = "refused";
    cause = arena_printf(a, "refuses to show its records (%s)", error_code_name(s->refusal, code));
  }
  BCON_APPEND(
      row, "reason", BCON_UTF8(reason), "text",
      BCON_UTF8(arena_printf(a, "%s %s. Requests that were sent to it are not listed.", s->daemon->name, cause)));
  return row;
}

// Returns the shard of a member's address or of a replica set's name, or NULL.
static const char *set_of(const struct evidence *p, const char *name) {
  for (size_t i = 0; name && i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (!d->is_router && (!strcmp(d->id, name) || !strcmp(d->replica_set, name) || !strcmp(d->set, name)))
      return d->set;
  }
  return NULL;
}

// Returns the replica set that had to have a primary, or to answer, before the wait could end. Returns NULL for other waits.
static const char *needed_set(const bson_t *wait, const char *set) {
  const char *kind = doc_str(wait, "for", "");
  if (!strcmp(kind, "refresh")) return strcmp(doc_str(wait, "detail", ""), REFRESH_FROM_PRIMARY) ? "config" : set;
  return strcmp(kind, "primary") ? NULL : set;
}

// Copies a step or a cause, with names instead of addresses.
static const bson_t *named_wait(const struct listing *l, const struct source *s, const bson_t *wait) {
  const struct evidence *p = l->reader->evidence;
  const char *on = doc_str(wait, "on", NULL), *by = doc_str(wait, "by", s->daemon->id);
  // A database can have the name of a shard.
  const char *set = strcmp(doc_str(wait, "for", ""), "refresh") ? set_of(p, on) : NULL;
  if (!set) set = set_of(p, by);
  const char *needs = doc_has(wait, "ms") ? needed_set(wait, set) : NULL; // A cause lacks the detail.
  int32_t error = (int32_t)doc_i64(wait, "error", 0);
  char code[24];
  bson_t *named = arena_bson(l->arena), stale, versions;
  bson_copy_to_excluding_noinit(wait, named, "on", "by", "stale", NULL);
  if (on) BSON_APPEND_UTF8(named, "on", evidence_name(p, on, on));
  BSON_APPEND_UTF8(named, "by", evidence_name(p, by, by));
  if (set) BSON_APPEND_UTF8(named, "set", set);
  if (needs) BSON_APPEND_UTF8(named, "needs", needs);
  if (error) BCON_APPEND(named, "errorName", BCON_UTF8(error_code_name(error, code)));
  if (!doc_doc(wait, "stale", &stale)) return named;
  BSON_APPEND_DOCUMENT_BEGIN(named, "stale", &versions);
  bson_copy_to_excluding_noinit(&stale, &versions, "reason", NULL);
  bson_append_document_end(named, &versions);
  return named;
}

static void add_requests(struct operation *op, struct listing *l, const struct source *s, const char *field) {
  bson_t record, wait;
  char code[24];
  for (struct array_reader rows = array_at(s->reply, field); array_next_doc(&rows, &record);) {
    if (doc_bool(&record, "tool", false)) continue;
    bson_t *request = arena_bson(l->arena);
    const char *id =
        arena_printf(l->arena, "%.8s:%lld", doc_str(s->reply, "run", ""), (long long)doc_i64(&record, "opid", 0));
    int32_t error = (int32_t)doc_i64(&record, "code", 0);
    BCON_APPEND(request, "id", BCON_UTF8(id), "server", BCON_UTF8(s->daemon->name), "start",
                BCON_INT64(doc_i64(&record, "start", 0) + s->offset_ms));
    bson_copy_to_excluding_noinit(&record, request, "n", "mono", "opid", "start", "story", "cause", "steps", NULL);
    if (error) BCON_APPEND(request, "error", BCON_UTF8(error_code_name(error, code)));
    if (doc_doc(&record, "cause", &wait)) bson_append_document(request, "cause", -1, named_wait(l, s, &wait));
    struct bson_array steps = BSON_ARRAY_BEGIN(request, "steps");
    for (struct array_reader r = array_at(&record, "steps"); array_next_doc(&r, &wait);)
      bson_array_add(&steps, named_wait(l, s, &wait));
    bson_array_end(request, &steps);
    l->entries = arena_grow(l->arena, l->entries, l->n, &l->capacity, sizeof *l->entries);
    l->entries[l->n++] = (struct entry){request, doc_str(&record, "story", "")};
    (void)op_yield_if_due(op, NULL); // A router builds this list for its page while it serves clients.
  }
}

static int compare_starts(const void *left, const void *right) {
  int64_t a = doc_i64(((const struct entry *)left)->request, "start", 0);
  int64_t b = doc_i64(((const struct entry *)right)->request, "start", 0);
  return (a > b) - (a < b);
}

// A retry has the session and the transaction number of the first attempt, and so has the commit of a statement.
static void add_texts(struct operation *op, const struct listing *l, bool on_router) {
  struct map *last_attempts = map_in_arena(l->arena);
  for (size_t i = l->n; i-- > 0; (void)op_yield_if_due(op, NULL)) {
    bson_t *r = l->entries[i].request;
    const char *key = arena_printf(l->arena, "%s %lld", doc_str(r, "lsid", ""), (long long)doc_i64(r, "txnNumber", 0));
    const bson_t *later = doc_has(r, "txnNumber") ? map_gets(last_attempts, key) : NULL;
    bool is_attempt = doc_bool(r, "retryable", false) || !strcmp(doc_str(r, "command", ""), "commitTransaction");
    if (is_attempt && !later) map_puts(last_attempts, key, r);
    // The text also names the daemon and the result of the later command, so those divide a daemon's story.
    const char *story = arena_printf(l->arena, "%s %s %lld", l->entries[i].story, doc_str(r, "server", ""),
                                     later ? (long long)doc_i64(later, "code", -1) : -2);
    story = arena_printf(l->arena, "%016" PRIx64, fnv1a_64(FNV1A_64_BASIS, story, strlen(story)));
    const char *text = request_sentences(l->arena, r, later, on_router);
    BCON_APPEND(r, "story", BCON_UTF8(story), "heading", BCON_UTF8(request_heading(l->arena, r)), "text",
                BCON_UTF8(text));
  }
}

static void append_requests(const struct listing *l, const char *field, bool own, bson_t *list) {
  struct bson_array requests = BSON_ARRAY_BEGIN(list, field);
  for (const struct entry *e = l->entries; e < l->entries + l->n; e++)
    if (doc_has(e->request, "own") == own) bson_array_add(&requests, e->request);
  bson_array_end(list, &requests);
}

const bson_t *request_list_fetch(struct operation *op, const struct request_reader *reader) {
  const struct evidence *p = reader->evidence;
  struct listing l = {op->arena, reader, arena_zalloc(op->arena, p->n * sizeof *l.sources)};
  bool has_router = p->observer != NULL;
  size_t n = 0;
  for (size_t i = 0; i < p->n; i++) {
    const struct daemon_state *d = p->daemons[i];
    if (d->is_router == has_router && !d->removed && !d->arbiter) l.sources[n++].daemon = d;
  }
  if (n) op_parallel(op, n, ask_source, &l);
  bson_t *list = ARENA_BCON(op->arena, "now", BCON_INT64(clock_wall_ms()));
  struct bson_array sources = BSON_ARRAY_BEGIN(list, "sources");
  for (const struct source *s = l.sources; s < l.sources + n; s++) {
    bson_array_add(&sources, source_row(op->arena, s));
    if (s->reply) add_requests(op, &l, s, "records");
    if (s->reply) add_requests(op, &l, s, "running");
  }
  bson_array_end(list, &sources);
  if (l.n) qsort(l.entries, l.n, sizeof *l.entries, compare_starts);
  add_texts(op, &l, has_router);
  append_requests(&l, "requests", false, list);
  append_requests(&l, "ownRequests", true, list);
  return list;
}
