// The commands `hold` and `release`. They combine the holds of all members of the shards (faults/holds.h).
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/late_repair.h"
#include "common/tools/control/requests.h"
#include "common/service/faults/holds.h"

enum { CALL_MS = 3000, SILENT_CALL_MS = 250, POLL_MS = 20, POLL_MS_PER_MEMBER = 5 };

// The highest state among the members is the state of the cluster.
enum hold_state { HOLD_NONE, HOLD_WAITING, HOLD_FINISHED, HOLD_ADVANCING, HOLD_HELD, HOLD_STATES };
static const char *const state_names[HOLD_STATES] = {"none", "waiting", "finished", "advancing", "held"};

struct holder {
  const struct roster_daemon *daemon;
  const bson_t *reply; // of the last command, or NULL if that failed
  struct error error;
};

struct cluster_hold {
  struct daemon_list members; // of all shards
  struct holder *holders;     // the members that respond, or may do so later
  size_t n;
  int state;
  struct holder *at; // a member that is in this state; NULL for HOLD_NONE
};

static int state_of(const bson_t *hold) {
  for (int s = 0; hold && s < HOLD_STATES; s++)
    if (!strcmp(doc_str(hold, "state", ""), state_names[s])) return s;
  return HOLD_NONE;
}

void cluster_hold_merge(bson_t *cluster, const bson_t *hold, const char *shard, const char *host) {
  int state = state_of(hold);
  if (state <= state_of(cluster)) return;
  bson_reinit(cluster);
  BCON_APPEND(cluster, "state", BCON_UTF8(state_names[state]), "operation", BCON_UTF8(doc_str(hold, "operation", "")),
              "step", BCON_UTF8(doc_str(hold, "step", "")));
  if (state != HOLD_WAITING) BCON_APPEND(cluster, "shard", BCON_UTF8(shard), "host", BCON_UTF8(host));
  if (doc_has(hold, "ns")) BSON_APPEND_UTF8(cluster, "ns", doc_str(hold, "ns", ""));
}

const char *cluster_hold_text(struct arena *a, const bson_t *hold) {
  const char *operation = doc_str(hold, "operation", ""), *step = doc_str(hold, "step", ""),
             *ns = doc_str(hold, "ns", NULL);
  const char *subject = ns ? arena_printf(a, "The %s of %s", operation, ns) : arena_printf(a, "The %s", operation);
  switch (state_of(hold)) {
  case HOLD_WAITING: return arena_printf(a, "The next %s will stop at the step '%s'.", operation, step);
  case HOLD_HELD:
    return arena_printf(a, "%s is held at the step '%s' on %s.", subject, step, doc_str(hold, "shard", ""));
  case HOLD_ADVANCING: return arena_printf(a, "%s is advancing to the step '%s'.", subject, step);
  case HOLD_FINISHED: return arena_printf(a, "%s is no longer held. It has finished or failed.", subject);
  default: return doc_bool(hold, "released", false) ? "The held operation continues." : "No operation is held.";
  }
}

// --- the members' holds ---

struct broadcast {
  struct arena *arena;
  struct holder *to;
  const bson_t *command;
};

static void call_holder(struct operation *op, size_t i, void *ctx) {
  const struct broadcast *b = ctx;
  struct holder *m = &b->to[i];
  const bson_t *reply;
  m->reply = daemon_call(op, m->daemon, b->command, m->daemon->silent ? SILENT_CALL_MS : CALL_MS, &reply, &m->error)
                 ? doc_copy(b->arena, reply)
                 : NULL;
}

static bool is_primary_without_faults(const struct holder *m) {
  return !m->reply && m->error.code == ERR_CommandNotFound && daemon_is(m->daemon, DAEMON_PRIMARY);
}

// Fails if all members are down, or if a primary allows no faults. An external primary prevents only a new hold, so
// that the other members can always be released.
[[nodiscard]] static bool send_action(struct operation *op, struct holder *to, size_t n, const char *action,
                                      const struct hold_step *step, struct error *err) {
  bson_t *command = doc_of_str(op->arena, "_shardletHold", action);
  if (step) BCON_APPEND(command, "operation", BCON_UTF8(step->operation), "step", BCON_UTF8(step->name));
  if (n) op_parallel(op, n, call_holder, &(struct broadcast){op->arena, to, command});
  if (!op_check(op, err)) return false;
  bool any = false;
  for (size_t i = 0; i < n; i++) any |= to[i].reply || to[i].daemon->silent;
  for (const struct holder *m = to; m < to + n; m++) {
    if ((!m->reply && !any) || (is_primary_without_faults(m) && !m->daemon->external))
      return error_set(err, m->error.code, "%s: %s", m->daemon->name, m->error.message);
  }
  return true;
}

