// shardletReport: merging the records of all routers, judging the collections, and writing the reply.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/realistic.h"
#include "common/workload/names.h"
#include "common/workload/test_run.h"
#include "common/tools/tracker/history.h"
#include "common/tools/tracker/report_parts.h"
#include "common/tools/tracker/saved_records.h"
#include "mongos/tools/chaos/chaos.h"
#include "mongos/tools/testing/advice.h"

enum { COLLECTIONS_BYTES = 4 * 1024 * 1024, NAMED_IN_NOTE = 5 };

struct report {
  struct report_draft draft;
  struct request *r;
  struct bson_array collections;
  struct buf unjudged; // the first collections that have too few documents
  size_t n_unjudged;
  struct advisor advisor;
  struct map *families;      // the pattern and the key -> struct family
  struct map *patterns;      // namespace -> its result of namespace_patterns()
  struct map *family_of;     // namespace -> struct family
  const bson_t *rules;       // a copy of the explicit rules
  struct map *used_patterns; // the patterns of those rules that apply to a recorded collection
};

// --- merging ---

bool run_export_records(struct request *r, bson_t *reply, struct error *err) {
  sites_read(process_tracker->sites);
  chaos_settle(r->op, router_of(r));
  tracker_export(process_tracker, doc_bool(r->body, "clear", false), reply);
  return true;
}

static bool take_saved_chaos(void *ctx, struct arena *a, const bson_t *saved) {
  const bson_t **chaos = ctx;
  *chaos = fault_history_add_report(a, *chaos, saved);
  return true;
}

[[nodiscard]] static bool gather(struct report *x, struct error *err) {
  struct router *rt = router_of(x->r);
  bool clear = doc_bool(x->r->body, "clear", false);
  bson_t *body = arena_bson(x->draft.arena), *own = arena_bson(x->draft.arena);
  struct peer_reply *replies;
  size_t n;
  BCON_APPEND(body, "_shardletRecords", BCON_INT32(1), "clear", BCON_BOOL(clear));
  const bson_t *recorders = recorders_list(x->r->op, rt, err);
  if (recorders == NULL || !other_routers_call(x->r->op, rt, body, &replies, &n, err)) return false;
  tracker_export(process_tracker, clear, own);
  draft_merge(&x->draft, "router", rt->host_port, own);
  for (size_t i = 0; i < n; i++)
    if (replies[i].reply != NULL) draft_merge(&x->draft, "router", replies[i].name, replies[i].reply);
  recorders_check(&x->draft, recorders);
  if (clear) recorders_clear(x->r->op, rt, &x->draft, recorders);
  return true;
}

// --- collections ---

// The application is responsible for the values in a collection only if it has inserted documents itself.
static void add_finding(struct report *x, const struct collection_record *c, const struct finding *description,
                        int64_t count) {
  struct finding *f = records_finding(x->draft.all, description);
  if (f == NULL) return;
  struct tally *t = c->inserters.count > 0 || c->inserts == 0 ? &f->application : &f->tests;
  if (description->kind != FINDING_DUPLICATE_ID)
    tally_merge(x->draft.all->arena, t, &(struct tally){.sites = c->inserters.sites, .n_sites = c->inserters.n_sites});
  t->count += count;
  for (size_t i = 0; i < c->app_names.n; i++) records_add_name(x->draft.all, &f->app_names, c->app_names.list[i]);
}

// A misspelled key is null in all documents. Samples cover only the first levels of a document and a limited number of
// fields, so they prove the absence only of a top-level field.
static bool key_is_absent(const struct collection_record *c) {
  for (size_t i = 0; i < c->key->n; i++) {
    const char *path = c->key->paths[i];
    if (strchr(path, '.') != NULL || strcmp(path, "_id") == 0 || map_gets(c->fields, path) != NULL) return false;
  }
  return c->inserts >= ENOUGH_SAMPLES && map_count(c->fields) < MAX_FIELDS / 3;
}

