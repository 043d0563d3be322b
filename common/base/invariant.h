// Run-time checks of conditions that the code relies on.
//
// A failed check is a bug in shardlet. The process logs the condition and aborts, because continuing could damage data.
// Never use these macros to validate a request or a file: bad input must produce an error.
#ifndef SHARDLET_BASE_INVARIANT_H
#define SHARDLET_BASE_INVARIANT_H

// Logs a line of severity F and aborts.
void invariant_failed(const char *condition, const char *file, int line) __attribute__((noreturn, cold));

// Checks a cheap condition in every build.
#define INVARIANT(condition) ((condition) ? (void)0 : invariant_failed(#condition, __FILE__, __LINE__))

// Sanitizer and chaos builds define SLOW_INVARIANTS as 1.
#ifndef SLOW_INVARIANTS
#define SLOW_INVARIANTS 0
#endif

// Checks an expensive condition if SLOW_INVARIANTS is 1. Other builds compile the condition but do not evaluate it.
#define INVARIANT_SLOW(condition)                                                                                      \
  (!SLOW_INVARIANTS || (condition) ? (void)0 : invariant_failed(#condition, __FILE__, __LINE__))

#endif
