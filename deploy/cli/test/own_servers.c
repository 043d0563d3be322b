#include "deploy/cli/test/own_servers.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/version.h"
#include "common/bson/doc.h"
#include "common/net/security/root_variables.h"
#include "common/service/options/option_effects.h"
#include "common/service/options/option_table.h"
#include "common/workload/error_journal.h"
#include "common/workload/outage_files.h"
#include "common/workload/statements.h"
#include "common/workload/test_run.h"
#include "deploy/cli/cluster/access.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/programs.h"
#include "deploy/cli/cluster/settings.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/outage/stop.h"
#include "deploy/cli/test/plain_members.h"
#include "deploy/cli/test/test_settings.h"
#include "deploy/cli/text.h"

enum { STOP_POLL_MS = 50 };

static const char settings_file[] = "server.bson";

// --- shardlet test ---

bool own_servers_offer(const struct command_line *line, const bson_t *configure, const char *run) {
  static const char *const inherited[] = {"shards",    "members",      "chaos",      "setParameter", "programs",
                                          "chunkSize", "failoverTime", "realistic",  "oplogSize",    "maxConns",
                                          "strict",    "rollbacks",    "noscripting"};
  struct arena *a = line->arena;
  char self[PATH_MAX] = "", absolute[PATH_MAX];
  bson_t *settings = arena_bson(a), *options = arena_bson(a);
  for (size_t i = 0; i < sizeof inherited / sizeof *inherited; i++) {
    for (const struct setting *s = NULL;
         options_has(line->options, inherited[i]) && (s = command_line_next(line, inherited[i], s));)
      BSON_APPEND_UTF8(options, s->name,
                       !strcmp(s->name, "programs") && realpath(s->text, absolute) ? absolute : s->text);
  }
  BSON_APPEND_DOCUMENT(settings, "options", options);
  BSON_APPEND_BOOL(settings, "declinesAccessControl", access_is_declined(line));
  if (configure) BSON_APPEND_DOCUMENT(settings, "configure", configure);
  const char *link = arena_printf(a, "%s/" OWN_SERVER_PROGRAM, run);
  if (!folder_make(run) || readlink("/proc/self/exe", self, sizeof self - 1) <= 0 || symlink(self, link) != 0 ||
      !file_replace(arena_printf(a, "%s/%s", run, settings_file), bson_get_data(settings), settings->len, false))
    return false;
  (void)setenv("MONGOMS_SYSTEM_BINARY", link, 1);
  (void)setenv("MONGOMS_SYSTEM_BINARY_VERSION_CHECK", "false", 1);
  return true;
}

// --- one server ---

// Returns whether a server parameter concerns logins, encryption, the contents of logs, or faults.
static bool is_protective(struct arena *a, const char *assignment) {
  static const char *const parts[] = {"auth", "scram", "tls", "ssl", "ocsp", "ldap", "redact", "enableTestCommands"};
  const char *name = arena_strndup(a, assignment, strcspn(assignment, "="));
  for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
    if (strcasestr(name, parts[i])) return true;
  return false;
}

// Gives the cluster the protections that mongod's options ask for. The launcher fails if it cannot provide one.
static void adopt_protections(struct arena *a, const struct options *mongod, struct options *cluster) {
  size_t n;
  const char *const *parameters = options_list(mongod, "setParameter", &n);
  for (size_t i = 0; i < n; i++)
    if (is_protective(a, parameters[i])) options_set(cluster, "setParameter", parameters[i]);
  for (const struct option *x = security_group.options; x->name; x++)
    if (options_has(mongod, x->name)) options_set(cluster, x->name, options_string(mongod, x->name, "true"));
  if (options_has(mongod, "maxConns")) options_set(cluster, "maxConns", options_string(mongod, "maxConns", ""));
  if (options_has(mongod, "noscripting") ||
      strcasecmp(options_string(mongod, "javascriptEnabled", "true"), "true") != 0)
    options_set(cluster, "noscripting", "true");
}

