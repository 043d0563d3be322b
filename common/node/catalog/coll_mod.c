// The collMod command: changes of an index, and of a collection's options.
//
// An index becomes unique in two steps. After prepareUnique, no write can add a duplicate. `unique` then searches for
// the duplicates that already exist. The index in the range files does not change, because uniqueness is recorded in
// the catalog and enforced by the primary.
#include <string.h>

#include "common/base/map.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/clustered.h"
#include "common/node/catalog/ddl_evaluate.h"
#include "common/node/catalog/images.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/catalog/views.h"
#include "common/node/commands.h"
#include "common/node/crud/capped.h"
#include "common/node/crud/validation.h"
#include "common/node/crud/write_batch.h"
#include "common/node/indexes/key_owners.h"
#include "common/node/indexes/ttl.h"
#include "common/node/internal.h"
#include "common/node/plans/index_ranking.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/query/index/index_form.h"
#include "common/sharding/shard_key.h"
#include "common/store/reads/scan.h"

enum { MAX_VIOLATIONS = 100, MAX_VIOLATION_BYTES = 8 << 20 };

// --- parsing the request ---

struct flag {
  bool given, value;
};

struct index_change {
  const char *name;  // identifies the index, unless `key` does
  const bson_t *key; // the index's key pattern
  struct flag hidden, prepare, unique;
  bool has_expiry;
  int32_t expiry;
};

[[nodiscard]] static bool take_field(struct arena *a, const bson_iter_t *it, struct index_change *out,
                                     struct error *err) {
  const char *field = bson_iter_key(it);
  struct flag *flag = !strcmp(field, "hidden")          ? &out->hidden
                      : !strcmp(field, "unique")        ? &out->unique
                      : !strcmp(field, "prepareUnique") ? &out->prepare
                                                        : NULL;
  const char *wanted = NULL;
  if (flag) {
    bson_iter_t copy = *it;
    *flag = (struct flag){.given = true, .value = value_truthy(bson_iter_value(&copy))};
    if (!BSON_ITER_HOLDS_BOOL(it) && !iter_is_number(it)) wanted = "bool";
  } else if (!strcmp(field, "name")) {
    if (BSON_ITER_HOLDS_UTF8(it))
      out->name = bson_iter_utf8(it, NULL);
    else
      wanted = "string";
  } else if (!strcmp(field, "keyPattern")) {
    out->key = iter_child(a, it);
    if (!BSON_ITER_HOLDS_DOCUMENT(it)) wanted = "object";
  } else if (!strcmp(field, "expireAfterSeconds")) {
    out->has_expiry = true;
    if (!iter_is_number(it)) wanted = "long";
  } else if (!strcmp(field, "forceNonUnique")) {
    return error_set(err, ERR_CommandNotSupported,
                     "collMod option 'forceNonUnique' is not supported. Drop the index and create it again");
  } else {
    return error_set(err, ERR_IDLUnknownField, "BSON field 'collMod.index.%s' is an unknown field.", field);
  }
  return !wanted || error_set(err, ERR_TypeMismatch,
                              "BSON field 'collMod.index.%s' is the wrong type, expected type '%s'", field, wanted);
}

[[nodiscard]] static bool parse_index(struct arena *a, const bson_t *spec, struct index_change *out,
                                      struct error *err) {
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);)
    if (!BSON_ITER_HOLDS_NULL(&it) && !take_field(a, &it, out, err)) return false;
  if (out->name && out->key) return error_set(err, ERR_InvalidOptions, "Cannot specify both key pattern and name.");
  if (!out->name && !out->key)
    return error_set(err, ERR_InvalidOptions, "Must specify either index name or key pattern.");
  if (!out->has_expiry && !out->hidden.given && !out->prepare.given && !out->unique.given)
    return error_set(err, ERR_InvalidOptions, "no expireAfterSeconds, hidden, unique, or prepareUnique field");
  if (out->unique.given && !out->unique.value) return error_set(err, ERR_BadValue, "Cannot make index non-unique");
  bson_value_t expiry;
  return !out->has_expiry || !doc_value(spec, "expireAfterSeconds", &expiry) ||
         ttl_seconds(&expiry, true, &out->expiry, err);
}

