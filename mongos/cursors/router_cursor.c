// Implements one router cursor. It merges the shards' streams and builds the batches of its replies.
#include "common/base/memory_shares.h"
#include "mongos/cursors/router_cursor_internal.h"

#include <string.h>
#include <utlist.h>

#include "common/base/arena_held.h"
#include "common/base/clock.h"
#include "common/base/map.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/writer.h"
#include "common/service/aggregation/foreign_reads.h"
#include "common/service/aggregation/spill_files.h"
#include "common/service/cursors/cursor_id.h"
#include "common/net/loop/work.h"
#include "mongos/cursors/leases.h"
#include "mongos/cursors/partial_results.h"
#include "mongos/transactions/transaction.h"

// --- Creating a cursor ---

struct router_cursor *router_cursor_new(struct router *rt, const struct request *r, const char *ns) {
  struct arena *a = arena_new();
  struct router_cursor *c = arena_zalloc(a, sizeof *c);
  c->rt = rt;
  DL_APPEND(rt->cursors->existing, c);
  c->arena = a;
  c->scratch = arena_new();
  c->ns = arena_strdup(a, ns);
  arena_holds_bytes(a, &c->pending.len);
  c->at = NO_STREAM;
  c->limit = -1;
  c->fetch_size = -1;
  cursor_time_begin(&c->time, r);
  c->awaits = doc_bool(r->body, "awaitData", false);
  c->txn_number = r->transaction != NULL ? r->transaction->number : -1;
  c->session.transaction = r->transaction;
  if (r->has_lsid) {
    c->has_lsid = true;
    memcpy(c->lsid, r->lsid, sizeof c->lsid);
    c->session.lsid = doc_copy(a, &r->lsid_doc);
  }
  if (r->has_read_preference && r->read_mode != READ_PRIMARY) {
    c->session.read_preference = doc_copy(a, &r->read_preference);
  }
  return c;
}

struct arena *cursor_arena(struct router_cursor *c) {
  return c->arena;
}

struct shard_stream *cursor_add_stream(struct router_cursor *c) {
  c->streams = arena_grow(c->arena, c->streams, c->n_streams, &c->cap_streams, sizeof *c->streams);
  struct shard_stream *s = arena_zalloc(c->arena, sizeof *s); // never moved, because views point into it
  s->number = c->n_streams;
  arena_holds_bytes(c->arena, &s->batch.len);
  c->streams[c->n_streams++] = s;
  return s;
}

bool cursor_add_shard(struct router_cursor *c, const struct shard_call *call, struct error *err) {
  struct shard_stream *s = cursor_add_stream(c);
  s->shard = call->target.shard != NULL ? arena_strdup(c->arena, call->target.shard) : NULL;
  s->host = arena_strdup(c->arena, call->host);
  if (!stream_load(s, c->arena, call->reply, err)) return false;
  lease_hand_over(call->cursor);
  return true;
}

void cursor_add_documents(struct router_cursor *c, const bson_t *const *docs, size_t n) {
  stream_load_documents(cursor_add_stream(c), docs, n);
}

void cursor_set_sort(struct router_cursor *c, const struct sort *sort, bool by_meta) {
  c->sort = sort;
  c->sort_by_meta = by_meta;
}

void cursor_set_window(struct router_cursor *c, int64_t skip, int64_t limit) {
  c->skip = skip;
  c->limit = limit > 0 ? limit : -1;
}

void cursor_set_no_timeout(struct router_cursor *c) {
  c->no_timeout = true;
}

void cursor_set_partial(struct router_cursor *c, bool missing) {
  c->partial_allowed = true;
  c->partial = missing;
}

void cursor_set_tap(struct router_cursor *c,
                    const bson_t *(*tap)(void *ctx, struct arena *scratch, const char *shard, const bson_t *doc),
                    void *ctx) {
  c->tap = tap;
  c->tap_ctx = ctx;
}

void cursor_free(struct router_cursor *c) {
  DL_DELETE(c->rt->cursors->existing, c);
  for (size_t i = 0; i < c->n_streams; i++) stream_free(c->streams[i]);
  cursor_memory_release(&c->rt->cursor_memory, c->booked);
  buf_free(&c->pending);
  arena_free(c->scratch);
  arena_free(c->arena);
}

