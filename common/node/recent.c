// See recent.h.
#include "common/node/recent.h"

#include <string.h>

void recent_put(struct recent *r, const uint8_t uuid[16], uint32_t id, uint64_t value) {
  size_t i = r->added++ % RECENT_KEYS;
  memcpy(r->rows[i].uuid, uuid, sizeof r->rows[i].uuid);
  r->rows[i].id = id;
  r->rows[i].value = value;
}

uint64_t recent_get(const struct recent *r, const uint8_t uuid[16], uint32_t id) {
  for (size_t age = 1; age <= RECENT_KEYS && age <= r->added; age++) {
    size_t i = (r->added - age) % RECENT_KEYS;
    if (r->rows[i].id == id && !memcmp(r->rows[i].uuid, uuid, sizeof r->rows[i].uuid)) return r->rows[i].value;
  }
  return 0;
}
