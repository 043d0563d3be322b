// The program `shardlet`: its table of commands, and --help.
#include <stdio.h>
#include <string.h>

#include "common/base/arguments.h"
#include "common/base/version.h"
#include "common/net/security/root_variables.h"
#include "common/service/options/daemon_help.h"
#include "deploy/cli/chunks/command.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/fault_commands.h"
#include "deploy/cli/help.h"
#include "deploy/cli/cluster/launcher.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/plan/command.h"
#include "deploy/cli/ready.h"
#include "deploy/cli/suggestions.h"
#include "deploy/cli/test/commands.h"
#include "deploy/cli/test/own_servers.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/commands.h"

static const struct option_group *const up_groups[] = {&up_group,    &config_group, &help_group,     &cluster_group,
                                                       &rules_group, &report_group, &security_group, NULL};
static const struct option_group *const test_groups[] = {&test_group,  &config_group, &help_group,     &cluster_group,
                                                         &rules_group, &report_group, &security_group, NULL};
static const struct option_group *const report_groups[] = {&selection_group, &router_group, &fetch_group, &config_group,
                                                           &help_group,      &report_group, NULL};
static const struct option_group *const plan_groups[] = {&plan_group, &candidates_group,  &config_group,
                                                         &help_group, &plan_report_group, NULL};
static const struct option_group *const router_groups[] = {&selection_group, &router_group, &help_group, NULL};
static const struct option_group *const watch_groups[] = {&watch_group, &selection_group, &router_group, &help_group,
                                                          NULL};
static const struct option_group *const requests_groups[] = {&requests_group, &selection_group, &router_group,
                                                             &help_group, NULL};
static const struct option_group *const chunks_groups[] = {&chunks_group, &selection_group, &router_group, &help_group,
                                                           NULL};
static const struct option_group *const ready_groups[] = {&ready_group, &help_group, NULL};
static const struct option_group *const logs_groups[] = {&logs_group, &router_group, &help_group, NULL};
static const struct option_group *const cluster_groups[] = {&selection_group, &help_group, NULL};
static const struct option_group *const link_groups[] = {&link_group, &selection_group, &router_group, &help_group,
                                                         NULL};
static const struct option_group *const timed_groups[] = {&timer_group, &selection_group, &router_group, &help_group,
                                                          NULL};
static const struct option_group *const kill_groups[] = {&clean_group,  &timer_group, &selection_group,
                                                         &router_group, &help_group,  NULL};
static const struct option_group *const cut_groups[] = {&link_group,   &close_group, &timer_group, &selection_group,
                                                        &router_group, &help_group,  NULL};
static const struct option_group *const delay_groups[] = {&delay_group,  &timer_group, &selection_group,
                                                          &router_group, &help_group,  NULL};
static const struct option_group *const hold_groups[] = {&hold_group, &selection_group, &router_group, &help_group,
                                                         NULL};
static const struct option_group *const release_groups[] = {&release_group, &selection_group, &router_group,
                                                            &help_group, NULL};
static const struct option_group *const demo_groups[] = {&help_group, NULL};

struct launcher_command {
  const char *name, *arguments, *description;
  const struct option_group *const *groups;
  size_t max_words; // the number of arguments that are not options
  int (*run)(const char *name, struct command_line *line);
  const char *section; // the heading in --help before this command, or NULL
  const char *example; // a command line without the words "shardlet NAME"
  const char *page;    // the page of the manual that describes the command
  const char *details; // a paragraph that only the command's own help prints, or NULL
  struct option_listing listing;
};

static const char process_details[] =
    "If the cluster has no launcher, the command only prints the docker, kubectl or shell command to run instead, "
    "unless it has --for.";

