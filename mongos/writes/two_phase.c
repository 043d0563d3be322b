// The steps of a two-phase write, which update, delete and findAndModify share. See two_phase.h.
#include "mongos/writes/two_phase.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/work.h"
#include "common/query/match/random_seed.h"
#include "common/query/sort.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/requests/rejection.h"
#include "common/workload/request_checks.h"
#include "mongos/reads/read_find.h"
#include "mongos/routing/body.h"

// --- preparation ---

const bson_t *two_phase_command(struct arena *a, const bson_t *command, const bson_t *filter) {
  bson_t given;
  const bson_t *let = doc_doc(command, "let", &given) ? &given : NULL, *seeded = random_seed_add(a, filter, let);
  if (seeded == let) return command;
  bson_t *copy = DOC_WITHOUT(a, command, "let");
  BSON_APPEND_DOCUMENT(copy, "let", seeded);
  return copy;
}

// --- find ---

// Returns whether the order depends on a text score or a distance, which only the shards can compute.
static bool needs_sort_key(struct operation *op, const bson_t *find) {
  struct find_window w;
  struct error ignored; // If the order is unknown, asking for the key is safe: a shard returns it or fails.
  return !find_window_parse(op, find, &w, &ignored) || w.by_score || w.by_distance;
}

static void append_key_projection(bson_t *body, const struct shard_key *k, bool with_sort_key) {
  bool has_id = false;
  bson_t *projection = DOC_BEGIN(body, "projection");
  for (size_t i = 0; i < k->n; i++) {
    bson_append_int32(projection, k->paths[i], -1, 1);
    has_id = has_id || strcmp(k->paths[i], "_id") == 0;
  }
  if (!has_id) bson_append_int32(projection, "_id", -1, 1);
  if (with_sort_key) BCON_APPEND(projection, "$sortKey", "{", "$meta", "sortKey", "}");
  bson_append_document_end(body, projection);
}

// The filter of an update also sees the statement's constants, and a constant hides a variable with the same name.
static void append_variables(struct arena *a, const struct filter_spec *f, bson_t *body) {
  bson_t given, constants = BSON_INITIALIZER, *let = arena_bson(a);
  bool has_constants = f->options != NULL && doc_doc(f->options, "c", &constants) &&
                       memmem(bson_get_data(f->filter), f->filter->len, "$expr", sizeof "$expr") != NULL;
  if (f->command != NULL && doc_doc(f->command, "let", &given)) {
    for (bson_iter_t it = doc_iter(&given); bson_iter_next(&it);)
      if (!has_constants || !doc_has(&constants, bson_iter_key(&it))) doc_append_iter(let, NULL, &it);
  }
  if (has_constants) {
    for (bson_iter_t it = doc_iter(&constants); bson_iter_next(&it);)
      BSON_APPEND_DOCUMENT(let, bson_iter_key(&it), doc_of_value(a, "$literal", bson_iter_value(&it)));
  }
  if (!bson_empty(let)) BSON_APPEND_DOCUMENT(body, "let", let);
}

const bson_t *two_phase_find_command(struct arena *a, const struct placement *p, const struct filter_spec *f,
                                     const bson_t *sort) {
  bson_t *body = arena_bson(a), part;
  bson_iter_t hint;
  bson_append_utf8(body, "find", -1, strchr(p->ns, '.') + 1, -1);
  bson_append_document(body, "filter", -1, f->filter);
  if (sort != NULL) bson_append_document(body, "sort", -1, sort);
  bool with_sort_key = needs_sort_key(f->op, body);
  // If the find sorts by fields, the shards return whole documents, and the router computes their sort keys.
  if (sort == NULL || with_sort_key) append_key_projection(body, placement_key(p), with_sort_key);
  bson_append_int32(body, "limit", -1, 1);
  bson_append_bool(body, "singleBatch", -1, true);
  if (f->options != NULL && doc_doc(f->options, "collation", &part)) bson_append_document(body, "collation", -1, &part);
  if (f->options != NULL && doc_get(f->options, "hint", &hint)) doc_append_iter(body, NULL, &hint);
  append_variables(a, f, body);
  if (f->command != NULL) collection_uuid_copy(f->command, body);
  return body;
}

static bool first_document(const bson_t *reply, bson_t *doc) {
  struct array_reader batch = array_at(reply, "cursor.firstBatch");
  return array_next_doc(&batch, doc);
}

