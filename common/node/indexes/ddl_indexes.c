// Declaring and dropping indexes. See ddl.h.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/node/catalog/ddl_evaluate.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/indexes/partial_filter.h"
#include "common/node/internal.h"
#include "common/node/plans/index_ranking.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/query/index/index_form.h"
#include "common/query/type_names.h"
#include "common/sharding/shard_key.h"
#include "common/query/index/wildcard.h"
#include "common/store/catalog/draft.h"

enum { MAX_INDEXES = 64 };

static bool is_id_key(const bson_t *key) {
  bson_iter_t it;
  return bson_count_keys(key) == 1 && bson_iter_init_find(&it, key, "_id") && iter_is_number(&it) && iter_i64(&it) == 1;
}

// The normal form of a partial index's filter; NULL = none.
static const bson_t *partial_filter(struct arena *a, const struct collation *collation, const bson_t *spec) {
  bson_t filter;
  if (!doc_doc(spec, "partialFilterExpression", &filter)) return NULL;
  const struct match *m = match_parse(a, &filter, &(struct match_options){.collation = collation}, NULL);
  bson_t *out = arena_bson(a);
  if (m) match_describe(m, out);
  return out;
}

static bool same_flag(const bson_t *x, const bson_t *y, const char *name) {
  return doc_bool(x, name, false) == doc_bool(y, name, false);
}

static bool same_document(const bson_t *x, const bson_t *y, const char *name) {
  bson_t dx, dy;
  bool has = doc_doc(x, name, &dx);
  return has == doc_doc(y, name, &dy) && (!has || doc_equal_bytes(&dx, &dy));
}

static bool same_collation(const bson_t *x, const bson_t *y) {
  return same_document(x, y, "collation");
}

static const struct index_type *type_of(const bson_t *spec) {
  bson_t key;
  const char *word;
  return doc_doc(spec, "key", &key) ? index_type_of(&key, &word) : NULL;
}

static bool is_text(const bson_t *spec) {
  const struct index_type *type = type_of(spec);
  return type && !strcmp(type->name, "text");
}

// Compares the options that only indexes of their type have. The version of an index's format does not set it apart.
// Nor do the levels of a 2dsphere index, which are compared only if `levels` is set.
static bool same_own_options(const bson_t *x, const bson_t *y, bool levels) {
  const struct index_type *type = type_of(x);
  for (size_t i = 0; type && type->options && type->options[i]; i++) {
    bson_value_t vx, vy;
    if (strstr(type->options[i], "IndexVersion") || (!levels && strstr(type->options[i], "IndexedLevel"))) continue;
    bool has = doc_value(x, type->options[i], &vx);
    if (has != doc_value(y, type->options[i], &vy) || (has && !value_equal(&vx, &vy))) return false;
  }
  return true;
}

// Stored collections can have equivalent indexes under two names, so only indexes of one name are compared leniently.
enum likeness { LITERAL, EQUIVALENT_FILTER, EQUIVALENT };

static bool same_filter(struct arena *a, const bson_t *x, const bson_t *y, enum likeness likeness) {
  const struct collation *collation = NULL;
  struct error ignored;
  if (likeness == EQUIVALENT && !collation_of(a, x, &collation, &ignored)) collation = NULL;
  const bson_t *fx = partial_filter(a, collation, x), *fy = partial_filter(a, collation, y);
  if (!fx || !fy) return fx == fy;
  return likeness == LITERAL ? doc_equal_bytes(fx, fy) : partial_filters_equivalent(a, collation, fx, fy);
}

// Compares the options that set indexes of one key apart.
static bool same_options(struct arena *a, const bson_t *x, const bson_t *y, enum likeness likeness) {
  // A collection can have only one text index, so its own options do not distinguish two of them.
  bool own = is_text(x) || same_own_options(x, y, false);
  if (likeness == EQUIVALENT && type_of(x) == &wildcard_type) own = wildcard_same_paths(a, x, y);
  return own && same_collation(x, y) && same_flag(x, y, "unique") && same_flag(x, y, "sparse") &&
         same_filter(a, x, y, likeness);
}

