// The worker that deletes expired documents. See ttl.h.
#include "common/node/indexes/ttl.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/internal.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/repl/members/standalone.h"
#include "common/sharding/version.h"
#include "common/query/numbers/decimal.h"
#include "common/query/type_names.h"
#include "common/query/values.h"
#include "common/store/catalog/successor.h"
#include "common/store/reads/scan.h"

enum {
  LOOK_MS = 1000, // how often the monitor checks its parameters for changes
  BATCH = 100,    // the documents that one command deletes, which takes one log entry and a few milliseconds
};

struct ttl_monitor {
  struct node *node;
  int64_t sleep_secs;
  bool enabled;
  int64_t deleted, passes, sub_passes, skipped;
};

struct ttl_monitor *ttl_monitor_new(struct node *n) {
  struct ttl_monitor *m = object_new(sizeof *m);
  *m = (struct ttl_monitor){.node = n, .sleep_secs = 60, .enabled = true};
  parameters_add_int(&n->parameters, "ttlMonitorSleepSecs", &m->sleep_secs, 1, INT32_MAX, true);
  parameters_add_bool(&n->parameters, "ttlMonitorEnabled", &m->enabled, true);
  return m;
}

void ttl_monitor_free(struct ttl_monitor *m) {
  free(m);
}

void ttl_monitor_status(const struct ttl_monitor *m, bson_t *metrics) {
  BCON_APPEND(metrics, "ttl", "{", "deletedDocuments", BCON_INT64(m->deleted), "invalidTTLIndexSkips",
              BCON_INT64(m->skipped), "passes", BCON_INT64(m->passes), "subPasses", BCON_INT64(m->sub_passes), "}");
}

bool ttl_seconds(const bson_value_t *v, bool clamp, int32_t *out, struct error *err) {
  static const char option[] = "TTL index 'expireAfterSeconds'";
  if (!value_is_number(v))
    return error_set(err, ERR_InvalidOptions, "%s option must be numeric, but received a type of '%s'", option,
                     type_name(v->value_type));
  if (isnan(value_double(v))) return error_set(err, ERR_InvalidOptions, "%s option must not be NaN", option);
  int64_t seconds = value_i64(v);
  if (v->value_type == BSON_TYPE_DECIMAL128)
    seconds = (int64_t)decimal_to_double(decimal_round(v->value.v_decimal128, 0, DECIMAL_HALF_EVEN));
  if (seconds < 0) return error_set(err, ERR_InvalidOptions, "%s option cannot be less than 0", option);
  if (seconds > INT32_MAX && clamp) seconds = INT32_MAX;
  if (seconds > INT32_MAX)
    return error_set(err, ERR_InvalidOptions, "%s must be within the range of a 32-bit integer", option);
  *out = (int32_t)seconds;
  return true;
}

// --- one index ---

struct ttl_index {
  uint8_t uuid[16];
  uint32_t id;
};

struct pass {
  struct ttl_monitor *m;
  struct arena *arena;
  struct ttl_index *list;
  size_t n, cap;
};

// Returns the current version of the collection and sets *out. Returns NULL if the collection or its TTL index is gone.
static struct collection *find_index(const struct ttl_monitor *m, const struct ttl_index *t, const struct index **out) {
  struct collection *c = store_collection_by_uuid(m->node->store, t->uuid);
  *out = NULL;
  for (size_t i = 0; c && i < c->n_indexes; i++)
    if (c->indexes[i]->id == t->id && index_expiry_seconds(c, c->indexes[i]) >= 0) *out = c->indexes[i];
  return *out ? c : NULL;
}

static struct key date_key(struct arena *a, int64_t ms, bool descending) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  bson_value_t date = value_date(ms);
  key_append(&encoded, &date, descending);
  return key_copy(a, &encoded);
}

// Returns the key range of all dates up to `until`, without values of other types. Each date in an array has its own
// key, so the earliest one makes the document expire.
static struct key_range dates_until(struct arena *a, const struct index *i, int64_t until) {
  bson_iter_t field;
  bool descending = doc_first(i->key, &field) && iter_i64(&field) < 0;
  struct key first = date_key(a, INT64_MIN, descending), last = date_key(a, until, descending);
  return (struct key_range){.low = descending ? last : first, .high = key_prefix_end(a, descending ? first : last)};
}

// Adds the delete statement for one document. Its filter checks that the document is still expired. A condition on _id
// needs no such check, because an _id never changes.
static void add_delete(struct bson_array *deletes, const struct index *i, const bson_value_t *id, int64_t until) {
  bson_t condition;
  bson_iter_t field = doc_iter(i->key);
  bson_iter_next(&field);
  bson_t *statement = BSON_ARRAY_BEGIN_DOC(deletes);
  bson_t *q = DOC_BEGIN(statement, "q");
  BSON_APPEND_DOCUMENT_BEGIN(q, "_id", &condition);
  doc_append_value(&condition, "$eq", id);
  bson_append_document_end(q, &condition);
  if (i->id != 0) {
    BSON_APPEND_DOCUMENT_BEGIN(q, bson_iter_key(&field), &condition);
    BSON_APPEND_DATE_TIME(&condition, "$lte", until);
    bson_append_document_end(q, &condition);
  }
  if (i->partial_filter) BCON_APPEND(q, "$and", "[", BCON_DOCUMENT(i->partial_filter), "]");
  bson_append_document_end(statement, q);
  BSON_APPEND_INT32(statement, "limit", 1);
  bson_array_end_doc(deletes, statement);
}

struct expiry {
  struct ttl_monitor *m;
  struct collection *c;
  const struct index *index;
  struct scan *scan;
  int64_t until, deleted;
};

