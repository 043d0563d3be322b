#include "mongos/tools/live_view/watch_forecasts.h"

#include <string.h>

#include "common/tools/live_view/json.h"
#include "mongos/tools/chunks/forecasts.h"

// The pause after a forecast grows with the work that it took, so that the balancer's thread spends only a few percent
// of its time on a page. The elapsed time would be a poor measure, because it includes the wait for a shard that is down.
enum { REST_MS = 1000, REST_MS_PER_SHARD = 50, REST_MS_PER_COLLECTION = 20, CHUNKS_PER_REST_MS = 100 };

struct slot { // belongs to the same element of v->collections
  struct buf ns;
  int64_t due_ms;
  struct last_event last;
};

static int64_t rest_after(const bson_t *reply) {
  bson_t examined;
  if (!doc_doc(reply, "examined", &examined)) return 2 * REST_MS;
  return REST_MS + doc_i64(&examined, "shards", 0) * REST_MS_PER_SHARD +
         doc_i64(&examined, "collections", 0) * REST_MS_PER_COLLECTION +
         doc_i64(&examined, "chunks", 0) / CHUNKS_PER_REST_MS;
}

static void tell_forecast(struct operation *op, struct view *v, const char *chosen, struct slot *s) {
  const struct routing *r = chosen ? map_watch_truth(v, chosen) : NULL;
  if (!r || !r->tracked || r->collection.unsplittable) return;
  if (!strcmp(buf_str(&s->ns), chosen) && loop_now_ms(op->loop) < s->due_ms) return;
  buf_clear(&s->ns);
  buf_printf(&s->ns, "%s", chosen); // the choice can be freed during the request
  const char *ns = buf_str(&s->ns);
  struct forecasts f = forecasts_ask(op, v->rt, ns, ns);
  __attribute__((cleanup(buf_cleanup))) struct buf fields = {0};
  json_fields(&fields, forecasts_row(op->arena, &f, ns));
  view_tell_state(v, "forecast", &fields, &s->last);
  s->due_ms = loop_now_ms(op->loop) + rest_after(f.reply);
}

void watch_forecasts(struct operation *op, struct view *v) {
  struct slot slots[VIEW_CHOICES] = {};
  do {
    for (size_t i = 0; i < VIEW_CHOICES && view_has_page(v); i++)
      tell_forecast(op, v, v->collections[i].name, &slots[i]);
  } while (view_pause(op, v, VIEW_TICK_MS));
  for (size_t i = 0; i < VIEW_CHOICES; i++) {
    buf_free(&slots[i].ns);
    buf_free(&slots[i].last.fields);
  }
}
