// shardletReport: merging the records of all routers, judging the collections, and writing the reply.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/names.h"
#include "mongos/chaos/chaos.h"
#include "mongos/testing/advice.h"

enum {
  COLLECTIONS_BYTES = 4 * 1024 * 1024,
  FINDINGS_BYTES = 9 * 1024 * 1024,
  NAMED_IN_NOTE = 5,
  MAX_SUSPECTS = 200,
  SUSPECTS_BYTES = 512 * 1024
};

struct report {
  struct request *r;
  struct arena *arena;
  struct records *all; // a private copy, which stays valid across yields
  struct bson_array notes;
  struct bson_array collections;
  struct buf unjudged; // the first collections that have too few documents
  size_t n_unjudged;
  struct advisor advisor;
  struct map *families;      // the pattern and the key -> struct family
  struct map *family_of;     // namespace -> struct family
  const bson_t *rules;       // a copy of the explicit rules
  struct map *used_patterns; // the patterns of those rules that apply to a recorded collection
};

struct pointers {
  void **list;
  size_t n;
};

static bool collect(void *ctx, const void *key, size_t len, void *value) {
  struct pointers *p = ctx;
  p->list[p->n++] = value;
  return true;
}

static struct pointers sorted_values(struct arena *a, struct map *m, int (*compare)(const void *, const void *)) {
  struct pointers p = {.list = arena_alloc(a, map_count(m) * sizeof(void *))};
  map_each(m, collect, &p);
  qsort(p.list, p.n, sizeof(void *), compare);
  return p;
}

// --- merging ---

static void export_own(struct testing *t, bool clear, bson_t *out) {
  records_export(t->records, out);
  if (!clear) return;
  records_free(t->records);
  t->records = records_new();
}

bool run_export_records(struct request *r, bson_t *reply, struct error *err) {
  sites_read(testing_of(r)->sites);
  chaos_settle(r->op, router_of(r));
  export_own(testing_of(r), doc_bool(r->body, "clear", false), reply);
  return true;
}

static void merge(struct report *x, const char *router, const bson_t *exported) {
  if (exported != NULL) records_import(x->all, exported, false);
  if (exported == NULL)
    bson_array_add_str(&x->notes,
                       arena_printf(x->arena, "The router %s did not answer, so its records are missing.", router));
  else if (doc_bool(exported, "truncated", false))
    bson_array_add_str(&x->notes,
                       arena_printf(x->arena, "The records of the router %s are too large and were cut.", router));
}

static bool gather(struct report *x, struct error *err) {
  struct router *rt = router_of(x->r);
  bool clear = doc_bool(x->r->body, "clear", false);
  bson_t *body = arena_bson(x->arena), *own = arena_bson(x->arena);
  struct router_reply *replies;
  size_t n;
  BCON_APPEND(body, "_shardletRecords", BCON_INT32(1), "clear", BCON_BOOL(clear));
  if (!other_routers_call(x->r->op, rt, body, &replies, &n, err)) return false;
  export_own(rt->testing, clear, own);
  merge(x, rt->host_port, own);
  for (size_t i = 0; i < n; i++) merge(x, replies[i].name, replies[i].reply);
  return true;
}

// --- collections ---

