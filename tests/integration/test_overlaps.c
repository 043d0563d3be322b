// Every pair of operations that shardd/ddl/README.md lists, begun at the same moment on the same collection, with a
// client that writes into it beside them. Afterwards every document is where it has to be: by scan, by each index, by
// count. Files are merged all the time. What ends or replaces a whole shard (restart, failover, drain, adding it again)
// has all the others beside it at once, each in a database of its own.
//
// OVERLAPS_ROUNDS=n repeats all pairs n times, with random pauses before the second one.
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/support/harness.h"

enum {
  FILLED = 60,    // documents that are there before
  WRITES = 20000, // of one round at most
};

static struct cluster cluster;
static mongoc_client_t *router, *config;
static atomic_int rounds;  // so far: each has a database of its own
static int64_t most_pause; // ms before the second operation begins

// --- a round ---

struct write {
  int64_t begun, ended; // ms; ended 0: its outcome is not known
};

struct round {
  mongoc_client_t *c; // of who prepares and checks it
  char db[24];
  char coll[8]; // what both are about: "s" is sharded by k, "u" is not
  struct write writes[WRITES];
  int n_writes;
  atomic_bool stops;
  pthread_mutex_t lock;                 // of what follows
  int64_t drop_begun[8], drop_ended[8]; // what was written before the end may be gone
  int n_drops;
  bool renames;   // then a drop may have missed what was there before
  bool disturbed; // a shard goes: writes may fail
  char error[600];
};

static pthread_mutex_t result_lock = PTHREAD_MUTEX_INITIALIZER;
static char result[800]; // what the first round that failed says

static void complain(struct round *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void complain(struct round *r, const char *fmt, ...) {
  va_list ap;
  va_start(ap, fmt);
  (void)pthread_mutex_lock(&r->lock);
  if (!*r->error) (void)vsnprintf(r->error, sizeof r->error, fmt, ap);
  (void)pthread_mutex_unlock(&r->lock);
  va_end(ap);
}

static int64_t code_of(const bson_t *reply) {
  int64_t code = reply_i64(reply, "code");
  return code < 0 ? reply_i64(reply, "writeErrors.0.code") : code;
}

// What another operation may have made impossible: it is over then.
static bool is_refusal(int64_t code) {
  static const int codes[] = {
      20,     // IllegalOperation: a collection that is not sharded is not split
      23,     // AlreadyInitialized: sharded by another key
      26,     // NamespaceNotFound
      48,     // NamespaceExists
      72,     // InvalidOptions: the shard key has no index yet; another one shards it
      118,    // NamespaceNotSharded
      2,      // BadValue: a chunk with these bounds
      96,     // OperationFailed: the same
      70,     // ShardNotFound: it is being drained
      276,    // IndexBuildAborted: by a drop
      656450, // a chunk is named by the shard key of before
      73,     // InvalidNamespace: what is sharded again stays tracked
  };
  for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
    if (codes[i] == code) return true;
  return false;
}

// What passes: another operation works there now, a shard has no primary.
static bool is_in_the_way(int64_t code) {
  static const int codes[] = {6,   7,   11,  46,    50,    63,    89,    91,    112, 117,
                              133, 189, 262, 11600, 11601, 11602, 13388, 10107, -1};
  for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
    if (codes[i] == code) return true;
  return false;
}

// StaleConfig passes for other commands. To mergeChunks it is also the last word, as in MongoDB: a chunk of the range
// has moved away, or the bounds are not those of chunks any more.
static bool is_foreign_range(const char *text, int64_t code) {
  return code == 13388 && strstr(text, "'mergeChunks'") != NULL;
}

static bool run(struct round *r, mongoc_client_t *c, const char *db, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
static bool run(struct round *r, mongoc_client_t *c, const char *db, const char *fmt, ...) {
  char text[400];
  va_list ap;
  va_start(ap, fmt);
  (void)vsnprintf(text, sizeof text, fmt, ap);
  va_end(ap);
  for (int64_t end = now_ms() + WAIT_LIMIT_MS;; wait_ms(5)) {
    bson_t reply;
    bool ok = command(c, db, &reply, "%s", text);
    int64_t code = ok ? 0 : code_of(&reply);
    bool refused = is_refusal(code) || is_foreign_range(text, code);
    bool again = !ok && !refused && is_in_the_way(code) && now_ms() < end;
    if (!ok && !again && !refused) {
      char *said = bson_as_relaxed_extended_json(&reply, NULL);
      complain(r, "%s: %s", text, said);
      bson_free(said);
    }
    bson_destroy(&reply);
    if (!again) return ok;
  }
}

// --- the operations ---

static void move(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'moveChunk':'%s.s','find':{'k':0},'to':'sh2'}", r->db);
}

static void split(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'split':'%s.s','middle':{'k':{'$numberLong':'10'}}}", r->db);
}

