// Shard key rules: sharding collections when they are created, and giving way if a collection cannot be sharded.
//
// An implicit creation is handled where the router looks up the placement for a write. That place also sees a
// collection that another router has dropped, because the write is routed again after the stale version error.
//
// A rule shards a collection when create, createIndexes, an insert, an upsert or $merge creates it, and it shards the
// target of renameCollection. An older collection stays unsharded until it is dropped, renamed or named in create. A
// write in a transaction creates its collection outside the transaction, whereas a collection from create or
// createIndexes is sharded after the commit.
//
// If createIndexes or collMod fails while the collection has orphans, the router deletes them and repeats the command.
// Orphans that an open cursor may return are kept, so they can still make an index fail, as on MongoDB.
//
// convertToCapped takes the default key away first. A sharded collection has no insertion order, so the command can
// then neither keep the order nor tell which documents are the newest.
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/realistic.h"
#include "mongos/tools/chaos/chaos.h"
#include "mongos/tools/chaos/orphans.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/testing/internal.h"

enum { INDEX_TRIES = 5, CLAIM_POLL_MS = 5 };

// --- one decision at a time for each collection ---

struct claim {
  const struct operation *op;
  const struct request *r; // the request whose end releases the claim; NULL if the claimant releases it itself
  bool has_substitute;     // the index of the shard key was replaced for the duration of the request
};

static bool is_claimed_by(const struct testing *t, const char *ns, const struct operation *op) {
  const struct claim *c = map_gets(t->creating, ns);
  return c != NULL && c->op == op;
}

struct claim_search {
  const struct operation *op;
  bool found;
};

static bool match_claim(void *ctx, const void *key, size_t len, void *value) {
  struct claim_search *search = ctx;
  const struct claim *c = value;
  for (const struct operation *op = search->op; op != NULL; op = op->parent) search->found |= op == c->op;
  return !search->found;
}

bool testing_holds_claim(const struct router *rt, const struct operation *op) {
  struct claim_search search = {.op = op};
  map_each(rt->testing->creating, match_claim, &search);
  return search.found;
}

