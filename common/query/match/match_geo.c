// $geoWithin, $geoIntersects and $near.
#include <string.h>

#include "common/bson/elements.h"
#include "common/query/geo/complexity.h"
#include "common/query/match/match_internal.h"
#include "common/query/metadata.h"
#include "common/query/text/text.h"
#include "common/query/values.h"

static bool test_geo(const struct match_node *n, const bson_value_t *v) {
  struct geometry g;
  if (!v || !(value_is_doc(v) || value_is_array(v))) return false;
  struct match_runtime *r = n->runtime;
  // Limit the complexity only on the event loop. Scans match large documents in the thread pool, without a limit.
  bool on_event_loop = r->budget && r->budget->look && !r->budget->off_loop;
  if (on_event_loop && !geometry_check_complexity(v, r->failure.code ? NULL : &r->failure)) return false;
  if (n->geo->kind == GEOMETRY_POLYGON || n->value.value.v_doc.data_len > GEOMETRY_LARGE)
    budget_owe(n->value.value.v_doc.data_len / 256);
  // The filter of a partial index has no budget. Several threads may use it at once, so they cannot share an arena.
  struct arena *own __attribute__((cleanup(arena_cleanup))) = r->budget ? NULL : arena_new();
  struct arena *scratch = own ? own : match_scratch(r);
  bool within = strcmp(n->name, "$geoIntersects") != 0;
  bool matches = geometry_stored(scratch, v, &g, NULL) &&
                 (within ? geometry_contains(n->geo, &g) : geometry_intersects(n->geo, &g));
  arena_reset(scratch);
  return matches;
}

// Skips $uniqueDocs, an obsolete option that MongoDB ignores unless it follows the shape of $geoWithin.
static bool next_shape(bson_iter_t *it, bool skips) {
  while (bson_iter_next(it))
    if (!skips || strcmp(bson_iter_key(it), "$uniqueDocs") != 0) return true;
  return false;
}

// Parses the operator's shape, of which there must be exactly one.
static bool read_shape(const struct match_leaf *l, struct geometry *out) {
  bson_iter_t it;
  struct error *err = l->p->err;
  if (!value_is_doc(l->arg)) return error_set(err, ERR_BadValue, "geometry must be an object");
  if (!value_iter(l->arg, &it) || !next_shape(&it, true))
    return error_set(err, ERR_BadValue, "geo query doesn't have any geometry");
  if (!geometry_asked(l->p->arena, bson_iter_key(&it), bson_iter_value(&it), out, err)) return false;
  return !next_shape(&it, !strcmp(l->op->name, "$within")) ||
         error_set(err, ERR_BadValue, "%s doesn't accept multiple shapes", l->op->name);
}

bool match_parse_geo(const struct match_leaf *l) {
  struct error *err = l->p->err;
  bool within = strcmp(l->op->name, "$geoIntersects") != 0;
  size_t siblings = value_count(l->context);
  if (siblings > 1) return error_set(err, ERR_BadValue, "%s cannot be combined with other operators", l->op->name);
  struct geometry *shape = arena_zalloc(l->p->arena, sizeof *shape);
  if (!read_shape(l, shape)) return false;
  if (within && !shape->has_area)
    return error_set(err, ERR_BadValue, "$within not supported with provided geometry: %s",
                     value_text(l->p->arena, l->arg));
  if (!within && !shape->shape)
    return error_set(err, ERR_BadValue, "$geoIntersect not supported with provided geometry: %s",
                     value_text(l->p->arena, l->arg));
  struct match_node *n = match_node_new(l->p, MATCH_GEO, within ? "$geoWithin" : "$geoIntersects", l->path);
  n->value = *l->arg;
  n->geo = shape;
  n->test = test_geo;
  match_node_add(l->p, l->to, n);
  return true;
}