[[nodiscard]] static bool read_settings(struct test_cluster *c, const struct options *mongod, char **argv,
                                        struct error *err) {
  struct arena *a = c->arena;
  size_t len;
  const char *data = file_contents(a, arena_printf(a, "%s/%s", c->run, settings_file), &len);
  if (!data || !doc_validate((const uint8_t *)data, len, err))
    return error_set(err, ERR_BadValue, OWN_SERVER_PROGRAM " works only inside of 'shardlet test'.");
  const bson_t *settings = arena_bson_view(a, (const uint8_t *)data, len);
  if (!root_variables_check(a, mongod, ENTRY_DAEMON, doc_bool(settings, "declinesAccessControl", false), err))
    return false;
  root_variables_forget(); // mongod creates no user from them, so the suite expects the localhost exception
  const struct option *table =
      options_join(a, options_join(a, cluster_group.options, up_group.options), rules_group.options);
  c->options = options_parse(a, options_join(a, table, security_group.options), 1, argv, err);
  c->configure = part_at(a, settings, "configure");
  // The suite deletes the directory afterwards, but it may restart the server on it before.
  const char *path = options_string(mongod, "dbpath", NULL);
  if (path) options_set(c->options, "data", arena_printf(a, "%s/shardlet", path));
  options_set(c->options, "setParameter", "syncFiles=false");
  adopt_protections(a, mongod, c->options);
  for (bson_iter_t it = doc_iter(part_at(a, settings, "options")); bson_iter_next(&it);)
    options_set(c->options, bson_iter_key(&it), bson_iter_utf8(&it, NULL));
  options_set(c->options, "port", "0");
  options_set(c->options, "routerPort", options_string(mongod, "port", "27017"));
  options_set(c->options, "bind", options_string(mongod, "bind_ip", "127.0.0.1"));
  c->stand_in = options_string(mongod, "replSet", "");
  return true;
}

// Returns the time between two looks for the real stop of --outage. Returns NULL, which means no limit, in other runs.
static const struct timespec *stop_poll_time(void) {
  static const struct timespec period = {.tv_nsec = STOP_POLL_MS * 1000000L};
  return getenv(OUTAGE_VARIABLE) ? &period : NULL;
}

// Forwards signals to a child until it exits, and returns its wait status. Kills the child if the real stop begins.
// The caller has blocked `watched`.
static int await_server(const char *run, pid_t server, const sigset_t *watched, bool *stopping) {
  int status = 0;
  while (waitpid(server, &status, WNOHANG) == 0) {
    int number = sigtimedwait(watched, NULL, stop_poll_time());
    if (stop_is_in_force(run)) (void)kill(server, SIGKILL);
    if (number <= 0 || number == SIGCHLD) continue;
    *stopping = true;
    (void)kill(server, number);
  }
  return status;
}

// Returns in a child process, and again in a new one `down_ms` after chaos has killed that child, or after the real
// stop. The parent keeps the process id that the suite knows, and it exits when the server does.
// Returns false if no child can be created.
static bool fork_revivable(const char *run, int64_t down_ms) {
  static const int numbers[] = {SIGCHLD, SIGINT, SIGTERM};
  sigset_t watched, before;
  (void)sigemptyset(&watched);
  for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) (void)sigaddset(&watched, numbers[i]);
  (void)signal(SIGCHLD, SIG_DFL);
  for (;;) {
    while (stop_is_in_force(run)) (void)poll(NULL, 0, STOP_POLL_MS);
    (void)sigprocmask(SIG_BLOCK, &watched, &before);
    pid_t parent = getpid(), server = fork();
    bool stopping = false;
    int status = server > 0 ? await_server(run, server, &watched, &stopping) : 0;
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    if (server <= 0) return server == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent;
    if (!stopping && stop_is_in_force(run)) continue;
    if (stopping || !plain_member_crashed(run, server, status))
      _exit(WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_SIGNAL_BASE + WTERMSIG(status));
    (void)poll(NULL, 0, (int)down_ms);
  }
}

// Returns a time in which a set replaces a killed primary. This process has no credentials with which it could follow
// the election.
static int64_t election_ms(const struct options *o, int64_t failover_ms) {
  enum { MARGIN_MS = 2000, REALISTIC_MS = 10000 };
  return MARGIN_MS +
         (!failover_ms && (options_has(o, "realistic") || options_has(o, "rollbacks")) ? REALISTIC_MS : failover_ms);
}

