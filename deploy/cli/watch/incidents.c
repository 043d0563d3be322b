#include "deploy/cli/watch/incidents.h"

#include <string.h>

#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "common/tools/observer/incident_text.h"
#include "deploy/cli/chunks/report.h"

// Another router repeats recent incidents. Those that precede the oldest remembered one count as repeated.
static bool is_new(struct incidents *x, const char *identity, int64_t time_ms) {
  uint64_t hash = fnv1a_64(FNV1A_64_BASIS, identity, strlen(identity));
  size_t oldest = x->n_seen % REMEMBERED_INCIDENTS;
  if (time_ms < x->feed->since_ms || time_ms <= x->seen[oldest].time_ms) return false;
  for (size_t i = 0; i < REMEMBERED_INCIDENTS; i++)
    if (x->seen[i].hash == hash && x->seen[i].time_ms == time_ms) return false;
  x->seen[oldest].hash = hash;
  x->seen[oldest].time_ms = time_ms;
  x->n_seen++;
  return true;
}

static void report(const struct incidents *x, const char *event, const bson_t *fields, const char *text) {
  output_event(&x->dated, event, fields, "%s", text);
  if (x->record) run_record_event(x->record, x->dated.at_ms, event, text);
}

// --- stale versions ---

void incidents_flush(struct incidents *x) {
  for (struct held_line *l = x->held; l < x->held + x->n_held; l++) {
    if (l->count > 1)
      output_event(&l->dated, "stale", NULL, "%s This happened %lld times.", l->text, (long long)l->count);
    else
      output_event(&l->dated, "stale", NULL, "%s", l->text);
    bson_free(l->text);
  }
  x->n_held = 0;
}

// Concurrent requests of a stale router are all rejected in the same way.
static void hold_line(struct incidents *x, const char *text) {
  if (x->n_held == HELD_LINES) incidents_flush(x);
  struct held_line *l = x->held;
  while (l < x->held + x->n_held && strcmp(l->text, text) != 0) l++;
  if (l == x->held + x->n_held) x->held[x->n_held++] = (struct held_line){bson_strdup(text), x->dated};
  l->count++;
}

static void report_stale(struct incidents *x, struct arena *a, const bson_t *event, const bson_t *details) {
  const char *router = evidence_name(x->feed->evidence, doc_str(event, "router", ""), doc_str(event, "name", ""));
  const char *command = doc_str(details, "command", "command"), *shard = doc_str(details, "shard", "");
  bson_t *fields = ARENA_BCON(a, "router", BCON_UTF8(router));
  bson_copy_to_excluding_noinit(details, fields, "id", "time", "outcomeOf", NULL);
  // Programs count the events `stale` as rejections, so the outcome has another name.
  if (doc_has(details, "outcomeOf")) {
    output_event(&x->dated, "outcome", fields, "The %s on %s that %s rejected has ended on %s after %s.%s", command,
                 doc_str(details, "ns", ""), shard, router, duration_text(a, doc_i64(details, "afterMs", 0)),
                 rejection_outcome_text(a, details));
    return;
  }
  const char *text = rejection_text(a, router, details);
  if (x->out->json || doc_has(details, "omitted")) // Programs count these events.
    output_event(&x->dated, "stale", fields, "%s", text);
  else
    hold_line(x, text);
}

// --- config.changelog ---

// A bound is [encoding, text, number].
static const char *bound_text(const bson_t *event, const char *field) {
  bson_t bound;
  return doc_doc(event, field, &bound) ? doc_str(&bound, "1", "?") : "?";
}

static const char *short_range_text(struct arena *a, const bson_t *event) {
  return arena_printf(a, "[%s, %s)", bound_text(event, "min"), bound_text(event, "max"));
}

static const char *moved_range_text(struct arena *a, const bson_t *event, const bson_t *details) {
  bson_t min;
  bool is_compound = doc_doc(details, "min", &min) && bson_count_keys(&min) > 1;
  return is_compound ? chunk_range_text(a, details, false) : short_range_text(a, event);
}

static struct attempts *attempts_of(struct incidents *x, struct arena *a, const bson_t *event) {
  const char *chunk = arena_printf(a, "%s %s", doc_str(event, "ns", ""), bound_text(event, "min"));
  uint64_t hash = fnv1a_64(FNV1A_64_BASIS, chunk, strlen(chunk));
  struct attempts *slot = &x->attempts[hash % TRACKED_MIGRATIONS];
  if (slot->hash != hash) *slot = (struct attempts){hash};
  return slot;
}

