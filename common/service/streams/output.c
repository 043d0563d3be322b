// Turns change events into the documents that the client has asked for. See output.h.
#include "common/service/streams/output.h"

#include "common/base/clock.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/service/streams/images.h"
#include "common/service/streams/split.h"
#include "common/net/loop/work.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/variables.h"

struct stream_output {
  struct arena *arena;
  struct arena *row; // holds the current event
  struct event_images *images;
  const struct stream_spec *spec;
  struct stream_place start; // the stream's start, with the field `shard` of its event (resume_token.h)
  bool begun;                // the source has returned an event
  struct event_source source;
  struct pipeline *pipeline; // the client's stages, or NULL to return events unchanged
  struct operation *op;
  const bson_t *token; // the current event's token, in `row`
  const bson_t *last;  // the invalidate event that ends the stream, in `arena`; NULL until there is one
  struct arena *split; // holds the parts of an oversized event; NULL until the first such event
  const bson_t **parts;
  uint32_t n_parts, at;  // the number of parts, and the index of the next one to return
  struct buf slices;     // the bytes received so far of an event that arrives in slices
  bson_t *before_slices; // the source's token when the first slice arrived; NULL until an event is sliced
  bool dry;              // the last call of the source returned no event
  bool ended;            // the invalidate event has entered the client's stages
  bool drained;          // the stages have returned everything after that
};

static void free_slices(void *output) {
  struct stream_output *o = output;
  buf_free(&o->slices);
  bson_destroy(o->before_slices);
}

static const bson_t *token_reached(struct stream_output *o) {
  struct stream_place reached = o->source.reached(o->source.ctx);
  return place_token(o->row, &reached);
}

// --- the end ---

static const bson_t *invalidation_of(struct stream_output *o, const bson_t *event) {
  static const char *const kept[] = {"clusterTime", "wallTime"};
  bson_t id, *out = arena_bson(o->arena);
  struct stream_place p;
  if (!doc_doc(event, "_id", &id) || !place_of_token(o->arena, &id, &p, NULL)) return NULL;
  p.invalidate = true;
  BSON_APPEND_DOCUMENT(out, "_id", place_token(o->arena, &p));
  BSON_APPEND_UTF8(out, "operationType", "invalidate");
  for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) doc_append_field(out, NULL, event, kept[i]);
  return out;
}

// --- the stream of events, as the client's stages see it ---

// Reassembles an event that arrives in slices. Returns NULL while slices are still missing.
static const bson_t *whole_event(struct stream_output *o, const bson_t *doc) {
  if (!doc_has(doc, STREAM_SLICE)) return doc;
  if (!o->slices.len) {
    bson_destroy(o->before_slices);
    o->before_slices = bson_copy(token_reached(o));
  }
  return event_join(o->row, &o->slices, doc);
}

// Returns whether the client has received this first event under a token without the field `shard`. Such a token can
// stand for the events of several shards. Only the first is skipped, so that none is lost.
static bool was_received(struct stream_output *o, const bson_t *event) {
  struct stream_place p;
  bson_t id;
  if (o->begun) return false;
  o->begun = true;
  if (!doc_doc(event, "_id", &id) || !place_of_token(o->row, &id, &p, NULL) || !place_adds_shard(&p, &o->start))
    return false;
  o->start.identity = arena_strdup(o->arena, p.identity);
  return !o->start.fragment;
}

// Reads the next event that the client has not received yet. Leaves *doc NULL if the source has none, or if a skipped
// event has ended the stream.
[[nodiscard]] static bool pull(struct stream_output *o, const bson_t **doc, struct error *err) {
  while (!*doc && !o->last) {
    arena_reset(o->row);
    if (!op_yield_if_due(o->op, err) || !o->source.next(o->op, o->source.ctx, doc, err)) return false;
    o->dry = !*doc;
    if (o->dry) return true;
    *doc = whole_event(o, *doc);
    if (!*doc) continue;
    if (stream_spec_ends(o->spec, *doc)) o->last = invalidation_of(o, *doc);
    if (was_received(o, *doc) || doc_bool(*doc, STREAM_AGAIN, false))
      *doc = NULL;
    else if (!event_images_add(o->op, o->images, o->row, doc, err))
      return false;
  }
  return true;
}

[[nodiscard]] static bool next_event(void *ctx, const bson_t **doc, struct error *err) {
  struct stream_output *o = ctx;
  bson_t id;
  *doc = NULL;
  if (o->ended) return true;
  if (!pull(o, doc, err)) return false;
  if (!*doc && !o->last) return true;
  if (!*doc) {
    *doc = o->last;
    o->ended = true;
  }
  o->token = doc_doc(*doc, "_id", &id) ? doc_copy(o->row, &id) : arena_bson(o->row);
  return true;
}

[[nodiscard]] static bool parse_stages(struct stream_output *o, const struct request *r, struct dispatcher *d,
                                       const bson_t *stages, struct error *err) {
  bson_t let_doc;
  const bson_t *let = doc_doc(r->body, "let", &let_doc) ? doc_copy(o->arena, &let_doc) : NULL;
  const struct collation *collation;
  if (!let_evaluate(o->arena, let, &let, err) || !collation_of(o->arena, r->body, &collation, err)) return false;
  struct variables *vars = variables_new(o->arena, let, clock_wall_ms(), err);
  if (!vars) return false;
  variables_collate(vars, collation);
  work_yields(r->op, variables_budget(vars), NULL, NULL);
  o->pipeline = pipeline_parse(o->arena, doc_copy(o->arena, stages), vars, err);
  if (!o->pipeline) return false;
  pipeline_start(o->pipeline, (struct doc_source){.next = next_event, .ctx = o});
  const struct match_options options = {.let = let, .collation = collation, .budget = pipeline_budget(o->pipeline)};
  o->images = event_images_new(r, o->arena, d, o->spec, stages, &options, err);
  return o->images != NULL;
}

