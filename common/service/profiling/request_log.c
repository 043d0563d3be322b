#include "common/service/profiling/request_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/record_ring.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/loop/trace_notices.h"
#include "common/net/remote/application.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/request_subject.h"
#include "common/service/profiling/verdict.h"
#include "proto/reply.h"

enum { RECORD_BYTES = 4000, APPLICATION_BYTES = 128, MIN_SPLITS = 2 };

static const struct ring_rules rules = {.records = 1024, .kept = 20, .repeat_ms = 10000, .has_bursts = true};
static struct record_ring ring = {.rules = &rules};
static int64_t started_ms;
static request_observer *observer;
static bool has_served;

void request_log_start(void) {
  started_ms = clock_wall_ms();
}

int64_t request_log_uptime_ms(void) {
  return clock_wall_ms() - started_ms;
}

bool request_log_has_served(void) {
  return has_served;
}

void request_log_observe(request_observer *fn) {
  observer = fn;
}

// --- which requests count ---

// The live view's writer has no connection, but it is marked as a client.
bool request_is_from_application(const struct request *r) {
  if (!strncmp(r->command->name, "shardlet", strlen("shardlet")) || r->command->flags & CMD_INTERNAL) return false;
  return r->conn ? connection_is_from_application(r->conn) : operation_serves_client(r->op);
}

bool request_is_from_own_client(const struct request *r) {
  bson_t client, driver;
  return !r->conn || (client_metadata(r, &client) && doc_doc(&client, "driver", &driver) &&
                      !strcmp(doc_str(&driver, "name", ""), APPLICATION_DRIVER));
}

static bool awaits_data(const struct request *r) {
  return r->waited && command_counter(r->command) == COUNTER_GETMORE;
}

static bool asks_for_record(const struct request *r) {
  const char *comment = r->comment ? doc_str(r->comment, "comment", "") : "";
  return !strncmp(comment, "shardlet", strlen("shardlet")) && strcmp(comment, CLIENT_MARK_COMMENT) != 0;
}

// What is known about a request at one moment.
struct account {
  struct trace *trace;
  const struct request *request;
  const bson_t *reply; // NULL while the request is running
  const char *application;
  int64_t us;
  int32_t code;
  bool client_left;
  enum verdict verdict;
  const struct trace_step *cause;
  struct trace_steps steps;
};

static void account_for(struct account *a, struct trace *t, int64_t now_us, const bson_t *reply, int32_t code) {
  const struct request *r = a->request = t->request;
  a->trace = t;
  a->reply = reply;
  a->application = r->conn ? client_application(r) : "live view";
  a->us = now_us - t->start_us;
  a->code = code;
  // A fail point or a chaos fault that closes the connection leaves an empty reply.
  a->client_left = r->conn && ((reply && bson_empty(reply)) || !connection_alive(r->conn)) &&
                   !(r->message->flags & MSG_MORE_TO_COME);
  a->verdict = verdict_of(t, r, reply, code);
  trace_snapshot(t, now_us, &a->steps);
  a->cause = trace_cause(&a->steps, a->us);
  // The wait of an awaiting cursor consists of calls and of waits for data, even if nothing is wrong.
  if (a->cause && awaits_data(r) && !a->cause->error && !wait_kind_is_remarkable(a->cause->kind)) a->cause = NULL;
}

static bool has_remarkable_wait(const struct trace_steps *steps) {
  for (size_t i = 0; i < steps->n; i++)
    if (wait_kind_is_remarkable(steps->at[i].kind)) return true;
  return false;
}

static bool has_stale_call(const struct trace_steps *steps) {
  for (size_t i = 0; i < steps->n; i++)
    if (steps->at[i].stale) return true;
  return false;
}

// --- a record ---

static uint64_t mix(uint64_t hash, int64_t number, const char *text) {
  return fnv1a_64(fnv1a_64(hash, &number, sizeof number), text, strlen(text) + 1);
}

