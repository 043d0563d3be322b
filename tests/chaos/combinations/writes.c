// Writes outside transactions.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "tests/chaos/combinations/operations.h"
#include "tests/chaos/host.h"

enum { BATCH = 6, LONGEST_LEASE_MS = 1500 };

static enum result result_of(struct actor *a, bool known) {
  if (known) report_write_done(&a->run->report);
  return known ? RESULT_DONE : RESULT_FAILED;
}

static const bson_t *call_retryable(struct actor *a, const char *db, const char *command, int expected_code) {
  return actor_call_until_known(a, db, TEXT(a, "%s,%s", command, session_next(a, &a->session)), expected_code);
}

// Returns whether there is a reply and it has the expected count. A different count is a violation.
static bool has_count(struct actor *a, const struct collection *c, const char *command, const bson_t *reply,
                      const char *path, int expected) {
  if (!reply) return false;
  int64_t n = reply_i64(reply, path);
  if (n != expected) {
    violation(a, c, n < expected ? VIOLATION_LOST : VIOLATION_DUPLICATED, "%s is %lld instead of %d in the reply to %s",
              path, (long long)n, expected, command);
  }
  return n == expected;
}

// Plans inserts of absent documents or updates of present ones. Returns how many it planned.
static int plan_writes(struct actor *a, struct collection *c, bool present, int max, struct change *changes) {
  int numbers[BATCH], n = model_pick(a, c, present, max, numbers);
  for (int i = 0; i < n; i++) changes[i] = change_write(a, c, numbers[i]);
  return n;
}

static const char *next_json(struct actor *a, const struct change *change) {
  return document_json(a, change->collection, change->number, &change->next);
}

// --- single documents ---

const char *write_command(struct actor *a, const struct change *change, const char *filter) {
  const struct collection *c = change->collection;
  if (!c->documents[change->number].present)
    return TEXT(a, "'insert':'%s','documents':[%s]", c->name, next_json(a, change));
  if (!change->next.present) return TEXT(a, "'delete':'%s','deletes':[{'q':%s,'limit':1}]", c->name, filter);
  const char *update = rng_chance(&a->rng, 20) ? next_json(a, change) : update_json(a, change);
  return TEXT(a, "'update':'%s','updates':[{'q':%s,'u':%s}]", c->name, filter, update);
}

static bool write_counted(struct actor *a, const char *command, const struct change *changes, int n) {
  const struct collection *c = changes[0].collection;
  return model_settle(changes, n, has_count(a, c, command, call_retryable(a, c->db, command, 0), "n", n));
}

bool write_one(struct actor *a, const struct change *change, const char *filter) {
  return write_counted(a, write_command(a, change, filter), change, 1);
}

enum result run_insert(struct actor *a, struct collection *c) {
  struct change change;
  if (!plan_writes(a, c, false, 1, &change)) return RESULT_SKIPPED;
  if (collection_has(c, TRAIT_TIME_SERIES) || rng_chance(&a->rng, 60)) return result_of(a, write_one(a, &change, NULL));
  const char *upsert = TEXT(a, "'update':'%s','updates':[{'q':%s,'u':%s,'upsert':true}]", c->name,
                            exact_filter(a, c, change.number), next_json(a, &change));
  return result_of(a, write_counted(a, upsert, &change, 1));
}

enum result run_update(struct actor *a, struct collection *c) {
  struct change change;
  if (!plan_writes(a, c, true, 1, &change)) return RESULT_SKIPPED;
  return result_of(a, write_one(a, &change, random_filter(a, c, change.number)));
}

enum result run_delete(struct actor *a, struct collection *c) {
  int number;
  if (!model_pick(a, c, true, 1, &number)) return RESULT_SKIPPED;
  struct change change = change_delete(c, number);
  return result_of(a, write_one(a, &change, random_filter(a, c, number)));
}

enum result run_key_update(struct actor *a, struct collection *c) {
  struct change change;
  if (!plan_writes(a, c, true, 1, &change)) return RESULT_SKIPPED;
  change.next.key = rng_below(&a->rng, KEY_VALUES);
  return result_of(a, write_one(a, &change, exact_filter(a, c, change.number)));
}

// Returns a findAndModify command with its session fields. It sometimes changes the shard key.
static const char *plan_find_and_modify(struct actor *a, struct change *change, struct session *session) {
  const struct collection *c = change->collection;
  bool moves = collection_has(c, TRAIT_KEY_K) && rng_chance(&a->rng, 40);
  if (moves) change->next.key = rng_below(&a->rng, KEY_VALUES);
  return TEXT(a, "'findAndModify':'%s','query':%s,'update':%s,'new':true,%s", c->name,
              (moves ? exact_filter : random_filter)(a, c, change->number), update_json(a, change),
              session_next(a, session));
}

