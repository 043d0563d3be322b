// Clocks, random numbers, and the facts about the machine that a process can ask for. None of them depends on the real
// machine. unsupported.c has the calls that always fail or have no effect.
#include <sched.h>
#include <stdarg.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "tests/simulator/kernel/kernel.h"

#define WALL_START (1800000000 * SECOND)
#define MONOTONIC_START (1000 * SECOND)

enum { PROCESSORS = 4, MEMORY_PAGES = 2 << 20 };

// --- time ---

static int64_t clock_offset(clockid_t clock) {
  bool wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  const struct machine *m = current_process->machine;
  return wall ? WALL_START + m->wall_offset : MONOTONIC_START - m->suspended_time;
}

int64_t clock_deadline(clockid_t clock, const struct timespec *at) {
  return at->tv_sec * SECOND + at->tv_nsec - clock_offset(clock);
}

int64_t latest_wall_time;

int libc_clock_gettime(clockid_t clock, struct timespec *out) {
  thread_work();
  int64_t time = now + clock_offset(clock);
  if (time > latest_wall_time) latest_wall_time = time; // monotonic times are far smaller
  *out = (struct timespec){time / SECOND, time % SECOND};
  return 0;
}

int libc_clock_getres(clockid_t clock, struct timespec *out) {
  *out = (struct timespec){.tv_nsec = 1};
  return 0;
}

int libc_gettimeofday(struct timeval *out, void *zone) {
  struct timespec time;
  (void)libc_clock_gettime(CLOCK_REALTIME, &time);
  *out = (struct timeval){time.tv_sec, time.tv_nsec / MICROSECOND};
  return 0;
}

time_t libc_time(time_t *out) {
  time_t seconds = (now + clock_offset(CLOCK_REALTIME)) / SECOND;
  if (out) *out = seconds;
  return seconds;
}

int libc_nanosleep(const struct timespec *duration, struct timespec *rest) {
  thread_sleep(duration->tv_sec * SECOND + duration->tv_nsec + random_below(50 * MICROSECOND));
  return 0;
}

int libc_usleep(useconds_t microseconds) {
  return libc_nanosleep(&(struct timespec){.tv_nsec = microseconds * MICROSECOND}, NULL);
}

unsigned libc_sleep(unsigned seconds) {
  return (unsigned)libc_nanosleep(&(struct timespec){.tv_sec = seconds}, NULL);
}

int libc_pause(void) {
  (void)thread_wait(FOREVER);
  return fail_with(EINTR);
}

// --- the timer of a thread's processor time ---

int libc_timer_create(clockid_t clock, const struct sigevent *event, struct sim_thread **timer) {
  if (clock != CLOCK_THREAD_CPUTIME_ID) return fail_with(ENOTSUP);
  current_thread->tick_signal = event->sigev_signo;
  *timer = current_thread;
  return 0;
}

int libc_timer_settime(struct sim_thread *timer, int flags, const struct itimerspec *setting, void *previous) {
  timer->tick_interval = setting->it_interval.tv_sec * SECOND + setting->it_interval.tv_nsec;
  return 0;
}

int libc_timer_delete(struct sim_thread *timer) {
  timer->tick_interval = 0;
  return 0;
}

void processor_time_add(int64_t duration) {
  struct sim_thread *t = current_thread;
  if (!t->tick_interval || (t->work_since_tick += duration) < t->tick_interval) return;
  siginfo_t info = {.si_signo = t->tick_signal, .si_code = SI_TIMER};
  info.si_overrun = (int)(t->work_since_tick / t->tick_interval) - 1;
  t->work_since_tick %= t->tick_interval;
  t->process->actions[t->tick_signal].sa_sigaction(t->tick_signal, &info, NULL);
}

// --- random numbers ---

ssize_t libc_getrandom(void *to, size_t n, unsigned flags) {
  random_fill(to, n);
  return (ssize_t)n;
}

int libc_RAND_bytes(unsigned char *to, int n) {
  random_fill(to, (size_t)n);
  return 1;
}

int libc_rand(void) {
  return (int)random_below(RAND_MAX);
}

// --- the machine ---

int libc_gethostname(char *name, size_t size) {
  (void)snprintf(name, size, "%s", current_process->machine->name);
  return 0;
}
LIBC_ALIAS(__gethostname_chk, gethostname);

int libc_uname(struct utsname *out) {
  *out = (struct utsname){.sysname = "Linux", .release = "6.1.0", .machine = "simulated"};
  return libc_gethostname(out->nodename, sizeof out->nodename);
}

long libc_sysconf(int name) {
  switch (name) {
  case _SC_NPROCESSORS_CONF:
  case _SC_NPROCESSORS_ONLN: return PROCESSORS;
  case _SC_PHYS_PAGES: return MEMORY_PAGES;
  case _SC_OPEN_MAX: return current_process->machine->descriptor_limit;
  default: return sysconf(name);
  }
}

int libc_getrlimit(int resource, struct rlimit *out) {
  out->rlim_cur = out->rlim_max =
      resource == RLIMIT_NOFILE ? (rlim_t)current_process->machine->descriptor_limit : RLIM_INFINITY;
  return 0;
}
LIBC_ALIAS(getrlimit64, getrlimit);

int libc_getrusage(int who, struct rusage *out) {
  *out = (struct rusage){0};
  return 0;
}

// libuv closes descriptors with syscall(). It falls back to ordinary calls if the others fail.
long libc_syscall(long number, ...) {
  if (number == SYS_gettid) return current_thread->id;
  if (number != SYS_close) return fail_with(ENOSYS);
  va_list ap;
  va_start(ap, number);
  int fd = va_arg(ap, int);
  va_end(ap);
  return libc_close(fd);
}

// The daemons open streams only for files such as /proc/self/statm, and they can do without them. The driver writes its
// evidence to real files.
FILE *libc_fopen(const char *path, const char *mode) {
  errno = ENOENT;
  if (current_process->machine->index || *mode == 'r') return NULL;
  make_folders(path);
  return fopen(path, mode);
}
LIBC_ALIAS(fopen64, fopen);
