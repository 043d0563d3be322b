// UUIDs and names of collections that replace each other.
#include "common/store/catalog/successor.h"

#include <string.h>

#include "common/base/clock.h"

#define ASIDE ".system.resharding."

enum { HALF = 8 };

void successor_uuid(const uint8_t of[16], uint8_t out[16]) {
  uuid_new(out);
  memcpy(out + HALF, of + HALF, HALF);
}

bool successor_related(const uint8_t a[16], const uint8_t b[16]) {
  return !memcmp(a + HALF, b + HALF, HALF);
}

const char *aside_namespace(struct arena *a, const char *ns, const uint8_t uuid[16]) {
  char text[37];
  uuid_text(uuid, text);
  return arena_printf(a, "%.*s" ASIDE "%s", (int)strcspn(ns, "."), ns, text);
}

bool namespace_is_aside(const char *ns) {
  return !strncmp(ns + strcspn(ns, "."), ASIDE, strlen(ASIDE));
}