// Returns {_id, shard key fields} of the document. A nested field has its dotted path as its name, as in a filter.
static const bson_t *key_of(struct arena *a, const struct shard_key *k, const bson_t *doc) {
  bson_t *key = arena_bson(a);
  bson_value_t v;
  if (doc_value(doc, "_id", &v)) doc_append_value(key, "_id", &v);
  for (size_t i = 0; i < k->n; i++) {
    if (strcmp(k->paths[i], "_id") == 0) continue;
    if (!path_get(doc, k->paths[i], &v)) v = value_null();
    doc_append_value(key, k->paths[i], &v);
  }
  return key;
}

bool two_phase_find(struct request *r, const struct placement *p, const struct filter_spec *f, const bson_t *sort,
                    struct found_document *out, struct error *err) {
  struct arena *a = r->op->arena;
  struct target *targets;
  size_t n;
  bool exact;
  *out = (struct found_document){0};
  struct sort *order = NULL;
  const struct collation *collation = NULL;
  bson_t *find = arena_bson(a), *distance = arena_bson(a);
  bson_concat(find, two_phase_find_command(a, p, f, sort));
  BSON_APPEND_INT64(find, FOR_WRITE_FIELD, r->autocommit_given ? 0 : operation_concern(r->op)->limit_ms);
  bson_append_int32(distance, "distance", -1, 1);
  bool with_sort_key = needs_sort_key(f->op, find);
  if ((sort != NULL || with_sort_key) && (order = sort_parse(a, sort != NULL ? sort : distance, err)) == NULL)
    return false;
  if (!collation_of(a, body_collated(a, p, NULL, f->options), &collation, err)) return false;
  if (order != NULL) sort_collate(order, collation);
  if (!placement_targets(a, p, f, &targets, &n, &exact, err)) return false;
  struct shard_call *calls = shard_calls_new(a, targets, n, find);
  for (size_t i = 0; i < n; i++) calls[i].db = p->db;
  shard_calls_run(r, r->op, calls, n, CALL_DDL);
  if (!shard_calls_ok(router_of(r), p, calls, n, err)) return false;
  struct buf best __attribute__((cleanup(buf_cleanup))) = {0}, key __attribute__((cleanup(buf_cleanup))) = {0};
  out->is_ordered = order != NULL;
  out->matching = arena_alloc(a, n * sizeof *out->matching);
  for (size_t i = 0; i < n; i++) {
    bson_t doc, values;
    if (!first_document(calls[i].reply, &doc)) continue;
    out->matching[out->n_matching++] = targets[i];
    buf_clear(&key);
    if (with_sort_key && doc_doc(&doc, "$sortKey", &values))
      sort_key_append_values(order, &values, &key);
    else if (order != NULL)
      sort_key_append(order, &doc, &key);
    struct key here = {.data = key.data, .len = key.len}, so_far = {.data = best.data, .len = best.len};
    if (out->found && (order == NULL || key_compare(here, so_far) >= 0)) continue;
    buf_set(&best, key.data, key.len);
    out->found = true;
    out->key = key_of(a, placement_key(p), &doc);
    out->target = targets[i];
    if (sort != NULL && !with_sort_key) out->whole = arena_bson_view(a, bson_get_data(&doc), doc.len);
  }
  return true;
}

// --- filters ---

static void append_equalities(bson_t *to, const bson_t *key) {
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    bson_t *eq = DOC_BEGIN(to, bson_iter_key(&it));
    doc_append_value(eq, "$eq", bson_iter_value(&it));
    bson_append_document_end(to, eq);
  }
}

const bson_t *two_phase_filter(struct arena *a, const bson_t *filter, const struct found_document *d) {
  bson_t *both = arena_bson(a), parts, key;
  bson_append_array_begin(both, "$and", -1, &parts);
  bson_append_document(&parts, "0", 1, filter);
  bson_append_document_begin(&parts, "1", 1, &key);
  append_equalities(&key, d->key);
  bson_append_document_end(&parts, &key);
  bson_append_array_end(both, &parts);
  return both;
}

const bson_t *two_phase_no_match(struct arena *a, const bson_t *filter) {
  bson_t *none = ARENA_BCON(a, "_id", "{", "$in", "[", "]", "}");
  // Without its $text, a statement that uses the text score would be rejected.
  if (memmem(bson_get_data(filter), filter->len, "$text", sizeof "$text"))
    BCON_APPEND(none, "$and", "[", BCON_DOCUMENT(filter), "]");
  return none;
}

