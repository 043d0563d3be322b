// A sequence and a job queue, on which all workers compete for the same documents. Their writes therefore build on
// uncommitted entries (common/repl/writes/dependencies.h).
//
// The sequence's workers increment one document with findAndModify, or return it with an update that changes nothing. The
// queue's workers race to insert the next job, and claim the oldest one. A duplicate key counts as a report that the job
// exists.
#include <stdlib.h>

#include "common/base/error.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "tests/chaos/check_contention.h"
#include "tests/chaos/client.h"

struct contention {
  pthread_mutex_t lock;
  struct history sequences[PLACES], queues[PLACES];
  atomic_llong jobs[PLACES]; // the number of jobs that are known to exist
};

static void note(struct run *run, struct history *h, struct op op) {
  op.done = now_ns();
  (void)pthread_mutex_lock(&run->contention->lock);
  history_add(h, &op);
  (void)pthread_mutex_unlock(&run->contention->lock);
}

// Runs a retryable findAndModify with the weakest safe write concern, and destroys `filter` and `update`. Sets *old to the
// document before the update, or to NULL. The caller destroys it.
static bool modify(mongoc_collection_t *coll, bson_t *filter, bson_t *update, bool upsert, bson_t **old,
                   bson_error_t *why) {
  mongoc_find_and_modify_opts_t *opts = mongoc_find_and_modify_opts_new();
  bson_t *sort = json("{'n':1}"), *concern = json("{'writeConcern':{'w':%s}}", weakest_safe_w()), reply;
  (void)mongoc_find_and_modify_opts_set_update(opts, update);
  (void)mongoc_find_and_modify_opts_append(opts, concern);
  if (upsert)
    (void)mongoc_find_and_modify_opts_set_flags(opts, MONGOC_FIND_AND_MODIFY_UPSERT);
  else
    (void)mongoc_find_and_modify_opts_set_sort(opts, sort);
  bool ok = mongoc_collection_find_and_modify_with_opts(coll, filter, opts, &reply, why);
  bson_t value;
  *old = ok && doc_doc(&reply, "value", &value) ? bson_copy(&value) : NULL;
  bson_destroy(&reply);
  bson_destroy(concern);
  bson_destroy(sort);
  bson_destroy(update);
  bson_destroy(filter);
  mongoc_find_and_modify_opts_destroy(opts);
  return ok;
}

// --- the sequence ---

// Increments the sequence unless `value` is 0.
static bool use_sequence(struct run *run, mongoc_client_t *c, enum place p, int worker, int64_t value,
                         bson_error_t *why) {
  mongoc_collection_t *coll = collection_of(c, "sequence", p);
  int64_t key = key_number(1), called = now_ns();
  bson_t *old,
      *update = value ? BCON_NEW("$inc", "{", "n", BCON_INT64(1), "}", "$set", "{", "last", BCON_INT64(value), "}")
                      : BCON_NEW("$setOnInsert", "{", "n", BCON_INT64(0), "}");
  bool ok = modify(coll, BCON_NEW("_id", BCON_INT64(key), "k", BCON_INT64(key)), update, true, &old, why);
  int64_t n = doc_number(old, "n"), last = doc_number(old, "last");
  struct op op = {.kind = OP_READ, .worker = worker, .called = called, .value = last, .version = n, .strict = true};
  if (value)
    op = (struct op){
        .kind = OP_WRITE, .worker = worker, .called = called, .value = value, .expected = last, .version = n + 1};
  if (ok) note(run, &run->contention->sequences[p], op);
  bson_destroy(old);
  mongoc_collection_destroy(coll);
  return ok;
}

// Most turns use the same place, so that the workers meet.
static enum place draw_place(struct worker *w) {
  return (enum place)((w->run->seed + rng_chance(&w->rng, 10)) % PLACES);
}

void sequence_turn(struct worker *w) {
  bson_error_t why = {0};
  int64_t value = rng_chance(&w->rng, 60) ? unique_value(w) : 0;
  bool ok = use_sequence(w->run, w->client, draw_place(w), w->id, value, &why);
  (void)outcome_of(w, value ? "sequence increment" : "sequence update without effect", ok, true, &why);
}

// --- the queue ---

