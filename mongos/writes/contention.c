// See contention.h.
#include "mongos/writes/contention.h"

#include <utlist.h>

#include "common/net/loop/trace.h"
#include "common/net/remote/distance.h"

// This is longer than a commit, and it limits the delay that a blocked write can cause to others.
enum { PATIENCE_MS = 500 };

static struct contender *writers; // those that have announced a document

static struct contender *writer_of(uint64_t document) {
  struct contender *c;
  DL_SEARCH_SCALAR(writers, c, document, document);
  return c;
}

static void end_announcement(struct contender *c) {
  if (c->is_writing) DL_DELETE(writers, c);
  c->is_writing = false;
}

bool contender_announce(struct contender *c, uint64_t document) {
  end_announcement(c);
  c->document = document;
  c->since_ms = loop_now_ms(c->loop);
  if (writer_of(document) != NULL) return false;
  DL_APPEND(writers, c);
  c->is_writing = true;
  return true;
}

// Moves the waiters of `from` to the end of the list, which belongs to `leader`.
static void move_waiters(struct contender *from, struct contender **list, struct contender *leader) {
  for (struct contender *w = from->waiters; w != NULL; w = w->next) w->leader = leader;
  DL_CONCAT(*list, from->waiters);
  from->waiters = NULL;
}

// A write that has waited before keeps its place in front of later arrivals, and so do those behind it.
static void queue_behind(struct contender *c, struct contender *leader) {
  struct contender *list = NULL;
  if (!c->has_waited) move_waiters(leader, &list, leader);
  DL_APPEND(list, c);
  move_waiters(c, &list, leader);
  DL_CONCAT(list, leader->waiters);
  leader->waiters = list;
  c->leader = leader;
  c->has_waited = true;
}

static int64_t patience_left(const struct contender *leader) {
  return leader->since_ms + with_round_trips(PATIENCE_MS, CALL_TRIPS) - loop_now_ms(leader->loop);
}

bool contender_wait(struct operation *op, struct contender *c, bool *waited, struct error *err) {
  struct contender *leader = writer_of(c->document);
  *waited = patience_left(leader) > 0;
  if (!*waited) {
    contender_leave(c);
    return true;
  }
  queue_behind(c, leader);
  WAITING(op, lock, "another write to the same document");
  bool ok = true;
  for (int64_t ms; ok && c->leader != NULL && (ms = patience_left(c->leader)) > 0;) {
    bool timed_out = false;
    ok = event_wait_for(op, &c->woken, ms, &timed_out, err) || timed_out;
  }
  if (c->leader != NULL) DL_DELETE(c->leader->waiters, c);
  c->leader = NULL;
  return ok;
}

void contender_leave(struct contender *c) {
  end_announcement(c);
  struct contender *first = c->waiters;
  if (first == NULL) return;
  DL_DELETE(c->waiters, first);
  move_waiters(c, &first->waiters, first);
  first->leader = NULL;
  first->since_ms = loop_now_ms(first->loop);
  event_signal(&first->woken);
}