static void merge(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'mergeChunks':'%s.s','bounds':[{'k':{'$minKey':1}},{'k':40}]}", r->db);
}

// The range comes back to a shard that has just left it: what is left there is deleted.
static void delete_range(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'moveChunk':'%s.s','find':{'k':50},'to':'sh1'}", r->db);
  (void)run(r, c, "admin", "{'moveChunk':'%s.s','find':{'k':50},'to':'sh2'}", r->db);
}

static void note_drop(struct round *r, int64_t begun) {
  (void)pthread_mutex_lock(&r->lock);
  r->drop_begun[r->n_drops] = begun;
  r->drop_ended[r->n_drops++] = now_ms();
  (void)pthread_mutex_unlock(&r->lock);
}

static void drop(struct round *r, mongoc_client_t *c) {
  int64_t begun = now_ms();
  (void)run(r, c, r->db, "{'drop':'%s'}", r->coll);
  note_drop(r, begun);
}

static void create_again(struct round *r, mongoc_client_t *c) {
  drop(r, c);
  if (*r->coll == 's') (void)run(r, c, "admin", "{'shardCollection':'%s.s','key':{'k':'hashed'}}", r->db);
  if (*r->coll == 'u') (void)run(r, c, r->db, "{'create':'u'}");
}

static void drop_database(struct round *r, mongoc_client_t *c) {
  int64_t begun = now_ms();
  (void)run(r, c, r->db, "{'dropDatabase':1}");
  note_drop(r, begun);
}

static void rename_it(struct round *r, mongoc_client_t *c) {
  r->renames = true;
  (void)run(r, c, "admin", "{'renameCollection':'%s.%s','to':'%s.r%d'}", r->db, r->coll, r->db, rand() % 1000000);
}

static void move_primary(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'movePrimary':'%s','to':'sh2'}", r->db);
}

static void move_collection(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'moveCollection':'%s.u','toShard':'sh2'}", r->db);
}

static void shard_collection(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'shardCollection':'%s.u','key':{'k':1}}", r->db);
}

static void build_index(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, r->db, "{'createIndexes':'%s','indexes':[{'key':{'g':1,'k':1},'name':'g_1_k_1'}]}", r->coll);
}

// By the same key, which the others name.
static void reshard(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin",
            "{'reshardCollection':'%s.s','key':{'k':1},'forceRedistribution':true,'shardDistribution':["
            "{'shard':'sh2','min':{'k':{'$minKey':1}},'max':{'k':30}},{'shard':'sh1','min':{'k':30},'max':{'k':{'$"
            "maxKey':1}}}]}",
            r->db);
}

static void unshard(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, "admin", "{'unshardCollection':'%s.s','toShard':'sh1'}", r->db);
  (void)run(r, c, "admin", "{'untrackUnshardedCollection':'%s.s'}", r->db);
}

static void refine(struct round *r, mongoc_client_t *c) {
  (void)run(r, c, r->db, "{'createIndexes':'s','indexes':[{'key':{'k':1,'g':1},'name':'k_1_g_1'}]}");
  (void)run(r, c, "admin", "{'refineCollectionShardKey':'%s.s','key':{'k':1,'g':1}}", r->db);
}