static uint64_t mix_wait(uint64_t hash, const struct trace_step *s) {
  return mix(mix(mix(hash, s->kind, s->on), s->error, s->by), s->unsent + 2 * s->lost, s->detail);
}

// Returns a hash of the waits and calls that the request's explanation can name, regardless of their order and number.
static uint64_t hash_waits(const struct account *a) {
  const struct trace_step *first = a->steps.at, *end = first + a->steps.n;
  uint64_t hashes[TRACE_STEPS], sum = 0;
  bool has_failed_call = false;
  for (const struct trace_step *s = first; s < end; s++) {
    hashes[s - first] = mix_wait(FNV1A_64_BASIS, s);
    has_failed_call |= s->error != 0;
  }
  for (const struct trace_step *s = first; s < end; s++) {
    int64_t us = 0;
    bool is_first = true;
    for (const struct trace_step *other = first; other < end; other++) {
      if (hashes[other - first] != hashes[s - first]) continue;
      us += other->us;
      is_first &= other >= s;
    }
    bool is_long = us >= TRACE_SLOW_US && us >= a->us / 10 && !awaits_data(a->request);
    bool is_retry = has_failed_call && s->kind == WAITS_reply && !s->depth;
    if (is_first && (is_long || is_retry || s->error || wait_kind_is_remarkable(s->kind))) sum += hashes[s - first];
  }
  return a->cause ? mix_wait(sum, a->cause) : sum;
}

static void append_outcome(const struct account *a, bson_t *to) {
  const char *gave_up = a->code == ERR_NoProgressMade ? "attempts" : a->trace->gave_up;
  bson_t cursor;
  if (!a->reply) BSON_APPEND_BOOL(to, "running", true);
  if (a->client_left) BSON_APPEND_BOOL(to, "clientLeft", true);
  if (a->reply && !a->client_left) BSON_APPEND_INT32(to, "code", a->code);
  if (a->verdict != VERDICT_NONE) BSON_APPEND_UTF8(to, "applied", verdict_name(a->verdict));
  if (!a->reply && a->verdict == VERDICT_UNKNOWN && !a->request->autocommit_given && trace_is_unwritten(a->trace))
    BSON_APPEND_BOOL(to, "unwritten", true);
  if (a->reply && doc_doc(a->reply, "cursor", &cursor) && doc_has(&cursor, "partialResultsReturned"))
    BSON_APPEND_BOOL(to, "partial", true);
  if (a->trace->repeated) BSON_APPEND_BOOL(to, "repeated", true);
  if (awaits_data(a->request)) BSON_APPEND_BOOL(to, "awaits", true);
  if (a->code && gave_up) BSON_APPEND_UTF8(to, "gaveUp", gave_up);
}

// Begins a record with the request's subject and outcome, and returns the key of its story (request_log.h). The upper
// half of the key is the ring's family, which ignores the collection and the waits. A failure on thousands of
// collections therefore cannot evict a different failure.
static uint64_t begin_record(const struct account *a, bson_t *to) {
  const struct request *r = a->request;
  int64_t affected = a->reply && a->verdict != VERDICT_NONE ? reply_affected_documents(a->reply) : -1;
  if (!request_is_from_application(r))
    BSON_APPEND_BOOL(to, "tool", true);
  else if (request_is_from_own_client(r))
    BSON_APPEND_BOOL(to, "own", true);
  if (a->application) doc_append_text(to, "app", a->application, APPLICATION_BYTES);
  doc_append_text(to, "command", r->command->name, APPLICATION_BYTES);
  append_outcome(a, to);
  uint64_t family = fnv1a_64(FNV1A_64_BASIS, bson_get_data(to), to->len);
  request_subject_append(r, to);
  if (affected >= 0) doc_append_num(to, "affected", affected);
  if (a->trace->bulk.splits >= MIN_SPLITS) doc_append_num(to, "orderedRoundTrips", a->trace->bulk.round_trips);
  uint64_t hash = mix(family, (int64_t)hash_waits(a), doc_str(to, "ns", ""));
  hash = mix(hash, affected == 0, asks_for_record(r) ? doc_str(to, "comment", "") : "");
  hash = mix(hash, doc_i64(to, "w", 0), "");
  static const char *const traits[] = {"transaction", "retryable", "multi", "unacknowledged", "orderedRoundTrips"};
  for (size_t i = 0; i < sizeof traits / sizeof *traits; i++) hash = mix(hash, doc_has(to, traits[i]), "");
  return family << 32 | (uint32_t)(hash ^ hash >> 32) | 1; // The ring treats the key 0 specially.
}

