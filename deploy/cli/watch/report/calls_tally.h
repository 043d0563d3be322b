// Adds up the calls of a run, so that any span of it can be measured afterwards. No function yields.
//
// Calls share a cell if they have the same application and outcome, and if they begin and end in the same intervals of 100 ms.
// The cells take at most 13 MB. If a run needs more, the intervals of its quick successes are doubled, and those of the other
// calls only if that is not enough. Silences keep their resolution, which costs each application 36 KB an hour.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_TALLY_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_TALLY_H

#include "deploy/cli/watch/report/calls_join.h"

enum { TICK_MS = 100, SERIES_POINTS = 1024, DURATION_BINS = 24 };

struct call_cell {
  struct cell_key {
    uint32_t first_tick, last_tick;
    int32_t code;
    uint8_t application;
    enum call_outcome outcome;
    bool in_doubt;
    uint8_t trouble; // see below
  } key;
  uint32_t calls, joined; // `joined` counts a reply with several change events once
  // The longest of these calls:
  uint32_t longest_ms, attempts;
  int64_t start_ms;
  uint64_t example;
};

enum { TROUBLE_SLOW = 1, TROUBLE_RETRIED = 2 };

struct tally_point {
  uint32_t completed, failed;
  int64_t longest_us;
  uint32_t bins[DURATION_BINS]; // bin i has the durations below DURATION_BIN_US << i
};

enum { DURATION_BIN_US = 128 };

struct tally_application {
  const char *name;
  uint8_t *completions; // for each tick, a bit for each kind of call that was completed in it
  size_t capacity;
  int64_t first_ticks[CALL_KINDS]; // in which the first call of a kind began, or -1
  uint32_t last_start_tick;
  struct tally_point *points; // SERIES_POINTS of them; NULL until it has a call
};

struct call_tally {
  struct arena *arena;
  int64_t start_ms, start_us; // the wall time of tick 0, and its time on the clock of the calls
  int64_t end_ms;             // call_tally_finish() sets it and `active`
  struct call_span active;
  struct tally_application applications[CALLS_MAX_APPLICATIONS + 1];
  size_t n_applications;
  struct call_cell *cells;
  struct call_gap *gaps;
  size_t n_cells, n_gaps;
  uint32_t point_ticks; // the step of all time series
  // internal:
  size_t cells_capacity, gaps_capacity;
  uint32_t grains[2];           // the intervals of the quick successes and of the other calls, in ticks
  uint32_t *recent;             // the positions of recent cells, by the hash of their key
  struct joined_call *lost;     // the calls that were lost with a daemon, and whose retry has not been seen
  struct call_span *unobserved; // see call_tally_unobserved()
  size_t n_lost, lost_capacity, n_unobserved, unobserved_capacity;
};

struct call_tally *call_tally_new(struct arena *a, int64_t start_ms, int64_t start_us); // It is freed with the arena.
// Returns the number of an application for its attempts. `name` is NULL if the daemon has had too many.
uint8_t call_tally_application(struct call_tally *t, const char *name);
call_receiver call_tally_add; // Its context is the tally.
// Notes that evidence is missing. The text is copied.
void call_tally_gap(struct call_tally *t, int64_t start_us, int64_t end_us, const char *text);
// Does the same with a sentence that begins with an application's name.
void call_tally_gap_of(struct call_tally *t, uint8_t application, int64_t start_us, int64_t end_us,
                       const char *predicate);
// Notes that a daemon may have served calls in this time without reporting them, so that a retry can be missing.
void call_tally_unobserved(struct call_tally *t, int64_t start_us, int64_t end_us);
// Ends the run, after its last call and gap. `active` is described at calls_stop().
void call_tally_finish(struct call_tally *t, int64_t end_ms, struct call_span active);
void tally_point_add(struct tally_point *to, const struct tally_point *from);

#endif
