#include "common/tools/tracker/stream_faults.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/cursors/cursor_id.h"
#include "common/service/streams/output.h"

enum {
  MAX_STREAMS = 10000,     // a cursor can end without a request, so a full map starts again
  STREAMS_PER_SHAPE = 100, // a program that opens a new stream after each error must make progress
};

struct followed_stream {
  struct arena *arena;
  struct victim victim;
  uint64_t pipeline; // a hash of the namespace and of the pipeline's shape
  int64_t cursor_id;
  int64_t event; // its last fault in the history
  bool failed_at_start, failed_after_event;
  bool has_delivered; // its current cursor has returned an event
};

static void keep(struct map **streams, struct followed_stream *s) {
  if (map_count(*streams) == MAX_STREAMS) {
    map_free(*streams, injector_free_entry);
    *streams = map_new();
  }
  injector_free_entry(map_put(*streams, &s->cursor_id, sizeof s->cursor_id, s));
}

static void forget(struct injector *in, int64_t cursor_id) {
  injector_free_entry(map_remove(in->open_streams, &cursor_id, sizeof cursor_id));
}

// Returns the stream that a getMore reads, or NULL.
static struct followed_stream *stream_of(const struct injector *in, const struct request *r) {
  if (command_counter(r->command) != COUNTER_GETMORE) return NULL;
  int64_t id = doc_i64(r->body, r->name, 0);
  return map_get(in->open_streams, &id, sizeof id);
}

static struct retry_mark mark_of(uint64_t pipeline, const struct origin *origin, int64_t at_ms) {
  uint64_t site = hash_bytes(0, &origin->line, sizeof origin->line);
  if (origin->file) site = hash_bytes(site, origin->file, strlen(origin->file));
  return (struct retry_mark){.key = pipeline, .site = site, .position = at_ms};
}

bool stream_faults_interrupt(struct injector *in, const struct request *r, struct error *err) {
  struct followed_stream *s = injector_has(in, FAULT_STREAM) ? stream_of(in, r) : NULL;
  if (!s || (s->failed_at_start && (!s->has_delivered || s->failed_after_event))) return false;
  s->failed_after_event = s->failed_at_start;
  s->failed_at_start = true;
  struct fault_event e = {.kind = FAULT_STREAM,
                          .moment = BETWEEN_BATCHES,
                          .target = s->victim.finding.ns,
                          .detail = s->has_delivered ? "after an event" : "before its first event",
                          .subject = victim_describe(r->op->arena, &s->victim)};
  s->event = injector_note_fault(in, r, &e);
  fault_history_expect_retry(&in->history, s->event, mark_of(s->pipeline, &s->victim.origin, e.at_ms));
  victim_note_suspect(process_tracker, &s->victim, "stream");
  process_tracker->host.kill_cursor(r, s->cursor_id);
  keep(&in->interrupted_streams, map_remove(in->open_streams, &s->cursor_id, sizeof s->cursor_id));
  // A member reads no other host, so its code differs from that of a router, as it does for a write.
  error_set(err, process_tracker->host.lost_reply->code,
            "The change stream was interrupted and must be resumed. " INJECTED_BY_CHAOS);
  (void)stream_label_error(err, r->op->arena);
  return true;
}

// --- new cursors ---

// The options of $changeStream do not count, because a resumption changes them.
static uint64_t pipeline_hash(const struct request *r, const char *ns) {
  struct buf shape __attribute__((cleanup(buf_cleanup))) = {0};
  bson_iter_t stage;
  buf_printf(&shape, "%s", ns);
  for (bson_iter_t it = doc_iter(part_at(r->op->arena, r->body, "pipeline"));
       bson_iter_next(&it) && first_field(&it, &stage);) {
    buf_printf(&shape, "%s", bson_iter_key(&stage));
    const bson_t *filter = ITER_DOC(&stage);
    if (!strcmp(bson_iter_key(&stage), "$match")) shape_append(&shape, filter, false);
  }
  return hash_bytes(0, shape.data, shape.len);
}

struct resumption {
  uint64_t pipeline;
  const struct origin *origin;
  struct followed_stream *found;
};

static bool same_line(const struct origin *a, const struct origin *b) {
  return a->file == b->file && a->line == b->line;
}