bool match_parse_near(struct match_parser *p, const char *path, const bson_value_t *operators, struct match_node *to) {
  struct near *near = arena_alloc(p->arena, sizeof *near);
  if (!near_parse(p->arena, path, operators, near, p->err)) return false;
  bson_iter_t it = value_elements(operators);
  bson_iter_next(&it);
  struct match_node *n = match_node_new(p, MATCH_NEAR, arena_strdup(p->arena, bson_iter_key(&it)), path);
  n->value = *bson_iter_value(&it);
  n->near = near;
  match_node_add(p, to, n);
  return true;
}

bool match_misplaced_near(const struct match_leaf *l) {
  return error_set(l->p->err, ERR_BadValue, "near must be first in: %s", value_text(l->p->arena, l->context));
}

void match_skip_near(const struct match *m, bool skip) {
  const struct match_node *last = m->root->kind == MATCH_AND ? m->root->children[m->root->n - 1] : m->root;
  m->runtime->skips_near = skip && last->kind == MATCH_NEAR;
}

bool match_test_near(const struct match_node *n, const bson_t *doc) {
  if (n->runtime->skips_near) return true;
  struct arena *scratch = match_scratch(n->runtime);
  double distance;
  bool near = near_distance(n->near, scratch, doc, &distance, NULL) && near_includes(n->near, distance);
  arena_reset(scratch);
  return near;
}

static size_t count_near(const struct match_node *n) {
  size_t count = n->kind == MATCH_NEAR;
  for (size_t i = 0; i < n->n; i++) count += count_near(n->children[i]);
  return count;
}

bool match_check_near(const struct match_node *root, struct error *err) {
  size_t all = count_near(root), top = root->kind == MATCH_NEAR;
  for (size_t i = 0; root->kind == MATCH_AND && i < root->n; i++) top += root->children[i]->kind == MATCH_NEAR;
  if (all > 1) return error_set(err, ERR_BadValue, "Too many geoNear expressions");
  return all == top || error_set(err, ERR_BadValue, "geo $near must be top-level expr");
}

const struct near *match_near(const struct match *m) {
  const struct match_node *root = m->root;
  if (root->kind == MATCH_NEAR) return root->near;
  for (size_t i = 0; root->kind == MATCH_AND && i < root->n; i++) {
    if (root->children[i]->kind == MATCH_NEAR) return root->children[i]->near;
  }
  return NULL;
}

void match_tell(const struct match *m, struct arena *a, const bson_t *doc, struct metadata *out) {
  const struct near *near = match_near(m);
  double distance;
  bool in_or;
  const struct text_query *text = out->asked[META_SCORE] ? match_text(m, &in_or) : NULL;
  if (text) out->value[META_SCORE] = value_real(text_query_score(text, a, doc));
  if (!near || !(out->asked[META_DISTANCE] || out->asked[META_PLACE])) return;
  if (near_distance(near, a, doc, &distance, &out->value[META_PLACE])) out->value[META_DISTANCE] = value_real(distance);
}

// Returns true if the top-level field of the path is large.
static bool is_large(const bson_t *doc, const char *path) {
  struct elements e = elements_of(doc);
  return elements_find(&e, path, strcspn(path, ".")) && e.next - e.value > GEOMETRY_LARGE;
}

static bool looks_deep(const struct match_node *n, const bson_t *doc) {
  if (n->kind == MATCH_NEAR) return is_large(doc, n->near->path); // a filter has at most one, at its top level
  if (n->kind == MATCH_GEO || n->kind == MATCH_TEXT) return true;
  for (size_t i = 0; i < n->n; i++) {
    if (looks_deep(n->children[i], doc)) return true;
  }
  return false;
}

bool match_measures_long(const struct match *m, const bson_t *doc) {
  // Scripts can run only on the event loop, so a filter with scripts is never moved to the thread pool.
  return doc->len > GEOMETRY_LARGE && looks_deep(m->root, doc) && !m->runtime->scripts;
}
