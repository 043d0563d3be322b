// Tells a transaction's retry from the application's next call on the same session. It learns what a new call looks like from
// the transactions that follow a commit, because those cannot be retries. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_HABITS_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_HABITS_H

#include <stdint.h>

// How a transaction follows the previous one of its session.
struct succession {
  int64_t pause_us;
  uint32_t attempts;     // those of the previous call
  bool is_identical;     // both begin with the same command and arguments
  bool is_causal;        // the later one has afterClusterTime
  bool has_cluster_time; // the previous one's client has received a time that it could send there
  bool has_server;       // the driver did not have to look for a server during the pause
};

// What one application has done after its commits. A zeroed value knows nothing.
struct habits {
  int64_t shortest_pause_us;
  int samples;           // the number of such successions, up to a small limit
  bool keeps_sessions;   // one was causal
  bool repeats;          // one was identical
  bool repeats_promptly; // one was identical, and as quick as a retry
  bool retries;          // a transaction has followed a failed one sooner than the shortest pause
};

enum successor {
  SUCCESSOR_RETRY,
  SUCCESSOR_NEW_CALL,
  SUCCESSOR_UNDECIDED, // nothing speaks against a retry
  SUCCESSOR_AMBIGUOUS, // the same, but the application's new calls look just like it
};

// Learns from a transaction that follows a commit.
void habits_learn(struct habits *h, struct succession s);
// Judges a transaction that follows a transient error.
enum successor habits_judge(struct habits *h, struct succession s);

#endif
