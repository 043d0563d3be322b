// The find command.
#include "common/node/crud/crud.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/net/loop/work.h"
#include "common/node/catalog/virtual.h"
#include "common/node/crud/row_metadata.h"
#include "common/node/crud/write_batch.h"
#include "common/node/internal.h"
#include "common/node/plans/explain_plan.h"
#include "common/node/plans/reading.h"
#include "common/node/sessions/cursors.h"
#include "common/query/geo/near.h"
#include "common/query/metadata.h"
#include "common/query/projection.h"
#include "common/store/catalog/description.h"

struct find {
  struct reading reading;
  struct arena *scratch; // holds the data for one document; NULL without a projection
  const bson_t *projection_spec;
  struct projection *projection; // NULL: whole documents
  const char **sort_key_fields;  // a NULL-terminated list of the fields that receive the sort key; NULL = none
  bool record_id;                // add each document's record id
  bool return_key;               // return the index key instead of the document
  int64_t skipped, returned;
  bool done;
  bool rested;   // the scan has been saved since the last document
  bool tailable; // the cursor stays open at the end, because more documents may arrive
  bool awaits, single_batch;
};

struct reading *find_reading(struct find *f) {
  return &f->reading;
}

// Returns true if the projection only includes or excludes top-level fields.
static bool projection_is_simple(const bson_t *spec) {
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);) {
    bool flag = iter_is_number(&it) || BSON_ITER_HOLDS_BOOL(&it);
    if (!flag || strchr(bson_iter_key(&it), '.')) return false;
  }
  return true;
}

// Returns the paths of a projection that only includes fields, and NULL for any other projection.
static const bson_t *listed_paths(struct arena *a, const struct find *f) {
  bson_t *paths = arena_bson(a);
  if (!doc_has(f->projection_spec, "_id")) BSON_APPEND_INT32(paths, "_id", 1);
  for (bson_iter_t it = doc_iter(f->projection_spec); bson_iter_next(&it);) {
    if (bson_count_keys(paths) > KEY_MAX_FIELDS) return NULL;
    if (value_truthy(bson_iter_value(&it))) BSON_APPEND_INT32(paths, bson_iter_key(&it), 1);
  }
  return projection_covered_by(f->projection, paths) ? paths : NULL;
}

void find_shape(const struct find *f, struct tree_shape *shape) {
  shape->skip = f->reading.query.skip;
  shape->limit = f->reading.query.limit;
  shape->projection = f->projection_spec;
  if (!f->projection) return;
  shape->projection_simple = projection_is_simple(f->projection_spec);
}

static void read_flags(const bson_t *command, struct find *f) {
  enum { TAILABLE, AWAITS, SINGLE_BATCH, RETURN_KEY, RECORD_ID, FLAGS };
  static const char *const names[FLAGS] = {"tailable", "awaitData", "singleBatch", "returnKey", "showRecordId"};
  bson_value_t given[FLAGS];
  elements_pick(command, names, FLAGS, given);
  f->tailable = value_truthy(&given[TAILABLE]);
  f->awaits = value_truthy(&given[AWAITS]);
  f->single_batch = value_truthy(&given[SINGLE_BATCH]);
  f->return_key = value_truthy(&given[RETURN_KEY]);
  f->record_id = value_truthy(&given[RECORD_ID]) && !f->return_key;
}

[[nodiscard]] static bool check_options(const bson_t *command, const char *ns, const struct find *f,
                                        struct error *err) {
  if (!f->tailable && f->awaits)
    return error_set(err, ERR_FailedToParse, "Cannot set 'awaitData' without also setting 'tailable'");
  bson_t sort;
  if (f->tailable && f->single_batch)
    return error_set(err, ERR_BadValue, "cannot use tailable option with the 'singleBatch' option");
  return !f->tailable || virtual_is(ns) || !doc_doc(command, "sort", &sort) || bson_empty(&sort) ||
         doc_i64(&sort, "$natural", 0) > 0 ||
         error_set(err, ERR_BadValue, "cannot use tailable option with a sort other than {$natural: 1}");
}

static bool is_sort_key(const bson_iter_t *at) {
  bson_iter_t it = *at, meta;
  return BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &meta) && bson_iter_next(&meta) &&
         !strcmp(bson_iter_key(&meta), "$meta") && BSON_ITER_HOLDS_UTF8(&meta) &&
         !strcmp(bson_iter_utf8(&meta, NULL), "sortKey");
}