static const struct launcher_command commands[] = {
    {"up", "", "Start a cluster and run it until Ctrl-C. With --shards 0, start a plain replica set.", up_groups, 0,
     launcher_up, "Run a cluster", .example = "--shards 2 --members 3 --detach", .page = "cluster.md",
     .listing = {.common = "shards members routers realistic rollbacks port data detach temporary",
                 .ignored = "clusterAuthMode",
                 .of_test =
                     "shardAll shardKey unsharded testFiles strict chaos seed reject report failOn baseline saveKeys"}},
    {"status", "", "Show each daemon's state, address, process id and injected faults.", router_groups, 1,
     command_status, .example = "--json", .page = "watching.md",
     .details =
         "The exit code is 1 if a replica set has no primary, if no router runs, if the cluster is still "
         "starting, or if a launcher has seen a daemon die unexpectedly. Below the table, the command names each "
         "problem that does not end by itself, with its remedy."},
    {"chunks", "[NAMESPACE]",
     "Show the chunks with their SQLite files, the stale routers, and the balancer's next step.", chunks_groups, 1,
     command_chunks, .example = "shop.orders", .page = "sharding.md#chunks-on-disk",
     .details =
         "Without NAMESPACE, the command shows every sharded collection. It changes nothing, and it refreshes no "
         "routing table. A shard that is down is marked, and the exit code stays 0."},
    {"ready", "", "Exit with 0 if a daemon can serve, and otherwise print the reason.", ready_groups, 0, command_ready,
     .example = "--port 27018", .page = "reference/cli.md#readiness"},
    {"watch", "[-- COMMAND]",
     "Print failures, elections, migrations, stale routers and troubled requests as they occur.", watch_groups,
     SIZE_MAX, command_watch, .example = "--write", .page = "watching.md"},
    {"requests", "", "Explain why your requests waited or failed, and whether their writes were applied.",
     requests_groups, 0, command_requests, .example = "--failed --since 5m", .page = "watching.md#your-requests",
     .details = "The command lists the requests that are waiting now, and then recent ones that failed, took 100 ms or "
                "were retried. To see the path of a fast request, give it the comment \"shardlet\"."},
    {"logs", "[TARGET]", "Print the daemons' logs in time order. Use -f to follow them.", logs_groups, 1, ask_logs,
     .example = "sh1-primary -f", .page = "troubleshooting.md",
     .details =
         "The output starts with the last 64 KiB of each log, and control characters are escaped. A role selects the "
         "member that has it when the command starts. The cluster need not be running. Without a "
         "launcher, as under Compose, the lines come from the daemons' memory, and the command names each daemon that "
         "does not answer."},
    {"down", "", "Stop the cluster.", cluster_groups, 1, ask_down, .example = "--port 27017", .page = "cluster.md",
     .details = "The command also succeeds if no cluster is running. It fails under Compose and Kubernetes, where it "
                "cannot stop the daemons."},
    {"demo", "", "Show a failover that loses no write, and a stale router.", demo_groups, 0, launcher_demo,
     .example = "", .page = "install.md",
     .details =
         "The command starts a temporary cluster, which keeps running after the demonstration until you press Ctrl-C."},

    {"kill", "TARGET", "Kill a daemon with SIGKILL, as in a crash.", kill_groups, 1, command_on_target, "Inject faults",
     .example = "sh1-primary --for 10s", .page = "faults.md#kill-pause-and-cut", .details = process_details},
    {"revive", "[TARGET]", "Restart daemons that have exited.", router_groups, 1, command_on_target, .example = "sh1",
     .page = "faults.md", .details = process_details},
    {"pause", "TARGET", "Freeze a daemon. Its connections stay open, but it does not respond.", timed_groups, 1,
     command_on_target, .example = "sh1-primary --for 10s", .page = "faults.md#kill-pause-and-cut",
     .details = process_details},
    {"stall", "TARGET", "Make a primary complete no write. It still answers heartbeats and reads.", timed_groups, 1,
     command_on_target, .example = "sh1-primary --for 10s", .page = "faults.md#stall-a-primary"},
    {"continue", "[TARGET]", "Resume paused and stalled daemons.", router_groups, 1, command_on_target,
     .example = "sh1", .page = "faults.md",
     .details = "If the cluster has no launcher, the command ends only stalls. For a paused daemon, it prints the "
                "docker, kubectl or shell command to run instead."},
    {"cut", "TARGET", "Disconnect a daemon from the network, or only from the daemons or clients of --from.",
     cut_groups, 1, command_on_target, .example = "sh1-primary --from mongos --for 10s",
     .page = "faults.md#kill-pause-and-cut"},
    {"join", "[TARGET]", "Reconnect disconnected daemons and clients.", link_groups, 1, command_on_target,
     .example = "sh1", .page = "faults.md"},
    {"delay", "TARGET TIME",
     "Delay a daemon's replies by TIME, or give the links of a region or of --from that round trip.", delay_groups, 2,
     command_slow_down, .example = "sh2 200ms --jitter 50ms", .page = "faults.md#delay-and-lag",
     .details = "The time 0 ends the target's delays, and 'shardlet delay 0' ends all delays."},
    {"lag", "TARGET TIME", "Make a secondary apply its log late by TIME, such as 5s. 0 ends the lag.", timed_groups, 2,
     command_slow_down, .example = "sh1-secondary 5s", .page = "faults.md#delay-and-lag"},
    {"hold", "[KIND STEP]",
     "Stop the next migration, commit or resharding at STEP. Without arguments, show the current hold and list the "
     "steps.",
     hold_groups, 2, command_hold, .example = "migration critical-section",
     .page = "faults.md#hold-an-operation-at-a-step",
     .details =
         "The command does not start the operation. For example, run moveChunk afterwards to start a migration."},
    {"release", "", "End the hold and let the held operation continue.", release_groups, 0, command_release,
     .example = "", .page = "faults.md#hold-an-operation-at-a-step"},

    {"step-down", "SET", "Make the primary of a replica set hand over to a secondary.", router_groups, 1,
     command_on_target, "Rehearse maintenance", .example = "sh1", .page = "cluster.md#planned-maintenance"},
    {"restart", "[TARGET]", "Restart the target or the whole cluster cleanly, one daemon at a time.", router_groups, 1,
     command_on_target, .example = "sh1", .page = "cluster.md#planned-maintenance"},

    {"add-shard", "", "Start another shard and add it to the cluster.", router_groups, 0, command_add_shard,
     "Resize a cluster", .example = "--port 27017", .page = "cluster.md#resize-a-cluster"},
    {"remove-shard", "SHARD", "Move all data off a shard and remove it from the cluster.", router_groups, 1,
     command_remove_shard, .example = "sh2", .page = "cluster.md#resize-a-cluster"},

    {"test", "-- COMMAND",
     "Run a test suite or a service on a temporary cluster, and report its sharding and failover bugs. The connection "
     "string is in MONGODB_URI, MONGO_URL and MONGO_URI.",
     test_groups, SIZE_MAX, command_test, "Test an application",
     .example = "--shardKey 'shop.orders={customerId: 1}' --failOn broadcast-write -- npm test",
     .page = "testing-applications.md",
     .details = "The command records operations, and it implies --strict. If no rule gives a shard key, it also "
                "implies --shardAll. With --shards 0, the suite runs on a plain replica set, which has a report only "
                "with --chaos or an option of the report. Without a report, a set of several members still records "
                "operations to explain a failed suite, unless you pass --record=false. --errors and --outage use a "
                "plain set of one member unless you ask for shards.",
     .listing = {.common = "errors outage check chaos shardKey failOn report baseline config env shards",
                 .ignored = "record clusterAuthMode"}},
    {"report", "", "Print the report of a running cluster or replica set.", report_groups, 0, command_report,
     .example = "--report sharding.html", .page = "testing-applications.md",
     .details = "The cluster must record its operations, as after 'shardlet up --record'. With --failOn, the command "
                "fails if the cluster has never done so.",
     .listing = {.common = "report failOn baseline saveKeys clear"}},
    {"label", "[NAME]", "Attach NAME to the findings from now on. Without NAME, remove the label.", router_groups, 1,
     command_between_tests, .example = "checkout", .page = "testing-applications.md#source-lines"},
    {"reset", "", "Delete all documents. Keep collections, indexes, shard keys and users.", router_groups, 0,
     command_between_tests, .example = "--port 27017", .page = "testing-applications.md#between-tests"},
    {"expire", "", "Delete expired documents now, as the TTL monitor would.", router_groups, 0, command_between_tests,
     .example = "--port 27017", .page = "testing-applications.md#between-tests"},

    {"plan", "", "Recommend shard keys from a dump and a query log, and rehearse them.", plan_groups, 0, command_plan,
     "Choose a shard key", .example = "--dump dump --queries mongod.log --report plan.html", .page = "planning.md",
     .details = "The command needs --dump, --queries or both. It reads only the shard keys from the file of --config, "
                "and includes them among the candidates."},
    {0},
};

