#include "common/service/requests/rejection.h"

// Rejections are rare and are taken at the end of their command, so a small table by operation id is enough.
enum { SLOTS = 256 };

static struct {
  uint64_t operation;
  unsigned rejections;
} slots[SLOTS];

void rejections_note(const struct operation *op, unsigned rejections) {
  if (rejections == 0) return;
  while (op->parent != NULL) op = op->parent;
  rejections |= rejections_take(op);
  slots[op->id % SLOTS].operation = op->id;
  slots[op->id % SLOTS].rejections = rejections;
}

unsigned rejections_take(const struct operation *op) {
  if (slots[op->id % SLOTS].operation != op->id) return 0;
  unsigned rejections = slots[op->id % SLOTS].rejections;
  slots[op->id % SLOTS].rejections = 0;
  return rejections;
}
