// See stream.h.
#include "tests/chaos/combinations/stream.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "tests/chaos/combinations/operations.h"

enum { AWAIT_MS = 20, PERCENT_RESUMED = 3, SLOW_MS = 10000, STALLED_MS = 60000, ERROR_PAUSE_MS = 50 };

struct replayed {
  int version;
  int copies;          // 2 between the insert and the delete of a shard key update, which may come in either order
  uint64_t changed_at; // clusterTime of the last event
  // The first event that did not fit. It is reported at the end, and only if the outcome of every write of the document
  // is known by then.
  char *complaint;
};

struct stream {
  const struct collection *collection; // NULL for the whole cluster
  char *position;                      // a resumeAfter or startAtOperationTime field
  int64_t cursor;                      // 0 if the stream is closed
  int router;
  uint64_t time;    // of the last event
  uint64_t scanned; // the latest time of a postBatchResumeToken
  int last_order[CLIENTS];
};

struct watcher {
  struct actor actor;
  struct stream streams[COLLECTIONS];
  int n_streams;
  bool history_lost;  // an initial sync or log truncation has legitimately ended a stream
  bool keeps_cursors; // the final check has waited long for the streams
  struct replayed replayed[COLLECTIONS][NUMBERS];
};

struct watcher *watcher_new(const struct actor *creator) {
  struct watcher *w = object_new(sizeof *w);
  struct actor *a = &w->actor;
  actor_init(a, creator->run, "watcher", 0);
  a->cluster_time = creator->cluster_time;
  w->n_streams = a->run->seed % 2 ? COLLECTIONS : 1;
  for (int i = 0; i < w->n_streams; i++) {
    w->streams[i].collection = w->n_streams > 1 ? &model_of(a)->collections[i] : NULL;
    w->streams[i].scanned = creator->operation_time;
    w->streams[i].position = strdup(TEXT(a, "'startAtOperationTime':%s", timestamp_json(a, creator->operation_time)));
  }
  return w;
}

void watcher_free(struct watcher *w) {
  for (int i = 0; i < w->n_streams; i++) free(w->streams[i].position);
  for (int c = 0; c < COLLECTIONS; c++)
    for (int number = 0; number < NUMBERS; number++) free(w->replayed[c][number].complaint);
  actor_free(&w->actor);
  free(w);
}

// --- replaying events; these functions return what is wrong with the event, or NULL ---

static const char *take_version(struct replayed *r, int64_t version) {
  int64_t step = version - r->version;
  r->version = (int)version;
  return step == 1 || step == PAYLOAD_VALUES ? NULL : "the version does not follow the previous one";
}

static const char *replay_insert(struct stream *s, struct replayed *r, int number, const bson_t *event) {
  const char *wrong = take_version(r, reply_i64(event, "fullDocument.v"));
  int order = (int)reply_i64(event, "fullDocument.order"), owner = number / NUMBERS_PER_OWNER;
  r->copies++;
  if (wrong || order <= 0 || owner >= CLIENTS) return wrong;
  if (order < s->last_order[owner]) return "a later document of an ordered insert came first";
  s->last_order[owner] = order;
  return NULL;
}

static const char *replay_change(const struct collection *c, struct replayed *r, const bson_t *event) {
  const char *type = doc_str(event, "operationType", "");
  bool images = collection_has(c, TRAIT_PRE_IMAGES), replaced_already = r->copies == 2;
  int64_t before = reply_i64(event, "fullDocumentBeforeChange.v");
  if (!r->copies) return "the document does not exist";
  if (images && before != r->version - replaced_already) return "the pre-image is missing or wrong";
  if (!strcmp(type, "delete")) {
    r->copies--;
    return NULL;
  }
  bool update = !strcmp(type, "update");
  int64_t version = reply_i64(event, update ? "updateDescription.updatedFields.v" : "fullDocument.v");
  if (images && reply_i64(event, "fullDocument.v") != version) return "the post-image is missing or wrong";
  return take_version(r, version);
}