void cursor_kill_streams(struct router_cursor *c) {
  for (size_t i = 0; i < c->n_streams; i++) {
    struct shard_stream *s = c->streams[i];
    if (s->id != 0) shard_cursor_kill(c->rt, s->host, s->db, s->collection, s->id, c->session.lsid);
    s->id = 0;
  }
}

void cursor_discard(struct router_cursor *c) {
  cursor_kill_streams(c);
  cursor_free(c);
}

void cursor_register(struct router_cursor *c) {
  struct router_cursors *all = c->rt->cursors;
  do {
    c->id = cursor_id_random();
  } while (map_get(all->by_id, &c->id, sizeof c->id) != NULL);
  map_put(all->by_id, &c->id, sizeof c->id, c);
  c->last_used_ms = clock_mono_ms();
  cursor_time_rest(&c->time, all->rt->loop);
  all->opened++;
}

void cursor_unregister(struct router_cursor *c) {
  map_remove(c->rt->cursors->by_id, &c->id, sizeof c->id);
  c->id = 0;
}

enum cursor_kill cursor_kill(struct router *rt, int64_t id) {
  struct router_cursor *c = map_get(rt->cursors->by_id, &id, sizeof id);
  if (c == NULL) return CURSOR_NOT_FOUND;
  cursor_unregister(c);
  if (c->op == NULL) {
    cursor_discard(c);
    return CURSOR_KILLED;
  }
  c->killed = true; // the operation that is using the cursor discards it
  operation_kill(c->op, ERR_CursorNotFound);
  return CURSOR_KILLED;
}

// --- the merged stream ---

static bool wants_fetch(const struct shard_stream *s) {
  return !s->has && s->id != 0;
}

struct fetch_job {
  struct router_cursor *c;
  struct shard_stream **streams;
  bool *ok;
  struct error *errors;
  int64_t batch_size;
};

// Returns the batch size for a shard's getMore, or -1 for none. Each shard of a sorted merge could supply the whole limit,
// but it usually supplies only its share, so it is first asked for a little more than that.
static int64_t shard_batch_size(const struct router_cursor *c, size_t fetching) {
  if (c->fetch_size > 0 || !c->merge || c->pipeline || c->limit < 0) return c->fetch_size;
  if (c->skip > INT32_MAX || c->limit > INT32_MAX) return -1;
  int64_t share = (c->skip + c->limit) / (int64_t)(merge_count(c->merge) + fetching);
  return share + tunables.extra_batch_documents;
}

static void fetch_branch(struct operation *op, size_t i, void *ctx) {
  struct fetch_job *j = ctx;
  struct router_cursor *c = j->c;
  struct error err = {0};
  j->ok[i] = stream_fetch(op, c->rt, j->streams[i], &c->session, j->batch_size, c->arena, &err);
  if (j->ok[i]) return;
  error_copy(&j->errors[i], &err, c->op->arena); // this branch's arena is freed when it ends
  if (!c->partial_allowed) op_end_siblings(op);
}

static void put_in_merge(struct router_cursor *c, struct shard_stream *s) {
  if (c->merge == NULL || !s->has) return;
  buf_clear(&s->key);
  bson_t values;
  if (c->sort_by_meta && doc_doc(&s->doc, "$sortKey", &values)) {
    sort_key_append_values(c->sort, &values, &s->key);
  } else {
    sort_key_append(c->sort, &s->doc, &s->key);
  }
  merge_put(c->merge, s->number, (struct key){.data = s->key.data, .len = s->key.len});
}

// Ends a stream of a cursor with allowPartialResults.
static void skip_stream(struct router_cursor *c, struct shard_stream *s, const struct error *why) {
  if (why->code == ERR_MaxTimeMSExpired) {
    shard_cursor_kill(c->rt, s->host, s->db, s->collection, s->id, c->session.lsid);
    c->time_is_up = true;
  }
  s->id = 0;
  c->partial = true;
}

