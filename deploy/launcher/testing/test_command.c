// `shardlet test` starts a launcher as a child process, runs the user's command, and publishes the report. The launcher
// watches this process, so the cluster stops and its directory is deleted even if this process is killed.
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "deploy/launcher/access.h"
#include "deploy/launcher/ask.h"
#include "deploy/launcher/launcher.h"
#include "deploy/launcher/testing/child.h"
#include "deploy/launcher/testing/commands.h"
#include "deploy/launcher/testing/publish.h"
#include "deploy/launcher/text.h"

struct test_run {
  struct arena *arena;
  struct command_line *line;
  struct report_settings report;
  const bson_t *configure;
  pid_t launcher;
  const bson_t *cluster; // the launcher's description of the cluster
};

// --- the options ---

static bool check_variables(const struct command_line *line, struct error *err) {
  static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789";
  for (const struct setting *s = NULL; (s = command_line_next(line, "env", s));) {
    size_t len = strcspn(s->text, "=");
    if (!len || strspn(s->text, letters) != len || (s->text[0] >= '0' && s->text[0] <= '9'))
      return error_set(err, ERR_BadValue, "%s: '%.*s' is not a valid name for an environment variable.", s->place,
                       (int)len, s->text);
    if (s->text[len] && !strstr(s->text, "{uri}") && !strstr(s->text, "{host}") && !strstr(s->text, "{port}"))
      return error_set(err, ERR_BadValue, "%s: the value of %.*s must contain {uri}, {host} or {port}.", s->place,
                       (int)len, s->text);
  }
  return true;
}

static bool read_options(struct test_run *t, struct error *err) {
  struct command_line *line = t->line;
  if (line->n_before_dashes || !line->n_words)
    return error_set(err, ERR_BadValue, "shardlet test: put the command after '--', as in: shardlet test -- npm test");
  if (!line->rules.n) command_line_default(line, "shardAll", "true");
  command_line_default(line, "strict", "true");
  command_line_default(line, "port", "0");
  options_set(line->options, "record", "true");
  return check_variables(line, err) && report_settings_read(line, &t->report, err) &&
         publish_check(t->arena, &t->report, err) && configure_command_read(line, &t->configure, err);
}

// --- the cluster ---

static int run_launcher(struct test_run *t, pid_t parent, int description_fd) {
  struct options *o = t->line->options;
  (void)setsid(); // Ctrl-C is for the command, which may still need the cluster for its cleanup
  (void)dup2(description_fd, STDOUT_FILENO);
  if (!options_has(o, "data")) options_set(o, "temporary", "true");
  options_set(o, "json", "true");
  options_set(o, "with", arena_printf(t->arena, "%ld", (long)parent));
  return launcher_run(t->arena, &(struct launch){.options = o, .configure = t->configure, .ready_fd = description_fd});
}

