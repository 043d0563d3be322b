// shardletConfigure, shardletLabel and shardletReport. Any member runs them for its whole replica set.
#include <stdlib.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/node/tools/between_tests.h"
#include "common/node/tools/internal.h"
#include "common/workload/names.h"
#include "common/tools/tracker/report_parts.h"
#include "common/tools/tracker/saved_records.h"

enum { COLLECTIONS_BYTES = 2 * 1024 * 1024 };

// Returns NULL and sets *err if the member belongs to a sharded cluster.
[[nodiscard]] static struct member_testing *state_for(struct request *r, struct error *err) {
  return node_check_unsharded(r, err) ? member_testing_of(request_node(r)) : NULL;
}

// --- the settings ---

[[nodiscard]] static bool parse_settings(struct arena *a, const bson_t *command, bson_t *changes, struct error *err) {
  if (!testing_settings_parse(a, command, changes, err)) return false;
  bool needs_router = doc_bool(changes, "shardAll", false) || !bson_empty(part_at(a, changes, "shardKeys")) ||
                      !bson_empty(part_at(a, changes, "reject")) || *doc_str(changes, "replSet", "");
  return !needs_router ||
         error_set(err, ERR_BadValue,
                   "The settings shardAll, shardKeys, reject and replSet do not apply to a plain replica set");
}

bool member_testing_start(struct operation *op, struct node *n, struct error *err) {
  const char *path = getenv(SETTINGS_VARIABLE);
  if (!path) return true;
  struct member_testing *m = member_testing_of(n);
  bson_t *settings = arena_bson(op->arena);
  bson_reader_t *reader = bson_reader_new_from_file(path, NULL);
  const bson_t *command = reader ? bson_reader_read(reader, NULL) : NULL;
  bool ok = command ? doc_validate(bson_get_data(command), command->len, err) &&
                          parse_settings(op->arena, command, settings, err)
                    : error_set(err, ERR_BadValue, "The file is missing or holds no BSON document");
  if (reader) bson_reader_destroy(reader);
  if (!ok) return error_prefix(err, "Cannot apply the settings in %s", path);
  BSON_APPEND_INT64(settings, "version", 1); // every change by a command is newer
  member_adopt_settings(m, settings, true);
  return true;
}

// The version follows the clock, so that it also increases if this member has missed a change.
static void change_settings(struct request *r, struct member_testing *m, bson_t *changes) {
  struct node *n = request_node(r);
  if (m->may_be_outdated) member_exchange_settings(r->op, n, false);
  if (bson_empty(changes)) return;
  BSON_APPEND_INT64(changes, "version", BSON_MAX(m->tracker->settings.version + 1, clock_wall_ms()));
  for (bson_iter_t it = doc_iter(m->settings); bson_iter_next(&it);)
    if (!doc_has(changes, bson_iter_key(&it))) doc_append_iter(changes, NULL, &it);
  bool begins_recording = !m->tracker->settings.record;
  member_adopt_settings(m, changes, begins_recording);
  member_exchange_settings(r->op, n, begins_recording);
}

[[nodiscard]] static bool configure_run(struct request *r, bson_t *reply, struct error *err) {
  struct member_testing *m = state_for(r, err);
  bson_t *changes = arena_bson(r->op->arena);
  if (!m || !parse_settings(r->op->arena, r->body, changes, err)) return false;
  change_settings(r, m, changes);
  testing_settings_append(r->op->arena, &m->tracker->settings, reply);
  return true;
}

[[nodiscard]] static bool label_run(struct request *r, bson_t *reply, struct error *err) {
  struct member_testing *m = state_for(r, err);
  bson_t *changes = arena_bson(r->op->arena);
  if (!m || !testing_label_parse(r, changes, err)) return false;
  change_settings(r, m, changes);
  return true;
}

[[nodiscard]] static bool settings_run(struct request *r, bson_t *reply, struct error *err) {
  struct member_testing *m = state_for(r, err);
  if (!m) return false;
  member_adopt_settings(m, part_at(r->op->arena, r->body, r->name), doc_bool(r->body, "beginsRecording", false));
  return BSON_APPEND_DOCUMENT(reply, "settings", m->settings);
}

// --- the report ---

static void export_records(struct member_testing *m, bool clear, bson_t *out) {
  member_settle(m, !m->tracker->injector->kinds);
  tracker_export(m->tracker, clear, out);
  member_append_history(m, out);
  if (!clear) return;
  injector_clear_history(m->tracker->injector);
  m->saved_evidence = 0;
}

