// See spill.h.
#include "common/query/spill/spill.h"

struct spill spill_of(const struct spill_options *o, enum spill_kind kind, const char *who, struct budget *b) {
  size_t memory = o->memory[kind] ? (size_t)o->memory[kind] : SPILL_MEMORY_BYTES;
  return (struct spill){.who = who, .disk = o->disk, .memory = memory, .budget = b};
}

bool spill_begin(struct spill *s, struct error *err) {
  if (!s->disk) {
    return error_set(err, ERR_QueryExceededMemoryLimitNoDiskUseAllowed,
                     "%s exceeded memory limit of %zu bytes, and may not use the disk: see allowDiskUse", s->who,
                     s->memory);
  }
  s->spills++;
  return true;
}

size_t spill_block_bytes(const struct spill *s) {
  enum { MOST = 256 << 10, BLOCKS = 16 };
  return s->memory / BLOCKS < MOST ? s->memory / BLOCKS + 1 : MOST;
}
