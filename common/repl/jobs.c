// The background fibers of a member. repl_stop() kills them and waits for them.
#include <stdlib.h>

#include "common/repl/repl_internal.h"

struct job {
  struct repl *r;
  void (*fn)(struct operation *op, void *arg);
  void *arg;
};

static void run_job(struct operation *op, void *arg) {
  struct job j = *(struct job *)arg;
  free(arg);
  j.fn(op, j.arg);
  struct repl *r = j.r;
  for (size_t i = 0; i < r->jobs.n; i++)
    if (r->jobs.list[i] == op) r->jobs.list[i--] = r->jobs.list[--r->jobs.n];
  if (r->shutdown.closer) fiber_ready(r->shutdown.closer);
}

struct operation *repl_job(struct repl *r, const char *what, void (*fn)(struct operation *op, void *arg), void *arg) {
  if (r->shutdown.stopping || r->jobs.n == MAX_JOBS) return NULL;
  struct job *j = object_new(sizeof *j);
  *j = (struct job){r, fn, arg};
  struct operation *op = operation_start(r->loop, what, run_job, j);
  r->jobs.list[r->jobs.n++] = op;
  return op;
}

void repl_end_jobs(struct operation *op, struct repl *r) {
  r->shutdown.closer = op->fiber;
  for (size_t i = 0; i < r->jobs.n; i++) operation_kill(r->jobs.list[i], ERR_InterruptedAtShutdown);
  while (r->jobs.n) fiber_park(op->loop);
}
