#include "configsvr/balancer/selection.h"

#include "common/base/clock.h"
#include "common/base/log.h"
#include "configsvr/balancer/drain_orphans.h"
#include "configsvr/balancer/failed_moves.h"

enum {
  COLLECTIONS_PER_QUERY = 100,
  COLLECTIONS_PER_DRAIN_QUERY = 8,
  SELECTION_MS = 5000, // after this time, a round examines no further collections
  ZONE_BOUNDS_PER_CHUNK = 64,
};

static bool rehearses(const struct selection *s) {
  return !s->obstacles;
}

static size_t available_shards(const struct selection *s) {
  size_t n = 0;
  for (size_t i = 0; i < s->view->n_shards; i++) n += s->view->shards[i].available;
  return n;
}

static void make_shards_available(struct selection *s) {
  for (size_t i = 0; i < s->view->n_shards; i++) s->view->shards[i].available = true;
}

static void begin(struct selection *s) {
  s->moves = arena_alloc(s->op->arena, s->view->n_shards / 2 * sizeof *s->moves);
  s->chosen = arena_alloc(s->op->arena, s->view->n_shards / 2 * sizeof *s->chosen);
}

// --- the steps that precede migrations ---

static void release_kept(void *collection) {
  routing_unref(((struct collection_view *)collection)->kept);
}

[[nodiscard]] static bool open_collection(struct selection *s, struct collection_view *c, struct error *err) {
  if (!view_open(s->op, s->term, c, err)) return false;
  s->chunks += chunk_map_count(c->routing->chunks);
  if (rehearses(s) && !c->kept) {
    c->kept = routing_ref(c->routing);
    arena_on_free(s->op->arena, release_kept, c);
  }
  return true;
}

// Replaces c->kept with a table in which the chunk is split. As in a real split, the pieces are not jumbo.
[[nodiscard]] static bool rehearse_split(struct arena *a, struct collection_view *c, const struct chunk *chunk,
                                         const bson_t *const *keys, size_t n, struct error *err) {
  struct chunk pieces[ZONE_BOUNDS_PER_CHUNK + 1];
  struct chunk_version version = chunk_map_version(c->kept->chunks);
  const bson_t *min, *max;
  chunk_docs(c->kept->chunks, a, chunk, &min, &max);
  for (size_t i = 0; i <= n; i++) {
    const bson_t *end = i < n ? keys[i] : max;
    pieces[i] = (struct chunk){.min = i ? pieces[i - 1].max : chunk->min,
                               .max = bound_key(a, end),
                               .max_doc = end,
                               .shard = chunk->shard,
                               .major = version.major,
                               .minor = ++version.minor};
  }
  struct chunk_map *map = chunk_map_update(c->kept->chunks, pieces, n + 1, err);
  if (!map) return false;
  routing_unref(c->kept);
  c->kept = routing_new(c->type.ns);
  c->kept->chunks = map;
  c->splits = true;
  c->settled = false;
  return true;
}

// Splits a chunk at the zone bounds inside it. The collection is balanced in the next round.
[[nodiscard]] static bool split_along_zones(struct selection *s, struct collection_view *c,
                                            const struct policy_input *in, const struct chunk *chunk,
                                            struct error *err) {
  const struct key *bounds[ZONE_BOUNDS_PER_CHUNK];
  const bson_t *keys[ZONE_BOUNDS_PER_CHUNK], *min, *max;
  size_t n = policy_zone_bounds_within(in, chunk, bounds, ZONE_BOUNDS_PER_CHUNK);
  for (size_t i = 0; i < n; i++) { // finds the document of each encoded bound
    size_t z = 0;
    while (bounds[i] != &c->zones[z].min && bounds[i] != &c->zones[z].max) z++;
    keys[i] = bounds[i] == &c->zones[z].min ? c->tags[z].min : c->tags[z].max;
  }
  if (rehearses(s)) {
    if (!rehearse_split(s->op->arena, c, chunk, keys, n, err)) return false;
  } else {
    chunk_docs(in->chunks, s->op->arena, chunk, &min, &max);
    log_info("BALANCER", "Splitting a chunk along its zones", "namespace:s min:b max:b", c->type.ns, min, max);
    if (!moves_split(s->op, s->term, &c->type, chunk->shard, min, max, keys, n, err)) return false;
  }
  s->splits++;
  return true;
}

