// Counts the memory that idle cursors hold.
#include "common/service/cursors/cursor_memory.h"

#include "common/base/memory.h"

enum {
  MIB = 1024 * 1024,
  LITTLE_BYTES = 512 * 1024,
  USUAL_LEAST_MB = 256,
  SHARE_OF_MACHINE = 4,
  LEAST_COMMAND_MB = 16
};

void cursor_memory_init(struct cursor_memory *m, struct parameters *p) {
  int64_t available_mb = (int64_t)(memory_of_process() / MIB);
  int64_t half_mb = BSON_MAX(LEAST_COMMAND_MB, available_mb / 2), usual_mb = BSON_MIN(USUAL_LEAST_MB, half_mb);
  m->limit_mb = BSON_MAX(usual_mb, available_mb / SHARE_OF_MACHINE);
  memory_command_limit_mb = BSON_MIN(memory_command_limit_mb, half_mb);
  parameters_add_int(p, "commandMemoryLimitMB", &memory_command_limit_mb, LEAST_COMMAND_MB, INT32_MAX, true);
  parameters_add_int(p, "idleCursorMemoryLimitMB", &m->limit_mb, 1, INT32_MAX, true);
}

bool cursor_memory_book(struct cursor_memory *m, size_t *booked, size_t bytes, struct error *err) {
  size_t others = m->bytes - *booked;
  if (bytes > *booked + LITTLE_BYTES && others + bytes > (size_t)m->limit_mb * MIB)
    return error_set(
        err, ERR_ExceededMemoryLimit,
        "This cursor would keep %zu KB until its next batch, and other open cursors keep %zu KB: more than "
        "idleCursorMemoryLimitMB (%lld). Close the cursors that are not read any more, or raise the parameter",
        bytes / 1024, others / 1024, (long long)m->limit_mb);
  m->bytes = others + bytes;
  *booked = bytes;
  return true;
}

void cursor_memory_release(struct cursor_memory *m, size_t booked) {
  m->bytes -= booked;
}