static const char target_help[] =
    "\nTARGET is a daemon (sh1-2, mongos), a replica set (sh1, cfg) or a role (sh1-primary, sh1-secondary).\n"
    "It can also be a region (region:eu) if the cluster was started with --regions.\n"
    "A plain replica set has targets such as rs0, rs0-2 and rs0-primary.\n"
    "Under Docker Compose, a daemon has the name of its service (sh1a) or of its container.\n"
    "Under Kubernetes, it has the name of its pod, or the end of that name (sh1-0).\n";

// The README presents the same daemons and goals, in the same order.
static const char introduction[] =
    "shardlet runs a MongoDB-compatible sharded cluster that you can break on purpose.\n"
    "\nThe daemons:\n"
    "  mongos     Routes each request to the right shards, using a cached routing table.\n"
    "  configsvr  Records which shard owns each chunk (a range of the shard key), and runs the balancer.\n"
    "  shardd     Stores a shard's chunks in SQLite files, and rejects requests from stale routers.\n"
    "\nWhere to begin:\n"
    "  Start a cluster                     shardlet up --members 3 --routers 2\n"
    "  Kill a primary                      shardlet kill sh1-primary --for 10s\n"
    "  Make a router stale                 shardlet demo\n"
    "  Put your client through a failover  shardlet pause sh1-primary --for 10s\n"
    "  Ask what happened to your requests  shardlet requests\n"
    "  See each chunk's file               shardlet chunks\n"
    "  Find unhandled errors               shardlet test --errors -- npm test\n"
    "  Test a service through an outage    shardlet test --outage -- npm start\n"
    "  Find sharding and transaction bugs  shardlet test --chaos -- npm test\n"
    "  Choose a shard key                  shardlet plan --dump dump/ --queries mongod.log\n";

