// The clients whose writes a rollback may lose. See rollbacks.h.
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/actor.h"
#include "tests/chaos/client.h"
#include "tests/simulator/driver/rollbacks.h"
#include "tests/simulator/rules/situations.h"

#define RISKED_DB "risked"

enum {
  CLIENTS = 4,
  HASTY_CLIENTS = 2, // wait only briefly for a commit, so they continue while a primary has no majority
  LASTING_SLOTS = RISKED_DOCUMENTS / 2, // the first documents are never deleted
  MAX_BATCH = 3,
  CHUNKS = 4,
  UNIQUE_KEYS = 10,
  HEAL_MS = 60000,
  RETRY_MS = 50,
  POLL_MS = 200,
};

struct write { // a command that appends `number` to the histories of consecutive documents
  int number, first, n;
  const char *command; // without the write concern
  bool retryable;
};

static struct actor clients[CLIENTS], administrator;
static bool stopping;
static int last_write;

static bool is_sharded(const struct actor *a) {
  return fleet_is_sharded(&a->run->fleet);
}

static const char *key_of(struct actor *a, int slot) {
  return TEXT(a, "'_id':%d,'k':%d", FIRST_RISKED_ID + slot, FIRST_RISKED_ID + slot);
}

// A filter without the shard key makes a router search for the document.
static const char *filter_of(struct actor *a, int slot) {
  static const char *const fields[] = {"_id", "k"};
  return rng_chance(&a->rng, 75) ? key_of(a, slot) : TEXT(a, "'%s':%d", ONE_OF(a, fields), FIRST_RISKED_ID + slot);
}

static int any_slot(struct actor *a) {
  return rng_below(&a->rng, RISKED_DOCUMENTS);
}

// Turns to the next server if this one cannot serve the client.
static const bson_t *call(struct actor *a, const char *kind, const char *command) {
  const bson_t *reply = actor_call(a, RISKED_DB, command);
  int code = reply_code(reply);
  report_count(&a->run->report, kind, code && code != ERR_DuplicateKey ? OUTCOME_UNKNOWN : OUTCOME_OK);
  if (error_is_retriable(code) || code == ERR_FailedToSatisfyReadPreference) actor_switch_router(a);
  return reply;
}

static const char *time_limit(struct actor *a) {
  return TEXT(a, "'maxTimeMS':%d", (int)draw_magnitude(&a->rng, 100, 4000));
}

// Returns a write concern that no rollback may break.
static const char *safe_concern(struct actor *a) {
  const char *w = rng_chance(&a->rng, 80) ? "'majority'" : "2";
  if (rng_chance(&a->rng, 50)) return TEXT(a, "'writeConcern':{'w':%s},%s", w, time_limit(a));
  return TEXT(a, "'writeConcern':{'w':%s,'wtimeout':%d}", w, (int)draw_magnitude(&a->rng, 1, 2000));
}

// --- reads ---

// Returns a command that reads the documents in the slots [first, first + n), in several batches.
static const char *draw_read(struct actor *a, int first, int n) {
  const char *field = rng_chance(&a->rng, 50) ? "_id" : "k";
  const char *filter =
      n == 1 ? filter_of(a, first)
             : TEXT(a, "'%s':{'$gte':%d,'$lt':%d}", field, FIRST_RISKED_ID + first, FIRST_RISKED_ID + first + n);
  int batch = (int)draw_magnitude(&a->rng, 2, 2 * RISKED_DOCUMENTS);
  const char *const stages[] = {
      TEXT(a, "{'$match':{'_id':-1}},{'$unionWith':{'coll':'c','pipeline':[{'$match':{%s}}]}}", filter),
      TEXT(a,
           "{'$match':{%s}},{'$lookup':{'from':'c','localField':'%s','foreignField':'%s','as':'same'}},"
           "{'$unwind':'$same'},{'$replaceWith':'$same'}",
           filter, field, field)};
  if (rng_chance(&a->rng, 65)) return TEXT(a, "'find':'c','filter':{%s},'batchSize':%d", filter, batch);
  return TEXT(a, "'aggregate':'c','pipeline':[%s],'cursor':{'batchSize':%d}", ONE_OF(a, stages), batch);
}

