// Recording the statements of a finished command, and rejecting the statements of a command before it runs.
//
// shardletReport may replace the records during any yield, so no pointer into them is kept across a yield.
//
// Each statement of a write, each query, and each $lookup, $graphLookup and $unionWith stage counts as one operation. A
// read of a view counts for the view's collection. A retryable write counts once if its attempts use the same router,
// but a retried transaction counts each time. A pipeline is classified by its first filter after the rewrites.
//
// These requests are not recorded:
// - commands on admin, config, local and system.*, except for bulkWrite and the end of a transaction
// - commands from clients with the appName "shardlet", and from `shardlet watch`
// - commands that fail as a whole for a reason other than sharding
// - explain, getMore, change streams, and the query with which a driver prepares a GridFS bucket
//
// The records are in memory, so they survive drops and failovers. They outlive the router only if it shuts down cleanly
// under `shardlet test`, which makes it save them.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/observation.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/testing/internal.h"

enum { INDEXES_VALID_MS = 1000, STATEMENTS_BETWEEN_YIELDS = 1024 };

static const bson_t *default_collation(const struct routing *routing) {
  return routing != NULL && routing->tracked ? routing->collection.default_collation : NULL;
}

// --- paging ---

static bool is_fixed_or_sorted(const struct statement *s, const char *path) {
  bson_value_t ignored;
  return (s->sort != NULL && doc_has(s->sort, path)) || filter_equality(s->filter, path, &ignored);
}

// Returns whether a query skips documents although its sort and its equality conditions cover neither _id nor a unique
// index. A sparse or partial index counts only if the filter excludes the documents that the index omits.
// May yield, because an index may be older than the records or may have been created through another router.
static bool pages_unstably(struct request *r, const struct statement *s) {
  struct testing *t = testing_of(r);
  if (!s->pages || is_fixed_or_sorted(s, "_id") || (s->sort != NULL && doc_has(s->sort, "$natural"))) return false;
  struct collection_record *c = records_collection(t->tracker->records, s->ns);
  if (has_unique_order(c, s)) return false;
  if (c == NULL || clock_mono_ms() < c->unique_read_ms + INDEXES_VALID_MS) return true;
  struct error ignored;
  const bson_t *entry = s->sort == NULL ? collection_entry(r->op, t->rt, s->ns, &ignored) : NULL;
  if (entry != NULL && doc_bool(part_at(r->op->arena, entry, "options"), "capped", false)) return false;
  const bson_t *indexes = collection_indexes(r->op, t->rt, s->ns);
  note_unique_indexes(t->tracker->records, s->ns, indexes);
  c = records_collection(t->tracker->records, s->ns);
  if (c != NULL) c->unique_read_ms = clock_mono_ms();
  return !has_unique_order(c, s);
}

// Returns the first field of the key that the update may change, or NULL.
static const char *changed_key_field(const struct statement *s, const struct shard_key *key, bool only_if_certain) {
  for (size_t i = 0; i < key->n; i++) {
    bool certain;
    if (statement_may_change(s, key->paths[i], &certain) && (certain || !only_if_certain)) return key->paths[i];
  }
  return NULL;
}

// Returns the key that a rule will give a collection that does not exist yet, or NULL. May yield.
static const bson_t *future_key(struct request *r, const char *ns) {
  struct testing *t = testing_of(r);
  struct error ignored;
  bool is_default;
  const bson_t *key = rule_for(r->op->arena, t, ns, &is_default);
  const bson_t *entry = key != NULL ? collection_entry(r->op, t->rt, ns, &ignored) : NULL;
  return entry != NULL && bson_empty(entry) ? key : NULL;
}

// --- recording ---

// Applications often read a collection before its first insert. May yield.
static struct collection_record *collection_of(struct request *r, const char *ns) {
  struct testing *t = testing_of(r);
  struct collection_record *c = records_collection(t->tracker->records, ns);
  if (c == NULL || c->sharded || c->reason != NULL || c->probed_generation == c->generation) return c;
  const struct routing *routing = routing_cache_peek(t->rt->cache, ns);
  if (routing != NULL && routing->tracked) return c;
  const bson_t *key = future_key(r, ns);
  c = records_collection(t->tracker->records, ns);
  if (c == NULL) return NULL;
  c->probed_generation = c->generation;
  if (key != NULL) records_set_key(t->tracker->records, c, key);
  return c;
}

// A collection that the cache does not track may have been dropped, and then it keeps its last key. Only a successful
// insert proves that it exists unsharded.
static void learn_key(struct records *all, struct collection_record *c, const struct routing *routing, bool inserted) {
  if (routing != NULL && routing->tracked)
    records_set_key(all, c, routing->collection.unsplittable ? NULL : routing->collection.key);
  else if (routing != NULL && inserted)
    records_set_key(all, c, NULL);
}