// Fetches a batch, in parallel, for every stream that has no documents left and whose cursor is still open. A batch may
// be empty.
[[nodiscard]] static bool fetch_missing(struct router_cursor *c, struct error *err) {
  struct arena *a = c->op->arena;
  struct fetch_job j = {.c = c, .streams = arena_alloc(a, c->n_streams * sizeof *j.streams)};
  size_t n = 0;
  for (size_t i = 0; i < c->n_streams; i++) {
    if (wants_fetch(c->streams[i])) j.streams[n++] = c->streams[i];
  }
  if (n == 0) return true;
  j.batch_size = shard_batch_size(c, n);
  j.ok = arena_zalloc(a, n * sizeof *j.ok);
  j.errors = arena_zalloc(a, n * sizeof *j.errors);
  int64_t began_ms = loop_now_ms(c->op->loop);
  if (c->partial_allowed) c->op->deadline_ms = c->fetch_deadline_ms;
  op_parallel(c->op, n, fetch_branch, &j);
  if (c->partial_allowed) c->op->deadline_ms = OPERATION_NO_DEADLINE;
  const struct error *failure = NULL;
  for (size_t i = 0; i < n; i++) {
    if (j.ok[i]) {
      put_in_merge(c, j.streams[i]);
    } else if (c->partial_allowed && partial_skips(&j.errors[i])) {
      skip_stream(c, j.streams[i], &j.errors[i]);
    } else if (!failure || failure->code == ERR_CallbackCanceled) { // prefer the error that caused a cancellation
      failure = &j.errors[i];
    }
  }
  if (failure) {
    *err = *failure;
    return false;
  }
  // As in MongoDB, a sorted cursor ends at the time limit. MongoDB reads the other shards of an unsorted cursor first,
  // so the wait for a late shard is added back to the remaining time.
  if (c->time_is_up && c->merge) return error_set(err, ERR_MaxTimeMSExpired, "operation exceeded time limit");
  if (c->time_is_up) c->time.left_ms += loop_now_ms(c->op->loop) - began_ms;
  return op_check(c->op, err);
}

// Runs as a step of op_in_batches(), which gives it a temporary arena. One command may read far more from the shards
// than fits in memory, so their replies must not stay in its own arena.
[[nodiscard]] static bool fetch_once(struct operation *op, void *cursor, bool *more, struct error *err) {
  *more = false;
  return fetch_missing(cursor, err);
}

static void start_merge(struct router_cursor *c) {
  if (c->sort == NULL || c->merge != NULL) return;
  c->merge = merge_new(c->arena, c->n_streams);
  for (size_t i = 0; i < c->n_streams; i++) put_in_merge(c, c->streams[i]);
}

static void use_up(struct router_cursor *c) {
  if (c->at == NO_STREAM) return;
  struct shard_stream *s = c->streams[c->at];
  c->at = NO_STREAM;
  stream_advance(s);
  put_in_merge(c, s);
}

static bool any_wants_fetch(const struct router_cursor *c) {
  for (size_t i = 0; i < c->n_streams; i++) {
    if (wants_fetch(c->streams[i])) return true;
  }
  return false;
}

// Chooses the stream with the next document, or NO_STREAM if all have ended. A sorted merge first needs the next
// document of every stream, because any of them may be the smallest.
[[nodiscard]] static bool choose(struct router_cursor *c, ptrdiff_t *out, struct error *err) {
  for (;;) {
    if (c->merge != NULL && !any_wants_fetch(c)) {
      *out = merge_count(c->merge) > 0 ? (ptrdiff_t)merge_first(c->merge) : NO_STREAM;
      if (*out != NO_STREAM) merge_take(c->merge);
      return true;
    }
    if (c->merge == NULL) {
      for (size_t i = 0; i < c->n_streams; i++) {
        if (!c->streams[i]->has) continue;
        *out = (ptrdiff_t)i;
        return true;
      }
      *out = NO_STREAM;
      if (!any_wants_fetch(c)) return true;
    }
    if (!op_in_batches(c->op, fetch_once, c, err)) return false;
  }
}

// Implements doc_source. Returns the merged documents, before skip and limit are applied.
[[nodiscard]] static bool next_merged(void *ctx, const bson_t **doc, struct error *err) {
  struct router_cursor *c = ctx;
  arena_reset(c->scratch);
  start_merge(c);
  use_up(c);
  *doc = NULL;
  if (!choose(c, &c->at, err)) return false;
  if (c->at == NO_STREAM) return true;
  struct shard_stream *s = c->streams[c->at];
  *doc = &s->doc;
  if (c->tap != NULL) *doc = c->tap(c->tap_ctx, c->scratch, s->shard, *doc);
  return true;
}

static void adopt_cursor(void *router, int64_t id) {
  struct router_cursor *c = map_get(((struct router *)router)->cursors->by_id, &id, sizeof id);
  if (c != NULL) c->adopted = true;
}

