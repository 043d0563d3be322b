#include "deploy/cli/test/test_cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/roster.h"
#include "common/workload/test_run.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/launcher.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/commands.h"

static int run_launcher(struct test_cluster *c, pid_t parent, int description_fd) {
  struct options *o = c->options;
  (void)setsid(); // Ctrl-C is for the command, which may still need the cluster for its cleanup
  (void)dup2(description_fd, STDOUT_FILENO);
  if (!options_has(o, "data")) options_set(o, "temporary", "true");
  if (c->configure) (void)setenv(RUN_VARIABLE, c->run, 1);
  if (c->stand_in) (void)setenv(STAND_IN_VARIABLE, c->stand_in, 1);
  options_set(o, "json", "true");
  options_set(o, "with", arena_printf(c->arena, "%ld", (long)parent));
  // The nine members of a chaos cluster would otherwise spend more time on heartbeats than on a typical suite. The
  // failovers of chaos are leadership transfers, so they do not wait for the longer election timeout.
  struct launch launch = {.options = o,
                          .configure = c->configure,
                          .ready_fd = description_fd,
                          .long_periods = options_has(o, "chaos") && !topology_is_plain(o)};
  return launcher_run(c->arena, &launch);
}

// Returns the launcher's exit code.
static int stop_launcher(const struct test_cluster *c, bool exits_by_itself) {
  int status = 0;
  if (!exits_by_itself) (void)kill(c->launcher, SIGTERM);
  while (waitpid(c->launcher, &status, 0) < 0 && errno == EINTR) continue;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

// Returns the first line that the launcher prints, or NULL if it failed or a signal arrived.
static const bson_t *read_description(struct arena *a, int fd) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  char chunk[4096];
  ssize_t n;
  while (!child_caught_signal() && (n = read(fd, chunk, sizeof chunk)) > 0) buf_add(&text, chunk, (size_t)n);
  bson_t *parsed = bson_new_from_json((const uint8_t *)buf_str(&text), (ssize_t)strcspn(buf_str(&text), "\n"), NULL);
  const bson_t *description = parsed ? doc_copy(a, parsed) : NULL;
  bson_destroy(parsed);
  return description;
}

int test_cluster_start(struct test_cluster *c) {
  int ends[2];
  pid_t parent = getpid();
  if (pipe2(ends, O_CLOEXEC) != 0 || (c->launcher = fork()) < 0) {
    perror("shardlet test: cannot start the cluster");
    return 1;
  }
  if (c->launcher == 0) {
    (void)close(ends[0]);
    int code = run_launcher(c, parent, ends[1]);
    arena_free(c->arena);
    exit(code);
  }
  child_catch_signals();
  (void)close(ends[1]);
  c->description = read_description(c->arena, ends[0]);
  (void)close(ends[0]);
  int signal = child_caught_signal();
  if (c->description) c->data = doc_str(c->description, "data", "");
  if (c->description && !signal) return 0;
  int code = stop_launcher(c, !signal);
  return signal ? EXIT_SIGNAL_BASE + signal : code ? code : 1;
}

const bson_t *test_cluster_status(const struct test_cluster *c) {
  struct error ignored;
  const bson_t *status;
  bson_t *request = doc_of_str(c->arena, "do", "status");
  return launcher_request(c->arena, c->data, request, &status, &ignored) ? status : arena_bson(c->arena);
}

static bool has_state(const bson_t *member, const char *state) {
  return !strcmp(doc_str(member, "state", ""), state);
}

// After `kill --clean`, the state is "stopping" and then "ended".
static bool is_down(const bson_t *member) {
  return has_state(member, "killed") || has_state(member, "stopping") || has_state(member, "ended");
}

static bool has_fault(const bson_t *member) {
  static const char *const fields[] = {"cutFrom", "clientCuts", "stalled", "delayMs", "delayedLinks", "lagMs"};
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    if (doc_has(member, fields[i])) return true;
  return is_down(member) || has_state(member, "paused") || has_state(member, "cut off");
}

// If `target` is NULL, the repair applies to all daemons. The other commands accept and ignore a duration of 0.
// A failure is ignored, because the caller sends every kind of repair, also for faults that do not exist.
static void send_repair(const struct test_cluster *c, const char *command, const char *target) {
  struct error ignored;
  const bson_t *reply;
  bson_t *request = ARENA_BCON(c->arena, "do", BCON_UTF8(command), "duration", BCON_INT64(0), "wait", BCON_BOOL(false));
  if (target) BSON_APPEND_UTF8(request, "what", target);
  (void)launcher_request(c->arena, c->data, request, &reply, &ignored);
}

// One running router, or one member of a plain set, is enough for the report.
static bool can_report(const struct test_cluster *c, const bson_t *member) {
  return topology_is_plain(c->options) || !strcmp(doc_str(member, "set", ""), ROUTER_SET);
}

void test_cluster_repair(const struct test_cluster *c, const bson_t *status) {
  const bson_t **members = array_docs(c->arena, status, "members", NULL);
  bool needs_repair = doc_has(status, "hold");
  for (const bson_t **m = members; *m; m++) needs_repair |= has_fault(*m);
  if (!needs_repair) return;
  // A daemon that does not respond cannot show its other faults, so all repairs are sent.
  send_repair(c, "continue", NULL);
  send_repair(c, "join", NULL);
  send_repair(c, "delay", NULL);
  bool has_reporter = false;
  for (const bson_t **m = members; *m; m++) {
    const char *name = doc_str(*m, "name", "");
    if (is_down(*m)) {
      if (!can_report(c, *m)) send_repair(c, "revive", name);
      continue;
    }
    has_reporter |= can_report(c, *m);
    send_repair(c, "lag", name);
  }
  send_repair(c, "release", NULL);
  if (has_reporter) return;
  struct error ignored; // the request for the report then fails
  const bson_t *reply;
  (void)launcher_request(c->arena, c->data, ARENA_BCON(c->arena, "do", "revive", "wait", BCON_BOOL(true)), &reply,
                         &ignored);
}

const bson_t *test_cluster_report(const struct test_cluster *c, struct error *err) {
  bson_t *request = ARENA_BCON(c->arena, "do", "report", "final", BCON_BOOL(true));
  return request_through_launcher(c->arena, c->data, request, err);
}

void test_cluster_stop(const struct test_cluster *c) {
  (void)stop_launcher(c, false);
}
