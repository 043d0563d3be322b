#include "common/service/faults/self_restart.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/service/faults/fault_records.h"

// Carries the downtime and `last_halt` across execv().
#define RESTART_VARIABLE "SHARDLET_RESTARTED"

enum {
  DOCKER_RESTART_MS = 1000, // The other daemons notice the failure within this time.
  MIN_STOP_MS = 500,        // lets the client of `restart` see that the daemon has stopped
};

struct last_halt last_halt;
static char **restart_arguments;
static bool is_enabled, is_requested;

static void stay_down(int64_t ms) {
  sigset_t endings, previous;
  (void)sigemptyset(&endings);
  (void)sigaddset(&endings, SIGTERM);
  (void)sigaddset(&endings, SIGINT);
  (void)pthread_sigmask(SIG_BLOCK, &endings, &previous);
  for (int64_t until_ms = clock_mono_ms() + ms; ms > 0; ms = until_ms - clock_mono_ms())
    if (sigtimedwait(&endings, NULL, &(struct timespec){ms / 1000, ms % 1000 * 1000000}) > 0) _exit(0);
  (void)pthread_sigmask(SIG_SETMASK, &previous, NULL);
}

bool self_restart_prepare(char **arguments, const char *lock_path) {
  const char *setting = getenv("SHARDLET_SELF_RESTART");
  char *state = getenv(RESTART_VARIABLE);
  restart_arguments = arguments;
  is_enabled = setting && !strcmp(setting, "1");
  // A blocked SIGCONT still resumes the process. It then stays pending, even across execv().
  sigset_t resume;
  (void)sigemptyset(&resume);
  (void)sigaddset(&resume, SIGCONT);
  if (is_enabled) (void)pthread_sigmask(SIG_BLOCK, &resume, NULL);
  if (!state) return false;
  int64_t down_ms = strtoll(state, &state, 10);
  last_halt.at_ms = strtoll(state, &state, 10);
  last_halt.for_ms = strtoll(state, &state, 10);
  (void)snprintf(last_halt.fault, sizeof last_halt.fault, "%s", state + strspn(state, " "));
  (void)unsetenv(RESTART_VARIABLE);
  fault_records_restore();
  (void)prctl(PR_SET_NAME, basename(arguments[0])); // execv() has named the process "exe".
  int lock = lock_path ? open(lock_path, O_RDONLY | O_CLOEXEC) : -1;
  if (lock >= 0) (void)flock(lock, LOCK_EX | LOCK_NB);
  stay_down(down_ms);
  if (lock >= 0) (void)close(lock);
  while (waitpid(-1, NULL, WNOHANG) > 0) continue; // A crash kills the script workers, but does not reap them.
  return true;
}

void self_restart_request(void) {
  is_requested = true;
}

bool self_restart_is_needed(void) {
  sigset_t pending;
  return is_requested || (is_enabled && sigpending(&pending) == 0 && sigismember(&pending, SIGCONT) == 1);
}

void self_restart_execute(void) {
  char state[100];
  int64_t down_ms = is_requested ? last_halt.at_ms + last_halt.for_ms - clock_wall_ms() : DOCKER_RESTART_MS;
  if (!strcmp(last_halt.fault, "stop") && down_ms < MIN_STOP_MS) down_ms = MIN_STOP_MS;
  (void)snprintf(state, sizeof state, "%" PRId64 " %" PRId64 " %" PRId64 " %s", down_ms, last_halt.at_ms,
                 last_halt.for_ms, last_halt.fault);
  (void)setenv(RESTART_VARIABLE, state, 1);
  fault_records_save();
  (void)execv("/proc/self/exe", restart_arguments);
}