struct operation {
  const char *name;
  void (*run)(struct round *r, mongoc_client_t *c);
  char on; // 's': a sharded collection, 'u': one that is not, 0: either
};

static const struct operation operations[] = {
    {"move", move, 's'},
    {"split", split, 's'},
    {"merge", merge, 's'},
    {"range deletion", delete_range, 's'},
    {"drop", drop, 0},
    {"re-create", create_again, 0},
    {"dropDatabase", drop_database, 0},
    {"rename", rename_it, 0},
    {"movePrimary", move_primary, 'u'},
    {"moveCollection", move_collection, 'u'},
    {"shardCollection", shard_collection, 'u'},
    {"index build", build_index, 0},
    {"reshard", reshard, 's'},
    {"unshard", unshard, 's'},
    {"refine", refine, 's'},
};
enum { N_OPERATIONS = sizeof operations / sizeof *operations };

// --- who works in a round ---

struct worker {
  pthread_t thread;
  struct round *round;
  const struct operation *operation;
  int64_t pause;
};

static void *operate(void *arg) {
  struct worker *w = arg;
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  wait_ms((int)w->pause);
  w->operation->run(w->round, c);
  mongoc_client_destroy(c);
  return NULL;
}

static void *write_all_the_time(void *arg) {
  struct round *r = arg;
  mongoc_client_t *c = client_of(&cluster.routers[1]);
  while (!atomic_load(&r->stops) && r->n_writes < WRITES) {
    struct write *w = &r->writes[r->n_writes];
    int id = r->n_writes++;
    bson_t reply;
    w->begun = now_ms();
    bool ok = command(c, r->db, &reply, "{'insert':'%s','documents':[{'_id':%d,'k':%d,'g':%d}]}", r->coll, id, id % 97,
                      id % 7) &&
              reply_i64(&reply, "n") == 1;
    if (ok) w->ended = now_ms();
    if (!ok && !r->disturbed) {
      char *said = bson_as_relaxed_extended_json(&reply, NULL);
      complain(r, "an insert: %s", said);
      bson_free(said);
    }
    bson_destroy(&reply);
  }
  mongoc_client_destroy(c);
  return NULL;
}

static struct round *round_new(char on) {
  struct round *r = calloc(1, sizeof *r);
  (void)pthread_mutex_init(&r->lock, NULL);
  r->c = client_of(&cluster.routers[1]);
  (void)snprintf(r->db, sizeof r->db, "o%d", rounds++);
  (void)snprintf(r->coll, sizeof r->coll, "%c", on);
  must(r->c, "admin", "{'enableSharding':'%s','primaryShard':'sh1'}", r->db);
  must(r->c, r->db, "{'createIndexes':'u','indexes':[{'key':{'k':1},'name':'k_1'}]}");
  must(r->c, "admin", "{'shardCollection':'%s.s','key':{'k':1}}", r->db);
  must(r->c, "admin", "{'split':'%s.s','middle':{'k':20}}", r->db);
  must(r->c, "admin", "{'split':'%s.s','middle':{'k':40}}", r->db);
  assert_true(run(r, r->c, "admin", "{'moveChunk':'%s.s','find':{'k':40},'to':'sh2'}", r->db));
  bson_t command = BSON_INITIALIZER, list, doc, reply;
  bson_error_t why;
  BSON_APPEND_UTF8(&command, "insert", r->coll);
  BSON_APPEND_ARRAY_BEGIN(&command, "documents", &list);
  for (; r->n_writes < FILLED; r->n_writes++) {
    char key[16];
    (void)snprintf(key, sizeof key, "%d", r->n_writes);
    BSON_APPEND_DOCUMENT_BEGIN(&list, key, &doc);
    BSON_APPEND_INT32(&doc, "_id", r->n_writes);
    BSON_APPEND_INT32(&doc, "k", r->n_writes);
    BSON_APPEND_INT32(&doc, "g", r->n_writes % 7);
    bson_append_document_end(&list, &doc);
    r->writes[r->n_writes] = (struct write){1, 1};
  }
  bson_append_array_end(&command, &list);
  if (!mongoc_client_command_simple(r->c, r->db, &command, NULL, &reply, &why)) fail_msg("%s", why.message);
  assert_int_equal(reply_i64(&reply, "n"), FILLED);
  bson_destroy(&reply);
  bson_destroy(&command);
  return r;
}