// A resumption does not name its old cursor, and it may have another source line or none.
static bool match_resumption(void *ctx, const void *key, size_t len, void *value) {
  struct resumption *x = ctx;
  struct followed_stream *s = value;
  const struct origin *own = &s->victim.origin, *best = x->found ? &x->found->victim.origin : NULL;
  if (s->pipeline != x->pipeline) return true;
  // The newest match wins, because an application may have closed the older streams instead of resuming them.
  if (!best || same_line(own, x->origin) || !same_line(best, x->origin)) x->found = s;
  return true;
}

// Counts a stream of this shape and returns the total. Returns INT64_MAX if there are too many shapes.
static int64_t count_stream(struct injector *in, uint64_t shape) {
  int64_t *count = map_get(in->stream_counts, &shape, sizeof shape);
  if (!count && map_count(in->stream_counts) == MAX_SHAPES) return INT64_MAX;
  if (!count) (void)map_put(in->stream_counts, &shape, sizeof shape, count = object_new(sizeof *count));
  return ++*count;
}

static bool has_start(const bson_t *options) {
  return doc_has(options, "resumeAfter") || doc_has(options, "startAfter") || doc_has(options, "startAtOperationTime");
}

// Notes a possible resumption of a stream that any daemon has interrupted. It may return no cursor, for example if the
// collection has been dropped.
static void see_resumption(struct injector *in, const struct request *r) {
  struct victim victim = victim_of_request(r);
  fault_history_see_retry(&in->history, mark_of(pipeline_hash(r, victim.finding.ns), &victim.origin, clock_wall_ms()));
}

// Returns the stream that an aggregate resumes or begins, or NULL if the stream gets no faults. The caller owns it.
static struct followed_stream *stream_for(struct injector *in, const struct request *r, const bson_t *options) {
  struct victim victim = victim_of_request(r);
  if (victim.spared) {
    fault_chances_note(&in->history.chances, 1U << FAULT_STREAM, true);
    victim_note_suspect(process_tracker, &victim, "spared");
    return NULL;
  }
  struct resumption x = {.pipeline = pipeline_hash(r, victim.finding.ns), .origin = &victim.origin};
  bool continues = has_start(options);
  if (continues) map_each(in->interrupted_streams, match_resumption, &x);
  if (x.found) {
    fault_history_resolve(&in->history, x.found->event, OUTCOME_RETRIED);
    return map_remove(in->interrupted_streams, &x.found->cursor_id, sizeof x.found->cursor_id);
  }
  int64_t count = count_stream(in, victim_hash(x.pipeline, &victim));
  if (count > STREAMS_PER_SHAPE) return NULL;
  struct arena *a = arena_new();
  struct followed_stream *s = arena_alloc(a, sizeof *s);
  // The request may resume a stream that another daemon has interrupted, so it must not always fail at once.
  *s = (struct followed_stream){
      .arena = a, .victim = victim_copy(a, &victim), .pipeline = x.pipeline, .failed_at_start = continues && count > 1};
  return s;
}

static void see_aggregate(struct injector *in, const struct request *r, const bson_t *reply) {
  bson_t options;
  int64_t id = cursor_id_of_reply(reply);
  if (!is_from_application(r) || !doc_doc(part_at(r->op->arena, r->body, "pipeline.0"), "$changeStream", &options))
    return;
  if (injector_has(in, FAULT_STREAM) && has_start(&options)) see_resumption(in, r);
  if (!id) return;
  in->history.untouched_streams += !injector_has(in, FAULT_STREAM);
  if (!injector_has(in, FAULT_STREAM) || process_tracker->settings.survey != SURVEY_OFF) return;
  struct followed_stream *s = stream_for(in, r, &options);
  if (!s) return;
  s->cursor_id = id;
  s->has_delivered = !bson_empty(part_at(r->op->arena, reply, "cursor.firstBatch"));
  keep(&in->open_streams, s);
}

void stream_faults_finish(struct injector *in, const struct request *r, const bson_t *reply) {
  struct followed_stream *s = stream_of(in, r);
  if (s) {
    s->has_delivered |= !bson_empty(part_at(r->op->arena, reply, "cursor.nextBatch"));
    if (s->failed_after_event || !cursor_id_of_reply(reply)) forget(in, s->cursor_id);
  } else if (is_command(r, "aggregate")) {
    see_aggregate(in, r, reply);
  } else if (is_command(r, "killCursors")) {
    for (bson_iter_t it = doc_iter(part_at(r->op->arena, reply, "cursorsKilled")); bson_iter_next(&it);)
      forget(in, iter_i64(&it));
  }
}