// Compares the options that do not distinguish two indexes. If they differ, the request conflicts with the existing
// index.
static bool same_use(const bson_t *x, const bson_t *y) {
  bool own = type_of(x) == &wildcard_type || same_own_options(x, y, true);
  return own && doc_i64(x, "expireAfterSeconds", -1) == doc_i64(y, "expireAfterSeconds", -1) &&
         same_flag(x, y, "hidden") && same_flag(x, y, "prepareUnique") && same_document(x, y, "storageEngine");
}

static const bson_t *key_of(struct arena *a, const bson_t *spec) {
  bson_iter_t it;
  bson_iter_init_find(&it, spec, "key");
  return iter_child(a, &it);
}

static bool same_key(struct arena *a, const bson_t *x, const bson_t *y) {
  const bson_t *kx = key_of(a, x), *ky = key_of(a, y);
  return doc_equal_bytes(kx, ky) || shard_key_equal_patterns(kx, ky);
}

// Finds the index in `there` that matches `spec`, and sets *found to its position, or to `n` if there is none. Fails if
// a different index conflicts with `spec`. Several indexes can have the same key if an option distinguishes them.
// `client` is false if the specification is copied from another shard. It is then compared less strictly, because a
// collMod may be changing that index at this moment.
[[nodiscard]] static bool find_existing(struct arena *a, const bson_t *const *there, size_t n, const bson_t *spec,
                                        bool client, size_t *found, struct error *err) {
  size_t named = n, same = n;
  const char *name = doc_str(spec, "name", "");
  for (size_t i = 1; i < n; i++) {
    if (!strcmp(doc_str(there[i], "name", ""), name)) named = i;
    // Earlier releases could store equivalent filters under two names. Both indexes are still found and copied.
    enum likeness likeness = client ? EQUIVALENT_FILTER : LITERAL;
    if (named == i) likeness = EQUIVALENT;
    if ((same == n || named == i) && same_key(a, there[i], spec) && same_options(a, there[i], spec, likeness)) same = i;
  }
  if (named < n && named != same) {
    return error_set(err, ERR_IndexKeySpecsConflict,
                     "An existing index has the same name as the requested index. When index names are not specified, "
                     "they are auto generated and can cause conflicts. Please refer to our documentation. Requested "
                     "index: %s, existing index: %s",
                     doc_text(a, spec), doc_text(a, there[named]));
  }
  for (size_t i = 1; same == n && is_text(spec) && i < n; i++) {
    if (is_text(there[i]))
      return error_set(err, ERR_CannotCreateIndex,
                       "only one text index per collection allowed, found existing text index \"%s\"",
                       doc_str(there[i], "name", ""));
  }
  *found = same;
  if (same < n && client && !same_use(there[same], spec))
    return error_set(err, ERR_IndexOptionsConflict,
                     "An equivalent index already exists with %s. Requested index: %s, existing index: %s",
                     named == same ? "the same name but different options" : "a different name and options",
                     doc_text(a, spec), doc_text(a, there[same]));
  return named == same || error_set(err, ERR_IndexOptionsConflict, "Index already exists with a different name: %s",
                                    doc_str(there[same], "name", ""));
}

// Checks that a sharded collection can enforce a unique index, which must begin with the shard key or with _id. An
// unsharded collection can also have a stored shard key, by which it was moved, so the check depends on the access. A
// request without a version check copies an index from another shard, and it is not checked.
[[nodiscard]] static bool check_unique(const struct ddl *d, const struct collection *c, const bson_t *spec,
                                       struct error *err) {
  struct arena *a = d->op->arena;
  bool unique = doc_bool(spec, "unique", false) || doc_bool(spec, "prepareUnique", false);
  if (!d->access || !d->access->filtered || !unique) return true;
  struct shard_key key;
  if (!shard_key_parse(a, c->shard_key, &key, err)) return false;
  const bson_t *index_key = key_of(a, spec);
  bson_t collation;
  bool simple = !doc_doc(spec, "collation", &collation);
  if (simple && shard_key_allows_unique(&key, index_key)) return true;
  return error_set(err, ERR_CannotCreateIndex,
                   "cannot create index with 'unique' or 'prepareUnique' option over %s with shard key pattern %s%s%s",
                   doc_text(a, index_key), doc_text(a, c->shard_key), simple ? "" : " and collation ",
                   simple ? "" : doc_text(a, &collation));
}

