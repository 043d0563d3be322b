// Arenas, which allocate memory in pieces and free it all at once. No function here yields.
//
// An arena belongs to one operation, or to one long-lived object that is replaced as a whole. A single allocation
// cannot be freed. Allocation never fails: if the system has no memory left, the process logs that and exits. Arenas
// count toward the memory limit of the running command (memory.h).
#ifndef SHARDLET_BASE_ARENA_H
#define SHARDLET_BASE_ARENA_H

#include <bson/bson.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

struct arena;

struct arena *arena_new(void);
void arena_free(struct arena *a);  // Runs the cleanups, newest first, and frees the memory. Accepts NULL.
void arena_reset(struct arena *a); // Like arena_free(), but keeps the arena and its first block.

// Frees *a. Use it with `__attribute__((cleanup(arena_cleanup)))`.
void arena_cleanup(struct arena **a);
// Works like arena_free(), and has the type of a callback, such as that of arena_on_free().
void arena_release(void *a);

// Returns the size of the arena's blocks, apart from the first one. It excludes the buffers of documents from
// arena_bson().
size_t arena_bytes(const struct arena *a);

// Allocate `size` bytes, aligned for any type. A size of 128 bytes or more is aligned to 128 bytes, which bson_t
// requires. Only arena_zalloc() zeroes the memory. A size of 0 gives a valid pointer.
void *arena_alloc(struct arena *a, size_t size) __attribute__((malloc, alloc_size(2), returns_nonnull));
void *arena_zalloc(struct arena *a, size_t size) __attribute__((malloc, alloc_size(2), returns_nonnull));
void *arena_memdup(struct arena *a, const void *src, size_t size) __attribute__((returns_nonnull));
char *arena_strdup(struct arena *a, const char *s) __attribute__((returns_nonnull));
char *arena_strndup(struct arena *a, const char *s, size_t n) __attribute__((returns_nonnull));
char *arena_printf(struct arena *a, const char *fmt, ...) __attribute__((format(printf, 2, 3), returns_nonnull));
char *arena_vprintf(struct arena *a, const char *fmt, va_list ap)
    __attribute__((format(printf, 2, 0), returns_nonnull));

// Makes room for one more element in an array of n elements of `size` bytes. Returns `array` if n < *cap, and otherwise
// a copy with twice the capacity. The old array stays in the arena, so use array_grow() (buf.h) for long-lived arrays.
void *arena_grow(struct arena *a, void *array, size_t n, size_t *cap, size_t size) __attribute__((returns_nonnull));
// Appends the last argument to `array`, which grows if necessary, and increments `n`. Evaluates `array` and `n` several
// times.
#define ARENA_PUSH(a, array, n, cap, ...)                                                                              \
  ((array) = arena_grow(a, array, n, &(cap), sizeof *(array)), (void)((array)[(n)++] = (__VA_ARGS__)))

// Registers fn(arg) to run when the arena is freed or reset.
void arena_on_free(struct arena *a, void (*fn)(void *arg), void *arg);

// Returns an empty, growable document that is destroyed with the arena.
bson_t *arena_bson(struct arena *a) __attribute__((returns_nonnull));
// Works like bson_destroy(), and has the type of a callback, such as that of map_free().
void doc_release(void *doc);

// Returns a read-only document over a copy of `data`, which must be well-formed BSON.
const bson_t *arena_bson_copy(struct arena *a, const uint8_t *data, size_t len) __attribute__((returns_nonnull));

// Returns a read-only document over `data` without copying it. `data` must outlive the document.
const bson_t *arena_bson_view(struct arena *a, const uint8_t *data, size_t len) __attribute__((returns_nonnull));

#endif
