// `shardlet test` starts a cluster, runs the user's command, and publishes the report.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/error_journal.h"
#include "common/workload/outage_files.h"
#include "common/workload/statements.h"
#include "deploy/cli/cluster/access.h"
#include "deploy/cli/cluster/stored_settings.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/baseline_search.h"
#include "deploy/cli/test/environment.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/commands.h"
#include "deploy/cli/test/errors/search.h"
#include "deploy/cli/test/hooks.h"
#include "deploy/cli/test/methods.h"
#include "deploy/cli/test/outage/run.h"
#include "deploy/cli/test/own_servers.h"
#include "deploy/cli/test/plain_members.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/test/repetition.h"
#include "deploy/cli/test/report.h"
#include "deploy/cli/text.h"

struct test_run {
  struct arena *arena;
  struct command_line *line;
  struct report_settings report;
  struct test_cluster cluster;
  const char *run;             // the directory of the hooks and of the files that they share with the routers
  struct error_search *errors; // NULL without --errors
  bool only_explains;          // the run has no report, and it records only to explain a failed command
  const char *loader;          // the result of hooks_write_loader() in such a run, or NULL
};

// --- the options ---

static bool wants_report(const struct command_line *line) {
  static const char *const names[] = {"json", "saveBaseline", "sites", "testFiles", "errors", "outage"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (options_has(line->options, names[i])) return true;
  return !topology_is_plain(line->options) || options_imply_recording(line);
}

[[nodiscard]] static bool read_options(struct test_run *t, struct error *err) {
  struct command_line *line = t->line;
  if (line->n_before_dashes || !line->n_words)
    return error_set(err, ERR_BadValue, "shardlet test: put the command after '--', as in: shardlet test -- npm test");
  const char *folder = options_string(line->options, "data", NULL);
  if (!stored_settings_restore(line, folder, err) || !access_check_root(line, folder, err) ||
      !methods_select(line, err) || !topology_select(line, folder, err) || !environment_check(line, err))
    return false;
  command_line_default(line, "port", "0");
  command_line_default(line, "strict", "true");
  // A suite that has only met a single server may fail because it reads from a secondary.
  t->only_explains = !wants_report(line);
  if (t->only_explains && (options_int(line->options, "members", 0) == 1 || command_line_next(line, "record", NULL)))
    return true;
  if (!topology_is_plain(line->options) && !rules_have_key(&line->rules) && !methods_fail_operations(line->options))
    command_line_default(line, "shardAll", "true");
  command_line_default(line, "sites", "true");
  options_set(line->options, "record", "true");
  return report_settings_read(line, &t->report, err) && publish_check(t->arena, &t->report, err) &&
         configure_command_read(line, t->report.baseline, &t->cluster.configure, err);
}

// --- the run's directory ---

// The routers of an earlier run on the same data directory may have left files.
static void clear_earlier_run(const struct test_run *t) {
  const char *data = options_string(t->line->options, "data", NULL);
  if (data && !folder_in_use(data)) folder_remove(arena_printf(t->arena, "%s/%s", data, t->cluster.run));
}

static void install_helpers(struct test_run *t) {
  t->run = arena_printf(t->arena, "%s/%s", t->cluster.data, t->cluster.run);
  bool has_hooks = options_has(t->line->options, "sites");
  if (has_hooks && t->only_explains) t->loader = hooks_write_loader(t->arena);
  if (has_hooks && !hooks_install(t->arena, t->run, t->loader))
    (void)fprintf(stderr, "Warning: findings will have no source lines, because %s cannot be written: %s.\n", t->run,
                  strerror(errno));
  if (!own_servers_offer(t->line, t->cluster.configure, t->run))
    (void)fprintf(stderr, "Warning: mongodb-memory-server cannot use this run, because %s cannot be written: %s.\n",
                  t->run, strerror(errno));
}

// --- the report ---

static void announce(const struct test_run *t) {
  const struct options *o = t->line->options;
  const char *seed =
      options_has(o, "chaos") ? arena_printf(t->arena, " with chaos (--seed %ld)", options_int(o, "seed", 0)) : "";
  (void)fprintf(stderr, "shardlet: running the command against %s%s\n", doc_str(t->cluster.description, "uri", ""),
                seed);
  if (configure_command_injects(t->arena, t->cluster.configure, "crashes"))
    (void)fputs("shardlet: chaos kills the primary at one operation. " CRASH_ADVICE "\n", stderr);
}

static void warn_of_rollbacks(const struct test_run *t, const bson_t *member) {
  int64_t writes = 0;
  for (const bson_t **rollback = array_docs(t->arena, member, "rollbacks", NULL); *rollback; rollback++)
    writes += doc_i64(*rollback, "writes", 0);
  if (writes)
    (void)fprintf(stderr, "Warning: %s rolled back %s. Use --data DIR to keep its rollback files.\n",
                  doc_str(member, "name", ""), text_count(t->arena, writes, "write"));
}

// A rollback, or a daemon that exits by itself, can make tests fail without any error that names the reason.
static void warn_of_incidents(const struct test_run *t, const bson_t *status) {
  for (const bson_t **member = array_docs(t->arena, status, "members", NULL); *member; member++) {
    warn_of_rollbacks(t, *member);
    if (!strcmp(doc_str(*member, "state", ""), "ended") && !doc_has(*member, "shutDown"))
      (void)fprintf(stderr, "Warning: %s exited while the command ran. Use --data DIR to keep its log.\n",
                    doc_str(*member, "name", ""));
  }
}

// Returns NULL after it has printed an error. A run that only explains failures has a report only after a failure, and
// it ignores errors, because the command may have stopped the members.
static const bson_t *fetch_report(const struct test_run *t, const bson_t *status) {
  struct error err = {0};
  if (t->only_explains && (!t->report.exit_code || child_caught_signal())) return NULL;
  test_cluster_repair(&t->cluster, status);
  if (t->only_explains) return test_cluster_report(&t->cluster, &err);
  const bson_t *report = test_cluster_report(&t->cluster, &err);
  if (!report) {
    (void)fputs("shardlet test: cannot get the report. ", stderr);
    (void)print_error(&err);
  }
  return report;
}

// A fault or a rejection can end the command before any of its operations is recorded.
static bool was_used(struct arena *a, const bson_t *report) {
  return doc_i64(report, "operations", 0) > 0 || doc_has(report, "errors") ||
         !bson_empty(part_at(a, report, "chaos.events")) || !bson_empty(part_at(a, report, "findings")) ||
         !bson_empty(part_at(a, report, "suspects"));
}

// Returns the exit code that the report asks for.
static int conclude(const struct test_run *t, const bson_t *report) {
  bool json = options_has(t->line->options, "json"), used = was_used(t->arena, report);
  bool is_shown = used || report_lacks_records(report);
  if (is_shown && !json) (void)putchar('\n');
  int code = publish_report(t->arena, report, &t->report, json ? PRINT_JSON : is_shown ? PRINT_TEXT : PRINT_FAILURE);
  if (is_shown) return used ? code : 1;
  (void)fputs("shardlet test: no operation reached the cluster.\n", stderr);
  if (t->report.exit_code)
    (void)fprintf(stderr,
                  "The command failed with exit code %d. Its own output should show whether it could not connect.\n",
                  t->report.exit_code);
  (void)fputs(
      "The command must connect to the address in MONGODB_URI, MONGO_URL or MONGO_URI, or use mongodb-memory-server.\n"
      "If it reads another variable, add --env NAME. If it uses a fixed address, add --port N.\n",
      stderr);
  (void)fprintf(stderr, "If it expects %s replica set, add --replSet NAME.\n",
                topology_is_plain(t->line->options) ? "another" : "a");
  return 1;
}

// --- runs ---

// Starts a new cluster, and prepares the environment for the command. Returns 0, or else an exit code.
static int begin_run(struct test_run *t) {
  clear_earlier_run(t);
  hooks_name_sources();
  if (t->errors) (void)setenv(ERRORS_VARIABLE, "1", 1);
  int code = test_cluster_start(&t->cluster);
  (void)unsetenv(ERRORS_VARIABLE);
  if (code) return code;
  environment_set(t->line, &t->cluster);
  install_helpers(t);
  return 0;
}

// Runs the command on a new cluster, and sets t->report.exit_code. Returns NULL if there is no report.
static const bson_t *run_once(struct test_run *t) {
  char **original = environment_copy(t->arena);
  t->report.exit_code = begin_run(t);
  if (t->report.exit_code) return NULL;
  announce(t);
  t->report.exit_code =
      t->errors ? error_search_run(t->errors, t->line->words, &t->cluster, t->run) : child_run(t->line->words);
  const bson_t *status = test_cluster_status(&t->cluster);
  warn_of_incidents(t, status);
  const bson_t *report = t->cluster.configure ? fetch_report(t, status) : NULL;
  test_cluster_stop(&t->cluster);
  if (t->loader) (void)unlink(t->loader);
  environment_restore(original);
  return report;
}

// A baseline that lacks findings would make a later run fail on code that has not changed.
static int refuse_baseline(const struct test_run *t, const bson_t *report) {
  (void)conclude(t, report);
  (void)fputs("shardlet test: the report is incomplete, so no baseline was written.\n", stderr);
  return 1;
}

// An interrupted search, or one that has tested another server, leaves the old file as it is.
static int save_baseline(struct test_run *t) {
  struct baseline_search *search = baseline_search_new(t->arena, t->cluster.configure);
  const bson_t *report = NULL;
  while ((t->cluster.configure = baseline_search_next(search))) {
    report = run_once(t);
    if (!report || child_caught_signal()) return 1;
    if (report_lacks_records(report)) return refuse_baseline(t, report);
    if (!was_used(t->arena, report)) return conclude(t, report);
    baseline_search_add(search, report, t->report.exit_code);
  }
  t->report.baseline = baseline_search_result(search);
  int verdict = conclude(t, report);
  return baseline_search_save(search, &t->report.new_baseline) ? verdict : 1;
}

// The number of operations is unknown before a run, so the seed may select none. Selects one of those that the run has
// counted in that case, and returns true. The operations of the test files come last, because many are only setup.
static bool select_missed_crash(struct test_run *t, const bson_t *report) {
  const bson_t *chaos = part_at(t->arena, report, "chaos");
  int64_t of_application = doc_i64(chaos, "crashCandidates", 0);
  int64_t total = of_application + doc_i64(chaos, "testCrashCandidates", 0);
  if (total <= 0) return false;
  int64_t position = (int64_t)(((uint64_t)doc_i64(chaos, "seed", 0) - 1) % (uint64_t)total) + 1;
  bool in_tests = position > of_application;
  bson_t *configure = doc_clone(t->arena, t->cluster.configure);
  BSON_APPEND_INT64(configure, "crashAt", in_tests ? position - of_application : position);
  BSON_APPEND_BOOL(configure, "crashInTests", in_tests);
  t->cluster.configure = configure;
  (void)fprintf(stderr,
                "shardlet: no primary was killed, so the command runs again with a crash at operation %lld of %lld.\n",
                (long long)position, (long long)total);
  return true;
}

static int run_and_report(struct test_run *t) {
  const bson_t *report = run_once(t);
  if (t->only_explains && report) publish_causes(t->arena, report, &t->report);
  if (t->only_explains) return 0;
  if (report && !t->report.exit_code && !child_caught_signal() && select_missed_crash(t, report)) report = run_once(t);
  return report ? conclude(t, report) : 1;
}

// Returns 0 if the search has ended by itself, and otherwise an exit code.
static int repeat_with_errors(struct test_run *t) {
  while (error_search_continues(t->errors)) {
    char **original = environment_copy(t->arena);
    int code = begin_run(t);
    if (code) return code;
    (void)error_search_run(t->errors, t->line->words, &t->cluster, t->run); // tests are expected to fail
    warn_of_incidents(t, test_cluster_status(&t->cluster));
    test_cluster_stop(&t->cluster);
    environment_restore(original);
  }
  return child_caught_signal() ? EXIT_SIGNAL_BASE + child_caught_signal() : error_search_is_broken(t->errors);
}

static int run_with_errors(struct test_run *t) {
  t->errors = error_search_new(t->arena, t->cluster.configure, t->report.baseline);
  const bson_t *report = run_once(t);
  if (!report || error_search_is_broken(t->errors)) return 1;
  if (!error_search_saw_hook(t->errors)) {
    if (!error_search_saw_operation(t->errors) && !was_used(t->arena, report)) return conclude(t, report);
    (void)fputs("shardlet test: --errors needs the hook for Node.js or Python 3, and no operation came through it.\n"
                "To test a service in another language, use --outage.\n",
                stderr);
    return 1;
  }
  int interruption = repeat_with_errors(t);
  report = error_search_report(t->errors, report);
  if (interruption || !t->report.new_baseline.path) {
    int verdict = conclude(t, report);
    if (t->report.new_baseline.path)
      (void)fputs("shardlet test: the search is incomplete, so no baseline was written.\n", stderr);
    return interruption ? interruption : verdict;
  }
  if (report_lacks_records(report)) return refuse_baseline(t, report);
  struct baseline_search *accepted = baseline_search_new(t->arena, t->cluster.configure);
  baseline_search_adopt(accepted, report, t->report.exit_code, error_search_runs(t->errors));
  t->report.baseline = baseline_search_result(accepted);
  int verdict = conclude(t, report);
  return baseline_search_save(accepted, &t->report.new_baseline) ? verdict : 1;
}

static int run_with_outages(struct test_run *t) {
  (void)setenv(OUTAGE_VARIABLE, "1", 1);
  struct outage_test test = {0};
  int code;
  do {
    char **original = environment_copy(t->arena);
    code = begin_run(t);
    if (code) return code;
    announce(t);
    code = outage_run(&test, t->line, &t->cluster, t->run);
    warn_of_incidents(t, test_cluster_status(&t->cluster));
    test_cluster_stop(&t->cluster);
    environment_restore(original);
  } while (test.needs_control);
  return code;
}

int command_test(const char *name, struct command_line *line) {
  struct test_run t = {.arena = line->arena,
                       .line = line,
                       .cluster = {.arena = line->arena, .options = line->options, .run = RUN_FOLDER}};
  struct error err = {0};
  if (!read_options(&t, &err)) return print_error(&err);
  int code = child_check_program(t.arena, line->words[0], &err);
  if (code) (void)print_error(&err);
  if (code) return code;
  if (options_has(line->options, "outage")) return run_with_outages(&t);
  if (options_has(line->options, "chaos")) t.report.repetition = repetition_text(line);
  int verdict = options_has(line->options, "errors") ? run_with_errors(&t)
                : t.report.new_baseline.path         ? save_baseline(&t)
                                                     : run_and_report(&t);
  return t.report.exit_code ? t.report.exit_code : verdict;
}
