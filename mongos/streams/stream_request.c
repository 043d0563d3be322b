// Checking and explaining a change stream. See stream_request.h.
#include "mongos/streams/stream_request.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/sharding/catalog_client.h"
#include "mongos/reads/explain.h"

bool stream_request_parse(struct request *r, struct arena *a, const bson_t *stages, struct stream_spec *out,
                          struct error *err) {
  enum { NO_MIGRATION_EVENTS = 31123 };
  if (r->coll == NULL && doc_i64(r->body, "aggregate", 0) != 1)
    return error_set(err, ERR_BadValue,
                     "Invalid command format: the 'aggregate' field must specify a collection name or 1");
  if (strcmp(r->db, "local") == 0)
    return error_set(err, ERR_IllegalOperation, "Can't use 'local' database through mongos");
  if (r->coll != NULL && strncmp(r->coll, "system.", 7) == 0)
    return error_set(err, ERR_InvalidNamespace,
                     "$changeStream may not be opened on the internal %s collection through mongos", r->ns);
  if (!stream_spec_parse(r, a, stages, out, err)) return false;
  return !out->migrations ||
         error_set(err, NO_MIGRATION_EVENTS, "Change streams from mongos may not show migration events");
}

// The shards run only the first stage, which produces the events. The router runs all others.
static struct pipeline_split split_stages(struct arena *a, const bson_t *stages) {
  bson_t *shards = arena_bson(a), *sort = arena_bson(a);
  struct bson_array merger = {.bson = arena_bson(a)};
  bson_iter_t it;
  if (doc_first(stages, &it)) doc_append_iter(shards, "0", &it);
  while (bson_iter_next(&it)) bson_array_add_iter(&merger, &it);
  BSON_APPEND_INT32(sort, "_id._data", 1);
  return (struct pipeline_split){.shards = shards, .merger = merger.bson, .merge_sort = sort};
}

static bson_t *explain_for_shard(struct request *r, const struct stream_spec *spec, const char *shard) {
  struct arena *a = r->op->arena;
  bson_t *stage = arena_bson(a), *command = arena_bson(a), *body = arena_bson(a);
  const char *verbosity = doc_str(r->body, "verbosity", "allPlansExecution");
  stream_spec_for_shard(spec, a, shard, &spec->start, stage);
  if (spec->collection != NULL)
    BSON_APPEND_UTF8(command, "aggregate", spec->collection);
  else
    BSON_APPEND_INT32(command, "aggregate", 1);
  BCON_APPEND(command, "pipeline", "[", "{", "$changeStream", BCON_DOCUMENT(stage), "}", "]", "cursor", "{", "}");
  BCON_APPEND(body, "explain", BCON_DOCUMENT(command), "verbosity", BCON_UTF8(verbosity));
  return body;
}

bool stream_request_explain(struct request *r, const bson_t *command, const bson_t *stages, bson_t *reply,
                            struct error *err) {
  struct arena *a = r->op->arena;
  struct stream_spec spec;
  struct shard_type *shards;
  size_t n;
  bson_t let;
  if (!stream_request_parse(stream_explained(r, command), a, stages, &spec, err) ||
      aggregate_parse(r->op, a, stages, doc_doc(command, "let", &let) ? &let : NULL, command, err) == NULL ||
      !shard_registry_all(r->op, router_of(r)->shards, true, &shards, &n, err))
    return false;
  if (!spec.starts) spec.start = place_before(router_of(r)->clock.time + 1);
  struct shard_call *calls = arena_alloc(a, n * sizeof *calls);
  for (size_t i = 0; i < n; i++)
    calls[i] = (struct shard_call){.target.shard = shards[i].name, .body = explain_for_shard(r, &spec, shards[i].name)};
  shard_calls_run(r, r->op, calls, n, CALL_READ);
  for (size_t i = 0; i < n; i++) {
    if (calls[i].ok) continue;
    *err = calls[i].err;
    return false;
  }
  explain_append_pipeline(r, &(struct aggregate_plan){.split = split_stages(a, stages)}, calls, n, reply);
  explain_append_common(r, command, reply);
  return true;
}
