#include "common/service/faults/holds.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/trace.h"

const struct hold_step hold_steps[] = {
    {"migration", "requested", FAIL_moveChunkHangAtStep1, "The donor has accepted the request."},
    {"migration", "checked", FAIL_moveChunkHangAtStep2, "The donor has checked the range. Nothing is copied yet."},
    {"migration", "cloning", FAIL_moveChunkHangAtStep3, "The recipient copies the range. Reads and writes continue."},
    {"migration", "caught-up", FAIL_moveChunkHangAtStep4,
     "The recipient has copied the documents. The donor still owns them."},
    {"migration", "critical-section", FAIL_moveChunkHangAtStep5,
     "Writes to the collection are blocked on the donor and the recipient."},
    {"migration", "committed", FAIL_hangBeforeLeavingCriticalSection,
     "The recipient owns the range. Reads and writes are blocked on the donor."},
    {"migration", "unblocked", FAIL_moveChunkHangAtStep6, "Reads and writes continue. The donor's copies are orphans."},
    {"commit", "before-prepare", FAIL_hangBeforeSendingPrepare, "The coordinator has received the commit."},
    {"commit", "prepared", FAIL_hangBeforeWritingDecision, "All participants are prepared. Nothing is decided yet."},
    {"commit", "decided", FAIL_hangBeforeSendingCommit, "The coordinator has stored the decision to commit."},
    {"commit", "delivered", FAIL_hangBeforeDeletingCoordinatorDoc,
     "The participants have committed. The client has no reply yet."},
    {"resharding", "before-cloning", FAIL_reshardingPauseCoordinatorBeforeCloning,
     "The recipients have created the new, empty collection."},
    {"resharding", "caught-up", FAIL_reshardingPauseCoordinatorBeforeBlockingWrites,
     "The documents are copied. Reads and writes continue."},
    {"resharding", "critical-section", FAIL_reshardingPauseCoordinatorBeforeDecisionPersisted,
     "Reads and writes are blocked."},
    {"resharding", "decided", FAIL_reshardingPauseBeforeCommit,
     "The decision to commit is stored. Reads and writes are blocked."},
    {"resharding", "committed", FAIL_reshardingPauseBeforeSwap,
     "The config servers have the new key. Reads and writes are blocked."},
    {"resharding", "switched", FAIL_reshardingPauseCoordinatorBeforeCompletion,
     "The shards use the new collection. Reads and writes continue."},
    {0},
};

#define POINT_NAME(name, ...) #name,
static const char *const point_names[FAIL_POINTS] = {FAIL_POINT_TABLE(POINT_NAME)};

enum { NS_BYTES = 256 };

static struct {
  const struct hold_step *step; // NULL if there is no hold
  uint64_t operation;           // the id of the operation that the hold follows; 0 until one arrives
  bool stopped;                 // that operation waits at `step`
  bool past_last;               // it was advanced beyond its last step
  uint64_t changes;
  struct event changed;
  char ns[NS_BYTES];
} hold;

const struct hold_step *hold_step_find(struct arena *a, const char *operation, const char *step, struct error *err) {
  const char *names = NULL;
  int number = 0;
  for (const struct hold_step *s = hold_steps; s->name; s++) {
    if (strcmp(s->operation, operation) != 0) continue;
    const char *numeral = arena_printf(a, "%d", ++number);
    if (step && (!strcmp(step, s->name) || !strcmp(step, point_names[s->point]) || !strcmp(step, numeral))) return s;
    names = names ? arena_printf(a, "%s, %s", names, s->name) : s->name;
  }
  if (!names)
    error_set(err, ERR_BadValue, "Cannot hold '%s'. The operations are migration, commit and resharding.", operation);
  else if (!step)
    error_set(err, ERR_BadValue, "The step is missing. The steps of a %s are: %s.", operation, names);
  else
    error_set(err, ERR_BadValue, "A %s has no step '%s'. Its steps are: %s.", operation, step, names);
  return NULL;
}

bool hold_pause(struct operation *op, enum fail_point point, struct error *err) {
  if (!hold.step || hold.step->point != point || hold.stopped || hold.past_last) return true;
  const struct operation *root = op;
  while (root->parent) root = root->parent;
  if (hold.operation && hold.operation != root->id) return true;
  hold.operation = root->id;
  hold.stopped = true;
  if (root->about) (void)snprintf(hold.ns, sizeof hold.ns, "%s", doc_str(root->about, "ns", ""));
  WAITING(op, hold, "the release of the hold at the step {detail}", .detail = hold.step->name);
  for (uint64_t seen = hold.changes; seen == hold.changes;) {
    if (event_wait(op, &hold.changed, err)) continue;
    if (seen == hold.changes) hold.stopped = false;
    return false;
  }
  return true;
}

// Lets the stopped operation continue, if there is one.
static void move_to(const struct hold_step *step, uint64_t operation) {
  hold.step = step;
  hold.operation = operation;
  hold.stopped = hold.past_last = false;
  if (!operation) hold.ns[0] = 0;
  hold.changes++;
  event_signal(&hold.changed);
}

[[nodiscard]] static bool advance(struct error *err) {
  if (!hold.stopped) return error_set(err, ERR_IllegalOperation, "No operation is held.");
  const struct hold_step *next = hold.step + 1;
  bool last = !next->name || strcmp(next->operation, hold.step->operation) != 0;
  move_to(last ? hold.step : next, hold.operation);
  hold.past_last = last;
  return true;
}

static const char *state_name(struct loop *l) {
  if (!hold.step) return "none";
  if (!hold.operation) return "waiting";
  if (hold.stopped) return "held";
  return hold.past_last || !operation_find(l, hold.operation) ? "finished" : "advancing";
}

void hold_append_state(struct loop *l, bson_t *reply) {
  BSON_APPEND_UTF8(reply, "state", state_name(l));
  if (!hold.step) return;
  BSON_APPEND_UTF8(reply, "operation", hold.step->operation);
  BSON_APPEND_UTF8(reply, "step", hold.step->name);
  if (hold.ns[0]) BSON_APPEND_UTF8(reply, "ns", hold.ns);
}

bool hold_run(struct request *r, bson_t *reply, struct error *err) {
  const char *action = r->coll ? r->coll : "status";
  if (!strcmp(action, "set")) {
    const struct hold_step *step =
        hold_step_find(r->op->arena, doc_str(r->body, "operation", ""), doc_str(r->body, "step", NULL), err);
    if (!step) return false;
    move_to(step, 0);
  } else if (!strcmp(action, "release")) {
    move_to(NULL, 0);
  } else if (!strcmp(action, "next") && !advance(err)) {
    return false;
  }
  hold_append_state(r->op->loop, reply);
  return true;
}
