// The writers of the storage workload. See storage.h.
#include <string.h>

#include "common/base/buf.h"
#include "tests/chaos/client.h"
#include "tests/simulator/driver/storage.h"

enum {
  MAX_CHANGES = MAX_COLLECTIONS + 24,
  TAGS = 11,
  ERROR_PAUSE_MS = 30,
  LONGEST_PAUSE_MS = 3000,
  PERCENT_OTHER_MEMBER = 8
};

enum change_kind { CHANGE_INSERT, CHANGE_UPDATE, CHANGE_DELETE };

struct change {
  int collection, slot;
  enum change_kind kind;
};

static struct storage_run *run_of(const struct writer *w) {
  return (struct storage_run *)w->actor.run;
}

static struct record *record_of(struct writer *w, const struct change *c) {
  return &w->records[c->collection][c->slot];
}

static int id_of(const struct writer *w, int slot) {
  return w->actor.id * IDS_PER_WRITER + slot;
}

// --- documents ---

// Returns the fields that every update changes. The value of `u` is unique.
static const char *changing_fields(struct writer *w, int id, int version) {
  int mixed = id * 31 + version * 17;
  return TEXT(&w->actor, "'u':%d,'tags':[%d,%d],'s':'word%d word%d'", version * STORAGE_WRITERS * IDS_PER_WRITER + id,
              mixed % TAGS, TAGS + mixed % 97, mixed % 5, mixed % 23);
}

static const char *document_of(struct writer *w, int id, int version) {
  struct rng rng = rng_stream(w->actor.run->seed + (uint64_t)id, "padding");
  size_t n = (size_t)draw_magnitude(&rng, run_of(w)->largest_document / 32, run_of(w)->largest_document);
  char *padding = arena_zalloc(w->actor.arena, n + 1);
  uint64_t bits = 0;
  for (size_t i = 0; i < n; i++, bits >>= 2) {
    if (i % 32 == 0) bits = rng_next(&rng);
    padding[i] = (char)('a' + bits % 4);
  }
  return TEXT(&w->actor, "{'_id':%d,'v':%d,%s,'pad':'%s'}", id, version, changing_fields(w, id, version), padding);
}

// --- writes ---

static const char *statement_of(struct writer *w, const struct change *c) {
  int id = id_of(w, c->slot), version = record_of(w, c)->version + 1;
  if (c->kind == CHANGE_INSERT) return document_of(w, id, version);
  if (c->kind == CHANGE_DELETE) return TEXT(&w->actor, "{'q':{'_id':%d},'limit':1}", id);
  return TEXT(&w->actor, "{'q':{'_id':%d},'u':{'$inc':{'v':1},'$set':{%s}}}", id, changing_fields(w, id, version));
}

