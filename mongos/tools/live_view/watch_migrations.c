// Reports the running migrations, as their donors describe them. The change log does not suffice, because it has no
// row for most steps, and none for the end of a migration whose donor has crashed.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "mongos/tools/live_view/internal.h"
#include "mongos/tools/live_view/key_json.h"

enum { ROUND_MS = 400, EACH_SHARD_MS = 25, SLOW_SECONDS = 2 };

struct donors {
  struct view *view;
  struct shard_type *shards;
  const bson_t **replies; // NULL for a shard that has not replied
};

static void ask_donor(struct operation *op, size_t i, void *ctx) {
  struct donors *d = ctx;
  bson_t *body = ARENA_BCON(op->arena, "currentOp", BCON_INT32(1), "desc", "MoveChunk");
  d->replies[i] = view_ask_primary(op, d->view, d->shards[i].name, "admin", body, VIEW_SILENT_MS);
}

// The donor may know only one of the bounds during the first two steps.
static void add_migration(struct buf *to, struct arena *a, const bson_t *row) {
  bson_t command, progress;
  if (!doc_doc(row, "command", &command) || !doc_doc(row, "progress", &progress)) return;
  const char *step = doc_str(row, "msg", ""); // "step 4 of 6"
  buf_printf(to, "%s{\"ns\":", to->data[to->len - 1] == '[' ? "" : ",");
  json_text(to, doc_str(row, "ns", ""));
  buf_printf(to, ",\"from\":");
  json_text(to, doc_str(&command, "fromShard", ""));
  buf_printf(to, ",\"to\":");
  json_text(to, doc_str(&command, "toShard", ""));
  json_bounds(to, a, &command);
  buf_printf(to, ",\"step\":%ld,\"bytes\":%lld,\"slow\":%s}", strtol(step + strcspn(step, " "), NULL, 10),
             (long long)doc_i64(&progress, "bytes", 0),
             doc_i64(row, "secs_running", 0) >= SLOW_SECONDS ? "true" : "false");
}

// Returns the number of shards that it has asked.
static size_t report(struct operation *op, struct view *v, struct last_event *last) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct donors d = {.view = v};
  struct error ignored;
  size_t n;
  view_deadline(op, VIEW_SILENT_MS);
  if (!v->pages || !shard_registry_all(op, v->rt->shards, false, &d.shards, &n, &ignored) || !n) return 0;
  d.replies = arena_alloc(op->arena, n * sizeof(const bson_t *));
  op_parallel(op, n, ask_donor, &d);
  buf_printf(&text, ",\"running\":[");
  for (size_t i = 0; i < n; i++) {
    if (!d.replies[i]) continue;
    struct array_reader rows = array_at(d.replies[i], "inprog");
    for (bson_t row; array_next_doc(&rows, &row);) add_migration(&text, op->arena, &row);
  }
  buf_add_byte(&text, ']');
  view_tell_state(v, "migrations", &text, last);
  return n;
}

void watch_migrations(struct operation *op, struct view *v) {
  struct last_event last = {0};
  size_t shards;
  do {
    shards = report(op, v, &last);
  } while (view_pause(op, v, ROUND_MS + (int64_t)shards * EACH_SHARD_MS));
  buf_free(&last.fields);
}
