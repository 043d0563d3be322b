#include "configsvr/balancer/forecast_text.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"

struct wording {
  struct arena *arena;
  const struct outlook *o;
  struct policy_input in;
  struct policy_findings found;
  const char *state, *text; // the first statement determines the state
  bool paused;              // a setting keeps the balancer from migrating the collection
};

// Appends sentences. `state` is NULL for those that only add a detail.
__attribute__((format(printf, 3, 4))) static void say(struct wording *w, const char *state, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  const char *text = arena_vprintf(w->arena, format, arguments);
  va_end(arguments);
  w->text = w->text ? arena_printf(w->arena, "%s %s", w->text, text) : text;
  if (!w->state) w->state = state;
}

// --- phrases ---

static const char *count_text(struct arena *a, int64_t n, const char *noun) {
  return arena_printf(a, "%lld %s%s", (long long)n, noun, n == 1 ? "" : "s");
}

// Rounds down, so that a size below the threshold does not appear to reach it.
static const char *bytes_text(struct arena *a, int64_t bytes) {
  static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
  if (bytes < 1024) return count_text(a, bytes, "byte");
  size_t unit = 0;
  for (; bytes >= 1024 * 1024 && unit + 1 < sizeof units / sizeof *units; unit++) bytes /= 1024;
  int64_t tenths = bytes * 10 / 1024;
  return arena_printf(a, "%g %s", (double)tenths / 10, units[unit]);
}

static int64_t size_of(const struct wording *w, const char *shard) {
  for (size_t i = 0; i < w->in.n_shards; i++)
    if (!strcmp(w->in.shards[i].name, shard)) return w->in.shards[i].size;
  return 0;
}

static int64_t load_of(const struct wording *w, const char *shard) {
  return w->in.classic ? (int64_t)chunk_map_shard_count(w->in.chunks, shard) : size_of(w, shard);
}

static const char *load_text(const struct wording *w, int64_t load) {
  return w->in.classic ? count_text(w->arena, load, "chunk") : bytes_text(w->arena, load);
}

static const char *loads_text(const struct wording *w, const char *larger, const char *smaller) {
  return arena_printf(w->arena, "%s has %s and %s has %s", larger, load_text(w, load_of(w, larger)), smaller,
                      load_text(w, load_of(w, smaller)));
}

static const char *chunk_text(const struct wording *w, const struct chunk *c) {
  const bson_t *min, *max;
  chunk_docs(w->in.chunks, w->arena, c, &min, &max);
  return range_text(w->arena, min, max);
}

static const char *reason_text(const struct wording *w, const struct ordered_move *m) {
  struct arena *a = w->arena;
  const char *zone = policy_zone_of(&w->in, &(struct chunk){.min = bound_key(a, m->min)});
  if (m->reason == REASON_DRAINING) return arena_printf(a, "%s is draining", m->from);
  if (m->reason == REASON_ZONE)
    return arena_printf(a, "%s is not in the zone %s", m->from, zone ? zone : "of the chunk");
  if (w->in.classic && w->in.n_zones)
    return arena_printf(a, "%s has more chunks %s%s than %s", m->from, zone ? "of the zone " : "outside the zones",
                        zone ? zone : "", m->to);
  return arena_printf(a, "%s, and the threshold is a difference of %s", loads_text(w, m->from, m->to),
                      load_text(w, w->found.threshold));
}

// --- the settings ---

static void say_settings(struct wording *w) {
  const struct balancer_settings *s = &w->o->view->settings;
  const struct collection_type *c = &w->o->collection->type;
  if (!s->enabled) say(w, "stopped", "The balancer is stopped until you run sh.startBalancer().");
  if (c->no_balance)
    say(w, "disabled", "Balancing is disabled for this collection until you run sh.enableBalancing(%s).",
        value_text(w->arena, (bson_value_t[]){value_str(c->ns)}));
  if (!c->permit_migrations)
    say(w, "disabled", "Migrations are disabled for this collection until you run setAllowMigrations.");
  if (!c->allow_migrations) say(w, "disabled", "Migrations are suspended until a change of this collection has ended.");
  if (c->defragment) say(w, "disabled", "Balancing is suspended while this collection is being defragmented.");
  if (!view_in_window(w->o->view))
    say(w, "window", "The balancer is outside its window, which is from %02d:%02d to %02d:%02d.", s->start_minute / 60,
        s->start_minute % 60, s->stop_minute / 60, s->stop_minute % 60);
  w->paused = w->state != NULL;
}

// --- migrations ---

