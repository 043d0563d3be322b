// Merging the shards' change streams. See change_stream.h.
#include "mongos/streams/change_stream.h"

#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/failover_time.h"
#include "common/net/remote/realistic.h"
#include "common/service/streams/batch_limit.h"
#include "common/service/streams/images.h"
#include "common/service/streams/output.h"
#include "common/sharding/catalog_scan.h"
#include "mongos/cursors/router_cursor_internal.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/shard_list.h"
#include "mongos/streams/start_time.h"
#include "mongos/streams/removed_shards.h"
#include "mongos/streams/stream_request.h"

enum {
  REACH_TIMEOUT_MS = 5000,
  REOPEN_MS = 20000, // how long the router tries to reopen a lost source
  OPEN_MS = 500,     // the minimum timeout of one attempt to reopen a source
  REMOVED_MS = 5000, // the timeout for opening a removed shard, which may have been shut down for good
  PAUSE_MS = 100,    // the pause between the attempts to reopen a source
  POLL_MS = 500,     // between two requests to an idle shard that holds back an event
  PAST_TIME = 1,     // a cluster time that every log has already reached
  BEHIND_S = 10,     // the maximum lag of an idle shard's time, so that its log still contains a stream's resume point
};

static const char config_source[] = "config";

struct feed {
  const char *name;            // the shard's name, or config_source
  struct replica_set *removed; // the replica set of a removed shard; otherwise NULL
  uint64_t member_at;          // set for a removed shard (removed_shards.h)
  struct shard_stream *stream;
  struct stream_place reached; // all events up to here have been returned or are in the batch
  struct stream_place given;   // all events up to here have been returned; valid while the batch has an event
  struct stream_place at;      // the position of the batch's next event
  bool has_answered;           // the last fetch() has read its log to the end, or to its next event
  int64_t away_since_ms;       // the loop time since which its cursor is lost; 0 = it is open
};

struct change_stream {
  struct router_cursor *cursor;
  struct arena *arena;  // the cursor's arena
  struct arena *places; // holds the texts of the places of the feeds, and of `last`
  struct stream_spec spec;
  struct stream_output *output;
  const bson_t *filter; // lets the shards omit events, each of which would cost a call to every source; may be NULL
  const char *db;
  int64_t until_ms; // the loop time until which the stream waits for the shards; 0 if its batch has an event
  struct batch_limit limit;
  enum read_mode mode;
  bool is_postponed; // the feeds are not open yet; see open_or_postpone()
  struct feed **feeds;
  size_t n, cap;
  size_t places_read;       // the bytes allocated in `places` since it was renewed
  struct feed *used;        // the source of the last returned event, which has not been advanced yet
  struct stream_place last; // the position of the last event that has been consumed
};

// Returns true if the source may still have an event that precedes the event of `first`.
static bool is_behind(const struct feed *f, const struct feed *first) {
  return !f->stream->has && place_compare(&f->reached, &first->at) <= 0;
}

static bool is_config(const struct feed *f) {
  return f->name == config_source;
}

// Returns true if a client must wait for this source as long as on MongoDB. The config servers never hold a stream up for
// long there, because the router reads them from a secondary, and because they write a no-op every second.
static bool is_awaited(const struct operation *op, const struct feed *f) {
  return !is_config(f) && call_is_for_client(op);
}

// --- one source ---

// Frees the texts of the places that are no longer in use.
static void renew_places(struct change_stream *s) {
  struct arena *a = arena_new();
  for (size_t i = 0; i < s->n; i++) {
    struct feed *f = s->feeds[i];
    f->reached = place_copy(a, &f->reached);
    f->given = place_copy(a, &f->given);
    f->at = place_copy(a, &f->at);
  }
  s->last = place_copy(a, &s->last);
  arena_free(s->places);
  s->places = a;
  s->places_read = 0;
}

[[nodiscard]] static bool read_place(struct change_stream *s, const bson_t *token, struct stream_place *out,
                                     struct error *err) {
  struct stream_place p;
  if (s->places_read > (size_t)tunables.stream_token_bytes * s->n) renew_places(s);
  s->places_read += token->len;
  if (!place_of_token(s->places, token, &p, err)) return false;
  *out = p;
  return true;
}

