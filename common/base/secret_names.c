#include "common/base/secret_names.h"

#include <ctype.h>
#include <string.h>

bool secret_name_is(const char *name, size_t len) {
  static const char *const names[] = {"pwd", "passwd", "password", "storedKey", "serverKey", "hmacKey"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (strlen(names[i]) == len && !strncasecmp(name, names[i], len)) return true;
  return false;
}

// Returns the end of the first word that names a secret, or NULL.
static const char *after_name(const char *at, const char *end) {
  while (at < end) {
    const char *word = at;
    while (at < end && isalnum((unsigned char)*at)) at++;
    size_t len = (size_t)(at - word);
    if (!len)
      at++;
    else if (secret_name_is(word, len) || memmem(word, len, "Password", strlen("Password")))
      return at;
  }
  return NULL;
}

bool secret_name_occurs(const void *bytes, size_t len) {
  return after_name(bytes, (const char *)bytes + len) != NULL;
}

const char *secret_value_in(const char *message) {
  const char *end = message + strlen(message);
  for (const char *at = strchrnul(message, '{'); (at = after_name(at, end));) {
    if (*at == '.') at += strcspn(at, ": "); // the rest of a path such as password.hash
    at += strspn(at, "\\\" ");
    if (*at == ':') return at + 1 + strspn(at + 1, " ");
  }
  return NULL;
}