// Returns the reply, or NULL if the outcome is unknown or wrong.
static const bson_t *find_and_modify(struct actor *a, const struct change *change, const char *command) {
  const struct collection *c = change->collection;
  const bson_t *reply = actor_call_until_known(a, c->db, command, 0);
  bson_t value = BSON_INITIALIZER;
  bool known = has_count(a, c, command, reply, "lastErrorObject.n", 1);
  if (known) (void)doc_doc(reply, "value", &value);
  known = known && model_check_document(a, c, change->number, &change->next, &value, command);
  return model_settle(change, 1, known) ? reply : NULL;
}

enum result run_find_and_modify(struct actor *a, struct collection *c) {
  struct change change;
  if (!plan_writes(a, c, true, 1, &change)) return RESULT_SKIPPED;
  return result_of(a, find_and_modify(a, &change, plan_find_and_modify(a, &change, &a->session)));
}

// --- retries of acknowledged writes ---

// The reply must be the same, and the document must not change, whatever has migrated since the first attempt.
static enum result repeat(struct actor *a, struct collection *c, struct retry *retry) {
  const bson_t *reply = actor_call_until_known(a, c->db, retry->command, 0);
  const char *result = reply ? json_at(a, reply, "value") : NULL;
  if (reply && (!result || strcmp(result, retry->result) != 0)) {
    violation(a, c, VIOLATION_REPLY, "the retry of %s returned %s instead of %s", retry->command,
              result ? result : "no value", retry->result);
  }
  free(retry->command);
  free(retry->result);
  retry->command = retry->result = NULL;
  return reply ? RESULT_DONE : RESULT_FAILED;
}

enum result run_retry(struct actor *a, struct collection *c) {
  struct retry *retry = &((struct client *)a)->retries[c - model_of(a)->collections];
  enum result result = retry->command ? repeat(a, c, retry) : RESULT_SKIPPED;
  struct change change;
  if (!plan_writes(a, c, true, 1, &change)) return result;
  if (!retry->session.id) retry->session.id = rng_next(&a->rng);
  const char *command = plan_find_and_modify(a, &change, &retry->session);
  const bson_t *reply = find_and_modify(a, &change, command);
  if (!reply) return result;
  retry->command = strdup(command);
  retry->result = strdup(json_at(a, reply, "value"));
  return result;
}

// --- batches ---

enum result run_ordered_insert(struct actor *a, struct collection *c) {
  struct change changes[BATCH];
  int n = plan_writes(a, c, false, BATCH, changes);
  if (n < 2) return RESULT_SKIPPED;
  const char *list = "";
  for (int i = 0; i < n; i++) {
    changes[i].next.order = ++((struct client *)a)->last_order;
    list = actor_join(a, list, next_json(a, &changes[i]));
  }
  return result_of(a, write_counted(a, TEXT(a, "'insert':'%s','documents':[%s]", c->name, list), changes, n));
}

// One statement may fail, and the statements after it must then have no effect.
enum result run_ordered_update(struct actor *a, struct collection *c) {
  struct change changes[BATCH];
  int n = plan_writes(a, c, true, BATCH, changes);
  if (n < 2) return RESULT_SKIPPED;
  int failing = rng_chance(&a->rng, 50) ? rng_below(&a->rng, n) : n;
  const char *list = "";
  for (int i = 0; i < n; i++) {
    const char *update = i == failing ? "{'$inc':{'role':1}}" : update_json(a, &changes[i]);
    list = actor_join(a, list, TEXT(a, "{'q':%s,'u':%s}", random_filter(a, c, changes[i].number), update));
  }
  const char *command = TEXT(a, "'update':'%s','updates':[%s]", c->name, list);
  const bson_t *reply = call_retryable(a, c->db, command, ERR_TypeMismatch);
  bool known = has_count(a, c, command, reply, "n", failing) &&
               has_count(a, c, command, reply, "writeErrors.0.index", failing < n ? failing : -1);
  return result_of(a, model_settle(changes, known ? failing : n, known));
}

enum result run_bulk_write(struct actor *a, struct collection *c) {
  struct change changes[3];
  if (!plan_writes(a, c, false, 1, changes) || plan_writes(a, c, true, 2, changes + 1) < 2) return RESULT_SKIPPED;
  changes[2] = change_delete(c, changes[2].number);
  const char *command =
      TEXT(a,
           "'bulkWrite':1,'nsInfo':[{'ns':'%s'}],'ordered':%s,'ops':[{'insert':0,'document':%s},"
           "{'update':0,'filter':%s,'updateMods':%s},{'delete':0,'filter':%s}]",
           c->ns, rng_chance(&a->rng, 50) ? "true" : "false", next_json(a, &changes[0]),
           random_filter(a, c, changes[1].number), update_json(a, &changes[1]), random_filter(a, c, changes[2].number));
  const bson_t *reply = call_retryable(a, "admin", command, 0);
  bool known = reply && reply_i64(reply, "nErrors") == 0 && has_count(a, c, command, reply, "nInserted", 1) &&
               has_count(a, c, command, reply, "nMatched", 1) && has_count(a, c, command, reply, "nDeleted", 1);
  return result_of(a, model_settle(changes, 3, known));
}

