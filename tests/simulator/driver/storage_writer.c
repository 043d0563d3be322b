// The writes of the storage workload. See storage.h.
#include <string.h>

#include "common/base/buf.h"
#include "tests/chaos/client.h"
#include "tests/simulator/driver/driver.h"
#include "tests/simulator/driver/storage.h"
#include "tests/simulator/rules/situations.h"

enum { MAX_CHANGES = MAX_COLLECTIONS + 24, ERROR_PAUSE_MS = 30, PERCENT_OTHER_MEMBER = 8, PERCENT_WTIMEOUT = 25 };

enum change_kind { CHANGE_INSERT, CHANGE_UPDATE, CHANGE_DELETE };

struct change {
  int collection, slot;
  enum change_kind kind;
  int earlier; // the number of earlier updates of the document in the same batch
};

static struct record *record_of(struct writer *w, const struct change *c) {
  return &w->records[c->collection][c->slot];
}

// The shard key may be k, so some statements must find their document without it.
static const char *filter_of(struct writer *w, int id) {
  struct actor *a = &w->actor;
  return rng_chance(&a->rng, 60) ? TEXT(a, "{'_id':%d,'k':%d}", id, -id) : TEXT(a, "{'_id':%d}", id);
}

static const char *statement_of(struct writer *w, const struct change *c) {
  int id = id_of(w, c->slot), version = record_of(w, c)->version + c->earlier + 1;
  if (c->kind == CHANGE_INSERT) return document_of(w, id, version, 0);
  if (c->kind == CHANGE_DELETE) return TEXT(&w->actor, "{'q':%s,'limit':1}", filter_of(w, id));
  // The document exists, so an upsert inserts a second one only if it searches on the wrong shard.
  const char *upsert = rng_chance(&w->actor.rng, 15) ? ",'upsert':true" : "";
  return TEXT(&w->actor, "{'q':%s,'u':{'$inc':{'v':1},'$set':{%s}}%s}", filter_of(w, id),
              changing_fields(w, id, version), upsert);
}

// The changes must have one collection and one kind.
static const char *command_of(struct writer *w, const struct change *changes, int n) {
  static const char *const names[][2] = {{"insert", "documents"}, {"update", "updates"}, {"delete", "deletes"}};
  if (n == 1 && changes->kind == CHANGE_UPDATE && rng_chance(&w->actor.rng, 30)) {
    int id = id_of(w, changes->slot);
    return TEXT(&w->actor, "'findAndModify':'c%d','query':%s,'update':{'$inc':{'v':1},'$set':{%s}}",
                changes->collection, filter_of(w, id), changing_fields(w, id, record_of(w, changes)->version + 1));
  }
  struct buf list __attribute__((cleanup(buf_cleanup))) = {0};
  for (int i = 0; i < n; i++) buf_printf(&list, "%s%s", i ? "," : "", statement_of(w, &changes[i]));
  return TEXT(&w->actor, "'%s':'c%d','%s':[%s]", names[changes->kind][0], changes->collection, names[changes->kind][1],
              buf_str(&list));
}

// Appends changes of one kind to distinct documents of the collection. Returns their number, which may be 0.
static int plan_batch(struct writer *w, int collection, int most, struct change *out) {
  struct rng *rng = &w->actor.rng;
  int slots = run_of(w)->slots, first = rng_below(rng, slots), n = 0;
  enum change_kind kind = !w->records[collection][first].present ? CHANGE_INSERT
                          : rng_chance(rng, 25)                  ? CHANGE_DELETE
                                                                 : CHANGE_UPDATE;
  for (int i = 0; i < slots && n < most; i++) {
    out[n] = (struct change){collection, (first + i) % slots, kind};
    const struct record *r = record_of(w, &out[n]);
    n += !r->uncertain && r->present == (kind != CHANGE_INSERT);
  }
  return n;
}

// Appends further updates of the same documents, which must see the earlier ones (rule W1). Returns the new number of changes.
static int repeat_updates(struct rng *rng, struct change *changes, int n) {
  for (int end = n + (int)draw_magnitude(rng, 1, 12); n < end && n < MAX_CHANGES; n++) {
    changes[n] = changes[rng_below(rng, n)];
    changes[n].earlier = 0;
    for (int i = 0; i < n; i++) changes[n].earlier += changes[i].slot == changes[n].slot;
  }
  return n;
}

static void settle(struct writer *w, const char *name, const struct change *changes, int n, enum outcome outcome) {
  report_count(&w->actor.run->report, name, outcome);
  if (outcome == OUTCOME_OK) {
    report_write_done(&w->actor.run->report);
    w->last_server = w->actor.router;
    w->last_collection = changes->collection;
  }
  for (int i = 0; i < n && outcome != OUTCOME_FAILED; i++) {
    struct record *r = record_of(w, &changes[i]);
    r->present = changes[i].kind != CHANGE_DELETE;
    r->version += r->present;
    r->uncertain = outcome == OUTCOME_UNKNOWN;
    if (!r->present) r->marks = 0;
  }
}