[[nodiscard]] static bool read_event_place(struct change_stream *s, struct feed *f, struct error *err) {
  bson_t id;
  if (!f->stream->has) return true;
  if (!doc_doc(&f->stream->doc, "_id", &id))
    return error_set(err, ERR_CommandResultSchemaViolation, "an event of %s has no _id", f->name);
  return read_place(s, &id, &f->at, err);
}

// Loads a reply's batch, and notes how far the shard has read its log.
[[nodiscard]] static bool load(struct change_stream *s, struct feed *f, const bson_t *reply, struct error *err) {
  bson_t cursor, token;
  if (!stream_load(f->stream, s->arena, reply, err) || !read_event_place(s, f, err)) return false;
  doc_doc(reply, "cursor", &cursor);
  uint64_t ts;
  if (doc_timestamp(reply, "operationTime", &ts)) f->stream->operation_time = ts;
  f->given = f->reached;
  return !doc_doc(&cursor, "postBatchResumeToken", &token) || read_place(s, &token, &f->reached, err);
}

static void append_read_fields(const struct change_stream *s, bson_t *body) {
  const struct stream_session *session = &s->cursor->session;
  if (session->lsid != NULL) bson_append_document(body, "lsid", -1, session->lsid);
  if (session->read_preference != NULL) bson_append_document(body, "$readPreference", -1, session->read_preference);
}

static void make_open_command(struct change_stream *s, const struct feed *f, bool reads, bson_t *body) {
  bson_t pipeline;
  if (is_config(f))
    BSON_APPEND_UTF8(body, "aggregate", "shards");
  else if (s->spec.collection)
    BSON_APPEND_UTF8(body, "aggregate", s->spec.collection);
  else
    BSON_APPEND_INT32(body, "aggregate", 1);
  BSON_APPEND_ARRAY_BEGIN(body, "pipeline", &pipeline);
  bson_t *stage = DOC_BEGIN(&pipeline, "0");
  bson_t *spec = DOC_BEGIN(stage, "$changeStream");
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (is_config(f)) {
    BSON_APPEND_DOCUMENT(spec, "startAfter", place_token(a, &f->reached));
    BSON_APPEND_UTF8(spec, "$_shard", f->name);
  } else {
    stream_spec_for_shard(&s->spec, a, f->name, &f->reached, spec);
    if (f->removed != NULL) doc_append_ts(spec, "$_memberAt", f->member_at);
  }
  bson_append_document_end(stage, spec);
  bson_append_document_end(&pipeline, stage);
  if (s->filter && !is_config(f)) BCON_APPEND(&pipeline, "1", "{", "$match", BCON_DOCUMENT(s->filter), "}");
  bson_append_array_end(body, &pipeline);
  bson_t *cursor = DOC_BEGIN(body, "cursor");
  if (!reads) BSON_APPEND_INT32(cursor, "batchSize", 0);
  bson_append_document_end(body, cursor);
  append_read_fields(s, body);
}

[[nodiscard]] static struct replica_set *set_of(struct operation *op, struct router *rt, const struct feed *f,
                                                struct error *err) {
  if (is_config(f)) return rt->config;
  return f->removed != NULL ? f->removed : shard_registry_get(op, rt->shards, f->name, err);
}

// Opens the source's cursor on `set`. If `set` is NULL, fails without changing *err. If `reads` is set, it also fetches
// a first batch, which may take long.
[[nodiscard]] static bool open_feed(struct operation *op, struct change_stream *s, struct feed *f,
                                    struct replica_set *set, bool reads, struct error *err) {
  if (set == NULL) return false;
  bson_t *body = arena_bson(op->arena);
  make_open_command(s, f, reads, body);
  struct remote_command cmd = {
      .db = is_config(f) ? "config" : s->db, .body = body, .for_client = call_is_for_client(op)};
  const bson_t *reply;
  const char *host;
  if (!replica_set_call(op, set, is_config(f) ? READ_PRIMARY : s->mode, s->cursor->session.read_preference, true, &cmd,
                        &reply, &host, err))
    return false;
  f->stream->host = arena_strdup(s->arena, host);
  f->stream->db = f->stream->collection = NULL;
  f->away_since_ms = 0;
  return load(s, f, reply, err);
}

