#include "mongos/chaos/orphans.h"

#include "common/bson/doc.h"
#include "mongos/chaos/members.h"

enum { CALL_MS = 10000 };

// Reads the shard's range deletions that match the filter, and positions `tasks` before the first one.
static bool find_tasks(struct operation *op, struct replica_set *set, const bson_t *filter, bson_iter_t *tasks) {
  bson_t *find = arena_bson(op->arena);
  const bson_t *reply;
  struct error ignored;
  bson_iter_t it, batch;
  BCON_APPEND(find, "find", "rangeDeletions", "filter", BCON_DOCUMENT((bson_t *)filter), "singleBatch",
              BCON_BOOL(true));
  return replica_set_call_primary(op, set, "config", find, CALL_MS, true, &reply, &ignored) &&
         bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, "cursor.firstBatch", &batch) &&
         bson_iter_recurse(&batch, tasks);
}

static bool task_bounds(const bson_t *task, bson_t *min, bson_t *max) {
  bson_t range;
  return doc_doc(task, "range", &range) && doc_doc(&range, "min", min) && doc_doc(&range, "max", max);
}

bool orphans_overlap(struct operation *op, struct router *rt, const char *shard, const char *ns, const bson_t *min,
                     const bson_t *max) {
  struct arena *a = op->arena;
  bson_t *filter = arena_bson(a), task, from, to;
  struct error ignored;
  bson_iter_t it;
  BSON_APPEND_UTF8(filter, "nss", ns);
  struct replica_set *set = shard_registry_get(op, rt->shards, shard, &ignored);
  if (!set || !find_tasks(op, set, filter, &it)) return true;
  while (bson_iter_next(&it)) {
    iter_doc(&task, &it);
    if (task_bounds(&task, &from, &to) && key_compare(bound_key(a, &from), bound_end(a, max)) < 0 &&
        key_compare(bound_key(a, min), bound_end(a, &to)) < 0)
      return true;
  }
  return false;
}

// The primary's own wait for readers is not enough. A cursor stays on its member after a step-down, and a deletion by
// the new primary would end it.
static bool is_in_use(struct operation *op, struct router *rt, const struct member_list *members, const char *ns,
                      const bson_t *task) {
  bson_t *command = arena_bson(op->arena), min, max;
  if (!task_bounds(task, &min, &max)) return true;
  BCON_APPEND(command, "_shardletRangeInUse", BCON_UTF8(ns), "min", BCON_DOCUMENT(&min), "max", BCON_DOCUMENT(&max));
  members_call(op, rt, members, command);
  for (const struct set_member *m = members->items; m < members->items + members->n; m++)
    if (m->reply && doc_bool(m->reply, "inUse", true)) return true;
  return false;
}

// waitForDelete is no alternative, because it blocks the donor's next migration while a cursor stays open.
static void end_delay(struct operation *op, struct replica_set *set, const bson_t *task) {
  bson_t *update = arena_bson(op->arena), *filter = arena_bson(op->arena);
  struct error ignored;
  bson_value_t id;
  if (!doc_value(task, "_id", &id)) return;
  doc_append_value(filter, "_id", &id);
  BCON_APPEND(update, "update", "rangeDeletions", "updates", "[", "{", "q", BCON_DOCUMENT(filter), "u", "{", "$set",
              "{", "whenToClean", "now", "}", "}", "}", "]");
  (void)replica_set_call_primary(op, set, "config", update, CALL_MS, true, NULL, &ignored);
}

void orphans_release(struct operation *op, struct router *rt, const char *ns) {
  bson_t *delayed = arena_bson(op->arena), task;
  struct shard_type *shards;
  struct error ignored;
  size_t n;
  if (!shard_registry_all(op, rt->shards, false, &shards, &n, &ignored)) return;
  BCON_APPEND(delayed, "nss", BCON_UTF8(ns), "whenToClean", "delayed", "pending", "{", "$ne", BCON_BOOL(true), "}");
  for (size_t i = 0; i < n; i++) {
    struct member_list members;
    bson_iter_t it;
    if (!members_select(op, rt, shards[i].name, &members, &ignored) ||
        !find_tasks(op, members.items->set, delayed, &it))
      continue;
    while (bson_iter_next(&it)) {
      iter_doc(&task, &it);
      if (!is_in_use(op, rt, &members, ns, &task)) end_delay(op, members.items->set, &task);
    }
  }
}