static bool read_documents(struct actor *a, const char *kind, const char *command, struct documents *found) {
  int code = actor_read(a, RISKED_DB, command, found);
  report_count(&a->run->report, kind, code ? OUTCOME_FAILED : OUTCOME_OK);
  return !code;
}

static bool has_write(const bson_t *doc, int number) {
  bson_iter_t list, it;
  for (bool ok = bson_iter_init_find(&list, doc, "h") && bson_iter_recurse(&list, &it); ok && bson_iter_next(&it);)
    if (bson_iter_int32(&it) == number) return true;
  return false;
}

// `interruptions` is the value of fates_interruptions() from before the write. A transaction must wait for the write's
// commit (rule U7).
static void read_own_write(struct actor *a, const struct write *w, int interruptions, bool in_transaction) {
  struct documents found;
  bool seen[RISKED_DOCUMENTS] = {0};
  const char *concern = rng_chance(&a->rng, 30) ? actor_read_concern(a, "local") : "'readConcern':{'level':'local'}";
  const char *fields = in_transaction ? TEXT(a, "%s,'autocommit':false", session_next(a, &a->session)) : NULL;
  const char *command = fields ? TEXT(a, "'find':'c','filter':{},%s,'startTransaction':true,'maxTimeMS':300", fields)
                               : TEXT(a, "%s,%s,'maxTimeMS':300", draw_read(a, w->first, w->n), concern);
  bool ok = read_documents(a, "read after w: 1", command, &found);
  if (fields) (void)actor_call(a, "admin", TEXT(a, "'abortTransaction':1,%s,'maxTimeMS':100", fields));
  if (!ok) return;
  for (size_t i = 0; i < found.n; i++)
    seen[fates_check_visible(found.list[i], command)] = has_write(found.list[i], w->number);
  for (int slot = w->first; slot < w->first + w->n; slot++)
    if (!seen[slot] && slot < LASTING_SLOTS && interruptions == fates_interruptions()) fates_missed(slot, w->number);
}

// Returns false if the read has failed. If `since` is not 0, the result must contain every earlier commit.
static bool read_committed(struct actor *a, const char *command, int64_t since) {
  struct documents found;
  bool seen[RISKED_DOCUMENTS] = {0};
  if (!read_documents(a, "committed read", command, &found)) return false;
  for (size_t i = 0; i < found.n; i++) {
    fates_check_committed(found.list[i], since, command);
    seen[doc_number(found.list[i], "_id") - FIRST_RISKED_ID] = true;
  }
  for (int slot = 0; since && slot < RISKED_DOCUMENTS; slot++)
    if (!seen[slot] && slot < LASTING_SLOTS) fates_check_existence(slot, false, since, command);
  return true;
}

static void read_at_any_level(struct actor *a) {
  static const char *const levels[] = {"majority", "majority", "snapshot", "linearizable"};
  const char *level = levels[rng_below(&a->rng, a->id < HASTY_CLIENTS ? 3 : 4)];
  bool is_current = !strcmp(level, "linearizable");
  const char *preference = !is_current && rng_chance(&a->rng, 40) ? ",'$readPreference':{'mode':'nearest'}" : "";
  const char *read = draw_read(a, 0, RISKED_DOCUMENTS);
  (void)read_committed(a, TEXT(a, "%s,'readConcern':{'level':'%s'},'maxTimeMS':300%s", read, level, preference),
                       is_current ? virtual_now() : 0);
}