static struct replica_set *read_removed(struct feed *f, const struct removed_shard *shard) {
  f->member_at = shard->member_at;
  return f->removed = shard->set;
}

// Reopens a source at its last position. Invariant: the removed shards are read after the current ones, so that a shard
// that is removed in between is not missed.
[[nodiscard]] static bool reopen_feed(struct operation *op, struct change_stream *s, struct feed *f,
                                      struct error *err) {
  struct removed_shard *removed;
  struct error unknown = {0};
  size_t n;
  int64_t left = s->until_ms - loop_now_ms(op->loop);
  op_deadline_in(op, BSON_MAX(left, with_round_trips(OPEN_MS, CALL_TRIPS)),
                 ERR_ExceededTimeLimit); // applies only to this branch
  f->removed = NULL;
  struct replica_set *set = set_of(op, s->cursor->rt, f, &unknown);
  if (!removed_shards_since(op, s->cursor->rt, f->reached.ts, &removed, &n, err)) return false;
  for (size_t i = 0; i < n && f->removed == NULL; i++)
    if (!strcmp(removed[i].name, f->name)) set = read_removed(f, &removed[i]);
  if (set == NULL) *err = unknown;
  return open_feed(op, s, f, set, false, err);
}

// Returns the index of the shard's feed, or s->n if there is none.
static size_t feed_named(const struct change_stream *s, const char *shard) {
  size_t i = 0;
  while (i < s->n && (is_config(s->feeds[i]) || strcmp(s->feeds[i]->name, shard) != 0)) i++;
  return i;
}

static struct feed *add_feed(struct change_stream *s, const char *name, const struct stream_place *start) {
  struct feed *f = arena_zalloc(s->arena, sizeof *f);
  f->name = name == config_source ? name : arena_strdup(s->arena, name);
  f->stream = cursor_add_stream(s->cursor);
  f->stream->shard = f->name;
  f->reached = *start;
  s->feeds = arena_grow(s->arena, s->feeds, s->n, &s->cap, sizeof *s->feeds);
  return s->feeds[s->n++] = f;
}

// --- Fetching from the sources ---

// The state of one parallel fetch. When one source has an event, the sources that are still waiting are told to reach
// its time.
struct round {
  struct change_stream *s;
  const struct feed *first; // the source of the event that the others must reach; NULL = none has an event
  struct feed **feeds;
  bool *waits;
  struct error *errors;
  bool *ok;
  size_t n;
};

// Makes the source's getMore return once its log has reached the time. An awaited source writes no entry for that purpose,
// and returns at once.
static void tell_reach(struct operation *op, struct change_stream *s, const struct feed *f, uint64_t time) {
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT64(body, "_reachTime", f->stream->id);
  doc_append_ts(body, "time", is_awaited(op, f) ? PAST_TIME : time);
  // A cursor stays on its member after a step-down, whatever the client's read preference is.
  BCON_APPEND(body, "$readPreference", "{", "mode", "primaryPreferred", "}");
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = REACH_TIMEOUT_MS};
  const bson_t *reply;
  struct error ignored; // on failure, the getMore ends later at its own time limit
  (void)remote_call(op, s->cursor->rt->remotes, f->stream->host, &cmd, &reply, &ignored);
}

static void tell_branch(struct operation *op, size_t i, void *ctx) {
  const struct round *r = ctx;
  if (r->waits[i]) tell_reach(op, r->s, r->feeds[i], r->first->at.ts);
}

[[nodiscard]] static bool get_more(struct operation *op, struct change_stream *s, struct feed *f, struct error *err) {
  int64_t left = s->until_ms - loop_now_ms(op->loop);
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT64(body, "getMore", f->stream->id);
  BSON_APPEND_UTF8(body, "collection", f->stream->collection);
  BSON_APPEND_INT64(body, "maxTimeMS", left > 0 ? left : 1);
  append_read_fields(s, body);
  struct remote_command cmd = {.db = f->stream->db, .body = body, .movable = true, .for_client = is_awaited(op, f)};
  const bson_t *reply;
  return remote_call(op, s->cursor->rt->remotes, f->stream->host, &cmd, &reply, err) && load(s, f, reply, err);
}