// --- checking that the index permits the change ---

[[nodiscard]] static const struct index *find_index(struct arena *a, const struct collection *c,
                                                    const struct index_change *m, struct error *err) {
  const struct index *i = m->name ? collection_index(c, m->name) : collection_public_index_by_key(c, m->key);
  // The search for duplicates would miss the keys that a running build has not added yet.
  if (i && !i->ready && m->unique.given) i = NULL;
  if (!i)
    error_set(err, ERR_IndexNotFound, "cannot find index %s for ns %s", m->name ? m->name : doc_text(a, m->key), c->ns);
  const struct index *beside = i && !m->name ? index_beside(c, i) : NULL;
  if (!beside) return i;
  return error_null(err, ERR_AmbiguousIndexKeyPattern,
                    "index keyPattern %s matches 2 indexes, must use index name. Conflicting indexes:%s, %s",
                    doc_text(a, m->key), doc_text(a, i->spec), doc_text(a, beside->spec));
}

// Checks that the shard key permits a unique index. Shards do not compare their keys with each other, so documents with
// equal keys must be on the same shard.
[[nodiscard]] static bool check_prepare(struct ddl *d, const struct collection *c, const struct index *i,
                                        struct error *err) {
  struct shard_key key;
  struct arena *a = d->op->arena;
  if (!d->access || !d->access->filtered) return true;
  if (!shard_key_parse(a, c->shard_key, &key, err)) return false;
  return shard_key_allows_unique(&key, i->key) ||
         error_set(err, ERR_InvalidOptions,
                   "cannot set 'prepareUnique' for index %s with shard key pattern %s and collation {}",
                   doc_text(a, i->key), doc_text(a, c->shard_key));
}

static bool serves_key(const struct shard_key *key, const struct index *i) {
  return shard_key_leads(key, i->key) && !i->hidden && !i->sparse && !i->partial_filter && !i->multikey &&
         !i->form->collation;
}

// MongoDB needs a visible index for a ranged shard key. Migrations here use a hidden index as well.
[[nodiscard]] static bool check_hiding(struct ddl *d, const struct collection *c, const struct index *i,
                                       struct error *err) {
  struct shard_key key;
  if (!d->access || !d->access->filtered) return true;
  if (!shard_key_parse(d->op->arena, c->shard_key, &key, err)) return false;
  if (key.hashed >= 0 || !serves_key(&key, i)) return true;
  for (size_t n = 0; n < c->n_indexes; n++)
    if (c->indexes[n] != i && c->indexes[n]->ready && serves_key(&key, c->indexes[n])) return true;
  return error_set(err, ERR_InvalidOptions, "Can't hide the only compatible index for this collection's shard key");
}

static bool is_hashed(const bson_t *key) {
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it)) return true;
  return false;
}

[[nodiscard]] static bool check_index(struct ddl *d, const struct collection *c, const struct index *i,
                                      const struct index_change *m, struct error *err) {
  if (i->id == 0 && m->hidden.given && c->traits->clustered)
    return error_set(err, 6011800, "The 'hidden' option is not supported for a clusteredIndex");
  if (i->id == 0 && m->has_expiry)
    return error_set(err, ERR_InvalidOptions, "the _id field does not support TTL indexes");
  if (i->id == 0 && m->hidden.given) return error_set(err, ERR_BadValue, "can't hide _id index");
  if (i->id == 0) return error_set(err, ERR_InvalidOptions, "the _id index is unique already");
  if (m->hidden.given && m->hidden.value && !check_hiding(d, c, i, err)) return false;
  if (m->has_expiry && bson_count_keys(i->key) > 1)
    return error_set(err, ERR_InvalidOptions,
                     "TTL indexes are single-field indexes, compound indexes do not support TTL");
  if ((m->unique.given || m->prepare.value) && is_hashed(i->key))
    return error_set(err, ERR_InvalidOptions,
                     "Currently hashed indexes cannot guarantee uniqueness. Use a regular index.");
  if (m->unique.given && !i->unique && !i->prepare_unique)
    return error_set(err, ERR_InvalidOptions,
                     "Cannot make index unique with 'prepareUnique=false'. Run collMod to set it first.");
  return !m->prepare.given || !m->prepare.value || check_prepare(d, c, i, err);
}

