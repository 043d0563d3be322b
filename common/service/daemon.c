// Runs a daemon, from parsing its command line until it exits.
#include "common/service/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arguments.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/net/loop/steps.h"
#include "common/net/remote/control.h"
#include "common/net/remote/links.h"
#include "common/net/security/root_variables.h"
#include "common/net/security/security.h"
#include "common/net/scripts/workers.h"
#include "common/net/server/cut.h"
#include "common/query/script/engine.h"
#include "common/query/script/script.h"
#include "common/service/faults/fault_timers.h"
#include "common/service/faults/link_delays.h"
#include "common/service/faults/self_restart.h"
#include "common/service/options/daemon_help.h"
#include "common/service/options/option_effects.h"
#include "common/service/options/option_table.h"
#include "common/service/profiling/report.h"
#include "common/service/start_note.h"
#include "common/service/start_progress.h"

struct process {
  const struct daemon *daemon;
  struct options *options;
  const struct security *security;
  struct loop *loop;
  uv_signal_t signals[3];
  void *state;
  struct operation *quiescing; // NULL outside of that phase
  const char *pid_file;        // the pid file that this process has written and must remove, or NULL
  int ready_fd;                // with --fork, the pipe on which the parent waits for a byte; otherwise -1
  bool started, stopping, failed;
  bool got_sigterm, got_sigint;
  char reason[1200];
  char run_file[256]; // empty if there is none
};

static bool restarts; // the process executes itself again after the shutdown

[[nodiscard]] static bool write_pid_file(struct process *p, struct error *err) {
  const char *path = options_string(p->options, "pidfilepath", NULL);
  if (!path) return true;
  FILE *f = fopen(path, "we");
  if (f) (void)fchmod(fileno(f), 0644); // service managers and scripts of other users read it
  if (f) (void)fprintf(f, "%ld\n", (long)getpid());
  if (!f || fclose(f) != 0) {
    return error_set(
        err, ERR_OperationFailed,
        "cannot write the pid file %s as user %ld: %s: choose another --pidfilepath, or change its folder's "
        "owner",
        path, (long)geteuid(), strerror(errno));
  }
  p->pid_file = path;
  return true;
}

// If this file remains after its process has gone, the container image's health check knows that the daemon has died.
static void write_run_file(struct process *p) {
  const char *prefix = getenv("SHARDLET_RUN_PREFIX");
  if (!prefix) return;
  (void)snprintf(p->run_file, sizeof p->run_file, "%s%s", prefix,
                 options_string(p->options, "port", p->daemon->program));
  int fd = open(p->run_file, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (fd < 0) return;
  (void)fchmod(fd, 0644);
  (void)dprintf(fd, "%ld\n", (long)getpid());
  (void)close(fd);
}

static void remove_own_files(const struct process *p) {
  if (p->pid_file) (void)unlink(p->pid_file);
  if (*p->run_file) (void)unlink(p->run_file);
  start_progress_end();
}

static void stop_signals(struct process *p) {
  for (size_t i = 0; i < sizeof p->signals / sizeof *p->signals; i++) uv_close((uv_handle_t *)&p->signals[i], NULL);
}

static void run_stop(struct operation *op, void *arg) {
  struct process *p = arg;
  fault_timers_stop();
  remotes_close(control_remotes(p->loop));
  p->daemon->stop(op, p->state);
  stop_signals(p);
  loop_stop(p->loop);
}

static void run_quiesce(struct operation *op, void *arg) {
  struct process *p = arg;
  p->daemon->quiesce(op, p->state);
  p->quiescing = NULL;
  (void)operation_start(p->loop, "shutdown", run_stop, p);
}

static void begin_stop(struct process *p, int signal) {
  p->stopping = true;
  log_info("CONTROL", "Received signal", "signal:d error:s", signal, strsignal(signal));
  if (signal == SIGTERM && p->daemon->quiesce)
    p->quiescing = operation_start(p->loop, "quiesce", run_quiesce, p);
  else
    (void)operation_start(p->loop, "shutdown", run_stop, p);
}

static void on_signal(uv_signal_t *handle, int number) {
  struct process *p = handle->data;
  if (number == SIGUSR1) {
    log_reopen();
    return;
  }
  bool is_repeated = number == SIGTERM ? p->got_sigterm : p->got_sigint;
  p->got_sigterm |= number == SIGTERM;
  p->got_sigint |= number == SIGINT;
  if (restarts && p->stopping) { // The shutdown that is under way now ends the process.
    restarts = false;
    return;
  }
  if (p->quiescing) {
    operation_kill(p->quiescing, ERR_InterruptedAtShutdown);
    return;
  }
  // A user who sends SIGINT to end the quiesce phase cannot know whether it has just ended by itself. The first signal
  // of each kind therefore does not interrupt the shutdown.
  if (p->stopping && !is_repeated) return;
  // The signal was repeated, or the daemon has not started and needs no clean shutdown.
  if (p->stopping || !p->started) {
    log_warn("CONTROL", "Exiting immediately", "signal:d", number);
    remove_own_files(p);
    _exit(p->stopping ? 1 : 0);
  }
  begin_stop(p, number);
}

static void watch_signals(struct process *p) {
  static const int numbers[] = {SIGTERM, SIGINT, SIGUSR1};
  for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
    p->signals[i].data = p;
    (void)uv_signal_init(loop_uv(p->loop), &p->signals[i]);
    (void)uv_signal_start(&p->signals[i], on_signal, numbers[i]);
    uv_unref((uv_handle_t *)&p->signals[i]);
  }
}

