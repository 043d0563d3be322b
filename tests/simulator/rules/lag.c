// See lag.h.
#include "tests/simulator/rules/lag.h"

#include <string.h>

#include "tests/simulator/kernel/control.h"
#include "tests/simulator/rules/rules.h"

enum { KEPT_ENTRIES = 1 << 14, LOOK_BACK = 64 };

struct timed_entry {
  uint64_t index, time;
};

struct acknowledgement {
  int set;
  int64_t term;
  uint64_t time;
};

static struct timed_entry entries[RULE_SETS][KEPT_ENTRIES];
static uint64_t applied_times[MAX_MACHINES], allowed_times[RULE_SETS];
static struct acknowledgement latest[MAX_MACHINES];

void lag_note_applied(int machine, int set, uint64_t index, uint64_t time) {
  entries[set][index % KEPT_ENTRIES] = (struct timed_entry){index, time};
  if (time > applied_times[machine]) applied_times[machine] = time;
}

uint64_t lag_applied_time(int machine) {
  return applied_times[machine];
}

void lag_note_allowed(int set, uint64_t time) {
  if (time > allowed_times[set]) allowed_times[set] = time;
}

uint64_t lag_allowed_time(int set) {
  return allowed_times[set];
}

// Barriers and changes of the members have no time.
static uint64_t time_up_to(int set, uint64_t index) {
  for (uint64_t i = index; i && i + LOOK_BACK > index; i--)
    if (entries[set][i % KEPT_ENTRIES].index == i) return entries[set][i % KEPT_ENTRIES].time;
  return 0;
}

void lag_note_acknowledged(int machine, int set, int64_t term, uint64_t index) {
  uint64_t time = time_up_to(set, index);
  if (time > latest[machine].time) latest[machine] = (struct acknowledgement){set, term, time};
}

// A primary that does not know of its successor yet cannot have the successor's writes.
uint64_t lag_acknowledged_time(int set, int64_t term) {
  uint64_t time = 0;
  for (const struct acknowledgement *a = latest; a < latest + MAX_MACHINES; a++)
    if (a->set == set && a->term <= term && a->time > time) time = a->time;
  return time;
}

void lag_forget_acknowledged(void) {
  memset(latest, 0, sizeof latest);
}
