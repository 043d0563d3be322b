// See secrets.h.
#include "common/service/profiling/secrets.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"

// A larger nested document is omitted, because searching it for secrets would block the event loop.
enum { SEARCHED_BYTES = 256 * 1024 };

static const char *const carriers[] = {"createUser", "updateUser", "saslStart", "saslContinue", "authenticate", NULL};
static const char *const harmless[] = {
    "roles", "customData", "mechanism",      "mechanisms",     "user",
    "db",    "options",    "conversationId", "digestPassword", "authenticationRestrictions",
    NULL};
static const char *const secret[] = {"pwd", "passwd", "password", "storedKey", "serverKey", "hmacKey", NULL};

static bool is_among(const char *name, const char *const *names) {
  while (*names && strcasecmp(name, *names) != 0) names++;
  return *names != NULL;
}

bool secrets_carried_by(const bson_t *doc) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);)
    if (is_among(bson_iter_key(&it), carriers)) return true;
  return false;
}

static bool is_secret(const bson_iter_t *field, bool carried) {
  const char *name = bson_iter_key(field), *dot = strrchr(name, '.');
  const char *text = BSON_ITER_HOLDS_UTF8(field) ? bson_iter_utf8(field, NULL) : "";
  if (!strncmp(text, "mongodb", 7) && strstr(text, "://") && strchr(text, '@')) return true;
  if (!carried) return is_among(dot ? dot + 1 : name, secret) || (*text && strstr(name, "Password"));
  if (is_among(name, carriers)) return BSON_ITER_HOLDS_DOCUMENT(field) || BSON_ITER_HOLDS_ARRAY(field);
  return !is_among(name, harmless) && !known_field_is_generic(name);
}

void secrets_append_field(bson_t *to, const bson_iter_t *field, bool carried) {
  const char *name = bson_iter_key(field);
  bool array = BSON_ITER_HOLDS_ARRAY(field);
  bson_t shown;
  const bson_t *inner = ITER_DOC(field);
  if (is_secret(field, carried)) {
    BSON_APPEND_UTF8(to, name, "xxx");
  } else if (bson_empty(inner)) {
    doc_append_iter(to, NULL, field);
  } else if (inner->len > SEARCHED_BYTES) {
    BCON_APPEND(to, BCON_UTF8(name), "{", "$truncated", BCON_BOOL(true), "}");
  } else {
    (array ? bson_append_array_begin : bson_append_document_begin)(to, name, -1, &shown);
    secrets_append_fields(&shown, inner);
    (array ? bson_append_array_end : bson_append_document_end)(to, &shown);
  }
}

void secrets_append_fields(bson_t *to, const bson_t *doc) {
  bool carried = secrets_carried_by(doc);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) secrets_append_field(to, &it, carried);
}
