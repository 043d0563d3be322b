// See children.h.
#include "tests/support/children.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/assertions.h"
#include "tests/support/wait.h"

// A record is never freed, because a test may request the status long after a check has reaped the child.
struct child {
  struct child *older;
  pid_t pid;
  char name[32], output[320];
  _Atomic bool killed, terminated, paused, may_exit, ended;
  int status; // valid once `ended` is set
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; // for adding and reaping children
static struct child *_Atomic newest;
static _Atomic bool check_failed;

// The test's signal handlers must not run in the child. cmocka's handlers would continue with the next case there.
static void prepare_child(void) {
  static const int handled[] = {SIGTERM, SIGINT, SIGHUP, SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGSYS};
  for (size_t i = 0; i < sizeof handled / sizeof *handled; i++) (void)signal(handled[i], SIG_DFL);
  (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
}

pid_t child_fork(const char *name, const char *output) {
  sigset_t all, mask;
  (void)fflush(stdout);
  (void)sigfillset(&all);
  (void)pthread_sigmask(SIG_SETMASK, &all, &mask);
  pid_t pid = fork();
  if (pid == 0) prepare_child();
  (void)pthread_sigmask(SIG_SETMASK, &mask, NULL);
  assert_true(pid >= 0);
  if (pid == 0) return 0;
  struct child *c = calloc(1, sizeof *c);
  if (!c) abort();
  c->pid = pid;
  (void)snprintf(c->name, sizeof c->name, "%s", name);
  (void)snprintf(c->output, sizeof c->output, "%s", output ? output : "");
  (void)pthread_mutex_lock(&lock);
  c->older = newest;
  newest = c;
  (void)pthread_mutex_unlock(&lock);
  return pid;
}

static struct child *child_of(pid_t pid) {
  struct child *c = newest;
  while (c && c->pid != pid) c = c->older;
  if (!c) fail_msg("The test has not started a process with the pid %d.", (int)pid);
  return c;
}

void child_expect_exit(pid_t pid) {
  child_of(pid)->may_exit = true;
}

bool has_sanitizer_report(const char *path) {
  char line[1024];
  bool found = false;
  FILE *f = fopen(path, "re");
  if (!f) return false;
  while (!found && fgets(line, sizeof line, f)) found = strstr(line, "Sanitizer:") || strstr(line, ": runtime error: ");
  (void)fclose(f);
  return found;
}

// Returns true, and prints the reason, if the child's end was unexpected.
static bool report_end(const struct child *c) {
  if (has_sanitizer_report(c->output))
    print_error("ERROR: %s has a sanitizer report in %s.\n", c->name, c->output);
  else if (WIFSIGNALED(c->status) && !(c->killed && WTERMSIG(c->status) == SIGKILL))
    print_error("ERROR: %s died unexpectedly of signal %d (%s).\n", c->name, WTERMSIG(c->status),
                strsignal(WTERMSIG(c->status)));
  else if (WIFEXITED(c->status) && !c->may_exit && !(c->terminated && WEXITSTATUS(c->status) == 0))
    print_error("ERROR: %s exited unexpectedly with code %d.\n", c->name, WEXITSTATUS(c->status));
  else
    return false;
  return true;
}

void children_check(void) {
  bool unexpected = false;
  (void)pthread_mutex_lock(&lock);
  for (struct child *c = newest; c; c = c->older) {
    if (c->ended || waitpid(c->pid, &c->status, WNOHANG) != c->pid) continue;
    c->ended = true;
    unexpected |= report_end(c);
  }
  (void)pthread_mutex_unlock(&lock);
  if (!unexpected) return;
  check_failed = true;
  fail();
}

bool children_check_has_failed(void) {
  return check_failed;
}

bool child_runs(pid_t pid) {
  children_check();
  return !child_of(pid)->ended;
}

void child_signal(pid_t pid, int number) {
  if (!child_runs(pid)) return;
  if (number == SIGKILL) child_of(pid)->killed = true;
  if (number == SIGTERM || number == SIGINT) child_of(pid)->terminated = true;
  if (number == SIGSTOP || number == SIGCONT) child_of(pid)->paused = number == SIGSTOP;
  (void)kill(pid, number);
}

int child_wait(pid_t pid) {
  WAIT_UNTIL(!child_runs(pid), "%s does not exit.", child_of(pid)->name);
  return child_of(pid)->status;
}

int child_end(pid_t pid, int number) {
  child_signal(pid, number);
  // LeakSanitizer stops an exiting process with SIGSTOP. If a SIGCONT discards that signal, the process never exits.
  if (child_of(pid)->paused) child_signal(pid, SIGCONT);
  return child_wait(pid);
}
