// Cursors of change streams on a member. See change_stream.h.
#include "common/node/streams/change_stream.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/concern_state.h"
#include "common/service/streams/images.h"
#include "common/service/streams/output.h"
#include "common/node/internal.h"
#include "common/node/sessions/cursors.h"
#include "common/node/streams/log_stream.h"
#include "common/store/catalog/description.h"

// The longest waits of _reachTime for a cursor. A primary proposes its entry at once, but a secondary must ask for it.
enum { PRIMARY_REACH_MS = 50, SECONDARY_REACH_MS = 1000 };
// The time after which a first batch stops skipping events. The client's maxAwaitTimeMS arrives only with its getMore.
enum { FIRST_BATCH_MS = 20 };
// The router's filter has no work budget here, so it applies only up to these sizes. The router applies it again.
enum { FILTER_BYTES = 2048, FILTERED_EVENT_BYTES = 65536 };

struct change_stream {
  struct cursor *cursor;
  struct stream_spec spec;
  struct log_stream *log;
  struct stream_output *output; // NULL for a router, which gets the events unprocessed
  struct match *filter;         // the filter that a router has sent; may be NULL
  struct batch_limit limit;
  bool dry;        // the last read reached the end of the log, or the limit
  uint64_t wanted; // a router waits until the log was read up to this time; 0 = it does not
};

// Only the events of documents are omitted, because others can end the stream. A slice has no documentKey.
static bool is_unwanted(const struct match *filter, const bson_t *event) {
  return filter && event && event->len <= FILTERED_EVENT_BYTES && doc_has(event, "documentKey") &&
         !match_doc(filter, event) && match_ok(filter, NULL);
}

[[nodiscard]] static bool next_event(struct operation *op, struct change_stream *s, const bson_t **doc,
                                     struct error *err) {
  if (s->output) return stream_output_next(op, s->output, doc, err);
  while (op_yield_if_due(op, err) && log_stream_next(op, s->log, doc, err))
    if (!is_unwanted(s->filter, *doc)) return true;
  return false;
}

[[nodiscard]] static bool next_document(struct operation *op, void *ctx, const bson_t **doc, struct error *err) {
  struct change_stream *s = ctx;
  if (!next_event(op, s, doc, err)) return stream_label_error(err, op->arena);
  // A lookup's listCollections holds the overlay without reading it. A rollback must not kill the cursor for that reason.
  operation_concern(op)->pending_term = 0;
  s->dry = !*doc;
  // A router may skip any event itself, and it cannot reply to its client while it waits for this batch.
  if (*doc && s->output) s->limit.skipped--;
  if (s->output && stream_output_ended(s->output)) s->cursor->tailable = false;
  return true;
}

static void begin_batch(void *ctx, int64_t until_ms) {
  ((struct change_stream *)ctx)->limit = (struct batch_limit){.until_ms = until_ms};
}

static bool is_ended(const void *ctx) {
  const struct change_stream *s = ctx;
  return !s->cursor->tailable;
}

static void describe(void *ctx, const bson_t *batch, bson_t *cursor) {
  struct change_stream *s = ctx;
  if (s->output) {
    stream_output_describe(s->output, batch, cursor);
    return;
  }
  struct stream_place reached = log_stream_reached(s->log);
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (s->dry || bson_empty(batch)) BSON_APPEND_DOCUMENT(cursor, "postBatchResumeToken", place_token(a, &reached));
}

// Returns true once the stream has read past the time that a router waits for. Even an empty batch then reports that
// progress.
static bool tells(void *ctx) {
  struct change_stream *s = ctx;
  if (!s->wanted || log_stream_reached(s->log).ts <= s->wanted) return false;
  s->wanted = 0;
  return true;
}

[[nodiscard]] static bool set_up(struct change_stream *s, struct request *r, struct arena *a, const char *ns,
                                 const bson_t *stages, struct error *err) {
  struct node *n = request_node(r);
  if (!namespace_allows(n->store, ns, FEATURE_CHANGE_STREAMS, err) || !stream_spec_parse(r, a, stages, &s->spec, err))
    return false;
  s->log = log_stream_new(a, n, &s->spec, &s->limit);
  if (s->spec.shard) {
    const bson_t *filter = event_filter(&s->spec, a, stages);
    struct match *m = filter->len <= FILTER_BYTES ? match_parse(a, filter, &(struct match_options){0}, NULL) : NULL;
    s->filter = m && !match_has_expr(m) ? m : NULL;
    return true;
  }
  const struct event_source source = {.next = log_stream_next, .reached = log_stream_reached, .ctx = s->log};
  s->output = stream_output_new(r, a, n->dispatcher, &s->spec, stages, &source, err);
  return s->output != NULL;
}

