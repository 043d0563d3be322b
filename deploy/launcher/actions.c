#include "deploy/launcher/actions.h"

#include <signal.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "deploy/launcher/events.h"
#include "deploy/launcher/folder.h"
#include "deploy/launcher/leaders.h"

enum { REAP_MS = 10000, START_MS = 30000, LOOK_AGAIN_MS = 10 };

// --- which daemons are meant ---

struct pick {
  struct member **members;
  size_t n;
};

static void pick_set(struct fleet *f, const struct set *set, struct pick *p) {
  for (struct member *m = NULL; (m = fleet_next(f, m, set));) p->members[p->n++] = m;
}

static struct member *a_secondary(struct operation *op, struct fleet *f, const struct set *set) {
  const char **states = arena_zalloc(op->arena, f->n * sizeof *states);
  fleet_look(op, f, states);
  for (size_t i = 0; i < f->n; i++) {
    if (f->members[i].set == set && !strcmp(states[i], "secondary")) return &f->members[i];
  }
  return NULL;
}

// "sh1-primary", "sh1-secondary".
static bool pick_role(struct operation *op, struct fleet *f, const char *what, struct pick *p, struct error *err) {
  for (size_t i = 0; i < f->n_sets; i++) {
    struct set *set = &f->sets[i];
    size_t n = strlen(set->name);
    if (strncmp(what, set->name, n) != 0 || what[n] != '-') continue;
    bool primary = !strcmp(what + n + 1, "primary");
    if (!primary && strcmp(what + n + 1, "secondary") != 0) continue;
    struct member *m = primary ? set_leader(op, f, set) : a_secondary(op, f, set);
    if (!m) return error_set(err, ERR_BadValue, "%s has no %s now", set->name, what + n + 1);
    p->members[p->n++] = m;
    return true;
  }
  return error_set(err, ERR_BadValue,
                   "there is no '%s': name a daemon ('shardlet status' lists them), a set, or sh1-primary, "
                   "sh1-secondary",
                   what);
}

static bool pick_members(struct operation *op, struct fleet *f, const char *what, struct pick *p, struct error *err) {
  p->members = arena_alloc(op->arena, f->n * sizeof *p->members);
  for (size_t i = 0; i < f->n; i++) {
    if (!what || !strcmp(what, f->members[i].name)) p->members[p->n++] = &f->members[i];
  }
  for (size_t i = 0; i < f->n_sets && !p->n; i++) {
    if (!strcmp(what, f->sets[i].name)) pick_set(f, &f->sets[i], p);
  }
  return p->n || pick_role(op, f, what, p, err);
}

// --- the actions ---

static bool await_end(struct operation *op, struct fleet *f, const struct member *m, struct error *err) {
  bool timed_out;
  int64_t until = loop_now_ms(op->loop) + REAP_MS;
  while (m->pid && loop_now_ms(op->loop) < until) {
    if (!event_wait_for(op, &f->ended, REAP_MS, &timed_out, err) && !timed_out) return false;
  }
  return !m->pid || error_set(err, ERR_OperationFailed, "%s does not end", m->name);
}

static bool send_signal(struct operation *op, struct fleet *f, struct member *m, int signal, struct error *err) {
  return kill(m->pid, signal) == 0 || error_set(err, ERR_OperationFailed, "%s cannot be reached", m->name);
}

static bool do_kill(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  return send_signal(op, f, m, SIGKILL, err) && await_end(op, f, m, err); // which says so
}

static bool do_pause(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!send_signal(op, f, m, SIGSTOP, err)) return false;
  event_say(f, "paused", m, "%s is paused: it keeps its connections and answers nothing", m->name);
  return true;
}

static bool do_continue(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!send_signal(op, f, m, SIGCONT, err)) return false;
  event_say(f, "continued", m, "%s goes on", m->name);
  return true;
}

static bool do_cut(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!send_signal(op, f, m, SIGRTMIN + 1, err)) return false;
  m->cut = true;
  event_say(f, "cut", m, "%s is cut off the network: it runs, and reaches nobody", m->name);
  return true;
}

static bool do_join(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  if (!send_signal(op, f, m, SIGRTMIN + 2, err)) return false;
  m->cut = false;
  event_say(f, "joined", m, "%s is on the network again", m->name);
  return true;
}

static bool do_revive(struct operation *op, struct fleet *f, struct member *m, struct error *err) {
  struct error ignored;
  if (!member_start(f, m, err)) return false;
  const pid_t pid = m->pid;
  int64_t until = loop_now_ms(op->loop) + START_MS; // a router may wait for others, and goes on to
  while (m->pid == pid && !member_answers(op, f, m) && loop_now_ms(op->loop) < until) {
    if (!op_sleep(op, LOOK_AGAIN_MS, &ignored)) break;
  }
  if (m->pid != pid) {
    const char *said = file_text(op->arena, arena_printf(op->arena, "%s.out", m->name));
    return error_set(err, ERR_OperationFailed, "%s did not start: %s; see %s/%s.log", m->name, said ? said : "",
                     f->settings.shown, m->name);
  }
  event_say(f, "revived", m, "%s runs again (pid %ld)", m->name, (long)m->pid);
  return true;
}

static bool runs(const struct member *m) {
  return m->pid != 0;
}

static bool has_ended(const struct member *m) {
  return !m->pid;
}

static bool on_network(const struct member *m) {
  return m->pid && !m->cut;
}

static bool off_network(const struct member *m) {
  return m->pid && m->cut;
}

