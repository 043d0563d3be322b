#include "common/tools/control/process_advice.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/control/target.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/faults.h"
#include "common/tools/control/user_commands.h"

static const struct process_command {
  const char *name, *docker, *signal, *otherwise;
  const char *repair; // the command that ends this fault, or NULL
  bool needs_target, repairs;
  bool timed; // the request has `for`
} commands[] = {
    {"kill", "kill", "KILL", "Send SIGKILL to", .repair = "revive", .needs_target = true},
    {"pause", "pause", "STOP", "Send SIGSTOP to", .repair = "continue", .needs_target = true},
    {"continue", "unpause", "CONT", "Send SIGCONT to", .repairs = true},
    {"revive", "start", NULL, "Use the original command line to start", .repairs = true},
    {"restart", "restart", NULL, "Stop and start, one at a time,"},
};

static const struct process_command clean_kill = {
    "kill", "stop", "TERM", "Send SIGTERM to", .repair = "revive", .needs_target = true};

// Returns the beginning of the line about the end of the fault.
static const char *timer_remark(const struct process_command *c) {
  return c->timed ? "\nFaults are turned off, so --for has no effect. " : "\n";
}

static const struct process_command *find_command(const char *name) {
  for (size_t i = 0; i < sizeof commands / sizeof *commands; i++)
    if (!strcmp(name, commands[i].name)) return &commands[i];
  return NULL;
}

bool is_process_command(const char *name) {
  return find_command(name) != NULL;
}

static bool applies(const struct process_command *c, const struct roster_daemon *d) {
  if (!c->repairs) return d->responds || d->silent;
  return !d->responds && d->silent == !strcmp(c->name, "continue");
}

// Selects the daemons whose state fits the command. The primaries come last, as a rolling restart requires.
static struct daemon_list select_fitting(struct arena *a, const struct process_command *c,
                                         const struct daemon_list *asked) {
  struct daemon_list fitting = {0};
  for (int round = 0; round < 3; round++) {
    for (size_t i = 0; i < asked->n; i++) {
      struct roster_daemon *d = asked->items[i];
      if (applies(c, d) && round == (d->is_router ? 2 : daemon_is(d, DAEMON_PRIMARY))) daemon_list_add(a, &fitting, d);
    }
  }
  return fitting;
}

// Returns the host name, which names a container for Docker and a pod for kubectl. Any client can insert a row into
// config.mongos, so the result is NULL for a name that a shell would interpret.
static const char *container_name(struct arena *a, const struct roster_daemon *d) {
  static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
  const char *host = short_host(a, d->id);
  const char *name = doc_str(d->faults, "hostname", arena_strndup(a, host, strcspn(host, ":")));
  return *name != '-' && !name[strspn(name, allowed)] ? name : NULL;
}

static const char *container_names(struct arena *a, const struct daemon_list *daemons) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  for (size_t i = 0; i < daemons->n; i++) {
    const char *name = container_name(a, daemons->items[i]);
    if (name) buf_printf(&text, " %s", name);
  }
  return arena_strdup(a, buf_str(&text));
}

// A pod has the name of its StatefulSet, followed by a hyphen and a number.
static const char *stateful_set_names(struct arena *a, const struct daemon_list *daemons) {
  const char *names = "";
  for (size_t i = 0; i < daemons->n; i++) {
    const char *pod = container_name(a, daemons->items[i]), *end = pod ? strrchr(pod, '-') : NULL;
    int len = end ? (int)(end - pod) : 0;
    if (len && !strstr(arena_printf(a, "%s ", names), arena_printf(a, " %.*s ", len, pod)))
      names = arena_printf(a, "%s %.*s", names, len, pod);
  }
  return names;
}

// Returns a command that sends a signal to the daemons in the pods. A paused daemon cannot report its process id.
static const char *pod_signal_command(struct arena *a, const char *signal, const char *pods, bool several) {
  const char *exec = arena_printf(a, "%s exec%s -- sh -c 'kill -%s $(cat $SHARDLET_RUN_PREFIX*)'", kubectl_command(a),
                                  several ? " $pod" : pods, signal);
  return several ? arena_printf(a, "for pod in%s; do %s; done", pods, exec) : exec;
}

