// Tells the retry of a transaction or a read from the application's next call on the same session. It learns what a new call
// looks like from those that follow a success, because they cannot be retries. No function yields.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_HABITS_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_HABITS_H

#include <stdint.h>

// How a transaction or a read follows the previous one of its session.
struct succession {
  int64_t pause_us;
  uint32_t attempts;     // those of the previous call
  bool is_identical;     // both begin with the same command and arguments
  bool is_causal;        // the later one has afterClusterTime
  bool has_cluster_time; // the previous one's client has received a time that it could send there
  bool has_server;       // the driver did not have to look for a server during the pause
};

// What one application has done after its commits, or after its successful reads. A zeroed value knows nothing.
struct habits {
  int64_t shortest_pause_us;
  int samples;           // the number of such successions, up to a small limit
  bool keeps_sessions;   // one was causal
  bool repeats;          // one was identical
  bool repeats_promptly; // one was identical, and as quick as a retry
  bool retries;          // a call has followed a failed one sooner than the shortest pause
  bool is_causal;        // a transaction has followed a failed one with afterClusterTime
  bool gives_up;         // a call has followed a failed one after the usual pause
};

enum successor {
  SUCCESSOR_RETRY,
  SUCCESSOR_NEW_CALL,
  SUCCESSOR_LIKELY_NEW_CALL, // only a late retry, or one without causal consistency, would look the same
  SUCCESSOR_UNDECIDED,       // nothing speaks against a retry
  SUCCESSOR_AMBIGUOUS,       // the same, but the application's new calls look just like it
};

// Learns from a transaction that follows a commit, or from a read that repeats a successful one.
void habits_learn(struct habits *h, struct succession s);
// Judges a transaction that follows a transient error.
enum successor habits_judge_transaction(struct habits *h, struct succession s);
// Judges an identical read that follows a reply with an error, which a driver retries unless retryReads is false.
enum successor habits_judge_read(struct habits *h, struct succession s);

#endif
