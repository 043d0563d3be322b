#include "common/base/progress.h"

#include <stdlib.h>

#include "common/base/clock.h"
#include "common/base/memory.h"

enum { REPORT_MS = 1000 };

struct progress {
  void (*report)(void *ctx, const char *work);
  void *ctx;
  int64_t reported_ms;
  char *work; // NULL if it has no name
  int percent;
};

static thread_local struct progress own;

static void report_now(void) {
  char *text = own.work ? string_new("%s: %d%%", own.work, own.percent) : NULL;
  own.report(own.ctx, text ? text : "opening its data files");
  free(text);
  own.reported_ms = clock_mono_ms();
}

void progress_observe(void (*report)(void *ctx, const char *work), void *ctx) {
  progress_end();
  own = (struct progress){.report = report, .ctx = ctx, .reported_ms = clock_mono_ms()};
}

void progress_tick(void) {
  if (own.report && clock_mono_ms() - own.reported_ms >= REPORT_MS) report_now();
}

void progress_begin(const char *work) {
  if (!own.report) return;
  progress_end();
  own.work = string_new("%s", work);
  own.percent = 0;
  report_now();
}

// The work is not complete before its commit, so the count stops at 99%.
void progress_count(int64_t done, int64_t total) {
  own.percent = done < total ? (int)(100 * done / total) : 99;
  progress_tick();
}

void progress_end(void) {
  free(own.work);
  own.work = NULL;
}