[[nodiscard]] static bool await_claims(struct operation *op, struct testing *t, const char *ns, struct error *err) {
  while (map_gets(t->creating, ns) != NULL) {
    if (!event_wait(op, &t->created, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool claim(struct operation *op, struct testing *t, const char *ns, const struct request *r,
                                struct error *err) {
  if (!await_claims(op, t, ns, err)) return false;
  struct claim *c = object_new(sizeof *c);
  *c = (struct claim){.op = op, .r = r};
  map_puts(t->creating, ns, c);
  return true;
}

static void release(struct testing *t, const char *ns) {
  free(map_removes(t->creating, ns));
  event_signal(&t->created);
}

// --- sharding ---

// `key` is NULL if the collection stays unsharded for the given reason.
static void note_outcome(struct testing *t, const char *ns, const bson_t *key, const char *reason) {
  struct collection_record *c = t->tracker->settings.record ? records_collection(t->tracker->records, ns) : NULL;
  if (c == NULL) return;
  records_set_key(t->tracker->records, c, key);
  if (reason != NULL && (c->reason == NULL || strcmp(c->reason, reason) != 0))
    c->reason = arena_strdup(t->tracker->records->arena, reason);
}

[[nodiscard]] static bool shard(struct operation *op, struct testing *t, const char *ns, const bson_t *key,
                                struct error *err) {
  bson_t *body = BCON_NEW("shardCollection", BCON_UTF8(ns), "key", BCON_DOCUMENT((bson_t *)key), "collation", "{",
                          "locale", "simple", "}");
  append_majority(body); // waits only for the commit, because the secondaries may be delayed for hours
  if (own_command(op, t->rt, "admin", body, err) == NULL) return false;
  note_outcome(t, ns, key, NULL);
  return true;
}

static struct finding describe_obstacle(struct arena *a, const char *ns, const char *command, const char *cause,
                                        const char *reason, const char *remedy) {
  return (struct finding){.kind = FINDING_NOT_SHARDABLE,
                          .ns = ns,
                          .command = command,
                          .method = command,
                          .shape = arena_bson(a),
                          .cause = cause,
                          .explanation = arena_printf(a, "The collection cannot be sharded, because %s.", reason),
                          .remedy = remedy};
}

#define CAPPED_REASON "it is capped"
#define OUT_REASON "it is the target of $out"

static struct finding describe_capped(const struct request *r, const char *ns) {
  return describe_obstacle(r->op->arena, ns, r->command->name, "capped", CAPPED_REASON,
                           "Use a TTL index instead of a cap, or leave the collection unsharded.");
}

// Returns the first unique index in an array of specifications that the key forbids, or NULL.
static const bson_t *conflicting_index(struct arena *a, const bson_t *indexes, const bson_t *pattern,
                                       const bson_t *default_collation) {
  struct shard_key key;
  struct error ignored;
  bson_t fields;
  if (!shard_key_parse(a, pattern, &key, &ignored)) return NULL;
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    bool unique = doc_bool(spec, "unique", false) || doc_bool(spec, "prepareUnique", false);
    if (!unique || !doc_doc(spec, "key", &fields) || bson_empty(&fields) || doc_bool(spec, "clustered", false))
      continue;
    if (!shard_key_allows_unique(&key, &fields) || is_collated(spec, default_collation)) return doc_copy(a, spec);
  }
  return NULL;
}

static void note_conflict(struct request *r, const struct finding *f, const bson_t *key) {
  struct arena *a = r->op->arena;
  finding_note(r, f);
  note_outcome(
      testing_of(r), f->ns, NULL,
      arena_printf(a, "the unique index %s conflicts with %s", pattern_text(a, f->shape), pattern_text(a, key)));
}

// Records the finding if the collection has a unique index that the key forbids.
static bool has_conflict(struct request *r, const char *ns, const bson_t *indexes, const bson_t *key) {
  const bson_t *conflict = conflicting_index(r->op->arena, indexes, key, NULL);
  if (conflict == NULL) return false;
  struct finding f = describe_unique_conflict(r->op->arena, ns, conflict, key, false);
  note_conflict(r, &f, key);
  return true;
}

// A collection with documents needs the index of its key first. Another router may create a unique index at any moment,
// and then the collection stays unsharded.
[[nodiscard]] static bool shard_with_index(struct request *r, const char *ns, const bson_t *key, struct error *err) {
  struct testing *t = testing_of(r);
  const char *name = default_index_name(r->op->arena, key);
  if (shard(r->op, t, ns, key, err)) return true;
  if (err->code != ERR_InvalidOptions) return false;
  const bson_t *before = collection_indexes(r->op, t->rt, ns);
  if (has_conflict(r, ns, before, key)) return true;
  if (!key_index_create(r, ns, key, name, err)) return false;
  if (shard(r->op, t, ns, key, err)) return true;
  if (bson_empty(index_named(r->op->arena, before, name))) (void)key_index_drop(r, ns, name);
  return has_conflict(r, ns, collection_indexes(r->op, t->rt, ns), key);
}

static void note_failure(struct request *r, const char *ns, const bson_t *key, const struct error *err) {
  struct arena *a = r->op->arena;
  char name[24];
  log_warn("SHARDING", "A shard key rule could not be applied", "namespace:s error:e", ns, err);
  if (err->code == ERR_AlreadyInitialized || err->code == ERR_NamespaceNotFound || !op_check(r->op, NULL)) return;
  const char *reason =
      arena_printf(a, "shardCollection with %s failed with %s", pattern_text(a, key), error_code_name(err->code, name));
  struct finding f = describe_obstacle(a, ns, r->command->name, "failed", reason,
                                       "Read the error in the router's log. A default collation or an array in the "
                                       "documents may prevent this key.");
  finding_note(r, &f);
  note_outcome(testing_of(r), ns, NULL, reason);
}

void rules_shard_existing(struct request *r, const char *ns) {
  struct testing *t = testing_of(r);
  struct arena *a = r->op->arena;
  struct placement p;
  struct error err;
  bool is_default;
  const bson_t *key = rule_for(a, t, ns, &is_default);
  if (key == NULL || !current_placement(r, ns, &p, &err)) return;
  // A renamed collection brings its key, which gives way only to an explicit rule.
  bool renamed = is_command(r, "renameCollection");
  if (placement_sharded(&p) ? !renamed || is_default || shard_key_equal_patterns(p.routing->collection.key, key)
                            : p.kind == PLACE_CHUNKS && !renamed)
    return;
  const bson_t *entry = collection_entry(r->op, t->rt, ns, &err);
  if (entry == NULL || strcmp(doc_str(entry, "type", ""), "collection") != 0) return;
  if (doc_bool(part_at(a, entry, "options"), "capped", false)) {
    struct finding f = describe_capped(r, ns);
    finding_note(r, &f);
    note_outcome(t, ns, NULL, CAPPED_REASON);
    return;
  }
  const bson_t *indexes = collection_indexes(r->op, t->rt, ns);
  if (has_conflict(r, ns, indexes, key)) return;
  if (!placement_sharded(&p)) key_index_note_own(r, ns, indexes);
  if ((placement_sharded(&p) && !unshard(r, &p, UNSHARD_FOR_NEW_USE, &err)) || !shard_with_index(r, ns, key, &err)) {
    note_failure(r, ns, key, &err);
  } else if (!is_command(r, "create") && current_placement(r, ns, &p, &err)) {
    spread_after_write(r, ns, INT32_MAX);
  }
}

// --- implicit creation ---

// A transaction fails at a collection whose chunks were placed after its start. A new collection was empty before, so
// every transaction may use it.
static void admit_open_transactions(struct operation *op, struct router *rt, const char *ns) {
  struct routing *routing;
  struct error ignored;
  if (!routing_cache_get(op, rt->cache, ns, &routing, &ignored)) return;
  routing_cache_ignore_placement(rt->cache, ns);
  routing_unref(routing);
}

// Rules shard and unshard collections while the application runs. On a real cluster, that would have happened beforehand.
bool testing_excuses_stale(const struct request *r, const struct error *err) {
  struct chunk_version received, wanted;
  const char *ns;
  bson_t version;
  bool has_wanted, is_default;
  if (!error_read_stale_config(err, &ns, &wanted, &has_wanted)) return false;
  bool migrated = has_wanted && doc_doc(err->extra, "vReceived", &version) &&
                  chunk_version_parse(&version, &received, NULL) && chunk_version_same_generation(&received, &wanted);
  return !migrated && rule_for(r->op->arena, testing_of(r), ns, &is_default) != NULL;
}

[[nodiscard]] static bool create_sharded(struct operation *op, struct testing *t, const char *ns, const bson_t *key,
                                         struct error *err) {
  const bson_t *entry = collection_entry(op, t->rt, ns, err);
  if (entry == NULL || !bson_empty(entry)) return entry != NULL;
  if (shard(op, t, ns, key, err)) {
    admit_open_transactions(op, t->rt, ns);
    return true;
  }
  // Another router has created the collection or dropped its database meanwhile, or the write will report the invalid name.
  return err->code == ERR_InvalidOptions || err->code == ERR_AlreadyInitialized || err->code == ERR_InvalidNamespace ||
         err->code == ERR_CommandNotSupportedOnView || err->code == ERR_NamespaceNotFound;
}

// Shards a collection whose key was postponed in vain, because its first write has come before any unique index.
[[nodiscard]] static bool shard_postponed(struct request *r, const char *ns, struct error *err) {
  struct testing *t = testing_of(r);
  postponed_note_needed(t, ns);
  if (r->autocommit_given) {
    transaction_defer(r, ns, true);
    return true;
  }
  if (!claim(r->op, t, ns, NULL, err)) return false;
  rules_shard_existing(r, ns);
  release(t, ns);
  return true;
}

// Returns collection_entry() after the claims on the collection have ended. With realisticFailures, the DDL command that
// holds a claim may be waiting for the request's transaction, which therefore waits only until the collection exists.
[[nodiscard]] static const bson_t *await_entry(struct operation *op, struct testing *t, const struct request *r,
                                               const char *ns, struct error *err) {
  if (!realistic_failures || r == NULL || !r->autocommit_given)
    return await_claims(op, t, ns, err) ? collection_entry(op, t->rt, ns, err) : NULL;
  for (;;) {
    const bson_t *entry = collection_entry(op, t->rt, ns, err);
    const struct claim *c = map_gets(t->creating, ns);
    if (entry == NULL || c == NULL || (c->r != NULL && !bson_empty(entry))) return entry;
    if (!op_sleep(op, CLAIM_POLL_MS, err)) return NULL;
  }
}

// That a collection exists unsharded is not cached, because another router may drop it without notice.
bool testing_before_creation(struct operation *op, struct router *rt, const struct placement *p, bool *changed,
                             struct error *err) {
  struct testing *t = rt->testing;
  bool is_default;
  *changed = false;
  if (!t->has_rules || is_claimed_by(t, p->ns, op)) return true;
  struct request *r = operation_command(op).request;
  const bson_t *key = rule_for(op->arena, t, p->ns, &is_default);
  if (key == NULL || (r != NULL && transaction_creates(r, p->ns))) return true;
  *changed = true;
  const bson_t *entry = await_entry(op, t, r, p->ns, err);
  if (entry == NULL) return false;
  bool indexes = r != NULL && is_command(r, "createIndexes");
  if (r != NULL && r->op == op && !indexes && postponed_end(t, p->ns) && !bson_empty(entry))
    return shard_postponed(r, p->ns, err);
  if (!bson_empty(entry) || (indexes && is_default && postponed_begin(t, p->ns))) return true;
  if (!claim(op, t, p->ns, NULL, err)) return false;
  bool ok = create_sharded(op, t, p->ns, key, err);
  release(t, p->ns);
  if (ok && r != NULL) transaction_note_creation(r);
  return ok;
}

// --- commands that a shard key would make fail ---

// Returns whether shardAll has chosen the collection's key. May yield.
static bool has_default_key(struct request *r, const struct placement *p, const bson_t *key, bool is_default) {
  return is_default && placement_sharded(p) && shard_key_equal_patterns(p->routing->collection.key, key) &&
         requested_of(r, p) != REQUESTED_KEY;
}

static bool has_unique_index(const bson_t *indexes) {
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (doc_bool(spec, "unique", false) || doc_bool(spec, "prepareUnique", false)) return true;
  }
  return false;
}

// The claim keeps the collection unsharded until the index exists.
[[nodiscard]] static bool admit_indexes(struct request *r, const bson_t *indexes, const bson_t *rule, bool is_default,
                                        struct error *err) {
  struct testing *t = testing_of(r);
  struct arena *a = r->op->arena;
  struct placement p;
  if (!has_unique_index(indexes) || is_claimed_by(t, r->ns, r->op)) return true;
  if (!claim(r->op, t, r->ns, r, err) || !current_placement(r, r->ns, &p, err)) return false;
  bool sharded = placement_sharded(&p), gives_way = sharded ? has_default_key(r, &p, rule, is_default) : is_default;
  const bson_t *key = sharded ? p.routing->collection.key : rule;
  const bson_t *conflict =
      key != NULL ? conflicting_index(a, indexes, key, sharded ? p.routing->collection.default_collation : NULL) : NULL;
  if (conflict == NULL || !gives_way) release(t, r->ns);
  if (conflict == NULL) return true;
  struct finding f = describe_unique_conflict(a, r->ns, conflict, key, !gives_way);
  if (t->tracker->settings.record) note_unique_indexes(t->tracker->records, r->ns, indexes);
  if (!finding_enforce(r, &f, err)) return false;
  if (!gives_way) {
    finding_note_rejection(r, &f);
    return true;
  }
  if (sharded && !unshard(r, &p, UNSHARD_UNNOTICED, err)) return false;
  (void)postponed_end(t, r->ns);
  note_conflict(r, &f, key);
  return true;
}

// The claim lasts until rules_finish() has dropped the substitute index.
[[nodiscard]] static bool admit_key_index(struct request *r, const bson_t *indexes, const bson_t *key,
                                          struct error *err) {
  struct testing *t = testing_of(r);
  struct placement p;
  if (is_claimed_by(t, r->ns, r->op) || !key_index_is_redefined(r->op->arena, indexes, key)) return true;
  if (!placement_get(r->op, t->rt, r->ns, true, &p, err) || !claim(r->op, t, r->ns, r, err)) return false;
  ((struct claim *)map_gets(t->creating, r->ns))->has_substitute = true;
  return key_index_make_room(r, key, err);
}

// Under an explicit rule the collection stays sharded, and the command fails as it does on MongoDB.
[[nodiscard]] static bool admit_unsharded_only(struct request *r, const struct finding *f, const char *reason,
                                               struct error *err) {
  struct testing *t = testing_of(r);
  struct placement p;
  bool is_default;
  const bson_t *key = rule_for(r->op->arena, t, f->ns, &is_default);
  if (key == NULL || !namespace_valid(f->ns, NULL)) return true;
  if (!await_claims(r->op, t, f->ns, err) || !current_placement(r, f->ns, &p, err)) return false;
  if (placement_sharded(&p) && !has_default_key(r, &p, key, is_default)) return true;
  if (!finding_enforce(r, f, err) || (placement_sharded(&p) && !unshard(r, &p, UNSHARD_FOR_NEW_USE, err))) return false;
  finding_note(r, f);
  note_outcome(t, f->ns, NULL, reason);
  return true;
}

// The target of $out or $merge is a collection name or {db, coll}.
static const char *target_namespace(const struct request *r, const bson_iter_t *target) {
  const bson_t *spec = ITER_DOC(target);
  const char *name = BSON_ITER_HOLDS_UTF8(target) ? bson_iter_utf8(target, NULL) : doc_str(spec, "coll", "");
  return arena_printf(r->op->arena, "%s.%s", doc_str(spec, "db", r->db), name);
}

// $merge reads the key of its target before it writes, so a new target must be sharded first.
[[nodiscard]] static bool admit_merge(struct request *r, const bson_iter_t *stage, struct error *err) {
  bson_iter_t into;
  struct placement p;
  bool is_default;
  const bson_t *spec = ITER_DOC(stage);
  const char *ns = target_namespace(r, doc_get(spec, "into", &into) ? &into : stage);
  return rule_for(r->op->arena, testing_of(r), ns, &is_default) == NULL || !namespace_valid(ns, NULL) ||
         placement_get(r->op, router_of(r), ns, true, &p, err);
}

[[nodiscard]] static bool admit_aggregate(struct request *r, struct error *err) {
  struct arena *a = r->op->arena;
  bson_t stages;
  bson_iter_t stage;
  if (r->autocommit_given || !doc_doc(r->body, "pipeline", &stages) || doc_bool(r->body, "explain", false)) return true;
  for (bson_iter_t it = doc_iter(&stages); bson_iter_next(&it) && first_field(&it, &stage);) {
    if (strcmp(bson_iter_key(&stage), "$merge") == 0) return admit_merge(r, &stage, err);
    if (strcmp(bson_iter_key(&stage), "$out") != 0) continue;
    struct finding f = describe_obstacle(a, target_namespace(r, &stage), "aggregate", "out", OUT_REASON,
                                         "Use $merge, or leave the collection unsharded.");
    return admit_unsharded_only(r, &f, OUT_REASON, err);
  }
  return true;
}

// The application's own shardCollection takes precedence over shardAll.
[[nodiscard]] static bool admit_shard_collection(struct request *r, struct error *err) {
  struct testing *t = testing_of(r);
  struct placement p;
  bool is_default;
  const bson_t *key = rule_for(r->op->arena, t, r->coll, &is_default);
  if (!is_default || !namespace_valid(r->coll, NULL) ||
      shard_key_equal_patterns(part_at(r->op->arena, r->body, "key"), key))
    return true;
  if (!await_claims(r->op, t, r->coll, err) || !current_placement(r, r->coll, &p, err)) return false;
  return !has_default_key(r, &p, key, is_default) || unshard(r, &p, UNSHARD_FOR_NEW_USE, err);
}

// Returns the specifications of the indexes that createIndexes or collMod may make unique. May yield.
static const bson_t *requested_indexes(struct request *r) {
  struct arena *a = r->op->arena;
  if (is_command(r, "createIndexes")) return part_at(a, r->body, "indexes");
  const bson_t *change = part_at(a, r->body, "index");
  bson_t *indexes = arena_bson(a), *spec = arena_bson(a);
  if (!doc_bool(change, "prepareUnique", false) || doc_bool(r->body, "dryRun", false)) return indexes;
  const bson_t *existing = collection_indexes(r->op, router_of(r), r->ns);
  bson_copy_to_excluding_noinit(doc_has(change, "name") ? index_named(a, existing, doc_str(change, "name", ""))
                                                        : index_on(a, existing, part_at(a, change, "keyPattern")),
                                spec, "unique", NULL);
  BSON_APPEND_BOOL(spec, "unique", true);
  BSON_APPEND_DOCUMENT(indexes, "0", spec);
  return indexes;
}

void rules_note_rejected_index(struct request *r) {
  struct arena *a = r->op->arena;
  struct placement p;
  struct error ignored;
  if (testing_of(r)->has_rules || r->ns == NULL || !(is_command(r, "createIndexes") || is_command(r, "collMod")))
    return;
  if (!namespace_valid(r->ns, NULL) || !current_placement(r, r->ns, &p, &ignored) || !placement_sharded(&p)) return;
  const bson_t *key = p.routing->collection.key;
  const bson_t *conflict = conflicting_index(a, requested_indexes(r), key, p.routing->collection.default_collation);
  if (conflict == NULL) return;
  struct finding f = describe_unique_conflict(a, r->ns, conflict, key, true);
  struct origin origin = origin_of(r);
  finding_note_optional(r, &origin, &f);
}

// Claims hold on one router only, so another router may have sharded the collection since the request was admitted.
static bool give_way_again(struct request *r) {
  struct arena *a = r->op->arena;
  struct placement p;
  struct error ignored;
  bool is_default;
  const bson_t *key = rule_for(a, testing_of(r), r->ns, &is_default);
  if (!is_default || conflicting_index(a, requested_indexes(r), key, NULL) == NULL) return false;
  if (!current_placement(r, r->ns, &p, &ignored)) return false;
  return !placement_sharded(&p) ||
         (has_default_key(r, &p, key, is_default) && unshard(r, &p, UNSHARD_UNNOTICED, &ignored));
}

static bool remove_obstacle(struct request *r, int32_t code) {
  struct router *rt = router_of(r);
  if ((code == ERR_CannotCreateIndex || code == ERR_InvalidOptions) && give_way_again(r)) return true;
  return (rt->testing->has_rules || chaos_migrates(rt)) && orphans_release(r->op, rt, r->ns);
}

bool testing_run_index_change(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err),
                              bson_t *reply, struct error *err) {
  for (int tries = 1;; tries++) {
    bool ok = run(r, reply, err);
    int32_t code = ok ? (int32_t)doc_i64(reply, "code", 0) : err->code; // a shard's failure may be in the reply
    bool may_repeat = r->conn != NULL && r->ns != NULL && !r->autocommit_given && tries < INDEX_TRIES;
    if (code == 0 || !may_repeat || !namespace_valid(r->ns, NULL) || !remove_obstacle(r, code)) return ok;
    bson_reinit(reply);
    *err = (struct error){0};
  }
}

bool rules_admit(struct request *r, struct error *err) {
  struct testing *t = testing_of(r);
  struct arena *a = r->op->arena;
  bool is_default;
  if (is_command(r, "aggregate")) return admit_aggregate(r, err);
  if (!(r->command->flags & CMD_WRITE) || command_is(r->command, TRAIT_WRITES_DOCUMENTS) || r->ns == NULL) return true;
  if (is_command(r, "shardCollection")) return is_claimed_by(t, r->coll, r->op) || admit_shard_collection(r, err);
  if (namespace_is_internal(r->ns) || !namespace_valid(r->ns, NULL)) return true;
  const bson_t *key = rule_for(a, t, r->ns, &is_default);
  bool creates = is_command(r, "create"), indexes = is_command(r, "createIndexes");
  if (r->autocommit_given) { // the collection must not exist before the commit
    if (key != NULL && (creates || indexes)) transaction_defer(r, r->ns, true);
    return true;
  }
  if (indexes) {
    const bson_t *specs = requested_indexes(r);
    return admit_indexes(r, specs, key, is_default, err) && (key == NULL || admit_key_index(r, specs, key, err));
  }
  if (is_command(r, "collMod")) return admit_indexes(r, requested_indexes(r), key, is_default, err);
  if (key == NULL) return true;
  struct finding capped = describe_capped(r, r->ns);
  if (is_command(r, "convertToCapped")) return admit_unsharded_only(r, &capped, CAPPED_REASON, err);
  if (!creates || doc_has(r->body, "viewOn")) return true;
  return (!doc_bool(r->body, "capped", false) || finding_enforce(r, &capped, err)) && claim(r->op, t, r->ns, r, err);
}

// --- after a command ---

static void shard_renamed(struct request *r) {
  struct testing *t = testing_of(r);
  struct error ignored;
  const char *to = doc_str(r->body, "to", "");
  if (is_temporary_of_out(r->coll) || !claim(r->op, t, to, NULL, &ignored)) return;
  rules_shard_existing(r, to);
  release(t, to);
}

static void shard_created(struct request *r) {
  bool is_default;
  (void)rule_for(r->op->arena, testing_of(r), r->ns, &is_default);
  if (!is_default || doc_bool(r->body, "capped", false) || !postponed_begin(testing_of(r), r->ns))
    rules_shard_existing(r, r->ns);
}

static bool requests_default_key(const struct request *r) {
  bool is_default;
  const bson_t *key = rule_for(r->op->arena, testing_of(r), r->coll, &is_default);
  return is_default && shard_key_equal_patterns(part_at(r->op->arena, r->body, "key"), key);
}

void rules_finish(struct request *r, bool succeeded) {
  struct testing *t = testing_of(r);
  const struct claim *c = r->ns != NULL && map_count(t->creating) > 0 ? map_gets(t->creating, r->ns) : NULL;
  if (c != NULL && c->r == r) {
    if (c->has_substitute) key_index_drop_substitute(r);
    if (succeeded && is_command(r, "create")) shard_created(r);
    release(t, r->ns);
  }
  if (!succeeded || !t->has_rules) return;
  if (is_command(r, "renameCollection") && r->coll != NULL) shard_renamed(r);
  if (is_command(r, "createIndexes") && r->conn != NULL && !r->autocommit_given)
    key_index_note_own(r, r->ns, requested_indexes(r));
  if (is_command(r, "shardCollection") && map_gets(t->tracker->records->collections, r->coll) != NULL)
    note_outcome(t, r->coll, part_at(r->op->arena, r->body, "key"), NULL);
  if (is_command(r, "shardCollection") && r->conn != NULL && requests_default_key(r))
    requested_note(r, r->coll, REQUESTED_KEY);
  if (command_is(r->command, TRAIT_WRITES_DOCUMENTS)) spread_after_command(r);
}
