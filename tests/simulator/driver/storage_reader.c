// The reads of the storage workload's writers, which compare each result with their records. See storage.h.
#include <string.h>

#include "tests/chaos/client.h"
#include "tests/simulator/driver/storage.h"

// A query of the writer's documents in the slots [first, end).
struct query {
  int collection, first, end;
  bool only_ids;
  int order; // 1 or -1 if the result is sorted by _id
  const char *command;
};

// --- comparing ---

static bool is_expected(struct writer *w, int collection, int slot, const bson_t *doc) {
  const struct record *r = &w->records[collection][slot];
  int marks = (int)doc_number(doc, "marks");
  bson_t *expected = json("%s", document_of(w, id_of(w, slot), r->version, marks));
  bool equal = bson_equal(expected, doc);
  bson_destroy(expected);
  return equal && marks >= r->marks && marks <= r->marks + r->unknown_marks;
}

static void compare(struct writer *w, const struct query *q, const struct documents *found) {
  struct actor *a = &w->actor;
  const bson_t *by_slot[MAX_SLOTS] = {0};
  for (size_t i = 0; i < found->n; i++) {
    int64_t id = doc_number(found->list[i], "_id"), slot = id - id_of(w, 0);
    bool unsorted = i && (id - doc_number(found->list[i - 1], "_id")) * q->order < 0;
    if (slot < q->first || slot >= q->end || by_slot[slot] || unsorted)
      return report_violation(&a->run->report, "%s returned a foreign, duplicate or unsorted document: %.200s",
                              q->command, doc_text(a->arena, found->list[i]));
    by_slot[slot] = found->list[i];
  }
  for (int slot = q->first; slot < q->end; slot++) {
    const struct record *r = &w->records[q->collection][slot];
    const bson_t *doc = by_slot[slot];
    if (r->uncertain || (!r->present && !doc)) continue;
    if (r->present && doc && (q->only_ids || is_expected(w, q->collection, slot, doc))) continue;
    report_violation(&a->run->report, "c%d: _id %d must %s version %d with %d marks, but %s returned %.200s",
                     q->collection, id_of(w, slot), r->present ? "have" : "be deleted after", r->version, r->marks,
                     q->command, doc ? doc_text(a->arena, doc) : "nothing");
  }
}

static void compare_count(struct writer *w, const struct query *q, int64_t n) {
  int certain = 0, uncertain = 0;
  for (int slot = q->first; slot < q->end; slot++) {
    const struct record *r = &w->records[q->collection][slot];
    uncertain += r->uncertain;
    certain += r->present && !r->uncertain;
  }
  if (n < certain || n > certain + uncertain)
    report_violation(&w->actor.run->report, "%s counted %lld documents instead of %d", q->command, (long long)n,
                     certain);
}

// --- queries ---

static struct query draw_slots(struct writer *w, int collection) {
  struct rng *rng = &w->actor.rng;
  struct query q = {.collection = collection, .end = run_of(w)->slots};
  if (rng_chance(rng, 60) || atomic_load(&w->actor.run->stop)) return q;
  q.first = rng_below(rng, q.end);
  q.end = rng_between(rng, q.first + 1, q.end);
  return q;
}

static const char *draw_filter(struct writer *w, const struct query *q) {
  // Every document matches these conditions, which let the planner choose the operator's indexes.
  static const char *const conditions[] = {"", "", "", ",'tags':{'$gte':0}", ",'u':{'$gte':0}", ",'s':{'$gt':''}"};
  const char *slots = filter_of_slots(w, q->first, q->end);
  return TEXT(&w->actor, "{%s%s}", slots, ONE_OF(&w->actor, conditions));
}

static const char *draw_find(struct writer *w, struct query *q, int batch) {
  static const char *const hints[] = {"", "", "", ",'hint':{'_id':1}", ",'hint':{'$natural':1}"};
  static const char *const other_sorts[] = {"", "", ",'sort':{'k':1}", ",'sort':{'u':-1},'limit':100"};
  struct actor *a = &w->actor;
  const char *filter = draw_filter(w, q), *hint = ONE_OF(a, hints);
  const char *sort = q->order ? TEXT(a, ",'sort':{'_id':%d}", q->order) : ONE_OF(a, other_sorts);
  return TEXT(a, "'find':'c%d','filter':%s,'batchSize':%d%s%s%s", q->collection, filter, batch, hint, sort,
              q->only_ids ? ",'projection':{'_id':1}" : "");
}