// Returns whether the statement failed. Sets *rejection to a finding if it failed only because of sharding.
static bool take_error(struct observation *o, const struct statement *s, struct finding *rejection) {
  const bson_t *entry = indexed_list_entry(&o->errors, s->index);
  const struct error *err = o->err;
  int32_t code = err != NULL ? err->code : entry != NULL ? (int32_t)doc_i64(entry, "code", 0) : 0;
  rejection->cause = NULL;
  if (code == 0) return false;
  if (!describe_rejection(o->r, code, o->rejections, rejection)) rejection->cause = NULL;
  return true;
}

static void note_rejection(const struct observation *o, const struct statement *s, const bson_t *shape,
                           struct finding *f) {
  f->ns = s->ns;
  f->command = method_command(s->method);
  f->method = method_name(s->method);
  f->shape = shape;
  finding_note_rejection(o->r, f);
}

static bool adds_document(struct observation *o, const struct statement *s) {
  bson_t last;
  if (s->method == METHOD_INSERT) return true;
  if (!s->upsert) return false;
  return doc_doc(o->reply, "lastErrorObject", &last) ? doc_has(&last, "upserted")
                                                     : indexed_list_entry(&o->upserts, s->index) != NULL;
}

static void classify(const struct observation *o, const struct statement *s, struct collection_record *c,
                     struct shape_record *record, const bson_t *shape, const bson_t *shown) {
  struct arena *a = o->r->op->arena;
  if (record->classified_by != c->key) {
    record->classified_by = c->key;
    record->reach = shape_reach(shape, c->key);
    record->broadcast = NULL;
  }
  c->by_reach[record->reach]++;
  if (record->reach != REACH_NO_KEY || request_is_exempt(o->r) || observed_clean_up(o, s)) return;
  if (record->broadcast == NULL || s->rewritten != NULL) {
    struct finding f = describe_broadcast(a, s, shape, c->key);
    f.shape = shown;
    record->broadcast = records_finding(o->t->records, &f);
  }
  finding_count(o->r, record->broadcast);
  if (s->rewritten != NULL) record->broadcast = NULL; // other statements of this shape have another finding
}

// Counts a statement that has a filter, and returns the shape that its findings show.
static const bson_t *count_shape(const struct observation *o, const struct statement *s, struct collection_record *c,
                                 const struct routing *routing) {
  struct shape_record unkept = {0};
  bson_t shape;
  tracker_build_shape(o->t, s, default_collation(routing), &shape);
  struct shape_record *record = observation_count_shape(o, s, c, &unkept);
  record->multi_upsert |= s->upsert && s->method == METHOD_UPDATE_MANY;
  const bson_t *shown = shape_in_findings(o->r->op->arena, s, default_collation(routing), record->shape);
  if (c->sharded)
    classify(o, s, c, record, &shape, shown);
  else
    c->unsharded_operations++;
  return shown;
}

// Records `shard-key-update` after a shard has reported a changed key or has rejected the change. An update that writes
// the same value causes no finding.
static void note_key_update(const struct observation *o, const struct statement *s, const struct shard_key *key,
                            const bson_t *shape) {
  const char *path = changed_key_field(s, key, false);
  if (path == NULL) return;
  struct finding f = describe_key_update(o->r->op->arena, s, shape, path);
  finding_note(o->r, &f);
}

static void record_effects(struct observation *o, const struct statement *s, struct collection_record *c,
                           const bson_t *shape, const struct routing *routing) {
  if (adds_document(o, s)) {
    sample_document(o->t->records, c, s->filter);
    c->ids_unchecked |= c->sharded && ids_may_repeat(c->key, routing);
  }
  bool is_fixture = o->origin.is_test && o->t->records->from_application > 0;
  if (s->update.value_type != BSON_TYPE_EOD && !is_fixture) sample_update(o->t->records, c, s, shape);
  if (!c->sharded) return;
  if (o->r->changed_shard_key) note_key_update(o, s, c->key, shape);
  if (o->r->autocommit_given) transaction_note_write(o->r, s, c->key, observed_writes(o, s));
}

