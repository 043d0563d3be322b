// What this folder remembers about an open transaction: the key values that it has written, and the collections that a
// rule must shard or spread after its commit.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "mongos/tools/testing/internal.h"
#include "mongos/transactions/transaction.h"

enum { LIFETIME_MS = 60 * 1000, SWEEP_FROM = 1000, MAX_NAMESPACES = 256, SHOWN_NAMESPACES = 8 };

struct observed_transaction {
  struct arena *arena;
  int64_t number, last_used_ms;
  int64_t write_commands, sharded_writes;
  uint64_t key_value; // a hash of the first key value that it wrote; 0 if there is none yet
  bool crosses;       // it wrote different key values
  bool unknown_key;   // it wrote a document without naming its key value
  bool rule_created;  // a rule has created a collection on its behalf
  struct names written, created, grown;
  const char *comment;
  struct origin origin; // of the first write with another key value, or else of the last write
};

void observed_transaction_free(void *transaction) {
  struct observed_transaction *x = transaction;
  if (x != NULL) arena_free(x->arena);
}

static struct observed_transaction *transaction_of(const struct request *r) {
  if (!r->autocommit_given) return NULL;
  struct observed_transaction *x = map_get(testing_of(r)->transactions, r->lsid, sizeof r->lsid);
  return x != NULL && x->number == r->txn_number ? x : NULL;
}

static bool forget_if_expired(void *ctx, const void *key, size_t len, void *value) {
  const struct observed_transaction *x = value;
  if (clock_mono_ms() > x->last_used_ms + LIFETIME_MS) observed_transaction_free(map_remove(ctx, key, len));
  return true;
}

bool transactions_are_open(struct testing *t) {
  map_each(t->transactions, forget_if_expired, t->transactions);
  return map_count(t->transactions) > 0;
}

void transaction_note_statement(const struct request *r) {
  struct testing *t = testing_of(r);
  struct observed_transaction *x = transaction_of(r);
  if (x == NULL && r->starts_transaction) {
    if (map_count(t->transactions) % SWEEP_FROM == SWEEP_FROM - 1) (void)transactions_are_open(t);
    struct arena *a = arena_new();
    x = arena_alloc(a, sizeof *x);
    *x = (struct observed_transaction){.arena = a, .number = r->txn_number};
    observed_transaction_free(map_put(t->transactions, r->lsid, sizeof r->lsid, x));
  }
  if (x == NULL) return;
  x->last_used_ms = clock_mono_ms();
  x->write_commands += command_is(r->command, TRAIT_WRITES_DOCUMENTS);
}

static bool contains(const struct names *names, const char *ns) {
  for (size_t i = 0; i < names->n; i++) {
    if (strcmp(names->list[i], ns) == 0) return true;
  }
  return false;
}

static void add(struct arena *a, struct names *names, const char *ns) {
  if (names->n == MAX_NAMESPACES || contains(names, ns)) return;
  ARENA_PUSH(a, names->list, names->n, names->capacity, arena_strdup(a, ns));
}

// --- key values ---

// Returns a hash of the key value that a write names, or 0 if it names none. The values are taken before any hashing of
// the key, so that one customer has the same value in a hashed and in a ranged collection.
static uint64_t key_value_of(const struct statement *s, const struct shard_key *key) {
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 0; i < key->n; i++) {
    bson_value_t v;
    if (s->method != METHOD_INSERT) {
      if (!filter_equality(s->filter, key->paths[i], &v)) return 0;
    } else if (!path_get(s->filter, key->paths[i], &v)) {
      v = value_null();
    }
    key_append(&encoded, &v, false);
  }
  return hash_bytes(0, encoded.data, encoded.len) | 1;
}

static struct finding describe_crossing(struct arena *a, const struct observed_transaction *x, const char *ns) {
  bson_t *shape = arena_bson(a);
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; i < x->written.n && i < SHOWN_NAMESPACES; i++) bson_array_add_str(&list, x->written.list[i]);
  if (!contains(&x->written, ns)) bson_array_add_str(&list, ns);
  BSON_APPEND_ARRAY(shape, "writes", list.bson);
  return (struct finding){
      .kind = FINDING_CROSS_SHARD_TRANSACTION,
      .ns = x->written.n > 0 ? x->written.list[0] : ns,
      .command = "commitTransaction",
      .method = "transaction",
      .shape = shape,
      .explanation = "The transaction writes documents with different shard key values, so it may need a two-phase "
                     "commit, which is slower and holds locks longer.",
      .remedy = "Give the documents that change together the same shard key value. If the cost is acceptable, add the "
                "comment \"shardlet:allow\" to the writes."};
}

