#include "common/store/entry_times.h"

#include <string.h>

#include "common/bson/doc.h"

struct entry_times entry_times_of(const bson_t *entry) {
  struct entry_times t = {.time = entry_ts(entry)};
  bson_value_t starts;
  if (!doc_value(entry, "starts", &starts) || starts.value_type != BSON_TYPE_BINARY ||
      starts.value.v_binary.data_len < sizeof(uint32_t))
    return t;
  t.next = starts.value.v_binary.data + sizeof(uint32_t);
  t.left = starts.value.v_binary.data_len / (uint32_t)sizeof(uint32_t) - 1;
  t.time -= t.left;
  return t;
}

uint64_t entry_times_advance(struct entry_times *t, uint32_t number) {
  for (uint32_t start; t->left; t->left--, t->time++, t->next += sizeof start) {
    memcpy(&start, t->next, sizeof start);
    if (number < BSON_UINT32_FROM_LE(start)) break;
  }
  return t->time;
}
