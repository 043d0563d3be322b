// See restrictions.h.
#include "common/auth/restrictions.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"

struct range {
  int family;
  uint8_t bytes[16];
  long bits;
};

static bool parse_range(const char *text, struct range *out) {
  char address[INET6_ADDRSTRLEN] = "", *end;
  size_t len = strcspn(text, "/");
  if (len >= sizeof address) return false;
  memcpy(address, text, len);
  out->family = strchr(address, ':') ? AF_INET6 : AF_INET;
  long most = out->bits = out->family == AF_INET6 ? 128 : 32;
  if (inet_pton(out->family, address, out->bytes) != 1) return false;
  if (!text[len]) return true;
  out->bits = strtol(text + len + 1, &end, 10);
  return text[len + 1] && !*end && out->bits >= 0 && out->bits <= most;
}

// range: "10.0.0.0/8", "::1".
static bool address_in_range(const struct sockaddr_storage *address, const char *range) {
  struct range r;
  if (!parse_range(range, &r) || r.family != address->ss_family) return false;
  const uint8_t *bytes = r.family == AF_INET6 ? ((const struct sockaddr_in6 *)address)->sin6_addr.s6_addr
                                              : (const uint8_t *)&((const struct sockaddr_in *)address)->sin_addr;
  for (long i = 0; i < r.bits; i++)
    if ((bytes[i / 8] ^ r.bytes[i / 8]) & (0x80 >> i % 8)) return false;
  return true;
}

static const char *text_of(const bson_iter_t *it) {
  return BSON_ITER_HOLDS_UTF8(it) ? bson_iter_utf8(it, NULL) : "";
}

[[nodiscard]] static bool check_field(const bson_iter_t *field, struct error *err) {
  const char *name = bson_iter_key(field);
  struct range unused;
  if (strcmp(name, "clientSource") != 0 && strcmp(name, "serverAddress") != 0)
    return error_set(err, ERR_IDLUnknownField, "BSON field 'authenticationRestrictions.%s' is an unknown field.", name);
  if (!BSON_ITER_HOLDS_ARRAY(field)) return error_set(err, ERR_TypeMismatch, "%s is an array of addresses", name);
  for (bson_iter_t it = iter_children(field); bson_iter_next(&it);)
    if (!parse_range(text_of(&it), &unused))
      return error_set(err, ERR_BadValue, "%s: '%s' is neither an address nor a range such as 10.0.0.0/8", name,
                       text_of(&it));
  return true;
}

bool restrictions_check(const bson_t *list, struct error *err) {
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it))
      return error_set(err, ERR_TypeMismatch, "authenticationRestrictions is an array of objects");
    for (bson_iter_t field = iter_children(&it); bson_iter_next(&field);)
      if (!check_field(&field, err)) return false;
  }
  return true;
}

static bool field_met(const bson_t *doc, const char *field, const struct sockaddr_storage *address) {
  bson_t ranges;
  if (!doc_doc(doc, field, &ranges)) return true;
  for (bson_iter_t it = doc_iter(&ranges); bson_iter_next(&it);)
    if (address_in_range(address, text_of(&it))) return true;
  return false;
}

bool restrictions_met(const bson_t *list, const struct sockaddr_storage *client,
                      const struct sockaddr_storage *server) {
  // A malformed list can come from a direct write to the collection, and it is never met.
  if (!restrictions_check(list, NULL)) return false;
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    if (field_met(doc, "clientSource", client) && field_met(doc, "serverAddress", server)) return true;
  }
  return bson_empty(list);
}
