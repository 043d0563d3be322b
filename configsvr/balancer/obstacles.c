#include "configsvr/balancer/obstacles.h"

#include <string.h>

enum { MAX_ROWS = 10 };

struct obstacles obstacles_new(struct arena *a, struct balancer_view *v) {
  return (struct obstacles){a, v, {.bson = arena_bson(a)}};
}

static bool is_draining(const struct balancer_view *v, const char *shard) {
  for (size_t i = 0; i < v->n_shards; i++)
    if (!strcmp(v->shards[i].name, shard)) return v->shards[i].draining;
  return false;
}

bson_t *obstacle_new(const struct obstacles *o, const char *kind, const char *shard, const char *ns) {
  bson_t *row = ARENA_BCON(o->arena, "kind", BCON_UTF8(kind), "shard", BCON_UTF8(shard));
  if (is_draining(o->view, shard)) BSON_APPEND_BOOL(row, "draining", true);
  if (ns) BSON_APPEND_UTF8(row, "ns", ns);
  return row;
}

void obstacles_add(struct obstacles *o, const bson_t *row) {
  if (o->rows.n == MAX_ROWS) row = obstacle_new(o, "further obstacles", "", NULL);
  if (o->rows.n <= MAX_ROWS) bson_array_add(&o->rows, row);
}

void obstacles_add_all(struct obstacles *o, const struct obstacles *from) {
  for (bson_iter_t it = doc_iter(from->rows.bson); bson_iter_next(&it);) {
    const bson_t *row = ITER_DOC(&it);
    obstacles_add(o, row);
  }
}

void obstacles_add_failed_round(struct obstacles *o, const struct error *failure) {
  bson_t *row = ARENA_BCON(o->arena, "kind", "failing round", "error", BCON_UTF8(failure->message));
  obstacles_add(o, row);
}

// --- prevented migrations ---

static void add_jumbo(struct obstacles *o, const struct collection_view *c, const struct policy_move *m) {
  struct policy_input in = view_input(o->view, c);
  if (is_draining(o->view, m->from)) return; // obstacles_add_drains() reports it
  bson_t *row = obstacle_new(o, "jumbo", m->from, c->type.ns);
  if (m->reason == REASON_ZONE) BSON_APPEND_UTF8(row, "zone", policy_zone_of(&in, &m->chunk));
  obstacles_add(o, row);
}

void obstacles_add_prevented(struct obstacles *o, const struct collection_view *c, const struct policy_move *m) {
  const struct orphaned_range *orphans = view_blocking_orphans(o->arena, o->view, c, m);
  const bson_t *min, *max;
  if (view_jumbo_prevents(o->view, m)) {
    add_jumbo(o, c, m);
    return;
  }
  if (!orphans) return;
  chunk_docs(c->routing->chunks, o->arena, &m->chunk, &min, &max);
  bson_t *row = obstacle_new(o, "orphans", m->from, c->type.ns);
  BCON_APPEND(row, "range", BCON_UTF8(range_text(o->arena, min, max)), "to", BCON_UTF8(m->to), "toHosts",
              BCON_UTF8(replica_set_string(o->view->sets[orphans->shard])));
  if (orphans->until_ms) BSON_APPEND_INT64(row, "until", (orphans->until_ms + 999) / 1000);
  obstacles_add(o, row);
}

// --- draining shards ---

// Returns the first shard by name that is not draining and has the zone, or NULL. `zone` may be NULL.
static const char *destination(const struct balancer_view *v, const char *zone) {
  const char *best = NULL;
  for (const struct policy_shard *s = v->shards; s < v->shards + v->n_shards; s++)
    if (!s->draining && (!zone || tags_name_zone(s->tags, zone)) && (!best || strverscmp(s->name, best) < 0))
      best = s->name;
  return best;
}

static bson_t *with_destination(const struct obstacles *o, bson_t *row) {
  const char *to = destination(o->view, NULL);
  if (to) BSON_APPEND_UTF8(row, "to", to);
  return row;
}

