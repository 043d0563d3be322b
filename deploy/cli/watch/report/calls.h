// Measures what each application got during a run. A *call* is one operation of a driver with all its retries, on whichever
// daemons they arrived (calls_join.h). All times are wall times of this process in milliseconds.
#ifndef SHARDLET_CLI_WATCH_REPORT_CALLS_H
#define SHARDLET_CLI_WATCH_REPORT_CALLS_H

#include "common/net/loop/operation.h"

struct calls;
struct feed;

// The applications after this number share one entry, which has the following name.
enum { CALLS_MAX_APPLICATIONS = 50 };
#define CALLS_FURTHER_APPLICATIONS "(further applications)"

// Returns the name of an application in sentences and tables.
static inline const char *application_name(const char *app) {
  return *app ? app : "(no appName)";
}

struct call_span {
  int64_t start_ms, end_ms;
};

// --- collecting ---

// Makes the daemons count, and fetches their counts in the background. Returns when each daemon has answered or failed once,
// so that the user's command can start. The feed must be open. The result is freed with the feed's arena. Yields.
struct calls *calls_start(struct operation *op, struct feed *f);
// Fetches the last counts, and ends the background work. Silence is measured only within `active`, which should be the
// time in which the user's command ran. Calls count from calls_start() until now. Yields.
void calls_stop(struct operation *op, struct calls *c, struct call_span active);

// --- the results, after calls_stop(); no function yields, and the results live in the given arena or in the feed's ---

// CALL_ANY stands for all three kinds together, and includes other commands.
enum call_kind { CALL_READS, CALL_WRITES, CALL_EVENTS, CALL_ANY, CALL_KINDS };

struct application_figures {
  const char *app; // the appName, or ""
  int64_t calls;   // includes those of the next four lines
  int64_t failed;  // the last attempt gave the client no success, and its error is not an own error
  int64_t own_errors;
  int64_t unfinished; // still waiting when their daemon was last seen, and not known to have failed
  int64_t waited;     // succeeded after 100 ms or more, or after a retry
  int64_t retried;    // had several attempts, with any outcome
  int64_t in_doubt;   // the failed and unfinished writes for which nothing shows whether they were applied
  int64_t longest_ms; // includes unfinished calls, but not the time in which a cursor only awaited data
  // The longest time in which the application completed nothing of a kind, or -1 if it had no call of that kind in the whole
  // run. A failed call completes nothing, but an own error does. The resolution is 100 ms.
  int64_t silent_ms[CALL_KINDS];
  const char **errors, **own_error_names; // NULL-terminated names, such as "MaxTimeMSExpired" or "connection closed"
};

struct call_example {
  int64_t start_ms, ms;
  const char *app, *text; // whole sentences, which begin like "insert on shop.orders by checkout"
};

enum { PROBE_MS = 1000 }; // from a change to the probe that shows it

// A time for which evidence is missing. Within it, counts are lower bounds, and a silence may have been shorter.
struct call_gap {
  int64_t start_ms, end_ms;
  const char *text; // a whole sentence
};

struct call_figures {
  // Every application that sent anything in the whole run, in the order of their names, so that an index means the same
  // application in all results. The writer of --write is not among them.
  struct application_figures *applications;
  struct call_example *examples; // up to five different ones, with the failed and the longest calls first
  struct call_gap *gaps;         // those that overlap the measured time; the figures are exact if there is none
  size_t n_applications, n_examples, n_gaps;
};

struct call_results {
  struct call_figures *rows; // one for each span
  struct call_figures outside, total;
};

// Measures the spans, which may overlap and need not be sorted. A call counts in every span that it overlaps, in `outside`
// if it overlaps none, and once in `total`. A span's silence is counted from the span's start at the earliest. If it outlasts
// the span, it is counted until it ends or another span begins, because a driver can need long to notice a repair.
// `outside` has the remaining parts of the silences, apart from the time before an application's first call.
struct call_results calls_measure(struct arena *a, const struct calls *c, const struct call_span *spans, size_t n);

// The calls that ended in one step of a time series.
struct call_point {
  int64_t completed, failed; // `completed` includes own errors and change events
  // Zero if no call ended. The first two are upper bounds from a histogram, and never exceed the third.
  double median_ms, p99_ms, longest_ms;
};

struct call_series {
  int64_t start_ms, step_ms; // the step is a multiple of 100 ms
  struct call_point *points;
  size_t n;
};

// Returns at most `max_points` steps that cover the whole run. `application` is an index into call_figures.applications.
struct call_series calls_series(struct arena *a, const struct calls *c, size_t application, size_t max_points);

#endif
