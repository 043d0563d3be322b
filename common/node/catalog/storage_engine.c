// See storage_engine.h.
#include "common/node/catalog/storage_engine.h"

#include <string.h>

#include "common/bson/doc.h"

[[nodiscard]] static bool check_settings(const bson_iter_t *engine, struct error *err) {
  for (bson_iter_t it = iter_children(engine); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "configString") != 0)
      return error_set(err, ERR_InvalidOptions, "'%s' is not a supported option.", bson_iter_key(&it));
    if (!BSON_ITER_HOLDS_UTF8(&it)) return error_set(err, ERR_TypeMismatch, "'configString' must be a string.");
  }
  return true;
}

bool storage_engine_check(const bson_t *holder, struct error *err) {
  for (bson_iter_t it = doc_children(holder, "storageEngine"); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!BSON_ITER_HOLDS_DOCUMENT(&it))
      return error_set(err, ERR_BadValue, "'storageEngine.%s' has to be an embedded document.", name);
    if (strcmp(name, "wiredTiger") != 0)
      return error_set(err, ERR_InvalidOptions, "%s is not a registered storage engine for this server", name);
    if (!check_settings(&it, err)) return false;
  }
  return true;
}

void storage_engine_append(const bson_t *holder, bson_t *to) {
  bson_t engines;
  if (doc_doc(holder, "storageEngine", &engines) && !bson_empty(&engines))
    BSON_APPEND_DOCUMENT(to, "storageEngine", &engines);
}
