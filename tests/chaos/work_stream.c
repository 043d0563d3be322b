// Change streams over the counters (work_counter.c): each increment is told once and in its order, whatever the cluster
// goes through and however often the stream is ended and goes on. In the end what was told is what is there.
//
// One more over the transfers (work_transfer.c): the events of each are together, and replayed they keep the total.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "tests/chaos/client.h"

enum { EVENTS = 20, AWAIT_MS = 300, HISTORY_LOST = 286, LATE_MS = 120000 };

enum { ACCOUNTS = 12, TRANSFER_EVENTS = 3 }; // two accounts and the ledger

struct followed { // a collection of counters, or the transfers
  mongoc_change_stream_t *stream;
  mongoc_collection_t *coll;
  bson_t *token; // of what was told last; NULL = nothing yet
  int64_t keys[ACCOUNTS], values[ACCOUNTS];
  int n;
  bool of_transfers;
  uint64_t time;  // of the transfer at hand
  int64_t events; // of it that were told
  int64_t total;  // of all accounts; 0 = not known yet
};

struct streams {
  struct followed list[PLACES], transfers;
};

void streams_setup(struct run *run) {
  run->streams = calloc(1, sizeof *run->streams);
  run->streams->transfers.of_transfers = true;
}

static void close_stream(struct followed *f) {
  if (f->stream) mongoc_change_stream_destroy(f->stream);
  if (f->coll) mongoc_collection_destroy(f->coll);
  f->stream = NULL;
  f->coll = NULL;
}

static void open_stream(struct followed *f, mongoc_client_t *c, enum place p) {
  bson_t opts = BSON_INITIALIZER, pipeline = BSON_INITIALIZER;
  BSON_APPEND_INT64(&opts, "maxAwaitTimeMS", AWAIT_MS);
  if (f->token) BSON_APPEND_DOCUMENT(&opts, "resumeAfter", f->token);
  if (f->of_transfers) {
    BCON_APPEND(&pipeline, "0", "{", "$match", "{", "ns.coll", BCON_REGEX("^(transfer|ledger)_", ""), "lsid", "{",
                "$exists", BCON_BOOL(true), "}", "}", "}");
    f->stream = mongoc_client_watch(c, &pipeline, &opts);
  } else {
    f->coll = collection_of(c, "counter", p);
    f->stream = mongoc_collection_watch(f->coll, &pipeline, &opts);
  }
  bson_destroy(&opts);
  bson_destroy(&pipeline);
}

static bool number_at(const bson_t *event, const char *path, int64_t *out) {
  bson_iter_t it, at;
  bool found = bson_iter_init(&it, event) && bson_iter_find_descendant(&it, path, &at);
  if (found) *out = bson_iter_as_int64(&at);
  return found;
}

// The counter's last value, as it was told.
static int64_t *value_of(struct followed *f, int64_t key) {
  for (int i = 0; i < f->n; i++)
    if (f->keys[i] == key) return &f->values[i];
  if (f->n == ACCOUNTS) return NULL;
  f->keys[f->n] = key;
  f->values[f->n] = -1;
  return &f->values[f->n++];
}

static void take_increment(struct run *run, struct followed *f, const bson_t *event) {
  int64_t key, value;
  bool told =
      number_at(event, "documentKey._id", &key) &&
      (number_at(event, "updateDescription.updatedFields.n", &value) || number_at(event, "fullDocument.n", &value));
  int64_t *last = told ? value_of(f, key) : NULL;
  if (!last || (*last >= 0 && value != *last + 1)) {
    char *text = bson_as_relaxed_extended_json(event, NULL);
    report_violation(&run->report, "a change stream tells %s after the value %lld", text,
                     last ? (long long)*last : -1LL);
    bson_free(text);
  }
  if (last) *last = value;
}

static void check_total(struct run *run, struct followed *f) {
  int64_t sum = 0;
  for (int i = 0; i < f->n; i++) sum += f->values[i];
  if (f->total && sum != f->total)
    report_violation(&run->report, "by a change stream the accounts have %lld, after %lld", (long long)sum,
                     (long long)f->total);
  f->total = sum;
}