// Takes {<field>: {$meta: "sortKey"}} out of a projection: the find command itself adds such fields.
static const bson_t *take_sort_keys(struct arena *a, const bson_t *spec, const char ***fields) {
  bson_t *rest = arena_bson(a);
  const char **names = arena_alloc(a, (bson_count_keys(spec) + 1) * sizeof *names);
  size_t n = 0;
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);) {
    if (is_sort_key(&it))
      names[n++] = arena_strdup(a, bson_iter_key(&it));
    else
      doc_append_iter(rest, NULL, &it);
  }
  names[n] = NULL;
  *fields = n ? names : NULL;
  return rest;
}

[[nodiscard]] static bool check_sort_keys(const struct find *f, struct error *err) {
  for (const char **name = f->sort_key_fields; name && *name; name++) {
    // A router asks for the distance, by which it merges.
    if (match_near(f->reading.query.match) && !strcmp(*name, "$sortKey")) continue;
    if (!f->reading.query.sort) {
      return error_set(err, ERR_BadValue, "cannot use sortKey $meta projection without a sort");
    }
    if (strchr(*name, '.')) {
      return error_set(err, ERR_CommandNotSupported,
                       "the sort key in a field below another one, '%s', is not supported", *name);
    }
  }
  return true;
}

[[nodiscard]] static bool parse_projection(struct operation *op, struct arena *a, const bson_t *command, struct find *f,
                                           struct error *err) {
  const struct query *q = &f->reading.query;
  const bson_t *spec;
  if (!optional_doc(a, command, "projection", false, &spec, err)) return false;
  if (!spec) return true;
  f->scratch = arena_child(a);
  spec = take_sort_keys(a, spec, &f->sort_key_fields);
  if (!check_sort_keys(f, err)) return false;
  if (bson_empty(spec)) return true;
  f->projection_spec = spec;
  q->options.metadata->given[META_SORT_KEY] = q->sort != NULL;
  q->options.metadata->given[META_INDEX_KEY] = true;
  work_yields(op, q->options.budget, NULL, NULL); // parsing may yield, because no scan is open yet
  f->projection = projection_parse(a, spec, true, q->match, &q->options, err);
  work_rests(q->options.budget);
  if (f->projection && !f->return_key) f->reading.query.needs = listed_paths(a, f);
  return f->projection != NULL;
}

// Makes a tailable cursor read in natural order, in which the collection grows, regardless of its indexes.
static bool follow_order(struct find *f, const char *ns) {
  struct query *q = &f->reading.query;
  if (!f->tailable || virtual_is(ns)) return true;
  q->hint_name = NULL;
  q->hint_key = NULL;
  q->natural = 1;
  return true;
}

// Makes the cursor tailable. As in MongoDB, the cursor is closed at once if the collection is empty.
[[nodiscard]] static bool open_tail(struct find *f, struct error *err) {
  const struct collection *c = f->reading.collection;
  struct collection_stats stats = {0};
  if (f->reading.virtual) return virtual_tail(f->reading.virtual, err);
  if (c && !collection_allows(c, FEATURE_TAILABLE_CURSORS, err)) return false;
  if (c && !f->reading.plan.empty) usage_count_index(f->reading.node, c->uuid, USAGE_TAILS);
  if (c) collection_stats(c, &stats);
  f->tailable = stats.count > 0;
  return true;
}

bool find_open(struct request *r, struct arena *a, const bson_t *command, const char *ns, struct find **out,
               struct error *err) {
  struct find *f = *out = arena_zalloc(a, sizeof *f);
  command = query_inherit(a, r, ns, command);
  read_flags(command, f);
  if (!check_options(command, ns, f, err) || !query_parse(r->op, a, command, "filter", &f->reading.query, err) ||
      !query_parse_ends(a, command, &f->reading.query, err) || !follow_order(f, ns) ||
      !parse_projection(r->op, a, command, f, err) || !reading_open(r, a, ns, &f->reading, err)) {
    return false;
  }
  if (f->tailable && !open_tail(f, err)) return false;
  if (!f->reading.executor) f->record_id = false;
  if (f->record_id) executor_name_rows(f->reading.executor);
  if (!f->scratch && (f->return_key || f->record_id)) f->scratch = arena_child(a);
  const struct query *q = &f->reading.query;
  if (f->reading.executor && q->limit && q->limit < INT64_MAX - q->skip) {
    executor_limit(f->reading.executor, q->skip + q->limit);
  }
  return true;
}

// Adds the sort key to the document. It replaces a field with the requested name, or else it is appended.
static const bson_t *with_sort_keys(const struct find *f, const bson_t *original, const bson_t *shaped) {
  bson_t *key = arena_bson(f->scratch), *out = arena_bson(f->scratch);
  double distance;
  if (f->reading.query.sort)
    sort_key_values(f->reading.query.sort, original, key);
  else if (near_distance(match_near(f->reading.query.match), f->scratch, original, &distance, NULL))
    BSON_APPEND_DOUBLE(key, "0", distance);
  for (bson_iter_t it = doc_iter(shaped); bson_iter_next(&it);) {
    if (string_in_list(bson_iter_key(&it), f->sort_key_fields))
      BSON_APPEND_ARRAY(out, bson_iter_key(&it), key);
    else
      doc_append_iter(out, NULL, &it);
  }
  for (const char **name = f->sort_key_fields; *name; name++) {
    if (!doc_has(out, *name)) BSON_APPEND_ARRAY(out, *name, key);
  }
  return out;
}

