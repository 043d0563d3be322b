// Tests the harness itself. Each case runs this program again with the argument "subject", which selects a second group
// of cases. Most of those abort a daemon, and must therefore fail although they assert nothing.
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/integration/sets.h"
#include "tests/support/assertions.h"
#include "tests/support/children.h"

// --- the subject ---

static struct cluster cluster;
static bool abort_in_teardown;

// Bypasses the harness, and leaves the dead daemon for the harness to reap.
static void signal_from_outside(const struct process *p, int number) {
  siginfo_t info;
  assert_int_equal(kill(p->pid, number), 0);
  assert_int_equal(waitid(P_PID, (id_t)p->pid, &info, WEXITED | WNOWAIT), 0);
}

static int start(void **state) {
  cluster_start(&cluster, 0, 0, "");
  return 0;
}

static int stop(void **state) {
  if (abort_in_teardown) signal_from_outside(&cluster.config, SIGABRT);
  cluster_stop(&cluster);
  return 0;
}

static void passes_with_a_restart(void **state) {
  (void)process_end(&cluster.config, SIGKILL);
  process_launch(&cluster.config);
}

static void passes(void **state) {}

static void aborted(void **state) {
  signal_from_outside(&cluster.config, SIGABRT);
}

static void aborted_and_restarted(void **state) {
  aborted(state);
  passes_with_a_restart(state);
}

static void aborted_and_polled(void **state) {
  aborted(state);
  (void)process_runs(&cluster.config);
}

static void aborted_instead_of_an_exit(void **state) {
  aborted(state);
  (void)process_await_exit(&cluster.config);
}

static void aborted_in_the_teardown(void **state) {
  abort_in_teardown = true;
}

static void aborted_secondary(void **state) {
  static struct set s;
  set_start(&s);
  signal_from_outside(set_secondary(&s, 0), SIGABRT);
  set_stop(&s);
}

static void assertion_in_a_child(void **state) {
  pid_t pid = child_fork("the child", NULL);
  assert_int_not_equal(pid, 0);
  child_expect_exit(pid);
  (void)child_wait(pid);
}

static void exited(void **state) {
  signal_from_outside(&cluster.config, SIGTERM);
}

static void killed_during_a_report(void **state) {
  char path[FOLDER_BYTES + 16];
  (void)snprintf(path, sizeof path, "%s/cfg.out", cluster.folder);
  FILE *out = fopen(path, "ae");
  assert_non_null(out);
  (void)fputs("==1==ERROR: AddressSanitizer: heap-use-after-free\n", out);
  (void)fclose(out);
  (void)process_end(&cluster.config, SIGKILL);
}

// --- the checks ---

static const char *program;
static char folder[FOLDER_BYTES], output[1 << 17];

static int make_folder(void **state) {
  folder_make(folder);
  return 0;
}

static int remove_folder(void **state) {
  folder_remove(folder);
  return 0;
}

// Checks the subject's exit code, and that its output contains `text`.
static void expect(const char *pattern, int code, const char *text) {
  char line[1024];
  (void)snprintf(line, sizeof line, "ulimit -c 0; unset SHARDLET_KEEP; TMPDIR='%s' CASE='%s' '%s' subject 2>&1", folder,
                 pattern, program);
  FILE *subject = popen(line, "re");
  assert_non_null(subject);
  output[fread(output, 1, sizeof output - 1, subject)] = 0;
  int status = pclose(subject);
  if (status == W_EXITCODE(code, 0) && strstr(output, text)) return;
  (void)fputs(output, stderr);
  fail_msg("%s has the status %#x. Expected the exit code %d and '%s'.", pattern, (unsigned)status, code, text);
}

static void expect_failure(const char *name, const char *reason) {
  static const char kept[] = "are kept in ";
  char log[FOLDER_BYTES + 16];
  expect(name, 1, reason);
  const char *path = strstr(output, kept);
  assert_non_null(path);
  path += strlen(kept);
  (void)snprintf(log, sizeof log, "%.*s/cfg.log", (int)strcspn(path, "\n"), path);
  assert_int_equal(access(log, R_OK), 0);
}

static void a_dead_daemon_fails_and_keeps_the_logs(void **state) {
  static const char *const names[] = {"aborted",
                                      "aborted_and_restarted",
                                      "aborted_and_polled",
                                      "aborted_instead_of_an_exit",
                                      "aborted_in_the_teardown",
                                      "aborted_secondary",
                                      "assertion_in_a_child"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) expect_failure(names[i], "died unexpectedly of signal 6");
  expect_failure("exited", "cfg exited unexpectedly with code 0");
  expect_failure("killed_during_a_report", "cfg has a sanitizer report");
}

