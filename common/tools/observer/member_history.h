// Fetches a member's records of failovers and the state of its log, and publishes the events `history` and `log`.
#ifndef SHARDLET_OBSERVER_MEMBER_HISTORY_H
#define SHARDLET_OBSERVER_MEMBER_HISTORY_H

#include "common/tools/observer/history_events.h"
#include "common/tools/observer/observer.h"

struct member_watch;

// It starts as zero. The times are in loop_now_ms() time.
struct member_history {
  struct history_cursor cursor;
  enum daemon_status role; // the member's role and term at the last fetch; the role is unknown after a failed probe
  int64_t term;
  int64_t due_ms;      // the time of the next fetch if nothing happens
  int64_t rejected_ms; // the time at which the running process has rejected the command, or 0
  struct published_event log;
};

// Fetches the news if a fetch is due. Call it after each probe, before the event `member`. May yield.
void member_fetch_history(struct operation *op, struct member_watch *m);

#endif