[[nodiscard]] static bool advise_kubectl(struct arena *a, const struct process_command *c,
                                         const struct daemon_list *daemons, struct error *err) {
  const char *kubectl = kubectl_command(a), *pods = container_names(a, daemons);
  if (!strcmp(c->name, "revive"))
    return error_set(err, ERR_IllegalOperation,
                     "Kubernetes restarts a daemon by itself. If it does not, this shows why:\n  %s describe pod%s",
                     kubectl, pods);
  const char *deletion = arena_printf(a, "%s delete pod%s", kubectl, pods), *advice = deletion;
  if (c->signal)
    advice = pod_signal_command(a, c->signal, pods, daemons->n > 1);
  else if (daemons->n > 1)
    advice = arena_printf(a, "%s rollout restart statefulset%s", kubectl, stateful_set_names(a, daemons));
  if (c->signal == clean_kill.signal)
    advice = deletion;
  else if (!strcmp(c->name, "kill"))
    advice = arena_printf(a, "%s\nFor a clean shutdown instead of a crash:\n  %s", advice, deletion);
  if (!strcmp(c->name, "kill"))
    advice = arena_printf(a, "%s%sKubernetes restarts the daemon by itself.", advice, timer_remark(c));
  else if (c->repair)
    advice = arena_printf(a, "%s%sTo end it, run:\n  %s", advice, timer_remark(c),
                          pod_signal_command(a, find_command(c->repair)->signal, pods, daemons->n > 1));
  return error_set(err, ERR_IllegalOperation, "shardlet has no access to Kubernetes. Run this:\n  %s", advice);
}

[[nodiscard]] static bool advise_docker(struct arena *a, const struct process_command *c,
                                        const struct daemon_list *daemons, struct error *err) {
  const char *names = container_names(a, daemons), *alternative = "";
  if (!strcmp(c->name, "continue"))
    alternative = arena_printf(a, "\nAfter 'docker kill -s STOP', run this instead:\n  docker kill -s CONT%s", names);
  // From inside the network, a disconnected container looks like a stopped or a paused one.
  if (c->repairs)
    alternative = arena_printf(a, "%s\nAfter 'docker network disconnect', use 'docker network connect'.", alternative);
  const char *repair = c->repair ? arena_printf(a, "%sTo end it, run:\n  docker %s%s", timer_remark(c),
                                                find_command(c->repair)->docker, names)
                                 : "";
  return error_set(err, ERR_IllegalOperation,
                   "shardlet has no access to Docker. Run this on the host:\n  docker %s%s%s%s", c->docker, names,
                   alternative, repair);
}

[[nodiscard]] static bool advise_signals(const struct process_command *c, const struct daemon_list *daemons,
                                         struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  for (size_t i = 0; i < daemons->n; i++) {
    const struct roster_daemon *d = daemons->items[i];
    long long pid = doc_i64(d->faults, "pid", 0);
    buf_printf(&text, "\n  %s (%s)", d->name, d->id);
    if (pid && c->signal) buf_printf(&text, ": kill -%s %lld", c->signal, pid);
  }
  if (c->repair)
    buf_printf(&text, "%s%s these daemons afterwards.", timer_remark(c), find_command(c->repair)->otherwise);
  return error_set(err, ERR_IllegalOperation, "This cluster has no launcher. %s these daemons on their machines:%s",
                   c->otherwise, buf_str(&text));
}

bool process_advise(const struct roster *r, const char *name, const bson_t *request, struct error *err) {
  struct process_command command = doc_bool(request, "clean", false) ? clean_kill : *find_command(name);
  command.timed = doc_has(request, "for");
  const struct process_command *c = &command;
  const char *what = doc_str(request, "what", NULL);
  struct daemon_list asked;
  if (!what && c->needs_target) return target_fail_missing(r, name, err);
  if (!target_select(r, what, &asked, err)) return false;
  struct daemon_list daemons = select_fitting(r->arena, c, &asked);
  if (!daemons.n && !what)
    return error_set(err, ERR_IllegalOperation, "No daemon seems to need the command %s. See '%s'.", name,
                     user_command(r->arena, "status"));
  if (!daemons.n) daemons = asked;
  if (runs_in_pod())
    (void)advise_kubectl(r->arena, c, &daemons, err);
  else
    (void)(runs_in_container() ? advise_docker(r->arena, c, &daemons, err) : advise_signals(c, &daemons, err));
  if (!faults_are_allowed()) return false;
  const char *remark = c->repairs ? "A kill or a pause with --for ends only when its time is over."
                                  : "With a time, such as --for 10s, shardlet injects this fault itself.";
  return error_set(err, err->code, "%s\n%s", arena_strdup(r->arena, err->message), remark);
}

const char *process_repair_command(struct arena *a, const char *name, enum daemon_status state) {
  const char *repair = state == DAEMON_KILLED || state == DAEMON_ENDED ? "revive"
                       : state == DAEMON_PAUSED                        ? "continue"
                       : state == DAEMON_CUT_OFF                       ? "join"
                                                                       : NULL;
  return repair && user_is_plain_word(name) ? user_command(a, arena_printf(a, "%s %s", repair, name)) : NULL;
}
