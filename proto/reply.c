// See reply.h.
#include "proto/reply.h"

#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

void reply_ok(bson_t *reply) {
  BSON_APPEND_DOUBLE(reply, "ok", 1.0);
}

// Appends the fields of `extra`, except those that `to` already has.
static void append_extra(bson_t *to, const bson_t *extra) {
  bson_iter_t it;
  if (!extra || !bson_iter_init(&it, extra)) return;
  while (bson_iter_next(&it)) {
    if (!doc_has(to, bson_iter_key(&it))) doc_append_iter(to, bson_iter_key(&it), &it);
  }
}

void reply_error(bson_t *reply, const struct error *err) {
  char name[24];
  bson_reinit(reply);
  BSON_APPEND_DOUBLE(reply, "ok", 0.0);
  BSON_APPEND_UTF8(reply, "errmsg", err->message);
  BSON_APPEND_INT32(reply, "code", err->code);
  BSON_APPEND_UTF8(reply, "codeName", error_code_name(err->code, name));
  append_extra(reply, err->extra);
}

bool reply_errmsg_only(bson_t *reply, const char *text) {
  BSON_APPEND_DOUBLE(reply, "ok", 0.0);
  BSON_APPEND_UTF8(reply, "errmsg", text);
  return true;
}

static bool is_gossip(const char *name) {
  return STRING_IS_ONE_OF(name, "ok", "errmsg", "code", "codeName", "$clusterTime", "operationTime", "$configTime",
                          "$topologyTime");
}

// Returns the fields of an error reply other than its code, its message and the gossip, or NULL if there are none.
static const bson_t *extra_fields(const bson_t *reply, struct arena *a) {
  bson_t *extra = NULL;
  bson_iter_t it;
  if (!bson_iter_init(&it, reply)) return NULL;
  while (bson_iter_next(&it)) {
    if (is_gossip(bson_iter_key(&it))) continue;
    if (!extra) extra = arena_bson(a);
    doc_append_iter(extra, bson_iter_key(&it), &it);
  }
  return extra;
}

bool reply_check(const bson_t *reply, struct arena *a, struct error *err) {
  if (doc_bool(reply, "ok", false)) return true;
  // Older commands reply without a code, and such an error is passed on as UnknownError.
  int32_t code = (int32_t)doc_i64(reply, "code", ERR_UnknownError);
  (void)error_set(err, code ? code : ERR_UnknownError, "%s",
                  doc_str(reply, "errmsg", "the reply has neither ok: 1 nor an errmsg"));
  if (err) err->extra = extra_fields(reply, a);
  return false;
}

static int32_t first_bulk_error(const bson_t *reply) {
  bson_t cursor, result;
  if (!doc_doc(reply, "cursor", &cursor)) return ERR_OperationFailed;
  for (struct array_reader results = array_at(&cursor, "firstBatch"); array_next_doc(&results, &result);)
    if (doc_has(&result, "code")) return (int32_t)doc_i64(&result, "code", 0);
  return ERR_OperationFailed;
}

// The names of all fields that report write errors contain "Error". Every reply is checked, and this search of a short
// reply is several times as fast as an iteration over its fields or as memmem().
static bool may_report_error(const bson_t *reply) {
  enum { SHORT_REPLY_BYTES = 1024 };
  if (reply->len > SHORT_REPLY_BYTES) return true;
  const char *at = (const char *)bson_get_data(reply), *end = at + reply->len;
  for (; (at = memchr(at, 'E', (size_t)(end - at))); at++)
    if (!strncmp(at, "Error", strlen("Error"))) return true; // strncmp() stops at the document's final zero byte
  return false;
}

int32_t reply_write_error(const bson_t *reply) {
  if (!may_report_error(reply)) return 0;
  int32_t concern_code = 0;
  bson_iter_t inner, code;
  for (bson_iter_t it = doc_iter(reply); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (*name == 'n' && !strcmp(name, "nErrors") && iter_i64(&it) > 0) return first_bulk_error(reply);
    if (*name != 'w' || !bson_iter_recurse(&it, &inner)) continue;
    if (!strcmp(name, "writeErrors") && bson_iter_find_descendant(&inner, "0.code", &code))
      return (int32_t)iter_i64(&code);
    if (!strcmp(name, "writeConcernError") && bson_iter_find(&inner, "code")) concern_code = (int32_t)iter_i64(&inner);
  }
  return concern_code;
}

int32_t reply_first_error(const bson_t *reply) {
  if (doc_bool(reply, "ok", false)) return reply_write_error(reply);
  int32_t code = (int32_t)doc_i64(reply, "code", 0);
  return code ? code : ERR_UnknownError;
}

void reply_append_write_error(bson_t *array, uint32_t at, int32_t index, const struct error *err) {
  char key_buf[16];
  const char *key;
  bson_t e;
  size_t n = bson_uint32_to_string(at, &key, key_buf, sizeof key_buf);
  bson_append_document_begin(array, key, (int)n, &e);
  BSON_APPEND_INT32(&e, "index", index);
  BSON_APPEND_INT32(&e, "code", err->code);
  BSON_APPEND_UTF8(&e, "errmsg", err->message);
  append_extra(&e, err->extra);
  bson_append_document_end(array, &e);
}