// --- duplicates ---

struct duplicates {
  struct collection *c;
  const struct index *index;
  struct scan *scan;
  struct arena *arena;
  struct buf previous;                      // the key of the previous row
  struct map *by_key;                       // index key -> an element of `groups`
  struct bson_array groups[MAX_VIOLATIONS]; // arrays of the _ids that have the same key
  uint32_t n;
  size_t bytes;
  bool full; // the reply has no room for more
};

static void add_id(struct duplicates *d, struct bson_array *ids, const bson_t *doc) {
  bson_value_t id;
  size_t before = ids->bson->len;
  const char *key = bson_array_next_key(ids);
  if (doc_value(doc, "_id", &id)) doc_append_value(ids->bson, key, &id);
  d->bytes += ids->bson->len - before;
  d->full = d->bytes > MAX_VIOLATION_BYTES;
}

// Adds `doc` to the group of its key. A new group begins with `first`.
static void add_violation(struct duplicates *d, struct key key, const bson_t *first, const bson_t *doc) {
  struct bson_array *group = map_get(d->by_key, key.data, key.len);
  if (!group) {
    d->full = d->n == MAX_VIOLATIONS;
    if (d->full) return;
    group = &d->groups[d->n++];
    *group = (struct bson_array){.bson = arena_bson(d->arena)};
    (void)map_put(d->by_key, key.data, key.len, group);
    add_id(d, group, first);
  }
  add_id(d, group, doc);
}

// Returns the groups as [{ids: [_id, ...]}, ...].
static const bson_t *list_violations(const struct duplicates *d) {
  struct bson_array list = {.bson = arena_bson(d->arena)};
  for (uint32_t i = 0; i < d->n; i++)
    BCON_APPEND(list.bson, BCON_UTF8(bson_array_next_key(&list)), "{", "ids", BCON_ARRAY(d->groups[i].bson), "}");
  return list.bson;
}

// The scan returns the rows of all files in key order, so duplicates are adjacent. The previous document may have lost
// the key during a yield, so the index is consulted again before a duplicate is reported.
static void look_at(struct duplicates *d, struct arena *a, const struct scan_row *row) {
  bool repeated = key_compare(row->key, (struct key){d->previous.data, d->previous.len}) == 0;
  buf_set(&d->previous, row->key.data, row->key.len);
  struct key key = {d->previous.data, d->previous.len};
  struct document_place at;
  if (!repeated || !key_is_duplicated(d->c, d->index, key, row->rid, &at)) return;
  const bson_t *doc = scan_document(d->scan, row), *other;
  if (doc && store_find_rid(d->c, a, at.file, at.rid, &other)) add_violation(d, key, other, doc);
}

[[nodiscard]] static bool look_on(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct duplicates *d = ctx;
  struct scan_row row;
  while (!op_yield_due(op) && !d->full && (*more = scan_next(d->scan, &row, err))) look_at(d, op->arena, &row);
  scan_save(d->scan);
  *more = *more && !d->full;
  return !err->code && op_yield(op, err);
}