// Returns stages that produce the query's documents. Some of them read the collection in a subpipeline.
static const char *draw_source(struct writer *w, const struct query *q) {
  struct actor *a = &w->actor;
  const char *match = TEXT(a, "{'$match':%s}", draw_filter(w, q)), *field = rng_chance(&a->rng, 50) ? "_id" : "k";
  switch (rng_below(&a->rng, 6)) {
  case 0: return TEXT(a, "{'$match':{'_id':-1}},{'$unionWith':{'coll':'c%d','pipeline':[%s]}}", q->collection, match);
  case 1:
    return TEXT(a,
                "%s,{'$lookup':{'from':'c%d','localField':'%s','foreignField':'%s','as':'same'}},"
                "{'$unwind':'$same'},{'$replaceWith':'$same'}",
                match, q->collection, field, field);
  default: return match;
  }
}

static const char *draw_pipeline(struct writer *w, struct query *q, int batch) {
  struct actor *a = &w->actor;
  return TEXT(a, "'aggregate':'c%d','pipeline':[%s%s%s],'cursor':{'batchSize':%d}", q->collection, draw_source(w, q),
              q->only_ids ? ",{'$project':{'_id':1}}" : "", q->order ? TEXT(a, ",{'$sort':{'_id':%d}}", q->order) : "",
              batch);
}

// Returns false if the read has failed. `options` must make the read see all of the writer's writes. If `commit` is not
// NULL, the read counts only if that command succeeds after it.
static bool read_in_batches(struct writer *w, int collection, int batch, const char *options, const char *commit) {
  struct actor *a = &w->actor;
  struct documents found;
  struct query q = draw_slots(w, collection);
  q.only_ids = rng_chance(&a->rng, 25) && !atomic_load(&a->run->stop);
  q.order = rng_chance(&a->rng, 50) ? rng_between(&a->rng, -1, 1) : 0;
  q.command = actor_join(a, (rng_chance(&a->rng, 75) ? draw_find : draw_pipeline)(w, &q, batch), options);
  int code = actor_read(a, STORAGE_DB, q.command, &found);
  if (!code && commit) code = reply_code(actor_call(a, "admin", commit));
  report_count(&a->run->report, "read", code ? OUTCOME_FAILED : OUTCOME_OK);
  if (!code && !run_of(w)->may_lose_writes) compare(w, &q, &found);
  return !code;
}

static bool read_collection(struct writer *w, int collection, const char *options, const char *commit) {
  return read_in_batches(w, collection, MAX_SLOTS + 1, options, commit);
}

static void count_collection(struct writer *w, int collection) {
  struct actor *a = &w->actor;
  struct query q = draw_slots(w, collection);
  const char *filter = draw_filter(w, &q);
  const char *const commands[] = {
      TEXT(a, "'count':'c%d','query':%s", collection, filter),
      TEXT(a, "'distinct':'c%d','key':'%s','query':%s", collection, rng_chance(&a->rng, 50) ? "_id" : "u", filter),
      TEXT(a, "'aggregate':'c%d','pipeline':[{'$match':%s},{'$count':'n'}],'cursor':{}", collection, filter)};
  // A majority read may return the old version if a prepared participant cannot reach its coordinator (prepared_wait.h).
  const char *level = fleet_is_sharded(&a->run->fleet) || majority_reads_can_trail ? "linearizable" : current_level();
  q.command = TEXT(a, "%s,'readConcern':{'level':'%s'},'maxTimeMS':10000", ONE_OF(a, commands), level);
  const bson_t *reply = actor_call(a, STORAGE_DB, q.command);
  report_count(&a->run->report, "count", reply_code(reply) ? OUTCOME_FAILED : OUTCOME_OK);
  if (reply_code(reply) || run_of(w)->may_lose_writes) return;
  bson_t values;
  if (doc_doc(reply, "values", &values)) return compare_count(w, &q, bson_count_keys(&values));
  compare_count(w, &q, BSON_MAX(0, reply_i64(reply, doc_has(reply, "n") ? "n" : "cursor.firstBatch.0.n")));
}

// --- the members that are asked ---

void read_from_any_member(struct writer *w) {
  const char *const levels[] = {committed_level(), "majority", "snapshot"};
  struct actor *a = &w->actor;
  int primary = a->router;
  a->router = rng_below(&a->rng, fleet_entries(&a->run->fleet));
  const char *concern = actor_read_concern(a, levels[rng_below(&a->rng, 3)]);
  int batch = (int)draw_magnitude(&a->rng, 1, run_of(w)->slots);
  a->cursor_pause_ms = rng_chance(&a->rng, 50) ? (int)draw_magnitude(&a->rng, 50, LONGEST_PAUSE_MS) : 0;
  (void)read_in_batches(w, any_collection_of(w), batch,
                        TEXT(a, "%s,'maxTimeMS':300,'$readPreference':{'mode':'nearest'}", concern), NULL);
  a->cursor_pause_ms = 0;
  a->router = primary;
}