static bool release_orphans(struct selection *s, struct collection_view *c) {
  struct remotes *remotes = s->term->thread->remotes;
  if (!rehearses(s)) return drain_orphans_release(s->op, s->view, c, remotes);
  if (!drain_orphans_rehearse(s->op, s->view, c, remotes)) return false;
  c->releases_orphans = true;
  c->settled = false;
  return true;
}

// --- one collection ---

static void add_migration(struct selection *s, const struct collection_view *c, const struct policy_move *m) {
  struct ordered_move *o = &s->moves[s->n++];
  *o = (struct ordered_move){.collection = &c->type,
                             .from = m->from,
                             .to = m->to,
                             .whole = m->whole,
                             .force_jumbo = m->force_jumbo,
                             .chunk_bytes = view_chunk_bytes(s->view, c),
                             .reason = m->reason};
  chunk_docs(c->routing->chunks, s->op->arena, &m->chunk, &o->min, &o->max);
}

// Returns the policy's input. Its blocks are the orphans, followed by the recent failures with the oldest last.
static struct policy_input blocked_input(struct selection *s, const struct collection_view *c) {
  struct arena *a = s->op->arena;
  struct policy_input in = view_input(s->view, c);
  bool remembers = view_may_balance(s->view) || !rehearses(s); // a stopped balancer is about to forget its failures
  size_t failures = remembers ? failed_moves_blocks(s->term->failures, a, c->type.ns, NULL) : 0;
  struct policy_block *blocks = arena_alloc(a, (c->n_orphans + failures) * sizeof *blocks);
  for (size_t i = 0; i < c->n_orphans; i++) blocks[i] = view_orphan_block(a, s->view, c, i);
  if (failures) failures = failed_moves_blocks(s->term->failures, a, c->type.ns, blocks + c->n_orphans);
  in.blocks = blocks;
  in.n_blocks = c->n_orphans + failures;
  return in;
}

[[nodiscard]] static bool choose_for_collection(struct selection *s, struct collection_view *c, struct error *err) {
  if (c->settled) return true;
  c->settled = rehearses(s);
  if (!open_collection(s, c, err))
    return err->code == ERR_NamespaceNotSharded; // a dropped collection needs no balancing
  if (release_orphans(s, c)) {
    s->freed_range = true; // the next round follows at once, and it no longer finds those orphans in its way
    view_close(c);
    return true;
  }
  struct policy_input in = blocked_input(s, c);
  struct policy_move prevented = {0};
  struct chunk crossing = {0};
  in.prevented = &prevented;
  size_t n = policy_balance(&in, s->chosen, &crossing);
  bool ok = !crossing.shard || split_along_zones(s, c, &in, &crossing, err);
  for (size_t i = 0; i < n; i++) add_migration(s, c, &s->chosen[i]);
  if (rehearses(s))
    c->prevented = prevented;
  else if (prevented.from)
    obstacles_add_prevented(s->obstacles, c, &prevented);
  view_close(c);
  return ok;
}

// Repeats the migration that has failed longest ago, so that all failed migrations take turns.
static void retry_for_collection(struct selection *s, struct collection_view *c) {
  struct error ignored; // choose_for_collection() has met the same error
  if (!failed_moves_has(s->term->failures, c->type.ns) || !open_collection(s, c, &ignored)) return;
  struct policy_input in = blocked_input(s, c);
  size_t n = 0;
  while (!n && in.n_blocks > c->n_orphans) {
    in.n_blocks--;
    n = policy_balance(&in, s->chosen, NULL);
  }
  if (!n && !s->n && !rehearses(s))
    failed_moves_forget(s->term->failures, c->type.ns); // the migrations are no longer needed
  for (size_t i = 0; i < n; i++) add_migration(s, c, &s->chosen[i]);
  s->retries += n;
  view_close(c);
}

