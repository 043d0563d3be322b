// See operations.h.
#include "tests/chaos/combinations/operations.h"

#include <string.h>

enum {
  // The second router is used rarely, so that many operations find its routing table out of date.
  PERCENT_SECOND_ROUTER = 10,
  ERROR_PAUSE_MS = 30,
};

struct operation_kind {
  const char *name;
  enum role role;
  int weight;
  operation_fn *run;
  unsigned requires, forbids; // traits
};

static const struct operation_kind kinds[] = {
    {"change stream", ROLE_WATCHER, .forbids = TRAIT_TIME_SERIES}, // first; stream.c runs it
    {"insert", ROLE_CLIENT, 8, run_insert},
    {"update", ROLE_CLIENT, 14, run_update, 0, TRAIT_TIME_SERIES},
    {"findAndModify", ROLE_CLIENT, 6, run_find_and_modify, 0, TRAIT_TIME_SERIES},
    {"delete", ROLE_CLIENT, 12, run_delete},
    {"shard key update", ROLE_CLIENT, 8, run_key_update, TRAIT_KEY_K, TRAIT_TIME_SERIES},
    {"retry", ROLE_CLIENT, 6, run_retry, 0, TRAIT_TIME_SERIES},
    {"ordered insert", ROLE_CLIENT, 4, run_ordered_insert},
    {"ordered update", ROLE_CLIENT, 3, run_ordered_update, 0, TRAIT_TIME_SERIES},
    {"bulkWrite", ROLE_CLIENT, 3, run_bulk_write, 0, TRAIT_TIME_SERIES},
    {"updateMany", ROLE_CLIENT, 3, run_update_many, 0, TRAIT_TIME_SERIES},
    {"deleteMany", ROLE_CLIENT, 3, run_delete_many},
    {"$merge", ROLE_CLIENT, 3, run_merge, 0, TRAIT_TIME_SERIES},
    {"$out", ROLE_CLIENT, 1, run_out},
    {"invalid write", ROLE_CLIENT, 3, run_invalid_write, TRAIT_VALIDATOR},
    {"expiry", ROLE_CLIENT, 8, run_expire, TRAIT_TTL},
    {"duplicate key", ROLE_CLIENT, 3, run_duplicate_key, 0, TRAIT_TIME_SERIES},
    {"transaction", ROLE_CLIENT, 16, run_transaction, 0, TRAIT_CAPPED | TRAIT_TIME_SERIES},
    {"snapshot read", ROLE_CLIENT, 5, run_snapshot_read, 0, TRAIT_CAPPED},
    {"old snapshot", ROLE_CLIENT, 15, run_old_snapshot, 0, TRAIT_CAPPED},
    {"point read", ROLE_CLIENT, 30, run_point_read},
    {"scan", ROLE_CLIENT, 5, run_scan},
    {"index read", ROLE_CLIENT, 20, run_index_read},
    {"migration", ROLE_PLACER, 6, run_migration, TRAIT_SHARDED},
    {"movePrimary", ROLE_PLACER, 1, run_move_primary},
    {"moveCollection", ROLE_PLACER, 3, run_move_collection, 0, TRAIT_SHARDED},
    {"resharding", ROLE_PLACER, 2, run_reshard, TRAIT_SHARDED},
    {"index build", ROLE_INDEXER, 1, run_index_build},
    {"unique build", ROLE_INDEXER, 2, run_unique_build, 0, TRAIT_KEY_ID | TRAIT_UNIQUE | TRAIT_TIME_SERIES},
};
enum { KINDS = sizeof kinds / sizeof *kinds, STREAM_KIND = 0 };

// The counts of all rounds of this process.
static atomic_llong completed[KINDS], pairs[MAX_PROPERTIES][KINDS];

static void cover(const struct collection *c, int kind) {
  (void)atomic_fetch_add(&completed[kind], 1);
  for (int p = 0; p < n_properties; p++)
    if (description_has(&c->description, p)) (void)atomic_fetch_add(&pairs[p][kind], 1);
}

void coverage_add_event(const struct collection *c) {
  cover(c, STREAM_KIND);
}

static int weight_for(const struct operation_kind *k, enum role role, const struct collection *c) {
  return k->role == role && collection_has(c, k->requires) && !(c->description.traits & k->forbids) ? k->weight : 0;
}

static int choose_kind(struct rng *rng, enum role role, const struct collection *c) {
  int total = 0, kind = 0;
  for (int i = 0; i < KINDS; i++) total += weight_for(&kinds[i], role, c);
  for (int left = rng_below(rng, total); (left -= weight_for(&kinds[kind], role, c)) >= 0;) kind++;
  return kind;
}

void operations_turn(struct actor *a, enum role role) {
  struct collection *c = &model_of(a)->collections[rng_below(&a->rng, COLLECTIONS)];
  int kind = choose_kind(&a->rng, role, c);
  a->router = rng_chance(&a->rng, PERCENT_SECOND_ROUTER);
  if (a->router && atomic_exchange(&c->moved, false)) report_count(&a->run->report, "fault stale router", OUTCOME_OK);
  enum result result = kinds[kind].run(a, c);
  arena_reset(a->arena);
  if (result == RESULT_SKIPPED) return;
  report_count(&a->run->report, kinds[kind].name, result == RESULT_DONE ? OUTCOME_OK : OUTCOME_FAILED);
  if (result == RESULT_FAILED) return wait_ms(ERROR_PAUSE_MS);
  cover(c, kind);
  if (role == ROLE_PLACER && !a->router) atomic_store(&c->moved, true);
}

// --- the coverage table ---

static bool is_possible(const struct property *p, const struct operation_kind *k) {
  return !(p->adds & k->forbids) && !(p->excludes & k->requires);
}

static char label_of(int kind) {
  return (char)(kind < 'z' - 'a' + 1 ? 'a' + kind : 'A' + kind - ('z' - 'a' + 1));
}

// Returns the number of decimal digits in the count, or a sign for an uncovered or impossible pair.
static char cell_of(int property, int kind) {
  if (!is_possible(&properties[property], &kinds[kind])) return '-';
  char digits = '0';
  for (long long n = atomic_load(&pairs[property][kind]); n; n /= 10) digits++;
  return (char)(digits == '0' ? '!' : digits);
}

int coverage_print(void) {
  int possible = 0, missing = 0;
  long long operations = 0;
  (void)printf("Pairs of property and operation. A digit is the length of the count (2 means 10 to 99), ! marks a pair "
               "that was not covered, and - marks an impossible pair.\n%22s",
               "");
  for (int k = 0; k < KINDS; k++) (void)printf(" %c", label_of(k));
  for (int p = 0; p < n_properties; p++) {
    (void)printf("\n  %-20s", properties[p].name);
    for (int k = 0; k < KINDS; k++) {
      char cell = cell_of(p, k);
      possible += cell != '-';
      missing += cell == '!';
      (void)printf(" %c", cell);
    }
  }
  for (int k = 0; k < KINDS; k++) {
    long long n = atomic_load(&completed[k]);
    if (k != STREAM_KIND) operations += n;
    (void)printf("%s  %c %-16s %7lld", k % 4 ? "" : "\n", label_of(k), kinds[k].name, n);
  }
  (void)printf("\n%d of %d pairs covered, %lld operations completed, %lld change stream events checked\n",
               possible - missing, possible, operations, (long long)atomic_load(&completed[STREAM_KIND]));
  return missing;
}
