#include "common/service/faults/fault_records.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/record_ring.h"

#define NOTE_VARIABLE "SHARDLET_LAST_NOTE"

static struct record_ring ring = {.rules = &(const struct ring_rules){.records = 128}};
static bson_t *last_note; // {command, us}, or NULL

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

static void keep_note(const bson_t *note, int64_t at_us) {
  bson_t *record = BCON_NEW("command", BCON_DOCUMENT(note));
  record_ring_add(&ring, at_us, 0, record);
  BSON_APPEND_INT64(record, "us", at_us);
  bson_destroy(last_note);
  last_note = record;
}

void fault_record_note(const bson_t *note) {
  keep_note(note, clock_mono_us());
}

void fault_records_save(void) {
  char *json = last_note ? bson_as_relaxed_extended_json(last_note, nullptr) : nullptr;
  enum { MAX_VARIABLE_BYTES = 100000 }; // execv() fails if a variable has 128 KiB.
  if (json && strlen(json) < MAX_VARIABLE_BYTES) (void)setenv(NOTE_VARIABLE, json, 1);
  bson_free(json);
}

void fault_records_restore(void) {
  const char *json = getenv(NOTE_VARIABLE);
  bson_t *saved = json ? bson_new_from_json((const uint8_t *)json, -1, nullptr) : nullptr, note;
  if (saved && doc_doc(saved, "command", &note)) keep_note(&note, doc_i64(saved, "us", 0));
  bson_destroy(saved);
  (void)unsetenv(NOTE_VARIABLE);
}

void fault_records_append(const bson_t *request, bson_t *reply) {
  if (!doc_has(request, "after")) return;
  bson_t *changes = DOC_BEGIN(reply, "changes");
  record_ring_reply(&ring, clock_mono_us(), request, changes);
  bson_append_document_end(reply, changes);
}
