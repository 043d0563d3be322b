#include "deploy/cli/cluster/launcher.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/control.h"
#include "common/net/server/ready_message.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/advertising.h"
#include "deploy/cli/cluster/balancing.h"
#include "deploy/cli/cluster/change_check.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/cluster_ids.h"
#include "deploy/cli/cluster/control.h"
#include "deploy/cli/cluster/demo.h"
#include "deploy/cli/cluster/diagnostics.h"
#include "deploy/cli/cluster/events.h"
#include "deploy/cli/cluster/fleet_status.h"
#include "deploy/cli/cluster/folder.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/log_rotation.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/port_change.h"
#include "deploy/cli/cluster/process_watch.h"
#include "deploy/cli/cluster/recovery.h"
#include "deploy/cli/cluster/member_region.h"
#include "deploy/cli/cluster/region_layout.h"
#include "deploy/cli/cluster/restart.h"
#include "deploy/cli/cluster/set_page.h"
#include "deploy/cli/cluster/start_wait.h"
#include "deploy/cli/cluster/stored_settings.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/plain_members.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/test/router_requests.h"
#include "deploy/cli/text.h"

enum { LOOK_AGAIN_MS = 5, N_SIGNALS = 4 };

struct launcher {
  struct fleet fleet;
  const struct options *options;
  uv_signal_t signals[N_SIGNALS];
  struct process_watch *with;           // the process that the cluster ends with, or NULL
  int ready_fd;                         // of --detach: the parent waits for a byte; -1
  const struct report_settings *report; // NULL if no report is wanted when the cluster stops
  int ready_messages;                   // the number that the container image asks for
  bool serves_page, failed;
};

// --- the end ---

static void close_handles(struct launcher *l) {
  for (size_t i = 0; i < N_SIGNALS; i++) uv_close((uv_handle_t *)&l->signals[i], NULL);
  process_watch_close(l->with);
  control_close(&l->fleet);
}

// A first start that fails binds nobody to its ports.
static void forget_cluster(struct fleet *f) {
  for (size_t i = 0; i < f->n; i++) {
    if (f->members[i].created) folder_remove(f->members[i].name);
  }
  folder_remove("cluster.shape");
  folder_remove(REGIONS_FILE);
  folder_remove(STORED_SETTINGS_FILE);
  folder_remove(SECURITY_FILE);
}

static void say_end(const struct fleet *f) {
  const struct settings *s = &f->settings;
  if (s->json) return;
  if (s->temporary)
    (void)printf("The cluster has stopped, and its data was deleted.\n");
  else if (s->first && !f->up)
    (void)printf("The cluster did not start. Only its logs are kept in %s/.\n", s->shown);
  else
    (void)printf("The cluster has stopped. Its data is kept in %s/.\n", s->shown);
}

static bool is_other(void *ctx, const struct operation *op) {
  return op != ctx;
}

static void publish_final_report(struct operation *op, struct launcher *l) {
  struct error err = {0};
  const bson_t *report;
  enum report_printing printing = l->fleet.settings.json ? PRINT_FAILURE : PRINT_TEXT;
  if (router_final_report(op, &l->fleet, &report, &err)) {
    l->failed |= publish_report(op->arena, report, l->report, printing) != 0;
    return;
  }
  (void)fputs("Cannot get the report. ", stderr);
  (void)print_error(&err);
  l->failed = true;
}

static void end(struct operation *op, void *arg) {
  struct launcher *l = arg;
  struct fleet *f = &l->fleet;
  struct error ignored;
  set_page_close(op, f);
  if (f->up && l->report) publish_final_report(op, l);
  if (!f->settings.json) (void)printf("Stopping the cluster ...\n");
  if (f->up && !f->settings.temporary && f->config && (f->config->leader = set_leader(op, f, f->config)))
    (void)membership_follow_shards(op, f);
  fleet_end(op, f);
  (void)daemons_end(op->arena, "."); // those that somebody has started by hand
  if (f->settings.first && !f->up && !f->settings.temporary) forget_cluster(f);
  say_end(f);
  (void)fflush(stdout);
  remotes_close(f->remotes);
  remotes_close(control_remotes(f->loop));
  while (loop_fibers(f->loop) > 1) {
    operations_kill(f->loop, ERR_InterruptedAtShutdown, is_other, op);
    if (!op_sleep(op, LOOK_AGAIN_MS, &ignored)) break;
  }
  if (f->settings.temporary) diagnostics_keep_logs(f);
  diagnostics_end(f); // a signal terminates the launcher once its handles are closed
  close_handles(l);
  if (f->settings.temporary) folder_remove(f->settings.data);
  loop_stop(f->loop);
}

