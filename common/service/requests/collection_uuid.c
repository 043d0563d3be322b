// See collection_uuid.h.
#include "common/service/requests/collection_uuid.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/streams/spec.h"

enum { NOT_FOR_CHANGE_STREAMS = 4928900, NOT_WITHOUT_COLLECTION = 4928901 }; // error codes

bool collection_uuid_mismatch(struct arena *a, const char *ns, const uint8_t expected[16], const char *actual_ns,
                              struct error *err) {
  size_t db = strcspn(ns, ".");
  bson_t *extra = arena_bson(a);
  bson_append_utf8(extra, "db", -1, ns, (int)db);
  doc_append_uuid(extra, COLLECTION_UUID, expected);
  BSON_APPEND_UTF8(extra, "expectedCollection", ns[db] ? ns + db + 1 : "");
  if (actual_ns && ns[db] && !strncmp(ns, actual_ns, db + 1))
    BSON_APPEND_UTF8(extra, "actualCollection", actual_ns + db + 1);
  else
    BSON_APPEND_NULL(extra, "actualCollection");
  error_set(err, ERR_CollectionUUIDMismatch, "Collection UUID does not match that specified");
  return error_extra(err, a, extra);
}

bool collection_uuid_check_absent(struct arena *a, const bson_t *command, const char *ns, struct error *err) {
  uint8_t expected[16];
  return !doc_uuid(command, COLLECTION_UUID, expected) || collection_uuid_mismatch(a, ns, expected, NULL, err);
}

bool collection_uuid_check_aggregate(const bson_t *command, struct error *err) {
  uint8_t expected[16];
  bson_t stages;
  bson_value_t stream;
  if (!doc_uuid(command, COLLECTION_UUID, expected)) return true;
  if (doc_doc(command, "pipeline", &stages) && stream_stage_of(&stages, &stream))
    return error_set(err, NOT_FOR_CHANGE_STREAMS, "A change stream does not accept collectionUUID");
  return doc_str(command, "aggregate", NULL) ||
         error_set(err, NOT_WITHOUT_COLLECTION, "An aggregation without a collection does not accept collectionUUID");
}

void collection_uuid_copy(const bson_t *from, bson_t *to) {
  uint8_t uuid[16];
  if (doc_uuid(from, COLLECTION_UUID, uuid)) doc_append_uuid(to, COLLECTION_UUID, uuid);
}