// --- what has to be there ---

static int64_t scan(struct round *r, const char *coll, const char *index, int *seen) {
  mongoc_collection_t *c = mongoc_client_get_collection(r->c, r->db, coll);
  bson_t filter = BSON_INITIALIZER, opts = BSON_INITIALIZER;
  const bson_t *doc;
  bson_error_t why;
  int64_t n = 0;
  if (index) BSON_APPEND_UTF8(&opts, "hint", index);
  mongoc_cursor_t *cursor = mongoc_collection_find_with_opts(c, &filter, &opts, NULL);
  for (; mongoc_cursor_next(cursor, &doc); n++)
    if (seen) seen[reply_i64(doc, "_id")]++;
  if (mongoc_cursor_error(cursor, &why)) complain(r, "a scan of %s by %s: %s", coll, index ? index : "-", why.message);
  mongoc_cursor_destroy(cursor);
  bson_destroy(&opts);
  mongoc_collection_destroy(c);
  return n;
}

// Returns the count without a filter once it is at most `documents`. It includes orphans until the range deleter removes them.
static int64_t count_after_cleanup(struct round *r, const char *coll, int64_t documents) {
  for (int64_t end = now_ms() + WAIT_LIMIT_MS;; wait_ms(20)) {
    bson_t reply;
    must_answer(r->c, r->db, &reply, "{'count':'%s'}", coll);
    int64_t n = reply_i64(&reply, "n");
    bson_destroy(&reply);
    if (n <= documents || now_ms() > end) return n;
  }
}

static void check_collection(struct round *r, const char *coll, int *seen) {
  int64_t n = scan(r, coll, NULL, seen), counted = count_documents(r->c, r->db, coll, "{}");
  if (counted != n) complain(r, "%s has %lld documents, counted %lld", coll, (long long)n, (long long)counted);
  counted = count_after_cleanup(r, coll, n);
  if (counted != n) complain(r, "%s has %lld documents, its count says %lld", coll, (long long)n, (long long)counted);
  bson_t reply;
  must_answer(r->c, r->db, &reply, "{'listIndexes':'%s'}", coll);
  for (int i = 0; i < 8; i++) {
    char path[40];
    bson_iter_t it, name;
    (void)snprintf(path, sizeof path, "cursor.firstBatch.%d.name", i);
    if (!bson_iter_init(&it, &reply) || !bson_iter_find_descendant(&it, path, &name)) break;
    int64_t by = scan(r, coll, bson_iter_utf8(&name, NULL), NULL);
    if (by != n)
      complain(r, "%s has %lld documents, %lld by %s", coll, (long long)n, (long long)by, bson_iter_utf8(&name, NULL));
  }
  bson_destroy(&reply);
}

// 1: it must be there, 0: it must not, -1: either.
static int expected(const struct round *r, const struct write *w) {
  int there = w->ended ? 1 : -1;
  for (int i = 0; i < r->n_drops; i++) {
    if (w->ended && w->ended < r->drop_begun[i] && !r->renames) return 0;
    if (w->begun <= r->drop_ended[i]) there = -1;
  }
  return there;
}