static void check_reply(struct writer *w, const char *command, int n, const bson_t *reply) {
  int64_t changed = reply_i64(reply, doc_has(reply, "lastErrorObject") ? "lastErrorObject.n" : "n");
  if ((changed == n && !reply_code(reply)) || run_of(w)->may_lose_writes) return;
  report_violation(&w->actor.run->report, "the write of %d documents %.200s got the reply %s", n, command,
                   doc_text(w->actor.arena, reply));
}

// Sends the last acknowledged batch again, as a driver does if the reply was lost.
static void repeat_batch(struct writer *w) {
  if (!w->last_batch.len) return;
  const char *command = buf_str(&w->last_batch);
  const bson_t *reply = actor_call_until_known(&w->actor, STORAGE_DB, command, ERR_DuplicateKey);
  report_count(&w->actor.run->report, "repeated batch", reply ? OUTCOME_OK : OUTCOME_UNKNOWN);
  if (reply) check_reply(w, command, w->last_batch_size, reply);
}

// Sends a write with w: "majority" or w: 1 and a wtimeout. If that expires, the write may still commit.
static const bson_t *call_with_wtimeout(struct actor *a, const char *command) {
  const bson_t *reply = actor_call(a, STORAGE_DB, command);
  if (reply_i64(reply, "writeConcernError.code") == ERR_WriteConcernFailed) situations_note(SITUATION_WTIMEOUT);
  return reply;
}

static const char *draw_wtimeout(struct actor *a) {
  return TEXT(a, "%s,'wtimeout':%d", rng_chance(&a->rng, 80) ? "'majority'" : weakest_safe_w(),
              (int)draw_magnitude(&a->rng, 1, 500));
}

static void write_batch(struct writer *w) {
  const char *const concerns[] = {"'majority'", "'majority'", weakest_safe_w(), "2,'wtimeout':2000"};
  struct actor *a = &w->actor;
  struct change changes[MAX_CHANGES];
  int most = (int)draw_magnitude(&a->rng, 1, run_of(w)->most_changes);
  int n = plan_batch(w, any_collection_of(w), most, changes);
  if (!n) return;
  int n_concerns = sizeof concerns / sizeof *concerns - (a->run->fleet.plan.members == 1);
  bool unordered = n > 1 && rng_chance(&a->rng, 40);
  bool repeats = !unordered && changes->kind == CHANGE_UPDATE && rng_chance(&a->rng, 40);
  if (repeats) n = repeat_updates(&a->rng, changes, n);
  const char *statements = command_of(w, changes, n);
  bool times_out = rng_chance(&a->rng, PERCENT_WTIMEOUT);
  const char *concern = times_out ? draw_wtimeout(a) : concerns[rng_below(&a->rng, n_concerns)];
  // A router continues an ordered batch after a wtimeout. If an earlier statement is then rolled back, the retry executes
  // it after the later ones, which the model of a document cannot follow.
  if (repeats && w1_writes_can_be_lost) concern = "'majority'";
  const char *command = TEXT(a, "%s%s,%s,'writeConcern':{'w':%s}", statements, unordered ? ",'ordered':false" : "",
                             session_next(a, &w->batch_session), concern);
  const bson_t *reply = times_out ? call_with_wtimeout(a, command) : NULL;
  if (!reply || reply_code(reply)) reply = actor_call_until_known(a, STORAGE_DB, command, ERR_DuplicateKey);
  settle(w, "batch", changes, n, reply ? OUTCOME_OK : OUTCOME_UNKNOWN);
  w->last_batch.len = 0;
  if (!reply) return;
  check_reply(w, command, n, reply);
  buf_printf(&w->last_batch, "%s", command);
  w->last_batch_size = n;
  if (!rng_chance(&a->rng, run_of(w)->repeated_percent)) return;
  wait_ms((int)draw_magnitude(&a->rng, 8, LONGEST_PAUSE_MS / 4));
  repeat_batch(w);
}

// This statement is not retryable. If it fails, it may reach each document once, at any later time.
static void update_many(struct writer *w) {
  struct actor *a = &w->actor;
  int collection = any_collection_of(w), end = run_of(w)->slots, first = rng_below(&a->rng, end / 2);
  const char *command = TEXT(a, "'update':'c%d','updates':[{'q':{%s},'u':{'$inc':{'marks':1}},'multi':true}]",
                             collection, filter_of_slots(w, first, end));
  bool times_out = rng_chance(&a->rng, PERCENT_WTIMEOUT);
  if (times_out) command = TEXT(a, "%s,'writeConcern':{'w':%s}", command, draw_wtimeout(a));
  bool ok = !reply_code(times_out ? call_with_wtimeout(a, command) : actor_call(a, STORAGE_DB, command));
  report_count(&a->run->report, "update many", ok ? OUTCOME_OK : OUTCOME_UNKNOWN);
  for (int slot = first; slot < end; slot++) {
    struct record *r = &w->records[collection][slot];
    r->marks += ok && r->present;
    r->unknown_marks += !ok;
  }
}