// Fetches from one source. Invariant: once a round has an event, it never waits for a timer. All sources wait until one
// of them has an event. Each of the others is then made to reply, even if it has already passed that event's time.
static void ask(struct operation *op, size_t i, void *ctx) {
  struct round *r = ctx;
  struct change_stream *s = r->s;
  struct feed *f = r->feeds[i];
  struct error err = {0};
  uint64_t now = s->cursor->rt->clock.time;
  if (f->stream->id == 0) {
    r->ok[i] = reopen_feed(op, s, f, &err);
  } else {
    r->waits[i] = true;
    if (r->first != NULL)
      tell_reach(op, s, f, r->first->at.ts);
    else if ((f->reached.ts >> 32) + BEHIND_S < now >> 32)
      tell_reach(op, s, f, now);
    do {
      r->ok[i] = get_more(op, s, f, &err);
    } while (r->ok[i] && !f->stream->has && r->first == NULL && loop_now_ms(op->loop) < s->until_ms);
    r->waits[i] = false;
    f->has_answered = r->ok[i];
  }
  if (!r->ok[i]) error_copy(&r->errors[i], &err, s->cursor->op->arena);
  if (!r->ok[i] || !f->stream->has || r->first != NULL) return;
  r->first = f;
  op_parallel(op, r->n, tell_branch, r);
}

static bool is_passing(const struct error *err) {
  return error_is_network(err->code) || error_is_not_primary(err->code) || error_is_interruption(err->code) ||
         err->code == ERR_CursorNotFound || err->code == ERR_ShutdownInProgress ||
         err->code == ERR_FailedToSatisfyReadPreference;
}

static void fail_by(const struct feed *f, const struct error *why, struct error *err) {
  *err = *why;
  if (f->removed != NULL && (is_passing(why) || why->code == ERR_ChangeStreamHistoryLost))
    removed_shard_is_lost(f->name, err);
  else
    call_error_for_client(err, f->name);
}

// Returns how long the router tries to reopen a source after this error. It is 0 if the client has to resume the stream, as
// it has to on MongoDB.
static int64_t reopening_ms(const struct feed *f, const struct error *why) {
  if (!realistic_failures) return REOPEN_MS + failover_time_ms;
  bool is_down =
      error_is_network(why->code) || why->code == ERR_ShutdownInProgress || why->code == ERR_InterruptedAtShutdown;
  return is_down && f->removed == NULL ? 0 : replica_set_search_ms();
}

// Handles a failed source. Returns false if the failure may be temporary, so that the next fetch reopens the source at
// its last position. Otherwise returns true and sets err.
[[nodiscard]] static bool is_lost(struct change_stream *s, struct feed *f, struct error *why, struct error *err) {
  int64_t now = loop_now_ms(s->cursor->rt->loop);
  f->stream->id = 0;
  if (!f->away_since_ms) f->away_since_ms = now;
  int64_t away_ms = now - f->away_since_ms;
  if (is_passing(why) && away_ms < reopening_ms(f, why)) return false;
  if (why->code == ERR_ExceededTimeLimit) { // the deadline of reopen_feed() has cut the search short
    struct error last = *why;
    (void)error_set(why, ERR_FailedToSatisfyReadPreference,
                    "Could not reopen the change stream on %s within %lld seconds :: caused by :: %s", f->name,
                    (long long)(away_ms / 1000), last.message);
  }
  fail_by(f, why, err);
  return true;
}

// Drops the feed and returns true if its shard has been removed and has no further events (reopen_feed()).
static bool is_removed(struct change_stream *s, const struct feed *f, const struct error *why) {
  if (why->code != ERR_ShardNotFound) return false;
  size_t i = 0;
  while (s->feeds[i] != f) i++;
  s->feeds[i] = s->feeds[--s->n];
  return true;
}