[[nodiscard]] static bool find_duplicates(struct operation *op, struct collection *c, const struct index *i,
                                          struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct duplicates d = {.c = collection_hold(a, c), .index = i, .arena = a, .by_key = map_in_arena(a)};
  d.scan = scan_open(a, c, &(struct scan_spec){.index = i, .by_order = true, .every_key = true});
  bool ok = op_in_batches(op, look_on, &d, err);
  buf_free(&d.previous);
  scan_close(d.scan);
  if (!ok || !d.n) return ok;
  bson_t *extra = ARENA_BCON(op->arena, "violations", BCON_ARRAY(list_violations(&d)));
  error_set(err, ERR_CannotConvertIndexToUnique,
            "Cannot convert the index to unique. Please resolve conflicting documents before running collMod again.");
  return error_extra(err, op->arena, extra);
}

// Fails if an index that is to become unique has duplicates. Sets *checked to the collection's generation at the start
// of the check, or to 0 if no check was needed.
[[nodiscard]] static bool check_duplicates(struct ddl *d, const char *ns, const struct index_change *m,
                                           uint64_t *checked, struct error *err) {
  struct collection *c = store_collection(d->node->store, ns);
  *checked = 0;
  if (!m->unique.given || !c) return true;
  const struct index *i = find_index(d->op->arena, c, m, err);
  if (!i || !check_index(d, c, i, m, err)) return false;
  *checked = c->generation;
  return i->unique || find_duplicates(d->op, c, i, err);
}

// --- the change ---

static void note(bson_t *reply, const char *old_name, bool old, const char *new_name, bool new) {
  BSON_APPEND_BOOL(reply, old_name, old);
  BSON_APPEND_BOOL(reply, new_name, new);
}

// Returns the new specification of the index, or NULL if it does not change. Appends the old and new values to the
// reply.
static const bson_t *changed_spec(struct arena *a, const struct index *i, const struct index_change *m, bson_t *reply) {
  bson_t *made = arena_bson(a);
  int64_t expiry = doc_i64(i->spec, "expireAfterSeconds", -1);
  bool unique = i->unique || m->unique.given, hidden = m->hidden.given ? m->hidden.value : i->hidden,
       prepare = !unique && (m->prepare.given ? m->prepare.value : i->prepare_unique);
  bson_copy_to_excluding_noinit(i->spec, made, "unique", "prepareUnique", "hidden", "expireAfterSeconds", NULL);
  if (unique) BSON_APPEND_BOOL(made, "unique", true);
  if (prepare) BSON_APPEND_BOOL(made, "prepareUnique", true);
  if (hidden) BSON_APPEND_BOOL(made, "hidden", true);
  if (m->has_expiry) {
    if (expiry >= 0) BSON_APPEND_INT64(reply, "expireAfterSeconds_old", expiry);
    BSON_APPEND_INT64(reply, "expireAfterSeconds_new", m->expiry);
  }
  if (m->has_expiry || expiry >= 0)
    BSON_APPEND_INT32(made, "expireAfterSeconds", m->has_expiry ? m->expiry : (int32_t)expiry);
  if (hidden != i->hidden) note(reply, "hidden_old", i->hidden, "hidden_new", hidden);
  if (!unique && prepare != i->prepare_unique)
    note(reply, "prepareUnique_old", i->prepare_unique, "prepareUnique_new", prepare);
  if (unique != i->unique) BSON_APPEND_BOOL(reply, "unique_new", true);
  bool same = hidden == i->hidden && unique == i->unique && prepare == i->prepare_unique &&
              (!m->has_expiry || m->expiry == expiry);
  return same ? NULL : made;
}

static void append_as_long(bson_t *to, const bson_t *from, const char *field) {
  if (doc_has(from, field)) BSON_APPEND_INT64(to, field, doc_i64(from, field, 0));
}

