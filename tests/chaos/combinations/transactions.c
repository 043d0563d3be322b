// Transactions, snapshot reads and duplicate keys.
#include <string.h>

#include "tests/chaos/combinations/operations.h"

enum { MAX_CHANGES = 4, PERCENT_ABORTED = 5, LONGEST_HOLD_MS = 30 };

enum ending { ENDED_COMMITTED, ENDED_ABORTED, ENDED_UNKNOWN };

struct transaction {
  const char *fields;         // lsid, txnNumber and autocommit
  const char *recovery_token; // NULL before the first statement has succeeded
  const char *miscounted;     // a statement that did not find its document
  int code;                   // of the statement that failed
};

static bool run_statement(struct actor *a, struct transaction *t, const struct change *change, bool first) {
  const struct collection *c = change->collection;
  const struct document *now = &c->documents[change->number];
  bool exact = now->key != change->next.key || !now->present;
  const char *filter = (exact ? exact_filter : random_filter)(a, c, change->number);
  const char *command = TEXT(a, "%s,%s", write_command(a, change, filter), t->fields);
  if (first) {
    const char *concern = actor_read_concern(a, rng_chance(&a->rng, 50) ? "snapshot" : "local");
    command = TEXT(a, "%s,'startTransaction':true,%s", command, concern);
  }
  const bson_t *reply = actor_call(a, c->db, command);
  t->code = reply_code(reply);
  if (t->code) return false;
  t->recovery_token = json_at(a, reply, "recoveryToken");
  if (reply_i64(reply, "n") != 1) t->miscounted = command;
  return true;
}

static enum ending commit(struct actor *a, const struct transaction *t) {
  const char *command = TEXT(a, "'commitTransaction':1,'writeConcern':{'w':'majority'},'recoveryToken':%s,%s",
                             t->recovery_token, t->fields);
  const bson_t *reply = actor_call_until_known(a, "admin", command, ERR_NoSuchTransaction);
  if (!reply) return ENDED_UNKNOWN;
  return reply_code(reply) ? ENDED_ABORTED : ENDED_COMMITTED;
}

// Applies the changes in one transaction and updates the model. Returns true if the transaction committed. Sets *code
// to the error of a statement, or to 0.
static bool transact(struct actor *a, const struct change *changes, int n, int hold_ms, int *code) {
  struct transaction t = {.fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session))};
  bool ok = true;
  for (int i = 0; ok && i < n; i++) ok = run_statement(a, &t, &changes[i], i == 0);
  *code = t.code;
  if (!ok || rng_chance(&a->rng, PERCENT_ABORTED)) {
    (void)actor_call(a, "admin", TEXT(a, "'abortTransaction':1,%s", t.fields));
    return false;
  }
  if (hold_ms) wait_ms(hold_ms);
  enum ending ending = commit(a, &t);
  if (ending == ENDED_ABORTED) return false;
  // A deposed primary may show old data to a transaction, but that transaction cannot commit.
  bool miscounted = ending == ENDED_COMMITTED && t.miscounted;
  if (miscounted) violation(a, changes[0].collection, VIOLATION_LOST, "n is not 1 in the reply to %s", t.miscounted);
  return model_settle(changes, n, ending == ENDED_COMMITTED && !miscounted);
}

// Plans an insert, an update, a shard key update or a delete. Returns the number of changes, 0 or 1.
static int plan_any_write(struct actor *a, struct collection *c, struct change *change) {
  int number, choice = rng_below(&a->rng, 4);
  if (c->description.traits & (TRAIT_CAPPED | TRAIT_TIME_SERIES) || !model_pick(a, c, choice != 0, 1, &number))
    return 0;
  *change = choice == 1 ? change_delete(c, number) : change_write(a, c, number);
  if (choice == 2 && collection_has(c, TRAIT_KEY_K)) change->next.key = rng_below(&a->rng, KEY_VALUES);
  return 1;
}