static void say_running(struct wording *w) {
  for (const struct running_migration *x = w->o->running; x < w->o->running + w->o->n_running; x++)
    say(w, w->o->n_next || w->o->view->silent_shard ? NULL : "migrating", "%s%s is migrating from %s to %s.",
        x->min ? "The range " : "A range", x->min ? range_text(w->arena, x->min, x->max) : "", x->from, x->to);
}

static void say_preparations(struct wording *w) {
  const struct collection_view *c = w->o->collection;
  const char *when = w->o->n_next ? "first " : "still ";
  if (c->splits) say(w, NULL, "The balancer must %ssplit the chunks at the bounds of the zones.", when);
  if (c->releases_orphans) say(w, NULL, "The balancer must %sdelete the orphans that block the drain.", when);
}

static void say_next(struct wording *w) {
  const struct outlook *o = w->o;
  bool may_split = false;
  for (size_t i = 0; i < o->n_next; i++) {
    const struct ordered_move *m = o->next[i];
    const char *start = i           ? "At the same time, it will"
                        : w->paused ? "When it runs again, it will"
                                    : "The balancer will next";
    say(w, "next", "%s migrate the chunk %s from %s to %s, because %s.", start, range_text(w->arena, m->min, m->max),
        m->from, m->to, reason_text(w, m));
    may_split |= !m->whole && size_of(w, m->from) > m->chunk_bytes;
  }
  if (may_split)
    say(w, NULL, "If a chunk is larger than %s, only its lower part moves.", bytes_text(w->arena, w->in.chunk_bytes));
  if (o->failure)
    say(w, NULL, "The last migration from %s failed with the error \"%s\".", o->next[0]->from, o->failure);
}

static void say_waiting(struct wording *w) {
  const struct outlook *o = w->o;
  say(w, "waiting", "The collection needs a migration, because %s.", reason_text(w, o->needed));
  if (!view_is_balanced(o->collection)) return;
  if (!o->rival.ns)
    say(w, NULL, "The balancer will examine other collections first.");
  else if (o->rival_is_planned)
    say(w, NULL, "The balancer will first migrate a chunk of %s from %s to %s.", o->rival.ns, o->rival.from,
        o->rival.to);
  else
    say(w, NULL, "It must wait for the running migration of %s from %s to %s.", o->rival.ns, o->rival.from,
        o->rival.to);
}

// --- why nothing migrates ---

static void say_orphans(struct wording *w, const struct policy_move *m, const struct orphaned_range *orphans) {
  enum { MINUTE_MS = 60000 };
  int64_t minutes = BSON_MAX(1, (orphans->until_ms - clock_wall_ms() + MINUTE_MS / 2) / MINUTE_MS);
  say(w, "orphans", "The chunk %s cannot migrate from %s to %s until %s has deleted its orphans in that range.",
      chunk_text(w, &m->chunk), m->from, m->to, m->to);
  if (orphans->until_ms)
    say(w, NULL, "The range deletion begins in about %s, when orphanCleanupDelaySecs has passed.",
        count_text(w->arena, minutes, "minute"));
  else
    say(w, NULL, "The range deletion is waiting for older queries and cursors on the collection.");
}

static void say_stranded(struct wording *w, const struct chunk *c) {
  const char *zone = policy_zone_of(&w->in, c);
  say(w, "zone", "The chunk %s must leave %s, but no shard can receive it.", chunk_text(w, c), c->shard);
  if (zone) say(w, NULL, "Its zone %s needs a shard that is not draining, which sh.addShardToZone() adds.", zone);
}

static void say_jumbo(struct wording *w, const struct policy_move *m) {
  const char *chunk = chunk_text(w, &m->chunk);
  if (m->reason == REASON_IMBALANCE)
    say(w, "jumbo", "%s, but the chunks that could leave %s are jumbo, such as %s.", loads_text(w, m->from, m->to),
        m->from, chunk);
  else
    say(w, "jumbo", "The chunk %s cannot migrate from %s to its zone %s, because it is jumbo.", chunk, m->from,
        policy_zone_of(&w->in, &m->chunk));
}