// Replaces this process with one mongod, which the suite initiates itself. Returns false after an error.
[[nodiscard]] static bool become_mongod(const struct test_cluster *c, const struct options *mongod, int argc,
                                        char **argv, struct error *err) {
  enum { OWN_WORDS = 12 };
  struct arena *a = c->arena;
  const struct options *o = c->options;
  size_t n;
  int64_t failover_ms;
  const char *programs = programs_find(a, options_string(o, "programs", NULL));
  const char *const *parameters = options_list(o, "setParameter", &n);
  if (!programs) return error_set(err, ERR_NonExistentPath, "Cannot find shardd.");
  if (!settings_failover_time(o, &failover_ms, err)) return false;
  const char **words = arena_zalloc(a, (OWN_WORDS + n + (size_t)argc) * sizeof *words);
  const char **end = programs_command(a, programs, "shardd", words);
  *end++ = "--mongod";
  *end++ = arena_printf(a, "--setParameter=failoverTimeMillis=%lld", (long long)failover_ms);
  if (options_has(o, "realistic")) *end++ = "--setParameter=realisticFailures=true";
  if (options_has(o, "rollbacks")) *end++ = "--setParameter=rollbacks=true";
  if (options_has(o, "noscripting") && !options_has(mongod, "noscripting")) *end++ = "--noscripting";
  if (options_has(o, "maxConns") && !options_has(mongod, "maxConns"))
    *end++ = arena_printf(a, "--maxConns=%s", options_string(o, "maxConns", ""));
  // A suite stops its servers at its end, so a period of quiescence would only delay the run.
  *end++ = "--setParameter=shutdownTimeoutMillisForSignaledShutdown=0";
  for (size_t i = 0; i < n; i++) *end++ = arena_printf(a, "--setParameter=%s", parameters[i]);
  // A suite for an older version of MongoDB selects an engine that version 8.0 lacks.
  for (int i = 1; i < argc; i++) *end++ = !strcmp(argv[i - 1], "--storageEngine") ? "wiredTiger" : argv[i];
  if (!bson_empty(c->configure)) {
    plain_members_use_settings(a, c->run);
    (void)setenv(STAND_IN_VARIABLE, c->stand_in, 1);
  }
  bool may_crash = getenv(OUTAGE_VARIABLE) || (*c->stand_in && configure_command_injects(a, c->configure, "crashes"));
  if (!may_crash || fork_revivable(c->run, election_ms(o, failover_ms))) (void)execv(words[0], (char *const *)words);
  return error_set(err, ERR_OperationFailed, "Cannot start %s: %s.", words[0], strerror(errno));
}

// Waits for a signal. Meanwhile, it takes the cluster through the real stop of --outage.
static void await_signal(const struct test_cluster *c) {
  struct error err;
  sigset_t all, before;
  (void)sigfillset(&all);
  (void)sigprocmask(SIG_BLOCK, &all, &before);
  for (bool is_stopped = false; !child_caught_signal();) {
    (void)ppoll(NULL, 0, stop_poll_time(), &before);
    if (is_stopped == stop_is_in_force(c->run)) continue;
    is_stopped = !is_stopped;
    if (!(is_stopped ? stop_kill_daemons(c, &err) : stop_revive_daemons(c, &err))) (void)print_error(&err);
  }
  // A tool may send further signals, and they would interrupt the request for the report.
}

int own_server_main(struct arena *a, int argc, char **argv) {
  struct test_cluster c = {.arena = a, .run = dirname(arena_strdup(a, argv[0]))};
  struct error err = {0};
  // An option that mongod does not know or rejects may be a protection, so it is an error here too.
  struct options *mongod = options_parse(a, option_table(a, false), argc, argv, &err);
  if (!mongod || !options_normalize(a, mongod, &err)) return print_error(&err);
  if (options_has(mongod, "version")) return printf("db version v%s\n", shardlet_version) < 0;
  if (!read_settings(&c, mongod, argv, &err)) return print_error(&err);
  if (access(arena_printf(a, "%s/" ERROR_JOURNAL_FILE, c.run), F_OK) == 0) (void)setenv(ERRORS_VARIABLE, "1", 1);
  if (topology_is_plain(c.options) && !become_mongod(&c, mongod, argc, argv, &err)) return print_error(&err);
  int code = test_cluster_start(&c);
  if (code) return code;
  const char *mark = arena_printf(a, "%s/%ld" UNSAVED_SUFFIX, c.run, (long)getpid());
  const char *name = arena_printf(a, "the suite's own server on port %ld", options_int(c.options, "routerPort", 0));
  // Without the mark, the report could omit this server's records silently.
  if (!file_replace(mark, name, strlen(name), false)) {
    (void)error_set(&err, ERR_OperationFailed, "Cannot write %s: %s", mark, strerror(errno));
    test_cluster_stop(&c);
    return print_error(&err);
  }
  // mongodb-memory-server waits for these lines of MongoDB's log.
  (void)printf("Waiting for connections\n%s",
               *c.stand_in ? "Transition to primary complete; database writes are now permitted\n" : "");
  (void)fflush(stdout);
  await_signal(&c);
  if (test_cluster_report(&c, &err)) (void)unlink(mark); // the router saves its records for each report
  test_cluster_stop(&c);
  return 0;
}
