// The command's parent is a supervisor process. The supervisor is a subreaper, so it inherits every orphaned descendant
// of the command, and the kernel signals it if `shardlet test` dies. All three processes stay in the terminal's
// foreground process group, so the command can read the terminal and receives Ctrl-C directly.
#include "deploy/cli/test/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "deploy/cli/test/leftovers.h"

enum {
  COMMAND_GRACE_SECONDS = 10, // from a forwarded signal until the command is killed
  PARENT_DIED = SIGUSR1,
  NO_SIGNAL = 0, // forwarding it only starts the command's grace period
};

// The value of this signal is the one to forward. The supervisor ignores the others, because the command may have got them too.
// It must be a real-time signal, because the kernel would merge an ordinary one with one that pkill has just sent.
#define FORWARD SIGRTMIN

static const int forwarded[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
enum { N_FORWARDED = sizeof forwarded / sizeof *forwarded };

static volatile sig_atomic_t supervisor, caught;

// --- before the start ---

static int exit_code_for_file(const char *path) {
  struct stat about;
  if (stat(path, &about) != 0) return EXIT_NOT_FOUND;
  return S_ISREG(about.st_mode) && access(path, X_OK) == 0 ? 0 : EXIT_CANNOT_EXECUTE;
}

int child_check_program(struct arena *a, const char *program, struct error *err) {
  const char *path = getenv("PATH");
  int code = strchr(program, '/') ? exit_code_for_file(program) : EXIT_NOT_FOUND;
  char *rest = strchr(program, '/') || !*program ? NULL : arena_strdup(a, path ? path : "/bin:/usr/bin");
  while (rest && code) {
    const char *directory = strsep(&rest, ":");
    int here = exit_code_for_file(arena_printf(a, "%s/%s", *directory ? directory : ".", program));
    if (here < code) code = here;
  }
  if (code)
    (void)error_set(err, ERR_NonExistentPath, "shardlet: the command '%s' %s.", program,
                    code == EXIT_NOT_FOUND ? "was not found" : "is not executable");
  return code;
}

// --- the supervisor ---

[[noreturn]] static void execute(const char *const *argv, const sigset_t *mask) {
  for (size_t i = 0; i < N_FORWARDED; i++) {
    if (signal(forwarded[i], SIG_DFL) == SIG_IGN) (void)signal(forwarded[i], SIG_IGN); // as nohup left it
  }
  (void)signal(SIGPIPE, SIG_DFL);
  (void)sigprocmask(SIG_SETMASK, mask, NULL);
  (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
  (void)execvp(argv[0], (char *const *)argv);
  int cause = errno;
  (void)fprintf(stderr, "shardlet: cannot run %s: %s.\n", argv[0], strerror(cause));
  _exit(cause == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_EXECUTE);
}

static int exit_code_of(int status) {
  return WIFSIGNALED(status) ? EXIT_SIGNAL_BASE + WTERMSIG(status) : WEXITSTATUS(status);
}

static int wait_for_command(pid_t command, pid_t parent, const sigset_t *watched) {
  bool deadline_set = false;
  while (getppid() == parent) {
    siginfo_t info;
    int status, number = sigwaitinfo(watched, &info);
    if (number == SIGCHLD) {
      for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
        if (pid == command) return exit_code_of(status);
    } else if (number == SIGALRM) {
      (void)kill(command, SIGKILL);
    } else if (number == FORWARD) {
      (void)kill(command, info.si_value.sival_int);
      if (!deadline_set) (void)alarm(COMMAND_GRACE_SECONDS);
      deadline_set = true;
    }
  }
  return EXIT_FAILURE;
}

[[noreturn]] static void supervise(const char *const *argv, pid_t parent, const sigset_t *watched, const sigset_t *mask,
                                   bool spares_daemons) {
  (void)prctl(PR_SET_NAME, "shardlet-child");
  (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
  (void)prctl(PR_SET_PDEATHSIG, PARENT_DIED);
  pid_t command = fork();
  if (command == 0) execute(argv, mask);
  if (command < 0) perror("shardlet: fork");
  closefrom(STDERR_FILENO + 1); // The caller must be able to close its connections.
  int code = command < 0 ? EXIT_CANNOT_EXECUTE : wait_for_command(command, parent, watched);
  leftovers_terminate(spares_daemons);
  _exit(code);
}

static void redirect(const char *output) {
  int in = open("/dev/null", O_RDONLY | O_CLOEXEC), out = open(output, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (in >= 0 && out >= 0 && dup2(in, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0 &&
      dup2(out, STDERR_FILENO) >= 0)
    return;
  (void)fprintf(stderr, "shardlet: cannot write %s: %s.\n", output, strerror(errno));
  _exit(EXIT_CANNOT_EXECUTE);
}

// --- shardlet test ---

static void forward(pid_t to, int number) {
  if (to > 0) (void)sigqueue(to, FORWARD, (union sigval){.sival_int = number});
}

// The terminal sends Ctrl-C to the whole process group. Many test runners abort their cleanup if it arrives twice.
static void on_signal(int number, siginfo_t *info, void *context) {
  int saved = errno;
  bool from_keyboard = info->si_code == SI_KERNEL && number != SIGHUP;
  caught = number;
  if (!from_keyboard) forward(supervisor, number);
  errno = saved;
}

bool signal_is_ignored_by_nohup(int number) {
  struct sigaction before;
  return number == SIGHUP && sigaction(SIGHUP, NULL, &before) == 0 && before.sa_handler == SIG_IGN;
}

void child_catch_signals(void) {
  struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};
  for (size_t i = 0; i < N_FORWARDED; i++)
    if (!signal_is_ignored_by_nohup(forwarded[i])) (void)sigaction(forwarded[i], &action, NULL);
  (void)signal(SIGCHLD, SIG_DFL);
  (void)signal(SIGPIPE, SIG_IGN);
}

int child_caught_signal(void) {
  return caught;
}

struct child child_start(const char *const *argv, struct child_options options) {
  sigset_t watched, mask;
  (void)sigemptyset(&watched);
  for (size_t i = 0; i < N_FORWARDED; i++) (void)sigaddset(&watched, forwarded[i]);
  (void)sigaddset(&watched, SIGCHLD);
  (void)sigaddset(&watched, SIGALRM);
  (void)sigaddset(&watched, PARENT_DIED);
  (void)sigaddset(&watched, FORWARD);
  (void)fflush(NULL);
  (void)sigprocmask(SIG_BLOCK, &watched, &mask);
  pid_t parent = getpid(), pid = caught ? -1 : fork();
  if (pid == 0 && options.output) redirect(options.output);
  if (pid == 0 && options.spares_output) (void)dup2(STDERR_FILENO, STDOUT_FILENO);
  if (pid == 0) supervise(argv, parent, &watched, &mask, options.spares_daemons);
  if (pid < 0 && !caught) perror("shardlet: fork");
  if (!options.is_secondary) supervisor = pid;
  (void)sigprocmask(SIG_SETMASK, &mask, NULL);
  if (pid < 0) return (struct child){.exit_code = caught ? EXIT_SIGNAL_BASE + caught : EXIT_CANNOT_EXECUTE};
  return (struct child){.supervisor = pid};
}

static bool reap(struct child *c, int flags) {
  int status = 0;
  pid_t pid;
  if (!c->supervisor) return true;
  while ((pid = waitpid(c->supervisor, &status, flags)) < 0 && errno == EINTR) continue;
  if (pid == 0) return false;
  if (supervisor == c->supervisor) supervisor = 0;
  *c = (struct child){.exit_code = exit_code_of(status)};
  return true;
}

bool child_poll(struct child *c) {
  return reap(c, WNOHANG);
}

void child_forward(const struct child *c, int number) {
  forward(c->supervisor, number);
}

void child_kill(const struct child *c) {
  if (c->supervisor) (void)kill(c->supervisor, SIGALRM);
}

void child_stop(struct child *c) {
  child_forward(c, caught && supervisor == c->supervisor ? NO_SIGNAL : SIGTERM);
  (void)reap(c, 0);
}

int child_run(const char *const *argv) {
  struct child c = child_start(argv, (struct child_options){0});
  (void)reap(&c, 0);
  return c.exit_code;
}
