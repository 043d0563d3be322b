// Reading the statements of update and delete commands.
#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/crud/update_step.h"
#include "common/node/internal.h"
#include "common/service/requests/oplog_operation.h"
#include "common/node/crud/delete_step.h"

bool update_modification_parse(struct request *r, struct arena *a, const bson_t *spec, const char *field,
                               struct update_statement *s, struct error *err) {
  bson_iter_t it;
  bool there = doc_get(spec, field, &it), pipeline = there && BSON_ITER_HOLDS_ARRAY(&it);
  if (!pipeline && !(there && BSON_ITER_HOLDS_DOCUMENT(&it))) {
    return error_set(err, ERR_FailedToParse, "Update argument must be either an object or an array");
  }
  const bson_t *filters, *u = iter_child(a, &it);
  if (!optional_doc(a, spec, "arrayFilters", true, &filters, err)) return false;
  // Only a replacement document can have a timestamp as a top-level field.
  if (!pipeline) u = document_with_times(r, a, u);
  const struct match_options *o = update_options(a, spec, pipeline, &s->query.options, err);
  // A large update may yield, like its filter.
  if (spec->len > QUERY_LARGE) work_yields(r->op, s->query.options.budget, NULL, NULL);
  s->update = o ? update_parse(a, u, pipeline, filters, o, err) : NULL;
  work_rests(s->query.options.budget);
  s->change = pipeline ? NULL : u;
  return s->update != NULL;
}

[[nodiscard]] static bool parse_update(struct request *r, struct arena *a, const bson_t *spec,
                                       struct update_statement *s, struct error *err) {
  if (!update_modification_parse(r, a, spec, "u", s, err)) return false;
  if (s->multi && update_is_replacement(s->update)) {
    return error_set(err, ERR_FailedToParse, "multi update is not supported for replacement-style update");
  }
  return true;
}

bool update_statement_parse(struct request *r, struct arena *a, const bson_t *spec, struct update_statement *s,
                            struct error *err) {
  *s = (struct update_statement){.arena = a, .now_ms = clock_wall_ms()};
  s->multi = doc_bool(spec, "multi", false);
  s->upsert = doc_bool(spec, "upsert", false);
  const bson_t *sort;
  spec = query_inherit(a, r, r->ns, spec);
  if (!query_parse_statement(r->op, a, spec, r->body, &s->query, err) || !parse_update(r, a, spec, s, err) ||
      !optional_doc(a, spec, "sort", false, &sort, err)) {
    return false;
  }
  s->replays = !s->change && doc_has(r->body, REPLAY_FIELD);
  if (!update_supplied_document(a, spec, &s->supplied, err)) return false;
  if (s->upsert && !query_may_upsert(&s->query, err)) return false;
  if (sort && s->multi) return error_set(err, ERR_FailedToParse, "Cannot specify sort with multi=true");
  if (s->multi && r->has_txn_number && !r->transaction) {
    return error_set(err, ERR_InvalidOptions, "Cannot use retryable writes with multi=true");
  }
  if (s->multi) s->done = map_in_arena(a);
  if (s->multi && r->has_shard_version) s->only = key_ranges_parse(a, spec);
  return query_parse_sort(a, sort, &s->query, err);
}

bool delete_statement_parse(struct request *r, struct arena *a, const bson_t *spec, struct delete_statement *s,
                            struct error *err) {
  *s = (struct delete_statement){0};
  bson_iter_t it;
  if (!doc_get(spec, "limit", &it) || !iter_is_number(&it)) {
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'delete.deletes.limit' is missing but a required field");
  }
  int64_t limit = iter_i64(&it);
  if (limit != 0 && limit != 1) {
    return error_set(err, ERR_FailedToParse, "The limit field in delete objects must be 0 or 1. Got %lld",
                     (long long)limit);
  }
  s->multi = limit == 0;
  if (s->multi && r->has_txn_number && !r->transaction) {
    return error_set(err, ERR_InvalidOptions, "Cannot use retryable writes with limit=0");
  }
  if (s->multi) s->done = map_in_arena(a);
  if (s->multi && r->has_shard_version) s->only = key_ranges_parse(a, spec);
  spec = query_inherit(a, r, r->ns, spec);
  return query_parse_statement(r->op, a, spec, r->body, &s->query, err);
}
