#include "deploy/cli/watch/report/calls_habits.h"

enum {
  BACKOFF_US = 5000, // withTransaction() multiplies this by 1.5 for each attempt, and waits for a random part of it
  MAX_BACKOFF_US = 500000,
  TURNAROUND_US = 10000,   // a client needs less to read a reply and to send its next command
  READ_RETRY_US = 40000,   // this leaves it time to connect to another router
  LONG_PAUSE_US = 1000000, // even a busy client needs less
  ENOUGH_SAMPLES = 3,
};

static int64_t longest_retry_us(struct succession s) {
  int64_t us = BACKOFF_US;
  for (uint32_t i = 0; i < s.attempts && us < MAX_BACKOFF_US; i++) us += us / 2;
  return us + TURNAROUND_US;
}

static bool repeats_promptly(struct succession s) {
  return s.is_identical && (!s.has_server || s.pause_us < longest_retry_us(s));
}

void habits_learn(struct habits *h, struct succession s) {
  if (!h->samples || s.pause_us < h->shortest_pause_us) h->shortest_pause_us = s.pause_us;
  h->samples += h->samples < ENOUGH_SAMPLES;
  h->keeps_sessions |= s.is_causal;
  h->repeats |= s.is_identical;
  h->repeats_promptly |= repeats_promptly(s);
}

static int64_t usual_pause_us(const struct habits *h) {
  return h->shortest_pause_us * 9 / 10;
}

// Returns true if the application always pauses for longer than a retry would need.
static bool has_pace(const struct habits *h, int64_t retry_us) {
  return h->samples == ENOUGH_SAMPLES && usual_pause_us(h) > retry_us;
}

static bool is_usual_pause(const struct habits *h, struct succession s) {
  return s.has_server && s.pause_us >= usual_pause_us(h) && s.pause_us < h->shortest_pause_us * 3 / 2 + TURNAROUND_US;
}

// A client that stands still can delay one retry by just the usual pause, but hardly two.
static enum successor judge_usual_pause(struct habits *h) {
  bool is_first = !h->gives_up;
  h->gives_up = true;
  return is_first ? SUCCESSOR_LIKELY_NEW_CALL : SUCCESSOR_NEW_CALL;
}

// --- transactions ---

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

// A busy client or an application's own backoff can delay a retry, so the usual pause counts only if the application has
// never retried sooner.
static bool follows_usual_pause(struct habits *h, struct succession s) {
  bool is_paced = has_pace(h, longest_retry_us(s));
  h->retries |= is_paced && s.pause_us < usual_pause_us(h);
  return is_paced && !h->retries && is_usual_pause(h, s);
}

static bool looks_like_new_call(const struct habits *h, struct succession s) {
  return h->keeps_sessions && (h->repeats || !s.is_identical) && s.pause_us >= usual_pause_us(h);
}

// A missing afterClusterTime proves a new session object only if the application ever sends one. Until then, an immediate
// successor in a slow application is more probably a retry, although a timer can begin a new call at any moment.
static enum successor judge_without_cluster_time(struct habits *h, struct succession s) {
  if (h->keeps_sessions || h->is_causal) return SUCCESSOR_NEW_CALL;
  if (follows_usual_pause(h, s)) return judge_usual_pause(h);
  bool is_immediate = s.has_server && s.pause_us < longest_retry_us(s) && has_pace(h, longest_retry_us(s));
  return is_immediate && !h->gives_up ? SUCCESSOR_AMBIGUOUS : SUCCESSOR_LIKELY_NEW_CALL;
}

enum successor habits_judge_transaction(struct habits *h, struct succession s) {
  h->is_causal |= s.is_causal;
  if (can_only_be_retry(h, s)) return SUCCESSOR_RETRY;
  if (s.has_server && s.pause_us > longest_retry_us(s) + LONG_PAUSE_US) return SUCCESSOR_NEW_CALL;
  if (has_other_owner(h, s)) return judge_without_cluster_time(h, s);
  if (follows_usual_pause(h, s)) return judge_usual_pause(h);
  return looks_like_new_call(h, s) ? SUCCESSOR_AMBIGUOUS : SUCCESSOR_UNDECIDED;
}

// --- reads ---

// A driver retries a read without a backoff. If the application has not repeated a read yet, it may still do so after an error.
static bool comes_before_next_read(const struct habits *h, struct succession s) {
  return (!s.has_server || s.pause_us < READ_RETRY_US) && (!h->repeats || s.pause_us < usual_pause_us(h));
}

enum successor habits_judge_read(struct habits *h, struct succession s) {
  bool is_paced = has_pace(h, READ_RETRY_US);
  if (h->retries) return SUCCESSOR_RETRY;
  if (comes_before_next_read(h, s)) {
    h->retries = is_paced && s.pause_us < TURNAROUND_US;
    return SUCCESSOR_RETRY;
  }
  return is_paced && is_usual_pause(h, s) ? judge_usual_pause(h) : SUCCESSOR_AMBIGUOUS;
}