// --- writes that cannot be retried ---

static const char *filter_of_all(struct actor *a, const struct change *changes, int n) {
  const char *list = "";
  for (int i = 0; i < n; i++) list = actor_join(a, list, random_filter(a, changes[i].collection, changes[i].number));
  return TEXT(a, "{'$or':[%s]}", list);
}

static enum result write_many(struct actor *a, const char *command, const struct change *changes, int n) {
  const struct collection *c = changes[0].collection;
  const bson_t *reply = actor_call(a, c->db, command);
  return result_of(a, model_settle(changes, n, !reply_code(reply) && has_count(a, c, command, reply, "n", n)));
}

// Adds a multiple of PAYLOAD_VALUES to the version, so that one update keeps every document's payload valid.
enum result run_update_many(struct actor *a, struct collection *c) {
  struct change changes[BATCH];
  int n = plan_writes(a, c, true, BATCH, changes);
  if (!n) return RESULT_SKIPPED;
  for (int i = 0; i < n; i++) changes[i].next.version += PAYLOAD_VALUES - 1;
  const char *command =
      TEXT(a, "'update':'%s','updates':[{'q':%s,'u':{'$inc':{'v':%d},'$set':{'order':0}},'multi':true}]", c->name,
           filter_of_all(a, changes, n), PAYLOAD_VALUES);
  return write_many(a, command, changes, n);
}

enum result run_delete_many(struct actor *a, struct collection *c) {
  struct change changes[BATCH];
  int numbers[BATCH], n = model_pick(a, c, true, BATCH, numbers);
  if (!n) return RESULT_SKIPPED;
  for (int i = 0; i < n; i++) changes[i] = change_delete(c, numbers[i]);
  return write_many(a, TEXT(a, "'delete':'%s','deletes':[{'q':%s,'limit':0}]", c->name, filter_of_all(a, changes, n)),
                    changes, n);
}

enum result run_merge(struct actor *a, struct collection *c) {
  struct change changes[BATCH];
  int n = plan_writes(a, c, true, BATCH - 1, changes);
  n += plan_writes(a, c, false, 1, changes + n);
  if (!n) return RESULT_SKIPPED;
  const char *list = "";
  for (int i = 0; i < n; i++) list = actor_join(a, list, next_json(a, &changes[i]));
  const char *command = TEXT(a,
                             "'aggregate':1,'cursor':{},'pipeline':[{'$documents':{'$literal':[%s]}},"
                             "{'$merge':{'into':'%s','whenMatched':'%s'}}]",
                             list, c->name, rng_chance(&a->rng, 50) ? "replace" : "merge");
  return result_of(a, model_settle(changes, n, !reply_code(actor_call(a, c->db, command))));
}

// --- validators and TTL indexes ---

enum result run_invalid_write(struct actor *a, struct collection *c) {
  struct change change;
  if (!plan_writes(a, c, rng_chance(&a->rng, 50), 1, &change)) return RESULT_SKIPPED;
  change.next.version = -1;
  const char *command = TEXT(a, "'update':'%s','updates':[{'q':%s,'u':%s,'upsert':true}]", c->name,
                             exact_filter(a, c, change.number), next_json(a, &change));
  const bson_t *reply = call_retryable(a, c->db, command, ERR_DocumentValidationFailure);
  if (!reply) return RESULT_FAILED;
  if (reply_code(reply)) return RESULT_DONE;
  violation(a, c, VIOLATION_CATALOG, "the validator accepted %s", command);
  return result_of(a, model_settle(&change, 1, false));
}

static void renew(struct actor *a, struct collection *c, int number) {
  struct change change = change_write(a, c, number);
  const char *command = write_command(a, &change, exact_filter(a, c, number));
  const bson_t *reply = call_retryable(a, c->db, command, 0);
  bool expired = reply && reply_i64(reply, "n") == 0 && c->documents[number].expires_ms <= host_latest_wall_ms();
  if (expired) change = change_delete(c, number);
  (void)model_settle(&change, 1, expired || has_count(a, c, command, reply, "n", 1));
}

void renew_expiring(struct actor *a, struct collection *c) {
  for (int i = 0; i < SLOTS; i++) {
    const struct document *d = &c->documents[c->slots[a->id][i]];
    if (d->expires_ms && !d->uncertain) renew(a, c, c->slots[a->id][i]);
  }
}

enum result run_expire(struct actor *a, struct collection *c) {
  struct change change;
  renew_expiring(a, c);
  if (!plan_writes(a, c, true, 1, &change)) return RESULT_SKIPPED;
  change.next.expires_ms = clock_wall_ms() + rng_below(&a->rng, LONGEST_LEASE_MS);
  return result_of(a, write_one(a, &change, exact_filter(a, c, change.number)));
}