// --- all collections ---

// Moves the collections that the balancer may balance to the front, and returns their number.
static size_t select_balanced(struct collection_view *list, size_t n) {
  size_t kept = 0;
  for (size_t i = 0; i < n; i++)
    if (view_is_balanced(&list[i])) list[kept++] = list[i];
  return kept;
}

[[nodiscard]] static bool choose_among(struct selection *s, struct collection_view *list, size_t n, struct error *err) {
  for (size_t i = 0; i < n && available_shards(s) >= 2; i++) {
    s->timed_out = clock_mono_ms() - s->began_ms > SELECTION_MS;
    if (s->timed_out) break;
    size_t batch = n - i < COLLECTIONS_PER_QUERY ? n - i : COLLECTIONS_PER_QUERY;
    if (!list[i].sizes && !view_read_sizes(s->op, s->view, list + i, batch, err)) return false;
    struct error why = {0};
    if (choose_for_collection(s, &list[i], &why)) continue;
    if (!op_check(s->op, err)) return false;
    if (!rehearses(s))
      log_warn("BALANCER", "A collection could not be balanced", "namespace:s error:e", list[i].type.ns, &why);
  }
  return true;
}

// Chooses the migrations of a round. If the round only prepares for later migrations, a rehearsal also plays the next
// round, so that it can name a migration.
[[nodiscard]] static bool choose_with_retries(struct selection *s, struct collection_view *list, size_t n,
                                              struct error *err) {
  do {
    if (rehearses(s)) s->splits = s->freed_range = 0;
    if (!choose_among(s, list, n, err)) return false;
    for (size_t i = 0; i < n && list[i].sizes && available_shards(s) >= 2; i++) retry_for_collection(s, &list[i]);
  } while (rehearses(s) && !s->n && (s->splits || s->freed_range));
  return true;
}

// Examines the collections from `ns` on, until it has chosen a migration.
[[nodiscard]] static bool continue_drain(struct selection *s, const char *ns, struct error *err) {
  struct collection_view *list;
  for (size_t n = COLLECTIONS_PER_DRAIN_QUERY; !s->n && n == COLLECTIONS_PER_DRAIN_QUERY;) {
    if (!view_read_collections(s->op, s->term, ns, COLLECTIONS_PER_DRAIN_QUERY, &list, &n, err)) return false;
    s->collections += n;
    if (n) ns = list[n - 1].type.ns;
    if (!choose_among(s, list, select_balanced(list, n), err)) return false;
  }
  return true;
}

[[nodiscard]] static bool choose_migrations(struct selection *s, struct error *err) {
  struct balancer_term *term = s->term;
  struct collection_view *list;
  size_t n;
  bool continues =
      term->drained_ns.len && s->began_ms - term->last_full_ms < s->view->interval_ms && view_may_balance(s->view);
  if (continues && !continue_drain(s, arena_strdup(s->op->arena, buf_str(&term->drained_ns)), err)) return false;
  if (!rehearses(s)) buf_clear(&term->drained_ns);
  if (s->n) return true;
  if (!rehearses(s)) {
    *s->obstacles = obstacles_new(s->op->arena, s->view); // the full pass finds them again
    term->last_full_ms = s->began_ms;
  }
  if (!view_read_collections(s->op, term, NULL, 0, &list, &n, err)) return false;
  s->collections += n;
  n = select_balanced(list, n);
  if (!rehearses(s)) failed_moves_keep_only(term->failures, list, n);
  return choose_with_retries(s, list, n, err);
}

bool selection_run(struct selection *s, struct error *err) {
  begin(s);
  bool ok = choose_migrations(s, err);
  if (rehearses(s)) make_shards_available(s);
  return ok;
}

bool selection_rehearse_alone(struct selection *s, struct collection_view *c, struct error *err) {
  begin(s);
  if (!open_collection(s, c, err)) return err->code == ERR_NamespaceNotSharded;
  view_close(c);
  bool ok = choose_with_retries(s, c, 1, err);
  make_shards_available(s);
  return ok;
}
