// Routes each statement of a write:
//
//   - An insert goes to the shard that owns the document's key.
//   - A multi-document update or delete goes to every shard that the filter targets.
//   - A single-document write goes to one shard if its filter has the full key or targets only that shard. An upsert
//     needs the full key, because its new document might belong elsewhere.
//   - A single-document write by _id goes to every shard that the filter targets, because at most one of them has the
//     document. A time series collection takes the next path instead.
//   - Any other single-document write runs alone. The router first finds one document, and then writes to its shard
//     (two_phase.h).
#include "mongos/writes/write_target.h"

#include <string.h>

#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/bson/sorted_fields.h"
#include "common/query/time_series.h"
#include "common/service/requests/rejection.h"
#include "mongos/routing/stale_log.h"
#include "mongos/writes/write_counts.h"

static bool same_name(const char *a, const char *b) {
  return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

// Targets one shard, and reuses the previous target if it is the same. That is the case for all statements on an
// unsharded collection, and for consecutive statements with the same owner.
static void single(struct write_targeter *t, const char *shard, struct batch_targeting *out) {
  if (t->one.shard == NULL || !same_name(t->one.shard, shard)) {
    t->one = t->p->kind == PLACE_CHUNKS ? target_shard(t->p, shard) : target_primary(t->p);
  }
  out->targets = &t->one;
  out->n = 1;
}

// Returns the document with the shard key that its shard will store. If the key is an embedded document within the meta
// field of a time series, the shard sorts its fields.
static const bson_t *as_stored(struct write_targeter *t, const bson_t *doc) {
  const struct shard_key *k = placement_key(t->p);
  const bson_t *series = t->p->routing->collection.time_series;
  if (series == NULL || !doc_bool(series, SORTS_META_FIELD, false) || time_series_is_restore(t->w->base)) return doc;
  for (size_t i = 0; i < k->n; i++) {
    bson_value_t v;
    if (path_get(doc, k->paths[i], &v) && v.value_type == BSON_TYPE_DOCUMENT)
      return doc_sort_within(t->scratch, doc, doc_str(series, "metaField", ""), NULL, NULL);
  }
  return doc;
}

[[nodiscard]] static bool target_insert(struct write_targeter *t, const struct write_statement *s,
                                        struct batch_targeting *out, struct error *err) {
  const struct shard_key *k = placement_key(t->p);
  struct shard_point at;
  struct chunk chunk;
  const bson_t *doc = DOC_VIEW(s->data, s->len);
  for (size_t i = 0; i < k->n; i++) {
    if (strcmp(k->paths[i], "_id") == 0 && !doc_has(doc, "_id")) {
      return error_set(err, ERR_InvalidIdField, "Shard key includes '_id', which the document to insert does not have");
    }
  }
  bson_value_t id;
  if (!t->p->routing->collection.unsplittable && strcmp(k->paths[0], "_id") == 0 && doc_value(doc, "_id", &id) &&
      id.value_type == BSON_TYPE_ARRAY)
    return error_set(err, ERR_ShardKeyNotFound, "Shard key cannot contain array values or array descendants.");
  if (!path_shard_point(t->scratch, as_stored(t, doc), k->pattern, &at, err)) return false;
  chunk_map_find(t->p->routing->chunks, at, &chunk);
  stale_log_note_chunk(t->op, &chunk);
  single(t, chunk.shard, out);
  return true;
}

// Rejects an invalid update on the router, so that the client gets one error instead of one from each shard.
[[nodiscard]] static bool check_update(struct arena *a, const struct write_query *q, struct error *err) {
  if (q->update.value_type != BSON_TYPE_DOCUMENT) return true;
  const bson_t *doc = VALUE_DOC(&q->update);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    if ((bson_iter_key(&it)[0] == '$') == !q->replacement) continue;
    return error_set(err, ERR_UnsupportedFormat,
                     "update document %s has mixed $operator and non-$operator style fields", doc_text(a, doc));
  }
  return !q->multi || !q->replacement ||
         error_set(err, ERR_InvalidOptions, "Replacement-style updates cannot be {multi:true}");
}

static bool is_operator_document(const bson_value_t *update) {
  if (update->value_type != BSON_TYPE_DOCUMENT) return true; // a pipeline
  const bson_t *doc = VALUE_DOC(update);
  return doc_first_key(doc)[0] == '$';
}