void read_from_the_past(struct writer *w) {
  struct actor *a = &w->actor;
  struct snapshot *s = &w->snapshot;
  if (s->time) {
    struct record current[MAX_SLOTS];
    memcpy(current, w->records[s->collection], sizeof current);
    memcpy(w->records[s->collection], s->records, sizeof current);
    const char *concern = TEXT(a, "'readConcern':{'level':'snapshot','atClusterTime':%s}", timestamp_json(a, s->time));
    bool ok = read_collection(w, s->collection, actor_join(a, concern, "'maxTimeMS':300"), NULL);
    memcpy(w->records[s->collection], current, sizeof current);
    if (ok && rng_chance(&a->rng, 60)) return;
  }
  s->time = a->cluster_time;
  s->collection = any_collection_of(w);
  memcpy(s->records, w->records[s->collection], sizeof s->records);
}

// Returns the result of a snapshot read as text, or NULL if the read has failed.
static const char *read_as_text(struct actor *a, const char *command) {
  struct documents found;
  const char *text = "";
  if (actor_read(a, STORAGE_DB, command, &found)) return NULL;
  for (size_t i = 0; i < found.n; i++) text = actor_join(a, text, doc_text(a->arena, found.list[i]));
  return TEXT(a, "[%s]", text);
}

void read_snapshot_twice(struct writer *w) {
  struct actor *a = &w->actor;
  if (!a->cluster_time) return;
  // Each update changes the tags, so the filter often matches only the old or only the new version of a document.
  int tag = rng_below(&a->rng, COMMON_TAGS);
  const char *command = TEXT(a,
                             "'find':'c%d','filter':{'tags':%d},'projection':{'v':1,'marks':1},'sort':{'_id':1},"
                             "'readConcern':{'level':'snapshot','atClusterTime':%s},'maxTimeMS':300",
                             any_collection_of(w), tag, timestamp_json(a, a->cluster_time));
  const char *earlier = w->repeated_read.len ? read_as_text(a, buf_str(&w->repeated_read)) : NULL;
  if (earlier && strcmp(earlier, buf_str(&w->repeated_result)) != 0 && !run_of(w)->may_lose_writes)
    report_violation(&a->run->report, "%s returned %s and later %s", buf_str(&w->repeated_read),
                     buf_str(&w->repeated_result), earlier);
  const char *result = read_as_text(a, command);
  w->repeated_read.len = w->repeated_result.len = 0;
  if (!result) return;
  buf_printf(&w->repeated_read, "%s", command);
  buf_printf(&w->repeated_result, "%s", result);
}

static bool read_linearizable(struct writer *w, int collection) {
  return read_collection(w, collection, "'readConcern':{'level':'linearizable'},'maxTimeMS':10000", NULL);
}

void read_from_primary(struct writer *w, int collection) {
  struct actor *a = &w->actor;
  if (rng_chance(&a->rng, 25)) return count_collection(w, collection);
  int way = fleet_is_sharded(&a->run->fleet) ? 0 : rng_below(&a->rng, 3);
  if (way == 0) return (void)read_linearizable(w, collection);
  // With a majority commit point, only a causal majority read must return the writer's writes with w: 1.
  const char *majority = majority_reads_can_trail ? actor_read_concern(a, "majority") : actor_majority_read_concern(a);
  if (way == 1) return (void)read_collection(w, collection, majority, NULL);
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  (void)read_collection(w, collection, TEXT(a, "%s,'startTransaction':true", fields),
                        TEXT(a, "'commitTransaction':1,%s", fields));
}

void read_from_each_primary(struct writer *w, int collection) {
  for (int i = 0; i < fleet_entries(&w->actor.run->fleet); i++) {
    actor_switch_router(&w->actor);
    read_from_primary(w, collection);
  }
}

void read_from_former_primary(struct writer *w, int former) {
  struct actor *a = &w->actor;
  int primary = a->router;
  a->router = former;
  a->timeout_ms = 0;
  read_from_primary(w, w->last_collection);
  a->router = primary;
}

void writer_check(struct writer *w) {
  enum { ATTEMPTS = 100, PAUSE_MS = 200 };
  w->actor.timeout_ms = 0;
  for (int collection = 0, failures = 0; collection < run_of(w)->collections; arena_reset(w->actor.arena)) {
    if (read_linearizable(w, collection)) {
      collection++;
      continue;
    }
    if (++failures == ATTEMPTS) return report_violation(&w->actor.run->report, "c%d cannot be read", collection);
    actor_switch_router(&w->actor);
    wait_ms(PAUSE_MS);
  }
}
