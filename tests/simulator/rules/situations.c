// See situations.h.
#include "tests/simulator/rules/situations.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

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

void situations_start(void) {
  runs = mmap(NULL, SITUATIONS * sizeof *runs, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (runs == MAP_FAILED) abort();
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
    (void)printf("%4d  %s\n", runs[i], situations[i].name);
    complete &= runs[i] > 0;
  }
  return complete;
}
