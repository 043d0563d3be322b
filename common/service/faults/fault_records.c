#include "common/service/faults/fault_records.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/record_ring.h"

static struct record_ring ring = {.rules = &(const struct ring_rules){.records = 64}};

void fault_record(bson_t *fields) {
  bson_t *record = BCON_NEW("fields", BCON_DOCUMENT(fields));
  record_ring_add(&ring, clock_mono_us(), 0, record);
  bson_destroy(record);
  bson_destroy(fields);
}

void fault_record_field(const char *field, void (*append)(bson_t *reply)) {
  bson_t *fields = bson_new();
  append(fields);
  if (!doc_has(fields, field)) BSON_APPEND_NULL(fields, field);
  fault_record(fields);
}

void fault_records_append(const bson_t *request, bson_t *reply) {
  if (!doc_has(request, "after")) return;
  bson_t *changes = DOC_BEGIN(reply, "changes");
  record_ring_reply(&ring, clock_mono_us(), request, changes);
  bson_append_document_end(reply, changes);
}
