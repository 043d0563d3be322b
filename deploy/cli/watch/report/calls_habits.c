#include "deploy/cli/watch/report/calls_habits.h"

enum {
  BACKOFF_US = 5000, // withTransaction() multiplies this by 1.5 for each attempt, and waits for a random part of it
  MAX_BACKOFF_US = 500000,
  TURNAROUND_US = 10000,   // a client needs less to read a reply and to send its next command
  LONG_PAUSE_US = 1000000, // even a busy client needs less
  ENOUGH_SAMPLES = 3,
};

static int64_t longest_backoff_us(struct succession s) {
  int64_t us = BACKOFF_US;
  for (uint32_t i = 0; i < s.attempts && us < MAX_BACKOFF_US; i++) us += us / 2;
  return us;
}

static bool repeats_promptly(struct succession s) {
  return s.is_identical && (!s.has_server || s.pause_us < longest_backoff_us(s) + TURNAROUND_US);
}

void habits_learn(struct habits *h, struct succession s) {
  if (!h->samples || s.pause_us < h->shortest_pause_us) h->shortest_pause_us = s.pause_us;
  h->samples += h->samples < ENOUGH_SAMPLES;
  h->keeps_sessions |= s.is_causal;
  h->repeats |= s.is_identical;
  h->repeats_promptly |= repeats_promptly(s);
}

// Returns true if the application's new calls have never followed each other in this way.
static bool can_only_be_retry(const struct habits *h, struct succession s) {
  return (h->samples && s.is_causal && !h->keeps_sessions) ||
         (h->samples == ENOUGH_SAMPLES && s.is_identical && !h->repeats);
}

// Drivers pool their sessions, but a session object remembers only its own replies, and sends the latest time as
// afterClusterTime. A transaction without it is therefore a new call. The exception is a retry without causal consistency or
// with a new object, which can be recognized only if the application's other transactions do not look like it.
static bool has_other_owner(const struct habits *h, struct succession s) {
  return s.has_cluster_time && !s.is_causal && (h->repeats_promptly || !repeats_promptly(s));
}

static int64_t usual_pause_us(const struct habits *h) {
  return h->shortest_pause_us * 9 / 10;
}

// Returns true if the transaction comes too late for a retry. A busy client or an application's own backoff can cause a
// delay too, so one of less than a second counts only if it is the usual pause, and the application has never retried sooner.
static bool follows_pause(struct habits *h, struct succession s) {
  int64_t usual_us = usual_pause_us(h), backoff_us = longest_backoff_us(s);
  bool has_pace = h->samples == ENOUGH_SAMPLES && usual_us > backoff_us + TURNAROUND_US;
  h->retries |= has_pace && s.pause_us < usual_us;
  bool is_usual = has_pace && !h->retries && s.pause_us < h->shortest_pause_us * 3 / 2 + TURNAROUND_US;
  return s.has_server && (s.pause_us > backoff_us + LONG_PAUSE_US || is_usual);
}

static bool looks_like_new_call(const struct habits *h, struct succession s) {
  return h->keeps_sessions && (h->repeats || !s.is_identical) && s.pause_us >= usual_pause_us(h);
}

enum successor habits_judge(struct habits *h, struct succession s) {
  if (can_only_be_retry(h, s)) return SUCCESSOR_RETRY;
  if (has_other_owner(h, s) || follows_pause(h, s)) return SUCCESSOR_NEW_CALL;
  return looks_like_new_call(h, s) ? SUCCESSOR_AMBIGUOUS : SUCCESSOR_UNDECIDED;
}