// Describes the chunks that a draining shard has of one collection.
struct remainder {
  const struct balancer_view *view;
  struct policy_input in;
  const char *shard;
  const char *lost_zone; // the zone of a chunk that no other shard has, or NULL
  bool has_jumbo;
};

static bool examine_chunk(void *ctx, const struct chunk *c) {
  struct remainder *r = ctx;
  if (strcmp(c->shard, r->shard) != 0) return true;
  const char *zone = policy_zone_of(&r->in, c);
  if (zone && !destination(r->view, zone)) r->lost_zone = zone;
  r->has_jumbo |= c->jumbo;
  return true;
}

static void add_for_chunks(struct obstacles *o, const struct collection_view *c, const char *shard) {
  struct remainder r = {.view = o->view, .in = view_input(o->view, c), .shard = shard};
  const char *ns = c->type.ns;
  chunk_map_all(c->routing->chunks, examine_chunk, &r);
  if (c->type.no_balance) obstacles_add(o, obstacle_new(o, "balancing disabled", shard, ns));
  if (!c->type.permit_migrations) obstacles_add(o, obstacle_new(o, "migrations disabled", shard, ns));
  if (r.has_jumbo) obstacles_add(o, obstacle_new(o, "jumbo", shard, ns));
  if (!r.lost_zone) return;
  bson_t *row = with_destination(o, obstacle_new(o, "zone", shard, ns));
  BSON_APPEND_UTF8(row, "zone", r.lost_zone);
  obstacles_add(o, row);
}

// Adds the obstacles of the collections, and sets *has_chunks if a sharded one has chunks on the shard. Sets *is_empty
// unless any collection does.
static bool add_for_collections(struct operation *op, struct balancer_term *term, struct obstacles *o,
                                struct obstacles *steps, const char *shard, bool *has_chunks, bool *is_empty) {
  struct collection_view *list;
  struct error err = {0};
  size_t n;
  if (!view_read_collections(op, term, NULL, 0, &list, &n, &err)) return false;
  *is_empty = true;
  for (struct collection_view *c = list; c < list + n; c++) {
    if (!view_open(op, term, c, &err)) return false;
    bool is_here = chunk_map_shard_count(c->routing->chunks, shard) > 0;
    *is_empty &= !is_here;
    *has_chunks |= is_here && !c->type.unsplittable;
    if (is_here && c->type.unsplittable)
      obstacles_add(steps, with_destination(o, obstacle_new(o, "unsharded collection", shard, c->type.ns)));
    else if (is_here)
      add_for_chunks(o, c, shard);
    view_close(c);
  }
  return true;
}

static bool add_for_drain(struct operation *op, struct balancer_term *term, struct obstacles *o,
                          struct obstacles *steps, const char *shard, bool may_balance) {
  bson_t *filter = arena_bson(op->arena);
  const bson_t **databases;
  struct error ignored;
  bool has_chunks = false, is_empty;
  size_t n;
  struct obstacles own = obstacles_new(o->arena, o->view);
  BSON_APPEND_UTF8(filter, "primary", shard);
  if (!add_for_collections(op, term, &own, steps, shard, &has_chunks, &is_empty) ||
      !catalog_find(op, term->config, "databases", filter, NULL, MAX_ROWS, &databases, &n, &ignored))
    return false;
  if (has_chunks && !may_balance)
    obstacles_add(o, obstacle_new(o, o->view->settings.enabled ? "balancer window" : "balancer stopped", shard, NULL));
  obstacles_add_all(o, &own);
  for (size_t i = 0; i < n; i++)
    obstacles_add(steps,
                  with_destination(o, obstacle_new(o, "primary shard", shard, doc_str(databases[i], "_id", ""))));
  if (is_empty && !n) obstacles_add(steps, obstacle_new(o, "drained", shard, NULL));
  return true;
}

void obstacles_add_drains(struct operation *op, struct balancer_term *term, struct obstacles *blocks,
                          struct obstacles *steps, bool may_balance) {
  const struct balancer_view *v = blocks->view;
  for (const struct policy_shard *s = v->shards; s < v->shards + v->n_shards; s++)
    if (s->draining && !add_for_drain(op, term, blocks, steps, s->name, may_balance)) return;
}
