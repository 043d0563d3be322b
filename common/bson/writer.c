// See writer.h.
#include "common/bson/writer.h"

#include "common/bson/doc.h"

// It is not inlined, because a bson_t needs an aligned stack frame.
__attribute__((noinline)) static void write_rare_value(struct buf *b, const char *name, const bson_value_t *v) {
  bson_t one = BSON_INITIALIZER;
  doc_append_value(&one, name, v);
  writer_fields(b, &one);
  bson_destroy(&one);
}

static void write_string(struct buf *b, const char *name, const char *text, size_t len) {
  uint8_t *at = writer_field(b, BSON_TYPE_UTF8, name, sizeof(uint32_t) + len + 1);
  writer_set_u32(at, len + 1);
  if (len) memcpy(at + sizeof(uint32_t), text, len);
  at[sizeof(uint32_t) + len] = 0;
}

void writer_value(struct buf *b, const char *name, const bson_value_t *v) {
  bson_type_t type = v->value_type;
  switch (type) {
  case BSON_TYPE_EOD: break;
  case BSON_TYPE_NULL: (void)writer_field(b, type, name, 0); break;
  case BSON_TYPE_BOOL: *writer_field(b, type, name, 1) = v->value.v_bool; break;
  case BSON_TYPE_INT32: writer_number(b, name, v->value.v_int32); break;
  case BSON_TYPE_INT64:
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DATE_TIME: writer_u64(b, type, name, (uint64_t)v->value.v_int64); break;
  case BSON_TYPE_UTF8: write_string(b, name, v->value.v_utf8.str, v->value.v_utf8.len); break;
  case BSON_TYPE_OID:
    memcpy(writer_field(b, type, name, sizeof(bson_oid_t)), &v->value.v_oid, sizeof(bson_oid_t));
    break;
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY:
    memcpy(writer_field(b, type, name, v->value.v_doc.data_len), v->value.v_doc.data, v->value.v_doc.data_len);
    break;
  default: write_rare_value(b, name, v);
  }
}
