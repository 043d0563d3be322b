// See situations.h.
#include "tests/simulator/rules/situations.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum {
  COMPLETE_ROLLBACK_RUNS = 100, // this many runs with the parameter rollbacks must reach its situations
  TALLIED_RUNS = 8,             // this many aimed runs must lose an acknowledged write
};

// Each situation must occur in about a tenth of the runs, so that a hundred seeds do not miss it by chance.
static const struct {
  const char *name, *text;
} situations[] = {
    [SITUATION_WTIMEOUT] = {"A wtimeout expires before a majority has the write"},
    [SITUATION_EARLY_WRITE] = {"A request follows the early reply to a write"},
    [SITUATION_EARLY_COMMIT] = {"A request follows the early reply to a commit"},
    [SITUATION_EARLY_DDL] = {"A request follows the early reply to a drop"},
    [SITUATION_COMMIT_AFTER_ERROR] = {"A client commits after a statement has failed"},
    [SITUATION_LAST_SECONDARY] = {"A secondary without a primary serves a checked read"},
    [SITUATION_LAST_PRIMARY] = {"A former primary without a successor serves a checked read"},
    [SITUATION_REALISTIC_RECOVERY] = {"A cluster with realisticFailures recovers from a failover"},
    [SITUATION_READ_AT_POINT] = {"A majority read stops before the last applied entry"},
    [SITUATION_DELAY] = {"A member gets a delay"},
    [SITUATION_PENDING_READ] = {"rollbacks: A client reads a pending write"},
    [SITUATION_PENDING_COMMITTED] = {"rollbacks: Pending writes commit", "The pending writes have committed"},
    [SITUATION_PENDING_RETRY] = {"rollbacks: A client retries a pending write with a stronger write concern"},
    [SITUATION_PENDING_TRANSACTION] = {"rollbacks: A transaction uses a document that has a pending write"},
    [SITUATION_PENDING_MIGRATION] = {"rollbacks: A primary starts to show pending writes during a migration"},
    [SITUATION_ROLLBACK_AT_RESTART] = {"rollbacks: A member rolls back writes that preceded its restart"},
    [SITUATION_ROLLBACK_WITH_ARBITER] = {"rollbacks: A set with an arbiter loses an acknowledged write"},
    [SITUATION_ROLLBACK_OF_FIVE] = {"rollbacks: A set of five members loses an acknowledged write"},
    [SITUATION_ROLLBACK_OF_SHARD] = {"rollbacks: A shard loses an acknowledged write"},
    {"A shard rejects a stale shard version", "placement version mismatch"},
    {"A shard rejects a request for another generation", "timestamp mismatch detected"},
    {"The placement changes after a write's version check", "changed while the statement waited"},
    {"A donor aborts a migration", "\"decision\":\"aborted\""},
    {"A donor must look up the outcome of its commit", "The outcome of a migration was read"},
    {"A new primary recovers an undecided migration", "Recovering an undecided migration"},
    {"A donor gives up delivering its decision", "decision could not be delivered yet"},
    {"A new primary resumes an adopted range", "A range that an earlier primary received"},
    {"A recipient waits for its orphans", "Migration paused because the requested range overlaps"},
    {"A resharding is abandoned", "An attempt to change a shard key failed"},
    {"A resharding commits", "The shard key has changed"},
    {"A database moves", "Changed the primary shard"},
    {"A participant fails to prepare", "could not prepare it"},
    {"A prepared participant queries the decision", "after querying its coordinator"},
    {"A daemon gives up waiting for a primary", "Could not find host matching read preference"},
};
enum { SITUATIONS = sizeof situations / sizeof *situations };

static atomic_int *runs; // for each situation
static bool seen[SITUATIONS];
static atomic_int *totals; // for each tally
static int own_tallies[TALLIES];

void situations_start(void) {
  runs = mmap(NULL, (SITUATIONS + TALLIES) * sizeof *runs, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (runs == MAP_FAILED) abort();
  totals = runs + SITUATIONS;
}

static void count(int i) {
  if (!seen[i]) runs[i]++;
  seen[i] = true;
}

void situations_scan(const char *text, size_t length) {
  for (int i = 0; i < SITUATIONS; i++)
    if (!seen[i] && situations[i].text && memmem(text, length, situations[i].text, strlen(situations[i].text)))
      count(i);
}

void situations_note(enum noted_situation s) {
  count((int)s);
}

bool situations_report(void) {
  bool complete = true;
  (void)printf("runs  situation\n");
  for (int i = 0; i < SITUATIONS; i++) {
    bool needs_rollbacks = i >= SITUATION_PENDING_READ && i <= SITUATION_ROLLBACK_OF_SHARD;
    (void)printf("%4d  %s\n", runs[i], situations[i].name);
    complete &= runs[i] > 0 || (needs_rollbacks && totals[TALLY_RUNS] < COMPLETE_ROLLBACK_RUNS);
  }
  return complete;
}

void tallies_add(enum tally_kind kind) {
  totals[kind]++;
  own_tallies[kind]++;
}

int tallies_of_run(enum tally_kind kind) {
  return own_tallies[kind];
}

bool tallies_report(void) {
  if (!totals[TALLY_RUNS]) return true;
  (void)printf("%d runs with rollbacks: %d overlays, %d rollbacks, %d acknowledged writes lost\n", totals[TALLY_RUNS],
               totals[TALLY_OVERLAYS], totals[TALLY_ROLLBACKS], totals[TALLY_LOST_WRITES]);
  if (totals[TALLY_OVERLAYS] && totals[TALLY_ROLLBACKS] && totals[TALLY_LOST_WRITES]) return true;
  if (totals[TALLY_AIMED_RUNS] < TALLIED_RUNS) return true;
  (void)printf("VIOLATION: the runs no longer reach the overlay and its rollback\n");
  return false;
}
