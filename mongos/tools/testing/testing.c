// The hooks through which the router calls this folder, and the table of its commands.
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/query/pipeline/view_query.h"
#include "common/service/requests/rejection.h"
#include "common/workload/test_run.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/saved_records.h"
#include "mongos/tools/testing/internal.h"

enum { MAX_VIEWS = 10000 };

struct testing *testing_new(struct router *rt) {
  struct testing *t = object_new(sizeof *t);
  t->rt = rt;
  t->tracker = router_tracker_new(rt);
  t->views = map_new();
  t->transactions = map_new();
  t->creating = map_new();
  t->spreads = map_new();
  const char *set_name = getenv(STAND_IN_VARIABLE);
  if (set_name != NULL && set_name[0] != '\0') t->set_name = arena_strdup(rt->arena, set_name);
  t->needless_keys = map_new();
  t->postponed = map_new();
  t->registered_clears = -1;
  return t;
}

// A router of a run may be restarted. A router that stands in for a server saves its records at each report instead.
static void save_records(const struct tracker *tracker) {
  if (getenv(STAND_IN_VARIABLE) != NULL) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct error err;
  bson_t *fields = ARENA_BCON(a, "ownCluster", BCON_BOOL(true));
  if (records_are_empty(tracker->records) || saved_records_write(a, tracker->records, fields, &err))
    saved_records_mark("router", false);
  else
    log_warn("SHARDING", "Failed to save the records", "error:e", &err);
}

void testing_free(struct testing *t) {
  if (t == NULL) return;
  save_records(t->tracker);
  tracker_free(t->tracker);
  map_free(t->views, doc_release);
  map_free(t->transactions, observed_transaction_free);
  map_free(t->creating, free);
  map_free(t->spreads, free);
  map_free(t->needless_keys, free);
  map_free(t->postponed, NULL);
  free(t);
}

// --- views ---

struct forgotten_views {
  struct map *views;
  const char *scope;
};

static bool forget_view(void *ctx, const void *key, size_t len, void *value) {
  const struct forgotten_views *x = ctx;
  size_t n = strlen(x->scope);
  bool is_database = strchr(x->scope, '.') == NULL;
  if (len >= n && memcmp(key, x->scope, n) == 0 && (is_database ? ((const char *)key)[n] == '.' : len == n))
    bson_destroy(map_remove(x->views, key, len));
  return true;
}

bool testing_note_view(struct request *r, const struct resolved_view *view, struct error *err) {
  struct testing *t = testing_of(r);
  if (!t->active || r->ns == NULL || is_command(r, "explain")) return true;
  bson_t *old = map_removes(t->views, r->ns);
  if (map_count(t->views) < MAX_VIEWS)
    map_puts(t->views, r->ns, BCON_NEW("ns", BCON_UTF8(view->ns), "pipeline", BCON_ARRAY((bson_t *)view->pipeline)));
  bool was_checked = old != NULL;
  bson_destroy(old);
  return was_checked || t->tracker->settings.reject == 0 || !testing_is_application(r) || recorder_enforce(r, err);
}

// --- around a command ---

static bool find_delete_of_all(void *ctx, const struct statement *s) {
  return s->method != METHOD_DELETE_MANY || !bson_empty(s->filter);
}

static void before_removal(struct request *r) {
  struct testing *t = testing_of(r);
  const char *dropped = is_command(r, "drop") ? r->ns : is_command(r, "dropDatabase") ? r->db : NULL;
  if (dropped != NULL) {
    map_each(t->views, forget_view, &(struct forgotten_views){t->views, dropped});
    recorder_before_emptying(r, dropped);
  } else if (is_command(r, "delete") && !r->autocommit_given && !statements_each(r, find_delete_of_all, NULL)) {
    recorder_before_emptying(r, r->ns);
  }
}

bool testing_admit(struct request *r, struct error *err) {
  struct testing *t = testing_of(r);
  if (!t->active) return true;
  bool queries = command_is(r->command, TRAIT_QUERIES);
  if (r->autocommit_given && r->conn != NULL) transaction_note_statement(r);
  if (t->tracker->settings.reject != 0 && testing_is_application(r) && !recorder_enforce(r, err)) return false;
  if (r->command->flags & CMD_WRITE) before_removal(r);
  if (t->has_rules && !rules_admit(r, err)) return false;
  if (t->tracker->settings.strict && queries && testing_is_application(r)) order_admit(r);
  return true;
}

static void resume_deferred(struct request *r, const char *ns, bool created) {
  if (created)
    rules_shard_existing(r, ns);
  else
    spread_after_write(r, ns, 0);
}

static void record(struct request *r, const bson_t *reply, const struct error *err, unsigned rejections) {
  bool is_recorded = false;
  if (is_from_application(r)) {
    if (err == NULL) secondaries_observe(r, reply);
    if (err == NULL && request_opens_stream(r)) process_tracker->records->streams++;
    if (testing_is_application(r) || is_command(r, "renameCollection"))
      is_recorded = recorder_record(r, reply, err, rejections);
  }
  router_limits_observe(r, reply, err, rejections, is_recorded);
}

void testing_finish(struct request *r, bson_t *reply, const struct error *err) {
  struct testing *t = testing_of(r);
  if (t->tracker->settings.version == 0)
    return; // a request may hold a claim although the settings were turned off since
  unsigned rejections = r->conn != NULL ? rejections_take(r->op) : 0;
  if (err != NULL && err->code == ERR_Unauthorized) return;
  if (t->tracker->settings.record) record(r, reply, err, rejections);
  if (r->command == NULL) return;
  tracker_note_unrecorded(r);
  bool application = t->tracker->settings.strict && testing_is_application(r);
  if (r->conn != NULL) attempts_finish(r, err);
  if (r->command->flags & CMD_WRITE) rules_finish(r, err == NULL);
  if (r->command->flags & CMD_ENDS_TRANSACTION && r->has_lsid) transaction_note_end(r, err, resume_deferred);
  if (application && err == NULL) order_finish(r, reply);
  recorders_register(r);
}

enum { ADMIN = CMD_ADMIN_ONLY };

const struct command router_testing_commands[] = {
    {"shardletConfigure", NULL, ADMIN, run_configure, "Sets the shard key rules, recording, strict mode and chaos."},
    {"shardletReport", NULL, ADMIN, run_report, "Reports how ready the recorded operations are for sharding."},
    {"shardletLabel", NULL, ADMIN, run_label, "Sets the label of subsequent findings."},
    {"shardletReset", NULL, ADMIN, run_reset, "Deletes all documents, and keeps collections, indexes and users."},
    {"shardletExpire", NULL, ADMIN, run_expire, "Runs one TTL pass on all shards."},
    {"_shardletReload", NULL, ADMIN | CMD_INTERNAL, run_reload, "Reloads the settings of shardletConfigure."},
    {"_shardletEndSurvivors", NULL, ADMIN | CMD_INTERNAL, run_end_survivors,
     "Ends the writes of disconnected clients."},
    {"_shardletRecords", NULL, ADMIN | CMD_INTERNAL, run_export_records, "Returns this router's records."},
    {"_shardletFailedAttempt", NULL, ADMIN | CMD_INTERNAL, run_failed_attempt,
     "Stores the statements of a transaction whose commit chaos has failed on another router."},
    {"_shardletChangedSteps", NULL, ADMIN | CMD_INTERNAL, run_changed_steps,
     "Returns which collections of a transaction other clients have changed through this router."},
    {NULL, NULL, 0, NULL, NULL},
};