// Appends the index's name and the requested options to `to`. Returns the values that these options had before.
static const bson_t *describe_index(struct arena *a, const struct index *i, const bson_t *asked, bson_t *to) {
  bson_t index, *before = arena_bson(a);
  BSON_APPEND_DOCUMENT_BEGIN(to, "index", &index);
  BSON_APPEND_UTF8(&index, "name", i->name);
  append_as_long(&index, asked, "expireAfterSeconds");
  bson_copy_to_excluding_noinit(asked, &index, "name", "keyPattern", "expireAfterSeconds", NULL);
  bson_append_document_end(to, &index);
  if (doc_has(asked, "expireAfterSeconds")) append_as_long(before, i->spec, "expireAfterSeconds");
  if (doc_has(asked, "hidden")) BSON_APPEND_BOOL(before, "hidden", i->hidden);
  if (doc_has(asked, "prepareUnique")) BSON_APPEND_BOOL(before, "prepareUnique", i->prepare_unique);
  return before;
}

// Logs the `modify` event for change streams, with the requested changes and the previous options.
static void announce(struct ddl *d, struct write *w, const struct collection *c, const struct index *i,
                     const bson_t *command) {
  static const char *const fields[] = {
      "validator", "validationLevel", "validationAction", "expireAfterSeconds", "changeStreamPreAndPostImages",
      "timeseries"};
  bson_t part, inner, *about = arena_bson(d->op->arena);
  BSON_APPEND_DOCUMENT_BEGIN(about, "operationDescription", &part);
  const bson_t *had = i && doc_doc(command, "index", &inner) ? describe_index(d->op->arena, i, &inner, &part) : NULL;
  for (size_t k = 0; k < sizeof fields / sizeof *fields; k++) doc_append_field(&part, NULL, command, fields[k]);
  append_as_long(&part, command, "cappedSize");
  append_as_long(&part, command, "cappedMax");
  bson_append_document_end(about, &part);
  BSON_APPEND_DOCUMENT_BEGIN(about, "stateBeforeChange", &part);
  BSON_APPEND_DOCUMENT_BEGIN(&part, "collectionOptions", &inner);
  doc_append_uuid(&inner, "uuid", c->uuid);
  bson_concat(&inner, c->options);
  bson_append_document_end(&part, &inner);
  if (had && !bson_empty(had)) BSON_APPEND_DOCUMENT(&part, "indexOptions", had);
  bson_append_document_end(about, &part);
  change_announce(write_changes(w), "modify", c->uuid, c->ns, about);
}

// Returns whether the option has its default value, or the same value in `other`.
static bool option_is_implied(bson_iter_t *option, const bson_t *other) {
  const char *name = bson_iter_key(option);
  bson_value_t v;
  if (doc_value(other, name, &v)) return value_compare(bson_iter_value(option), &v) == 0;
  const char *text = BSON_ITER_HOLDS_UTF8(option) ? bson_iter_utf8(option, NULL) : "";
  return (!strcmp(name, "validationLevel") && !strcmp(text, "strict")) ||
         (!strcmp(name, "validationAction") && !strcmp(text, "error"));
}

static bool options_are_implied(const bson_t *options, const bson_t *other) {
  for (bson_iter_t it = doc_iter(options); bson_iter_next(&it);)
    if (!option_is_implied(&it, other)) return false;
  return true;
}

// Sets *alters if the new options can affect a write. They cannot if they only state defaults or have another order.
[[nodiscard]] static bool add_options(struct ddl *d, struct write *w, const struct collection *c, const bson_t *command,
                                      bool *alters, struct error *err) {
  const bson_t *id_index = c->indexes[0]->spec;
  const bson_t *options = validation_options(d->op->arena, c->options, command, true);
  options = images_options(d->op->arena, capped_options(d->op->arena, options, command), command);
  if (!clustered_modify(d->op->arena, c, command, &options, &id_index, err) ||
      !time_series_modify(d->op->arena, command, &options, err))
    return false;
  if (!doc_equal_bytes(options, c->options)) change_options(write_changes(w), c->uuid, options);
  if (!doc_equal_bytes(id_index, c->indexes[0]->spec)) change_respec(write_changes(w), c->uuid, 0, id_index);
  *alters |= !options_are_implied(options, c->options) || !options_are_implied(c->options, options);
  return true;
}