static void say_sizes(struct wording *w) {
  const struct policy_findings *f = &w->found;
  if (!f->largest) {
    say(w, "balanced", "The collection is balanced, because only one shard can hold it.");
    return;
  }
  const char *larger = f->largest->name, *smaller = f->smallest->name, *loads = loads_text(w, larger, smaller);
  if (f->uneven && f->zone)
    say(w, "zone", "%s, but the chunks of the zone %s cannot migrate to %s, which is not in that zone.", loads, f->zone,
        smaller);
  else if (f->uneven && w->in.n_zones)
    say(w, "zone", "%s, but the collection is balanced within each of its zones.", loads);
  else if (!w->in.classic && f->largest->size - f->smallest->size >= f->threshold)
    say(w, "balanced",
        "The collection is balanced: %s. They differ by the threshold of %s, but one of them must also be above the "
        "average of all shards and the other below it. That average is %s.",
        loads, load_text(w, f->threshold), load_text(w, f->average));
  else
    say(w, "balanced", "The collection is balanced: %s. A migration needs a difference of %s%s.", loads,
        load_text(w, f->threshold), w->in.classic ? "" : ", which is three times the chunk size");
}

static void say_obstacle(struct wording *w) {
  const struct collection_view *c = w->o->collection;
  const struct policy_move *m = &c->prevented;
  bool is_jumbo = m->from && view_jumbo_prevents(w->o->view, m);
  const struct orphaned_range *orphans =
      m->from && !is_jumbo ? view_blocking_orphans(w->arena, w->o->view, c, m) : NULL;
  if (orphans)
    say_orphans(w, m, orphans);
  else if (w->found.stranded.shard)
    say_stranded(w, &w->found.stranded);
  else if (w->found.undrained.shard)
    say(w, "jumbo", "%s is draining, but the chunk %s cannot leave it, because it is jumbo.", w->found.undrained.shard,
        chunk_text(w, &w->found.undrained));
  else if (is_jumbo)
    say_jumbo(w, m);
  else
    say_sizes(w);
}

static void say_outlook(struct wording *w) {
  if (w->o->n_next) {
    say_next(w);
  } else if (w->o->n_running) {
    if (!w->paused) say(w, NULL, "The balancer's next step depends on the outcome.");
    return;
  } else if (w->o->needed) {
    say_waiting(w);
    return;
  } else {
    say_obstacle(w);
  }
  say_preparations(w);
}

// --- the fields ---

static bson_t *migration_row(struct arena *a, const char *from, const char *to, const bson_t *min, const bson_t *max) {
  bson_t *row = ARENA_BCON(a, "from", BCON_UTF8(from), "to", BCON_UTF8(to));
  if (min) BCON_APPEND(row, "min", BCON_DOCUMENT(min), "max", BCON_DOCUMENT(max));
  return row;
}

static void append_migrations(const struct wording *w, bson_t *out) {
  struct bson_array next = BSON_ARRAY_BEGIN(out, "next");
  for (size_t i = 0; i < w->o->n_next; i++) {
    const struct ordered_move *m = w->o->next[i];
    bson_t *row = migration_row(w->arena, m->from, m->to, m->min, m->max);
    BSON_APPEND_UTF8(row, "reason", move_reason_text(m->reason));
    bson_array_add(&next, row);
  }
  bson_array_end(out, &next);
  struct bson_array running = BSON_ARRAY_BEGIN(out, "running");
  for (const struct running_migration *x = w->o->running; x < w->o->running + w->o->n_running; x++)
    bson_array_add(&running, migration_row(w->arena, x->from, x->to, x->min, x->max));
  bson_array_end(out, &running);
}

static void append_loads(const struct wording *w, bson_t *out) {
  const char *unit = w->in.classic ? "chunks" : "bytes", *larger = w->found.largest->name,
             *smaller = w->found.smallest->name;
  BCON_APPEND(out, "largest", "{", "shard", BCON_UTF8(larger), BCON_UTF8(unit), BCON_INT64(load_of(w, larger)), "}",
              "smallest", "{", "shard", BCON_UTF8(smaller), BCON_UTF8(unit), BCON_INT64(load_of(w, smaller)), "}",
              "threshold", "{", BCON_UTF8(unit), BCON_INT64(w->found.threshold), "}");
}

const bson_t *forecast_describe(struct arena *a, const struct outlook *o) {
  struct wording w = {.arena = a, .o = o};
  say_settings(&w);
  say_running(&w);
  if (o->view->silent_shard) {
    say(&w, "unavailable",
        "The balancer needs the sizes from all shards, so it can start no migration until %s replies.",
        o->view->silent_shard);
  } else {
    w.in = view_input(o->view, o->collection);
    w.found = policy_examine(&w.in);
    say_outlook(&w);
  }
  bson_t *out = ARENA_BCON(a, "state", BCON_UTF8(w.state), "text", BCON_UTF8(w.text));
  append_migrations(&w, out);
  if (w.found.largest) append_loads(&w, out);
  return out;
}
