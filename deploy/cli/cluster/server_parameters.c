// The daemons declare their parameters when they start, so the launcher asks them and keeps no list of its own.
#include "deploy/cli/cluster/server_parameters.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "deploy/cli/cluster/programs.h"
#include "deploy/cli/cluster/topology.h"

// `required` has the options without which a daemon exits before it declares its parameters. They are never used.
static const struct {
  const char *name, *required[2];
} daemons[N_DAEMON_PROGRAMS] = {
    {"mongos", {"--configdb=cfg/127.0.0.1:1"}},
    {"configsvr", {"--replSet=cfg", "--dbpath=/nonexistent"}},
    {"shardd", {"--replSet=sh1", "--dbpath=/nonexistent"}},
};

// Runs a program to its end and appends its standard output and standard error to `output`.
[[nodiscard]] static bool run_captured(const char *const *argv, struct buf *output, struct error *err) {
  int ends[2], status;
  pid_t pid;
  posix_spawn_file_actions_t actions;
  if (pipe2(ends, O_CLOEXEC) != 0) return error_set(err, ERR_OperationFailed, "pipe: %s", strerror(errno));
  (void)posix_spawn_file_actions_init(&actions);
  (void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  (void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDERR_FILENO);
  int rc = posix_spawn(&pid, argv[0], &actions, NULL, (char *const *)argv, environ);
  (void)posix_spawn_file_actions_destroy(&actions);
  (void)close(ends[1]);
  char chunk[1024];
  for (ssize_t n; (n = read(ends[0], chunk, sizeof chunk)) > 0;) buf_add(output, chunk, (size_t)n);
  (void)close(ends[0]);
  if (rc) return error_set(err, ERR_OperationFailed, "Cannot run %s: %s", argv[0], strerror(rc));
  if (waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0) return true;
  const char *message = buf_str(output);
  return error_set(err, ERR_BadValue, "%.*s", (int)strcspn(message, "\n"), message);
}

// Marks in `known` and appends to `accepted` the assignments that a daemon accepts.
[[nodiscard]] static bool ask_daemon(struct arena *a, const char *programs, size_t daemon, const char *const *given,
                                     size_t n, bool *known, const char **accepted, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf output = {0};
  const char **argv = arena_zalloc(a, (n + 8) * sizeof *argv);
  const char **end = programs_command(a, programs, daemons[daemon].name, argv);
  *end++ = "--checkParameters";
  *end++ = "--logpath=/dev/null";
  *end++ = "--logappend";
  for (size_t i = 0; i < 2 && daemons[daemon].required[i]; i++) *end++ = daemons[daemon].required[i];
  for (size_t i = 0; i < n; i++) *end++ = arena_printf(a, "--setParameter=%s", given[i]);
  if (!run_captured(argv, &output, err)) return false;
  const char *lines = arena_printf(a, "\n%s", buf_str(&output));
  for (size_t i = 0; i < n; i++) {
    if (!strstr(lines, arena_printf(a, "\n%s\n", given[i]))) continue;
    known[i] = true;
    *accepted++ = given[i];
  }
  return true;
}

bool server_parameters_read(struct arena *a, const struct options *o, const char *programs, struct server_parameters *p,
                            struct error *err) {
  const char *const *given = options_list(o, "setParameter", &p->n);
  bool *known = arena_zalloc(a, p->n + 1);
  for (size_t i = 0; i < p->n; i++) {
    if (!strchr(given[i], '='))
      return error_set(err, ERR_BadValue, "--setParameter %s: expected NAME=VALUE.", given[i]);
  }
  for (size_t d = 0; d < N_DAEMON_PROGRAMS; d++) {
    p->of_program[d] = arena_zalloc(a, (p->n + 1) * sizeof **p->of_program);
    bool runs = !topology_is_plain(o) || !strcmp(daemons[d].name, "shardd");
    if (p->n && runs && !ask_daemon(a, programs, d, given, p->n, known, p->of_program[d], err)) return false;
  }
  for (size_t i = 0; i < p->n; i++) {
    if (!known[i])
      return error_set(err, ERR_BadValue, "--setParameter %.*s: no %s has a parameter of this name.",
                       (int)strcspn(given[i], "="), given[i],
                       topology_is_plain(o) ? "member of a plain replica set" : "daemon");
  }
  return true;
}

const char *const *server_parameters_of(const struct server_parameters *p, const char *program) {
  size_t d = 0;
  while (d + 1 < N_DAEMON_PROGRAMS && strcmp(daemons[d].name, program) != 0) d++;
  return p->of_program[d];
}