// Sorts the account's steps, which invalidates its cause.
static void finish_record(struct account *a, uint64_t story, bson_t *to) {
  char hex[17];
  (void)snprintf(hex, sizeof hex, "%016" PRIx64, story);
  BSON_APPEND_INT64(to, "opid", (int64_t)a->request->op->id);
  BSON_APPEND_UTF8(to, "story", hex);
  if (!a->trace->start_wall_ms)
    a->trace->start_wall_ms = clock_wall_ms() - (clock_mono_us() - a->trace->start_us) / 1000;
  BSON_APPEND_INT64(to, "start", a->trace->start_wall_ms);
  BSON_APPEND_DOUBLE(to, "ms", record_ms(a->us));
  doc_append_num(to, "calls", a->trace->calls);
  if (a->cause) {
    bson_t *cause = DOC_BEGIN(to, "cause");
    trace_step_append_name(a->cause, cause);
    bson_append_document_end(to, cause);
  }
  trace_steps_append(&a->steps, a->trace->start_us, RECORD_BYTES, to);
}

// --- the beginning and the end ---

void request_log_begin(struct request *r) {
  struct trace *t = r->trace;
  if (r->command->flags & (CMD_OP_QUERY | CMD_SECRET)) return;
  trace_begin(t, r->op, r->conn, r);
  // A driver sets the same flag for an exhaust cursor.
  if (r->conn && r->message->flags & MSG_EXHAUST_ALLOWED && !connection_is_from_application(r->conn))
    trace_start_notices(t, r->conn, r->message->request_id);
}

void request_log_begin_rejected(struct request *r, const struct command *known) {
  // Every start of mongosh asks whether the server is Atlas, and expects this failure.
  if (!r->trace || !r->name || !strcmp(r->name, "atlasVersion")) return;
  if (!r->db) r->db = doc_str(r->body, "$db", ""); // The parser has stopped before this field.
  struct command *unknown = arena_alloc(r->op->arena, sizeof *unknown);
  // The flag keeps the argument out of the record, because it need not be a collection.
  *unknown = (struct command){.name = r->name, .flags = CMD_ADMIN_ONLY, .definition = command_definition_of("")};
  r->command = known ? known : unknown;
  request_log_begin(r);
}

static void keep_record(struct trace *t, int64_t now_us, const bson_t *reply, int32_t code) {
  const struct request *r = t->request;
  if (!request_is_from_application(r) && !has_stale_call(&t->done)) return;
  struct account a;
  account_for(&a, t, now_us, reply, code);
  bool is_closing = a.client_left || code == ERR_CursorNotFound;
  if (awaits_data(r) && is_closing && !has_remarkable_wait(&a.steps)) return;
  bson_t *record = bson_sized_new(RECORD_BYTES / 4);
  uint64_t story = begin_record(&a, record);
  finish_record(&a, story, record);
  record_ring_add(&ring, now_us, story, record);
  bson_destroy(record);
}