void daemon_shutdown(struct loop *l) {
  (void)l; // This function sends SIGTERM to its own process, so that all shutdowns take the same path.
  if (self_restart_is_needed()) {
    if (restarts) return;
    restarts = true;
    log_info("CONTROL", "Restarting after the shutdown", NULL);
  }
  (void)kill(getpid(), SIGTERM);
}

enum { EXIT_BAD_OPTIONS = 2, EXIT_NET_ERROR = 48, EXIT_UNCAUGHT = 100 }; // MongoDB's exit codes

static int exit_code_of(const struct error *err) {
  switch (err->code) {
  case ERR_BadValue:
  case ERR_FailedToParse:
  case ERR_InvalidOptions: return EXIT_BAD_OPTIONS;
  case ERR_SocketException: return EXIT_NET_ERROR;
  case ERR_NonExistentPath:
  case ERR_InvalidPath:
  case ERR_LockBusy: return EXIT_UNCAUGHT;
  default: return 1;
  }
}

static int refuse(const struct daemon *d, const char *why, int exit_code) {
  (void)fprintf(stderr, "%s: %s\n", d->program, why);
  return exit_code;
}

static void log_start(struct arena *a, const struct process *p) {
  const char *program = p->daemon->program;
  char host[HOST_NAME_MAX + 1] = "";
  (void)gethostname(host, sizeof host - 1);
  if (!strcmp(program, "mongos")) // MongoDB's router has no such line
    log_info("CONTROL", "Starting", "program:s ownVersion:s pid:l", program, shardlet_own_version, (int64_t)getpid());
  else
    log_info("CONTROL", "MongoDB starting", "pid:l port:l dbPath:s architecture:s host:s program:s ownVersion:s",
             (int64_t)getpid(), (int64_t)options_int(p->options, "port", strcmp(program, "configsvr") ? 27018 : 27019),
             options_string(p->options, "dbpath", "."), "64-bit", host, program, shardlet_own_version);
  bson_t *build = arena_bson(a), *options = arena_bson(a);
  BCON_APPEND(build, "version", BCON_UTF8(shardlet_version), "gitVersion", BCON_UTF8(shardlet_own_version), "modules",
              "[", "]");
  log_info("CONTROL", "Build Info", "buildInfo:b", build);
  options_describe(p->options, options);
  log_info("CONTROL", "Options set by command line", "options:b", options);
}