// The _id index of a time series collection is internal, so a client can create its own index with that key.
static bool means_id_index(struct arena *a, const struct collection *c, const bson_t *spec) {
  return is_id_key(key_of(a, spec)) &&
         (!index_is_internal(c, c->indexes[0]) || !strcmp(doc_str(spec, "name", ""), c->indexes[0]->name));
}

// The _id index always exists, so a request for it must have the collection's collation.
[[nodiscard]] static bool check_id_collation(struct arena *a, const struct collection *c, const bson_t *spec,
                                             struct error *err) {
  bson_t wanted, own;
  if (same_collation(spec, c->options)) return true;
  return error_set(err, ERR_BadValue,
                   "The _id index must have the same collation as the collection. Index collation: %s, collection "
                   "collation: %s",
                   doc_doc(spec, "collation", &wanted) ? doc_text(a, &wanted) : "{ locale: \"simple\" }",
                   doc_doc(c->options, "collation", &own) ? doc_text(a, &own) : "{ locale: \"simple\" }");
}

// Returns the number of indexes to report. A clustered index does not count, because it is not separate from the
// documents.
static int32_t count_indexes(const struct collection *c) {
  return collection_public_indexes(c) - c->traits->clustered;
}

static bool is_empty(const struct collection *c) {
  for (size_t i = 0; i < c->n_files; i++) {
    if (c->files[i]->count) return false;
  }
  return true;
}

struct wanted {
  const bson_t *specs[MAX_INDEXES];
  uint32_t ids[MAX_INDEXES]; // the ids of the indexes to build or to wait for
  size_t n_specs, n_ids;
};

// Normalises the specifications. An index without a collation inherits that of its collection. Specifications that are
// copied from another shard are already complete, so they inherit nothing.
[[nodiscard]] static bool normalise_all(struct ddl *d, const struct collection *c, const bson_t *specs,
                                        struct wanted *out, struct error *err) {
  struct arena *a = d->op->arena;
  for (bson_iter_t it = doc_iter(specs); bson_iter_next(&it);) {
    if (out->n_specs == MAX_INDEXES) return error_set(err, ERR_CannotCreateIndex, "too many indexes in one command");
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
      return error_set(err, ERR_TypeMismatch, "The elements of the 'indexes' array must be objects");
    }
    const bson_t *spec = iter_child(a, &it);
    if (d->command && doc_bool(d->command, "ignoreUnknownIndexOptions", false))
      spec = index_spec_known_options(a, spec);
    if (d->access && c) spec = query_inherit_from(a, c, spec);
    bool ok = doc_has(spec, "name") || !doc_has(spec, "key") ||
              error_set(err, ERR_FailedToParse, "The 'name' field is a required property of an index specification");
    if (!ok || !index_spec_normalise(a, spec, &out->specs[out->n_specs++], err)) {
      return error_prefix(err, "Error in specification %s", doc_text(a, spec));
    }
    struct time_series series;
    if (collection_time_series(c, &series) && !time_series_check_index(&series, spec, err)) return false;
  }
  return out->n_specs || error_set(err, ERR_BadValue, "Must specify at least one index to create");
}

