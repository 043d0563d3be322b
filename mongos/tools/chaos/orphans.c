#include "mongos/tools/chaos/orphans.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/statements.h"
#include "mongos/tools/chaos/members.h"

enum { CALL_MS = 10000, LONGEST_POLL_MS = 4096 };

// Reads the shard's range deletions that match the filter, and positions `tasks` before the first one.
[[nodiscard]] static bool find_tasks(struct operation *op, struct replica_set *set, const bson_t *filter,
                                     bson_iter_t *tasks, struct error *err) {
  const bson_t *reply;
  bson_t *find = ARENA_BCON(op->arena, "find", "rangeDeletions", "filter", BCON_DOCUMENT((bson_t *)filter),
                            "singleBatch", BCON_BOOL(true), "batchSize", BCON_INT32(INT32_MAX));
  return replica_set_call_primary(op, set, "config", find, CALL_MS, true, &reply, err) &&
         bson_iter_init(tasks, part_at(op->arena, reply, "cursor.firstBatch"));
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
  if (!set || !find_tasks(op, set, filter, &it, &ignored)) return true;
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

static bson_t *filter_of(struct arena *a, const bson_t *task) {
  bson_t *filter = arena_bson(a);
  doc_append_field(filter, NULL, task, "_id");
  return filter;
}

[[nodiscard]] static bool change_task(struct operation *op, struct replica_set *set, const bson_t *task,
                                      const bson_t *fields, struct error *err) {
  bson_t *update = ARENA_BCON(op->arena, "update", "rangeDeletions", "updates", "[", "{", "q",
                              BCON_DOCUMENT(filter_of(op->arena, task)), "u", "{", "$set",
                              BCON_DOCUMENT((bson_t *)fields), "}", "}", "]");
  return replica_set_call_primary(op, set, "config", update, CALL_MS, true, NULL, err);
}

// Ends the delay of a range deletion, and returns whether the deletion has finished in time. waitForDelete is no
// alternative, because it blocks the donor's next migration while a cursor stays open.
static bool delete_now(struct operation *op, struct replica_set *set, const bson_t *task) {
  struct error ignored;
  bson_iter_t it;
  bson_t *now = doc_of_str(op->arena, "whenToClean", "now");
  if (!change_task(op, set, task, now, &ignored)) return false;
  for (int64_t ms = 1; ms <= LONGEST_POLL_MS; ms *= 2) {
    if (!op_sleep(op, ms, &ignored) || !find_tasks(op, set, filter_of(op->arena, task), &it, &ignored)) return false;
    if (!bson_iter_next(&it)) return true;
  }
  return false;
}

// A client of the shard itself also deletes orphans, and the shard keeps these deletes out of change streams.
[[nodiscard]] static bool empty_collection(struct operation *op, struct replica_set *set, const bson_t *task,
                                           struct error *err) {
  const char *ns = doc_str(task, "nss", ""), *dot = strchr(ns, '.');
  bson_t *command = arena_bson(op->arena), *none = arena_bson(op->arena);
  if (!dot || doc_i64(task, "numOrphanDocs", 0) == 0) return true;
  BCON_APPEND(command, "delete", BCON_UTF8(dot + 1), "deletes", "[", "{", "q", "{", "}", "limit", BCON_INT32(0), "}",
              "]");
  BSON_APPEND_INT64(none, "numOrphanDocs", 0);
  return replica_set_call_primary(op, set, namespace_database(op->arena, ns), command, 0, true, NULL, err) &&
         change_task(op, set, task, none, err);
}

struct cleanup {
  struct router *rt;
  struct shard_type *shards;
  const bson_t *filter;
  bool purges;  // the documents of a range that stays are deleted one by one
  bool deleted; // at least one range
  struct error failure;
};

[[nodiscard]] static bool clean_shard(struct operation *op, struct cleanup *c, const char *shard, struct error *err) {
  struct member_list members = {0};
  bson_iter_t it;
  struct replica_set *set = shard_registry_get(op, c->rt->shards, shard, err);
  if (!set || !find_tasks(op, set, c->filter, &it, err)) return err->code == ERR_ShardNotFound;
  while (bson_iter_next(&it)) {
    if (!members.n && !members_of(op->arena, set, &members, err)) return false;
    const bson_t *task = ITER_DOC(&it);
    if (!is_in_use(op, c->rt, &members, doc_str(task, "nss", ""), task) && delete_now(op, set, task))
      c->deleted = true;
    else if (c->purges && !empty_collection(op, set, task, err))
      return false;
  }
  return true;
}

static void clean_one(struct operation *op, size_t i, void *ctx) {
  struct cleanup *c = ctx;
  struct error err;
  if (!clean_shard(op, c, c->shards[i].name, &err)) error_set(&c->failure, err.code, "%s", err.message);
}

// `ns` is NULL for all collections.
[[nodiscard]] static bool clean_all(struct operation *op, struct cleanup *c, const char *ns, struct error *err) {
  bson_t *decided = arena_bson(op->arena);
  size_t n;
  if (!shard_registry_all(op, c->rt->shards, c->purges, &c->shards, &n, err)) return false;
  BCON_APPEND(decided, "pending", "{", "$ne", BCON_BOOL(true), "}");
  if (ns) BSON_APPEND_UTF8(decided, "nss", ns);
  c->filter = decided;
  if (n > 0) op_parallel(op, n, clean_one, c);
  if (c->failure.code) *err = c->failure;
  return !c->failure.code;
}

bool orphans_release(struct operation *op, struct router *rt, const char *ns) {
  struct cleanup c = {.rt = rt};
  struct error ignored;
  (void)clean_all(op, &c, ns, &ignored);
  return c.deleted;
}

bool orphans_purge(struct operation *op, struct router *rt, struct error *err) {
  return clean_all(op, &(struct cleanup){.rt = rt, .purges = true}, NULL, err);
}