// Reads the state from all members. Once one member has caught an operation, the others stop waiting for one.
[[nodiscard]] static bool read_state(struct operation *op, struct cluster_hold *h, struct error *err) {
  struct error ignored;
  if (!send_action(op, h->holders, h->n, "status", NULL, err)) return false;
  h->state = HOLD_NONE;
  h->at = NULL;
  for (struct holder *m = h->holders; m < h->holders + h->n; m++) {
    if (state_of(m->reply) <= h->state) continue;
    h->state = state_of(m->reply);
    h->at = m;
  }
  for (struct holder *m = h->holders; h->state > HOLD_WAITING && m < h->holders + h->n; m++)
    // If a release fails, the next call finds that member still waiting and repeats it.
    if (state_of(m->reply) == HOLD_WAITING) (void)send_action(op, m, 1, "release", NULL, &ignored);
  return true;
}

[[nodiscard]] static bool begin(struct operation *op, const struct roster *r, struct cluster_hold *h,
                                struct error *err) {
  *h = (struct cluster_hold){.holders = arena_zalloc(op->arena, (r->all.n + 1) * sizeof *h->holders)};
  for (size_t i = 0; i < r->all.n; i++) {
    struct roster_daemon *d = r->all.items[i];
    if (d->is_router || d->is_config || d->retired) continue;
    daemon_list_add(op->arena, &h->members, d);
    if (d->responds || d->silent) h->holders[h->n++].daemon = d;
  }
  if (h->members.n && !h->n) return error_set(err, ERR_HostUnreachable, "No member of any shard responds.");
  return read_state(op, h, err);
}

[[nodiscard]] static bool poll_once(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct cluster_hold *h = ctx;
  if (!read_state(op, h, err)) return false;
  *more = h->state == HOLD_WAITING || h->state == HOLD_ADVANCING;
  return !*more || op_sleep(op, BSON_MAX(POLL_MS, POLL_MS_PER_MEMBER * (int64_t)h->n), err);
}

// Waits until an operation is held or has finished, or until the hold is released. The replies of a poll are freed with
// its arena, so the state is read once more afterwards.
[[nodiscard]] static bool await_stop(struct operation *op, struct cluster_hold *h, struct error *err) {
  return op_in_batches(op, poll_once, h, err) && read_state(op, h, err);
}

// --- replies ---

static void append_steps(struct arena *a, bson_t *reply) {
  bson_t *steps = arena_bson(a);
  for (const struct hold_step *s = hold_steps; s->name;) {
    const char *operation = s->operation;
    struct bson_array list = {.bson = arena_bson(a)};
    for (; s->name && !strcmp(s->operation, operation); s++) {
      bson_t *step = ARENA_BCON(a, "name", BCON_UTF8(s->name), "description", BCON_UTF8(s->description));
      bson_array_add(&list, step);
    }
    BSON_APPEND_ARRAY(steps, operation, list.bson);
  }
  BSON_APPEND_DOCUMENT(reply, "steps", steps);
}

// Appends the state of the hold, and returns its description.
static const char *append_state(struct arena *a, const struct cluster_hold *h, bson_t *reply) {
  bson_t *hold = doc_of_str(a, "state", state_names[HOLD_NONE]);
  if (h->at) cluster_hold_merge(hold, h->at->reply, h->at->daemon->set, h->at->daemon->id);
  const char *text = cluster_hold_text(a, hold);
  struct daemon_list silent = daemon_list_silent(a, &h->members);
  if (silent.n && !h->at)
    text = arena_printf(a, "%s did not respond. No other member holds an operation.", daemon_list_text(a, &silent));
  (void)bson_concat(reply, hold);
  BSON_APPEND_UTF8(reply, "text", text);
  return text;
}

[[nodiscard]] static bool report_stop(struct operation *op, const struct controller *c, struct cluster_hold *h,
                                      bson_t *reply, struct error *err) {
  if (!await_stop(op, h, err)) return false;
  const char *text = append_state(op->arena, h, reply);
  if (h->state == HOLD_HELD) controller_announce(c, "held", h->at->daemon, text);
  return true;
}

// --- requests ---

static uint64_t follower; // the id of the operation that runs cluster_hold_follow() in this process, or 0