// The changes must have one collection and one kind.
static const char *command_of(struct writer *w, const struct change *changes, int n) {
  static const char *const names[][2] = {{"insert", "documents"}, {"update", "updates"}, {"delete", "deletes"}};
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

static void settle(struct writer *w, const char *name, const struct change *changes, int n, enum outcome outcome) {
  report_count(&w->actor.run->report, name, outcome);
  if (outcome == OUTCOME_OK) {
    report_write_done(&w->actor.run->report);
    w->last_server = w->actor.router;
    w->last_collection = changes->collection;
  }
  for (int i = 0; i < n && outcome != OUTCOME_FAILED; i++) {
    struct record *r = record_of(w, &changes[i]);
    *r = (struct record){.version = r->version + (changes[i].kind != CHANGE_DELETE),
                         .present = changes[i].kind != CHANGE_DELETE,
                         .uncertain = outcome == OUTCOME_UNKNOWN};
  }
}

static void check_reply(struct writer *w, const struct change *changes, int n, const bson_t *reply) {
  if ((reply_i64(reply, "n") == n && !reply_code(reply)) || run_of(w)->may_lose_writes) return;
  report_violation(&w->actor.run->report, "a write of %d documents of c%d, starting with _id %d, got the reply %s", n,
                   changes->collection, id_of(w, changes->slot), doc_text(w->actor.arena, reply));
}

// Sends an acknowledged batch again later, as a driver does if the reply was lost.
static void repeat_batch(struct writer *w, const char *command, const struct change *changes, int n) {
  struct actor *a = &w->actor;
  wait_ms((int)draw_magnitude(&a->rng, 8, LONGEST_PAUSE_MS / 4));
  const bson_t *reply = actor_call_until_known(a, STORAGE_DB, command, ERR_DuplicateKey);
  if (reply) check_reply(w, changes, n, reply);
}

static void write_batch(struct writer *w) {
  static const char *const concerns[] = {"'majority'", "'majority'", "1", "2,'wtimeout':2000"};
  struct actor *a = &w->actor;
  struct change changes[MAX_CHANGES];
  int most = (int)draw_magnitude(&a->rng, 1, run_of(w)->most_changes);
  int n = plan_batch(w, rng_below(&a->rng, run_of(w)->collections), most, changes);
  if (!n) return;
  int n_concerns = sizeof concerns / sizeof *concerns - (a->run->fleet.plan.members == 1);
  const char *command = TEXT(a, "%s,%s,'writeConcern':{'w':%s}", command_of(w, changes, n),
                             session_next(a, &a->session), concerns[rng_below(&a->rng, n_concerns)]);
  const bson_t *reply = actor_call_until_known(a, STORAGE_DB, command, ERR_DuplicateKey);
  if (reply) check_reply(w, changes, n, reply);
  if (reply && rng_chance(&a->rng, run_of(w)->repeated_percent)) repeat_batch(w, command, changes, n);
  settle(w, "batch", changes, n, reply ? OUTCOME_OK : OUTCOME_UNKNOWN);
}

static void write_transaction(struct writer *w) {
  struct actor *a = &w->actor;
  const struct storage_run *s = run_of(w);
  struct change changes[MAX_CHANGES];
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  int first = rng_below(&a->rng, s->collections), n = 0;
  int collections = rng_chance(&a->rng, 15) ? s->collections : rng_between(&a->rng, 1, BSON_MIN(s->collections, 3));
  for (int i = 0; i < collections; i++) {
    int count = plan_batch(w, (first + i) % s->collections, BSON_MAX(1, s->most_changes / collections), changes + n);
    if (!count) continue;
    const char *start = n ? "" : ",'startTransaction':true";
    const bson_t *reply =
        actor_call(a, STORAGE_DB, TEXT(a, "%s,%s%s", command_of(w, changes + n, count), fields, start));
    if (reply_code(reply) && reply_code(reply) != ERR_DuplicateKey) {
      (void)actor_call(a, "admin", TEXT(a, "'abortTransaction':1,%s", fields));
      if (error_is_retriable(reply_code(reply))) actor_switch_router(a);
      report_count(&a->run->report, "transaction", OUTCOME_FAILED);
      return wait_ms(ERROR_PAUSE_MS);
    }
    check_reply(w, changes + n, count, reply);
    n += count;
  }
  if (!n) return;
  if (rng_chance(&a->rng, PERCENT_OTHER_MEMBER)) actor_switch_router(a); // as after a failure to send the commit
  const char *commit = TEXT(a, "'commitTransaction':1,%s,'writeConcern':{'w':'majority'}", fields);
  const bson_t *reply = actor_call_until_known(a, "admin", commit, ERR_NoSuchTransaction);
  settle(w, "transaction", changes, n, !reply ? OUTCOME_UNKNOWN : reply_code(reply) ? OUTCOME_FAILED : OUTCOME_OK);
}

// --- reads ---

static void compare(struct writer *w, int collection, const struct documents *found, const char *command) {
  struct actor *a = &w->actor;
  const bson_t *by_slot[MAX_SLOTS] = {0};
  for (size_t i = 0; i < found->n; i++) {
    int64_t slot = doc_number(found->list[i], "_id") - id_of(w, 0);
    if (slot < 0 || slot >= run_of(w)->slots || by_slot[slot])
      return report_violation(&a->run->report, "%s returned a foreign or duplicate document: %.200s", command,
                              doc_text(a->arena, found->list[i]));
    by_slot[slot] = found->list[i];
  }
  for (int slot = 0; slot < run_of(w)->slots; slot++) {
    const struct record *r = &w->records[collection][slot];
    if (r->uncertain || (!r->present && !by_slot[slot])) continue;
    bson_t *expected = json("%s", document_of(w, id_of(w, slot), r->version));
    if (!r->present || !by_slot[slot] || !bson_equal(expected, by_slot[slot]))
      report_violation(&a->run->report, "c%d: _id %d must %s version %d, but %s returned %.200s", collection,
                       id_of(w, slot), r->present ? "have" : "be deleted after", r->version, command,
                       by_slot[slot] ? doc_text(a->arena, by_slot[slot]) : "nothing");
    bson_destroy(expected);
  }
}

// Returns false if the read has failed. `options` must make the read see all of the writer's writes. If `commit` is not
// NULL, the read counts only if that command succeeds after it.
static bool read_collection(struct writer *w, int collection, const char *options, const char *commit) {
  // Every document matches these conditions, which let the planner choose the operator's indexes.
  static const char *const conditions[] = {"", ",'tags':{'$gte':0}", ",'u':{'$gte':0}", ",'s':{'$gt':''}"};
  struct actor *a = &w->actor;
  struct documents found;
  const char *command =
      TEXT(a, "'find':'c%d','filter':{'$expr':{'$eq':[{'$floor':{'$divide':['$_id',%d]}},%d]}%s},%s", collection,
           IDS_PER_WRITER, a->id, conditions[rng_below(&a->rng, sizeof conditions / sizeof *conditions)], options);
  int code = actor_read(a, STORAGE_DB, command, &found);
  if (!code && commit) code = reply_code(actor_call(a, "admin", commit));
  report_count(&a->run->report, "read", code ? OUTCOME_FAILED : OUTCOME_OK);
  if (!code && !run_of(w)->may_lose_writes) compare(w, collection, &found, command);
  return !code;
}

static void read_from_any_member(struct writer *w) {
  static const char *const levels[] = {"local", "majority", "snapshot"};
  struct actor *a = &w->actor;
  int primary = a->router;
  a->router = rng_below(&a->rng, fleet_entries(&a->run->fleet));
  const char *concern = actor_read_concern(a, levels[rng_below(&a->rng, 3)]);
  int batch = (int)draw_magnitude(&a->rng, 1, run_of(w)->slots);
  a->cursor_pause_ms = rng_chance(&a->rng, 50) ? (int)draw_magnitude(&a->rng, 50, LONGEST_PAUSE_MS) : 0;
  (void)read_collection(
      w, rng_below(&a->rng, run_of(w)->collections),
      TEXT(a, "%s,'batchSize':%d,'maxTimeMS':300,'$readPreference':{'mode':'nearest'}", concern, batch), NULL);
  a->cursor_pause_ms = 0;
  a->router = primary;
}

static bool read_linearizable(struct writer *w, int collection) {
  return read_collection(w, collection, "'readConcern':{'level':'linearizable'},'maxTimeMS':10000", NULL);
}

// Reads in one of the ways for which a member must confirm that it is still primary.
static void read_from_primary(struct writer *w, int collection) {
  struct actor *a = &w->actor;
  int way = fleet_is_sharded(&a->run->fleet) ? 0 : rng_below(&a->rng, 3);
  if (way == 0) return (void)read_linearizable(w, collection);
  if (way == 1) return (void)read_collection(w, collection, "'readConcern':{'level':'majority'}", NULL);
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  (void)read_collection(w, collection, TEXT(a, "%s,'startTransaction':true", fields),
                        TEXT(a, "'commitTransaction':1,%s", fields));
}

// Only a primary answers, but two members may believe that they are primary.
static void read_from_each_primary(struct writer *w) {
  int collection = rng_below(&w->actor.rng, run_of(w)->collections);
  for (int i = 0; i < fleet_entries(&w->actor.run->fleet); i++) {
    actor_switch_router(&w->actor);
    read_from_primary(w, collection);
  }
}

// Waits for an answer of the member that has acknowledged the earlier writes, which may not know its successor yet.
static void read_from_former_primary(struct writer *w, int former) {
  struct actor *a = &w->actor;
  int primary = a->router;
  a->router = former;
  a->timeout_ms = 0;
  read_from_primary(w, w->last_collection);
  a->router = primary;
}

void writer_turn(struct writer *w) {
  struct rng *rng = &w->actor.rng;
  int choice = rng_below(rng, 100), former = w->last_server;
  w->actor.timeout_ms = w->actor.id < run_of(w)->impatient_writers ? run_of(w)->timeout_ms : 0;
  // Like a client with an outdated view of the set, the writer sometimes turns to another member first.
  if (rng_chance(rng, PERCENT_OTHER_MEMBER)) actor_switch_router(&w->actor);
  if (choice < 58)
    write_batch(w);
  else if (choice < 85)
    write_transaction(w);
  else if (choice < 93 && w->actor.operation_time)
    read_from_any_member(w);
  else
    read_from_each_primary(w);
  if (w->last_server != former) read_from_former_primary(w, former);
  arena_reset(w->actor.arena);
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