static void launcher_stop(struct fleet *f) {
  if (f->stopping) return;
  f->stopping = true;
  (void)operation_start(f->loop, "end", end, f); // a launcher begins with its fleet
}

// --- what comes from outside ---

static void on_end(struct fleet *f, struct member *m) {
  bool by_chaos = f->settings.configure && plain_member_crashed(RUN_FOLDER, m->pid, m->how);
  m->kill_requested |= by_chaos;
  diagnostics_note_exit(f, m);
  // A client can reach a plain set before the launcher has reported it as up.
  if (by_chaos && !f->stopping) {
    if (f->up)
      event_say(f, "killed", m, "%s (pid %ld) was killed by chaos, and restarts after the election. " CRASH_ADVICE,
                m->name, (long)m->pid);
    set_unsettle(f, m->set, clock_mono_us());
    member_revive_after_election(m);
    return;
  }
  if (f->stopping || !f->up) return;
  if (m->stop_signal) {
    event_say(f, "stopped", m, "%s (pid %ld) has stopped", m->name, (long)m->pid);
    return;
  }
  m->failed = !m->kill_requested && !(WIFEXITED(m->how) && WEXITSTATUS(m->how) == 0);
  bool restarts = m->failed && f->settings.restart;
  const char *next =
      restarts ? "It will be restarted." : arena_printf(f->arena, "'%s' restarts it.", f->settings.revive_hint);
  if (WIFSIGNALED(m->how) && WTERMSIG(m->how) == SIGKILL)
    event_say(f, "killed", m, "%s (pid %ld) was killed. %s", m->name, (long)m->pid, next);
  else if (WIFSIGNALED(m->how))
    event_say(f, "ended", m, "%s (pid %ld) was terminated by signal %d. See %s/%s.log. %s", m->name, (long)m->pid,
              WTERMSIG(m->how), f->settings.shown, m->name, next);
  else
    event_say(f, "ended", m, "%s (pid %ld) exited with code %d. See %s/%s.log. %s", m->name, (long)m->pid,
              WEXITSTATUS(m->how), f->settings.shown, m->name, next);
  if (restarts) member_restart_later(f, m);
  set_unsettle(f, m->set, clock_mono_us());
}

static void on_signal(uv_signal_t *handle, int number) {
  struct fleet *f = handle->data;
  if (number == SIGCHLD)
    fleet_reap(f, on_end);
  else
    launcher_stop(f);
}

static void watch_signals(struct launcher *l) {
  static const int numbers[N_SIGNALS] = {SIGCHLD, SIGTERM, SIGINT, SIGHUP};
  (void)signal(SIGPIPE, SIG_IGN); // who reads what is said may have ended by the same Ctrl-C
  for (size_t i = 0; i < N_SIGNALS; i++) {
    l->signals[i].data = &l->fleet;
    (void)uv_signal_init(loop_uv(l->fleet.loop), &l->signals[i]);
    if (!signal_is_ignored_by_nohup(numbers[i])) (void)uv_signal_start(&l->signals[i], on_signal, numbers[i]);
  }
}

static void on_with_ended(void *fleet) {
  launcher_stop(fleet);
}

// --- the beginning ---

static const char *kind_of(const struct member *m) {
  static const char *const kinds[] = {[SET_OF_CONFIG_SERVERS] = "config server",
                                      [SET_OF_SHARD] = "shard",
                                      [SET_OF_ROUTERS] = "router",
                                      [SET_PLAIN] = "member"};
  return m->set->removed ? "removed shard" : kinds[m->set->kind];
}

static const char *region_column(struct arena *a, const struct member *m) {
  const char *region = member_region(a, m);
  return region ? arena_printf(a, "%s  ", text_plain(a, region)) : "";
}

