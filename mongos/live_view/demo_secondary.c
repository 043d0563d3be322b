// Shows that a secondary serves reads while its primary is stopped, but not after it has restarted.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/faults/faults.h"
#include "mongos/live_view/narration.h"

enum { READ_MS = 4000, READING_TIME_MS = 5000 };

struct trio {
  const char *primary, *secondaries[2];
};

static bool find_members(struct operation *op, const char *shard, struct trio *out, struct error *err) {
  const bson_t *status = launcher_there() ? launcher_call(op, "status", "") : NULL;
  bson_t members, member;
  bson_iter_t it;
  size_t n = 0, secondaries = 0;
  *out = (struct trio){0};
  bool any = status && doc_doc(status, "members", &members) && bson_iter_init(&it, &members);
  while (any && bson_iter_next(&it)) {
    iter_doc(&member, &it);
    if (strcmp(doc_str(&member, "set", ""), shard) != 0) continue;
    const char *state = doc_str(&member, "state", ""), *name = doc_str(&member, "name", "");
    n++;
    if (!strcmp(state, "primary")) out->primary = name;
    if (!strcmp(state, "secondary") && secondaries < 2) out->secondaries[secondaries++] = name;
  }
  if (n == 3 && out->primary && secondaries == 2) return true;
  error_set(err, ERR_IllegalOperation,
            "This demonstration requires the launcher and three healthy members in %s. 'shardlet up --members 3' "
            "starts such a cluster.",
            shard);
  return false;
}

static bool order(struct operation *op, const char *what, const char *member, struct error *err) {
  const bson_t *reply = launcher_call(op, what, member);
  return (reply && doc_bool(reply, "ok", false)) ||
         error_set(err, ERR_OperationFailed, "%s",
                   reply ? doc_str(reply, "text", "") : "The launcher does not respond.");
}

static bool read_secondary(struct operation *op, struct view *v, int customer, struct error *err) {
  bool ok = demo_command(op, v, VIEW_DB, NULL, err,
                         "{'find':'orders','filter':{'customerId':%d},'limit':1,'singleBatch':true,'maxTimeMS':%d,"
                         "'$readPreference':{'mode':'secondary'}}",
                         customer, READ_MS);
  op->deadline_ms = OPERATION_NO_DEADLINE; // maxTimeMS has set it
  return ok;
}

// Reads from a secondary, and narrates the result.
static bool show_read(struct operation *op, struct view *v, int customer, const char *subject, const char *if_served,
                      const char *if_failed, struct error *err) {
  struct error failure = {0};
  bool ok = read_secondary(op, v, customer, &failure);
  narration_say(v, NULL, arena_printf(op->arena, "%s %s", subject, ok ? "serves reads" : "cannot serve reads"),
                ok ? if_served : arena_printf(op->arena, "The read failed (%s). %s", failure.message, if_failed));
  return op_sleep(op, READING_TIME_MS, err);
}

static bool play(struct operation *op, struct view *v, const struct trio *t, int customer, struct error *err) {
  const char *reader = t->secondaries[0];
  narration_say(v, NULL, "The primary stops",
                "One secondary is killed first, so that no election can replace the paused primary.");
  if (!order(op, "kill", t->secondaries[1], err)) return false;
  (void)read_secondary(op, v, customer, &(struct error){0}); // the remaining secondary loads the routing table
  if (!order(op, "pause", t->primary, err) || !op_sleep(op, READING_TIME_MS, err) ||
      !show_read(op, v, customer, "The running secondary",
                 "It has its data and its routing table, so it needs no primary.", "", err))
    return false;
  narration_say(v, NULL, "The secondary restarts", "The primary is still paused, and the same read is sent again.");
  return order(op, "kill", reader, err) && order(op, "revive", reader, err) &&
         show_read(op, v, customer, "The restarted secondary", "It has reached a primary.",
                   "A restarted member needs a primary before it can serve reads.", err);
}

bool demo_secondary(struct operation *op, struct view *v, const char *shard, int customer, struct error *err) {
  struct trio t;
  struct error ignored;
  if (launcher_there() && !faults_are_allowed())
    return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  if (!find_members(op, shard, &t, err)) return false;
  bool ok = play(op, v, &t, customer, err);
  (void)order(op, "continue", t.primary, &ignored);
  for (size_t i = 0; i < 2; i++) (void)order(op, "revive", t.secondaries[i], &ignored);
  return ok;
}