static bool record_statement(void *ctx, const struct statement *s) {
  struct observation *o = ctx;
  struct arena *a = o->r->op->arena;
  if (s->index % STATEMENTS_BETWEEN_YIELDS == STATEMENTS_BETWEEN_YIELDS - 1) (void)op_yield_if_due(o->r->op, NULL);
  bool unstable = s->pages && pages_unstably(o->r, s);
  struct collection_record *c = collection_of(o->r, s->ns);
  struct records *all = o->t->records;
  struct finding rejection;
  bson_t no_filter = BSON_INITIALIZER;
  bool failed = take_error(o, s, &rejection), inserts = s->method == METHOD_INSERT;
  observation_count(o, s);
  if (c == NULL) {
    all->overflow++;
    return true;
  }
  const struct routing *routing =
      inserts && s->ns == o->last_ns ? NULL : routing_cache_peek(router_of(o->r)->cache, s->ns);
  learn_key(all, c, routing, inserts && !failed);
  if (inserts && s->ns != o->last_ns) records_add_name(all, &c->app_names, app_name_of(o->r));
  o->last_ns = s->ns;
  c->inserts += inserts;
  if (inserts && !o->origin.is_test) tally_add(all->arena, &c->inserters, &o->origin);
  const bson_t *shape = inserts ? &no_filter : count_shape(o, s, c, routing);
  if (!failed) attempts_note_statement(o->r, s, shape, observed_writes(o, s) > 0);
  if (unstable) {
    struct finding f = describe_paging(a, s, shape);
    finding_note(o->r, &f);
  }
  if (rejection.cause != NULL) {
    note_rejection(o, s, shape, &rejection);
    if (c->sharded && strstr(rejection.cause, "update") != NULL) note_key_update(o, s, c->key, shape);
  }
  if (!failed && s->method >= METHOD_INSERT) record_effects(o, s, c, shape, routing);
  return o->err == NULL;
}

static void note_new_indexes(const struct request *r) {
  struct records *all = process_tracker->records;
  struct collection_record *c = records_collection(all, r->ns);
  const bson_t *indexes = part_at(r->op->arena, r->body, "indexes");
  bson_iter_t it;
  note_unique_indexes(all, r->ns, indexes);
  for (bson_iter_init(&it, indexes); c != NULL && bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_bool(spec, "unique", false) && is_collated(spec, NULL))
      c->obstacle = "it has a unique index with a collation";
  }
}

// A test that counts indexes fails at the index of the shard key. Drivers list the indexes of GridFS themselves, and
// applications list them to find missing ones.
static void note_listed_indexes(const struct request *r, const bson_t *reply) {
  const struct collection_record *c = map_gets(process_tracker->records->collections, r->ns);
  struct origin origin = origin_of(r);
  bool may_be_test = origin.is_test || !(origin.line || is_gridfs(r->ns, ".files") || is_gridfs(r->ns, ".chunks"));
  if (c != NULL && c->sharded && doc_has(reply, "cursor") && may_be_test) suspect_note(r, "index");
}

// The shards answer from their metadata, which includes orphans.
static void note_estimated_count(const struct request *r) {
  const struct routing *routing = routing_cache_peek(router_of(r)->cache, r->ns);
  if (routing == NULL || !routing->tracked || routing->collection.unsplittable || request_is_exempt(r)) return;
  if (routing->collection.time_series != NULL) return; // a pipeline counts its measurements
  struct origin origin = origin_of_any_call(r);
  struct finding f = describe_request(r, FINDING_SUSPECT);
  f.cause = origin.is_test ? "test-count" : "count";
  f.explanation = f.remedy = "";
  finding_count_request(r, &origin, records_finding(process_tracker->records, &f));
}

// A command that went to several shards reports its failure in the reply.
static void record_other_command(struct request *r, const bson_t *reply, unsigned rejections) {
  struct records *all = process_tracker->records;
  struct finding f;
  all->operations++;
  int32_t code = (int32_t)doc_i64(reply, "code", 0);
  if (code == 0 && is_command(r, "createIndexes")) note_new_indexes(r);
  if (code == 0 && is_command(r, "create") && doc_has(r->body, "timeseries"))
    records_note_options(all, records_collection(all, r->ns), r->body);
  if (code == 0 && is_command(r, "listIndexes")) note_listed_indexes(r, reply);
  if (code == 0 && is_estimated_count(r)) note_estimated_count(r);
  if (code == 0 || !describe_rejection(r, code, rejections, &f)) return;
  f.ns = is_command(r, "renameCollection") ? r->coll : r->ns;
  if (f.ns == NULL) f.ns = r->db;
  f.command = f.method = r->command->name;
  f.shape = arena_bson(r->op->arena);
  finding_note_rejection(r, &f);
}

bool recorder_record(struct request *r, const bson_t *reply, const struct error *err, unsigned rejections) {
  struct observation o;
  struct finding ignored;
  // Any other failure is either retried, and recorded then, or has nothing to do with sharding.
  if (err != NULL && !describe_rejection(r, err->code, rejections, &ignored)) return false;
  if (!observation_begin(&o, r, reply)) return true;
  o.err = err;
  o.rejections = rejections;
  (void)statements_each(r, record_statement, &o);
  if (o.statements > 0) return true;
  if (r->ns == NULL && (err == NULL || !is_command(r, "profile"))) return false;
  record_other_command(r, reply, rejections);
  return true;
}