// Everything that is in the database, by whatever name it goes now.
static void check(struct round *r, const char *what) {
  int *seen = calloc(WRITES, sizeof *seen), missing = 0, left = 0, doubled = 0;
  bson_t reply;
  must_answer(r->c, r->db, &reply, "{'listCollections':1,'nameOnly':true}");
  for (int i = 0;; i++) {
    char path[40];
    bson_iter_t it, name;
    (void)snprintf(path, sizeof path, "cursor.firstBatch.%d.name", i);
    if (!bson_iter_init(&it, &reply) || !bson_iter_find_descendant(&it, path, &name)) break;
    check_collection(r, bson_iter_utf8(&name, NULL), seen);
  }
  bson_destroy(&reply);
  for (int i = 0; i < r->n_writes; i++) {
    int want = expected(r, &r->writes[i]);
    doubled += seen[i] > 1;
    missing += want == 1 && !seen[i];
    left += want == 0 && seen[i];
  }
  if (missing || left || doubled)
    complain(r, "of %d documents %d are missing, %d doubled, %d were dropped and are there", r->n_writes, missing,
             doubled, left);
  free(seen);
  (void)pthread_mutex_lock(&result_lock);
  if (*r->error && !*result) (void)snprintf(result, sizeof result, "%s (%s.%s): %s", what, r->db, r->coll, r->error);
  (void)pthread_mutex_unlock(&result_lock);
  must(r->c, r->db, "{'dropDatabase':1}");
  mongoc_client_destroy(r->c);
  (void)pthread_mutex_destroy(&r->lock);
  free(r);
}

// --- pairs ---

static void overlap(const struct operation *x, const struct operation *y) {
  char what[80], on = x->on ? x->on : y->on ? y->on : rand() % 2 ? 's' : 'u';
  struct round *r = round_new(on);
  struct worker one = {.round = r, .operation = x},
                two = {.round = r, .operation = y, .pause = most_pause ? rand() % most_pause : 0};
  pthread_t writer;
  (void)snprintf(what, sizeof what, "%s and %s", x->name, y->name);
  assert_int_equal(pthread_create(&writer, NULL, write_all_the_time, r), 0);
  assert_int_equal(pthread_create(&one.thread, NULL, operate, &one), 0);
  assert_int_equal(pthread_create(&two.thread, NULL, operate, &two), 0);
  (void)pthread_join(one.thread, NULL);
  (void)pthread_join(two.thread, NULL);
  atomic_store(&r->stops, true);
  (void)pthread_join(writer, NULL);
  check(r, what);
}

static atomic_int next_pair;

static void *take_pairs(void *ignored) {
  for (int n; (n = atomic_fetch_add(&next_pair, 1)) < N_OPERATIONS * N_OPERATIONS;)
    if (n / N_OPERATIONS <= n % N_OPERATIONS) overlap(&operations[n / N_OPERATIONS], &operations[n % N_OPERATIONS]);
  return NULL;
}

// Each failure is told once, by the test that met it.
static void assert_no_complaint(void) {
  char said[sizeof result];
  memcpy(said, result, sizeof said);
  *result = 0;
  if (*said) fail_msg("%s", said);
}

static void all_pairs(void) {
  enum { AT_ONCE = 4 };
  pthread_t threads[AT_ONCE];
  atomic_store(&next_pair, 0);
  for (int i = 0; i < AT_ONCE; i++) assert_int_equal(pthread_create(&threads[i], NULL, take_pairs, NULL), 0);
  for (int i = 0; i < AT_ONCE; i++) (void)pthread_join(threads[i], NULL);
  assert_no_complaint();
}

static void pairs(void **state) {
  all_pairs();
  const char *repeats = getenv("OVERLAPS_ROUNDS");
  most_pause = 40;
  for (int i = repeats ? atoi(repeats) : 0; i > 0; i--) all_pairs();
}

// --- beside what happens to a whole shard ---

static void restart(void) {
  assert_int_equal(process_end(&cluster.shards[0], SIGTERM), 0);
  process_start(&cluster.shards[0]);
}

static void crash(void) {
  (void)process_end(&cluster.shards[1], SIGKILL);
  process_start(&cluster.shards[1]);
}

// The process goes on, and has to forget what it knew as primary.
static void step_down(void) {
  mongoc_client_t *c = client_of(&cluster.shards[0]);
  bson_t reply;
  (void)command(c, "admin", &reply, "{'replSetStepDown':1,'force':true}");
  bson_destroy(&reply);
  mongoc_client_destroy(c);
}