// Transfers an amount between two accounts, and writes other documents of this and of another collection.
enum result run_transaction(struct actor *a, struct collection *c) {
  struct change changes[MAX_CHANGES];
  int from = rng_below(&a->rng, ACCOUNTS), amount = rng_between(&a->rng, 1, 100), code, n = 2;
  changes[0] = change_write(a, c, a->id * NUMBERS_PER_OWNER + from);
  changes[1] = change_write(a, c, a->id * NUMBERS_PER_OWNER + (from + 1) % ACCOUNTS);
  changes[0].next.balance -= amount;
  changes[1].next.balance += amount;
  // A replacement would write the balance of the model, which is wrong for an uncertain account.
  if (changes[0].next.uncertain || changes[1].next.uncertain) n = 0;
  n += plan_any_write(a, c, &changes[n]);
  struct collection *other = &model_of(a)->collections[rng_below(&a->rng, COLLECTIONS)];
  if (other != c) n += plan_any_write(a, other, &changes[n]);
  if (!n) return RESULT_SKIPPED;
  return transact(a, changes, n, 0, &code) ? RESULT_DONE : RESULT_FAILED;
}

// Reads the accounts of all clients at one time. Every transfer must be visible entirely or not at all.
enum result run_snapshot_read(struct actor *a, struct collection *c) {
  struct documents found;
  const char *command = TEXT(a, "'find':'%s','filter':{'role':'account'},'projection':{'balance':1,'v':1},%s", c->name,
                             actor_read_concern(a, "snapshot"));
  if (actor_read(a, c->db, command, &found)) return RESULT_FAILED;
  int64_t total = 0;
  const char *list = "";
  for (size_t i = 0; i < found.n; i++) {
    total += doc_i64(found.list[i], "balance", 0);
    list = actor_join(a, list, doc_text(a->arena, found.list[i]));
  }
  const size_t expected = (size_t)CLIENTS * ACCOUNTS;
  if (found.n != expected) {
    violation(a, c, found.n < expected ? VIOLATION_LOST : VIOLATION_DUPLICATED, "a snapshot has %zu accounts: %s",
              found.n, list);
  } else if (total) {
    violation(a, c, VIOLATION_HALF_TRANSACTION, "the balances in a snapshot sum to %lld: %s", (long long)total, list);
  }
  return RESULT_DONE;
}

// Returns true if the document was inserted. There is one attempt, because an index may be built or dropped between two.
static bool insert_once(struct actor *a, const struct change *change, int *code) {
  *code = reply_code(actor_call(a, change->collection->db, write_command(a, change, NULL)));
  return *code != ERR_DuplicateKey && model_settle(change, 1, !*code);
}

// Inserts a twin, which has the k and u of a fixed document, and deletes it again. A unique index must reject the twin,
// and a twin must make the build of such an index fail (run_unique_build()).
enum result run_duplicate_key(struct actor *a, struct collection *c) {
  int number, code;
  if (!model_pick(a, c, false, 1, &number)) return RESULT_SKIPPED;
  struct change change = change_write(a, c, number);
  change.next.twin_of = FIXED_OWNER * NUMBERS_PER_OWNER + rng_below(&a->rng, FIXED_DOCUMENTS);
  bool in_transaction = !collection_has(c, TRAIT_CAPPED) && rng_chance(&a->rng, 60);
  bool inserted = in_transaction ? transact(a, &change, 1, rng_below(&a->rng, LONGEST_HOLD_MS), &code)
                                 : insert_once(a, &change, &code);
  if (!inserted) return code == ERR_DuplicateKey ? RESULT_DONE : RESULT_FAILED;
  if (collection_has(c, TRAIT_UNIQUE))
    violation(a, c, VIOLATION_UNIQUE, "document %d has the unique key of document %d", number, change.next.twin_of);
  wait_ms(rng_below(&a->rng, LONGEST_HOLD_MS));
  change = change_delete(c, number);
  return write_one(a, &change, exact_filter(a, c, number)) ? RESULT_DONE : RESULT_FAILED;
}
