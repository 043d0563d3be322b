#include "configsvr/balancer/forecast.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "configsvr/balancer/failed_moves.h"
#include "configsvr/balancer/forecast_text.h"
#include "configsvr/balancer/selection.h"

enum { ATTEMPTS = 3 }; // if migrations of the balancer end during the reads

struct forecast {
  struct operation *op;
  struct balancer_term *term;
  struct balancer_view view;
  struct collection_view *list;
  struct selection *alone; // for each collection of the list
  size_t n;
  struct ordered_move *moves; // those of the running round that have not ended, or else those of the next round
  size_t n_moves;
  bool in_round;              // the moves belong to the running round
  size_t collections, chunks; // the numbers that have been read
};

static struct selection new_rehearsal(struct forecast *f) {
  return (struct selection){.op = f->op, .term = f->term, .view = &f->view, .began_ms = clock_mono_ms()};
}

// --- reading ---

[[nodiscard]] static bool read_collections(struct forecast *f, const char *first, const char *last, struct error *err) {
  size_t n;
  if (!view_read_collections(f->op, f->term, first, strcmp(first, last) ? 0 : 1, &f->list, &n, err)) return false;
  for (size_t i = 0; i < n && strcmp(f->list[i].type.ns, last) <= 0; i++)
    if (!f->list[i].type.unsplittable) f->list[f->n++] = f->list[i];
  f->collections = n;
  return true;
}

// Copies the running round's migrations, because that round can end whenever this fiber yields.
static void copy_batch(struct forecast *f) {
  struct arena *a = f->op->arena;
  f->moves = arena_alloc(a, f->term->n_batch * sizeof *f->moves);
  for (size_t i = 0; i < f->term->n_batch; i++) {
    const struct ordered_move *m = &f->term->batch[i];
    if (m->ended || (!m->started && !view_may_balance(&f->view))) continue;
    struct collection_type *type = arena_zalloc(a, sizeof *type);
    type->ns = arena_strdup(a, m->collection->ns);
    f->moves[f->n_moves++] = (struct ordered_move){.collection = type,
                                                   .from = arena_strdup(a, m->from),
                                                   .to = arena_strdup(a, m->to),
                                                   .min = doc_copy(a, m->min),
                                                   .max = doc_copy(a, m->max),
                                                   .whole = m->whole,
                                                   .chunk_bytes = m->chunk_bytes,
                                                   .reason = m->reason,
                                                   .started = m->started};
  }
  f->in_round = f->n_moves > 0;
}

[[nodiscard]] static bool rehearse(struct forecast *f, struct error *err) {
  bool competes = false;
  if (!view_read_sizes(f->op, &f->view, f->list, f->n, err)) return false;
  for (size_t i = 0; i < f->n; i++) {
    f->alone[i] = new_rehearsal(f);
    if (!selection_rehearse_alone(&f->alone[i], &f->list[i], err)) return false;
    f->chunks += f->alone[i].chunks;
    competes |= f->alone[i].n && view_is_balanced(&f->list[i]);
  }
  if (!competes || f->in_round) return true;
  struct selection round = new_rehearsal(f);
  if (!selection_run(&round, err)) return false;
  f->moves = round.moves;
  f->n_moves = round.n;
  f->collections += round.collections;
  f->chunks += round.chunks;
  return true;
}

[[nodiscard]] static bool examine(struct forecast *f, const char *first, const char *last, struct error *err) {
  if (!view_read_settings(f->op, f->term, &f->view, err) || !view_read_shards(f->op, f->term, &f->view, err) ||
      !read_collections(f, first, last, err))
    return false;
  copy_batch(f);
  f->alone = arena_zalloc(f->op->arena, f->n * sizeof *f->alone);
  return rehearse(f, err) || (f->view.silent_shard && op_check(f->op, err));
}

// --- the outlook of one collection ---

static struct running_migration outline(const struct ordered_move *m) {
  return (struct running_migration){m->collection->ns, m->from, m->to, m->min, m->max};
}

