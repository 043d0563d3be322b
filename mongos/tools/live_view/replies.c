#include "mongos/tools/live_view/replies.h"

#include "common/bson/doc_array.h"
#include "common/tools/live_view/json.h"

enum { MAX_ROWS = 5, MAX_ROW_BYTES = 1024 };

static void add_field_text(struct buf *to, struct arena *a, const bson_t *doc, const char *name) {
  bson_iter_t it;
  json_text(to, doc->len <= MAX_ROW_BYTES && doc_get(doc, name, &it) ? value_text(a, bson_iter_value(&it)) : "");
}

static size_t batch_size(const bson_t *reply) {
  size_t n = 0;
  bson_t row;
  for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &row);) n++;
  return n;
}

void reply_add_rows(struct buf *to, const bson_t *reply, const bson_t *sort) {
  bson_iter_t field;
  bson_t row;
  if (batch_size(reply) > MAX_ROWS || !bson_iter_init(&field, sort) || !bson_iter_next(&field)) return;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *separator = "";
  buf_printf(to, ",\"rows\":[");
  for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &row); separator = ",") {
    buf_printf(to, "%s[", separator);
    add_field_text(to, a, &row, "_id");
    buf_add_byte(to, ',');
    add_field_text(to, a, &row, bson_iter_key(&field));
    buf_add_byte(to, ']');
  }
  buf_add_byte(to, ']');
}

void reply_describe(struct buf *to, const struct request *r, const struct shard_call *call) {
  struct chunk_version wanted;
  bson_t doc;
  buf_printf(to, "{\"shard\":");
  json_text(to, call->target.shard);
  if (call->target.versioned)
    buf_printf(to, ",\"sent\":\"%u|%u\"", call->target.version.major, call->target.version.minor);
  if (call->ok) {
    buf_printf(to, ",\"documents\":%zu", batch_size(call->reply));
    if (doc_doc(r->body, "sort", &doc)) reply_add_rows(to, call->reply, &doc);
  } else if (call->err.extra && doc_doc(call->err.extra, "vWanted", &doc) && chunk_version_parse(&doc, &wanted, NULL)) {
    buf_printf(to, ",\"wanted\":\"%u|%u\"", wanted.major, wanted.minor);
  }
  buf_add_byte(to, '}');
}
