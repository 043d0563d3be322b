// See wait.h.
#include "tests/support/wait.h"

#include <time.h>

#include "tests/support/assertions.h"
#include "tests/support/children.h"

enum { MIN_PAUSE_MS = 2, MAX_PAUSE_MS = 50 };

int64_t now_ms(void) {
  struct timespec t;
  (void)clock_gettime(CLOCK_MONOTONIC, &t);
  return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

void wait_ms(int ms) {
  struct timespec t = {ms / 1000, (long)(ms % 1000) * 1000000};
  (void)nanosleep(&t, NULL);
}

// The pauses grow, so that a short wait ends promptly and a long one takes little processor time.
bool wait_pause(int64_t begun_ms) {
  children_check();
  int64_t waited = now_ms() - begun_ms, pause = MIN_PAUSE_MS + waited / 4;
  wait_ms(pause < MAX_PAUSE_MS ? (int)pause : MAX_PAUSE_MS);
  return waited < WAIT_LIMIT_MS;
}

void wait_fail(const char *file, int line, const char *condition, const char *fmt, ...) {
  va_list ap;
  print_error("ERROR: %s:%d: Timed out after %d s while `%s`.", file, line, WAIT_LIMIT_MS / 1000, condition);
  va_start(ap, fmt);
  vprint_error(fmt, ap);
  va_end(ap);
  print_error("\n");
  fail();
}
