#include "common/service/requests/concern_error.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/remote/provenance.h"

// A write is not readable before its commit. A tiny wtimeout must therefore not expire during the commit of a healthy set.
enum { MIN_COMMIT_LIMIT_MS = 200 };

const bson_t *concern_implicit_default(void) {
  static bson_t *concern;
  if (!concern) concern = BCON_NEW("w", "majority", "wtimeout", BCON_INT32(0), "provenance", IMPLICIT_PROVENANCE);
  return concern;
}

bool concern_is_majority(const bson_t *concern) {
  return !strcmp(doc_str(concern, "w", ""), "majority");
}

int64_t concern_commit_limit_ms(const bson_t *concern) {
  int64_t wtimeout = concern ? doc_i64(concern, "wtimeout", 0) : 0;
  bson_iter_t w;
  if (wtimeout <= 0 || (doc_get(concern, "w", &w) && iter_is_number(&w) && iter_i64(&w) == 0)) return 0;
  return BSON_MAX(wtimeout, MIN_COMMIT_LIMIT_MS);
}

void concern_append_limit(bson_t *body, int64_t limit_ms) {
  if (limit_ms) BCON_APPEND(body, "writeConcern", "{", "w", BCON_INT32(1), "wtimeout", BCON_INT64(limit_ms), "}");
}

static void append_concern(bson_t *info, const bson_t *given) {
  bson_t *concern = DOC_BEGIN(info, "writeConcern");
  bson_concat(concern, given);
  if (!doc_has(given, "wtimeout")) BSON_APPEND_INT32(concern, "wtimeout", 0);
  if (!doc_has(given, "provenance")) BSON_APPEND_UTF8(concern, "provenance", "clientSupplied");
  bson_append_document_end(info, concern);
}

void concern_error_append(bson_t *reply, const bson_t *concern, const struct error *err) {
  char name[24];
  bson_t *doc = DOC_BEGIN(reply, "writeConcernError");
  BSON_APPEND_INT32(doc, "code", err->code);
  BSON_APPEND_UTF8(doc, "codeName", error_code_name(err->code, name));
  BSON_APPEND_UTF8(doc, "errmsg", err->message);
  bson_t *info = DOC_BEGIN(doc, "errInfo");
  if (err->code == ERR_WriteConcernFailed) BSON_APPEND_BOOL(info, "wtimeout", true);
  if (concern) append_concern(info, concern);
  bson_append_document_end(doc, info);
  bson_append_document_end(reply, doc);
}

void concern_error_append_code(bson_t *reply, const bson_t *concern, int32_t code) {
  struct error err;
  (void)error_set(
      &err, code, "%s",
      code == ERR_WriteConcernFailed ? "waiting for replication timed out"
      : code == ERR_MaxTimeMSExpired
          ? "operation exceeded time limit while waiting for a majority of the replica set to store the write"
          : "Primary stepped down while waiting for replication");
  concern_error_append(reply, concern, &err);
}
