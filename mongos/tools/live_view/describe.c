#include "mongos/tools/live_view/describe.h"

#include "common/workload/shape.h"
#include "common/tools/tracker/requests.h"
#include "common/tools/live_view/json.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/transactions/transaction.h"

enum { MAX_SHAPE_TEXT_BYTES = 1024, MAX_FILTER_BYTES = 64 * 1024 };

struct description {
  struct buf *to;
  const struct routing *routing; // NULL if the collection is not sharded
};

static bool add_first_statement(void *ctx, const struct statement *s) {
  static const char *const reaches[REACHES] = {"noKey", "severalKeys", "oneKey"};
  const struct description *d = ctx;
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  bson_t shape;
  buf_printf(d->to, ",\"method\":\"%s\"", method_name(s->method));
  if (s->method == METHOD_INSERT || !s->filter || statement_target_filter(s)->len > MAX_FILTER_BYTES) return false;
  shape_append(&bytes, statement_target_filter(s),
               is_collated(s->options, d->routing ? d->routing->collection.default_collation : NULL));
  if (!bson_init_static(&shape, bytes.data, bytes.len)) return false;
  if (d->routing)
    buf_printf(d->to, ",\"reach\":\"%s\"", reaches[shape_reach(&shape, chunk_map_key(d->routing->chunks))]);
  if (bytes.len > MAX_SHAPE_TEXT_BYTES) return false;
  buf_printf(d->to, ",\"shape\":");
  json_doc(d->to, &shape);
  return false;
}

void describe_shape(struct buf *to, struct router *rt, const struct request *r) {
  const struct routing *routing = r->ns ? routing_cache_peek(rt->cache, r->ns) : NULL;
  if (routing && (!routing->tracked || routing->collection.unsplittable)) routing = NULL;
  if (routing) {
    buf_printf(to, ",\"key\":");
    json_doc(to, routing->collection.key);
  }
  (void)statements_each(r, add_first_statement, &(struct description){to, routing});
}

void describe_transaction(struct buf *to, const struct transaction *t) {
  buf_printf(to, ",\"coordinator\":");
  json_text(to, t->recovery_shard);
  buf_printf(to, ",\"participants\":[");
  for (size_t i = 0; i < t->n; i++) {
    buf_printf(to, "%s[", i ? "," : "");
    json_text(to, t->participants[i].shard);
    buf_printf(to, ",%s]", t->participants[i].wrote ? "true" : "false");
  }
  buf_printf(to, "]");
}