struct stream_output *stream_output_new(struct request *r, struct arena *a, struct dispatcher *d,
                                        const struct stream_spec *spec, const bson_t *stages,
                                        const struct event_source *source, struct error *err) {
  struct stream_output *o = arena_zalloc(a, sizeof *o);
  *o = (struct stream_output){.arena = a, .row = arena_new(), .spec = spec, .start = spec->start, .source = *source};
  arena_on_free(a, arena_release, o->row);
  arena_on_free(a, free_slices, o);
  return parse_stages(o, r, d, stages, err) ? o : NULL;
}

[[nodiscard]] static bool keeps_token(const struct stream_output *o, const bson_t *doc, struct error *err) {
  bson_t id;
  if (doc_doc(doc, "_id", &id) && doc_equal_bytes(&id, o->token)) return true;
  bson_t *found = arena_bson(o->row);
  doc_append_field(found, NULL, doc, "_id");
  return error_set(err, ERR_ChangeStreamFatalError,
                   "Encountered an event whose _id field, which contains the resume token, was modified by the "
                   "pipeline. Modifying the _id field of an event makes it impossible to resume the stream from that "
                   "point. Only transformations that retain the unmodified _id field are allowed. Expected: { _id: %s "
                   "} but found: %s",
                   doc_text(o->row, o->token), doc_text(o->row, found));
}

[[nodiscard]] static bool split(struct stream_output *o, const bson_t **doc, struct error *err) {
  if (!o->spec->splits)
    return error_set(err, ERR_BSONObjectTooLarge,
                     "BSONObj size: %u (0x%X) is invalid. Size must be between 0 and %d(16MB)", (*doc)->len,
                     (*doc)->len, EVENT_MAX_BYTES);
  if (!o->split) {
    o->split = arena_new();
    arena_on_free(o->arena, arena_release, o->split);
  }
  arena_reset(o->split);
  if (!event_split(o->split, *doc, &o->parts, &o->n_parts, err)) return false;
  const struct stream_place *start = &o->start;
  struct stream_place whole = *start, p;
  bson_t id;
  whole.fragment = 0;
  // A client that resumes within this event has already received its first fragments.
  bool begun = start->fragment && doc_doc(*doc, "_id", &id) && place_of_token(o->split, &id, &p, NULL) &&
               place_compare(&p, &whole) == 0;
  o->at = begun ? start->fragment : 0;
  return true;
}

bool stream_output_next(struct operation *op, struct stream_output *o, const bson_t **doc, struct error *err) {
  o->op = op;
  // Evaluation may yield without saving anything, because the stream owns its events.
  work_yields(op, pipeline_budget(o->pipeline), NULL, NULL);
  while (o->at >= o->n_parts) {
    if (!pipeline_next(o->pipeline, doc, err) || (*doc && !keeps_token(o, *doc, err))) return false;
    o->drained = o->ended && !*doc;
    if (!*doc || (o->spec->splits ? !event_is_too_large(*doc) : (*doc)->len <= EVENT_MAX_BYTES)) return true;
    if (!split(o, doc, err)) return false;
  }
  *doc = o->parts[o->at++];
  return true;
}

bool stream_output_ended(const struct stream_output *o) {
  return o->ended;
}

// Returns whether the source has read beyond the cluster time of the event with this token.
static bool has_passed(struct stream_output *o, const bson_t *token) {
  struct stream_place event;
  return !place_of_token(o->row, token, &event, NULL) || o->source.reached(o->source.ctx).ts > event.ts + 1;
}

void stream_output_describe(struct stream_output *o, const bson_t *batch, bson_t *cursor) {
  bson_t doc, id;
  const bson_t *token = NULL;
  if (o->drained && doc_doc(o->last, "_id", &id)) {
    token = &id; // the client's stages may have filtered the invalidate event out
  } else {
    for (bson_iter_t it = doc_iter(batch); bson_iter_next(&it);) iter_doc(&doc, &it);
    // As on MongoDB, a driver's resume token equals the _id of the newest event if nothing has been logged since.
    if (!bson_empty(batch) && doc_doc(&doc, "_id", &id) && (!o->dry || o->ended || !has_passed(o, &id))) token = &id;
  }
  if (!token) token = o->slices.len ? o->before_slices : token_reached(o);
  BSON_APPEND_DOCUMENT(cursor, "postBatchResumeToken", token);
  if (o->ended) BSON_APPEND_BOOL(cursor, "invalidated", true);
}

// --- errors ---

static bool may_resume(int32_t code) {
  return error_is_not_primary(code) || error_is_network(code) || error_is_stale(code) ||
         code == ERR_ShutdownInProgress || code == ERR_InterruptedAtShutdown ||
         code == ERR_InterruptedDueToReplStateChange || code == ERR_ExceededTimeLimit ||
         code == ERR_FailedToSatisfyReadPreference || code == ERR_RetryChangeStream;
}

bool stream_label_error(struct error *err, struct arena *a) {
  const char *label = may_resume(err->code) ? "ResumableChangeStreamError"
                      : err->code == ERR_ChangeStreamFatalError || err->code == ERR_ChangeStreamHistoryLost
                          ? "NonResumableChangeStreamError"
                          : NULL;
  if (!label) return false;
  bson_t *extra = arena_bson(a), labels;
  if (err->extra) bson_copy_to_excluding_noinit(err->extra, extra, "errorLabels", NULL);
  BSON_APPEND_ARRAY_BEGIN(extra, "errorLabels", &labels);
  BSON_APPEND_UTF8(&labels, "0", label);
  bson_append_array_end(extra, &labels);
  return error_extra(err, a, extra);
}
