// Watches the zones, the draining shards and a running resharding.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/tools/live_view/internal.h"
#include "common/sharding/zone_rows.h"
#include "mongos/tools/live_view/key_json.h"

enum { ROUND_MS = 1000, ASK_MS = 3000, MAX_ZONE_RANGES = 200 };

static bool add_shard_states(struct operation *op, struct view *v, struct buf *to) {
  struct shard_type *shards;
  size_t n;
  struct error err;
  if (!catalog_load_shards(op, v->rt->config, &shards, &n, &err)) return false;
  buf_printf(to, ",\"shards\":[");
  for (size_t i = 0; i < n; i++) {
    bson_t *shard = ARENA_BCON(op->arena, "name", BCON_UTF8(shards[i].name), "draining", BCON_BOOL(shards[i].draining));
    BSON_APPEND_ARRAY(shard, "zones", shards[i].tags ? shards[i].tags : arena_bson(op->arena));
    if (i) buf_add_byte(to, ',');
    json_doc(to, shard);
  }
  buf_add_byte(to, ']');
  return true;
}

// Appends a collection's name and the array of its zones' ranges.
static bool add_zone_ranges(struct operation *op, struct view *v, const char *ns, struct buf *to) {
  bson_t *filter = zone_rows_filter(op->arena, ns, false), min, max;
  const bson_t **rows;
  size_t n;
  struct error err;
  if (!catalog_find(op, v->rt->config, "tags", filter, NULL, MAX_ZONE_RANGES, &rows, &n, &err)) return false;
  json_text(to, ns);
  buf_printf(to, ":[");
  for (size_t i = 0, added = 0; i < n; i++) {
    if (!doc_doc(rows[i], "min", &min) || !doc_doc(rows[i], "max", &max)) continue;
    buf_printf(to, "%s[", added++ ? "," : "");
    json_text(to, doc_str(rows[i], "tag", ""));
    buf_add_byte(to, ',');
    json_key(to, op->arena, &min);
    buf_add_byte(to, ',');
    json_key(to, op->arena, &max);
    buf_add_byte(to, ']');
  }
  buf_add_byte(to, ']');
  return true;
}

static bool add_zones(struct operation *op, struct view *v, struct buf *to) {
  buf_printf(to, ",\"zones\":{");
  for (size_t i = 0, added = 0; i < VIEW_CHOICES; i++) {
    if (!v->collections[i].name) continue;
    if (added++) buf_add_byte(to, ',');
    if (!add_zone_ranges(op, v, arena_strdup(op->arena, v->collections[i].name), to)) return false;
  }
  buf_add_byte(to, '}');
  return true;
}

// The change log has the phases of a resharding, but only currentOp has the new key and the progress.
static void add_resharding(struct operation *op, struct view *v, struct buf *to) {
  const bson_t *reply;
  bson_t rows;
  bson_iter_t it;
  struct error err;
  v->reshards = false; // a row of the change log can set it again during the call
  bool ok =
      demo_command(op, v, "admin", &reply, &err,
                   "{'currentOp':1,'coordinatorState':{'$exists':true},'originatingCommand.key':{'$exists':true}}");
  if (!ok) v->reshards = true;
  if (!ok || !doc_doc(reply, "inprog", &rows) || !bson_iter_init(&it, &rows) || !bson_iter_next(&it)) return;
  v->reshards = true;
  const bson_t *row = ITER_DOC(&it);
  buf_printf(to, ",\"resharding\":");
  json_doc(to, row);
}

void watch_cluster(struct operation *op, struct view *v) {
  struct buf told = {0};
  uint64_t keyframe = 0;
  v->reshards = true; // a resharding may have started before the page opened
  do {
    struct buf text = {0};
    view_deadline(op, ASK_MS);
    if (!add_shard_states(op, v, &text) || !add_zones(op, v, &text)) {
      buf_free(&text);
      continue;
    }
    if (v->reshards) add_resharding(op, v, &text);
    if (keyframe != v->keyframe || told.len != text.len || memcmp(buf_str(&told), text.data, text.len) != 0) {
      buf_add(journal_event(v->journal, "cluster"), text.data, text.len);
      journal_end(v->journal);
      web_news(v->web);
    }
    keyframe = v->keyframe;
    buf_free(&told);
    told = text;
  } while (view_pause(op, v, ROUND_MS));
  buf_free(&told);
}