static void end_follower(struct loop *l) {
  struct operation *op = follower ? operation_find(l, follower) : NULL;
  if (op) operation_kill(op, ERR_Interrupted);
}

void cluster_hold_follow(struct operation *op, const struct controller *c) {
  struct cluster_hold h;
  struct error ignored; // This only announces the state, and the next command on the hold reads it again.
  if (begin(op, c->roster, &h, &ignored)) (void)report_stop(op, c, &h, arena_bson(op->arena), &ignored);
}

// Secondaries get the hold too, so that it survives a failover that happens before the operation starts.
[[nodiscard]] static bool set_hold(struct operation *op, struct cluster_hold *h, const char *operation,
                                   const char *name, struct error *err) {
  const struct hold_step *step = hold_step_find(op->arena, operation, name, err);
  if (!step) return false;
  if (h->state >= HOLD_ADVANCING)
    return error_set(err, ERR_ConflictingOperationInProgress, "A %s is already held on %s. Release it first.",
                     doc_str(h->at->reply, "operation", ""), h->at->daemon->set);
  for (const struct holder *m = h->holders; m < h->holders + h->n; m++)
    if (is_primary_without_faults(m)) return error_set(err, m->error.code, "%s: %s", m->daemon->name, m->error.message);
  if (!send_action(op, h->holders, h->n, "set", step, err) || !read_state(op, h, err)) return false;
  return h->state != HOLD_NONE || error_set(err, ERR_HostUnreachable, "No member of any shard has accepted the hold.");
}

static bool is_sharded(const struct roster *r) {
  for (size_t i = 0; i < r->all.n; i++)
    if (r->all.items[i]->is_config) return true;
  return false;
}

bool request_hold(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                  struct error *err) {
  const char *operation = doc_str(request, "what", NULL);
  bool waits = doc_bool(request, "wait", false);
  struct cluster_hold h;
  if (!is_sharded(c->roster))
    return error_set(
        err, ERR_IllegalOperation,
        "A hold needs a sharded cluster. A plain replica set has no migration, two-phase commit or resharding.");
  if (!begin(op, c->roster, &h, err)) return false;
  if (operation) {
    if (!set_hold(op, &h, operation, doc_str(request, "step", NULL), err)) return false;
    end_follower(op->loop);
    follower = c->start_follower(op->loop, c)->id;
  }
  if (waits && !await_stop(op, &h, err)) return false;
  (void)append_state(op->arena, &h, reply);
  if (!operation || waits) append_steps(op->arena, reply);
  return true;
}

// A release may repeat the fields of its hold. It must not end another hold.
[[nodiscard]] static bool check_named_hold(struct arena *a, const struct cluster_hold *h, const bson_t *request,
                                           struct error *err) {
  const char *operation = doc_str(request, "what", ""), *name = doc_str(request, "step", "");
  const struct hold_step *step = *name ? hold_step_find(a, operation, name, err) : NULL;
  if (*name && !step) return false;
  if (!h->at) return true;
  if ((!*operation || !strcmp(operation, doc_str(h->at->reply, "operation", ""))) &&
      (!step || !strcmp(step->name, doc_str(h->at->reply, "step", ""))))
    return true;
  return error_set(err, ERR_BadValue, "The request names another hold. %s", append_state(a, h, arena_bson(a)));
}

bool request_release(struct operation *op, const struct controller *c, const bson_t *request, bson_t *reply,
                     struct error *err) {
  bool advances = doc_bool(request, "next", false);
  struct cluster_hold h;
  if (!begin(op, c->roster, &h, err) || !check_named_hold(op->arena, &h, request, err)) return false;
  if (advances && h.state != HOLD_HELD) return error_set(err, ERR_IllegalOperation, "No operation is held.");
  end_follower(op->loop);
  if (advances) return send_action(op, h.at, 1, "next", NULL, err) && report_stop(op, c, &h, reply, err);
  if (!send_action(op, h.holders, h.n, "release", NULL, err)) return false;
  BCON_APPEND(reply, "state", BCON_UTF8(state_names[HOLD_NONE]), "released", BCON_BOOL(h.state == HOLD_HELD));
  bson_t *release = doc_of_str(op->arena, "_shardletHold", "release");
  const char *text = cluster_hold_text(op->arena, reply), *later = repair_later(op, &h.members, release);
  if (later) text = h.state == HOLD_HELD ? arena_printf(op->arena, "%s %s", text, later) : later;
  if (h.state == HOLD_HELD) controller_announce(c, "released", NULL, text);
  return BSON_APPEND_UTF8(reply, "text", text);
}