static void end_cursor(void *daemon, int64_t id) {
  (void)cursor_kill(daemon, id);
}

const struct pipeline_host *router_foreign_reads(struct arena *a, const struct request *r,
                                                 struct operation *const *op) {
  struct router *rt = router_of(r);
  const struct foreign_reads_options o = {.dispatcher = rt->dispatcher,
                                          .op = op,
                                          .adopt_cursor = adopt_cursor,
                                          .end_cursor = end_cursor,
                                          .stopping = &rt->stopping};
  return foreign_reads_new(a, r, &o);
}

void cursor_set_pipeline(struct router_cursor *c, const struct request *r, struct pipeline *p) {
  c->pipeline = p;
  pipeline_set_spilling(p, spill_files_for(c->rt->spill_files, r->body));
  if (pipeline_reads_others(p)) pipeline_set_host(p, router_foreign_reads(c->arena, r, &c->op));
  pipeline_start(p, (struct doc_source){.next = next_merged, .ctx = c});
}

[[nodiscard]] static bool next_in_window(struct router_cursor *c, const bson_t **doc, struct error *err) {
  *doc = NULL;
  while (c->skip > 0) {
    if (!next_merged(c, doc, err)) return false;
    if (*doc == NULL) return true;
    c->skip--;
  }
  if (c->limit == 0) {
    *doc = NULL;
    return true;
  }
  if (!next_merged(c, doc, err)) return false;
  if (*doc != NULL && c->limit > 0) c->limit--;
  return true;
}

static bool is_sort_key(const char *name, const void *unused) {
  return strcmp(name, "$sortKey") == 0;
}

// Gets the next document for the client, which is valid until the next call. Sets *doc to NULL at the end.
[[nodiscard]] static bool cursor_next(struct router_cursor *c, const bson_t **doc, struct error *err) {
  if (c->pipeline != NULL) {
    work_yields(c->op, pipeline_budget(c->pipeline), NULL, NULL); // it may yield, because the cursor owns its data
    return pipeline_next(c->pipeline, doc, err);
  }
  if (!next_in_window(c, doc, err)) return false;
  if (*doc == NULL || !c->sort_by_meta) return true;
  bson_t *without_key = arena_bson(c->scratch);
  elements_append(without_key, *doc, is_sort_key, NULL);
  *doc = without_key;
  return true;
}

// --- batches ---

struct batch {
  struct buf array;
  uint32_t n;
  size_t most_bytes;
};

static void batch_add(struct batch *b, const bson_t *doc) {
  writer_add_element(&b->array, b->n++, doc);
}

static bool batch_fits(const struct batch *b, const bson_t *doc) {
  return b->n == 0 || (uint64_t)b->array.len + 1 + doc->len < b->most_bytes;
}

// Returns true if the next document is available without a request to a shard.
static bool at_hand(const struct router_cursor *c) {
  if (c->pipeline != NULL || c->merge != NULL) return true;
  for (size_t i = 0; i < c->n_streams; i++) {
    const struct shard_stream *s = c->streams[i];
    if (s->has && ((ptrdiff_t)i != c->at || s->at.next < s->at.end)) return true;
  }
  return false;
}

static bool nothing_left(const struct router_cursor *c) {
  if (c->tail.next) return c->ended;
  if (c->ended || (c->limit == 0 && c->pipeline == NULL)) return true;
  if (c->pipeline != NULL) return false;
  for (size_t i = 0; i < c->n_streams; i++) {
    if (c->streams[i]->id != 0) return false;
  }
  return c->merge == NULL ? !at_hand(c) : false;
}

static bool take_pending(struct router_cursor *c, struct batch *b) {
  if (!c->has_pending) return false;
  const bson_t *doc = DOC_VIEW(c->pending.data, c->pending.len);
  batch_add(b, doc);
  c->has_pending = false;
  return true;
}

[[nodiscard]] static bool fill_from_tail(struct router_cursor *c, struct batch *b, int64_t most, struct error *err) {
  while (b->n < most && !c->ended && !c->has_pending) {
    const bson_t *doc;
    if (!c->tail.next(c->op, c->tail.ctx, b->n ? 0 : c->until_ms, &doc, err)) return false;
    c->ended = c->tail.ended(c->tail.ctx);
    if (doc == NULL) return true;
    if (batch_fits(b, doc)) {
      batch_add(b, doc);
      continue;
    }
    buf_set(&c->pending, bson_get_data(doc), doc->len);
    c->has_pending = true;
  }
  return true;
}

