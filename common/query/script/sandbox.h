// The system call filter of a script worker. It limits the effect of a memory error in the JavaScript engine.
#ifndef SHARDLET_QUERY_SCRIPT_SANDBOX_H
#define SHARDLET_QUERY_SCRIPT_SANDBOX_H

// A sanitizer reads the program's symbols, and writes its report to a file or to the standard error stream. In a build
// with a sanitizer, a worker can therefore open files, and it keeps the daemon's output streams.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANDBOX_ALLOWS_REPORTS 1
#elif defined(__has_feature)
#define SANDBOX_ALLOWS_REPORTS (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define SANDBOX_ALLOWS_REPORTS 0
#endif

// Confines the calling thread permanently. It can then read and write descriptor 0, allocate memory that is not
// executable, read the clock, sleep and exit. Other system calls fail with ENOSYS. The local time zone remains usable
// through localtime_r().
//
// Returns 0, or an errno if the filter could not be installed. The thread is not confined in that case.
[[nodiscard]] int sandbox_enter(void);

#endif