// Fetches from all sources that have no event or, if `first` is set, that have not reached its event. If any of them
// has lost its cursor, this round only reopens those.
[[nodiscard]] static bool fetch(struct operation *op, struct change_stream *s, const struct feed *first,
                                struct error *err) {
  struct round r = {.s = s, .first = first, .feeds = arena_alloc(op->arena, s->n * sizeof *r.feeds)};
  bool opens = false;
  for (size_t i = 0; i < s->n; i++) {
    struct feed *f = s->feeds[i];
    f->has_answered = false;
    if (first != NULL ? !is_behind(f, first) : f->stream->has) continue;
    if (f->stream->id == 0 && !opens) r.n = 0;
    opens |= f->stream->id == 0;
    if (f->stream->id == 0 || !opens) r.feeds[r.n++] = f;
  }
  r.waits = arena_zalloc(op->arena, r.n);
  r.ok = arena_zalloc(op->arena, r.n);
  r.errors = arena_zalloc(op->arena, r.n * sizeof *r.errors);
  op_apart(op, r.n, ask, &r);
  if (!op_check(op, err)) return false;
  bool away = false;
  for (size_t i = 0; i < r.n; i++) {
    if (r.ok[i] || is_removed(s, r.feeds[i], &r.errors[i])) continue;
    if (is_lost(s, r.feeds[i], &r.errors[i], err)) return false;
    away = true;
  }
  return !away || op_sleep(op, PAUSE_MS, err);
}

// --- the merge ---

static struct feed *first_of(const struct change_stream *s) {
  struct feed *first = NULL;
  for (size_t i = 0; i < s->n; i++) {
    struct feed *f = s->feeds[i];
    if (f->stream->has && (first == NULL || place_compare(&f->at, &first->at) < 0)) first = f;
  }
  return first;
}

static bool all_reached(const struct change_stream *s, const struct feed *first) {
  for (size_t i = 0; i < s->n; i++)
    if (is_behind(s->feeds[i], first)) return false;
  return true;
}

// Returns a shard that holds back the next event until it logs something by itself, or NULL. Call it after fetch().
static const struct feed *idle_shard(const struct operation *op, const struct change_stream *s) {
  const struct feed *first = first_of(s);
  for (size_t i = 0; first != NULL && i < s->n; i++) {
    const struct feed *f = s->feeds[i];
    if (f->has_answered && is_behind(f, first) && is_awaited(op, f)) return f;
  }
  return NULL;
}

// Polls the sources until no idle shard holds back the next event, or until the getMore's time is up.
[[nodiscard]] static bool await_idle_shards(struct operation *op, struct change_stream *s, struct error *err) {
  for (const struct feed *idle; loop_now_ms(op->loop) < s->until_ms && (idle = idle_shard(op, s)) != NULL;) {
    WAITING(op, idleShard, "a later log entry of the idle shard {on}", .on = idle->name);
    do {
      int64_t left_ms = s->until_ms - loop_now_ms(op->loop);
      if (!op_sleep(op, BSON_MIN(left_ms, POLL_MS), err) || !fetch(op, s, first_of(s), err)) return false;
    } while (loop_now_ms(op->loop) < s->until_ms && idle_shard(op, s) == idle);
  }
  return true;
}

[[nodiscard]] static bool use_up(struct change_stream *s, struct error *err) {
  struct feed *f = s->used;
  s->used = NULL;
  if (f == NULL) return true;
  f->given = f->at;
  // A feed that was opened again first repeats the token of its last event.
  if (!is_config(f) && place_compare(&f->at, &s->last) > 0) s->last = f->at;
  if (place_compare(&f->at, &f->reached) > 0) f->reached = f->at;
  stream_advance(f->stream);
  return read_event_place(s, f, err);
}

// Handles an event of config.shards. An added shard gets a feed. A removed shard loses its feed, because all of its
// events precede this one and have been returned.
static void follow_shards(struct change_stream *s, const struct feed *config) {
  const char *type = doc_str(&config->stream->doc, "operationType", "");
  bson_t key;
  if (!doc_doc(&config->stream->doc, "documentKey", &key)) return;
  const char *name = doc_str(&key, "_id", "");
  size_t i = feed_named(s, name);
  if (strcmp(type, "insert") == 0 && i == s->n) {
    struct stream_place start = place_before(config->at.ts);
    (void)add_feed(s, name, &start);
  } else if (strcmp(type, "delete") == 0 && i < s->n) {
    struct shard_stream *gone = s->feeds[i]->stream;
    shard_cursor_kill(s->cursor->rt, gone->host, gone->db, gone->collection, gone->id, s->cursor->session.lsid);
    gone->id = 0;
    s->feeds[i] = s->feeds[--s->n];
  }
}

