// Implements {$_internalGroupEnds: {by: expression, last: bool}}. It is a shard's part of a $sort that is followed by a
// $group with only $first and $last. It passes on the first document of each group, and the last one if `last` is set,
// in their input order. The router merges and groups these documents as it would all of them. With the further option
// `onlyLast`, the shard's query may omit the first document (group_order.h).
//
// Passing on more documents is always correct, so the stage works in independent rounds with bounded memory.
#include "common/base/map.h"
#include "common/base/tunables.h"
#include "common/bson/key.h"
#include "common/query/pipeline/pipeline_internal.h"

struct group_end {
  bson_value_t doc;
  bool first, overtaken;
  struct group_end *next;
};

struct group_ends {
  struct expression *by;
  bool last, ended;
  struct arena *round;
  struct group_end *to_give;
};

static bool parse_ends(struct stage_parser *p, struct stage *s, bool *added) {
  struct group_ends *g = s->state = arena_zalloc(p->arena, sizeof *g);
  bson_value_t by = stage_option(s, "by"), last = stage_option(s, "last");
  if (value_is_missing(&by)) return error_set(p->err, ERR_FailedToParse, "%s needs 'by'", s->type->name);
  g->last = value_truthy(&last);
  g->round = stage_arena(s);
  g->by = expression_parse(p->arena, &by, p->vars, p->err);
  return g->by != NULL;
}

// `latest` maps each group to the document that was last kept for it.
[[nodiscard]] static bool read_round(struct stage *s, struct group_ends *g, struct map *latest, struct error *err) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  struct group_end **tail = &g->to_give;
  for (size_t bytes = 0; bytes < (size_t)tunables.group_round_bytes;) {
    const bson_t *doc;
    bson_value_t id;
    if (!stage_pull(s, &doc, err)) return false;
    g->ended = !doc;
    if (!doc) break;
    if (!stage_group_key(s, g->by, doc, &id, &key, err)) return false;
    struct group_end *before = map_get(latest, key.data, key.len);
    if (before && !g->last) continue;
    if (before) before->overtaken = !before->first;
    bson_value_t whole = value_doc(doc);
    struct group_end *end = *tail = arena_alloc(g->round, sizeof *end);
    *end = (struct group_end){.doc = value_copy(g->round, &whole), .first = !before};
    tail = &end->next;
    map_put(latest, key.data, key.len, end);
    bytes += sizeof *end + doc->len + key.len;
  }
  return true;
}

[[nodiscard]] static bool next_ends(struct stage *s, const bson_t **doc, struct error *err) {
  struct group_ends *g = s->state;
  while (g->to_give && g->to_give->overtaken) g->to_give = g->to_give->next;
  if (!g->to_give && !g->ended) {
    struct map *latest = map_new();
    arena_reset(g->round);
    bool ok = read_round(s, g, latest, err);
    map_free(latest, NULL);
    if (!ok) return false;
  }
  *doc = NULL;
  if (!g->to_give) return true;
  arena_reset(s->scratch);
  *doc = arena_bson_view(s->scratch, g->to_give->doc.value.v_doc.data, g->to_give->doc.value.v_doc.data_len);
  g->to_give = g->to_give->next;
  return true;
}

const struct stage_type STAGES_GROUP_ENDS[] = {
    {"$_internalGroupEnds", parse_ends, next_ends, .placement = PLACE_SHARDS},
    {NULL},
};