// The events begin a few seconds ago. Each update makes the stream look up the current version of its document.
static void read_events(struct actor *a) {
  struct documents events = {0};
  bson_t doc;
  if (!a->cluster_time) return;
  const char *command = TEXT(a,
                             "'aggregate':'c','pipeline':[{'$changeStream':{'fullDocument':'updateLookup',"
                             "'startAtOperationTime':%s}}],'cursor':{'batchSize':10},'maxTimeMS':300",
                             timestamp_json(a, a->cluster_time - (UINT64_C(3) << 32)));
  const bson_t *reply = call(a, "change stream beside w: 1", command);
  long long id = reply_i64(reply, "cursor.id");
  if (reply_code(reply) || id <= 0) return;
  actor_take_batch(a, reply, &events);
  const char *cursor = TEXT(a, "{'$numberLong':'%lld'}", id);
  reply = actor_call(a, RISKED_DB, TEXT(a, "'getMore':%s,'collection':'c','batchSize':10,'maxTimeMS':20", cursor));
  actor_take_batch(a, reply, &events);
  (void)actor_call(a, RISKED_DB, TEXT(a, "'killCursors':'c','cursors':[%s]", cursor));
  for (size_t i = 0; i < events.n; i++)
    if (doc_doc(events.list[i], "fullDocument", &doc)) fates_check_committed(&doc, 0, command);
}

// --- writes ---

static const char *push_of(struct actor *a, int number) {
  return TEXT(a, "{'$push':{'h':%d}}", number);
}

static struct write draw_write(struct actor *a) {
  struct write w = {.number = ++last_write, .first = any_slot(a), .retryable = rng_chance(&a->rng, 75)};
  w.n = (int)draw_magnitude(&a->rng, 1, BSON_MIN(MAX_BATCH, RISKED_DOCUMENTS - w.first));
  bool inserts = w.first >= LASTING_SLOTS && rng_chance(&a->rng, 30);
  const char *list = "", *push = push_of(a, w.number);
  for (int slot = w.first; slot < w.first + w.n; slot++) {
    const char *key = key_of(a, slot);
    list = actor_join(a, list,
                      inserts ? TEXT(a, "{%s,'h':[%d]}", key, w.number)
                              : TEXT(a, "{'q':{%s},'u':%s,'upsert':true}", key, push));
  }
  if (inserts)
    w.command = TEXT(a, "'insert':'c','documents':[%s]", list);
  else if (w.n == 1 && rng_chance(&a->rng, 60))
    w.command = TEXT(a, "'findAndModify':'c','query':{%s},'update':%s,'upsert':true", key_of(a, w.first), push);
  else
    w.command = TEXT(a, "'update':'c','updates':[%s],'ordered':%s", list, rng_chance(&a->rng, 50) ? "true" : "false");
  if (w.retryable) w.command = actor_join(a, w.command, session_next(a, &a->session));
  return w;
}

static void send_safely(struct actor *a, const struct write *w, const char *concern) {
  int64_t since = virtual_now();
  const char *command = actor_join(a, w->command, concern);
  const bson_t *reply = call(a, "safe write", command);
  for (int i = 0; !reply_code(reply) && i < w->n; i++) fates_promised(w->first + i, w->number, true);
  if (reply_code(reply) != ERR_DuplicateKey || doc_has(reply, "writeConcernError")) return;
  int index = (int)BSON_MAX(0, reply_i64(reply, "writeErrors.0.index"));
  fates_check_existence(w->first + index, true, since, command);
}

// The limits are short, so that the client soon writes again.
static void follow_acknowledged(struct actor *a, const struct write *w, int interruptions) {
  int choice = rng_below(&a->rng, 100);
  if (choice < 25 && w->retryable) {
    if (!fates_is_committed(w->first, w->number)) situations_note(SITUATION_PENDING_RETRY);
    send_safely(a, w, "'writeConcern':{'w':'majority'},'maxTimeMS':100");
  } else if (choice < 85) {
    read_own_write(a, w, interruptions, choice >= 75);
  }
}