static void print_commands(struct arena *a) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  buf_printf(&out, "%s", introduction);
  for (const struct launcher_command *c = commands; c->name; c++) {
    if (c->section) buf_printf(&out, "\n%s:\n", c->section);
    help_add_entry(&out, arena_printf(a, "shardlet %s %s", c->name, c->arguments), c->description);
  }
  buf_printf(&out, "%sCommands use the cluster of the current directory. Select another with --data DIR or --port N.\n",
             target_help);
  buf_printf(&out, "Use 'shardlet COMMAND --help' to see an example and the options of a command.\n");
  buf_printf(&out, "The manual starts at %s.\n", manual_location(a, "README.md"));
  (void)fputs(buf_str(&out), stdout);
}

static void print_help(struct arena *a, const struct launcher_command *c) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  if (c->groups == demo_groups)
    buf_printf(&out, "Usage: shardlet %s\n\n", c->name);
  else if (!strncmp(c->arguments, "--", 2))
    buf_printf(&out, "Usage: shardlet %s [options] %s\n\n", c->name, c->arguments);
  else
    buf_printf(&out, "Usage: shardlet %s %s%s[options]\n\n", c->name, c->arguments, *c->arguments ? " " : "");
  text_add_wrapped(&out, c->description, 0, HELP_WIDTH);
  if (c->details) {
    buf_add_byte(&out, '\n');
    text_add_wrapped(&out, c->details, 0, HELP_WIDTH);
  }
  buf_printf(&out, "\nExample:\n  shardlet %s%s%s\n", c->name, *c->example ? " " : "", c->example);
  if (strstr(c->arguments, "TARGET")) buf_printf(&out, "%s", target_help);
  if (c->groups != demo_groups) help_add_options(a, &out, c->groups, c->listing);
  if (strstr(c->arguments, "STEP")) help_add_hold_steps(&out);
  buf_printf(&out, "\nManual: %s\n", manual_location(a, c->page));
  (void)fputs(buf_str(&out), stdout);
}

// A command counts as a change unless it is known to only read.
static bool changes_cluster(const struct launcher_command *c, const struct command_line *line) {
  const struct options *o = line->options;
  if (c->run == command_watch) return options_has(o, "write") || options_has(o, "page") || line->n_words;
  if (c->run == command_report) return options_has(o, "clear");
  if (c->run == command_hold) return line->n_words > 0;
  return c->run != command_status && c->run != command_chunks && c->run != command_requests && c->run != ask_logs;
}

