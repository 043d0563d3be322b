// Lets a report notice that a router has lost its records, which it keeps only in memory.
//
// Before a router answers its first recorded request, it leaves a trace that survives it. In a run of `shardlet test`,
// the trace is a file. Otherwise it is an element of the array `recorders` in the settings on the config servers. A
// report is incomplete if no router answers for a trace. A router that has recorded nothing can therefore restart freely.
//
// A router that is cut off cannot add its element. Each router therefore also adds one without an id when recording
// begins. Any router of that name can answer for it, so the router that is cut off also creates a temporary file. A
// successor that finds this file adds an element for which nobody answers.
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/remote/cluster_id.h"
#include "common/tools/tracker/saved_records.h"
#include "common/workload/test_run.h"
#include "mongos/routing/shard_call.h"
#include "mongos/tools/testing/internal.h"

enum {
  WAIT_MS = 1000, // Requests must go on if the config servers have no primary.
  RETRY_MS = 200,
};

[[nodiscard]] static bool update_settings(struct operation *op, struct router *rt, const bson_t *update,
                                          struct error *err) {
  const bson_t *reply;
  bson_t *body = ARENA_BCON(op->arena, "findAndModify", SETTINGS_COLLECTION, "query", "{", "_id", "settings", "}",
                            "update", BCON_DOCUMENT((bson_t *)update), "fields", "{", "_id", BCON_INT32(1), "}");
  append_majority(body);
  return config_call(op, rt, "config", body, true, &reply, err);
}

static const char *unregistered_path(struct arena *a, const struct testing *t) {
  const char *folder = getenv("TMPDIR");
  struct cluster_id cluster = cluster_id_own();
  char id[25];
  bson_oid_to_string(&cluster.oid, id);
  return arena_printf(a, "%s/shardlet-records-%s-%s", folder && *folder ? folder : "/tmp", id, t->rt->host_port);
}

static void mark_unregistered(struct arena *a, struct testing *t) {
  int fd = open(unregistered_path(a, t), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd >= 0) (void)close(fd);
  t->has_file = true;
}

// The entry includes the number of clears, so that a report which clears the old records does not remove a new entry.
static void register_router(struct operation *op, void *testing) {
  struct testing *t = testing;
  struct error err;
  while (t->registered_clears != t->tracker->clears) {
    int64_t clears = t->tracker->clears;
    bson_t *update = ARENA_BCON(op->arena, "$addToSet", "{", "recorders", "{", "name", BCON_UTF8(t->rt->host_port),
                                "id", BCON_UTF8(t->tracker->id), "clears", BCON_INT64(clears), "}", "}");
    if (update_settings(op, t->rt, update, &err))
      t->registered_clears = clears;
    else if (!op_sleep(op, RETRY_MS, &err))
      break;
    arena_reset(op->arena);
  }
  if (t->has_file && t->registered_clears == t->tracker->clears) {
    (void)unlink(unregistered_path(op->arena, t));
    t->has_file = false;
  }
  t->registration_ms = 0;
}

static void announce_router(struct operation *op, void *testing) {
  struct testing *t = testing;
  struct error ignored; // the router tries again when it next reads the settings
  bson_t *update =
      ARENA_BCON(op->arena, "$addToSet", "{", "recorders", "{", "name", BCON_UTF8(t->rt->host_port), "}", "}");
  (void)update_settings(op, t->rt, update, &ignored);
  t->is_announcing = false;
}

// The router reads the settings before it listens, so no report can overtake this update.
bool recorders_note_predecessor(struct operation *op, struct testing *t, struct error *err) {
  const char *path = unregistered_path(op->arena, t);
  if (t->has_file || access(path, F_OK) != 0) return true;
  bson_t *update = ARENA_BCON(op->arena, "$addToSet", "{", "recorders", "{", "name", BCON_UTF8(t->rt->host_port), "id",
                              "lost", "}", "}");
  if (!update_settings(op, t->rt, update, err)) return false;
  if (!t->has_file) (void)unlink(path);
  return true;
}

void recorders_announce(struct testing *t, const bson_t *settings) {
  if (!t->tracker->settings.record || t->is_announcing || getenv(RUN_VARIABLE) != NULL) return;
  for (bson_iter_t it = doc_children(settings, "recorders"); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    if (!doc_has(entry, "id") && strcmp(doc_str(entry, "name", ""), t->rt->host_port) == 0) return;
  }
  t->is_announcing = true;
  (void)operation_start(t->rt->loop, "announce recording", announce_router, t);
}

void recorders_register(struct request *r) {
  struct testing *t = testing_of(r);
  if (t->registered_clears == t->tracker->clears || records_are_empty(t->tracker->records) || !is_from_application(r))
    return;
  if (getenv(RUN_VARIABLE) != NULL) {
    // The process that the suite has started leaves the file for a router that stands in for a server.
    if (getenv(STAND_IN_VARIABLE) == NULL) saved_records_mark("router", true);
    t->registered_clears = t->tracker->clears;
    return;
  }
  if (t->registration_ms == 0) {
    t->registration_ms = clock_mono_ms();
    (void)operation_start(t->rt->loop, "register records", register_router, t);
  }
  while (t->registration_ms != 0 && clock_mono_ms() < t->registration_ms + WAIT_MS && op_sleep(r->op, 1, NULL))
    continue;
  if (t->registration_ms != 0 && !t->has_file) mark_unregistered(r->op->arena, t);
}

const bson_t *recorders_list(struct operation *op, struct router *rt, struct error *err) {
  const bson_t **docs;
  size_t n = 0;
  if (getenv(RUN_VARIABLE) == NULL &&
      !catalog_find(op, rt->config, SETTINGS_COLLECTION, arena_bson(op->arena), NULL, 1, &docs, &n, err))
    return NULL;
  return n > 0 ? part_at(op->arena, docs[0], "recorders") : arena_bson(op->arena);
}

static bool is_answered(const struct report_draft *x, const bson_t *entry) {
  const char *name = doc_str(entry, "name", ""), *id = doc_str(entry, "id", NULL);
  return map_gets(x->answered, id != NULL ? arena_printf(x->arena, "%s %s", name, id) : name) != NULL;
}

void recorders_check(struct report_draft *x, const bson_t *recorders) {
  struct map *noted = map_in_arena(x->arena);
  for (bson_iter_t it = doc_iter(recorders); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    const char *name = doc_str(entry, "name", "");
    if (!is_answered(x, entry) && map_puts(noted, name, x) == NULL)
      draft_note_loss(x, arena_printf(x->arena, "the router %s", name));
  }
}

void recorders_clear(struct operation *op, struct router *rt, const struct report_draft *x, const bson_t *recorders) {
  struct bson_array ended = {.bson = arena_bson(op->arena)};
  struct error err;
  for (bson_iter_t it = doc_iter(recorders); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    if (doc_has(entry, "id") || !is_answered(x, entry)) bson_array_add(&ended, entry);
  }
  bson_t *update = ARENA_BCON(op->arena, "$pullAll", "{", "recorders", BCON_ARRAY(ended.bson), "}");
  if (ended.n > 0 && !update_settings(op, rt, update, &err))
    log_warn("SHARDING", "Failed to clear the list of the routers that have records", "error:e", &err);
}
