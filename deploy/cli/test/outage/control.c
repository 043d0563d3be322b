// An outage does not move a time limit, and it delays a job that has a fixed number of steps. Work that has ended by
// design therefore ends in the control run at the same age or earlier. Ages are counted from the first request or
// connection, because the duration of a service's start varies.
#include "deploy/cli/test/outage/control.h"

#include <sys/param.h>

static int64_t tolerance_ms(const struct outage_history *h) {
  return h->times.window_ms / WINDOW_PARTS;
}

// Returns the greatest age at which the work can have reached a limit without sending another request. The longest
// pause before the stop includes the work's back-off after an error.
static int64_t latest_end_ms(const struct outage_history *h, const struct work *w) {
  int64_t pause_ms = 0;
  for (size_t i = 1; i < w->n_events && w->events[i].at_ms <= h->stop.began_ms; i++)
    pause_ms = MAX(pause_ms, w->events[i].at_ms - w->events[i - 1].at_ms);
  return MAX(work_last_event(w)->at_ms, h->stop.ended_ms) + pause_ms + tolerance_ms(h) - w->events[0].at_ms;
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

enum control_result control_judge_work(const struct outage_history *h, const struct work *w) {
  const struct outage_history *c = h->control;
  if (!c) return CONTROL_PENDING;
  const struct work *repeated = find_work(c, w->id);
  if (!repeated) return await_start(h, w->events[0].at_ms);
  const struct work_event *first = repeated->events, *last = work_last_event(repeated);
  int64_t limit_ms = first->at_ms + latest_end_ms(h, w);
  if (last->at_ms > limit_ms) return CONTROL_CONTINUES;
  if (c->exited_ms) return CONTROL_DIFFERS;
  if (c->now_ms < limit_ms + h->times.window_ms) return CONTROL_PENDING;
  // Work that fails or ends at once has met something that the first run has left behind, such as a lock.
  return last->code || last->at_ms - first->at_ms < tolerance_ms(h) ? CONTROL_DIFFERS : CONTROL_ENDS;
}

enum control_result control_judge_exit(const struct outage_history *h) {
  const struct outage_history *c = h->control;
  if (!c) return CONTROL_PENDING;
  if (!c->connected_ms) return await_start(h, h->connected_ms);
  int64_t age_ms = c->now_ms - c->connected_ms;
  if (c->exited_ms) return c->exit_code || age_ms < tolerance_ms(h) ? CONTROL_DIFFERS : CONTROL_ENDS;
  return age_ms > h->exited_ms - h->connected_ms + tolerance_ms(h) ? CONTROL_CONTINUES : CONTROL_PENDING;
}