void request_log_end(struct request *r, const bson_t *reply) {
  struct trace *t = r->trace;
  if (!t || operation_trace(r->op) != t) return;
  int64_t now_us = trace_end(t);
  int32_t code = reply_first_error(reply);
  bool slow = now_us - t->start_us >= TRACE_SLOW_US && !awaits_data(r);
  bool troubled = code || slow || t->remarkable || asks_for_record(r);
  if (!has_served) has_served = request_is_from_application(r) && !request_is_from_own_client(r);
  if (observer) observer(t, reply, code, now_us);
  if (!t->notices.connection) {
    if (troubled) keep_record(t, now_us, reply, code);
  } else if (troubled || t->uncommitted || t->distant) {
    // A member of a shard cannot know the outcome of a commit as a whole, so only a write of documents is harmless.
    bool harmless = code && !r->autocommit_given && verdict_of(t, r, reply, code) == VERDICT_NO;
    trace_send_notice(t, now_us, harmless);
  }
}

// --- the running requests ---

struct running_story {
  struct trace *oldest_omitted;
  int64_t count;
};

static bool account_for_running(struct account *a, struct trace *t, int64_t now_us) {
  if (t->is_job || now_us - t->start_us < TRACE_SLOW_US || !request_is_from_application(t->request)) return false;
  account_for(a, t, now_us, NULL, 0);
  return !awaits_data(a->request) || has_remarkable_wait(&a->steps);
}

static uint64_t story_of(const struct account *a) {
  __attribute__((cleanup(bson_destroy))) bson_t record = BSON_INITIALIZER;
  return begin_record(a, &record);
}

static void add_running(struct bson_array *list, struct account *a, int64_t omitted) {
  bson_t record = BSON_INITIALIZER;
  uint64_t story = begin_record(a, &record);
  if (omitted) BCON_APPEND(&record, "omitted", BCON_INT64(omitted), "longestMs", BCON_DOUBLE(record_ms(a->us)));
  finish_record(a, story, &record);
  bson_array_add(list, &record);
  bson_destroy(&record);
}

// Lists the running requests with the ring's limits. Beyond the limit of a story, its oldest request stands for the others.
static void append_running(struct loop *l, bson_t *reply) {
  struct running_story *stories = object_new(rules.records * sizeof *stories), *end = stories;
  struct map *by_story = map_new();
  struct bson_array list = BSON_ARRAY_BEGIN(reply, "running");
  struct account a;
  struct trace *first = traces_running(l);
  int64_t now_us = clock_mono_us(), unlisted = 0;
  for (struct trace *t = first; t; t = t->notices.next) {
    if (!account_for_running(&a, t, now_us)) continue;
    uint64_t story = story_of(&a);
    struct running_story *s = map_get(by_story, &story, sizeof story);
    if (!s && end == stories + rules.records) {
      unlisted++;
      continue;
    }
    if (!s) (void)map_put(by_story, &story, sizeof story, s = end++);
    if (!s->oldest_omitted && s->count < rules.kept && list.n < rules.records) {
      s->count++;
      add_running(&list, &a, 0);
      continue;
    }
    s->count = s->oldest_omitted ? s->count + 1 : 0;
    if (!s->oldest_omitted || t->start_us < s->oldest_omitted->start_us) s->oldest_omitted = t;
  }
  for (const struct running_story *s = stories; s < end; s++)
    if (s->oldest_omitted && account_for_running(&a, s->oldest_omitted, now_us)) add_running(&list, &a, s->count);
  bson_array_end(reply, &list);
  if (unlisted) BSON_APPEND_INT64(reply, "unlisted", unlisted);
  map_free(by_story, NULL);
  free(stories);
}

void request_log_reply(struct loop *l, const bson_t *request, bson_t *reply) {
  record_ring_reply(&ring, clock_mono_us(), request, reply);
  BCON_APPEND(reply, "since", BCON_INT64(started_ms), "now", BCON_INT64(clock_wall_ms()), "evicted",
              BCON_INT64(ring.evicted));
  append_running(l, reply);
}