[[nodiscard]] static bool records_run(struct request *r, bson_t *reply, struct error *err) {
  struct member_testing *m = state_for(r, err);
  if (m) export_records(m, doc_bool(r->body, "clear", false), reply);
  return m != NULL;
}

struct sources {
  struct map *ids; // the set of the processes whose records are in the report
  const bson_t **histories;
  size_t n, capacity;
};

// Returns false for the file of a process that has replied itself.
static bool add_source(void *sources, struct arena *a, const bson_t *exported) {
  struct sources *s = sources;
  if (map_puts(s->ids, doc_str(exported, "id", ""), s)) return false;
  ARENA_PUSH(a, s->histories, s->n, s->capacity, doc_copy(a, part_at(a, exported, "history")));
  return true;
}

// Returns the number of the suite's own servers.
static size_t gather(struct request *r, struct report_draft *x, struct sources *sources) {
  struct node *n = request_node(r);
  bool clear = doc_bool(r->body, "clear", false);
  bson_t *body = arena_bson(x->arena), *own = arena_bson(x->arena);
  struct peer_reply *replies;
  BCON_APPEND(body, "_shardletRecords", BCON_INT32(1), "clear", BCON_BOOL(clear));
  // A member that has restarted outside a run learns only in this way that it should have recorded.
  if (!getenv(RUN_VARIABLE)) member_exchange_settings(r->op, n, false);
  export_records(n->own->testing, clear, own);
  if (add_source(sources, x->arena, own)) draft_merge(x, "member", n->host_port, own);
  size_t others = other_members_call(r->op, n, body, &replies);
  for (size_t i = 0; i < others; i++) {
    if (replies[i].reply && add_source(sources, x->arena, replies[i].reply))
      draft_merge(x, "member", replies[i].name, replies[i].reply);
    // In a run, the saved records replace a missing reply.
    if (!replies[i].reply && !getenv(RUN_VARIABLE))
      draft_note_loss(x, arena_printf(x->arena, "the member %s", replies[i].name));
  }
  return saved_records_read(r->op, x, clear, add_source, sources);
}

static void append_collections(const struct report_draft *x, bson_t *reply) {
  struct pointers all = draft_collections(x);
  const char **namespaces = arena_zalloc(x->arena, all.n * sizeof *namespaces);
  for (size_t i = 0; i < all.n; i++) namespaces[i] = ((const struct collection_record *)all.list[i])->ns;
  const char **patterns = namespace_patterns(x->arena, namespaces, all.n);
  struct bson_array list = BSON_ARRAY_BEGIN(reply, "collections");
  for (size_t i = 0; i < all.n && list.bytes < COLLECTIONS_BYTES; i++) {
    const struct collection_record *c = all.list[i];
    bson_t *doc = ARENA_BCON(x->arena, "ns", BCON_UTF8(c->ns), "pattern", BCON_UTF8(patterns[i]));
    doc_append_num(doc, "inserts", c->inserts);
    bson_array_add(&list, doc);
  }
  bson_array_end(reply, &list);
}

[[nodiscard]] static bool report_run(struct request *r, bson_t *reply, struct error *err) {
  struct member_testing *m = state_for(r, err);
  if (!m) return false;
  struct arena *a = r->op->arena;
  struct report_draft x = report_draft_new(a);
  struct sources sources = {.ids = map_in_arena(a)};
  size_t servers = gather(r, &x, &sources);
  BSON_APPEND_UTF8(reply, "topology", "replicaSet");
  draft_append_totals(&x, reply);
  if (servers) doc_append_num(reply, "servers", (int64_t)servers);
  append_collections(&x, reply);
  draft_append_findings(&x, NULL, NULL, reply);
  omissions_append(a, x.all, reply);
  draft_append_notes(&x, reply);
  const struct fault_history *none = arena_zalloc(a, sizeof *none); // the sources include this member's history
  fault_history_append_merged(a, none, sources.histories, sources.n, m->tracker->settings.seed, reply);
  records_free(x.all);
  return true;
}

const struct command node_testing_commands[] = {
    {"shardletConfigure", NULL, CMD_ADMIN_ONLY, configure_run, "Sets recording, strict mode and chaos."},
    {"shardletLabel", NULL, CMD_ADMIN_ONLY, label_run, "Sets the label of subsequent findings."},
    {"shardletReport", NULL, CMD_ADMIN_ONLY, report_run, "Reports the findings and the injected faults."},
    {"_shardletSettings", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, settings_run,
     "Exchanges the settings of shardletConfigure."},
    {"_shardletRecords", NULL, CMD_ADMIN_ONLY | CMD_INTERNAL, records_run, "Returns this member's records."},
    {0},
};
