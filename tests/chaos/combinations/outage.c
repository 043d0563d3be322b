// The outage of a one-member shard. It leaves transactions prepared on the other shards, and those transactions must
// not block reads of unrelated documents.
#include <string.h>

#include "tests/chaos/combinations/operations.h"

enum { OUTAGES = 2, WORK_MS = 400, SETTLE_MS = 200, READ_LIMIT_MS = 8000, CANDIDATES = 10, HEAL_MS = 60000 };

// Returns a find command for a fixed document that is not on the shard, or NULL if it finds no such document.
static const char *find_elsewhere(struct actor *a, const struct collection *c, const char *shard) {
  for (int i = 0; i < CANDIDATES; i++) {
    const char *filter = exact_filter(a, c, FIXED_OWNER * NUMBERS_PER_OWNER + i), *owner = owning_shard(a, c, filter);
    if (!*owner || !strcmp(owner, shard)) continue;
    return TEXT(a, "'find':'%s','filter':%s,'collation':{'locale':'simple'},'maxTimeMS':%d", c->name, filter,
                READ_LIMIT_MS);
  }
  return NULL;
}

// Returns false if the read hangs.
static bool read_finishes(struct actor *a, const struct collection *c, const char *command) {
  const bson_t *reply = actor_call(a, c->db, command);
  int code = reply_code(reply);
  report_count(&a->run->report, "read during an outage", code ? OUTCOME_FAILED : OUTCOME_OK);
  if (!code && !json_at(a, reply, "cursor.firstBatch.0"))
    violation(a, c, VIOLATION_LOST, "%s returned nothing", command);
  if (code != ERR_MaxTimeMSExpired) return true;
  violation(a, c, VIOLATION_HANG, "%s timed out on a healthy shard while another shard was down", command);
  return false;
}

static bool reads_finish(struct actor *a, const struct collection *c, const char *find) {
  if (!read_finishes(a, c, find) || !read_finishes(a, c, actor_join(a, find, actor_read_concern(a, "majority"))))
    return false;
  if (collection_has(c, TRAIT_CAPPED)) return true;
  const char *fields = TEXT(a, "%s,'autocommit':false", session_next(a, &a->session));
  bool finished =
      read_finishes(a, c, TEXT(a, "%s,%s,'startTransaction':true,%s", find, fields, actor_read_concern(a, "snapshot")));
  (void)actor_call(a, "admin", TEXT(a, "'abortTransaction':1,%s", fields));
  return finished;
}

void outage_run(struct actor *a) {
  struct fleet *fleet = &a->run->fleet;
  struct collection *collections = model_of(a)->collections;
  struct member_daemon *victim = fleet_member(fleet, fleet->plan.shards, 0);
  const char *finds[COLLECTIONS];
  for (int i = 0; i < COLLECTIONS; i++) finds[i] = find_elsewhere(a, &collections[i], TEXT(a, "sh%d", victim->set));
  bool ok = true;
  for (int n = 0; ok && n < OUTAGES; n++) {
    wait_ms(WORK_MS);
    report_event(&a->run->report, "fault shard outage: %s", victim->process.name);
    report_count(&a->run->report, "fault shard outage", OUTCOME_OK);
    (n % 2 ? daemon_kill : daemon_stop)(fleet, victim);
    wait_ms(SETTLE_MS);
    for (int i = 0; ok && i < COLLECTIONS; i++) ok = !finds[i] || reads_finish(a, &collections[i], finds[i]);
    ok = fleet_heal(fleet, HEAL_MS) && ok;
  }
}