bool change_stream_run(struct request *r, const char *ns, const bson_t *stages, bson_t *reply, struct error *err) {
  int64_t batch_size;
  // The stream keeps its client's mark (rule U6 in common/repl/overlay/overlay.h), so its majority reads need no barrier.
  // It reads only committed data (rule U1), so the overlay cannot replace the wait for afterClusterTime.
  if (!cursor_batch_size(r->body, true, &batch_size, err) || !node_await_times(r, err) || !node_read_concern(r, err))
    return false;
  struct cursor *c = cursor_new(r, ns);
  struct change_stream *s = arena_zalloc(c->arena, sizeof *s);
  s->cursor = c;
  if (!set_up(s, r, c->arena, ns, stages, err)) return false;
  c->next = next_document;
  c->at_end = is_ended;
  c->describe = describe;
  c->tells = tells;
  c->begin_batch = begin_batch;
  c->tailable = c->awaits = true;
  c->ctx = s;
  c->work = "PlanExecutor error during aggregation";
  begin_batch(s, loop_now_ms(r->op->loop) + FIRST_BATCH_MS);
  return cursor_reply(r, c, batch_size, false, reply, err);
}

// --- explain ---

[[nodiscard]] static bool append_execution(struct operation *op, struct change_stream *s, bson_t *to,
                                           struct error *err) {
  int64_t begun = clock_mono_ms(), n = 0;
  begin_batch(s, INT64_MAX);
  for (const bson_t *doc;; n++) {
    if (!op_yield_if_due(op, err) || !next_event(op, s, &doc, err)) return false;
    if (!doc) break;
  }
  BCON_APPEND(to, "executionStats", "{", "executionSuccess", BCON_BOOL(true), "nReturned", BCON_INT64(n),
              "executionTimeMillis", BCON_INT64(clock_mono_ms() - begun), "}");
  return true;
}

bool change_stream_explain(struct request *r, const char *ns, const bson_t *stages, bool execute, bson_t *reply,
                           struct error *err) {
  struct arena *a = r->op->arena;
  struct change_stream *s = arena_zalloc(a, sizeof *s);
  bson_t *cursor = arena_bson(a);
  struct bson_array list = {.bson = arena_bson(a)};
  BCON_APPEND(cursor, "queryPlanner", "{", "namespace", "local.oplog.rs", "winningPlan", "{", "stage", "COLLSCAN",
              "direction", "forward", "}", "rejectedPlans", "[", "]", "}");
  if (!set_up(s, stream_explained(r, r->body), a, ns, stages, err)) return false;
  if (execute && !append_execution(r->op, s, cursor, err)) return false;
  BCON_APPEND(list.bson, BCON_UTF8(bson_array_next_key(&list)), "{", "$cursor", BCON_DOCUMENT(cursor), "}");
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) bson_array_add_iter(&list, &it);
  return BSON_APPEND_ARRAY(reply, "stages", list.bson);
}

// --- _reachTime, which a router sends when another shard has an event at that time ---

// Runs {_reachTime: <cursor id>, time}. It ensures that an entry with this time or a later one is applied here, and
// makes the cursor's getMore report that. A missing cursor is not an error here, because the getMore reports it.
[[nodiscard]] static bool reach_time_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  uint64_t time;
  if (!doc_timestamp(r->body, "time", &time)) return error_set(err, ERR_NoSuchKey, "Missing required field 'time'");
  int64_t id = iter_i64(&r->first);
  struct cursor *c = cursor_find(n, id);
  if (c && c->tells == tells) ((struct change_stream *)c->ctx)->wanted = time;
  // If the set has no majority, a long wait would keep the router from fetching the events that have committed. The
  // getMore still reports the time if the entry commits later.
  if (id)
    op_deadline_in(r->op, repl_is_primary(n->repl) ? PRIMARY_REACH_MS : SECONDARY_REACH_MS, ERR_ExceededTimeLimit);
  if (!repl_wait_applied(r->op, n->repl, time, err)) return false;
  repl_tell_news(n->repl);
  return true;
}

const struct command node_stream_commands[] = {
    {"_reachTime", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, reach_time_run,
     "Advances the Raft log to a cluster time for a change stream."},
    {0},
};
