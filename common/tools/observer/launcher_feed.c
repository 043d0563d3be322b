#include "common/tools/observer/launcher_feed.h"

#include "common/base/clock.h"
#include "common/tools/control/launcher_client.h"

enum { REPLY_MS = 4000 };

const bson_t *launcher_feed_ask(struct operation *op, const char *path, const bson_t *cursor) {
  bson_t *request = ARENA_BCON(op->arena, "do", "processes", "run", BCON_UTF8(doc_str(cursor, "run", "")), "after",
                               BCON_INT64(doc_i64(cursor, "after", 0)));
  char *json = bson_as_relaxed_extended_json(request, NULL);
  const bson_t *reply = json ? launcher_ask_at(op, path, json, REPLY_MS) : NULL;
  bson_free(json);
  return reply && doc_has(reply, "daemons") ? reply : NULL;
}

void launcher_feed_publish(struct launcher_feed *f, struct observer *o, const bson_t *reply, int64_t sent_us) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  bson_t *fields = arena_bson(a), rows;
  if (reply) observer_publish_records(o, "process", NULL, &f->cursor, reply, sent_us);
  BCON_APPEND(fields, "daemons", BCON_ARRAY(reply && doc_doc(reply, "daemons", &rows) ? &rows : arena_bson(a)));
  history_append_request(&f->cursor, fields);
  observer_publish_sample(o, "launcher", fields, observer_span_since(sent_us), &f->rows);
}

void launcher_feed_poll(struct operation *op, struct launcher_feed *f, struct observer *o, const char *path) {
  bson_t *cursor = arena_bson(op->arena);
  int64_t sent_us = clock_mono_us();
  history_append_request(&f->cursor, cursor);
  const bson_t *reply = launcher_feed_ask(op, path, cursor);
  bool was_paused = !reply && clock_mono_us() - sent_us > 1100L * REPLY_MS; // The launcher may have replied in time.
  if (!op->killed && !was_paused) launcher_feed_publish(f, o, reply, sent_us);
}
