// A growable byte buffer that owns its memory. A zero byte always follows its `len` bytes, so it can also hold text.
#ifndef SHARDLET_BASE_BUF_H
#define SHARDLET_BASE_BUF_H

#include <stddef.h>
#include <stdint.h>

struct buf {
  uint8_t *data; // NULL when nothing was ever added
  size_t len, cap;
};

void buf_add(struct buf *b, const void *src, size_t n);
static inline void buf_add_byte(struct buf *b, uint8_t byte) {
  if (b->cap - b->len < 2) {
    buf_add(b, &byte, 1);
    return;
  }
  b->data[b->len++] = byte;
  b->data[b->len] = 0;
}
void buf_set(struct buf *b, const void *src, size_t n); // replaces the contents
void buf_add_u32le(struct buf *b, uint32_t v);
void buf_add_u64be(struct buf *b, uint64_t v);
void buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
// Makes room for n more bytes, and returns their address. Does not change `len`.
uint8_t *buf_reserve(struct buf *b, size_t n);
void buf_clear(struct buf *b);            // Empties the buffer, but keeps its memory.
void buf_free(struct buf *b);             // Frees the memory, and leaves an empty buffer.
const char *buf_str(const struct buf *b); // "" when empty
void buf_release(void *b);                // buf_free() as a callback, such as that of arena_on_free()
void buf_cleanup(struct buf *b);          // for __attribute__((cleanup(buf_cleanup)))

// Allocates a zeroed object, which the caller releases with free(). Never returns NULL, because the process ends if it
// has no memory.
void *object_new(size_t size);
// Grows a malloc'd array to at least `need` elements of `size` bytes, and zeroes the new ones. Returns the array, which
// may have moved.
void *array_grow(void *array, size_t *cap, size_t need, size_t size);
// Works like ARENA_PUSH() (arena.h), but on a malloc'd array.
#define ARRAY_PUSH(array, n, cap, ...)                                                                                 \
  ((array) = array_grow(array, &(cap), (n) + 1, sizeof *(array)), (void)((array)[(n)++] = (__VA_ARGS__)))

#endif