static const struct action {
  const char *name, *done, *done_many;     // "was killed"
  bool (*applies)(const struct member *m); // else there is nothing to do
  bool (*run)(struct operation *op, struct fleet *f, struct member *m, struct error *err);
  const char *otherwise; // "does not run"
  bool all;              // `what` may be missing: all it applies to
} actions[] = {
    {"kill", "was killed", "were killed", runs, do_kill, "does not run", false},
    {"pause", "is paused", "are paused", runs, do_pause, "does not run", false},
    {"continue", "goes on", "go on", member_paused, do_continue, "is not paused", true},
    {"cut", "is cut off the network", "are cut off the network", on_network, do_cut, "is not on the network", false},
    {"join", "is on the network again", "are on the network again", off_network, do_join, "is not cut off", true},
    {"revive", NULL, NULL, has_ended, do_revive, "runs", true},
};

static const char *joined_names(struct arena *a, const struct pick *p) {
  const char *names = "";
  for (size_t i = 0; i < p->n; i++) names = arena_printf(a, "%s%s%s", names, i ? ", " : "", p->members[i]->name);
  return names;
}

// What was done, in words.
static const char *deeds(struct arena *a, const struct action *action, const struct pick *did) {
  if (!did->n) return action->run == do_revive ? "Everything runs." : "There was nothing to do.";
  if (action->run != do_revive)
    return arena_printf(a, "%s %s", joined_names(a, did), did->n == 1 ? action->done : action->done_many);
  const char *text = "";
  for (size_t i = 0; i < did->n; i++) {
    const struct member *m = did->members[i];
    text = arena_printf(a, "%s%s%s runs again (pid %ld)", text, i ? "\n" : "", m->name, (long)m->pid);
  }
  return text;
}

static void append_outcome(struct arena *a, struct pick *p, const char *text, bool waited, bson_t *answer) {
  bson_t names;
  bson_append_array_begin(answer, "names", -1, &names);
  for (size_t i = 0; i < p->n; i++) bson_append_utf8(&names, arena_printf(a, "%zu", i), -1, p->members[i]->name, -1);
  bson_append_array_end(answer, &names);
  const struct set *set = p->n ? p->members[p->n - 1]->set : NULL;
  if (waited && set && set->outcome) {
    text = arena_printf(a, "%s; %s", text, set->outcome);
    if (set->leader) bson_append_utf8(answer, "leads", -1, set->leader->name, -1);
    bson_append_int64(answer, "afterMs", -1, set->after_ms);
  }
  bson_append_utf8(answer, "text", -1, text, -1);
}

static bool run_action(struct operation *op, struct fleet *f, const struct action *a, const bson_t *request,
                       bson_t *answer, struct error *err) {
  const char *what = doc_str(request, "what", NULL);
  struct pick asked = {0}, did = {0};
  if (!what && !a->all) return error_set(err, ERR_BadValue, "what to %s is missing, for example sh1-primary", a->name);
  if (!pick_members(op, f, what, &asked, err)) return false;
  did.members = arena_alloc(op->arena, asked.n * sizeof *did.members);
  for (size_t i = 0; i < asked.n; i++) {
    struct member *m = asked.members[i];
    if (!a->applies(m)) continue;
    int64_t begun = clock_mono_us();
    if (!a->run(op, f, m, err)) return false;
    if (strcmp(a->name, "kill") != 0) set_unsettle(f, m->set, begun); // a killed one: when it is noticed
    did.members[did.n++] = m;
  }
  if (!did.n && what) return error_set(err, ERR_BadValue, "%s %s", joined_names(op->arena, &asked), a->otherwise);
  bool wait = doc_bool(request, "wait", false);
  for (size_t i = 0; wait && i < did.n; i++) set_settled(op, did.members[i]->set);
  append_outcome(op->arena, &did, deeds(op->arena, a, &did), wait, answer);
  return true;
}

void status_append(struct operation *op, struct fleet *f, bson_t *answer) {
  const char **states = arena_zalloc(op->arena, f->n * sizeof *states);
  fleet_look(op, f, states);
  bson_append_utf8(answer, "uri", -1, f->uri, -1);
  bson_append_int32(answer, "port", -1, f->settings.port);
  bson_append_utf8(answer, "data", -1, f->settings.data, -1);
  bson_append_int64(answer, "pid", -1, getpid());
  bson_append_bool(answer, "up", -1, f->up);
  bson_t members, one;
  bson_append_array_begin(answer, "members", -1, &members);
  for (size_t i = 0; i < f->n; i++) {
    const struct member *m = &f->members[i];
    bson_append_document_begin(&members, arena_printf(op->arena, "%zu", i), -1, &one);
    bson_append_utf8(&one, "name", -1, m->name, -1);
    bson_append_utf8(&one, "set", -1, m->set->name, -1);
    bson_append_utf8(&one, "host", -1, m->host, -1);
    bson_append_int64(&one, "pid", -1, m->pid);
    bson_append_utf8(&one, "state", -1, states[i], -1);
    bson_append_document_end(&members, &one);
  }
  bson_append_array_end(answer, &members);
}

bool action_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer, struct error *err) {
  const char *name = doc_str(request, "do", "");
  if (f->stopping) return error_set(err, ERR_ShutdownInProgress, "the cluster is being ended");
  if (!strcmp(name, "status")) {
    status_append(op, f, answer);
    return true;
  }
  for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
    if (!strcmp(name, actions[i].name)) return run_action(op, f, &actions[i], request, answer, err);
  }
  return error_set(err, ERR_BadValue, "unknown action '%s'", name);
}