static void take_transfer(struct run *run, struct followed *f, const bson_t *event) {
  int64_t key, balance, k;
  uint64_t time = 0;
  (void)doc_timestamp(event, "clusterTime", &time);
  if (f->events ? time != f->time : time < f->time) {
    report_violation(&run->report, "a change stream tells of the time %llx after %lld events of the transfer at %llx",
                     (unsigned long long)time, (long long)f->events, (unsigned long long)f->time);
    f->events = 0;
  }
  f->time = time;
  if (number_at(event, "documentKey._id", &key) && number_at(event, "updateDescription.updatedFields.n", &balance)) {
    int64_t *account = value_of(f, number_at(event, "documentKey.k", &k) ? key : ~key); // both places have these keys
    if (account) *account = balance;
  }
  f->events = (f->events + 1) % TRANSFER_EVENTS;
  if (!f->events && f->n == ACCOUNTS) check_total(run, f);
}

static void take(struct run *run, struct followed *f, const bson_t *event) {
  (f->of_transfers ? take_transfer : take_increment)(run, f, event);
  report_count(&run->report, "stream event", OUTCOME_OK);
  const bson_t *token = mongoc_change_stream_get_resume_token(f->stream);
  if (!token) return;
  bson_destroy(f->token);
  f->token = bson_copy(token);
}

// Some events, or an end. A log that was cut (a full disk) is nobody's fault: the stream begins anew.
static void follow(struct run *run, struct followed *f, mongoc_client_t *c, enum place p) {
  const bson_t *event, *reply;
  bson_error_t why = {0};
  if (!f->stream) open_stream(f, c, p);
  for (int i = 0; i < EVENTS && mongoc_change_stream_next(f->stream, &event); i++) take(run, f, event);
  if (!mongoc_change_stream_error_document(f->stream, &why, &reply)) return;
  close_stream(f);
  if (why.code != HISTORY_LOST) return;
  report_count(&run->report, "stream event", OUTCOME_FAILED);
  bson_destroy(f->token);
  *f = (struct followed){.of_transfers = f->of_transfers};
}

void streams_turn(struct worker *w) {
  enum place p = (enum place)rng_below(&w->rng, PLACES);
  struct followed *f = &w->run->streams->list[p];
  follow(w->run, f, w->client, p);
  if (rng_chance(&w->rng, 5)) close_stream(f); // and goes on where it was
}

void streams_end(struct worker *w) {
  for (int p = 0; p < PLACES; p++) close_stream(&w->run->streams->list[p]);
}

void transfer_stream_turn(struct worker *w) {
  follow(w->run, &w->run->streams->transfers, w->client, PLACE_RANGED);
  if (rng_chance(&w->rng, 20)) transfer_stream_end(w);
}

void transfer_stream_end(struct worker *w) {
  close_stream(&w->run->streams->transfers);
}

static bool is_complete(struct run *run, struct followed *f, mongoc_client_t *c, enum place p, bool last) {
  mongoc_collection_t *coll = collection_of(c, "counter", p);
  struct reading how = {.concern = "majority"};
  bool complete = true;
  for (int i = 0; i < f->n; i++) {
    bson_error_t why;
    bson_t *doc = NULL;
    if (!read_one(coll, f->keys[i], &how, &doc, &why)) continue;
    int64_t value = doc_number(doc, "n");
    complete &= value == f->values[i];
    if (last && value != f->values[i])
      report_violation(&run->report, "counter %lld is %lld, and a change stream got to %lld", (long long)f->keys[i],
                       (long long)value, (long long)f->values[i]);
    bson_destroy(doc);
  }
  mongoc_collection_destroy(coll);
  return complete;
}

void streams_check(struct run *run) {
  mongoc_client_t *c = fleet_router_client(&run->fleet, 2);
  for (int p = 0; p < PLACES; p++) {
    struct followed *f = &run->streams->list[p];
    for (int64_t until = now_ms() + LATE_MS;
         !is_complete(run, f, c, (enum place)p, now_ms() > until) && now_ms() <= until;)
      follow(run, f, c, (enum place)p);
    close_stream(f);
    bson_destroy(f->token);
  }
  mongoc_client_destroy(c);
  bson_destroy(run->streams->transfers.token);
  free(run->streams);
}
