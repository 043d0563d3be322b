// Serializes refreshes with tickets.
//
// An operation that needs fresh metadata takes a ticket. A load serves every ticket that was taken before it began. Any
// number of waiters therefore share the next load, and none is satisfied by a load that began before its request.
#include <utlist.h>

#include "shardd/metadata/metadata.h"

struct refresh_waiter {
  struct error *err;
  bool failed;
  struct refresh_waiter *prev, *next;
};

uint64_t refresh_ask(struct refresh *f) {
  return ++f->asked;
}

void refresh_invalidate(struct refresh *f) {
  f->floor = ++f->asked;
}

[[nodiscard]] static bool await_end(struct operation *op, struct refresh *f, struct error *err) {
  struct refresh_waiter w = {.err = err};
  DL_APPEND(f->waiters, &w);
  bool woken = event_wait(op, &f->ended, err);
  DL_DELETE(f->waiters, &w);
  return woken && !w.failed;
}

void refresh_share_failure(struct operation *op, struct refresh *f, const struct error *failure) {
  // A remote server can report the operation's time limit just before it expires here.
  if (!op_check(op, NULL) || failure->code == ERR_MaxTimeMSExpired) return;
  for (struct refresh_waiter *w = f->waiters; w; w = w->next) {
    w->failed = true;
    error_set(w->err, failure->code, "%s", failure->message);
  }
}

bool refresh_join(struct operation *op, struct refresh *f, uint64_t ticket, bool *lead, struct error *err) {
  *lead = false;
  while (f->served < ticket) {
    if (!f->running) {
      f->running = true;
      f->begun = f->asked;
      *lead = true;
      return true;
    }
    if (!await_end(op, f, err)) return false;
  }
  return true;
}

bool refresh_end(struct refresh *f, bool loaded) {
  f->running = false;
  event_signal(&f->ended);
  // Invariant: a refresh that began before an invalidation satisfies no waiter.
  if (!loaded || f->begun < f->floor) return false;
  f->served = f->begun;
  return true;
}
