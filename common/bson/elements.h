// Walks over a document's elements as raw bytes, for code that every command runs many times. libbson's iterator
// decodes each element, whereas this walk reads only types and lengths. It never reads beyond the end of a damaged
// document.
#ifndef SHARDLET_BSON_ELEMENTS_H
#define SHARDLET_BSON_ELEMENTS_H

#include <bson/bson.h>
#include <endian.h>
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

struct elements {
  const uint8_t *data;
  size_t end;             // the offset of the document's closing zero
  size_t at, value, next; // the offsets of the current element, of its value, and of the next element
};

// element_sizes gives the size of a value of each type. With ELEMENT_COUNTED, the value's first four bytes hold a
// length, and the rest of the entry is the number of further bytes.
enum { ELEMENT_COUNTED = 0x40, ELEMENT_TWO_TEXTS = 0x80 };
extern const uint8_t element_sizes[UINT8_MAX + 1];

static inline struct elements elements_in(const uint8_t *data, size_t len) {
  return (struct elements){.data = data, .end = len ? len - 1 : 0, .next = sizeof(uint32_t)};
}

static inline struct elements elements_of(const bson_t *doc) {
  return elements_in(bson_get_data(doc), doc->len);
}

// Returns the offset after the zero that ends the text at `at`. Names are too short for a call of strlen() to pay off.
static inline size_t elements_skip_text(const struct elements *e, size_t at) {
#ifdef __SSE2__
  if (at + sizeof(__m128i) <= e->end) {
    int zeros = _mm_movemask_epi8(_mm_cmpeq_epi8(_mm_loadu_si128((const void *)(e->data + at)), _mm_setzero_si128()));
    if (__builtin_expect(zeros != 0, 1)) return at + (unsigned)__builtin_ctz((unsigned)zeros) + 1;
  }
#endif
  while (at < e->end && e->data[at]) at++;
  return at + 1;
}

__attribute__((always_inline)) static inline bool elements_next(struct elements *e) {
  e->at = e->next;
  if (e->at >= e->end) return false;
  size_t size = element_sizes[e->data[e->at]];
  e->value = elements_skip_text(e, e->at + 1);
  e->next = e->value + size;
  if (size >= ELEMENT_COUNTED) {
    uint32_t count;
    if (size == ELEMENT_TWO_TEXTS) {
      e->next = elements_skip_text(e, elements_skip_text(e, e->value));
    } else if (e->value + sizeof count <= e->end) {
      memcpy(&count, e->data + e->value, sizeof count);
      e->next += (size_t)le32toh(count) - ELEMENT_COUNTED;
    }
  }
  return e->next <= e->end;
}

static inline const char *elements_name(const struct elements *e) {
  return (const char *)e->data + e->at + 1;
}

static inline size_t elements_name_length(const struct elements *e) {
  return e->value - e->at - 2;
}

// Returns the value of an int32 or an int64, and 0 for any other type.
static inline int64_t elements_integer(const struct elements *e) {
  uint64_t n = 0;
  if (e->data[e->at] == BSON_TYPE_INT64) memcpy(&n, e->data + e->value, sizeof n);
  if (e->data[e->at] != BSON_TYPE_INT32) return (int64_t)le64toh(n);
  memcpy(&n, e->data + e->value, sizeof(int32_t));
  return (int32_t)le64toh(n);
}

// Positions a libbson iterator on the current element.
static inline bool elements_iter(const struct elements *e, bson_iter_t *it) {
  return bson_iter_init_from_data_at_offset(it, e->data, e->end + 1, (uint32_t)e->at,
                                            (uint32_t)elements_name_length(e));
}

// Advances to the next element with this name of n bytes.
__attribute__((always_inline)) static inline bool elements_find(struct elements *e, const char *name, size_t n) {
  while (elements_next(e)) {
    if (elements_name_length(e) != n) continue;
    size_t same = 0;
    while (same < n && elements_name(e)[same] == name[same]) same++;
    if (same == n) return true;
  }
  return false;
}

// Reads the current element's value, as libbson's iterator would. Returns false if the element is damaged.
bool elements_value(const struct elements *e, bson_value_t *out);

// Works like doc_value() for n names in one walk. It suits options, most of which are usually absent. An absent field
// gets the type BSON_TYPE_EOD.
void elements_pick(const bson_t *doc, const char *const *names, size_t n, bson_value_t *out);

// Appends the fields of `from`, except those for which leaves_out() returns true.
void elements_append(bson_t *to, const bson_t *from, bool (*leaves_out)(const char *name, const void *ctx),
                     const void *ctx);

#endif
