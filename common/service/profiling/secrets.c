// See secrets.h.
#include "common/service/profiling/secrets.h"

#include <string.h>

#include "common/base/secret_names.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"

// A larger nested document is omitted, because searching it for secrets would block the event loop.
enum { SEARCHED_BYTES = 256 * 1024 };

static const char *const carriers[] = {"createUser", "updateUser", "saslStart", "saslContinue", "authenticate", NULL};
static const char *const harmless[] = {
    "roles", "customData", "mechanism",      "mechanisms",     "user",
    "db",    "options",    "conversationId", "digestPassword", "authenticationRestrictions",
    NULL};

static bool is_among(const char *name, const char *const *names) {
  while (*names && strcasecmp(name, *names) != 0) names++;
  return *names != NULL;
}

bool secrets_carried_by(const bson_t *doc) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);)
    if (is_among(bson_iter_key(&it), carriers)) return true;
  return false;
}

// A script can compare a password with a literal.
static bool is_script_with_secret(const bson_iter_t *field) {
  bool is_script = BSON_ITER_HOLDS_CODE(field) ||
                   (BSON_ITER_HOLDS_UTF8(field) && STRING_IS_ONE_OF(bson_iter_key(field), "$where", "body"));
  uint32_t len = 0;
  const char *source = !is_script                    ? ""
                       : BSON_ITER_HOLDS_CODE(field) ? bson_iter_code(field, &len)
                                                     : bson_iter_utf8(field, &len);
  return secret_name_occurs(source, len);
}

// Returns true for a nested expression or its arguments. Other documents, such as statements, are examined on their own.
static bool is_operator(const bson_iter_t *it) {
  const bson_t *inner = ITER_DOC(it);
  return !bson_empty(inner) && (*bson_iter_key(it) == '$' || *doc_first_key(inner) == '$');
}

// Returns true for the arguments of an expression such as {$eq: [{$toLower: "$password"}, "x"]}.
static bool has_secret_path(const bson_t *array) {
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    uint32_t len = 0;
    const char *text = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, &len) : "";
    if ((*text == '$' && secret_name_occurs(text, len)) || (is_operator(&it) && has_secret_path(ITER_DOC(&it))))
      return true;
  }
  return false;
}

// Hides the literals, including those that a router has wrapped in $const or a client in $literal.
static void append_arguments(bson_t *to, const bson_t *array) {
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    bool is_literal = BSON_ITER_HOLDS_UTF8(&it) ? *bson_iter_utf8(&it, NULL) != '$'
                                                : doc_has(ITER_DOC(&it), "$literal") ||
                                                      doc_has(ITER_DOC(&it), "$const") || BSON_ITER_HOLDS_ARRAY(&it);
    if (is_literal)
      BSON_APPEND_UTF8(to, bson_iter_key(&it), SECRET_MASK);
    else
      secrets_append_field(to, &it, false);
  }
}

static bool is_secret_path(const char *path) {
  for (size_t len;; path += len + 1) {
    len = strcspn(path, ".");
    if (secret_name_is(path, len)) return true;
    if (!path[len]) return false;
  }
}

static bool is_secret(const bson_iter_t *field, bool carried) {
  const char *name = bson_iter_key(field);
  const char *text = BSON_ITER_HOLDS_UTF8(field) ? bson_iter_utf8(field, NULL) : "";
  if (!strncmp(text, "mongodb", 7) && strstr(text, "://") && strchr(text, '@')) return true;
  if (is_script_with_secret(field)) return true;
  if (!carried) return is_secret_path(name) || (*text && strstr(name, "Password"));
  if (is_among(name, carriers)) return BSON_ITER_HOLDS_DOCUMENT(field) || BSON_ITER_HOLDS_ARRAY(field);
  return !is_among(name, harmless) && !known_field_is_generic(name);
}

void secrets_append_field(bson_t *to, const bson_iter_t *field, bool carried) {
  const char *name = bson_iter_key(field);
  bool array = BSON_ITER_HOLDS_ARRAY(field);
  bson_t shown;
  const bson_t *inner = ITER_DOC(field);
  if (is_secret(field, carried)) {
    BSON_APPEND_UTF8(to, name, SECRET_MASK);
  } else if (bson_empty(inner)) {
    doc_append_iter(to, NULL, field);
  } else if (inner->len > SEARCHED_BYTES) {
    BCON_APPEND(to, BCON_UTF8(name), "{", "$truncated", BCON_BOOL(true), "}");
  } else {
    (array ? bson_append_array_begin : bson_append_document_begin)(to, name, -1, &shown);
    if (array && has_secret_path(inner))
      append_arguments(&shown, inner);
    else
      secrets_append_fields(&shown, inner);
    (array ? bson_append_array_end : bson_append_document_end)(to, &shown);
  }
}

void secrets_append_fields(bson_t *to, const bson_t *doc) {
  bool carried = secrets_carried_by(doc);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) secrets_append_field(to, &it, carried);
}

static bool may_name_secret(const void *bytes, size_t len) {
  return len > SEARCHED_BYTES || secret_name_occurs(bytes, len);
}

static bool request_may_name_secret(const struct request *r) {
  for (size_t i = 0; r->message && i < r->message->n_sequences; i++)
    if (may_name_secret(r->message->sequences[i].data, r->message->sequences[i].len)) return true;
  return may_name_secret(bson_get_data(r->body), r->body->len) ||
         (r->originating && may_name_secret(bson_get_data(r->originating), r->originating->len));
}

const char *secrets_mask_error(const struct request *r, int32_t code, const char *message) {
  const char *value = secret_value_in(message);
  // A duplicate key's message names each field before its value, and these failures of the cluster quote no document.
  if (code == ERR_DuplicateKey || error_is_retriable(code) || error_is_stale(code) || error_is_interruption(code))
    return value ? arena_printf(r->op->arena, "%.*s" SECRET_MASK, (int)(value - message), message) : message;
  // A failed conversion quotes a value without its field, which may be named only in a view or a validator.
  return value || code == ERR_ConversionFailure || request_may_name_secret(r) ? SECRET_MASK : message;
}