[[nodiscard]] static bool fill(struct router_cursor *c, struct batch *b, bool first, int64_t batch_size,
                               struct error *err) {
  enum { DOCUMENTS_PER_CHECK = 32 };
  int64_t most = batch_size >= 0 ? batch_size : first ? FIRST_BATCH_DOCUMENTS : INT64_MAX;
  if (most > 0) take_pending(c, b);
  if (c->tail.next) return fill_from_tail(c, b, most, err);
  while (b->n < most && !c->ended) {
    // A getMore without a batch size returns the documents that have arrived, instead of waiting to fill 16 MiB.
    if (!first && batch_size < 0 && b->n > 0 && !at_hand(c)) return true;
    if (c->time_is_up && !at_hand(c)) return true;
    const bson_t *doc;
    // Reading the clock takes longer than passing on a small document of a shard's batch.
    bool cheap = b->n % DOCUMENTS_PER_CHECK && c->pipeline == NULL && c->merge == NULL && c->tap == NULL;
    if (!(cheap || op_yield_if_due(c->op, err)) || !cursor_next(c, &doc, err)) return false;
    if (doc == NULL) {
      c->ended = true;
    } else if (batch_fits(b, doc)) {
      batch_add(b, doc);
    } else {
      buf_set(&c->pending, bson_get_data(doc), doc->len);
      c->has_pending = true;
      return true;
    }
  }
  return true;
}

// Fills a batch of a cursor with allowPartialResults. Documents that have arrived are returned even after the time limit.
[[nodiscard]] static bool fill_partially(struct router_cursor *c, struct batch *b, bool first, int64_t batch_size,
                                         struct error *err) {
  c->time_is_up = false;
  c->fetch_deadline_ms = c->op->deadline_ms;
  c->op->deadline_ms = OPERATION_NO_DEADLINE;
  bool ok = fill(c, b, first, batch_size, err);
  c->op->deadline_ms = c->fetch_deadline_ms;
  if (ok || err->code != ERR_MaxTimeMSExpired) return ok;
  *err = (struct error){0};
  c->ended = true;
  return true;
}

bool cursor_append_batch(struct operation *op, struct router_cursor *c, bool first, int64_t batch_size, bool single,
                         bson_t *reply, bool *more, struct error *err) {
  c->op = op;
  c->fetch_size = c->pipeline == NULL && batch_size > 0 ? batch_size : -1;
  // A single batch does not shrink in a small container, because its reader cannot fetch the rest.
  struct batch b = {.most_bytes = single ? BATCH_MAX_BYTES : memory_for_batch(BATCH_MAX_BYTES)};
  size_t start = writer_begin(&b.array);
  bool ok = (c->partial_allowed ? fill_partially : fill)(c, &b, first, batch_size, err);
  *more = ok && !single && (c->has_pending || !nothing_left(c));
  if (*more) ok = *more = cursor_memory_book(&c->rt->cursor_memory, &c->booked, arena_held(c->arena), err);
  if (ok && *more && c->id == 0 && !c->killed) cursor_register(c);
  if (ok) {
    writer_end(&b.array, start);
    const bson_t *array = DOC_VIEW(b.array.data, b.array.len);
    bson_t *cursor = DOC_BEGIN(reply, "cursor");
    bson_append_array(cursor, first ? "firstBatch" : "nextBatch", -1, array);
    if (c->tail.describe) c->tail.describe(c->tail.ctx, array, cursor);
    bson_append_int64(cursor, "id", -1, *more ? c->id : 0); // also 0 if the cursor was killed meanwhile
    bson_append_utf8(cursor, "ns", -1, c->ns, -1);
    if (c->partial) bson_append_bool(cursor, "partialResultsReturned", -1, true);
    bson_append_document_end(reply, cursor);
  }
  buf_free(&b.array);
  c->op = NULL;
  c->session.transaction = NULL;
  return ok;
}

bool router_cursor_reply(struct operation *op, struct router_cursor *c, bool first, int64_t batch_size, bool single,
                         bson_t *reply, struct error *err) {
  bool more;
  bool ok = cursor_append_batch(op, c, first, batch_size, single, reply, &more, err);
  if (!ok && err->extra != NULL) error_extra(err, op->arena, err->extra);
  if (!more) cursor_discard(c);
  return ok;
}