static void describe_member(const struct fleet *f, const struct member *m) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  int width = 0;
  for (size_t i = 0; i < f->n; i++) width = BSON_MAX(width, (int)strlen(region_column(a, &f->members[i])));
  (void)printf("  %-8s %-14s %-*s%s    %s/%s.log\n", m->name, kind_of(m), width, region_column(a, m), m->host,
               f->settings.shown, m->name);
}

// Returns the address for mongosh. The shell discovers a plain set from its first member.
static const char *shell_address(const struct fleet *f) {
  const char *uri = arena_printf(f->arena, "mongodb://127.0.0.1:%d%s", f->settings.port, strrchr(f->uri, '/'));
  return strchr(uri, '?') ? arena_printf(f->arena, "\"%s\"", uri) : uri;
}

static void describe(const struct fleet *f) {
  const struct settings *s = &f->settings;
  const char *kept = s->temporary ? "Stop the cluster and delete its data." : "Stop the cluster and keep its data.";
  (void)printf("\nThe cluster is up%s:  %s\n\n", f->routers_wait ? " without its routers" : "", f->uri);
  for (size_t i = 0; i < f->n; i++)
    if (is_router(&f->members[i])) describe_member(f, &f->members[i]);
  for (size_t i = 0; i < f->n; i++)
    if (!is_router(&f->members[i])) describe_member(f, &f->members[i]);
  advertising_describe(f, set_page_port(f));
  bool guarded = s->access.security->access_control,
       viewed = f->routers ? !guarded && !*s->access.uri_options : set_page_port(f) != 0;
  char look[64];
  const char *connect = arena_printf(f->arena, "mongosh %s%s", shell_address(f), s->access.shell_options);
  if (!s->detach) kept = arena_printf(f->arena, "%s So does Ctrl-C.", kept);
  (void)snprintf(look, sizeof look, "http://127.0.0.1:%d/", f->routers ? s->port : set_page_port(f));
  const char *const hints[][2] = {
      {connect, "Connect with the shell."},
      {look, "Open the live view in a browser."},
      {s->down_hint, kept},
      {s->revive_hint, "Restart daemons that have exited."},
  };
  const size_t n = sizeof hints / sizeof *hints;
  int width = 0;
  for (size_t i = 0; i < n; i++) width = (int)strlen(hints[i][0]) > width ? (int)strlen(hints[i][0]) : width;
  (void)printf("\n");
  for (size_t i = 0; i < n; i++)
    if (viewed || hints[i][0] != look) (void)printf("  %-*s   %s\n", width, hints[i][0], hints[i][1]);
  if (guarded && !s->access.root_name)
    (void)printf("\nIf the cluster has no user yet, a client on this machine can create the first one:\n"
                 "  db.getSiblingDB('admin').createUser({user: 'NAME', pwd: passwordPrompt(), roles: ['root']})\n");
  (void)printf("\n");
}

static void describe_testing(struct arena *a, const struct fleet *f, const bson_t *in_force) {
  bson_t list;
  const char *parts = doc_bool(in_force, "shardAll", false) ? ", --shardAll" : "";
  if (doc_doc(in_force, "shardKeys", &list) && !bson_empty(&list))
    parts = arena_printf(a, "%s, %s", parts, text_count(a, bson_count_keys(&list), "shard key rule"));
  if (doc_bool(in_force, "strict", false)) parts = arena_printf(a, "%s, --strict", parts);
  if (doc_doc(in_force, "reject", &list) && !bson_empty(&list)) parts = arena_printf(a, "%s, --reject", parts);
  if (doc_doc(in_force, "chaos", &list) && !bson_empty(&list))
    parts = arena_printf(a, "%s, --chaos with --seed %lld", parts, (long long)doc_i64(in_force, "seed", 0));
  if (*parts) (void)printf("%s: %s.\n", f->routers ? "Sharding tests" : "Failover tests", parts + 2);
  if (doc_bool(in_force, "record", false))
    (void)printf("Operations are recorded. '%s' prints the report.\n", user_command(a, "report"));
  (void)printf("\n");
}