[[nodiscard]] static bool open_or_postpone(struct operation *op, struct change_stream *s, struct error *err);

[[nodiscard]] static bool next_event(struct operation *op, void *ctx, const bson_t **event, struct error *err) {
  struct change_stream *s = ctx;
  *event = NULL;
  while (s->is_postponed) {
    if (loop_now_ms(op->loop) >= s->until_ms) return true;
    if (!op_sleep(op, PAUSE_MS, err) || !open_or_postpone(op, s, err)) return false;
  }
  if (!use_up(s, err)) return false;
  if (batch_limit_is_reached(&s->limit, loop_now_ms(op->loop))) return true;
  for (;;) {
    struct feed *first = first_of(s);
    if (first != NULL && all_reached(s, first)) {
      s->used = first;
      if (!is_config(first)) {
        *event = &first->stream->doc;
        s->limit.skipped++;
        return true;
      }
      follow_shards(s, first);
      if (!use_up(s, err)) return false;
      continue;
    }
    if (loop_now_ms(op->loop) >= s->until_ms) return true;
    if (!fetch(op, s, first, err) || !await_idle_shards(op, s, err)) return false;
  }
}

static struct stream_place reached(const void *ctx) {
  const struct change_stream *s = ctx;
  // The lowest position up to which a source has returned its events. The result is at least the last event's position,
  // because all sources had reached that.
  struct stream_place least = {0};
  for (size_t i = 0; i < s->n; i++) {
    const struct feed *f = s->feeds[i];
    struct stream_place its = f->stream->has ? f->given : f->reached;
    if (is_config(f) && its.event) its = place_before(its.ts); // a client gets no token of an event that it cannot see
    if (i == 0 || place_compare(&its, &least) < 0) least = its;
  }
  return place_compare(&least, &s->last) > 0 ? least : s->last;
}

// --- the cursor ---

[[nodiscard]] static bool next_document(struct operation *op, void *ctx, int64_t until_ms, const bson_t **doc,
                                        struct error *err) {
  struct change_stream *s = ctx;
  s->until_ms = until_ms;
  s->limit.until_ms = s->cursor->until_ms;
  if (!stream_output_next(op, s->output, doc, err)) return stream_label_error(err, op->arena);
  if (*doc != NULL) s->limit.skipped--;
  return true;
}

static bool has_ended(const void *ctx) {
  return stream_output_ended(((const struct change_stream *)ctx)->output);
}

static void describe(void *ctx, const bson_t *batch, bson_t *cursor) {
  struct change_stream *s = ctx;
  s->limit.skipped = 0; // the batch is complete
  stream_output_describe(s->output, batch, cursor);
}

static void open_branch(struct operation *op, size_t i, void *ctx) {
  struct round *r = ctx;
  struct error err = {0};
  struct feed *f = r->feeds[i];
  if (f->removed != NULL) op_deadline_in(op, REMOVED_MS, ERR_ExceededTimeLimit); // applies only to this branch
  r->ok[i] = open_feed(op, r->s, f, set_of(op, r->s->cursor->rt, f, &err), f->removed == NULL, &err);
  if (!r->ok[i]) error_copy(&r->errors[i], &err, r->s->cursor->op->arena);
}