// Returns the launcher's exit code.
static int stop_launcher(const struct test_run *t, bool exits_by_itself) {
  int status = 0;
  if (!exits_by_itself) (void)kill(t->launcher, SIGTERM);
  while (waitpid(t->launcher, &status, 0) < 0 && errno == EINTR) continue;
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

// Returns 0 if the cluster is ready, and otherwise the exit code.
static int start_cluster(struct test_run *t) {
  int ends[2];
  pid_t parent = getpid();
  if (pipe2(ends, O_CLOEXEC) != 0 || (t->launcher = fork()) < 0) {
    perror("shardlet test: cannot start the cluster");
    return 1;
  }
  if (t->launcher == 0) {
    (void)close(ends[0]);
    int code = run_launcher(t, parent, ends[1]);
    arena_free(t->arena);
    exit(code);
  }
  child_catch_signals();
  (void)close(ends[1]);
  t->cluster = read_description(t->arena, ends[0]);
  (void)close(ends[0]);
  int signal = child_caught_signal();
  if (t->cluster && !signal) return 0;
  int code = stop_launcher(t, !signal);
  return signal ? EXIT_SIGNAL_BASE + signal : code ? code : 1;
}

// --- the command's environment ---

static const char *percent_encoded(struct arena *a, const char *s) {
  static const char unreserved[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  for (; *s; s++) buf_printf(&out, strchr(unreserved, *s) ? "%c" : "%%%02X", (unsigned char)*s);
  return arena_strdup(a, buf_str(&out));
}

// With access control and a root user, the connection string includes that user's credentials.
static const char *connection_string(const struct test_run *t) {
  static const char scheme[] = "mongodb://";
  struct arena *a = t->arena;
  const char *uri = doc_str(t->cluster, "uri", scheme), *name, *password;
  struct error ignored; // the launcher has already read the same variables
  if (!access_is_controlled(a, doc_str(t->cluster, "data", "")) ||
      !access_root_credentials(a, &name, &password, &ignored) || !name)
    return uri;
  return arena_printf(a, "%s%s:%s@%s", scheme, percent_encoded(a, name), percent_encoded(a, password),
                      uri + strlen(scheme));
}

static const char *expanded(struct arena *a, const char *value, const char *uri, int port) {
  const char *const placeholders[][2] = {
      {"{uri}", uri}, {"{host}", "127.0.0.1"}, {"{port}", arena_printf(a, "%d", port)}};
  const size_t n = sizeof placeholders / sizeof *placeholders;
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  while (*value) {
    size_t i = 0;
    while (i < n && strncmp(value, placeholders[i][0], strlen(placeholders[i][0])) != 0) i++;
    buf_add(&out, i < n ? placeholders[i][1] : value, i < n ? strlen(placeholders[i][1]) : 1);
    value += i < n ? strlen(placeholders[i][0]) : 1;
  }
  return arena_strdup(a, buf_str(&out));
}

static void set_environment(const struct test_run *t) {
  static const char *const usual[] = {"MONGODB_URI", "MONGO_URL", "MONGO_URI"};
  const char *uri = connection_string(t);
  for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) (void)setenv(usual[i], uri, 1);
  (void)setenv(CLUSTER_VARIABLE, doc_str(t->cluster, "data", ""), 1);
  for (const struct setting *s = NULL; (s = command_line_next(t->line, "env", s));) {
    size_t len = strcspn(s->text, "=");
    const char *value =
        s->text[len] ? expanded(t->arena, s->text + len + 1, uri, (int)doc_i64(t->cluster, "port", 0)) : uri;
    (void)setenv(arena_strndup(t->arena, s->text, len), value, 1);
  }
}

// --- the report ---

static void announce(const struct test_run *t) {
  const struct options *o = t->line->options;
  const char *seed =
      options_has(o, "chaos") ? arena_printf(t->arena, " with chaos (--seed %ld)", options_int(o, "seed", 0)) : "";
  (void)fprintf(stderr, "shardlet: running the command against %s%s\n", doc_str(t->cluster, "uri", ""), seed);
}

// A daemon that exits by itself can make tests fail for reasons that have nothing to do with the application.
static void warn_of_exited_daemons(const struct test_run *t) {
  struct error ignored; // the request for the report prints the error
  const bson_t *status;
  bson_t *request = arena_bson(t->arena), members, member;
  bson_iter_t it;
  BSON_APPEND_UTF8(request, "do", "status");
  if (!launcher_request(t->arena, doc_str(t->cluster, "data", ""), request, &status, &ignored) ||
      !doc_doc(status, "members", &members) || !bson_iter_init(&it, &members))
    return;
  while (bson_iter_next(&it)) {
    iter_doc(&member, &it);
    if (!strcmp(doc_str(&member, "state", ""), "ended"))
      (void)fprintf(stderr, "Warning: %s exited while the command ran. Use --data DIR to keep its log.\n",
                    doc_str(&member, "name", ""));
  }
}

// Returns the exit code that the report asks for.
static int conclude(const struct test_run *t) {
  struct error err = {0};
  bson_t *request = arena_bson(t->arena);
  BCON_APPEND(request, "do", "report", "final", BCON_BOOL(true));
  const bson_t *report = request_through_launcher(t->arena, doc_str(t->cluster, "data", ""), request, &err);
  if (!report) {
    (void)fputs("shardlet test: cannot get the report. ", stderr);
    (void)print_error(&err);
    return 1;
  }
  bool json = options_has(t->line->options, "json"), used = doc_i64(report, "operations", 0) > 0;
  if (used && !json) (void)putchar('\n');
  int code = publish_report(t->arena, report, &t->report, json ? PRINT_JSON : used ? PRINT_TEXT : PRINT_FAILURE);
  if (used) return code;
  (void)fputs("shardlet test: no operation reached the cluster.\n"
              "The command must connect to the address in MONGODB_URI, MONGO_URL or MONGO_URI. If it reads another\n"
              "variable, add --env NAME. If it uses a fixed address, add --port N.\n",
              stderr);
  return 1;
}

int command_test(const char *name, struct command_line *line) {
  struct test_run t = {.arena = line->arena, .line = line};
  struct error err = {0};
  if (!read_options(&t, &err)) return print_error(&err);
  int code = child_check_program(t.arena, line->words[0], &err);
  if (code) (void)print_error(&err);
  if (!code) code = start_cluster(&t);
  if (code) return code;
  security_hide_passwords(line->options);
  set_environment(&t);
  announce(&t);
  code = child_run(line->words);
  warn_of_exited_daemons(&t);
  int verdict = conclude(&t);
  (void)stop_launcher(&t, false);
  return code ? code : verdict;
}
