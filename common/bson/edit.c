// See edit.h.
#include "common/bson/edit.h"

#include "common/bson/elements.h"

struct buf *arena_buf(struct arena *a, size_t bytes) {
  struct buf *b = arena_zalloc(a, sizeof *b);
  (void)buf_reserve(b, bytes);
  arena_on_free(a, buf_release, b);
  return b;
}

static void write_with(struct buf *out, struct elements e, const char *path, const bson_value_t *v) {
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  size_t part = (size_t)(strchrnul(path, '.') - path), start = writer_begin(out);
  bool found = elements_find(&e, path, part);
  writer_span(out, e.data, sizeof(uint32_t), found ? e.at : e.end);
  if (!path[part]) {
    writer_value(out, path, v);
  } else if (found || v->value_type != BSON_TYPE_EOD) {
    bool enters = found && e.data[e.at] == BSON_TYPE_DOCUMENT;
    buf_add_byte(out, BSON_TYPE_DOCUMENT);
    buf_add(out, path, part);
    buf_add_byte(out, 0);
    write_with(out, enters ? elements_in(e.data + e.value, e.next - e.value) : elements_in(empty, sizeof empty),
               path + part + 1, v);
  }
  if (found) writer_span(out, e.data, e.next, e.end);
  writer_end(out, start);
}

const bson_t *doc_with_path(struct arena *a, const bson_t *doc, const char *path, const bson_value_t *v) {
  enum { SMALL_FIELD_BYTES = 64 };
  bool nests = v->value_type == BSON_TYPE_DOCUMENT || v->value_type == BSON_TYPE_ARRAY;
  struct buf *out = arena_buf(a, (size_t)doc->len + SMALL_FIELD_BYTES + (nests ? v->value.v_doc.data_len : 0));
  write_with(out, elements_of(doc), path, v);
  return arena_bson_view(a, out->data, out->len);
}