static void judge_distribution(struct report *x, const struct collection_record *c) {
  struct arena *a = x->r->op->arena;
  const char *first = c->key->paths[0], *key = pattern_text(a, c->key->pattern);
  struct finding f = {.ns = c->ns, .command = "insert", .method = "insert", .shape = c->key->pattern};
  if (c->key->hashed == 0 && (key_is_only_id(c->key) || strcmp(first, "files_id") == 0)) return;
  if (c->most_documents < ENOUGH_SAMPLES) {
    if (x->n_unjudged++ < NAMED_IN_NOTE) buf_printf(&x->unjudged, "%s%s", x->unjudged.len > 0 ? ", " : "", c->ns);
  } else if (key_has_few_values(c, c->key) && key_may_have_more_values(a, c, c->key)) {
    bson_array_add_str(
        &x->draft.notes,
        arena_printf(a, "The test data of %s has at most %d values of the key %s. Production needs many more.", c->ns,
                     FEW_VALUES, key));
  } else if (key_has_few_values(c, c->key) || key_is_absent(c)) {
    f.kind = FINDING_LOW_CARDINALITY_KEY;
    f.explanation = key_is_absent(c)
                        ? arena_printf(a,
                                       "The inserted documents do not contain the shard key %s, so they all belong "
                                       "to one chunk that cannot be split.",
                                       key)
                        : arena_printf(a,
                                       "The shard key %s has at most %d distinct values. A chunk with one value "
                                       "cannot be split, so it grows without limit.",
                                       key, FEW_VALUES);
    f.remedy = "Choose a key with many values, or add a field such as _id to the end of the key.";
    add_finding(x, c, &f, c->most_documents);
  } else if (c->key->hashed != 0 && field_is_monotonic(c, map_gets(c->fields, first))) {
    f.kind = FINDING_MONOTONIC_KEY;
    f.explanation = arena_printf(a,
                                 "The values of %s move in one direction as documents are inserted, so all inserts "
                                 "go to one chunk and one shard.",
                                 first);
    f.remedy = arena_printf(a, "Hash %s, or start the key with a field whose values are evenly distributed.", first);
    add_finding(x, c, &f, c->most_documents);
  }
}

// Finds out which keys the options of a collection allow.
static void inspect_options(struct report *x, struct collection_record *c) {
  struct operation *op = x->r->op;
  struct error ignored;
  const bson_t *entry = collection_entry(op, router_of(x->r), c->ns, &ignored);
  if (entry == NULL) return;
  const bson_t *options = part_at(op->arena, entry, "options");
  if (doc_bool(options, "capped", false)) c->obstacle = "it is capped";
  records_note_options(x->draft.all, c, options);
}

static bool note_obstacle(void *ctx, const void *key, size_t len, void *value) {
  const struct finding *f = value;
  struct collection_record *c =
      f->kind == FINDING_NOT_SHARDABLE ? map_gets(((struct records *)ctx)->collections, f->ns) : NULL;
  if (c != NULL && !c->sharded && f->cause != NULL && strcmp(f->cause, "failed") != 0) c->obstacle = c->reason;
  return true;
}

// Updates the record from the collection's present state.
static void inspect(struct report *x, struct collection_record *c) {
  struct operation *op = x->r->op;
  struct router *rt = router_of(x->r);
  struct placement p;
  struct error ignored;
  const bson_t *indexes = collection_indexes(op, rt, c->ns); // this also refreshes a stale routing table
  if (bson_empty(indexes)) inspect_options(x, c);            // a time series may have no index
  if (bson_empty(indexes) || !placement_get(op, rt, c->ns, false, &p, &ignored)) return;
  c->exists = true;
  note_unique_indexes(x->draft.all, c->ns, indexes);
  records_set_key(x->draft.all, c, placement_sharded(&p) ? p.routing->collection.key : NULL);
  if (!c->sharded || p.routing->collection.time_series != NULL) inspect_options(x, c);
  int64_t duplicates = c->sharded && ids_may_repeat(c->key, p.routing) ? count_duplicate_ids(op, rt, c->ns) : 0;
  if (duplicates > 0) {
    struct finding f = describe_duplicate_ids(op->arena, c->ns, c->key->pattern);
    add_finding(x, c, &f, duplicates);
  }
}

// Under shardAll, a collection may be sharded for a moment before a unique index shows that it cannot be. Its
// classification by that key says nothing about the application.
static bool gave_up_its_key(const struct collection_record *c) {
  return c != NULL && !c->sharded && c->reason != NULL;
}

static enum key_source key_source_of(const struct report *x, const struct collection_record *c) {
  const struct testing *t = testing_of(x->r);
  bool is_default;
  const bson_t *rule = rule_for(x->r->op->arena, t, c->ns, &is_default);
  if (rule == NULL) return c->sharded ? KEY_CHOSEN : rule_leaves_unsharded(t, c->ns) ? KEY_UNSHARDED : KEY_NONE;
  bool is_probe =
      is_default && doc_has(rule, "_id") && (!c->sharded || shard_key_equal_patterns(c->key->pattern, rule));
  return is_probe ? KEY_PROBE : KEY_CHOSEN;
}

