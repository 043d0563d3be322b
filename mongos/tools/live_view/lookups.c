// Loads the sharding report and the list of collections. Both are too expensive to watch all the time, so a page
// requests them while their tab is open.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/tools/live_view/internal.h"
#include "common/tools/live_view/json.h"

enum {
  ASK_MS = 20000,
  REST = 30, // after a lookup, the next one waits this many times as long as it took
  MAX_REST_MS = 10000,
  MAX_FINDINGS = 40,
  MAX_DATABASES = 50,
  MAX_COLLECTIONS = 200,
};

static void copy_first(struct arena *a, bson_t *to, const bson_t *from, const char *field, size_t limit) {
  bson_t all;
  bson_iter_t it;
  if (!doc_doc(from, field, &all) || !bson_iter_init(&it, &all)) return;
  struct bson_array some = BSON_ARRAY_BEGIN(to, field);
  while (some.n < limit && bson_iter_next(&it)) bson_array_add_iter(&some, &it);
  bson_array_end(to, &some);
  BSON_APPEND_INT64(to, arena_printf(a, "%sTotal", field), bson_count_keys(&all));
}

[[nodiscard]] static bool load_report(struct operation *op, struct view *v, bson_t *out, struct error *err) {
  const bson_t *reply;
  if (!demo_command(op, v, "admin", &reply, err, "{'shardletReport':1}")) return false;
  BSON_APPEND_BOOL(out, "recording", doc_bool(reply, "recording", false));
  BSON_APPEND_INT64(out, "operations", doc_i64(reply, "operations", 0));
  copy_first(op->arena, out, reply, "findings", MAX_FINDINGS);
  copy_first(op->arena, out, reply, "collections", MAX_FINDINGS);
  return true;
}

// Returns the row of config.collections for a namespace, or NULL if the collection is not tracked.
static const bson_t *tracked_row(const bson_t **rows, size_t n, const char *ns) {
  for (size_t i = 0; i < n; i++)
    if (!strcmp(doc_str(rows[i], "_id", ""), ns)) return rows[i];
  return NULL;
}

[[nodiscard]] static bool add_collections_of(struct operation *op, struct view *v, const bson_t *database,
                                             struct bson_array *list, struct error *err) {
  const char *db = doc_str(database, "_id", "");
  const bson_t *reply, **rows;
  bson_t *filter = arena_bson(op->arena), cursor, batch, entry, key;
  bson_iter_t it;
  size_t n;
  BCON_APPEND(filter, "_id", "{", "$gt", BCON_UTF8(arena_printf(op->arena, "%s.", db)), "$lt",
              BCON_UTF8(arena_printf(op->arena, "%s/", db)), "}");
  if (!catalog_find(op, v->rt->config, "collections", filter, NULL, 0, &rows, &n, err) ||
      !demo_command(op, v, db, &reply, err, "{'listCollections':1,'nameOnly':true,'filter':{'type':'collection'}}"))
    return false;
  if (!doc_doc(reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch) || !bson_iter_init(&it, &batch))
    return true;
  while (list->n < MAX_COLLECTIONS && bson_iter_next(&it)) {
    iter_doc(&entry, &it);
    const char *ns = arena_printf(op->arena, "%s.%s", db, doc_str(&entry, "name", ""));
    const bson_t *row = tracked_row(rows, n, ns);
    bson_t *one = ARENA_BCON(op->arena, "ns", BCON_UTF8(ns), "primary", BCON_UTF8(doc_str(database, "primary", "")));
    if (row && doc_bool(row, "unsplittable", false))
      BSON_APPEND_BOOL(one, "tracked", true);
    else if (row && doc_doc(row, "key", &key))
      BSON_APPEND_DOCUMENT(one, "key", &key);
    bson_array_add(list, one);
  }
  return true;
}

[[nodiscard]] static bool load_collections(struct operation *op, struct view *v, bson_t *out, struct error *err) {
  const bson_t **databases;
  struct bson_array list = {.bson = arena_bson(op->arena)};
  size_t n;
  if (!catalog_find(op, v->rt->config, "databases", arena_bson(op->arena), NULL, MAX_DATABASES, &databases, &n, err))
    return false;
  for (size_t i = 0; i < n && list.n < MAX_COLLECTIONS; i++)
    if (!add_collections_of(op, v, databases[i], &list, err)) return false;
  BSON_APPEND_BOOL(out, "truncated", n == MAX_DATABASES || list.n == MAX_COLLECTIONS);
  return BSON_APPEND_ARRAY(out, "collections", list.bson);
}

static void look_up(struct operation *op, struct view *v, enum view_lookup which) {
  bson_t *result = arena_bson(op->arena);
  struct error err = {0};
  int64_t began = clock_mono_ms();
  view_deadline(op, ASK_MS);
  bool ok = which == LOOKUP_REPORT ? load_report(op, v, result, &err) : load_collections(op, v, result, &err);
  struct buf *to = journal_event(v->journal, "lookup");
  buf_printf(to, ",\"what\":\"%s\",\"error\":", which == LOOKUP_REPORT ? "report" : "collections");
  json_text(to, ok ? NULL : err.message);
  buf_printf(to, ",\"result\":");
  json_doc(to, result);
  journal_end(v->journal);
  web_news(v->web);
  int64_t now = clock_mono_ms();
  v->next_lookup_ms[which] = now + BSON_MIN((now - began) * REST, MAX_REST_MS);
}

static void look_up_report(struct operation *op, void *view) {
  look_up(op, view, LOOKUP_REPORT);
}

static void look_up_collections(struct operation *op, void *view) {
  look_up(op, view, LOOKUP_COLLECTIONS);
}

void lookup_start(struct view *v, enum view_lookup which) {
  if (clock_mono_ms() < v->next_lookup_ms[which]) return;
  v->next_lookup_ms[which] = INT64_MAX;
  (void)operation_start(v->rt->loop, "viewLookup", which == LOOKUP_REPORT ? look_up_report : look_up_collections, v);
}