static void find_save(void *ctx) {
  struct find *f = ctx;
  f->rested = true;
  reading_save(&f->reading);
}

// Applies the projection. An expression may yield, so it gets a copy of the document, because the original may belong
// to an active scan.
[[nodiscard]] static bool project(struct operation *op, struct find *f, const bson_t **original, const bson_t **doc,
                                  struct error *err) {
  const struct query *q = &f->reading.query;
  struct budget *b = q->options.budget;
  bson_t *out = arena_bson(f->scratch);
  if (projection_evaluates(f->projection)) {
    *original = doc_copy(f->scratch, *original);
    work_yields(op, b, find_save, f);
    row_describe(&f->reading, f->scratch, *original);
  }
  bool ok = projection_apply(f->projection, f->scratch, *original, out, err);
  work_rests(b);
  *doc = out;
  return ok;
}

[[nodiscard]] static bool shape(struct operation *op, struct find *f, const bson_t **doc, struct error *err) {
  if (!f->projection && !f->sort_key_fields && !f->return_key) return true;
  arena_reset(f->scratch);
  const bson_t *original = *doc;
  bson_iter_t record;
  bool named = f->record_id && doc_get(original, EXECUTOR_ROW, &record);
  if (f->return_key || !f->projection || !projection_evaluates(f->projection)) // otherwise project() does it
    row_describe(&f->reading, f->scratch, original);
  if (f->return_key)
    *doc = row_index_key(&f->reading, f->scratch, original);
  else if (f->projection && !project(op, f, &original, doc, err))
    return false;
  if (f->sort_key_fields) *doc = with_sort_keys(f, original, *doc);
  if (named && !doc_has(*doc, EXECUTOR_ROW)) {
    bson_t *out = doc_clone(f->scratch, *doc);
    doc_append_iter(out, NULL, &record);
    *doc = out;
  }
  return true;
}

bool find_next(struct operation *op, void *ctx, const bson_t **doc, struct error *err) {
  struct find *f = ctx;
  const struct query *q = &f->reading.query;
  *doc = NULL;
  if (f->done || (q->limit && f->returned >= q->limit)) return true;
  if (f->tailable && f->rested && f->reading.executor && !executor_tail(f->reading.executor, err)) return false;
  f->rested = false;
  for (;;) {
    if (!reading_next(op, &f->reading, doc, err)) return false;
    if (!*doc) {
      f->done = !f->tailable;
      return true;
    }
    if (f->skipped >= q->skip) break;
    f->skipped++;
  }
  f->returned++;
  return shape(op, f, doc, err);
}

static bool find_at_end(const void *ctx) {
  const struct find *f = ctx;
  if (f->done || (f->reading.query.limit && f->returned >= f->reading.query.limit)) return true;
  return !f->tailable && reading_at_end(&f->reading);
}

// Returns the prefix of error messages. It avoids printf(), which would be a measurable part of a point read.
static const char *work_of(struct arena *a, const char *ns) {
  static const char start[] = "Executor error during find command: ";
  size_t len = strlen(ns);
  char *text = arena_alloc(a, sizeof start + len);
  memcpy(mempcpy(text, start, sizeof start - 1), ns, len + 1);
  return text;
}

bool find_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  if (!request_needs_collection(r, err)) return false;
  n->own->ops.query++;
  int64_t from = clock_mono_us(), batch_size = CURSOR_FIRST_BATCH;
  if (!optional_count(r->body, "batchSize", &batch_size, err)) return false;
  struct cursor *c = cursor_new(r, r->ns);
  struct find *f;
  if (!find_open(r, c->arena, c->command, r->ns, &f, err)) return false;
  c->next = find_next;
  c->at_end = find_at_end;
  c->save = find_save;
  c->ctx = f;
  c->tailable = f->tailable;
  c->awaits = f->awaits;
  c->work = work_of(c->arena, r->ns);
  uint8_t uuid[16];
  c->at_cluster_time = node_snapshot_time(r, f->reading.access);
  bool there = f->reading.collection != NULL;
  if (there) memcpy(uuid, f->reading.collection->uuid, sizeof uuid);
  if (!cursor_reply(r, c, batch_size, f->single_batch, reply, err)) return false;
  if (there) usage_count(n, uuid, USAGE_READ, clock_mono_us() - from);
  return true;
}
