// See writer.h.
#include "common/bson/writer.h"

#include "common/bson/doc.h"

void writer_value(struct buf *b, const char *name, const bson_value_t *v) {
  bson_t one = BSON_INITIALIZER;
  doc_append_value(&one, name, v);
  writer_fields(b, &one);
  bson_destroy(&one);
}
