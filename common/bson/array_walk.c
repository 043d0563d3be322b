// See array_walk.h.
#include "common/bson/array_walk.h"

// Returns the type of an element in the lowest byte. Each higher byte is 0x80 if that byte of the element is not zero.
static inline uint64_t header_shape(const uint8_t *element) {
  const uint64_t low_bits = UINT64_C(0x7f7f7f7f7f7f7f00), high_bits = UINT64_C(0x8080808080808000);
  uint64_t word;
  memcpy(&word, element, sizeof word);
  word = le64toh(word);
  return (((word & low_bits) + low_bits) | word) & (high_bits | UINT8_MAX);
}

// The position of the next element does not depend on the bytes that are read here, so the processor can test several
// elements at once. An ordinary walk must wait for the length of each key.
static inline size_t skip_similar(struct elements *walk, size_t limit) {
  const uint8_t *data = walk->data;
  size_t header = walk->value - walk->at, stride = walk->next - walk->at, next = walk->next, n = 0;
  if (element_sizes[data[walk->at]] >= ELEMENT_COUNTED || header > sizeof(uint64_t) ||
      next + stride + sizeof(uint64_t) > walk->end)
    return 0;
  uint64_t mask = UINT64_MAX >> (8 * (sizeof(uint64_t) - header)), shape = header_shape(data + walk->at) & mask;
  size_t last = walk->end - stride - sizeof(uint64_t);
  for (; n < limit && next <= last && (header_shape(data + next) & mask) == shape; next += stride) n++;
  walk->at = next - stride;
  walk->value = walk->at + header;
  walk->next = next;
  return n;
}

size_t array_walk_skip_similar(struct elements *walk, size_t limit) {
  return skip_similar(walk, limit);
}

size_t array_walk_skip(struct elements *walk, size_t limit) {
  struct elements at = *walk; // a local copy stays in registers
  size_t n = 0;
  while (n < limit && at.next < at.end && elements_next(&at)) n += 1 + skip_similar(&at, limit - n - 1);
  *walk = at;
  return n;
}