static void describe_as_json(struct operation *op, struct fleet *f) {
  bson_t all = BSON_INITIALIZER;
  status_append(op, f, &all);
  char *json = bson_as_relaxed_extended_json(&all, NULL);
  (void)printf("%s\n", json);
  bson_free(json);
  bson_destroy(&all);
}

// The parent ends; from here on what is said goes to a file.
static void leave_terminal(struct launcher *l) {
  if (l->ready_fd < 0) return;
  int log = open("cluster.log", O_CREAT | O_APPEND | O_WRONLY | O_CLOEXEC, 0600);
  for (int fd = 1; log >= 0 && fd <= 2; fd++) (void)dup2(log, fd);
  if (log > 2) (void)close(log);
  (void)!write(l->ready_fd, "r", 1); // This fails only if the waiting parent has exited.
  (void)close(l->ready_fd);
  l->ready_fd = -1;
}

// Before the router starts: who finds its port open can log in.
[[nodiscard]] static bool create_root(struct operation *op, struct fleet *f, struct error *err) {
  const struct access_settings *s = &f->settings.access;
  return !s->root_name || f->config_is_read_only || f->routers_wait ||
         access_create_root(op, f->remotes, membership_address(op->arena, f->sets), s, err);
}

// Applies the settings to the directory. Changes nothing if they cannot be applied to the replica sets.
[[nodiscard]] static bool apply_settings(struct operation *op, struct fleet *f, struct error *err) {
  const struct settings *s = &f->settings;
  if (s->needs_check && !change_check(op, f, err)) return false;
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "The cluster is shutting down.");
  if (s->moves && !port_change_begin(op->arena, s, err)) return false;
  if (!s->inferred && !settings_keep_shape(s, err)) return false;
  return !s->moves || port_change_run(op, f, err);
}

// Clients connect to all members of a plain set. A set without a majority must start, so that the user can repair it.
[[nodiscard]] static bool open_plain_set(struct operation *op, struct fleet *f, struct error *err) {
  struct error ignored; // warn_of_damaged_sets() reports it
  if (!f->settings.first) set_call_election(op, f->entry);
  if (!fleet_await_primaries(op, f, err) || !set_await_members(op, f->entry, err)) return false;
  return !check_set_now(op, f->entry, &ignored) || create_root(op, f, err);
}

// The routers start last. The first router listens only after it has added the shards, so a wait for it would hide a
// member that has failed to start.
[[nodiscard]] static bool start_all(struct operation *op, struct fleet *f, struct error *err) {
  for (struct member *m = f->members; m < f->initial_members_end; m++)
    if (!m->set->removed && !member_start(f, m, err)) return false;
  for (const struct member *m = f->members; m < f->initial_members_end; m++)
    if (!m->set->removed && !member_await(op, m, err)) return false;
  if (!f->routers) return open_plain_set(op, f, err);
  if (!f->settings.first) f->routers_wait = !routers_can_start(op, f);
  return create_root(op, f, err) && (f->routers_wait || routers_start(op, f, err));
}

// A cluster whose config servers have no majority must start, so that the user can repair it.
[[nodiscard]] static bool configure(struct operation *op, struct fleet *f, const bson_t **in_force, struct error *err) {
  struct error cause;
  *in_force = f->routers ? NULL : f->settings.configure;
  if (!f->routers) return true; // The members have read the settings at their start.
  if (!f->config_is_read_only && !f->routers_wait)
    return balancing_set_chunk_size(op, f, err) && router_configure(op, f, in_force, err);
  if (!f->settings.chunk_mb && !f->settings.configure) return true;
  const char *reason = set_mismatch_text(op->arena, f->sets);
  if (!reason) reason = check_set_now(op, f->sets, &cause) ? "The routers cannot start yet." : cause.message;
  return error_set(err, ERR_OperationFailed,
                   "%s Start the cluster without --chunkSize and the options of sharding tests, and repair it first.",
                   reason);
}