static bool shares_shard(const struct running_migration *x, const struct ordered_move *m) {
  return !strcmp(x->from, m->from) || !strcmp(x->from, m->to) || !strcmp(x->to, m->from) || !strcmp(x->to, m->to);
}

// Returns a running migration that occupies a shard of `m`, or NULL.
static const struct running_migration *occupant(const struct balancer_view *v, const struct ordered_move *m) {
  for (const struct running_migration *x = v->donations; x < v->donations + v->n_shards; x++)
    if (x->ns && shares_shard(x, m)) return x;
  return NULL;
}

// Adds the round's migrations of the collection. The donors report the ones that others have requested.
static void add_migrations(const struct forecast *f, struct outlook *o) {
  const char *ns = o->collection->type.ns;
  for (const struct running_migration *x = f->view.donations; x < f->view.donations + f->view.n_shards; x++)
    if (x->ns && !strcmp(x->ns, ns)) o->running[o->n_running++] = *x;
  for (const struct ordered_move *m = f->moves; m < f->moves + f->n_moves; m++) {
    if (strcmp(m->collection->ns, ns) != 0) continue;
    const struct running_migration *other = occupant(&f->view, m);
    if (other)
      o->rival = *other;
    else if (m->started)
      o->running[o->n_running++] = outline(m);
    else if (!f->view.silent_shard)
      o->next[o->n_next++] = m;
  }
}

// Finds the round's migration that takes a shard from the needed one. Any other also delays it until the next round.
static void find_rival(const struct forecast *f, struct outlook *o) {
  for (const struct ordered_move *m = f->moves; m < f->moves + f->n_moves; m++) {
    struct running_migration x = outline(m);
    if (o->rival.ns && !shares_shard(&x, o->needed)) continue;
    o->rival = x;
    o->rival_is_planned = !m->started;
  }
}

static void append_collection(struct forecast *f, size_t i, struct bson_array *rows) {
  struct arena *a = f->op->arena;
  struct collection_view *c = &f->list[i];
  if (!c->kept && !f->view.silent_shard) return; // it has been dropped
  struct outlook o = {.view = &f->view, .collection = c, .needed = f->alone[i].n ? f->alone[i].moves : NULL};
  o.next = arena_alloc(a, f->n_moves * sizeof(const struct ordered_move *));
  o.running = arena_alloc(a, (f->view.n_shards + f->n_moves) * sizeof *o.running);
  add_migrations(f, &o);
  if (o.needed && !o.n_next && !o.rival.ns) find_rival(f, &o);
  if (o.n_next && view_may_balance(&f->view))
    o.failure = failed_moves_error(f->term->failures, c->type.ns, o.next[0]->from);
  c->routing = c->kept;
  bson_t *row = doc_of_str(a, "ns", c->type.ns);
  if (c->kept) BSON_APPEND_INT64(row, "major", chunk_map_version(c->kept->chunks).major);
  BSON_APPEND_DOCUMENT(row, "balancer", forecast_describe(a, &o));
  bson_array_add(rows, row);
}

bool forecast_append(struct operation *op, struct balancer_term *term, const char *first, const char *last, bson_t *out,
                     struct error *err) {
  struct forecast f;
  for (int attempt = 1;; attempt++) {
    uint64_t turn = term->turn;
    f = (struct forecast){.op = op, .term = term, .view.impatient = true};
    if (!examine(&f, first, last, err)) return false;
    if (turn == term->turn || f.in_round || f.view.silent_shard || attempt == ATTEMPTS) break;
  }
  struct bson_array rows = BSON_ARRAY_BEGIN(out, "collections");
  for (size_t i = 0; i < f.n; i++) append_collection(&f, i, &rows);
  bson_array_end(out, &rows);
  BCON_APPEND(out, "examined", "{", "collections", BCON_INT64((int64_t)f.collections), "chunks",
              BCON_INT64((int64_t)f.chunks), "shards", BCON_INT64((int64_t)f.view.n_shards), "}");
  return true;
}