bool write_query_parse(enum write_kind kind, const struct write_statement *s, struct write_query *out,
                       struct error *err) {
  doc_view(&out->statement, s->data, s->len);
  const char *command = kind == WRITE_UPDATE ? "update.updates" : "delete.deletes";
  if (!doc_doc(&out->statement, "q", &out->filter)) {
    return error_set(err, ERR_IDLFailedToParse, "BSON field '%s.q' is missing but a required field", command);
  }
  if (kind == WRITE_DELETE) {
    if (!doc_has(&out->statement, "limit")) {
      return error_set(err, ERR_IDLFailedToParse, "BSON field '%s.limit' is missing but a required field", command);
    }
    int64_t limit = doc_i64(&out->statement, "limit", -1);
    if (limit != 0 && limit != 1) {
      return error_set(err, ERR_FailedToParse, "The limit field in delete objects must be 0 or 1. Got %" PRId64, limit);
    }
    out->multi = limit == 0;
    out->upsert = out->replacement = false;
    return true;
  }
  if (!doc_value(&out->statement, "u", &out->update)) {
    return error_set(err, ERR_IDLFailedToParse, "BSON field '%s.u' is missing but a required field", command);
  }
  out->multi = doc_bool(&out->statement, "multi", false);
  out->upsert = doc_bool(&out->statement, "upsert", false);
  out->replacement = !is_operator_document(&out->update);
  return true;
}

// Returns true if the filter has an equality on _id, so that no shard can have more than one matching document.
static bool names_one_id(const struct write_query *q) {
  bson_value_t id;
  bson_t collation;
  if (!doc_value(&q->filter, "_id", &id)) return false;
  // Under the statement's own collation, different _ids on different shards can match.
  if (value_may_collate(&id) && doc_doc(&q->statement, "collation", &collation) &&
      strcmp(doc_str(&collation, "locale", "simple"), "simple") != 0)
    return false;
  if (id.value_type == BSON_TYPE_REGEX || id.value_type == BSON_TYPE_ARRAY) return false;
  if (id.value_type != BSON_TYPE_DOCUMENT) return true;
  bson_iter_t it;
  const bson_t *doc = VALUE_DOC(&id);
  return bson_iter_init(&it, doc) && (!bson_iter_next(&it) || bson_iter_key(&it)[0] != '$');
}

[[nodiscard]] static bool target_query(struct write_targeter *t, const struct write_query *q,
                                       struct batch_targeting *out, struct error *err) {
  struct filter_spec f = {.filter = &q->filter, .options = &q->statement, .command = t->w->base, .op = t->op};
  bool exact;
  if (!placement_targets(t->scratch, t->p, &f, &out->targets, &out->n, &exact, err)) return false;
  if (q->multi) {
    if (!q->upsert || exact) return true;
    rejections_note(t->op, REJECTION_UPSERT_WITHOUT_KEY);
    return error_set(err, ERR_ShardKeyNotFound,
                     "Failed to target upsert by query :: could not extract exact shard key");
  }
  if (exact || (out->n == 1 && !q->upsert)) return true;
  if (!q->upsert && names_one_id(q) && t->p->routing->collection.time_series == NULL) {
    out->only_one = true;
    return true;
  }
  out->alone = true;
  return true;
}

[[nodiscard]] static bool target_statement(struct write_targeter *t, size_t op, struct batch_targeting *out,
                                           struct error *err) {
  const struct write_statement *s = &t->w->statements[op];
  arena_reset(t->scratch);
  if (s->len > DOC_MAX_BYTES + 16 * 1024) {
    return error_set(err, ERR_BSONObjectTooLarge, "object to %s too large. size in bytes: %u, max size: %d",
                     t->w->kind == WRITE_INSERT ? "insert" : "write with", s->len, DOC_MAX_BYTES);
  }
  if (!memory_admits(s->len, FORWARDED_COPIES, err)) return false;
  if (t->p->kind == PLACE_CONFIG) {
    t->one = target_config();
    out->targets = &t->one;
    out->n = 1;
    return true;
  }
  struct write_query q;
  if (t->w->kind != WRITE_INSERT && !write_query_parse(t->w->kind, s, &q, err)) return false;
  out->many = t->w->kind != WRITE_INSERT && q.multi;
  if (!placement_sharded(t->p)) {
    struct target *all;
    if (t->p->kind == PLACE_PRIMARY) {
      single(t, t->p->primary, out);
    } else {
      placement_all(t->scratch, t->p, &all);
      single(t, all->shard, out);
    }
    return true;
  }
  if (t->w->kind == WRITE_INSERT) return target_insert(t, s, out, err);
  return (t->w->kind == WRITE_DELETE || check_update(t->scratch, &q, err)) && target_query(t, &q, out, err);
}

static enum write_path path_of(const struct write_targeter *t, const struct batch_targeting *out) {
  if (out->many) return WRITE_MANY;
  if (!placement_sharded(t->p)) return WRITE_UNSHARDED;
  if (out->only_one) return t->retryable ? WRITE_BY_ID : WRITE_BY_ID_NON_RETRYABLE;
  return out->alone ? WRITE_NON_TARGETED : WRITE_TARGETED;
}

bool write_target(void *ctx, size_t op, struct batch_targeting *out, struct error *err) {
  struct write_targeter *t = ctx;
  if (!target_statement(t, op, out, err)) return false;
  // A statement is targeted again in each round that it has to wait for.
  if (t->w->kind == WRITE_INSERT || t->counted == NULL || op < *t->counted) return true;
  *t->counted = op + 1;
  write_count(t->w->kind == WRITE_UPDATE ? COUNTED_UPDATE : COUNTED_DELETE, path_of(t, out));
  return true;
}