// --- rejecting ---

struct enforcement {
  struct request *r;
  struct error *err;
};

static bool enforce_statement(void *ctx, const struct statement *s) {
  const struct enforcement *e = ctx;
  struct request *r = e->r;
  struct testing *t = testing_of(r);
  struct arena *a = r->op->arena;
  struct placement p;
  struct error ignored; // the command itself reports it
  if (s->method == METHOD_INSERT && !r->autocommit_given) return true;
  bool unstable = is_rejected(t, FINDING_UNSTABLE_PAGING) && pages_unstably(r, s);
  if (!placement_get(r->op, t->rt, s->ns, false, &p, &ignored)) return true;
  const bson_t *pattern = p.kind != PLACE_CHUNKS ? future_key(r, s->ns) : NULL;
  struct shard_key future;
  const struct shard_key *key = placement_sharded(&p) ? placement_key(&p) : NULL;
  if (pattern != NULL && shard_key_parse(a, pattern, &future, &ignored)) key = &future;
  bool sharded = key != NULL;
  if (sharded && r->autocommit_given && s->method >= METHOD_INSERT && !transaction_enforce(r, s, key, e->err))
    return false;
  if (s->method == METHOD_INSERT) return true;
  bson_t shape;
  struct finding found[3];
  size_t n = 0;
  tracker_build_shape(t->tracker, s, default_collation(p.routing), &shape);
  const bson_t *shown = shape_in_findings(a, s, default_collation(p.routing), &shape);
  const char *changed = sharded ? changed_key_field(s, key, true) : NULL;
  if (unstable) found[n++] = describe_paging(a, s, shown);
  if (changed != NULL) found[n++] = describe_key_update(a, s, &shape, changed);
  if (sharded && shape_reach(&shape, key) == REACH_NO_KEY) found[n++] = describe_broadcast(a, s, shown, key);
  for (size_t i = 0; i < n; i++) {
    if (shown->len > MAX_SHAPE_BYTES) found[i].shape = overflow_shape(a);
    if (!finding_enforce(r, &found[i], e->err)) return false;
  }
  return true;
}

bool recorder_enforce(struct request *r, struct error *err) {
  return request_is_exempt(r) || statements_each(r, enforce_statement, &(struct enforcement){r, err});
}

// --- collections that are about to be emptied ---
// Each report searches for duplicate _id values. A drop, a reset or deleteMany({}) would destroy the evidence, so the
// search also runs before these commands.

struct emptying {
  struct arena *arena;
  const char *database; // NULL selects all collections
  struct finding *searches;
  size_t n, capacity;
};

static bool end_generation(void *ctx, const void *key, size_t len, void *value) {
  struct emptying *x = ctx;
  struct collection_record *c = value;
  if (x->database != NULL && !path_starts_with(c->ns, x->database)) return true;
  c->generation++;
  c->documents = 0;
  bool searches = c->ids_unchecked && c->sharded;
  c->ids_unchecked = false;
  if (!searches) return true;
  ARENA_PUSH(x->arena, x->searches, x->n, x->capacity,
             describe_duplicate_ids(x->arena, arena_strdup(x->arena, c->ns), c->key->pattern));
  return true;
}

struct searches {
  const struct request *r;
  const struct finding *list;
};

static void search_duplicates(struct operation *op, size_t i, void *ctx) {
  const struct searches *x = ctx;
  struct testing *t = testing_of(x->r);
  int64_t n = count_duplicate_ids(op, t->rt, x->list[i].ns);
  struct finding *f = n > 0 ? records_finding(t->tracker->records, &x->list[i]) : NULL;
  if (f == NULL) return;
  f->application.count += n;
  records_add_name(t->tracker->records, &f->labels, t->tracker->settings.label);
}

void recorder_before_emptying(struct request *r, const char *scope) {
  struct testing *t = testing_of(r);
  struct emptying x = {.arena = r->op->arena};
  if (!t->tracker->settings.record) return;
  if (scope != NULL && strchr(scope, '.') != NULL) {
    struct collection_record *c = map_gets(t->tracker->records->collections, scope);
    if (c != NULL) end_generation(&x, NULL, 0, c);
  } else {
    x.database = scope;
    map_each(t->tracker->records->collections, end_generation, &x);
  }
  if (x.n > 0) op_parallel(r->op, x.n, search_duplicates, &(struct searches){r, x.searches});
}
