// The field that links the parts of an entry group. See entry_group.h.
#include "common/store/entry_group.h"

#include "common/bson/doc.h"
#include "common/store/change_reader.h"

bool entry_part_read(const bson_t *entry, struct entry_part *out) {
  bson_t part;
  *out = (struct entry_part){0};
  if (!doc_doc(entry, "part", &part)) return false;
  (void)doc_timestamp(&part, "first", &out->first);
  (void)doc_timestamp(&part, "previous", &out->previous);
  out->left = (uint32_t)doc_i64(&part, "left", 0);
  out->before = (uint32_t)doc_i64(&part, "before", 0);
  return true;
}

void entry_part_append(const struct entry_part *part, const bson_t *records, bson_t *to) {
  bson_t *field = DOC_BEGIN(to, "part");
  doc_append_ts(field, "first", part->first);
  doc_append_ts(field, "previous", part->previous);
  doc_append_num(field, "left", part->left);
  doc_append_num(field, "before", part->before);
  BSON_APPEND_ARRAY(field, "c", records);
  bson_append_document_end(to, field);
}

void entry_part_each_record(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx) {
  bson_t part;
  if (doc_doc(entry, "part", &part)) changes_each(&part, fn, ctx);
}