// Sometimes repeats an acknowledged write too, as if its reply had been lost.
static void write_hastily(struct actor *a) {
  struct write w = draw_write(a);
  const char *command = TEXT(a, "%s,'writeConcern':{'w':1}", w.command);
  for (int attempts = w.retryable ? rng_between(&a->rng, 1, 4) : 1; attempts > 0; attempts--) {
    int interruptions = fates_interruptions(), code = reply_code(call(a, "write with w: 1", command));
    for (int i = 0; !code && i < w.n; i++) fates_acknowledged(w.first + i, w.number);
    if (!code && (attempts == 1 || rng_chance(&a->rng, 75))) return follow_acknowledged(a, &w, interruptions);
    if (code == ERR_DuplicateKey) return;
    wait_ms(RETRY_MS);
  }
}

// The log shows the effects of these writes, so their replies need no check.
static void write_unchecked(struct actor *a) {
  int slot = rng_between(&a->rng, LASTING_SLOTS, RISKED_DOCUMENTS - 1), id = FIRST_RISKED_ID + any_slot(a);
  int number = ++last_write, unique = rng_between(&a->rng, 1, UNIQUE_KEYS);
  const char *push = push_of(a, number);
  const char *takes_key = is_sharded(a) ? push : TEXT(a, "{'$push':{'h':%d},'$set':{'u':%d}}", number, unique);
  const char *const commands[] = {
      TEXT(a, "'delete':'c','deletes':[{'q':{%s},'limit':1}]", key_of(a, slot)),
      TEXT(a, "'delete':'c','deletes':[{'q':{'k':{'$gte':%d}},'limit':0}]", FIRST_RISKED_ID + slot),
      TEXT(a, "'update':'c','updates':[{'q':{'k':{'$gte':%d,'$lt':%d}},'u':%s,'multi':true}]", id, id + 5, push),
      TEXT(a, "'update':'c','updates':[{'q':{%s},'u':%s}],%s", filter_of(a, any_slot(a)), takes_key,
           session_next(a, &a->session)),
      // The second statement fails, so the verdict depends on whether the first one has committed.
      TEXT(a, "'update':'c','updates':[{'q':{%s},'u':%s},{'q':{%s},'u':{'$set':{'_id':-1}}}]", key_of(a, slot), push,
           key_of(a, slot))};
  const char *command = rng_chance(&a->rng, 40) ? commands[3] : ONE_OF(a, commands);
  bool is_default = scenario.arbiter && !is_sharded(a) && rng_chance(&a->rng, 50); // An arbiter lowers the default.
  (void)call(a, "other write with w: 1",
             TEXT(a, "%s,%s'maxTimeMS':1000", command, is_default ? "" : "'writeConcern':{'w':1},"));
}

// Changes nothing, so only the wait for the write concern separates its reply from the pending writes.
static void write_nothing(struct actor *a) {
  int slot = any_slot(a);
  int64_t since = virtual_now();
  bson_t value;
  const char *command = TEXT(a, "'findAndModify':'c','query':{%s},'update':{'$setOnInsert':{'unused':1}},%s",
                             filter_of(a, slot), safe_concern(a));
  const bson_t *reply = call(a, "safe write without a change", command);
  if (reply_code(reply)) return;
  if (doc_doc(reply, "value", &value))
    fates_check_committed(&value, since, command);
  else
    fates_check_existence(slot, false, since, command);
}

