// See expected_uuid.h.
#include "common/node/catalog/expected_uuid.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/transactions/creations.h"

bool expected_uuid_check(struct arena *a, struct store *s, const bson_t *command, const char *field, const char *ns,
                         const uint8_t *actual, struct error *err) {
  uint8_t expected[16];
  if (!doc_uuid(command, field, expected) || (actual && !memcmp(actual, expected, sizeof expected))) return true;
  const struct collection *other = store_collection_by_uuid(s, expected);
  return collection_uuid_mismatch(a, ns, expected, other ? other->ns : NULL, err);
}

bool expected_uuid_check_request(const struct request *r, const char *ns, struct error *err) {
  if (!doc_has(r->body, COLLECTION_UUID)) return true;
  const struct collection *c = request_collection(r, ns);
  return expected_uuid_check(r->op->arena, request_node(r)->store, r->body, COLLECTION_UUID, ns, c ? c->uuid : NULL,
                             err);
}
