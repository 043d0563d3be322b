// Starts and stops the processes of a fleet. See fleet.h.
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/net/remote/launcher_proof.h"
#include "common/net/remote/links.h"
#include "common/net/server/cut.h"
#include "common/service/faults/fault_timers.h"
#include "common/service/faults/link_delays.h"
#include "common/service/start_progress.h"
#include "deploy/cli/cluster/advertising.h"
#include "deploy/cli/cluster/daemon_command.h"
#include "deploy/cli/cluster/diagnostics.h"
#include "deploy/cli/cluster/fleet.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/process_records.h"

enum { POLL_MS = 20 };

// --- starting ---

// Runs in the child after fork(), so it may make only system calls.
[[noreturn]] static void become(const struct member *m, const char *const *argv, int out, pid_t launcher) {
  sigset_t deferred = cut_signal_set();
  for (int number = 1; number <= SIGTERM; number++) (void)signal(number, SIG_DFL);
  (void)sigprocmask(SIG_SETMASK, &deferred, NULL);
  (void)setsid(); // only the launcher gets Ctrl-C, and it stops the daemons in order
  // A paused process would not handle SIGTERM. SIGKILL is safe, because acknowledged writes are on disk.
  (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != launcher) _exit(1);
  int null = open("/dev/null", O_RDONLY);
  (void)dup2(null, 0);
  (void)dup2(out, 1);
  (void)dup2(out, 2);
  if (m->set->fleet->links) (void)fcntl(m->set->fleet->links_fd, F_SETFD, 0);
  (void)execve(argv[0], (char *const *)argv, environ);
  static const char failed[] = "cannot be executed\n";
  (void)!write(2, failed, sizeof failed - 1); // The exit code reports the failure even without this text.
  _exit(127);
}

bool member_start(struct fleet *f, struct member *m, struct error *err) {
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
  if (!is_router(m) && mkdir(m->name, 0700) == 0) m->created = true;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *const *argv = daemon_command(a, m);
  if (!f->checking) daemon_command_write(a, m, argv);
  int out = open(arena_printf(f->arena, "%s.out", m->name), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
  if (out < 0) return error_set(err, ERR_OperationFailed, "Cannot write to %s.", f->settings.shown);
  (void)setenv("SHARDLET_CONTROL", "control.sock", 1); // see control.h
  launcher_secret_create();
  if (f->links) (void)setenv(LINKS_VARIABLE, arena_printf(f->arena, "%d:%td", f->links_fd, m - f->members), 1);
  link_delays_export(a, m->host);
  advertising_export(a, m);
  // The child inherits the launcher's signal handlers, which would swallow a SIGTERM that arrives before execve().
  sigset_t all, before;
  (void)sigfillset(&all);
  (void)sigprocmask(SIG_SETMASK, &all, &before);
  process_records_expect(m);
  pid_t launcher = getpid(), pid = fork();
  if (pid == 0) become(m, argv, out, launcher);
  (void)sigprocmask(SIG_SETMASK, &before, NULL);
  (void)close(out);
  if (pid < 0) return error_set(err, ERR_OperationFailed, "Cannot start %s: no process can be created.", m->name);
  m->pid = pid;
  m->cut = m->kill_requested = false;
  m->stop_signal = 0;
  fault_timer_cancel((struct fault_key){"kill", .owner = m});
  process_records_update(f);
  return true;
}

// --- stopping ---

void fleet_reap(struct fleet *f, void (*on_end)(struct fleet *f, struct member *m)) {
  for (struct member *m = f->members; m < f->members + f->n; m++) {
    int how;
    if (!m->pid || waitpid(m->pid, &how, WNOHANG) != m->pid) continue;
    m->how = how;
    start_progress_forget_child(m->port);
    // These faults end with the process.
    fault_timer_cancel((struct fault_key){"pause", .owner = m});
    fault_timer_cancel((struct fault_key){"cut", .owner = m});
    on_end(f, m);
    m->pid = 0;
  }
  process_records_update(f); // SIGCHLD also reports a pause and its end.
  event_signal(&f->ended);
}

bool member_reachable(const struct member *m) {
  if (m->external) return !m->silent;
  return m->pid && !m->cut && !member_paused(m);
}

static void ask_to_end(struct member *m, int signal) {
  if (!m->pid) return;
  (void)kill(m->pid, SIGCONT);
  (void)kill(m->pid, signal);
}

static bool any_runs(const struct member *from, const struct member *to) {
  for (; from < to; from++) {
    if (from->pid) return true;
  }
  return false;
}

static void end_members(struct operation *op, struct fleet *f, struct member *from, struct member *to, int signal) {
  struct error ignored;
  bool timed_out;
  for (struct member *m = from; m < to; m++) {
    // A repeated signal would abort the shutdown, but SIGINT after SIGTERM only ends the wait for clients.
    bool ends_wait = signal == SIGINT && m->stop_signal == SIGTERM;
    if (m->stop_signal && signal != SIGKILL && !ends_wait) continue;
    if (m->pid && signal == SIGKILL) diagnostics_before_kill(f, m);
    if (m->pid && process_state(m->pid) != 'Z') m->stop_signal = signal;
    ask_to_end(m, signal);
  }
  // These waits fail only by their timeout, because the launcher kills its operations only after all daemons have
  // exited.
  int64_t until = loop_now_ms(op->loop) + MEMBER_STOP_MS;
  while (any_runs(from, to) && loop_now_ms(op->loop) < until)
    (void)event_wait_for(op, &f->ended, POLL_MS, &timed_out, &ignored);
  for (struct member *m = from; m < to; m++) ask_to_end(m, SIGKILL);
  while (any_runs(from, to)) (void)event_wait_for(op, &f->ended, POLL_MS, &timed_out, &ignored);
}

void member_stop(struct operation *op, struct fleet *f, struct member *m, int signal) {
  end_members(op, f, m, m + 1, signal);
}

void fleet_end(struct operation *op, struct fleet *f) {
  struct member *router = fleet_router(f);
  for (size_t i = 0; i < f->n; i++) ask_to_end(&f->members[i], SIGCONT); // a router may wait for a paused daemon
  // After SIGINT, a router does not wait for its clients. Temporary data needs no clean shutdown.
  if (router && !f->settings.temporary) end_members(op, f, router, router + f->settings.routers, SIGINT);
  // SIGINT also skips or ends the quiesce mode of a member with realisticFailures.
  end_members(op, f, f->members, f->members + f->n, f->settings.temporary ? SIGKILL : SIGINT);
}