static void write_in_transaction(struct actor *a) {
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  int number = ++last_write, first = any_slot(a), slots[] = {first, (first + RISKED_DOCUMENTS / 2) % RISKED_DOCUMENTS};
  for (int i = 0; i < 2; i++) {
    bson_t value;
    if (fates_has_pending(slots[i])) situations_note(SITUATION_PENDING_TRANSACTION);
    const char *command =
        TEXT(a, "'findAndModify':'c','query':{%s},'update':%s,'upsert':true,%s,%s%s", key_of(a, slots[i]),
             push_of(a, number), time_limit(a), fields, i ? "" : ",'startTransaction':true");
    const bson_t *reply = call(a, "statement beside w: 1", command);
    if (reply_code(reply)) return (void)actor_call(a, "admin", TEXT(a, "'abortTransaction':1,%s", fields));
    if (doc_doc(reply, "value", &value)) fates_check_committed(&value, 0, command);
  }
  const char *commit = TEXT(a, "'commitTransaction':1,%s,'writeConcern':{'w':'majority'},%s", fields, time_limit(a));
  if (reply_code(actor_call(a, "admin", commit))) return;
  // The participants of a two-phase commit may apply the decision after the reply.
  for (int i = 0; i < 2; i++) fates_promised(slots[i], number, !is_sharded(a));
}

static void take_turn(struct actor *a) {
  int choice = rng_below(&a->rng, a->id < HASTY_CLIENTS ? 60 : 120);
  if (choice < 34) {
    write_hastily(a);
  } else if (choice < 49) {
    write_unchecked(a);
  } else if (choice < 52) {
    read_events(a);
  } else if (choice < 65) {
    read_at_any_level(a);
  } else if (choice < 85) {
    struct write w = draw_write(a);
    send_safely(a, &w, safe_concern(a));
  } else if (choice < 105) {
    write_nothing(a);
  } else {
    write_in_transaction(a);
  }
}

static void *run_client(void *actor) {
  struct actor *a = actor;
  for (; !stopping; rounds_pause(0)) {
    take_turn(a);
    arena_reset(a->arena);
  }
  return NULL;
}

// The shard may own the chunk already, and the request then succeeds at once.
static void move_chunk(struct actor *a) {
  int overlays = tallies_of_run(TALLY_OVERLAYS), shard = rng_between(&a->rng, 1, a->run->fleet.plan.shards);
  const char *command =
      TEXT(a, "'moveChunk':'" RISKED_DB ".c','find':{%s},'to':'sh%d','maxTimeMS':3000", key_of(a, any_slot(a)), shard);
  bool ok = !reply_code(actor_call(a, "admin", command));
  report_count(&a->run->report, "move beside w: 1", ok ? OUTCOME_OK : OUTCOME_FAILED);
  if (overlays != tallies_of_run(TALLY_OVERLAYS)) situations_note(SITUATION_PENDING_MIGRATION);
  if (!ok) actor_switch_router(a);
}

static void change_index(struct actor *a) {
  static const char *const commands[] = {"'createIndexes':'c','indexes':[{'key':{'k':-1,'h':1},'name':'changing'}]",
                                         "'dropIndexes':'c','index':'changing'"};
  (void)call(a, "index beside w: 1", TEXT(a, "%s,%s", ONE_OF(a, commands), time_limit(a)));
}

// A waiting DDL command keeps the writes from being published, so most turns have none.
static void *run_administrator(void *actor) {
  struct actor *a = actor;
  for (; !stopping; rounds_pause(0)) {
    if (rng_chance(&a->rng, 10))
      change_index(a);
    else if (is_sharded(a))
      move_chunk(a);
    else
      wait_ms(POLL_MS);
    arena_reset(a->arena);
  }
  return NULL;
}

// --- start and end ---

// Repeats the command for a minute, because the cluster may still be adding its shards or electing a primary.
static void insist(struct actor *a, const char *db, const char *command) {
  for (int64_t end = now_ms() + HEAL_MS; reply_code(actor_call(a, db, command)); wait_ms(POLL_MS)) {
    if (now_ms() > end) run_fail("%s still fails after a minute without faults", command);
    actor_switch_router(a);
  }
}

