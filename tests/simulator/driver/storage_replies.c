// Checks that a reply is final (rule F1 in common/node/final_reply.h), and that a transaction does not commit without
// a failed statement (rule T8). See storage.h.
//
// In each round, a command gets a time limit that often expires. The client then reverses the command's effect with a
// second request. After a pause, the data must show the effect of that request.
#include <string.h>

#include "tests/simulator/driver/driver.h"
#include "tests/simulator/driver/storage.h"
#include "tests/simulator/rules/situations.h"

#define REPLIES_DB "replies"

enum { ROUND_PAUSE_MS = 1200, LONGEST_LIMIT_MS = 60 };

struct round {
  struct actor *actor;
  int number;             // the field `round` of its documents
  int dropped_number;     // names the collection that the rounds drop
  const char *collection; // has the round's documents
  const char *first;      // the command with the limit
  size_t expected;        // the number of documents at the end
};

// Returns true if the rule covers the reply. It does not cover a router's request that the network still holds.
static bool is_final(struct actor *a, const bson_t *reply) {
  int code = reply_code(reply);
  bool is_early = code == ERR_WriteConcernFailed || code == ERR_MaxTimeMSExpired || code == ERR_Interrupted;
  return !code || (is_early && !strstr(doc_text(a->arena, reply), "Error communicating with"));
}

// Sends the first command. Returns true if its reply is final.
static bool send_first(struct round *r, const char *db, const char *command, enum noted_situation if_early) {
  struct actor *a = r->actor;
  r->first = rng_chance(&a->rng, 25)
                 ? TEXT(a, "%s,'writeConcern':{'w':'majority','wtimeout':1}", command)
                 : TEXT(a, "%s,'maxTimeMS':%d", command, (int)draw_magnitude(&a->rng, 1, LONGEST_LIMIT_MS));
  int overtaken = overtaken_messages;
  bool had_delay = links_have_delay();
  const bson_t *reply = actor_call(a, db, r->first);
  // A router reports only one shard's error, so its reply need not show that a slow link still holds another request.
  bool may_be_held = reply_code(reply) && fleet_is_sharded(&a->run->fleet) && (had_delay || links_have_delay());
  bool final = is_final(a, reply) && overtaken == overtaken_messages && !may_be_held;
  if (final && reply_code(reply)) situations_note(if_early);
  if (!final || (fleet_is_sharded(&a->run->fleet) && rng_chance(&a->rng, 50))) actor_switch_router(a);
  return final;
}

static const char *insert_command(const struct round *r) {
  return TEXT(r->actor, "'insert':'%s','documents':[{'_id':%d,'round':%d},{'_id':%d,'round':%d}],'ordered':false",
              r->collection, r->number, r->number, -r->number, r->number);
}

static bool delete_documents(struct round *r) {
  r->expected = 0;
  const char *command = TEXT(r->actor, "'delete':'c','deletes':[{'q':{'round':%d},'limit':0}]", r->number);
  return actor_call_until_known(r->actor, REPLIES_DB, command, 0) != NULL;
}

// Each kind of round returns true if r->expected must hold.

static bool delete_after_insert(struct round *r) {
  return send_first(r, REPLIES_DB, insert_command(r), SITUATION_EARLY_WRITE) && delete_documents(r);
}

static bool delete_after_commit(struct round *r) {
  struct actor *a = r->actor;
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  if (reply_code(actor_call(a, REPLIES_DB, TEXT(a, "%s,%s,'startTransaction':true", insert_command(r), fields))))
    return false;
  return send_first(r, "admin", TEXT(a, "'commitTransaction':1,%s", fields), SITUATION_EARLY_COMMIT) &&
         delete_documents(r);
}

// Commits although a statement may have failed. Without a router, a stall makes that statement wait for its admission.
static bool commit_after_error(struct round *r) {
  struct actor *a = r->actor;
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  if (reply_code(actor_call(a, REPLIES_DB, TEXT(a, "%s,%s,'startTransaction':true", insert_command(r), fields))))
    return false;
  if (!fleet_is_sharded(&a->run->fleet))
    (void)actor_call(a, "admin", TEXT(a, "'_shardletStallWrites':true,'forMs':%d", LONGEST_LIMIT_MS));
  r->first = TEXT(a, "'delete':'c','deletes':[{'q':{'round':%d},'limit':0}],%s,'maxTimeMS':%d", r->number, fields,
                  (int)draw_magnitude(&a->rng, 1, 2 * LONGEST_LIMIT_MS));
  int code = reply_code(actor_call(a, REPLIES_DB, r->first));
  bool committed = !reply_code(actor_call(a, "admin", TEXT(a, "'commitTransaction':1,%s", fields)));
  if (code == ERR_HostUnreachable) return false; // the statement may never have arrived
  if (code) situations_note(SITUATION_COMMIT_AFTER_ERROR);
  if (code && committed)
    report_violation(&a->run->report, "T8: a transaction committed after error %d of %s", code, r->first);
  r->expected = 0;
  return true;
}

static bool insert_after_drop(struct round *r) {
  struct actor *a = r->actor;
  r->collection = TEXT(a, "d%d", r->dropped_number);
  r->expected = 2;
  if (send_first(r, REPLIES_DB, TEXT(a, "'drop':'%s'", r->collection), SITUATION_EARLY_DDL))
    return actor_call_until_known(a, REPLIES_DB, TEXT(a, "%s,%s", insert_command(r), session_next(a, &a->session)), 0);
  r->dropped_number++; // the drop may still arrive
  return false;
}

static void check(const struct round *r) {
  struct actor *a = r->actor;
  struct documents found;
  const char *find =
      TEXT(a, "'find':'%s','filter':{'round':%d},%s", r->collection, r->number, actor_read_concern(a, "majority"));
  int code = actor_read(a, REPLIES_DB, find, &found);
  report_count(&a->run->report, "check of a final reply", code ? OUTCOME_FAILED : OUTCOME_OK);
  if (!code && found.n != r->expected)
    report_violation(&a->run->report,
                     "F1: %s took effect after a later request: round %d has %zu documents instead of %zu", r->first,
                     r->number, found.n, r->expected);
}

void replies_create_collection(struct actor *a) {
  const char *shard = "'shardCollection':'" REPLIES_DB ".c','key':{'_id':'hashed'}";
  bool sharded = fleet_is_sharded(&a->run->fleet);
  if (!actor_call_until_known(a, sharded ? "admin" : REPLIES_DB, sharded ? shard : "'create':'c'", 0))
    report_violation(&a->run->report, REPLIES_DB ".c cannot be created");
}

void *replies_run(void *actor) {
  static bool (*const kinds[])(struct round *) = {delete_after_insert, delete_after_commit, commit_after_error,
                                                  insert_after_drop};
  struct actor *a = actor;
  for (struct round r = {.actor = a, .number = 1}; !atomic_load(&a->run->stop); r.number++) {
    r.collection = "c";
    bool is_known = ONE_OF(a, kinds)(&r);
    wait_ms(rng_below(&a->rng, ROUND_PAUSE_MS));
    if (is_known) check(&r);
    arena_reset(a->arena);
  }
  return NULL;
}
