#include "mongos/chaos/fault_commands.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/faults/faults.h"
#include "common/service/faults/holds.h"
#include "mongos/chaos/members.h"

enum { POLL_MS = 20 };

// --- delay and lag ---

static bool read_target(const struct request *r, int64_t *ms, struct error *err) {
  if (!faults_check_allowed(r, err)) return false;
  if (!r->coll) return error_set(err, ERR_TypeMismatch, "%s takes a string that names a member or a set", r->name);
  return faults_read_millis(r, "millis", ms, err);
}

static bool send_millis(struct request *r, const char *name, int64_t ms, bson_t *reply, struct error *err) {
  struct member_list members;
  bson_t *command = arena_bson(r->op->arena), hosts;
  BSON_APPEND_INT64(command, name, ms);
  if (!members_select(r->op, router_of(r), r->coll, &members, err)) return false;
  members_call(r->op, router_of(r), &members, command);
  if (!members_succeeded(&members, err)) return false;
  BSON_APPEND_ARRAY_BEGIN(reply, "hosts", &hosts);
  for (size_t i = 0, n = 0; i < members.n; i++) {
    if (!members.items[i].reply) continue;
    const char *index = arena_printf(r->op->arena, "%zu", n++);
    BSON_APPEND_UTF8(&hosts, index, members.items[i].host);
  }
  return bson_append_array_end(reply, &hosts);
}

static bool run_delay(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  if (!read_target(r, &ms, err)) return false;
  if (strcmp(r->coll, "mongos") != 0) return send_millis(r, "_shardletDelay", ms, reply, err);
  faults_set_delay(ms);
  BCON_APPEND(reply, "hosts", "[", BCON_UTF8(router_of(r)->host_port), "]");
  return true;
}

static bool run_lag(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  return read_target(r, &ms, err) && send_millis(r, "_shardletLag", ms, reply, err);
}

// --- holds ---

// The states of a member's hold (holds.h). The highest one among the members is the state of the cluster.
enum hold_state { HOLD_NONE, HOLD_WAITING, HOLD_FINISHED, HOLD_ADVANCING, HOLD_HELD, HOLD_STATES };
static const char *const state_names[HOLD_STATES] = {"none", "waiting", "finished", "advancing", "held"};

struct cluster_hold {
  struct request *r;
  struct member_list members;
  enum hold_state state;
  struct set_member *at; // a member that is in this state; NULL for HOLD_NONE
};

static enum hold_state state_of(const struct set_member *m) {
  for (enum hold_state s = 0; m->reply && s < HOLD_STATES; s++)
    if (!strcmp(doc_str(m->reply, "state", ""), state_names[s])) return s;
  return HOLD_NONE;
}

static bool tell(struct cluster_hold *h, struct member_list members, const char *action, const struct hold_step *step,
                 struct error *err) {
  bson_t *command = arena_bson(h->r->op->arena);
  BSON_APPEND_UTF8(command, "_shardletHold", action);
  if (step) BCON_APPEND(command, "operation", BCON_UTF8(step->operation), "step", BCON_UTF8(step->name));
  members_call(h->r->op, router_of(h->r), &members, command);
  return members_succeeded(&members, err);
}

// Reads the state from all members. Once one member has caught an operation, the others stop waiting for one.
static bool look(struct cluster_hold *h, struct error *err) {
  struct set_member *end = h->members.items + h->members.n;
  if (!tell(h, h->members, "status", NULL, err)) return false;
  h->state = HOLD_NONE;
  h->at = NULL;
  for (struct set_member *m = h->members.items; m < end; m++) {
    if (state_of(m) <= h->state) continue;
    h->state = state_of(m);
    h->at = m;
  }
  for (struct set_member *m = h->members.items; h->state > HOLD_WAITING && m < end; m++)
    if (state_of(m) == HOLD_WAITING) (void)tell(h, (struct member_list){m, 1}, "release", NULL, NULL);
  return true;
}

static bool is_pending(const struct cluster_hold *h) {
  return h->state == HOLD_WAITING || h->state == HOLD_ADVANCING;
}

static bool poll_once(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct cluster_hold *h = ctx;
  if (!look(h, err)) return false;
  *more = is_pending(h) && (!h->r->conn || connection_alive(h->r->conn));
  return !*more || op_sleep(op, POLL_MS, err);
}