static void add_job(struct worker *w, mongoc_collection_t *coll, enum place p) {
  struct contention *x = w->run->contention;
  long long job = atomic_load(&x->jobs[p]);
  struct op op = {.kind = OP_APPEND, .worker = w->id, .called = now_ns(), .expected = job, .version = -1};
  bson_t *doc = BCON_NEW("_id", BCON_INT64(key_number(job)), "k", BCON_INT64(key_number(job)), "n", BCON_INT64(job),
                         "claim", BCON_INT64(0));
  bson_t *opts = json("{'writeConcern':{'w':%s}}", weakest_safe_w()), reply;
  bson_error_t why = {0};
  bool ok = mongoc_collection_insert_one(coll, doc, opts, &reply, &why);
  ok = ok || (why.code == ERR_DuplicateKey && !doc_has(&reply, "writeConcernErrors"));
  if (ok) {
    note(w->run, &x->queues[p], op);
    (void)atomic_compare_exchange_strong(&x->jobs[p], &job, job + 1);
  }
  (void)outcome_of(w, "queue insert", ok, true, &why);
  bson_destroy(&reply);
  bson_destroy(opts);
  bson_destroy(doc);
}

static void claim_job(struct worker *w, mongoc_collection_t *coll, enum place p) {
  struct op op = {.worker = w->id, .called = now_ns(), .value = unique_value(w), .version = -1};
  bson_t *job;
  bson_error_t why = {0};
  bool ok =
      modify(coll, json("{'claim':0}"), BCON_NEW("$set", "{", "claim", BCON_INT64(op.value), "}"), false, &job, &why);
  op.kind = job ? OP_CAS : OP_CAS_MISSED;
  op.expected = doc_number(job, "n");
  // A router searches the shards with plain reads, which a deposed primary can answer.
  if (job || (ok && !fleet_is_sharded(&w->run->fleet))) note(w->run, &w->run->contention->queues[p], op);
  (void)outcome_of(w, "queue claim", ok, true, &why);
  bson_destroy(job);
}

void queue_turn(struct worker *w) {
  enum place p = draw_place(w);
  mongoc_collection_t *coll = collection_of(w->client, "queue", p);
  (rng_chance(&w->rng, 65) ? add_job : claim_job)(w, coll, p);
  mongoc_collection_destroy(coll);
}

static bool read_jobs(struct run *run, mongoc_client_t *c, enum place p, bson_error_t *why) {
  mongoc_collection_t *coll = collection_of(c, "queue", p);
  bson_t all = BSON_INITIALIZER;
  mongoc_cursor_t *cursor = mongoc_collection_find_with_opts(coll, &all, NULL, NULL);
  for (const bson_t *job; mongoc_cursor_next(cursor, &job);) {
    struct op op = {.kind = OP_READ,
                    .worker = -1,
                    .called = now_ns(),
                    .value = doc_number(job, "claim"),
                    .expected = doc_number(job, "n"),
                    .version = -1};
    note(run, &run->contention->queues[p], op);
  }
  bool ok = !mongoc_cursor_error(cursor, why);
  mongoc_cursor_destroy(cursor);
  mongoc_collection_destroy(coll);
  return ok;
}

// --- before and after the round ---

void contention_setup(struct run *run) {
  run->contention = object_new(sizeof *run->contention);
  (void)pthread_mutex_init(&run->contention->lock, NULL);
}

static void judge(struct run *run, const char *load, enum place p, const struct history *h,
                  bool (*check)(const struct history *h, struct verdict *v)) {
  struct verdict v;
  if (check(h, &v)) return;
  char name[32];
  (void)snprintf(name, sizeof name, "%s-%c.txt", load, p == PLACE_HASHED ? 'h' : 'r');
  FILE *f = report_evidence(&run->report, name);
  if (f) {
    history_write(h, f);
    (void)fclose(f);
  }
  report_violation(&run->report, "%s (%s)", v.text, name);
}

void contention_check(struct run *run) {
  struct contention *x = run->contention;
  mongoc_client_t *c = fleet_router_client(&run->fleet, 1);
  for (enum place p = PLACE_HASHED; p < PLACES; p++) {
    bson_error_t why = {0};
    if ((run_uses(run, "sequence") && !use_sequence(run, c, p, -1, 0, &why)) ||
        (run_uses(run, "queue") && !read_jobs(run, c, p, &why))) {
      report_violation(&run->report, "final read of the sequence or the queue: %s", why.message);
    } else {
      judge(run, "sequence", p, &x->sequences[p], check_sequence);
      judge(run, "queue", p, &x->queues[p], check_queue);
    }
    history_free(&x->sequences[p]);
    history_free(&x->queues[p]);
  }
  mongoc_client_destroy(c);
  (void)pthread_mutex_destroy(&x->lock);
  free(x);
}