static void warn_of_damaged_sets(struct operation *op, struct fleet *f) {
  const struct roster *r = fleet_look(op, f, NULL);
  struct error cause;
  if (!f->settings.first) (void)membership_follow_shards(op, f);
  for (struct set *set = f->sets; set < f->initial_sets_end; set++) {
    const char *mismatch = set_mismatch_text(op->arena, set);
    if (mismatch) (void)fprintf(stderr, "Warning: %s\n", mismatch);
    if (set->removed || check_electable(r, set, &cause)) continue;
    (void)fprintf(stderr, "Warning: %s Start the missing members, or remove them with a forced reconfiguration.\n",
                  cause.message);
  }
  if (f->routers_wait)
    (void)fprintf(stderr, "Warning: The routers will start when %s.\n", routers_wait_text(op->arena, f));
}

// Users rarely read the daemons' logs, and a container shows only the launcher's output.
static void repeat_startup_warnings(struct operation *op, struct fleet *f) {
  enum { CALL_MS = 2000 };
  const bson_t *reply;
  const char *line;
  struct error ignored;
  bson_t *command = doc_of_str(op->arena, "getLog", "startupWarnings");
  if (!member_reachable(fleet_entry(f)) ||
      !member_call(op, fleet_entry(f), "admin", command, CALL_MS, &reply, &ignored))
    return;
  for (struct array_reader lines = array_at(reply, "log"); array_next_str(&lines, &line);) {
    const char *rest = strstr(line, "\"msg\":"); // libbson rejects the time zone in the line's date
    bson_t *entry = rest ? bson_new_from_json((const uint8_t *)arena_printf(op->arena, "{%s", rest), -1, NULL) : NULL;
    if (entry) (void)fprintf(stderr, "Warning: %s.\n", doc_str(entry, "msg", ""));
    bson_destroy(entry);
  }
}

// Starts the shards that were skipped as removed, if the config servers list them again or cannot be asked.
[[nodiscard]] static bool start_returned_shards(struct operation *op, struct fleet *f, struct error *err) {
  if (f->settings.first || !f->config) return true;
  bool *skipped = arena_zalloc(op->arena, f->n);
  for (size_t i = 0; i < f->n; i++) skipped[i] = f->members[i].set->removed;
  f->config->leader = set_leader(op, f, f->config);
  bool known = membership_follow_shards(op, f);
  for (size_t i = 0; i < f->n; i++) {
    struct member *m = &f->members[i];
    if (!skipped[i] || m->pid || (known && m->set->removed)) continue;
    if (!member_start(f, m, err) || !member_await(op, m, err)) return false;
  }
  return true;
}

// Options are stored only after the daemons have accepted them, so that a failed start does not repeat itself.
[[nodiscard]] static bool keep_settings(struct launcher *l, struct error *err) {
  const struct settings *s = &l->fleet.settings;
  struct arena *a = l->fleet.arena;
  return settings_keep_shape(s, err) &&
         (s->temporary || (region_layout_keep(a, s, err) && stored_settings_write(a, l->options, err)));
}

static void start(struct operation *op, void *arg) {
  struct launcher *l = arg;
  struct fleet *f = &l->fleet;
  struct error err = {0};
  if (f->stopping) return;
  const bson_t *in_force;
  if (apply_settings(op, f, &err) && start_all(op, f, &err) && start_returned_shards(op, f, &err) &&
      keep_settings(l, &err) && fleet_await_primaries(op, f, &err) && configure(op, f, &in_force, &err)) {
    region_layout_await(op, f);
    if (f->stopping) return;
    f->up = true;
    warn_of_damaged_sets(op, f);
    if (f->settings.rollbacks && f->settings.members == 1)
      (void)fprintf(stderr, "Warning: A replica set with one member cannot roll back writes. Add --members 3.\n");
    repeat_startup_warnings(op, f);
    if (l->serves_page && !f->routers && !f->stopping) set_page_open(f);
    if (f->settings.json)
      describe_as_json(op, f);
    else
      describe(f);
    if (in_force && !f->settings.json) describe_testing(op->arena, f, in_force);
    if (!f->routers_wait && !f->settings.json)
      ready_messages_print(l->ready_messages, f->settings.port, f->settings.access.security->tls);
    (void)fflush(stdout);
    if (f->settings.demo) demo_start(f);
    leave_terminal(l);
    log_rotation_start(f);
    recovery_start(f);
  } else if (!f->stopping) {
    (void)fprintf(stderr, "%s\n", err.message + strspn(err.message, "\n"));
    l->failed = true;
    launcher_stop(f);
  }
}

