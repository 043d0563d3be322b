// See write_error.h.
#include "mongos/writes/write_error.h"

#include <string.h>

#include "common/bson/doc.h"
#include "mongos/routing/shard_call.h"

void write_error_parse(struct arena *a, const bson_t *entry, int64_t *index, struct error *err) {
  *index = doc_i64(entry, "index", -1);
  error_set(err, (int32_t)doc_i64(entry, "code", ERR_UnknownError), "%s", doc_str(entry, "errmsg", ""));
  bson_t extra = BSON_INITIALIZER;
  for (bson_iter_t it = doc_iter(entry); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "index") == 0 || strcmp(name, "code") == 0 || strcmp(name, "errmsg") == 0) continue;
    doc_append_iter(&extra, NULL, &it);
  }
  if (!bson_empty(&extra)) error_extra(err, a, &extra);
  bson_destroy(&extra);
  (void)moved_refuse(err);
}

bool write_error_first(struct arena *a, const bson_t *reply, struct error *err) {
  bson_t list;
  bson_iter_t it;
  int64_t index;
  if (!doc_doc(reply, "writeErrors", &list) || !doc_first(&list, &it)) return false;
  const bson_t *entry = ITER_DOC(&it);
  write_error_parse(a, entry, &index, err);
  return true;
}

bool moved_refuse(struct error *err) {
  if (err->code != ERR_WouldChangeOwningShard || upsert_elsewhere(err)) return false;
  error_set(
      err, ERR_InvalidOptions,
      "Document shard key value updates that cause the doc to move shards must be sent with write batch of size 1");
  return true;
}