// Adds the declarations to the write; indexes of an empty collection are ready at once.
[[nodiscard]] static bool declare(struct ddl *d, struct write *w, struct collection *c, struct wanted *want,
                                  struct create_indexes_result *out, struct error *err) {
  bool empty = is_empty(c);
  size_t added = 0, found;
  const bson_t **there = arena_alloc(d->op->arena, (c->n_indexes + want->n_specs) * sizeof *there);
  for (size_t i = 0; i < c->n_indexes; i++) there[i] = c->indexes[i]->spec;
  for (size_t i = 0; i < want->n_specs; i++) {
    const bson_t *spec = want->specs[i];
    found = 0;
    bool ok = means_id_index(d->op->arena, c, spec)
                  ? check_id_collation(d->op->arena, c, spec, err)
                  : find_existing(d->op->arena, there, c->n_indexes + added, spec, d->access != NULL, &found, err);
    if (!ok || !check_unique(d, c, spec, err)) return false;
    if (found < c->n_indexes) {
      if (!c->indexes[found]->ready) want->ids[want->n_ids++] = c->indexes[found]->id;
      continue;
    }
    if (found < c->n_indexes + added) {
      return error_set(err, ERR_OperationFailed, "Identical index already exists: %s", doc_str(spec, "name", ""));
    }
    there[found] = spec;
    if (c->n_indexes + ++added > MAX_INDEXES) {
      return error_set(err, ERR_CannotCreateIndex, "add index fails, too many indexes for %s", c->ns);
    }
    uint32_t id = collection_next_index_id(c);
    change_index(write_changes(w), c->uuid, id, spec);
    if (collection_is_draft(c)) draft_add_index(c, id, spec);
    if (empty) change_index_ready(write_changes(w), c->uuid, id);
    if (!empty) want->ids[want->n_ids++] = id;
  }
  for (size_t i = 0; empty && i < added; i++)
    ddl_announce_indexes(d->op->arena, w, "createIndexes", c, there + c->n_indexes + i, 1);
  if (added && !empty) ddl_announce_indexes(d->op->arena, w, "startIndexBuild", c, there + c->n_indexes, added);
  out->before = count_indexes(c);
  out->after = out->before + (int32_t)added;
  out->all_existed = added == 0;
  return true;
}

[[nodiscard]] static bool build(struct ddl *d, const uint8_t uuid[16], const struct wanted *want, struct error *err) {
  const struct collection *c = store_collection_by_uuid(d->node->store, uuid);
  bson_t *builds = d->builds ? d->builds : arena_bson(d->op->arena);
  for (size_t i = 0; i < want->n_ids; i++) {
    doc_append_uuid(builds, arena_printf(d->op->arena, "%u", want->ids[i]), uuid);
    // All builds start now, so that none depends on a client that waits for it.
    struct index_build *b = c ? index_build_start(d->node, c, want->ids[i]) : NULL;
    if (b && catalog_change_conflicts(d->command)) index_build_set_conflicts(b);
  }
  return d->builds || index_builds_follow(d->op, d->node, builds, err);
}

// invariant: this function does not wait for the namespace lock, which its own transaction may hold. If it fails, the
// transaction aborts, and that discards the declarations.
bool ddl_create_indexes_in(struct ddl *d, struct write *held, struct collection *c, const bson_t *specs,
                           struct create_indexes_result *out, struct error *err) {
  struct wanted *want = arena_zalloc(d->op->arena, sizeof *want);
  bool draft = collection_is_draft(collection_hold(d->op->arena, c));
  if (!normalise_all(d, c, specs, want, err) || !declare(d, held, c, want, out, err)) return false;
  if (out->all_existed || (draft && !draft_was_written(c))) return true;
  return error_set(err, ERR_OperationNotSupportedInTransaction,
                   "Cannot create new indexes on %s collection %s in a multi-document transaction.",
                   draft ? "non-empty" : "existing", c->ns);
}

struct index_creation {
  const char *ns;
  const bson_t *specs;
  struct wanted *want;
  struct create_indexes_result *result;
};

[[nodiscard]] static enum ddl_effect evaluate_creation(struct ddl *d, struct write *w, void *ctx, struct error *err) {
  const struct index_creation *x = ctx;
  struct collection *c = store_collection(d->node->store, x->ns);
  x->want->n_specs = x->want->n_ids = 0;
  bool ok = normalise_all(d, c, x->specs, x->want, err) &&
            (c || error_set(err, ERR_NamespaceNotFound, "collection %s does not exist", x->ns)) &&
            declare(d, w, c, x->want, x->result, err);
  if (ok && d->only_if_present && (!x->result->all_existed || x->want->n_ids))
    ok = error_set(err, ERR_IndexNotFound, "An index of %s is missing or is still being built", x->ns);
  return !ok ? DDL_FAILS : x->result->all_existed ? DDL_COMPATIBLE : DDL_EXCLUSIVE;
}