static void find_patterns(struct report *x) {
  struct arena *a = x->draft.arena;
  struct pointers all = draft_collections(&x->draft);
  const char **namespaces = arena_zalloc(a, all.n * sizeof *namespaces);
  for (size_t i = 0; i < all.n; i++) namespaces[i] = ((struct collection_record *)all.list[i])->ns;
  const char **patterns = namespace_patterns(a, namespaces, all.n);
  x->patterns = map_in_arena(a);
  for (size_t i = 0; i < all.n; i++) map_puts(x->patterns, namespaces[i], (void *)patterns[i]);
}

// If a rule spells out a collection's name, then that name is not generated, although it may contain a number.
static const char *pattern_of(const struct report *x, const char *ns) {
  struct arena *a = x->r->op->arena;
  const char *pattern = map_gets(x->patterns, ns), *rule = first_matching_pattern(x->rules, ns);
  const char *name = namespace_collection(ns);
  if (rule == NULL || strcmp(namespace_collection(rule), name) != 0) return pattern;
  return arena_printf(a, "%.*s.%s", (int)strcspn(pattern, "."), pattern, collection_name_pattern(a, name));
}

static void join_family(struct report *x, struct collection_record *c) {
  struct arena *a = x->r->op->arena;
  if (!c->exists && c->key == NULL && c->n_unique == 0 && c->reason == NULL && c->most_documents == 0)
    return; // never created
  if (c->sharded) judge_distribution(x, c);
  enum key_source source = key_source_of(x, c);
  const char *pattern = pattern_of(x, c->ns);
  const char *name = arena_printf(a, "%s %d %s", pattern, source, c->sharded ? pattern_text(a, c->key->pattern) : "");
  struct collection_record *sum = records_combine(x->advisor.families, name, c);
  struct family *f = map_gets(x->families, name);
  if (sum == NULL) return;
  if (f == NULL) {
    f = arena_alloc(x->draft.arena, sizeof *f);
    *f = (struct family){.pattern = arena_strdup(x->draft.arena, pattern), .c = sum, .first = c->ns, .source = source};
    map_puts(x->families, name, f);
  }
  if (c->exists) f->existing = c->ns;
  map_puts(x->family_of, c->ns, f);
}

static bool count_fields(void *advisor, const void *key, size_t len, void *family) {
  advisor_count_fields(advisor, family);
  return true;
}

static const char *reason_of(const struct family *f, const struct collection_record *c) {
  if (c->sharded || c->reason != NULL) return c->sharded ? NULL : c->reason;
  if (f->source == KEY_UNSHARDED) return "a rule leaves it unsharded";
  return c->meta_field != NULL ? "a test run does not shard a time series" : NULL;
}

static void append_collection(struct report *x, struct collection_record *c) {
  bson_t *doc = arena_bson(x->r->op->arena), counts;
  struct family *f = map_gets(x->family_of, c->ns);
  if (f == NULL || x->collections.bytes >= COLLECTIONS_BYTES) return;
  if (f->advice == NULL) f->advice = advise(&x->advisor, f, x->draft.arena);
  for (enum reach reach = 0; gave_up_its_key(c) && reach < REACHES; reach++) {
    c->unsharded_operations += c->by_reach[reach];
    c->by_reach[reach] = 0;
  }
  BSON_APPEND_UTF8(doc, "ns", c->ns);
  if (c->sharded)
    BSON_APPEND_DOCUMENT(doc, "key", c->key->pattern);
  else
    BSON_APPEND_NULL(doc, "key");
  if (reason_of(f, c) != NULL) BSON_APPEND_UTF8(doc, "reason", reason_of(f, c));
  BSON_APPEND_DOCUMENT_BEGIN(doc, "operations", &counts);
  doc_append_num(&counts, "oneKey", c->by_reach[REACH_ONE_KEY]);
  doc_append_num(&counts, "severalKeys", c->by_reach[REACH_SEVERAL_KEYS]);
  doc_append_num(&counts, "noKey", c->by_reach[REACH_NO_KEY]);
  bson_append_document_end(doc, &counts);
  doc_append_num(doc, "unshardedOperations", c->unsharded_operations);
  doc_append_num(doc, "inserts", c->inserts);
  static const char *const sources[] = {
      [KEY_NONE] = "none", [KEY_UNSHARDED] = "unsharded", [KEY_PROBE] = "probe", [KEY_CHOSEN] = "chosen"};
  BCON_APPEND(doc, "pattern", BCON_UTF8(f->pattern), "keySource", BCON_UTF8(sources[f->source]));
  bson_concat(doc, f->advice);
  bson_array_add(&x->collections, doc);
}