static void report_migration(struct incidents *x, struct arena *a, const bson_t *event, const bson_t *details) {
  const char *ns = doc_str(event, "ns", ""), *from = doc_str(details, "from", ""), *to = doc_str(details, "to", "");
  const char *range = moved_range_text(a, event, details);
  bool ok = !strcmp(doc_str(details, "note", ""), "success");
  bson_t *fields = ARENA_BCON(a, "ns", BCON_UTF8(ns), "range", BCON_UTF8(short_range_text(a, event)), "from",
                              BCON_UTF8(from), "to", BCON_UTF8(to), "ok", BCON_BOOL(ok));
  if (doc_bool(details, "steppedDown", false)) BSON_APPEND_BOOL(fields, "steppedDown", true);
  int64_t blocked_ms = doc_i64(details, "step 5 of 6", 0) + doc_i64(details, "step 6 of 6", 0);
  struct attempts *attempts = attempts_of(x, a, event);
  const char *text = migration_failure_text(a, "moveChunk.from", ns, range, details);
  if (!text)
    text = arena_printf(a, "%s %s moved from %s to %s. Writes were blocked for %s%s.", ns, range, from, to,
                        duration_text(a, blocked_ms), attempts->count > 1 ? " in the last attempt" : "");
  if (ok) BSON_APPEND_INT64(fields, "blockedMs", blocked_ms);
  if (ok) attempts->count = 0;
  report(x, "migration", fields, text);
}

static const char *key_text(struct arena *a, const bson_t *details, const char *field) {
  bson_t key;
  return doc_doc(details, field, &key) ? doc_text(a, &key) : "?";
}

// Returns NULL for a row that needs no line.
static const char *catalog_text(struct arena *a, const bson_t *event, const bson_t *details) {
  const char *what = doc_str(event, "what", ""), *ns = doc_str(event, "ns", "");
  const char *shard = doc_str(details, "shard", "");
  if (!strcmp(what, "shardCollection.start"))
    return arena_printf(a, "%s is being sharded by %s.", ns, key_text(a, details, "shardKey"));
  if (!strcmp(what, "split") || (!strcmp(what, "multi-split") && doc_i64(details, "number", 0) == 1))
    return arena_printf(a, "A chunk of %s was split.", ns);
  if (!strcmp(what, "merge") || !strcmp(what, "autoMerge")) return arena_printf(a, "Chunks of %s were merged.", ns);
  if (!strcmp(what, "resharding.coordinator.transition"))
    return arena_printf(a, "The resharding of %s is in the state %s.", ns, doc_str(details, "newState", ""));
  if (!strcmp(what, "reshardCollection.end") || !strcmp(what, "refineCollectionShardKey.end"))
    return arena_printf(a, "The shard key of %s is now %s.", ns, key_text(a, details, "newKey"));
  if (!strcmp(what, "moveChunk.recovered"))
    return migration_failure_text(a, what, ns, moved_range_text(a, event, details), details);
  if (!strcmp(what, "movePrimary.end"))
    return arena_printf(a, "The primary shard of %s is now %s.", ns, doc_str(details, "to", "another shard"));
  if (!strcmp(what, "dropCollection") || !strcmp(what, "dropDatabase")) return arena_printf(a, "%s was dropped.", ns);
  if (!strcmp(what, "addShard")) return arena_printf(a, "The shard %s was added.", doc_str(details, "name", ""));
  if (!strcmp(what, "removeShard.start")) return arena_printf(a, "The shard %s is draining.", shard);
  if (!strcmp(what, "removeShard")) return arena_printf(a, "The shard %s was removed.", shard);
  return NULL;
}

static void report_change(struct incidents *x, struct arena *a, const bson_t *event, const bson_t *details) {
  const char *what = doc_str(event, "what", ""), *ns = doc_str(event, "ns", "");
  if (!strcmp(what, "moveChunk.start")) attempts_of(x, a, event)->count++;
  if (!strcmp(what, "moveChunk.from")) report_migration(x, a, event, details);
  const char *text = catalog_text(a, event, details);
  if (!text || (x->own_database && !strncmp(ns, x->own_database, strlen(x->own_database)))) return;
  bson_t *fields = ARENA_BCON(a, "ns", BCON_UTF8(ns), "what", BCON_UTF8(what));
  report(x, "catalog", fields, text);
}

static void report_chaos(const struct incidents *x, struct arena *a, const bson_t *event) {
  const char *action = doc_str(event, "action", ""), *target = doc_str(event, "target", "");
  bson_t *fields = ARENA_BCON(a, "action", BCON_UTF8(action), "target", BCON_UTF8(target));
  report(x, "chaos", fields, arena_printf(a, "The fault '%s' was injected on %s.", action, target));
}

void incidents_report(struct incidents *x, const bson_t *event) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *type = doc_str(event, "type", "");
  int64_t time_ms = doc_i64(event, "time", doc_i64(event, "at", 0));
  bson_t details;
  bool has_details = doc_doc(event, "details", &details);
  int64_t outcome_ms = has_details && doc_has(&details, "outcomeOf") ? doc_i64(&details, "afterMs", 0) : 0;
  time_ms += outcome_ms;
  x->dated = output_dated(x->out, time_ms + x->feed->evidence->clock_offset_ms);
  if (!strcmp(type, "chaos") && is_new(x, doc_text(a, event), time_ms)) report_chaos(x, a, event);
  if (!has_details) return;
  if (!strcmp(type, "change") && is_new(x, doc_str(event, "id", ""), time_ms)) report_change(x, a, event, &details);
  if (strcmp(type, "stale") != 0) return;
  const char *identity =
      arena_printf(a, "%s %lld", doc_str(event, "router", ""), (long long)doc_i64(&details, "id", 0));
  if (is_new(x, identity, time_ms)) report_stale(x, a, event, &details);
}