[[nodiscard]] static bool prepare(struct launcher *l, const struct launch *launch, struct error *err) {
  struct fleet *f = &l->fleet;
  if (!settings_read(f->arena, launch->options, &f->settings, err)) return false;
  if (chdir(f->settings.data) != 0)
    return error_set(err, ERR_InvalidPath, "Cannot enter the directory %s.", f->settings.shown);
  if (f->settings.plain_set && launch->configure) {
    const char *run = arena_printf(f->arena, "%s/" RUN_FOLDER, f->settings.data);
    if (!plain_members_write_settings(f->arena, run, launch->configure, err)) return false;
    plain_members_use_settings(f->arena, run);
  }
  return !f->settings.first || keep_settings(l, err);
}

// Returns in the child, with the descriptor on which it says that it is up. The parent ends here, as the child's start
// does.
static int detach(void) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return -1;
  pid_t child = fork();
  if (child == 0) {
    (void)close(ends[0]);
    (void)setsid();
    return ends[1];
  }
  (void)close(ends[1]);
  char byte;
  int how;
  if (child > 0 && read(ends[0], &byte, 1) == 1) _exit(0);
  _exit(child > 0 && waitpid(child, &how, 0) == child && WIFEXITED(how) ? WEXITSTATUS(how) : 1);
}

int launcher_run(struct arena *a, const struct launch *launch) {
  struct launcher l = {.fleet.arena = a,
                       .options = launch->options,
                       .ready_fd = launch->ready_fd,
                       .report = launch->report,
                       .serves_page = launch->serves_page};
  struct fleet *f = &l.fleet;
  struct error err = {0};
  l.ready_messages = ready_messages_take(0);
  if (!log_open("/dev/null", true, &err) || !prepare(&l, launch, &err)) {
    if (f->settings.temporary && f->settings.data) folder_remove(f->settings.data);
    return print_error(&err);
  }
  f->settings.configure = launch->configure;
  f->settings.long_periods = launch->long_periods;
  f->loop = loop_new();
  loop_secure(f->loop, f->settings.access.security);
  f->remotes = remotes_new(f->loop, "shardlet");
  fleet_plan(f);
  membership_load_shards(f);
  watch_signals(&l);
  diagnostics_begin(f);
  f->stop = launcher_stop;
  control_listen(f);
  if (f->settings.with) l.with = process_watch_start(loop_uv(f->loop), (pid_t)f->settings.with, on_with_ended, f);
  (void)operation_start(f->loop, "start", start, &l);
  loop_run(f->loop);
  loop_free(f->loop);
  if (!f->settings.temporary) (void)unlink("cluster.pid");
  return l.failed;
}

int launcher_up(const char *name, struct command_line *line) {
  struct report_settings report;
  struct launch launch = {.options = line->options, .ready_fd = -1, .serves_page = true};
  struct error err = {0};
  const char *folder =
      options_has(line->options, "temporary") ? NULL : options_string(line->options, "data", DEFAULT_FOLDER);
  if (!stored_settings_restore(line, folder, &err) || !access_check_root(line, folder, &err) ||
      !topology_select(line, folder, &err) || !report_settings_read(line, &report, &err) ||
      !publish_check(line->arena, &report, &err) ||
      !configure_command_read(line, report.baseline, &launch.configure, &err))
    return print_error(&err);
  if (report.wanted) launch.report = &report;
  if (options_has(line->options, "detach")) launch.ready_fd = detach();
  return launcher_run(line->arena, &launch);
}

int launcher_demo(const char *name, struct command_line *line) {
  struct error err = {0};
  options_set(line->options, "temporary", "true");
  options_set(line->options, "port", "0");
  options_set(line->options, "members", "3");
  options_set(line->options, "routers", "2");
  options_set(line->options, "demo", "true");
  if (!access_check_root(line, NULL, &err)) return print_error(&err);
  return launcher_run(line->arena, &(struct launch){.options = line->options, .ready_fd = -1});
}