static void run_start(struct operation *op, void *arg) {
  struct process *p = arg;
  struct error err = {0};
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new(); // the start may reset the operation's arena
  log_start(op->arena, p);
  start_progress_begin(a, (int)options_int(p->options, "port", 0));
  bool up = p->daemon->start(op, p->loop, p->options, &p->state, &err);
  start_progress_end();
  if (!up || !write_pid_file(p, &err)) {
    // Log the error only to a file, because on standard output it would duplicate the message on stderr.
    if (options_has(p->options, "logpath")) log_error("CONTROL", "Cannot start", "error:e", &err);
    // A failed start may have left fibers running, for example those with which a member talks to its replica set. Exit
    // at once, so that they do not outlive the failure. That loses no more than a crash would.
    if (!up) {
      int code = refuse(p->daemon, err.message, exit_code_of(&err));
      (void)fflush(NULL);
      _exit(code);
    }
    (void)snprintf(p->reason, sizeof p->reason, "%s", err.message);
    p->failed = true;
    p->daemon->stop(op, p->state);
    stop_signals(p);
    loop_stop(p->loop);
    return;
  }
  cut_unblock_signals();
  write_run_file(p);
  p->started = true;
  if (p->ready_fd >= 0) {
    (void)!write(p->ready_fd, "r", 1); // This fails only if the waiting parent has exited.
    (void)close(p->ready_fd);
  }
}

// Forks and detaches from the terminal. In the child, returns the descriptor on which it must report that it is ready.
// The parent waits for that report, and exits here with the child's success or failure.
static int go_to_background(void) {
  int ends[2];
  if (pipe(ends) != 0) return -1;
  pid_t child = fork();
  if (child < 0) return -1;
  if (child > 0) {
    (void)close(ends[1]);
    char byte;
    bool ready = read(ends[0], &byte, 1) == 1;
    (void)printf("forked process: %ld\n", (long)child);
    (void)printf(ready ? "child process started successfully, parent exiting\n"
                       : "ERROR: child process failed, see the log file\n");
    (void)fflush(stdout);
    _exit(ready ? 0 : 1);
  }
  (void)close(ends[0]);
  (void)setsid();
  int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  for (int fd = 0; null >= 0 && fd < 3; fd++) (void)dup2(null, fd);
  return ends[1];
}

// Raises the limit on file descriptors, whose default is only 1024 on many systems. Each connection needs one
// descriptor, and each open range file needs three.
static void allow_descriptors(void) {
  struct rlimit files;
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  (void)setrlimit(RLIMIT_NOFILE, &files);
}

static int run(struct process *p) {
  const struct options *o = p->options;
  (void)signal(SIGPIPE, SIG_IGN);
  allow_descriptors();
  links_inherit();
  (void)setenv("UV_THREADPOOL_SIZE", "16", 0);
  const char *zones = options_string(o, "timeZoneInfo", NULL);
  if (zones) (void)setenv("TZDIR", zones, 1); // where common/query/zones.c and the C library look
  (void)mallopt(M_ARENA_MAX, 2);              // the pool's threads allocate little: they need no heaps of their own
  (void)mallopt(M_MXFAST, 0);                 // merging the fast bins after a large sort would be one long step
  memory_adapt_allocator();
  if (options_has(o, "noscripting") || strcasecmp(options_string(o, "javascriptEnabled", "true"), "true") != 0)
    (void)setenv(SCRIPT_SWITCH, "1", 1);
  p->loop = loop_new();
  loop_secure(p->loop, p->security);
  workers_open(p->loop);
  watch_signals(p);
  link_delays_inherit(p->loop);
  (void)operation_start(p->loop, "initandlisten", run_start, p);
  steps_watch(report_slow_step);
  loop_run(p->loop);
  steps_unwatch();
  workers_close(p->loop);
  loop_free(p->loop);
  remove_own_files(p);
  if (p->failed) return refuse(p->daemon, p->reason, EXIT_FAILURE);
  log_info("CONTROL", "Now exiting", NULL);
  log_info("CONTROL", "Shutting down", "exitCode:d", 0);
  return 0;
}

// Chooses a free port for --port 0. The socket stays bound, without listening, until the process exits, so that no
// other process gets the port before this daemon listens on it.
static const char *any_port(struct arena *a) {
  struct sockaddr_in at = {.sin_family = AF_INET};
  socklen_t len = sizeof at;
  int on = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      bind(fd, (struct sockaddr *)&at, sizeof at) != 0 || getsockname(fd, (struct sockaddr *)&at, &len) != 0)
    return "0";
  return arena_printf(a, "%d", ntohs(at.sin_port));
}