// Starts the builds of a command that has ended before its declaration committed. The empty entry waits for that commit.
// If it fails, the next primary starts them.
static void build_after_commit(struct operation *op, void *node) {
  struct node *n = node;
  struct error ignored;
  struct write *w = write_begin(op, n->repl);
  change_noop(write_changes(w));
  if (write_commit(op, w, &ignored)) index_builds_resume(n);
}

bool ddl_create_indexes(struct ddl *d, const char *ns, const bson_t *specs, struct create_indexes_result *out,
                        struct error *err) {
  struct wanted *want = arena_zalloc(d->op->arena, sizeof *want);
  struct write *w = write_begin(d->op, d->node->repl);
  if (!ddl_evaluate(d, w, ns, evaluate_creation, &(struct index_creation){ns, specs, want, out}, err)) return false;
  uint8_t uuid[16];
  memcpy(uuid, store_collection(d->node->store, ns)->uuid, sizeof uuid);
  if (out->all_existed) {
    write_abandon(w);
  } else {
    if (!ddl_commit(d, w, err)) {
      if (want->n_ids && write_last_index(w))
        node_background(d->node, "start index builds", build_after_commit, d->node);
      return false;
    }
    log_info("INDEX", "Indexes declared", "namespace:s count:d", ns, out->after - out->before);
  }
  out->built = want->n_ids > 0;
  return build(d, uuid, want, err);
}

// --- dropping ---

struct drops {
  struct arena *arena;
  const struct collection *c;
  struct shard_key key; // key.n is 0 if the collection is not sharded
  bool *gone;           // for each index of the collection, whether it is to be dropped
};

// Returns true if a sharded collection can find its ranges with this index. As in MongoDB, the index of a hashed key
// may be dropped, and chunks then do not migrate until it is created again.
static bool serves_shard_key(const struct drops *d, const struct index *x) {
  return d->key.n && d->key.hashed < 0 && shard_key_leads(&d->key, x->key) && !x->sparse && !x->partial_filter &&
         !x->form->collation && index_form_is_of_values(x->form);
}

[[nodiscard]] static bool drop_one(struct drops *d, const bson_value_t *which, struct error *err) {
  const struct collection *c = d->c;
  bool by_name = which->value_type == BSON_TYPE_UTF8;
  const struct index *x = by_name ? collection_index(c, which->value.v_utf8.str)
                                  : collection_public_index_by_key(c, value_child(d->arena, which));
  if (x && index_is_internal(c, x)) x = NULL;
  if (!x && by_name) {
    return error_set(err, ERR_IndexNotFound, "index not found with name [%s]", which->value.v_utf8.str);
  }
  if (!x) return error_set(err, ERR_IndexNotFound, "can't find index with key: %s", value_text(d->arena, which));
  const struct index *beside = by_name ? NULL : index_beside(c, x);
  if (beside) {
    return error_set(err, ERR_AmbiguousIndexKeyPattern,
                     "%s is the key of several indexes, identify by name instead. Conflicting indexes: %s, %s",
                     value_text(d->arena, which), doc_text(d->arena, x->spec), doc_text(d->arena, beside->spec));
  }
  for (size_t i = 0; i < c->n_indexes; i++) d->gone[i] |= c->indexes[i] == x;
  if (x->id == 0 && c->traits->clustered) return error_set(err, 5979800, "It is illegal to drop the clusteredIndex");
  return by_name || x->id != 0 || error_set(err, ERR_InvalidOptions, "cannot drop _id index");
}

static void drop_all(struct drops *d) {
  for (size_t i = 1; i < d->c->n_indexes; i++)
    d->gone[i] = !serves_shard_key(d, d->c->indexes[i]) && !index_is_internal(d->c, d->c->indexes[i]);
}