// --- upsert ---

// Returns the filter {_id, key, $nor: [{}]}, which names the document to insert but matches nothing. An existing
// document with that _id must cause DuplicateKey instead of being replaced, because the client's filter did not match
// it.
static const bson_t *upsert_filter(struct arena *a, const struct shard_key *k, const bson_t *doc) {
  bson_t *filter = arena_bson(a), nor, empty = BSON_INITIALIZER;
  append_equalities(filter, key_of(a, k, doc));
  bson_append_array_begin(filter, "$nor", -1, &nor);
  bson_append_document(&nor, "0", 1, &empty);
  bson_append_array_end(filter, &nor);
  return filter;
}

[[nodiscard]] static const struct match *parse_filter(struct arena *a, const struct filter_spec *f,
                                                      struct match_options *o, struct error *err) {
  *o = (struct match_options){.budget = arena_zalloc(a, sizeof(struct budget))};
  // Yielding is safe, because the operation holds a reference to the routing table and the command owns the update.
  work_yields(f->op, o->budget, NULL, NULL);
  if (!body_let(a, f->command, &o->let, err)) return NULL;
  if (f->options != NULL && !collation_of(a, f->options, &o->collation, err)) return NULL;
  return match_parse(a, f->filter, o, err);
}

[[nodiscard]] static struct update *parse_update(struct arena *a, const struct filter_spec *f,
                                                 const bson_value_t *update, const bson_t *array_filters,
                                                 const struct match **match, struct error *err) {
  struct match_options o;
  *match = parse_filter(a, f, &o, err);
  if (*match == NULL) return NULL;
  bool is_array = update->value_type == BSON_TYPE_ARRAY;
  if (!is_array && update->value_type != BSON_TYPE_DOCUMENT)
    return error_null(err, ERR_FailedToParse, "Update argument must be either an object or an array");
  const bson_t *u = VALUE_DOC(update);
  const struct match_options *all = update_options(a, f->options, is_array, &o, err);
  return all != NULL ? update_parse(a, u, is_array, array_filters, all, err) : NULL;
}

bool two_phase_update_check(struct arena *a, const struct filter_spec *f, const bson_t *holder, const char *field,
                            struct error *err) {
  bson_value_t update;
  bson_t array_filters;
  const struct match *ignored;
  if (!doc_value(holder, field, &update)) return true;
  bool has = doc_doc(holder, "arrayFilters", &array_filters);
  return parse_update(a, f, &update, has ? &array_filters : NULL, &ignored, err) != NULL;
}

bool two_phase_check_filter(struct arena *a, const struct filter_spec *f, bool upsert, struct error *err) {
  struct match_options o;
  if (filter_has_operator(f->filter, "$where")) { // MongoDB finds the document with an aggregation
    rejections_note(f->op, REJECTION_WHERE);
    return error_set(err, ERR_BadValue, "$where is not allowed in this context. Add the shard key to the filter");
  }
  if (!upsert) return true;
  const struct match *m = parse_filter(a, f, &o, err);
  return m != NULL && update_check_upsert_filter(m, err);
}

bool two_phase_upsert(struct arena *a, const struct placement *p, const struct filter_spec *f,
                      const bson_value_t *update, const bson_t *array_filters, struct upsert_document *out,
                      struct error *err) {
  const struct match *m;
  struct update *parsed = parse_update(a, f, update, array_filters, &m, err);
  if (parsed == NULL || !update_upsert_document(parsed, a, m, clock_wall_ms(), &out->doc, err)) return false;
  const struct shard_key *k = placement_key(p);
  struct shard_point at;
  struct chunk chunk;
  if (!shard_key_check_updated(k->pattern, out->doc, err) || !path_shard_point(a, out->doc, k->pattern, &at, err))
    return false;
  chunk_map_find(p->routing->chunks, at, &chunk);
  out->target = target_shard(p, chunk.shard);
  out->filter = upsert_filter(a, k, out->doc);
  return true;
}

bool reply_is_retried(const bson_t *reply) {
  bson_t ids;
  return (doc_doc(reply, "retriedStmtIds", &ids) && !bson_empty(&ids)) || doc_has(reply, "retriedStmtId");
}