// Handles the options that only print something. Returns false if none of them is given.
static bool print_information(struct arena *a, const struct daemon *d, const struct option *table,
                              const struct options *o) {
  if (options_has(o, "help")) {
    daemon_help_print(a, options_has(o, "mongod") ? "mongod" : d->program, d->summary, table);
  } else if (options_has(o, "version")) {
    // The first line is MongoDB's, which tools that start clusters look for.
    (void)printf("%s version v%s\nshardlet %s (%s)\n", strcmp(d->program, "mongos") != 0 ? "db" : "mongos",
                 shardlet_version, shardlet_own_version, d->program);
  } else if (options_has(o, "describeOptions")) {
    option_table_print(table);
  } else {
    return false;
  }
  return true;
}

static char **arguments_for_restart(struct arena *a, const struct process *p, int argc, char **arguments) {
  char **words = arena_zalloc(a, ((size_t)argc + 2) * sizeof *words);
  memcpy((void *)words, (const void *)arguments, (size_t)argc * sizeof *words);
  if (options_has(p->options, "logpath") && !options_has(p->options, "logappend"))
    words[argc] = arena_strdup(a, "--logappend");
  return words;
}

// Returns only after a failure.
static int execute_again(struct arena *a, const struct process *p) {
  (void)fflush(NULL);
  self_restart_execute();
  return refuse(p->daemon, arena_printf(a, "cannot restart: %s", strerror(errno)), EXIT_FAILURE);
}

int daemon_main(const struct daemon *d, int argc, char **argv) {
  if (argc == 2 && !strcmp(argv[1], ENGINE_ARGUMENT)) engine_main();
  memory_count_bson();
  (void)umask(S_IRWXG | S_IRWXO); // data files and logs are private to their owner
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct error err = {0};
  struct process p = {.daemon = d, .ready_fd = -1};
  const struct option *table = options_join(a, d->own_options, option_table(a, !strcmp(d->program, "mongos")));
  char **arguments = arguments_hide_passwords(a, argc, argv);
  p.options = options_parse(a, table, argc, arguments, &err);
  if (!p.options) return refuse(d, err.message, EXIT_BAD_OPTIONS);
  if (print_information(a, d, table, p.options)) return 0;
  if (!options_normalize(a, p.options, &err)) return refuse(d, err.message, EXIT_BAD_OPTIONS);
  if (options_has(p.options, "shutdown"))
    return options_shut_down_owner(a, p.options, &err) ? 0 : refuse(d, err.message, EXIT_FAILURE);
  if (!root_variables_check(a, p.options, ENTRY_DAEMON, options_has(p.options, "checkParameters"), &err))
    return refuse(d, err.message, EXIT_BAD_OPTIONS);
  const char *lock = strcmp(d->program, "mongos") != 0 ? options_lock_path(a, p.options) : NULL;
  bool restarted = self_restart_prepare(arguments_for_restart(a, &p, argc, arguments), lock);
  start_note_expect_daemon(a, true);
  // Tools that start MongoDB look for processes of this name.
  if (options_has(p.options, "mongod")) (void)prctl(PR_SET_NAME, "mongod");
  p.security = security_from_options(a, p.options, &err);
  if (!p.security) return refuse(d, err.message, EXIT_BAD_OPTIONS);
  if (options_int(p.options, "port", -1) == 0) options_set(p.options, "port", any_port(a));
  const char *log_path = options_string(p.options, "logpath", NULL);
  bool background = options_has(p.options, "fork") && !restarted;
  if (background && !log_path)
    return refuse(d, "--fork needs --logpath, because a background process has no standard output", EXIT_BAD_OPTIONS);
  if (!log_open(log_path, options_has(p.options, "logappend"), &err)) return refuse(d, err.message, EXIT_FAILURE);
  if (!options_apply_to_log(a, table, p.options, &err)) return refuse(d, err.message, EXIT_BAD_OPTIONS);
  if (background) {
    p.ready_fd = go_to_background();
    if (p.ready_fd < 0) return refuse(d, "cannot go to the background", EXIT_FAILURE);
  }
  int code = run(&p);
  if (code == 0 && restarts) return execute_again(a, &p);
  if (code == 0) start_note_expect_daemon(a, false);
  return code;
}