// Adds a feed for the config servers, and for each shard that has been in the cluster since the stream's start time.
[[nodiscard]] static bool add_feeds(struct operation *op, struct change_stream *s, struct error *err) {
  const struct stream_place *start = &s->spec.start;
  struct shard_type *shards;
  struct removed_shard *removed;
  size_t n, n_removed = 0;
  if (!shard_registry_all(op, s->cursor->rt->shards, true, &shards, &n, err)) return false;
  bool starts_in_past = s->spec.starts || s->is_postponed;
  if (starts_in_past && !removed_shards_since(op, s->cursor->rt, start->ts, &removed, &n_removed, err)) return false;
  (void)add_feed(s, config_source, start);
  for (size_t i = 0; i < n_removed; i++)
    if (feed_named(s, removed[i].name) == s->n) (void)read_removed(add_feed(s, removed[i].name, start), &removed[i]);
  for (size_t i = 0; i < n; i++)
    if (feed_named(s, shards[i].name) == s->n) (void)add_feed(s, shards[i].name, start);
  return true;
}

[[nodiscard]] static bool open_all(struct operation *op, struct change_stream *s, struct error *err) {
  if (!add_feeds(op, s, err)) return false;
  struct round r = {.s = s, .feeds = s->feeds, .n = s->n, .ok = arena_zalloc(op->arena, s->n)};
  r.errors = arena_zalloc(op->arena, s->n * sizeof *r.errors);
  op_apart(op, s->n, open_branch, &r);
  if (!op_check(op, err)) return false;
  for (size_t i = 0; i < s->n; i++) {
    if (r.ok[i]) continue;
    fail_by(s->feeds[i], &r.errors[i], err);
    return false;
  }
  return true;
}

// MongoDB opens a stream on any config server, but it returns no events while the config servers have no majority.
// Such a stream therefore starts without feeds. It later opens them at its original start, because only
// a confirmed list of shards is known to be complete.
static bool open_or_postpone(struct operation *op, struct change_stream *s, struct error *err) {
  struct router *rt = s->cursor->rt;
  if (!shard_list_await(op, rt, err)) return false;
  bool postpones = !catalog_has_majority(op, rt->config) && replica_set_answers(op, rt->config);
  if (!postpones && !open_all(op, s, err)) return false;
  s->is_postponed = postpones;
  return op_check(op, err);
}

[[nodiscard]] static bool set_up(struct change_stream *s, struct request *r, const bson_t *stages, struct error *err) {
  struct router *rt = router_of(r);
  const struct event_source source = {.next = next_event, .reached = reached, .ctx = s};
  if (!stream_request_parse(r, s->arena, stages, &s->spec, err)) return false;
  if (call_is_for_client(r->op)) shard_list_outdate(rt);
  if (!shard_list_await(r->op, rt, err)) return false;
  if (!s->spec.starts) s->spec.start = place_before(present_time(r) + 1);
  s->last = s->spec.start;
  if (!doc_has(r->body, "collation")) s->filter = event_filter(&s->spec, s->arena, stages);
  s->output = stream_output_new(r, s->arena, rt->dispatcher, &s->spec, stages, &source, err);
  return s->output != NULL && open_or_postpone(r->op, s, err);
}

static void free_places(void *stream) {
  arena_free(((struct change_stream *)stream)->places);
}

bool run_change_stream(struct request *r, const bson_t *stages, bson_t *reply, struct error *err) {
  bson_t options;
  if (!doc_doc(r->body, "cursor", &options))
    return error_set(err, ERR_FailedToParse,
                     "The 'cursor' option is required, except for aggregate with the explain argument");
  const char *ns = r->ns != NULL ? r->ns : arena_printf(r->op->arena, "%s.$cmd.aggregate", r->db);
  struct router_cursor *c = router_cursor_new(router_of(r), r, ns);
  struct change_stream *s = arena_zalloc(cursor_arena(c), sizeof *s);
  s->cursor = c;
  s->arena = cursor_arena(c);
  s->places = arena_new();
  arena_on_free(s->arena, free_places, s);
  s->db = arena_strdup(s->arena, r->db);
  s->mode = r->read_mode;
  c->op = r->op;
  c->awaits = true;
  c->tail = (struct cursor_tail){next_document, has_ended, describe, s};
  if (!set_up(s, r, stages, err)) {
    (void)stream_label_error(err, r->op->arena);
    if (err->extra != NULL) error_extra(err, r->op->arena, err->extra);
    cursor_discard(c);
    return false;
  }
  return router_cursor_reply(r->op, c, true, doc_i64(&options, "batchSize", -1), false, reply, err);
}