void transaction_note_write(const struct request *r, const struct statement *s, const struct shard_key *key,
                            int64_t n) {
  struct observed_transaction *x = transaction_of(r);
  if (x == NULL || n == 0 || request_is_exempt(r)) return;
  uint64_t value = key_value_of(s, key);
  add(x->arena, &x->written, s->ns);
  x->sharded_writes++;
  const char *comment = r->comment != NULL ? doc_str(r->comment, "comment", NULL) : NULL;
  if (x->comment == NULL && comment != NULL) x->comment = arena_strndup(x->arena, comment, label_length(comment));
  if (!x->crosses) x->origin = origin_of(r);
  if (value == 0) {
    x->unknown_key = true;
    x->crosses |= n > 1;
  } else if (x->key_value == 0) {
    x->key_value = value;
  } else {
    x->crosses |= value != x->key_value;
  }
}

// A batch is checked before it runs, so the first key value of the transaction is noted here as well.
bool transaction_enforce(const struct request *r, const struct statement *s, const struct shard_key *key,
                         struct error *err) {
  struct observed_transaction *x = transaction_of(r);
  if (x == NULL || !is_rejected(testing_of(r), FINDING_CROSS_SHARD_TRANSACTION)) return true;
  uint64_t value = key_value_of(s, key);
  if (value == 0 || x->key_value == 0 || x->key_value == value) {
    if (value != 0) transaction_note_write(r, s, key, 1);
    return true;
  }
  struct finding f = describe_crossing(r->op->arena, x, s->ns);
  return finding_enforce(r, &f, err);
}

// --- the end ---

void transaction_defer(const struct request *r, const char *ns, bool created) {
  struct observed_transaction *x = transaction_of(r);
  if (x != NULL) add(x->arena, created ? &x->created : &x->grown, ns);
}

void transaction_note_creation(const struct request *r) {
  struct observed_transaction *x = transaction_of(r);
  if (x != NULL) x->rule_created = true;
}

bool testing_created_for_transaction(const struct request *r) {
  const struct observed_transaction *x = transaction_of(r);
  return x != NULL && x->rule_created;
}

bool transaction_creates(const struct request *r, const char *ns) {
  const struct observed_transaction *x = transaction_of(r);
  return x != NULL && contains(&x->created, ns);
}

// Records `cross-shard-transaction` if a committed transaction wrote different key values, wherever their chunks are.
// If a write did not name its key value, the shards that wrote tell whether the values differed.
static void note_crossing(const struct request *r, const struct observed_transaction *x) {
  struct testing *t = testing_of(r);
  bool crosses = x->crosses || (x->unknown_key && r->transaction != NULL && transaction_writers(r->transaction) > 1);
  // A baseline must also hold for the runs in which the documents are on other shards.
  if (t->tracker->settings.survey != SURVEY_OFF)
    crosses |= x->unknown_key && (x->write_commands > 1 || x->sharded_writes > 1);
  if (!crosses || !t->tracker->settings.record || request_is_exempt(r)) return;
  struct finding description = describe_crossing(r->op->arena, x, x->written.list[0]);
  struct finding *f = records_finding(t->tracker->records, &description);
  finding_count_from(t->tracker, &x->origin, f);
  if (f == NULL) return;
  records_add_name(t->tracker->records, &f->app_names, app_name_of(r));
  records_add_name(t->tracker->records, &f->labels, x->comment);
}

void transaction_note_end(struct request *r, const struct error *err,
                          void (*resume)(struct request *r, const char *ns, bool created)) {
  struct observed_transaction *x = transaction_of(r);
  bool commits = is_command(r, "commitTransaction");
  if (x == NULL || (commits && err != NULL && err->code != ERR_NoSuchTransaction)) return; // the commit may be retried
  map_remove(testing_of(r)->transactions, r->lsid, sizeof r->lsid);
  if (commits && err == NULL) {
    note_crossing(r, x);
    for (size_t i = 0; i < x->created.n; i++) resume(r, x->created.list[i], true);
    for (size_t i = 0; i < x->grown.n; i++) resume(r, x->grown.list[i], false);
  }
  observed_transaction_free(x);
}