// The application is responsible for the values in a collection only if it has inserted documents itself.
static void add_finding(struct report *x, const struct collection_record *c, const struct finding *description,
                        int64_t count) {
  struct finding *f = records_finding(x->all, description);
  if (f == NULL) return;
  struct tally *t = c->inserters.count > 0 || c->inserts == 0 ? &f->application : &f->tests;
  if (description->kind != FINDING_DUPLICATE_ID)
    tally_merge(x->all->arena, t, &(struct tally){.sites = c->inserters.sites, .n_sites = c->inserters.n_sites});
  t->count += count;
  if (c->inserters.count > 0 && c->inserters.newly_counted == c->inserters.count) t->newly_counted += count;
  for (size_t i = 0; i < c->app_names.n; i++) records_add_name(x->all, &f->app_names, c->app_names.list[i]);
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
        &x->notes,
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
  records_note_options(x->all, c, options);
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
  note_unique_indexes(x->all, c->ns, indexes);
  records_set_key(x->all, c, placement_sharded(&p) ? p.routing->collection.key : NULL);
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

static void join_family(struct report *x, struct collection_record *c) {
  struct arena *a = x->r->op->arena;
  if (!c->exists && c->key == NULL && c->n_unique == 0 && c->reason == NULL && c->most_documents == 0)
    return; // never created
  if (c->sharded) judge_distribution(x, c);
  enum key_source source = key_source_of(x, c);
  const char *pattern = namespace_pattern(a, c->ns);
  const char *name = arena_printf(a, "%s %d %s", pattern, source, c->sharded ? pattern_text(a, c->key->pattern) : "");
  struct collection_record *sum = records_combine(x->advisor.families, name, c);
  struct family *f = map_gets(x->families, name);
  if (sum == NULL) return;
  if (f == NULL) {
    f = arena_alloc(x->arena, sizeof *f);
    *f = (struct family){.pattern = arena_strdup(x->arena, pattern), .c = sum, .first = c->ns, .source = source};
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
  return f->source == KEY_UNSHARDED ? "a rule leaves it unsharded" : NULL;
}

static void append_collection(struct report *x, struct collection_record *c) {
  bson_t *doc = arena_bson(x->r->op->arena), counts;
  struct family *f = map_gets(x->family_of, c->ns);
  if (f == NULL || x->collections.bytes >= COLLECTIONS_BYTES) return;
  if (f->advice == NULL) f->advice = advise(&x->advisor, f, x->arena);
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

static int compare_collections(const void *a, const void *b) {
  return strcmp((*(struct collection_record *const *)a)->ns, (*(struct collection_record *const *)b)->ns);
}

// Gives each call its own arena.
static bool each_collection(struct report *x, void (*fn)(struct report *x, struct collection_record *c),
                            struct error *err) {
  struct operation *op = x->r->op;
  struct pointers all = sorted_values(x->arena, x->all->collections, compare_collections);
  for (size_t i = 0; i < all.n; i++) {
    op->arena = arena_new();
    fn(x, all.list[i]);
    arena_free(op->arena);
    op->arena = x->arena;
    if (!op_yield_if_due(op, err) || !op_check(op, err)) return false;
  }
  return true;
}

static bool append_collections(struct report *x, bson_t *reply, struct error *err) {
  map_each(x->all->findings, note_obstacle, x->all);
  if (!each_collection(x, join_family, err)) return false;
  map_each(x->families, count_fields, &x->advisor);
  if (!each_collection(x, append_collection, err)) return false;
  size_t omitted = map_count(x->family_of) - x->collections.n;
  if (omitted > 0)
    bson_array_add_str(&x->notes, arena_printf(x->arena, "%zu collections did not fit into the report.", omitted));
  return BSON_APPEND_ARRAY(reply, "collections", x->collections.bson);
}

// --- findings and notes ---

static int compare_findings(const void *first, const void *second) {
  const struct finding *a = *(struct finding *const *)first, *b = *(struct finding *const *)second;
  if (a->kind != b->kind) return a->kind < b->kind ? -1 : 1;
  if (a->application.count != b->application.count) return a->application.count > b->application.count ? -1 : 1;
  return a->id < b->id ? -1 : a->id > b->id;
}

// An application may create a unique index first, and then shard the collection by a key that suits the index.
static bool conflict_is_resolved(const struct collection_record *c, const struct finding *f) {
  return f->kind == FINDING_UNIQUE_INDEX_CONFLICT && c != NULL && c->sharded && c->reason != NULL &&
         c->obstacle == NULL && shard_key_allows_unique(c->key, f->shape);
}

static bool is_obsolete(const struct report *x, const struct finding *f) {
  if (f->kind == FINDING_SUSPECT || kind_concerns_chaos(f->kind)) return false;
  bool is_broadcast = f->kind == FINDING_BROADCAST_READ || f->kind == FINDING_BROADCAST_WRITE;
  const struct collection_record *c = map_gets(x->all->collections, f->ns);
  return (is_broadcast && gave_up_its_key(c)) || conflict_is_resolved(c, f) ||
         ((c == NULL || !c->sharded) && rule_leaves_unsharded(testing_of(x->r), f->ns));
}

// An error that a test's own operation has met is no finding, but it may explain why the test has failed.
static void add_suspect(struct report *x, const struct finding *f, struct bson_array *list) {
  bool is_error = f->kind == FINDING_REJECTED || kind_concerns_chaos(f->kind);
  struct tally t = {0};
  if (list->n >= MAX_SUSPECTS && f->spares.n == 0) return;
  if (f->kind != FINDING_SUSPECT && (!is_error || f->tests.count == 0)) return;
  if (!is_error) tally_merge(x->all->arena, &t, &f->application);
  tally_merge(x->all->arena, &t, &f->tests);
  bson_t *doc = arena_bson(x->arena);
  BCON_APPEND(doc, "cause", BCON_UTF8(is_error || f->cause == NULL ? finding_kind_name(f->kind) : f->cause), "ns",
              BCON_UTF8(f->ns), "method", BCON_UTF8(f->method), "shape", BCON_DOCUMENT((bson_t *)f->shape));
  tally_append(&t, doc);
  names_append(&f->labels, "labels", doc);
  if (f->spares.n > 0) names_append(&f->spares, "spares", doc);
  if (list->bytes < SUSPECTS_BYTES) bson_array_add(list, doc);
}

static void append_findings(struct report *x, bson_t *reply) {
  struct pointers all = sorted_values(x->arena, x->all->findings, compare_findings);
  struct bson_array list = {.bson = arena_bson(x->arena)}, suspects = {.bson = arena_bson(x->arena)};
  struct bson_array spared = {.bson = arena_bson(x->arena)};
  size_t omitted = 0;
  for (size_t i = 0; i < all.n; i++) {
    const struct finding *f = all.list[i];
    if (is_obsolete(x, f)) continue;
    bool is_spared = f->kind == FINDING_SUSPECT && f->cause != NULL && strcmp(f->cause, "spared") == 0;
    add_suspect(x, f, is_spared ? &spared : &suspects);
    if (f->kind == FINDING_SUSPECT || f->application.count == 0) continue;
    bson_t doc = BSON_INITIALIZER;
    finding_append(f, &doc);
    if (list.bytes < FINDINGS_BYTES)
      bson_array_add(&list, &doc);
    else
      omitted++;
    bson_destroy(&doc);
  }
  if (omitted > 0)
    bson_array_add_str(&x->notes, arena_printf(x->arena, "%zu findings did not fit into the report.", omitted));
  BSON_APPEND_ARRAY(reply, "findings", list.bson);
  BSON_APPEND_ARRAY(reply, "suspects", suspects.bson);
  BSON_APPEND_ARRAY(reply, "spared", spared.bson);
}

// Returns true if the rule was used, or if a wider or narrower rule with the same key was. A plan saves such pairs for
// production and for the tests, and a run uses only one rule of each pair.
static bool rule_took_effect(const struct report *x, const bson_t *rule) {
  const char *pattern = doc_str(rule, "pattern", "");
  bson_iter_t it;
  bson_t other, key, other_key;
  if (map_gets(x->used_patterns, pattern) != NULL) return true;
  if (!doc_doc(rule, "key", &key)) return false;
  for (bson_iter_init(&it, x->rules); bson_iter_next(&it);) {
    iter_doc(&other, &it);
    const char *used = doc_str(&other, "pattern", "");
    if (map_gets(x->used_patterns, used) == NULL || !doc_doc(&other, "key", &other_key)) continue;
    bool overlaps = namespace_matches(pattern, used) || namespace_matches(used, pattern);
    if (overlaps && shard_key_equal_patterns(&key, &other_key)) return true;
  }
  return false;
}

// A misspelled pattern leaves its collection unsharded, and the report would then have no findings about it.
static void note_unused_rules(struct report *x, bson_t *reply) {
  const char *named = "";
  size_t n = 0, with_key = 0;
  bson_iter_t it;
  bson_t rule;
  for (bson_iter_init(&it, x->rules); bson_iter_next(&it);) {
    iter_doc(&rule, &it);
    const char *pattern = doc_str(&rule, "pattern", "");
    with_key += doc_bool(&rule, "key", false);
    if (doc_bool(&rule, "key", false) && !rule_took_effect(x, &rule) && n++ < NAMED_IN_NOTE)
      named = arena_printf(x->arena, "%s%s%s", named, *named ? ", " : "", pattern);
  }
  if (n > NAMED_IN_NOTE) named = arena_printf(x->arena, "%s and %zu more", named, n - NAMED_IN_NOTE);
  if (n > 0 && n == with_key) BSON_APPEND_UTF8(reply, "unmatchedRules", named);
  if (n > 0)
    bson_array_add_str(
        &x->notes,
        arena_printf(
            x->arena,
            "No recorded collection got its key from the %s for %s. Check the spelling and the order of the rules.",
            n == 1 ? "rule" : "rules", named));
}

static void append_notes(struct report *x, bson_t *reply) {
  struct arena *a = x->arena;
  if (!testing_of(x->r)->settings.record && x->all->operations == 0)
    bson_array_add_str(&x->notes, "Recording is off. Turn it on with {shardletConfigure: 1, record: true}.");
  if (x->all->operations > 0) note_unused_rules(x, reply);
  if (x->n_unjudged > 0) {
    const char *more =
        x->n_unjudged > NAMED_IN_NOTE ? arena_printf(a, " and %zu more", x->n_unjudged - NAMED_IN_NOTE) : "";
    bson_array_add_str(&x->notes,
                       arena_printf(a,
                                    "There is too little data to judge how the keys of %s%s distribute inserts. A "
                                    "collection needs at least %d documents.",
                                    buf_str(&x->unjudged), more, ENOUGH_SAMPLES));
  }
  if (x->all->overflow > 0) {
    bson_array_add_str(&x->notes,
                       arena_printf(a,
                                    "The limit of 10,000 shapes, or of the size of a shape, was reached. %" PRId64
                                    " operations were counted without their shapes.",
                                    x->all->overflow));
  }
  BSON_APPEND_BOOL(reply, "recording", testing_of(x->r)->settings.record);
  doc_append_num(reply, "overflow", x->all->overflow);
  BSON_APPEND_ARRAY(reply, "notes", x->notes.bson);
}

static void note_used_rule(struct report *x, struct collection_record *c) {
  const char *pattern = first_matching_pattern(x->rules, c->ns);
  if (pattern != NULL) map_puts(x->used_patterns, pattern, x);
}

// A few operations without a site do not show that an application exists outside the test files.
static void append_totals(struct report *x, bson_t *reply) {
  enum { FEW_PERCENT = 10 };
  struct records *all = x->all;
  bool adopt =
      all->from_application == 0 && all->from_tests > 0 && 100 * all->without_site <= FEW_PERCENT * all->from_tests;
  if (adopt) records_adopt_tests(all);
  doc_append_num(reply, "operations", all->operations);
  doc_append_num(reply, "transactions", all->transactions);
  doc_append_num(reply, "testOperations", all->from_tests + all->clean_ups);
  BSON_APPEND_BOOL(reply, "testsAreApplication", adopt);
  if (adopt)
    bson_array_add_str(&x->notes, "All operations came from test files, so the tests are treated as the application.");
}

static bool build(struct report *x, bson_t *reply, struct error *err) {
  struct operation *op = x->r->op;
  struct router *rt = router_of(x->r);
  bool clear = doc_bool(x->r->body, "clear", false);
  bson_t *own_chaos = arena_bson(x->arena);
  const bson_t *chaos = own_chaos;
  if (!gather(x, err) || !each_collection(x, inspect, err)) return false;
  chaos_append_report(op, rt, clear, own_chaos);
  if (!saved_records_write(rt, x->arena, x->all, chaos, err)) return false;
  size_t servers = saved_records_read(op, x->all, clear, &chaos);
  append_totals(x, reply);
  if (servers > 0) doc_append_num(reply, "servers", (int64_t)servers);
  if (!each_collection(x, note_used_rule, err) || !append_collections(x, reply, err)) return false;
  append_findings(x, reply);
  omissions_append(x->arena, x->all, reply);
  append_notes(x, reply);
  return bson_concat(reply, chaos);
}

bool run_report(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct report x = {.r = r,
                     .arena = a,
                     .all = records_new(),
                     .notes = {.bson = arena_bson(a)},
                     .collections.bson = arena_bson(a),
                     .families = map_new(),
                     .family_of = map_new(),
                     .used_patterns = map_new()};
  x.advisor = (struct advisor){.r = r, .all = x.all, .families = records_new(), .field_users = map_new()};
  sites_read(testing_of(r)->sites);
  chaos_settle(r->op, router_of(r));
  x.rules = doc_copy(a, testing_of(r)->settings.shard_keys);
  bool ok = build(&x, reply, err);
  map_free(x.used_patterns, NULL);
  map_free(x.families, NULL);
  map_free(x.family_of, NULL);
  map_free(x.advisor.field_users, NULL);
  buf_free(&x.unjudged);
  records_free(x.advisor.families);
  records_free(x.all);
  return ok;
}