// Gives each call its own arena.
[[nodiscard]] static bool each_collection(struct report *x, void (*fn)(struct report *x, struct collection_record *c),
                                          struct error *err) {
  struct operation *op = x->r->op;
  struct pointers all = draft_collections(&x->draft);
  for (size_t i = 0; i < all.n; i++) {
    op->arena = arena_new();
    fn(x, all.list[i]);
    arena_free(op->arena);
    op->arena = x->draft.arena;
    if (!op_yield_if_due(op, err) || !op_check(op, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool append_collections(struct report *x, bson_t *reply, struct error *err) {
  map_each(x->draft.all->findings, note_obstacle, x->draft.all);
  find_patterns(x);
  if (!each_collection(x, join_family, err)) return false;
  map_each(x->families, count_fields, &x->advisor);
  if (!each_collection(x, append_collection, err)) return false;
  size_t omitted = map_count(x->family_of) - x->collections.n;
  if (omitted > 0)
    bson_array_add_str(&x->draft.notes,
                       arena_printf(x->draft.arena, "%zu collections did not fit into the report.", omitted));
  return BSON_APPEND_ARRAY(reply, "collections", x->collections.bson);
}

// --- findings and notes ---

// An application may create a unique index first, and then shard the collection by a key that suits the index.
static bool conflict_is_resolved(const struct collection_record *c, const struct finding *f) {
  return f->kind == FINDING_UNIQUE_INDEX_CONFLICT && c != NULL && c->sharded && c->reason != NULL &&
         c->obstacle == NULL && shard_key_allows_unique(c->key, f->shape);
}

// A collection may have had the default key only until a unique index or the application replaced that key.
static bool lost_key_with_id(const struct collection_record *c) {
  return gave_up_its_key(c) || (c != NULL && c->sharded && !doc_has(c->key->pattern, "_id"));
}

static bool is_obsolete(const void *report, const struct finding *f) {
  const struct report *x = report;
  if (f->kind == FINDING_DUPLICATED_INSERT) return lost_key_with_id(map_gets(x->draft.all->collections, f->ns));
  if (f->kind == FINDING_SUSPECT || kind_concerns_chaos(f->kind)) return false;
  bool is_broadcast = f->kind == FINDING_BROADCAST_READ || f->kind == FINDING_BROADCAST_WRITE;
  const struct collection_record *c = map_gets(x->draft.all->collections, f->ns);
  return (is_broadcast && gave_up_its_key(c)) || conflict_is_resolved(c, f) ||
         ((c == NULL || !c->sharded) && rule_leaves_unsharded(testing_of(x->r), f->ns));
}

// Returns true if the rule was used, or if a wider or narrower rule with the same key was. A plan saves such pairs for
// production and for the tests, and a run uses only one rule of each pair.
static bool rule_took_effect(const struct report *x, const bson_t *rule) {
  const char *pattern = doc_str(rule, "pattern", "");
  bson_t key, other_key;
  if (map_gets(x->used_patterns, pattern) != NULL) return true;
  if (!doc_doc(rule, "key", &key)) return false;
  for (bson_iter_t it = doc_iter(x->rules); bson_iter_next(&it);) {
    const bson_t *other = ITER_DOC(&it);
    const char *used = doc_str(other, "pattern", "");
    if (map_gets(x->used_patterns, used) == NULL || !doc_doc(other, "key", &other_key)) continue;
    bool overlaps = namespace_matches(pattern, used) || namespace_matches(used, pattern);
    if (overlaps && shard_key_equal_patterns(&key, &other_key)) return true;
  }
  return false;
}

// A misspelled pattern leaves its collection unsharded, and the report would then have no findings about it.
static void note_unused_rules(struct report *x, bson_t *reply) {
  const char *named = "";
  size_t n = 0, with_key = 0;
  for (bson_iter_t it = doc_iter(x->rules); bson_iter_next(&it);) {
    const bson_t *rule = ITER_DOC(&it);
    const char *pattern = doc_str(rule, "pattern", "");
    with_key += doc_bool(rule, "key", false);
    if (doc_bool(rule, "key", false) && !rule_took_effect(x, rule) && n++ < NAMED_IN_NOTE)
      named = arena_printf(x->draft.arena, "%s%s%s", named, *named ? ", " : "", pattern);
  }
  if (n > NAMED_IN_NOTE) named = arena_printf(x->draft.arena, "%s and %zu more", named, n - NAMED_IN_NOTE);
  if (n > 0 && n == with_key) BSON_APPEND_UTF8(reply, "unmatchedRules", named);
  if (n > 0)
    bson_array_add_str(
        &x->draft.notes,
        arena_printf(
            x->draft.arena,
            "No recorded collection got its key from the %s for %s. Check the spelling and the order of the rules.",
            n == 1 ? "rule" : "rules", named));
}

static const char *note_on_streams(void) {
  if (realistic_failures)
    return NOTE_ON_DELAYED_EVENTS " by up to ten seconds, as on MongoDB. To shorten the delay, use --setParameter "
                                  "periodicNoopIntervalSecs=1.";
  return "The application opens a change stream. On MongoDB, an idle shard delays its events by about ten seconds. "
         "Use --realistic to test that.";
}

static void append_notes(struct report *x, bson_t *reply) {
  struct arena *a = x->draft.arena;
  if (x->draft.all->operations > 0) note_unused_rules(x, reply);
  if (x->draft.all->streams > 0) bson_array_add_str(&x->draft.notes, note_on_streams());
  if (x->n_unjudged > 0) {
    const char *more =
        x->n_unjudged > NAMED_IN_NOTE ? arena_printf(a, " and %zu more", x->n_unjudged - NAMED_IN_NOTE) : "";
    bson_array_add_str(&x->draft.notes,
                       arena_printf(a,
                                    NOTE_ON_FEW_DOCUMENTS " how the keys of %s%s distribute inserts. A "
                                                          "collection needs at least %d documents.",
                                    buf_str(&x->unjudged), more, ENOUGH_SAMPLES));
  }
  draft_append_notes(&x->draft, reply);
}

static void note_used_rule(struct report *x, struct collection_record *c) {
  const char *pattern = first_matching_pattern(x->rules, c->ns);
  if (pattern != NULL) map_puts(x->used_patterns, pattern, x);
}

[[nodiscard]] static bool build(struct report *x, bson_t *reply, struct error *err) {
  struct operation *op = x->r->op;
  struct router *rt = router_of(x->r);
  bool clear = doc_bool(x->r->body, "clear", false);
  bson_t *own_chaos = arena_bson(x->draft.arena);
  const bson_t *chaos = own_chaos;
  if (!gather(x, err) || !each_collection(x, inspect, err)) return false;
  chaos_append_report(op, rt, clear, own_chaos);
  if (getenv(STAND_IN_VARIABLE) != NULL && !saved_records_write(x->draft.arena, x->draft.all, chaos, err)) return false;
  size_t servers = saved_records_read(op, &x->draft, clear, take_saved_chaos, &chaos);
  draft_append_totals(&x->draft, reply);
  if (servers > 0) doc_append_num(reply, "servers", (int64_t)servers);
  if (!each_collection(x, note_used_rule, err) || !append_collections(x, reply, err)) return false;
  draft_append_findings(&x->draft, is_obsolete, x, reply);
  omissions_append(x->draft.arena, x->draft.all, reply);
  append_notes(x, reply);
  return bson_concat(reply, chaos);
}

bool run_report(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct report x = {.r = r,
                     .draft = report_draft_new(a),
                     .collections.bson = arena_bson(a),
                     .families = map_new(),
                     .family_of = map_new(),
                     .used_patterns = map_new()};
  x.advisor = (struct advisor){.r = r, .all = x.draft.all, .families = records_new(), .field_users = map_new()};
  sites_read(process_tracker->sites);
  chaos_settle(r->op, router_of(r));
  x.rules = doc_copy(a, process_tracker->settings.shard_keys);
  bool ok = build(&x, reply, err);
  map_free(x.used_patterns, NULL);
  map_free(x.families, NULL);
  map_free(x.family_of, NULL);
  map_free(x.advisor.field_users, NULL);
  buf_free(&x.unjudged);
  records_free(x.advisor.families);
  records_free(x.draft.all);
  return ok;
}