static const char *replay(struct stream *s, const struct collection *c, struct replayed *r, int number,
                          const bson_t *event) {
  const char *type = doc_str(event, "operationType", "");
  if (r->copies == 2 && (strcmp(type, "delete") != 0 || r->changed_at != s->time)) return "the document exists twice";
  r->changed_at = s->time;
  return !strcmp(type, "insert") ? replay_insert(s, r, number, event) : replay_change(c, r, event);
}

static void take_event(struct watcher *w, struct stream *s, const bson_t *event) {
  struct actor *a = &w->actor;
  struct collection *collections = model_of(a)->collections;
  bson_iter_t name;
  int i = find_path(event, "ns.coll", &name) ? (int)strtol(bson_iter_utf8(&name, NULL) + 1, NULL, 10) : 0;
  int number = number_at(a, event, "documentKey._id");
  uint64_t time = 0;
  (void)doc_timestamp(event, "clusterTime", &time);
  if (collection_has(&collections[i], TRAIT_TIME_SERIES)) number = -1; // its writes are not events
  if (number < 0 || time < s->time) {
    violation(a, &collections[i], VIOLATION_STREAM, "%s: %s", number < 0 ? "unexpected event" : "time goes back",
              doc_text(a->arena, event));
    return;
  }
  s->time = time;
  struct replayed *r = &w->replayed[i][number];
  int previous = r->version;
  const char *wrong = replay(s, &collections[i], r, number, event);
  if (wrong && !r->complaint)
    r->complaint = strdup(TEXT(a, "%s, after version %d: %s", wrong, previous, doc_text(a->arena, event)));
  coverage_add_event(&collections[i]);
}

// --- reading streams ---

static const char *open_command(struct actor *a, const struct stream *s) {
  const char *stage =
      TEXT(a, "%s,'fullDocument':'whenAvailable','fullDocumentBeforeChange':'whenAvailable'", s->position);
  if (s->collection)
    return TEXT(a, "'aggregate':'%s','pipeline':[{'$changeStream':{%s}}],'cursor':{}", s->collection->name, stage);
  return TEXT(a,
              "'aggregate':1,'pipeline':[{'$changeStream':{%s,'allChangesForCluster':true}},"
              "{'$match':{'ns.coll':{'$gte':'c0','$lt':'c:'}}}],'cursor':{}",
              stage);
}

static void remember_position(struct actor *a, struct stream *s, const bson_t *reply, const struct documents *events) {
  const char *token = events->n && rng_chance(&a->rng, 50) ? json_at(a, events->list[events->n - 1], "_id")
                                                           : json_at(a, reply, "cursor.postBatchResumeToken");
  if (!token) return;
  free(s->position);
  s->position = strdup(TEXT(a, "'resumeAfter':%s", token));
}

// The text of a resume token begins with a type byte and the cluster time, in hexadecimal.
static uint64_t scanned_time(const bson_t *reply) {
  enum { TYPE_DIGITS = 2, TIME_DIGITS = 16 };
  char digits[TIME_DIGITS + 1] = "";
  bson_iter_t it;
  const char *token = find_path(reply, "cursor.postBatchResumeToken._data", &it) ? bson_iter_utf8(&it, NULL) : "";
  if (strlen(token) >= TYPE_DIGITS + TIME_DIGITS) memcpy(digits, token + TYPE_DIGITS, TIME_DIGITS);
  return strtoull(digits, NULL, 16);
}

static bool is_followed(const struct stream *s) {
  return !s->collection || !collection_has(s->collection, TRAIT_TIME_SERIES);
}