[[nodiscard]] static bool add_index_change(struct ddl *d, struct write *w, const struct collection *c,
                                           const struct index_change *m, const bson_t *command, bson_t *reply,
                                           bool *alters, struct error *err) {
  const struct index *i = find_index(d->op->arena, c, m, err);
  if (!i || !check_index(d, c, i, m, err)) return false;
  const bson_t *spec = changed_spec(d->op->arena, i, m, reply);
  struct time_series series;
  if (index_is_internal(c, i))
    return error_set(err, ERR_IndexNotFound, "cannot find index %s for ns %s", i->name, c->ns);
  if (spec && collection_time_series(c, &series) && !time_series_check_index(&series, spec, err)) return false;
  if (spec) change_respec(write_changes(w), c->uuid, i->id, spec);
  *alters |= spec != NULL;
  announce(d, w, c, i, command);
  return true;
}

struct coll_mod {
  const char *ns;
  const bson_t *body;
  bool of_index;
  struct index_change index;
  uint64_t checked; // the result of check_duplicates()
  bool again;       // the collection has changed since that check
  bson_t *reply;
};

[[nodiscard]] static bool check_capped(const struct collection *c, const bson_t *command, struct error *err) {
  bool sized = doc_has(command, "cappedSize");
  if ((sized || doc_has(command, "cappedMax")) && !c->traits->capped)
    return error_set(err, ERR_InvalidOptions, "Collection must be capped.");
  int64_t size = doc_i64(command, "cappedSize", 1);
  return size >= 1 || error_set(err, ERR_BadValue, "BSON field 'cappedSize' value must be >= 1, actual value '%lld'",
                                (long long)size);
}

[[nodiscard]] static enum ddl_effect evaluate_coll_mod(struct ddl *d, struct write *w, void *ctx, struct error *err) {
  struct coll_mod *m = ctx;
  const struct collection *c = store_collection(d->node->store, m->ns);
  const bson_t *done;
  bool alters = false;
  bson_reinit(m->reply);
  m->again = false;
  if (ddl_was_done(d, &done)) {
    bson_concat(m->reply, done);
    return DDL_COMPATIBLE;
  }
  if (!c) error_set(err, ERR_NamespaceNotFound, "ns does not exist");
  if (!c || !ddl_check_no_build(d, c, err) || !check_capped(c, m->body, err) ||
      !time_series_check_coll_mod(c, m->body, err))
    return DDL_FAILS;
  m->again = m->checked && c->generation != m->checked;
  if (m->again) return DDL_COMPATIBLE;
  if (m->of_index && !add_index_change(d, w, c, &m->index, m->body, m->reply, &alters, err)) return DDL_FAILS;
  if (!m->of_index) announce(d, w, c, NULL, m->body);
  if (!add_options(d, w, c, m->body, &alters, err)) return DDL_FAILS;
  // In MongoDB, even a collMod that changes nothing conflicts with transactions.
  return alters || catalog_change_conflicts(d->command) ? DDL_EXCLUSIVE : DDL_COMPATIBLE;
}

[[nodiscard]] static bool change_all(struct ddl *d, struct coll_mod *m, struct error *err) {
  struct write *w = write_begin(d->op, d->node->repl);
  if (!ddl_evaluate(d, w, m->ns, evaluate_coll_mod, m, err)) return false;
  if (!write_is_empty(w)) return ddl_note_done(d, w, m->reply, err) && ddl_commit(d, w, err);
  write_abandon(w);
  return true;
}

