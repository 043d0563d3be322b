// The settings: storing them on the config servers, and putting them into force on every router.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/routing/shard_call.h"
#include "mongos/tools/testing/internal.h"

// Two reads of the settings may finish in either order.
static void apply_if_newer(struct testing *t, const bson_t *doc) {
  const struct testing_settings *s = &t->tracker->settings;
  if (doc_i64(doc, "version", 0) <= s->version) return;
  testing_settings_apply(t->tracker, doc);
  t->has_rules = s->shard_all || !bson_empty(s->shard_keys);
  t->active = t->has_rules || s->record || s->reject != 0 || s->strict;
}

bool testing_load(struct operation *op, struct router *rt, struct error *err) {
  const bson_t **docs;
  size_t n;
  if (!catalog_find(op, rt->config, SETTINGS_COLLECTION, arena_bson(op->arena), NULL, 1, &docs, &n, err)) return false;
  if (n == 0) return true;
  apply_if_newer(rt->testing, docs[0]);
  recorders_announce(rt->testing, docs[0]);
  return recorders_note_predecessor(op, rt->testing, err);
}

const struct testing_settings *testing_settings(const struct router *rt) {
  return &rt->testing->tracker->settings;
}

// --- the commands ---

// The version starts at the current time, so that it also increases if somebody has deleted the document.
[[nodiscard]] static bool store(struct request *r, const bson_t *changes, struct error *err) {
  struct arena *a = r->op->arena;
  struct router *rt = router_of(r);
  bson_t *body = arena_bson(a), *literals = arena_bson(a), *reload = arena_bson(a), literal;
  for (bson_iter_t it = doc_iter(changes); bson_iter_next(&it);) {
    BSON_APPEND_DOCUMENT_BEGIN(literals, bson_iter_key(&it), &literal);
    doc_append_iter(&literal, "$literal", &it);
    bson_append_document_end(literals, &literal);
  }
  BCON_APPEND(literals, "version", "{", "$add", "[", "{", "$ifNull", "[", "$version", BCON_INT64(clock_wall_ms()), "]",
              "}", BCON_INT64(1), "]", "}");
  BCON_APPEND(body, "findAndModify", SETTINGS_COLLECTION, "query", "{", "_id", "settings", "}", "update", "[", "{",
              "$set", BCON_DOCUMENT(literals), "}", "]", "upsert", BCON_BOOL(true), "new", BCON_BOOL(true));
  append_majority(body);
  const bson_t *reply;
  if (!config_call(r->op, rt, "config", body, true, &reply, err)) return false;
  apply_if_newer(rt->testing, part_at(a, reply, "value"));
  recorders_announce(rt->testing, part_at(a, reply, "value"));
  // A router that does not answer reads the settings when it starts, and then every ten seconds.
  struct peer_reply *replies;
  size_t n;
  BSON_APPEND_INT32(reload, "_shardletReload", 1);
  return other_routers_call(r->op, rt, reload, &replies, &n, err);
}

bool run_configure(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  bson_t *changes = arena_bson(a);
  if (!testing_settings_parse(a, r->body, changes, err)) return false;
  if (!(bson_empty(changes) ? testing_load(r->op, router_of(r), err) : store(r, changes, err))) return false;
  testing_settings_append(a, &process_tracker->settings, reply);
  return true;
}

bool run_label(struct request *r, bson_t *reply, struct error *err) {
  bson_t *changes = arena_bson(r->op->arena);
  return testing_label_parse(r, changes, err) && store(r, changes, err);
}

bool run_reload(struct request *r, bson_t *reply, struct error *err) {
  return testing_load(r->op, router_of(r), err);
}