// Names the cluster on standard error, so that scripts can still parse the output. The results of down, reset, expire and
// label name it themselves, and so do the daemons' names under Compose and Helm.
static int run_on_cluster(const struct launcher_command *c, struct command_line *line) {
  struct error ignored;
  bool changes = changes_cluster(c, line);
  locate_select(line, changes);
  if (changes && c->run != ask_down && c->run != command_between_tests && !options_has(line->options, "data") &&
      running_cluster(&ignored))
    (void)fprintf(stderr, "Using the cluster %s.\n", text_plain(line->arena, locate_describe(line)));
  return c->run(c->name, line);
}

static bool selects_cluster(const struct launcher_command *c) {
  for (const struct option_group *const *group = c->groups; *group; group++)
    if (*group == &selection_group || *group == &logs_group) return true;
  return false;
}

static int run_command(struct arena *a, const struct launcher_command *c, int argc, char **argv) {
  struct command_line line;
  struct error err = {0};
  if (!command_line_read(a, c->groups, argc, argv, &line, &err)) {
    const char *advice = c->groups == kill_groups ? suggest_for_signal(a, argv + 1) : NULL;
    if (advice) (void)error_set(&err, ERR_BadValue, "shardlet kill takes no signal. %s", advice);
    return print_error(&err);
  }
  if (options_has(line.options, "help")) {
    print_help(a, c);
    return 0;
  }
  if (c->run == launcher_up && !locate_default_for_up(&line, &err)) return print_error(&err);
  if (line.n_words <= c->max_words) return selects_cluster(c) ? run_on_cluster(c, &line) : c->run(c->name, &line);
  const char *extra = line.words[c->max_words];
  int shown = (int)strcspn(extra, "=:"); // the rest may be a password
  (void)error_set(&err, ERR_BadValue, "shardlet %s: unexpected argument '%.*s%s'. See 'shardlet %s --help'.", c->name,
                  shown, extra, extra[shown] ? "..." : "", c->name);
  return print_error(&err);
}

static const struct launcher_command *find_command(const char *name) {
  const struct launcher_command *c = commands;
  while (c->name && strcmp(c->name, name) != 0) c++;
  return c->name ? c : NULL;
}

static int reject_command(struct arena *a, const char *word) {
  const char *names[sizeof commands / sizeof *commands + 1] = {"help"};
  for (size_t i = 0; commands[i].name; i++) names[i + 1] = commands[i].name;
  size_t shown = strcspn(word, "=:"); // the rest may be a password
  (void)fprintf(stderr, "shardlet: unknown command '%s%s'.\n%s\n", text_plain(a, arena_strndup(a, word, shown)),
                word[shown] ? "..." : "", suggest_command(a, word, names));
  return 2;
}

// The image's scripts read the other spellings and the _FILE form of a variable in this way.
static int print_variable(struct arena *a, const char *name) {
  const char *value;
  struct error err = {0};
  return root_variables_read_one(a, name, &value, &err) ? fputs(value ? value : "", stdout) < 0 : print_error(&err);
}

int main(int argc, char **argv) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  argv = arguments_hide_passwords(a, argc, argv);
  if (argc > 0 && !strcmp(basename(argv[0]), OWN_SERVER_PROGRAM)) return own_server_main(a, argc, argv);
  const char *name = argc > 1 ? argv[1] : "help";
  const struct launcher_command *c = find_command(name);
  if (c) return run_command(a, c, argc - 1, argv + 1);
  if (argc == 3 && !strcmp(name, "--printVariable")) return print_variable(a, argv[2]);
  if (!strcmp(name, "--version")) {
    (void)printf("shardlet %s, compatible with MongoDB %s\n", shardlet_own_version, shardlet_version);
    return 0;
  }
  if (strcmp(name, "help") != 0 && strcmp(name, "--help") != 0 && strcmp(name, "-h") != 0)
    return reject_command(a, name);
  if (argc > 2 && (c = find_command(argv[2])))
    print_help(a, c);
  else
    print_commands(a);
  return 0;
}