// Rejects the options that only views support.
[[nodiscard]] static bool refuse_others(const bson_t *body, struct error *err) {
  static const struct {
    const char *option, *why;
    int32_t code;
  } others[] = {
      {"viewOn", "option only supported on a view: viewOn", ERR_InvalidOptions},
      {"pipeline", "option only supported on a view: pipeline", ERR_InvalidOptions},
  };
  for (size_t i = 0; i < sizeof others / sizeof *others; i++)
    if (doc_has(body, others[i].option)) return error_set(err, others[i].code, "%s", others[i].why);
  return true;
}

// --- views ---

[[nodiscard]] static bool check_view_options(const bson_t *body, struct error *err) {
  static const char *const others[] = {"index",      "validator", "validationLevel",    "validationAction",
                                       "cappedSize", "cappedMax", "expireAfterSeconds", "timeseries"};
  for (size_t i = 0; i < sizeof others / sizeof *others; i++)
    if (doc_has(body, others[i]))
      return error_set(err, ERR_InvalidOptions, "option not supported on a view: %s", others[i]);
  return !doc_has(body, "viewOn") || *doc_str(body, "viewOn", "") ||
         error_set(err, ERR_BadValue, "'viewOn' cannot be empty");
}

static const bson_t *new_definition(struct arena *a, const bson_t *options, const bson_t *body) {
  static const char *const fields[] = {"viewOn", "pipeline", "collation"};
  bson_t *out = arena_bson(a);
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    doc_append_field(out, NULL, i < 2 && doc_has(body, fields[i]) ? body : options, fields[i]);
  return out;
}

[[nodiscard]] static bool change_view(struct request *r, struct ddl *d, bson_t *reply, struct error *err) {
  struct store *s = d->node->store;
  struct write *w = write_begin(d->op, d->node->repl);
  if (!check_view_options(r->body, err) || !ddl_lock(d, w, r->ns, err)) return false;
  const struct collection *v = store_view(s, r->ns);
  const bson_t *options = v ? new_definition(d->op->arena, v->options, r->body) : NULL;
  bool ok =
      v ? view_check(d->op->arena, s, r->ns, options, err) : error_set(err, ERR_NamespaceNotFound, "ns does not exist");
  if (ok && !doc_equal_bytes(options, v->options)) {
    bson_t *about = doc_of_doc(d->op->arena, "operationDescription", options);
    change_options(write_changes(w), v->uuid, options);
    change_announce(write_changes(w), "modify", NULL, r->ns, about);
    ok = ddl_commit(d, w, err);
    if (ok) node_write_concern(r, d->index, reply);
    return ok;
  }
  write_abandon(w);
  return ok;
}

bool coll_mod_run(struct request *r, bson_t *reply, struct error *err) {
  struct ddl d;
  struct coll_mod m = {.ns = r->ns, .body = r->body, .reply = arena_bson(r->op->arena)};
  const bson_t *index;
  if (!request_needs_collection(r, err)) return false;
  if (store_view(request_node(r)->store, r->ns)) return ddl_begin(&d, r, r->ns, err) && change_view(r, &d, reply, err);
  if (!refuse_others(r->body, err) || !optional_doc(r->op->arena, r->body, "index", false, &index, err)) return false;
  if (!images_check("collMod", r->body, err)) return false;
  m.of_index = index != NULL;
  if (!validation_check(r->op->arena, r->ns, r->body, err))
    return doc_has(r->body, "validator") && error_prefix(err, "Parsing of collection validator failed");
  if (index && !parse_index(r->op->arena, index, &m.index, err)) return false;
  bool dry_run = doc_bool(r->body, "dryRun", false);
  if (dry_run && !m.index.unique.given)
    return error_set(err, ERR_InvalidOptions, "dry run mode requires an index modification with unique: true.");
  if (!ddl_begin(&d, r, r->ns, err)) return false;
  do {
    if (!check_duplicates(&d, r->ns, &m.index, &m.checked, err)) return false;
    if (dry_run) return true;
    if (!change_all(&d, &m, err)) return false;
  } while (m.again);
  bson_concat(reply, m.reply);
  if (d.index) node_write_concern(r, d.index, reply);
  return true;
}