static void create_collection(struct actor *a) {
  const char *field = rng_chance(&a->rng, 50) ? "_id" : "k";
  if (is_sharded(a)) insist(a, "admin", TEXT(a, "'shardCollection':'" RISKED_DB ".c','key':{'%s':1}", field));
  insist(a, RISKED_DB, "'createIndexes':'c','indexes':[{'key':{'k':1},'name':'k_1'},{'key':{'h':1},'name':'h_1'}]");
  if (!is_sharded(a))
    insist(a, RISKED_DB, "'createIndexes':'c','indexes':[{'key':{'u':1},'name':'u_1','unique':true,'sparse':true}]");
  for (int i = 1; is_sharded(a) && i < CHUNKS; i++) {
    int slot = i * RISKED_DOCUMENTS / CHUNKS;
    (void)actor_call(a, "admin",
                     TEXT(a, "'split':'" RISKED_DB ".c','middle':{'%s':%d}", field, FIRST_RISKED_ID + slot));
  }
}

static void start(struct actor *a, void *(*routine)(void *)) {
  if (pthread_create(&a->thread, NULL, routine, a)) abort();
}

void rollback_clients_start(struct run *run) {
  actor_init(&administrator, run, "risk admin", 0);
  create_collection(&administrator);
  for (int i = 0; i < CLIENTS; i++) {
    actor_init(&clients[i], run, "risker", i);
    clients[i].timeout_ms = rng_chance(&clients[i].rng, 50) ? (int)draw_magnitude(&clients[i].rng, 500, 4000) : 0;
    start(&clients[i], run_client);
  }
  start(&administrator, run_administrator);
}

void rollback_clients_finish(void) {
  struct actor *a = &administrator;
  stopping = true;
  if (!fleet_heal(&a->run->fleet, HEAL_MS)) return;
  pace_turn();
  for (int i = 0; i < CLIENTS; i++) (void)pthread_join(clients[i].thread, NULL);
  (void)pthread_join(a->thread, NULL);
  // This write waits for prepared transactions, and its commit decides the fate of all earlier entries.
  for (int slot = 0; slot < RISKED_DOCUMENTS; slot++)
    insist(a, RISKED_DB,
           TEXT(a, "'update':'c','updates':[{'q':{%s},'u':%s,'upsert':true}],%s,'writeConcern':{'w':'majority'}",
                key_of(a, slot), push_of(a, ++last_write), session_next(a, &a->session)));
  int64_t end = now_ms() + HEAL_MS;
  while (!read_committed(a, "'find':'c','readConcern':{'level':'linearizable'}", virtual_now())) {
    if (now_ms() > end) run_fail(RISKED_DB ".c cannot be read at the end");
    actor_switch_router(a);
    wait_ms(POLL_MS);
  }
  fates_check_losses();
}

// Returns -1 if the member does not reply.
static int64_t pending_entries(const struct member_daemon *d) {
  mongoc_client_t *c = fleet_direct_client(d, HEAL_MS);
  bson_t reply;
  bool ok = command(c, "admin", &reply, "{'replSetGetStatus':1}");
  int64_t n = ok ? reply_i64(&reply, "rollbacks.pendingEntries") : -1;
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return n;
}

void rollbacks_check_members(struct run *run) {
  int64_t end = now_ms() + HEAL_MS;
  for (const struct member_daemon *d = run->fleet.daemons; d < run->fleet.daemons + run->fleet.n; d++) {
    if (d->set < 1 || d->state != STATE_UP) continue;
    for (int64_t n; (n = pending_entries(d)) != 0; wait_ms(POLL_MS))
      if (now_ms() > end) run_fail("%s still has %lld pending entries at the end", d->process.name, (long long)n);
    fates_check_files(machine_of(d));
  }
}

static void work(struct run *run, void *unused, int seconds) {
  rounds_disturb(run, run->seed, seconds, 0);
}

int rollbacks_main(int argc, char **argv) {
  const char *arguments = "--oplogSize 1 --setParameter orphanCleanupDelaySecs=0";
  return rounds_run(&(struct rounds){.size = sizeof(struct run), .work = work, .plan.shard_arguments = arguments});
}
