#include "common/service/faults/self_restart.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { DOWNTIME_SECONDS = 1 };

static char **restart_arguments;
static bool is_enabled;

// Waits about as long as Docker's restart takes, so that the other daemons notice the failure.
static void stay_down(void) {
  sigset_t endings, previous;
  (void)sigemptyset(&endings);
  (void)sigaddset(&endings, SIGTERM);
  (void)sigaddset(&endings, SIGINT);
  (void)pthread_sigmask(SIG_BLOCK, &endings, &previous);
  if (sigtimedwait(&endings, NULL, &(struct timespec){.tv_sec = DOWNTIME_SECONDS}) > 0) _exit(0);
  (void)pthread_sigmask(SIG_SETMASK, &previous, NULL);
}

void self_restart_prepare(char **arguments) {
  const char *setting = getenv("SHARDLET_SELF_RESTART");
  restart_arguments = arguments;
  is_enabled = setting && !strcmp(setting, "1");
  if (!is_enabled) return;
  // A blocked SIGCONT still resumes the process. It then stays pending, even across execv().
  sigset_t resume;
  (void)sigemptyset(&resume);
  (void)sigaddset(&resume, SIGCONT);
  (void)pthread_sigmask(SIG_BLOCK, &resume, NULL);
  if (!self_restart_is_needed()) return;
  stay_down();
  while (waitpid(-1, NULL, WNOHANG) > 0) continue; // A crash kills the script workers, but does not reap them.
}

bool self_restart_is_needed(void) {
  sigset_t pending;
  return is_enabled && sigpending(&pending) == 0 && sigismember(&pending, SIGCONT) == 1;
}

void self_restart_execute(void) {
  (void)execv("/proc/self/exe", restart_arguments);
}