static void drain(void) {
  WAIT_WHILE(true) {
    bson_t reply;
    bson_iter_t it;
    must_answer(router, "admin", &reply, "{'removeShard':'sh3'}");
    bool done = bson_iter_init_find(&it, &reply, "state") && !strcmp(bson_iter_utf8(&it, NULL), "completed");
    bson_destroy(&reply);
    if (done) return;
  }
}

static void add_again(void) {
  must(router, "admin", "{'addShard':'sh3/127.0.0.1:%d'}", cluster.shards[2].port);
}

struct neighbour {
  pthread_t thread;
  const struct operation *operation;
  const char *event;
  bool on_third; // something of it is on sh3
  pthread_barrier_t *ready, *over;
};

static void *beside(void *arg) {
  struct neighbour *n = arg;
  char what[80];
  pthread_t writer;
  struct round *r = round_new(n->operation->on ? n->operation->on : rand() % 2 ? 's' : 'u');
  r->disturbed = true;
  if (n->on_third) (void)run(r, r->c, "admin", "{'moveChunk':'%s.s','find':{'k':20},'to':'sh3'}", r->db);
  struct worker w = {.round = r, .operation = n->operation};
  (void)pthread_barrier_wait(n->ready);
  assert_int_equal(pthread_create(&writer, NULL, write_all_the_time, r), 0);
  (void)operate(&w);
  (void)pthread_barrier_wait(n->over);
  atomic_store(&r->stops, true);
  (void)pthread_join(writer, NULL);
  (void)snprintf(what, sizeof what, "%s and %s", n->event, n->operation->name);
  check(r, what);
  return NULL;
}

static void beside_all(const char *name, void (*event)(void)) {
  struct neighbour n[N_OPERATIONS];
  pthread_barrier_t ready, over;
  (void)pthread_barrier_init(&ready, NULL, N_OPERATIONS + 1);
  (void)pthread_barrier_init(&over, NULL, N_OPERATIONS + 1);
  for (int i = 0; i < N_OPERATIONS; i++) {
    n[i] = (struct neighbour){
        .operation = &operations[i], .event = name, .on_third = event == drain, .ready = &ready, .over = &over};
    assert_int_equal(pthread_create(&n[i].thread, NULL, beside, &n[i]), 0);
  }
  (void)pthread_barrier_wait(&ready);
  event();
  (void)pthread_barrier_wait(&over);
  for (int i = 0; i < N_OPERATIONS; i++) (void)pthread_join(n[i].thread, NULL);
  (void)pthread_barrier_destroy(&ready);
  (void)pthread_barrier_destroy(&over);
  assert_no_complaint();
}

static void beside_a_restart(void **state) {
  beside_all("restart", restart);
  beside_all("crash", crash);
}

static void beside_a_failover(void **state) {
  beside_all("failover", step_down);
}

static void beside_a_drain(void **state) {
  must(config, "admin", "{'setParameter':1,'balancerRoundIntervalMs':100}");
  must(config, "admin", "{'setParameter':1,'balancerMigrationsThrottlingMs':0}");
  must(router, "admin", "{'balancerStart':1}");
  beside_all("drain", drain);
  beside_all("add again", add_again);
  must(router, "admin", "{'balancerStop':1}");
}

static int start(void **state) {
  srand((unsigned)test_seed());
  cluster_start(&cluster, 3, 2,
                "--setParameter orphanCleanupDelaySecs=0 --setParameter rangeFileMergeIntervalSecs=1 --setParameter "
                "enableTestCommands=true");
  router = client_of(&cluster.routers[1]);
  config = client_of(&cluster.config);
  must(router, "admin", "{'balancerStop':1}");
  return 0;
}

static int stop(void **state) {
  mongoc_client_destroy(router);
  mongoc_client_destroy(config);
  cluster_stop(&cluster);
  return 0;
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(pairs),
      cmocka_unit_test(beside_a_restart),
      cmocka_unit_test(beside_a_failover),
      cmocka_unit_test(beside_a_drain),
  };
  return cmocka_run_group_tests_name("integration/overlaps", tests, start, stop);
}