// Checks that the drop keeps the _id index and, in a sharded collection, an index that begins with the shard key.
[[nodiscard]] static bool keeps_needed(const struct drops *d, struct error *err) {
  bool dropped = false, left = false;
  for (size_t i = 0; i < d->c->n_indexes; i++) {
    const struct index *x = d->c->indexes[i];
    if (!serves_shard_key(d, x)) continue;
    dropped |= d->gone[i];
    left |= !d->gone[i] && !x->multikey;
  }
  if (dropped && !left)
    return error_set(err, ERR_CannotDropShardKeyIndex,
                     "Cannot drop the only compatible index for this collection's shard key");
  return !d->gone[0] || error_set(err, ERR_InvalidOptions, "cannot drop _id index");
}

static bool is_star(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_UTF8 && !strcmp(v->value.v_utf8.str, "*");
}

[[nodiscard]] static bool choose_drops(struct drops *d, const bson_value_t *which, struct error *err) {
  if (is_star(which)) {
    drop_all(d);
    return true;
  }
  if (which->value_type != BSON_TYPE_ARRAY) return drop_one(d, which, err) && keeps_needed(d, err);
  const bson_t *list = value_child(d->arena, which);
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it)) continue;
    return error_set(err, ERR_TypeMismatch,
                     "BSON field 'dropIndexes.index.%s' is the wrong type '%s', expected type 'string'",
                     bson_iter_key(&it), type_name(bson_iter_type(&it)));
  }
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    if (is_star(bson_iter_value(&it)) && bson_count_keys(list) == 1) {
      drop_all(d);
    } else if (!drop_one(d, bson_iter_value(&it), err)) {
      return false;
    }
  }
  return keeps_needed(d, err);
}

[[nodiscard]] static bool add_drops(struct ddl *ddl, struct write *w, const struct collection *c,
                                    const bson_value_t *which, struct error *err) {
  struct arena *a = ddl->op->arena;
  struct drops d = {.arena = a, .c = c, .gone = arena_zalloc(a, c->n_indexes * sizeof *d.gone)};
  if (!bson_empty(c->shard_key) && !shard_key_parse(a, c->shard_key, &d.key, err)) return false;
  if (!choose_drops(&d, which, err)) return false;
  for (size_t i = 1; i < c->n_indexes; i++) {
    const struct index *x = c->indexes[i];
    if (!d.gone[i]) continue;
    change_unindex(write_changes(w), c->uuid, x->id, c->ns, x->name);
    ddl_announce_indexes(a, w, "dropIndexes", c, &x->spec, 1);
  }
  return true;
}

struct index_removal {
  const char *ns;
  const bson_value_t *which;
  int32_t n_was;
};

[[nodiscard]] static enum ddl_effect evaluate_removal(struct ddl *d, struct write *w, void *ctx, struct error *err) {
  struct index_removal *x = ctx;
  const struct collection *c = store_collection(d->node->store, x->ns);
  const bson_t *done;
  if (ddl_was_done(d, &done)) {
    x->n_was = (int32_t)doc_i64(done, "nIndexesWas", 0);
    return DDL_COMPATIBLE;
  }
  if (!c) {
    error_set(err, ERR_NamespaceNotFound, "ns not found %s", x->ns);
    return DDL_FAILS;
  }
  x->n_was = count_indexes(c);
  if (!add_drops(d, w, c, x->which, err)) return DDL_FAILS;
  return write_is_empty(w) ? DDL_COMPATIBLE : DDL_EXCLUSIVE;
}

bool ddl_drop_indexes(struct ddl *d, const char *ns, const bson_value_t *which, int32_t *n_was, struct error *err) {
  struct write *w = write_begin(d->op, d->node->repl);
  struct index_removal x = {.ns = ns, .which = which};
  if (!ddl_evaluate(d, w, ns, evaluate_removal, &x, err)) return false;
  *n_was = x.n_was;
  if (write_is_empty(w)) {
    write_abandon(w);
    return true;
  }
  bson_t *reply = doc_of_int32(d->op->arena, "nIndexesWas", *n_was);
  return ddl_note_done(d, w, reply, err) && ddl_commit(d, w, err);
}