// Adds the delete statements for the scan's next documents, and then saves the scan.
static void next_deletes(struct expiry *e, struct bson_array *deletes, bool *more, struct error *err) {
  struct scan_row row;
  while (deletes->n < BATCH && (*more = scan_next(e->scan, &row, err))) {
    if (prepared_changes_document(e->m->node, e->c, row.rid)) continue; // a later pass examines it again
    const bson_t *doc = scan_document(e->scan, &row);
    bson_value_t id;
    if (doc && doc_value(doc, "_id", &id)) add_delete(deletes, e->index, &id, e->until);
  }
  scan_save(e->scan);
}

[[nodiscard]] static bool delete_batch(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct expiry *e = ctx;
  bson_t *cmd = arena_bson(op->arena), *reply = arena_bson(op->arena);
  struct bson_array deletes = {.bson = arena_bson(op->arena)};
  const struct collection *now = store_collection_by_uuid(e->m->node->store, e->c->uuid);
  if (!now || strcmp(now->ns, e->c->ns) != 0) { // it was dropped or renamed; the next pass finds it under its new name
    *more = false;
    return true;
  }
  next_deletes(e, &deletes, more, err);
  if (err->code) return false;
  if (!deletes.n) return true;
  BSON_APPEND_UTF8(cmd, "delete", e->c->name);
  BSON_APPEND_ARRAY(cmd, "deletes", deletes.bson);
  BSON_APPEND_BOOL(cmd, "ordered", false);
  BSON_APPEND_BOOL(cmd, EXPIRY_FIELD, true);
  // The ignored version applies whichever placement the shard knows at the time of the delete. A member outside a
  // sharded cluster rejects versions, so it gets none.
  struct chunk_version any = chunk_version_ignored();
  if (!e->c->internal && node_cluster_role(e->m->node, op->arena)) chunk_version_append(cmd, "shardVersion", &any);
  if (!dispatch_local(e->m->node->dispatcher, op, e->c->db, cmd, reply, err)) return false;
  e->deleted += doc_i64(reply, "n", 0);
  e->m->deleted += doc_i64(reply, "n", 0);
  return op_yield(op, err);
}

[[nodiscard]] static bool expire_index(struct operation *op, struct ttl_monitor *m, const struct ttl_index *t,
                                       struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const struct index *i;
  struct collection *c = find_index(m, t, &i);
  if (!c) return true;
  struct expiry e = {.m = m, .c = collection_hold(a, c), .index = i};
  e.until = clock_wall_ms() - index_expiry_seconds(c, i) * 1000;
  struct key_range range = dates_until(a, i, e.until);
  e.scan = scan_open(a, c, &(struct scan_spec){.index = i, .ranges = &range, .n_ranges = 1});
  bool ok = op_in_batches(op, delete_batch, &e, err);
  scan_close(e.scan);
  if (e.deleted)
    log_info("INDEX", "Expired documents deleted", "namespace:s index:s count:d", c->ns, i->name, e.deleted);
  return ok || error_prefix(err, "%s, index %s", c->ns, i->name);
}

// --- all indexes ---

static bool collect(void *ctx, struct collection *c) {
  struct pass *p = ctx;
  if (!strcmp(c->db, "local") || namespace_is_aside(c->ns)) return true;
  // includes the _id index, which can expire documents in a clustered collection.
  for (size_t i = 0; i < c->n_indexes; i++) {
    const struct index *x = c->indexes[i];
    if (!x->ready || index_expiry_seconds(c, x) < 0) continue;
    bson_iter_t field;
    if (!doc_first(x->key, &field) || BSON_ITER_HOLDS_UTF8(&field)) {
      p->m->skipped++; // a hashed index cannot find a range of dates
      continue;
    }
    p->list = arena_grow(p->arena, p->list, p->n, &p->cap, sizeof *p->list);
    memcpy(p->list[p->n].uuid, c->uuid, 16);
    p->list[p->n++].id = x->id;
  }
  return true;
}

static void run_pass(struct operation *op, struct ttl_monitor *m) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct pass p = {.m = m, .arena = a};
  store_each_collection(m->node->store, collect, &p);
  for (size_t i = 0; i < p.n && repl_in_office(m->node->repl) && op_check(op, NULL); i++) {
    struct error err = {0};
    if (expire_index(op, m, &p.list[i], &err) || error_is_interruption(err.code)) continue;
    log_warn("INDEX", "Failed to delete expired documents; retrying in the next pass", "error:e", &err);
  }
  m->sub_passes++;
  m->passes++;
}

static void run(struct operation *op, void *arg) {
  struct ttl_monitor *m = arg;
  int64_t last = loop_now_ms(op->loop);
  while (op_sleep(op, LOOK_MS, NULL)) {
    if (loop_now_ms(op->loop) - last < m->sleep_secs * 1000) continue;
    last = loop_now_ms(op->loop);
    if (m->enabled && repl_in_office(m->node->repl)) run_pass(op, m);
    arena_reset(op->arena);
  }
}

bool ttl_run_expire(struct request *r, bson_t *reply, struct error *err) {
  struct ttl_monitor *m = ((struct node *)r->daemon)->own->ttl;
  int64_t before = m->deleted;
  run_pass(r->op, m);
  if (!op_check(r->op, err)) return false;
  if (!repl_in_office(m->node->repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  return BSON_APPEND_INT64(reply, "deleted", m->deleted - before);
}

void ttl_monitor_start(struct ttl_monitor *m) {
  // As in MongoDB, a member that was started without --replSet for maintenance keeps its expired documents.
  if (m->node->own->standalone && strcmp(repl_set_name(m->node->repl), STANDALONE_SET) != 0) {
    log_warn("INDEX", "TTL indexes delete nothing, because this replica set member was started without --replSet",
             NULL);
    return;
  }
  node_background(m->node, "TTL monitor", run, m);
}
