#include "mongos/tools/chaos/duplicated_inserts.h"

#include "common/base/clock.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/query/update/update.h"
#include "common/tools/tracker/lost_replies.h"
#include "common/tools/tracker/observation.h"
#include "common/tools/tracker/occurrences.h"
#include "mongos/routing/routing_cache.h"

enum { MAX_UPSERT_BYTES = 64 * 1024 }; // larger statements are skipped, because their check would not yield

struct search {
  const struct request *r;
  struct map *found; // the set of the ids of the request's findings; NULL before the first
  struct victim victim;
};

// Returns the routing table of a collection whose shard key contains _id, or NULL.
static const struct routing *sharded_by_id(const struct request *r, const char *ns) {
  const struct routing *routing = routing_cache_peek(router_of(r)->cache, ns);
  bool is_sharded = routing && routing->tracked && !routing->collection.unsplittable;
  return is_sharded && doc_has(routing->collection.key, "_id") ? routing : NULL;
}

static bool have_same_id(const bson_t *left, const bson_t *right) {
  bson_value_t a, b;
  return doc_value(left, "_id", &a) && doc_value(right, "_id", &b) && value_equal(&a, &b);
}

// Returns whether the document that an upsert would insert gets a generated _id and does not match the filter. Returns
// false if that is uncertain or expensive to decide, as it is for a pipeline or a collation.
static bool upsert_misses_its_document(const struct statement *s, const struct routing *routing) {
  bson_value_t id;
  if (s->update.value_type != BSON_TYPE_DOCUMENT || filter_equality(s->filter, "_id", &id) ||
      s->filter->len + s->update.value.v_doc.data_len > MAX_UPSERT_BYTES ||
      is_collated(s->options, routing->collection.default_collation))
    return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct match_options options = {.no_expr = true};
  struct error ignored;
  const bson_t *first, *second;
  bool in_or;
  const bson_t *change = VALUE_DOC(&s->update);
  const struct match *filter = match_parse_without_where(a, s->filter, &options, &ignored);
  if (!filter || match_near(filter) || match_text(filter, &in_or)) return false;
  const struct update *update = update_parse(a, change, false, NULL, &options, &ignored);
  if (!update || !update_upsert_document(update, a, filter, clock_wall_ms(), &first, &ignored)) return false;
  if (match_doc(filter, first) || !match_ok(filter, &ignored)) return false;
  return update_upsert_document(update, a, filter, clock_wall_ms(), &second, &ignored) && !have_same_id(first, second);
}

static struct finding describe_insert(struct arena *a, const struct statement *s) {
  struct finding f = describe_statement(FINDING_DUPLICATED_INSERT, s, arena_bson(a));
  f.explanation = "The shard key contains _id, but the insert has none, so a retry gets a new _id and can store the "
                  "document twice.";
  f.remedy = "Generate _id in the client, as drivers do without forceServerObjectId.";
  return f;
}

static struct finding describe_upsert(struct arena *a, const struct statement *s) {
  struct buf shape __attribute__((cleanup(buf_cleanup))) = {0};
  shape_append(&shape, s->filter, false);
  const bson_t *kept = shape.len > MAX_SHAPE_BYTES ? overflow_shape(a) : arena_bson_copy(a, shape.data, shape.len);
  struct finding f = describe_statement(FINDING_DUPLICATED_INSERT, s, kept);
  f.explanation = "The upsert lacks the shard key's _id, and its new document does not match its filter, so MongoDB "
                  "can insert it again at a retry.";
  f.remedy = "Add _id to the filter, or use a transaction.";
  return f;
}

static bool check_statement(void *search, const struct statement *s) {
  struct search *x = search;
  struct arena *a = x->r->op->arena;
  bool inserts = s->method == METHOD_INSERT;
  (void)op_yield_if_due(x->r->op, NULL);
  if (inserts ? doc_has(s->filter, "_id") : !s->upsert) return true;
  const struct routing *routing = sharded_by_id(x->r, s->ns);
  if (!routing || (!inserts && !upsert_misses_its_document(s, routing))) return true;
  if (!x->found) {
    x->found = map_in_arena(a);
    x->victim = victim_of_request(x->r);
  }
  struct finding f = inserts ? describe_insert(a, s) : describe_upsert(a, s);
  uint64_t id = finding_id(&f);
  if (!map_put(x->found, &id, sizeof id, x)) victim_attach(process_tracker, &x->victim, finding_note(x->r, &f));
  return is_command(x->r, "bulkWrite") || !inserts; // further documents of an insert have the same finding
}

bool duplicated_inserts_record(const struct request *r, const bson_t *reply) {
  if (r->autocommit_given || retry_class_of(r) != RETRY_BY_DRIVER) return false;
  if (!is_command(r, "bulkWrite") && (!r->ns || !sharded_by_id(r, r->ns))) return false;
  if (is_retried_write(process_tracker->injector, r, reply)) return false;
  struct search x = {.r = r};
  (void)statements_each(r, check_statement, &x);
  return x.victim.spared;
}