// The filter names the documents' versions, so the statement can be repeated.
static void delete_many(struct writer *w) {
  struct actor *a = &w->actor;
  struct change changes[MAX_CHANGES];
  int n = plan_batch(w, any_collection_of(w), run_of(w)->most_changes, changes);
  if (!n || changes->kind == CHANGE_INSERT) return;
  const char *list = "";
  for (struct change *c = changes; c < changes + n; c++) {
    c->kind = CHANGE_DELETE;
    list = actor_join(a, list, TEXT(a, "{'_id':%d,'v':%d}", id_of(w, c->slot), record_of(w, c)->version));
  }
  const char *command = TEXT(a, "'delete':'c%d','deletes':[{'q':{'$or':[%s]},'limit':0}]", changes->collection, list);
  settle(w, "delete many", changes, n,
         actor_call_until_known(a, STORAGE_DB, command, 0) ? OUTCOME_OK : OUTCOME_UNKNOWN);
}

static bool is_older(const bson_t *reply, uint64_t time) {
  uint64_t of_reply;
  return doc_timestamp(reply, "operationTime", &of_reply) && of_reply < time;
}

// A deposed primary can run statements on outdated data, as on MongoDB, but it cannot commit them. If such a primary
// exists, a reply that is older than the writer's earlier operations is checked only if the transaction commits.
static void write_transaction(struct writer *w) {
  struct actor *a = &w->actor;
  const struct storage_run *s = run_of(w);
  struct change changes[MAX_CHANGES];
  struct statement {
    const char *command;
    int count;
    const bson_t *reply;
  } old[MAX_CHANGES];
  uint64_t known_time = observer_has_deposed_primary() ? a->operation_time : 0;
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  int first = rng_below(&a->rng, s->collections), n = 0, n_old = 0;
  int collections = rng_chance(&a->rng, 15) ? s->collections : rng_between(&a->rng, 1, BSON_MIN(s->collections, 3));
  for (int i = 0; i < collections; i++) {
    int count = plan_batch(w, (first + i) % s->collections, BSON_MAX(1, s->most_changes / collections), changes + n);
    if (!count) continue;
    const char *start = n ? "" : ",'startTransaction':true";
    const char *command = TEXT(a, "%s,%s%s", command_of(w, changes + n, count), fields, start);
    const bson_t *reply = actor_call(a, STORAGE_DB, command);
    if (reply_code(reply) && reply_code(reply) != ERR_DuplicateKey) {
      (void)actor_call(a, "admin", TEXT(a, "'abortTransaction':1,%s", fields));
      if (error_is_retriable(reply_code(reply))) actor_switch_router(a);
      report_count(&a->run->report, "transaction", OUTCOME_FAILED);
      return wait_ms(ERROR_PAUSE_MS);
    }
    if (is_older(reply, known_time))
      old[n_old++] = (struct statement){command, count, reply};
    else
      check_reply(w, command, count, reply);
    n += count;
  }
  if (!n) return;
  if (rng_chance(&a->rng, PERCENT_OTHER_MEMBER)) actor_switch_router(a); // as after a failure to send the commit
  const char *commit = TEXT(a, "'commitTransaction':1,%s,'writeConcern':{'w':'majority'}", fields);
  const bson_t *reply = actor_call_until_known(a, "admin", commit, ERR_NoSuchTransaction);
  if (reply && !reply_code(reply))
    for (int i = 0; i < n_old; i++) check_reply(w, old[i].command, old[i].count, old[i].reply);
  settle(w, "transaction", changes, n, !reply ? OUTCOME_UNKNOWN : reply_code(reply) ? OUTCOME_FAILED : OUTCOME_OK);
}

// One of the routers is usually stale after a change of placement, and the new owner must recognize the retry.
static void check_new_placement(struct writer *w) {
  w->placement_changes = observer_placement_changes();
  repeat_batch(w);
  actor_switch_router(&w->actor);
  read_from_primary(w, run_of(w)->moving_collection);
  read_from_the_past(w);
}

void writer_turn(struct writer *w) {
  struct rng *rng = &w->actor.rng;
  int choice = rng_below(rng, 100), former = w->last_server;
  w->actor.timeout_ms = w->actor.id < run_of(w)->impatient_writers ? run_of(w)->timeout_ms : 0;
  // Like a client with an outdated view of the set, the writer sometimes turns to another member first.
  if (rng_chance(rng, PERCENT_OTHER_MEMBER)) actor_switch_router(&w->actor);
  if (w->placement_changes != observer_placement_changes()) check_new_placement(w);
  if (choice < 48)
    write_batch(w);
  else if (choice < 57)
    update_many(w);
  else if (choice < 60)
    delete_many(w);
  else if (choice < 82)
    write_transaction(w);
  else if (choice < 93 && w->actor.operation_time)
    read_from_any_member(w);
  else
    read_from_each_primary(w, any_collection_of(w));
  if (rng_chance(rng, 20)) read_snapshot_twice(w);
  if (w->last_server != former) read_from_former_primary(w, former);
  arena_reset(w->actor.arena);
}
