// See sandbox.h.
#include "common/query/script/sandbox.h"

#include <errno.h>
#include <linux/futex.h>
#include <seccomp.h>
#include <stddef.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

// Allows a system call if its arguments meet all conditions. libseccomp ignores a call that the architecture lacks.
struct rule {
  int call;
  unsigned n_conditions;
  struct scmp_arg_cmp conditions[2];
};

static struct scmp_arg_cmp argument_bits_are(unsigned index, uint32_t mask, int value) {
  return (struct scmp_arg_cmp){index, SCMP_CMP_MASKED_EQ, mask, (uint32_t)value};
}

// Compares only 32 bits, because the upper half of the register is undefined for an int.
static struct scmp_arg_cmp argument_is(unsigned index, int value) {
  return argument_bits_are(index, UINT32_MAX, value);
}

// Returns 0 or a negative errno, as libseccomp does.
static int allow_worker_calls(scmp_filter_ctx filter) {
  const struct rule rules[] = {
      // The socket to the daemon.
      {SCMP_SYS(read), 1, {argument_is(0, STDIN_FILENO)}},
      {SCMP_SYS(write), 1, {argument_is(0, STDIN_FILENO)}},
      // malloc().
      {SCMP_SYS(brk)},
      {SCMP_SYS(mmap), 2, {argument_bits_are(2, PROT_EXEC, 0), argument_bits_are(3, MAP_ANONYMOUS, MAP_ANONYMOUS)}},
      {SCMP_SYS(mprotect), 1, {argument_bits_are(2, PROT_EXEC, 0)}},
      {SCMP_SYS(madvise), 1, {argument_is(2, MADV_DONTNEED)}},
      {SCMP_SYS(madvise), 1, {argument_is(2, MADV_HUGEPAGE)}},
      {SCMP_SYS(mremap)},
      {SCMP_SYS(munmap)},
      {SCMP_SYS(getrandom)},
      // pthread_once() makes this call even in a single thread, and aborts if it fails.
      {SCMP_SYS(futex), 1, {argument_is(1, FUTEX_WAKE_PRIVATE)}},
      // Reading the clock needs a system call if the vDSO does not support the machine's clock source.
      {SCMP_SYS(clock_gettime)},
      {SCMP_SYS(gettimeofday)},
      {SCMP_SYS(time)},
      // The kernel resumes a sleep with restart_syscall() after SIGSTOP and SIGCONT.
      {SCMP_SYS(clock_nanosleep)},
      {SCMP_SYS(nanosleep)},
      {SCMP_SYS(restart_syscall)},
      // abort() and _exit().
      {SCMP_SYS(getpid)},
      {SCMP_SYS(gettid)},
      {SCMP_SYS(rt_sigprocmask)},
      {SCMP_SYS(tgkill), 1, {argument_is(0, getpid())}},
      {SCMP_SYS(exit)},
      {SCMP_SYS(exit_group)},
  };
  int result = 0;
  for (size_t i = 0; !result && i < sizeof rules / sizeof *rules; i++)
    result = seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, rules[i].call, rules[i].n_conditions, rules[i].conditions);
  return result;
}

static int allow_sanitizer_calls(scmp_filter_ctx filter) {
  static const int calls[] = {
      SCMP_SYS(open),         SCMP_SYS(openat),
      SCMP_SYS(close),        SCMP_SYS(read),
      SCMP_SYS(write),        SCMP_SYS(lseek),
      SCMP_SYS(stat),         SCMP_SYS(fstat),
      SCMP_SYS(newfstatat),   SCMP_SYS(readlink),
      SCMP_SYS(readlinkat),   SCMP_SYS(pipe),
      SCMP_SYS(pipe2),        SCMP_SYS(mmap),
      SCMP_SYS(madvise),      SCMP_SYS(futex),
      SCMP_SYS(sched_yield),  SCMP_SYS(sigaltstack),
      SCMP_SYS(rt_sigaction), SCMP_SYS(rt_sigreturn),
      SCMP_SYS(prlimit64),    SCMP_SYS(sched_getaffinity),
  };
  int result = 0;
  for (size_t i = 0; !result && i < sizeof calls / sizeof *calls; i++)
    result = seccomp_rule_add(filter, SCMP_ACT_ALLOW, calls[i], 0);
  return result;
}

int sandbox_enter(void) {
  tzset(); // reads the zone's file while that is still possible
  // A newer glibc may try a call that is not listed. ENOSYS makes it fall back to the older call.
  scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
  if (!filter) return ENOMEM;
  int result = seccomp_attr_set(filter, SCMP_FLTATR_API_SYSRAWRC, 1);
  // Before Linux 5.16, a filter also disables speculative store bypass by default, which slows an interpreter down.
  // This setting fails only on kernels that do not have that mitigation.
  (void)seccomp_attr_set(filter, SCMP_FLTATR_CTL_SSB, 1);
  if (!result && SANDBOX_ALLOWS_REPORTS) result = allow_sanitizer_calls(filter);
  if (!result) result = allow_worker_calls(filter);
  if (!result) result = seccomp_load(filter);
  seccomp_release(filter);
  return -result;
}
