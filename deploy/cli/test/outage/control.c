// An outage does not move a time limit, and it delays a job that has a fixed number of steps. Work that has ended by
// design therefore ends in the control run at the same age or earlier. Ages are counted from the first request or
// connection, because the duration of a service's start varies.
#include "deploy/cli/test/outage/control.h"

#include <sys/param.h>

static int64_t tolerance_ms(const struct outage_history *h) {
  return h->times.window_ms / WINDOW_PARTS;
}

static int64_t longest_pause_ms(const struct work *w, int64_t until_ms) {
  int64_t pause_ms = 0;
  for (size_t i = 1; i < w->n_events && w->events[i].at_ms <= until_ms; i++)
    pause_ms = MAX(pause_ms, w->events[i].at_ms - w->events[i - 1].at_ms);
  return pause_ms;
}

// Returns the greatest age at which the work can have reached a limit without sending another request. Work that has
// not succeeded after the outage may have backed off for `back_off_ms`, and noticed its limit only then.
static int64_t latest_end_ms(const struct outage_history *h, const struct work *w, size_t outage, int64_t back_off_ms) {
  bool is_stop = outage == outage_number_of_stop(h);
  int64_t began_ms = is_stop ? h->stop.began_ms : h->rounds[outage - 1].began_ms;
  int64_t ended_ms = is_stop ? h->stop.ended_ms : began_ms + h->times.outage_ms;
  const struct work_event *last = work_last_event(w);
  bool has_resumed = is_stop && !last->code && last->at_ms > began_ms + h->times.stop_ms;
  int64_t pause_ms = MAX(longest_pause_ms(w, began_ms), has_resumed ? 0 : back_off_ms);
  return MAX(last->at_ms, ended_ms) + pause_ms - w->events[0].at_ms;
}

static const struct work *find_work(const struct outage_history *h, int64_t id) {
  for (size_t i = 0; i < h->n_works; i++)
    if (h->works[i].id == id) return &h->works[i];
  return NULL;
}

// Judges a control run that still lacks an event which the first run had at `at_ms`.
static enum control_result await_start(const struct outage_history *h, int64_t at_ms) {
  const struct outage_history *c = h->control;
  bool is_overdue = c->now_ms - c->started_ms >= at_ms - h->started_ms + h->times.start_ms;
  return is_overdue || c->exited_ms ? CONTROL_DIFFERS : CONTROL_PENDING;
}

enum control_result control_judge_work(const struct outage_history *h, const struct work *w, size_t outage) {
  const struct outage_history *c = h->control;
  if (!c) return CONTROL_PENDING;
  const struct work *repeated = find_work(c, w->id);
  if (!repeated) return await_start(h, w->events[0].at_ms);
  const struct work_event *first = repeated->events, *last = work_last_event(repeated);
  int64_t end_ms = first->at_ms + latest_end_ms(h, w, outage, h->times.recovery_ms);
  int64_t limit_ms = end_ms + tolerance_ms(h);
  if (last->at_ms > limit_ms) return CONTROL_CONTINUES;
  if (c->now_ms < limit_ms + h->times.window_ms) {
    if (!c->exited_ms) return CONTROL_PENDING;
    // If the service exits as soon as this work is done, it should also have exited in the first run.
    bool has_missed_exit = !h->exited_ms && c->exited_ms < MIN(end_ms, last->at_ms + h->times.window_ms);
    if (c->exit_code || has_missed_exit) return CONTROL_DIFFERS;
  }
  // Work that fails or ends at once has met something that the first run has left behind, such as a lock. The last
  // request of a cursor can also fail because the service closes that cursor.
  bool has_failed = last->code && !w->is_cursor;
  int64_t age_ms = last->at_ms - first->at_ms;
  if (has_failed || age_ms < tolerance_ms(h)) return CONTROL_DIFFERS;
  return age_ms > latest_end_ms(h, w, outage, 0) + tolerance_ms(h) ? CONTROL_ENDS_LATER : CONTROL_ENDS;
}

enum control_result control_judge_exit(const struct outage_history *h) {
  const struct outage_history *c = h->control;
  if (!c) return CONTROL_PENDING;
  if (!c->connected_ms) return await_start(h, h->connected_ms);
  int64_t age_ms = c->now_ms - c->connected_ms;
  if (age_ms > h->exited_ms - h->connected_ms + tolerance_ms(h)) return CONTROL_CONTINUES;
  if (!c->exited_ms) return CONTROL_PENDING;
  return c->exit_code || age_ms < tolerance_ms(h) ? CONTROL_DIFFERS : CONTROL_ENDS;
}
