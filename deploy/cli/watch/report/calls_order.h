// Merges the attempts of all daemons into the order in which each session has sent them. No function yields.
//
// An attempt waits here until every daemon has reported that time, and until the earlier attempts of its session have ended.
// A daemon that was paused or cut therefore still delivers its attempts ahead of their retries. The memory for that is
// limited to 16 MB, so the wait for a silent daemon ends after 131,072 later attempts or more.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_ORDER_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_ORDER_H

#include "deploy/cli/watch/report/calls_join.h"

// One reply of a daemon. Its times must be on the clock of this process, and its ids must be unique among all daemons.
struct attempt_batch {
  const struct call_attempt *ended, *running;
  size_t n_ended, n_running;
  int64_t now_us;
  bool has_more; // further attempts have ended, and the running ones are unknown
  bool is_cut;   // requests may be waiting unread, and they will be reported with the times of their arrival
};

struct attempt_order *attempt_order_new(struct arena *a, struct call_joiner *j); // It is freed with the arena.
struct attempt_source *attempt_order_add_source(struct attempt_order *o);
// Returns false if it had to omit a failed attempt that came too late, because its retry may have been counted already.
bool attempt_order_add(struct attempt_order *o, struct attempt_source *s, const struct attempt_batch *batch);
// Notes that the ends of the source's running attempts will never be known. `has_died` means that its process has ended.
void attempt_order_lose(struct attempt_order *o, struct attempt_source *s, bool has_died);
// Passes all remaining attempts to the joiner, including the running ones.
void attempt_order_finish(struct attempt_order *o);

#endif