static void follow(struct watcher *w, struct stream *s) {
  struct actor *a = &w->actor;
  const char *db = s->collection ? s->collection->db : "admin";
  const char *name = s->collection ? s->collection->name : "$cmd.aggregate";
  bool closes = rng_chance(&a->rng, PERCENT_RESUMED) && !w->keeps_cursors;
  if (!s->cursor) s->router = rng_below(&a->rng, FLEET_ROUTERS);
  a->router = s->router;
  // A small last batch makes the stream resume in the middle of a transaction's events.
  const char *more = TEXT(a, "'getMore':{'$numberLong':'%lld'},'collection':'%s','maxTimeMS':%d,'batchSize':%d",
                          (long long)s->cursor, name, AWAIT_MS, closes ? rng_between(&a->rng, 1, 5) : 1000);
  const bson_t *reply = actor_call(a, db, s->cursor ? more : open_command(a, s));
  int code = reply_code(reply);
  s->cursor = code ? 0 : reply_i64(reply, "cursor.id");
  w->history_lost |= code == ERR_ChangeStreamHistoryLost;
  if (code) return wait_ms(ERROR_PAUSE_MS);
  struct documents events = {0};
  actor_take_batch(a, reply, &events);
  for (size_t i = 0; i < events.n; i++) take_event(w, s, events.list[i]);
  remember_position(a, s, reply, &events);
  s->scanned = BSON_MAX(s->scanned, scanned_time(reply));
  if (!closes) return;
  (void)actor_call(a, db, TEXT(a, "'killCursors':'%s','cursors':[{'$numberLong':'%lld'}]", name, (long long)s->cursor));
  s->cursor = 0;
}

void watcher_turn(struct watcher *w) {
  for (int i = 0; i < w->n_streams; i++)
    if (is_followed(&w->streams[i])) follow(w, &w->streams[i]);
  arena_reset(w->actor.arena);
}

// Returns whether every document has the model's state or a complaint. If `report`, reports both kinds of problem.
static bool compare(struct watcher *w, bool report) {
  bool complete = true;
  for (int i = 0; i < COLLECTIONS; i++) {
    const struct collection *c = &model_of(&w->actor)->collections[i];
    if (collection_has(c, TRAIT_TIME_SERIES)) continue;
    for (int number = 0; number < NUMBERS; number++) {
      const struct document *d = &c->documents[number];
      const struct replayed *r = &w->replayed[i][number];
      if (d->uncertain) continue;
      if (r->complaint && report) violation(&w->actor, c, VIOLATION_STREAM, "%s", r->complaint);
      if (r->complaint || w->history_lost || (r->version == d->version && r->copies == d->present)) continue;
      complete = false;
      if (!report) continue;
      violation(&w->actor, c, VIOLATION_STREAM,
                "the events leave %d copies of document %d with version %d, not %d with %d", r->copies, number,
                r->version, d->present, d->version);
    }
  }
  return complete;
}

// Returns how far the streams are behind the cluster time `end`, in total.
static uint64_t backlog(const struct watcher *w, uint64_t end) {
  uint64_t sum = 0;
  for (int i = 0; i < w->n_streams; i++) {
    const struct stream *s = &w->streams[i];
    if (is_followed(s) && s->scanned < end) sum += end - s->scanned;
  }
  return sum;
}

// Small tunables can make a stream very slow, so the check waits for as long as the streams advance. An event counts as
// missing only after the streams have passed the last write.
void watcher_check(struct watcher *w, uint64_t last_write) {
  int64_t advanced_at = now_ms();
  do {
    uint64_t before = backlog(w, last_write);
    watcher_turn(w);
    if (backlog(w, last_write) != before) advanced_at = now_ms();
    // A slow stream can need longer to reach its next resume token than its cursors live.
    w->keeps_cursors |= now_ms() - advanced_at > SLOW_MS;
  } while (!compare(w, false) && now_ms() - advanced_at < STALLED_MS);
  if (compare(w, false) || !backlog(w, last_write))
    (void)compare(w, true);
  else
    report_violation(&w->actor.run->report, "timeout: a change stream did not advance for %d ms", STALLED_MS);
  report_count(&w->actor.run->report, "change stream replay", w->history_lost ? OUTCOME_FAILED : OUTCOME_OK);
}