static void a_declared_kill_passes_and_leaves_nothing(void **state) {
  expect("passes*", 0, "2 test(s) run");
  assert_int_equal(rmdir(folder), 0);
}

static void the_launcher_respects_a_reserved_port(void **state) {
  char line[1024];
  int port = free_port();
  (void)snprintf(line, sizeof line,
                 "'%s/shardlet' up --temporary --detach --with %d --port %d 2>&1 | grep -q 'Port %d is in use'",
                 test_bin(), (int)getpid(), port, port);
  assert_int_equal(system(line), 0);
}

// Waits for SIGTERM, and returns true if a SIGCONT has arrived soon afterwards. Both signals must be blocked.
static bool is_resumed_at_its_end(void) {
  sigset_t pending;
  do {
    (void)usleep(1000);
    (void)sigpending(&pending);
  } while (!sigismember(&pending, SIGTERM));
  (void)usleep(50000);
  (void)sigpending(&pending);
  return sigismember(&pending, SIGCONT);
}

static void only_a_paused_child_is_resumed_at_its_end(void **state) {
  sigset_t blocked, former;
  (void)sigemptyset(&blocked);
  (void)sigaddset(&blocked, SIGTERM);
  (void)sigaddset(&blocked, SIGCONT);
  for (int paused = 0; paused <= 1; paused++) {
    (void)sigprocmask(SIG_BLOCK, &blocked, &former);
    pid_t pid = child_fork("the child", NULL);
    if (!pid) _exit(is_resumed_at_its_end());
    (void)sigprocmask(SIG_SETMASK, &former, NULL);
    child_expect_exit(pid);
    if (paused) child_signal(pid, SIGSTOP);
    assert_int_equal(child_end(pid, SIGTERM), W_EXITCODE(paused, 0));
  }
}

static void expect_roles(struct set *s) {
  int n[PROCESS_WRITABLE + 1] = {0};
  for (int i = 0; i < s->n; i++) n[process_role(&s->members[i])]++;
  assert_int_equal(n[PROCESS_WRITABLE], 1);
  assert_int_equal(n[PROCESS_SECONDARY], s->n - 1);
}

static void started_members_serve(void **state) {
  static struct set_cluster c;
  set_cluster_start(&c, SET_MAX_MEMBERS, "");
  struct set *s = &c.shards[0];
  expect_roles(s);
  struct process *killed = set_secondary(s, 0), *other = set_secondary(s, 1);
  (void)process_end(killed, SIGKILL);
  assert_ptr_equal(set_secondary(s, 0), other);
  process_start(killed);
  expect_roles(s);
  (void)process_end(killed, SIGKILL);
  set_restart_all(s);
  expect_roles(s);
  (void)process_end(killed, SIGKILL);
  process_launch(killed);
  assert_int_equal(process_role(set_secondary(s, 0)), PROCESS_SECONDARY);
  set_cluster_stop(&c);
}

int main(int argc, char **argv) {
  const struct CMUnitTest subject[] = {
      cmocka_unit_test(passes),
      cmocka_unit_test(passes_with_a_restart),
      cmocka_unit_test(aborted),
      cmocka_unit_test(aborted_and_restarted),
      cmocka_unit_test(aborted_and_polled),
      cmocka_unit_test(aborted_instead_of_an_exit),
      cmocka_unit_test(aborted_in_the_teardown),
      cmocka_unit_test(aborted_secondary),
      cmocka_unit_test(assertion_in_a_child),
      cmocka_unit_test(exited),
      cmocka_unit_test(killed_during_a_report),
  };
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(a_dead_daemon_fails_and_keeps_the_logs, make_folder, remove_folder),
      cmocka_unit_test_setup_teardown(a_declared_kill_passes_and_leaves_nothing, make_folder, remove_folder),
      cmocka_unit_test(the_launcher_respects_a_reserved_port),
      cmocka_unit_test(only_a_paused_child_is_resumed_at_its_end),
      cmocka_unit_test(started_members_serve),
  };
  program = argv[0];
  mongoc_init();
  int failed = argc > 1 ? cmocka_run_group_tests(subject, start, stop) : cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