// Waits until an operation is held, has finished, or the hold was released. The replies of a poll go with its arena, so
// the state is read once more afterwards.
static bool await_stop(struct cluster_hold *h, struct error *err) {
  h->r->waited = true;
  return op_in_batches(h->r->op, poll_once, h, err) && look(h, err);
}

static void append_steps(struct arena *a, bson_t *reply) {
  bson_t steps, list, one;
  BSON_APPEND_DOCUMENT_BEGIN(reply, "steps", &steps);
  for (const struct hold_step *s = hold_steps; s->name;) {
    const char *operation = s->operation;
    BSON_APPEND_ARRAY_BEGIN(&steps, operation, &list);
    for (int i = 0; s->name && !strcmp(s->operation, operation); s++, i++) {
      BSON_APPEND_DOCUMENT_BEGIN(&list, arena_printf(a, "%d", i), &one);
      BSON_APPEND_UTF8(&one, "name", s->name);
      BSON_APPEND_UTF8(&one, "description", s->description);
      bson_append_document_end(&list, &one);
    }
    bson_append_array_end(&steps, &list);
  }
  bson_append_document_end(reply, &steps);
}

static void append_state(const struct cluster_hold *h, bson_t *reply) {
  BSON_APPEND_UTF8(reply, "state", state_names[h->state]);
  if (!h->at) return;
  const bson_t *told = h->at->reply;
  BSON_APPEND_UTF8(reply, "operation", doc_str(told, "operation", ""));
  BSON_APPEND_UTF8(reply, "step", doc_str(told, "step", ""));
  if (h->state == HOLD_WAITING) return;
  BSON_APPEND_UTF8(reply, "shard", h->at->set_name);
  BSON_APPEND_UTF8(reply, "host", h->at->host);
  if (doc_has(told, "ns")) BSON_APPEND_UTF8(reply, "ns", doc_str(told, "ns", ""));
}

static bool begin(struct request *r, struct cluster_hold *h, struct error *err) {
  *h = (struct cluster_hold){.r = r};
  return faults_check_allowed(r, err) && members_list(r->op, router_of(r), false, &h->members, err) && look(h, err);
}

// Secondaries get the hold too, so that it survives a failover that happens before the operation starts.
static bool set_hold(struct cluster_hold *h, struct error *err) {
  const struct request *r = h->r;
  const struct hold_step *step = hold_step_find(r->op->arena, r->coll, doc_str(r->body, "step", NULL), err);
  if (!step) return false;
  if (h->state >= HOLD_ADVANCING)
    return error_set(err, ERR_ConflictingOperationInProgress, "A %s is already held on %s. Release it first.",
                     doc_str(h->at->reply, "operation", ""), h->at->set_name);
  return tell(h, h->members, "set", step, err) && look(h, err);
}

static bool run_hold(struct request *r, bson_t *reply, struct error *err) {
  struct cluster_hold h;
  if (!begin(r, &h, err) || (r->coll && !set_hold(&h, err))) return false;
  if (doc_bool(r->body, "wait", false) && !await_stop(&h, err)) return false;
  append_state(&h, reply);
  if (!r->coll) append_steps(r->op->arena, reply);
  return true;
}

static bool run_release(struct request *r, bson_t *reply, struct error *err) {
  struct cluster_hold h;
  if (!begin(r, &h, err)) return false;
  if (doc_bool(r->body, "next", false)) {
    if (h.state != HOLD_HELD) return error_set(err, ERR_IllegalOperation, "No operation is held.");
    if (!tell(&h, (struct member_list){h.at, 1}, "next", NULL, err) || !await_stop(&h, err)) return false;
    append_state(&h, reply);
    return true;
  }
  BSON_APPEND_UTF8(reply, "state", state_names[HOLD_NONE]);
  BSON_APPEND_BOOL(reply, "released", h.state == HOLD_HELD);
  return tell(&h, h.members, "release", NULL, err);
}

const struct command router_fault_commands[] = {
    {"shardletDelay", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_delay,
     "Delays the replies of a member, a replica set or this router (tests only)."},
    {"shardletLag", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_lag,
     "Makes secondaries apply their log late (tests only)."},
    {"shardletHold", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_hold,
     "Stops the next migration, commit or resharding at a step, or reports the hold (tests only)."},
    {"shardletRelease", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_release,
     "Ends the hold, or advances the held operation to its next step (tests only)."},
    {0},
};
