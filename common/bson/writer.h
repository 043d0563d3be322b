// Writes BSON directly into a buffer, for code that runs once for each document. An append of libbson takes several times
// as long. The caller must keep the document below 2 GiB. No function here yields.
#ifndef SHARDLET_BSON_WRITER_H
#define SHARDLET_BSON_WRITER_H

#include <bson/bson.h>
#include <endian.h>
#include <string.h>

#include "common/base/buf.h"

// Extends the buffer by n bytes, which the caller must fill. Returns their address.
static inline uint8_t *writer_extend(struct buf *b, size_t n) {
  uint8_t *at = b->cap - b->len > n ? b->data + b->len : buf_reserve(b, n);
  b->len += n;
  at[n] = 0;
  return at;
}

static inline void writer_set_u32(uint8_t *at, size_t value) {
  uint32_t little = htole32((uint32_t)value);
  memcpy(at, &little, sizeof little);
}

static inline void writer_set_u64(uint8_t *at, uint64_t value) {
  uint64_t little = htole64(value);
  memcpy(at, &little, sizeof little);
}

// Writes the type and the name of a field. Returns the address of its value of n bytes, which the caller must fill.
static inline uint8_t *writer_field(struct buf *b, bson_type_t type, const char *name, size_t n) {
  size_t name_bytes = strlen(name) + 1;
  uint8_t *at = writer_extend(b, 1 + name_bytes + n);
  *at = (uint8_t)type;
  memcpy(at + 1, name, name_bytes);
  return at + 1 + name_bytes;
}

// Works like writer_field() for the document at position i of an array.
static inline uint8_t *writer_element(struct buf *b, uint32_t i, size_t n) {
  size_t digits = 1;
  for (uint32_t rest = i; rest >= 10; rest /= 10) digits++;
  uint8_t *at = writer_extend(b, 2 + digits + n);
  *at = BSON_TYPE_DOCUMENT;
  for (size_t k = digits; k; k--, i /= 10) at[k] = (uint8_t)('0' + i % 10);
  at[digits + 1] = 0;
  return at + digits + 2;
}

// --- documents and arrays that are written in place ---
//
// The first three functions begin one and return its offset, which writer_end() needs.

static inline size_t writer_begin(struct buf *b) {
  return (size_t)(writer_extend(b, sizeof(uint32_t)) - b->data);
}

static inline size_t writer_begin_field(struct buf *b, bson_type_t type, const char *name) {
  (void)writer_field(b, type, name, 0);
  return writer_begin(b);
}

static inline size_t writer_begin_element(struct buf *b, uint32_t i) {
  (void)writer_element(b, i, 0);
  return writer_begin(b);
}

static inline void writer_end(struct buf *b, size_t start) {
  *writer_extend(b, 1) = 0;
  writer_set_u32(b->data + start, b->len - start);
}

// --- values ---

// Writes an int64, a date or a timestamp.
static inline void writer_u64(struct buf *b, bson_type_t type, const char *name, uint64_t value) {
  writer_set_u64(writer_field(b, type, name, sizeof value), value);
}

// Writes an int32 if the number fits, and an int64 otherwise.
static inline void writer_number(struct buf *b, const char *name, int64_t n) {
  if (n >= INT32_MIN && n <= INT32_MAX)
    writer_set_u32(writer_field(b, BSON_TYPE_INT32, name, sizeof(int32_t)), (uint32_t)n);
  else
    writer_u64(b, BSON_TYPE_INT64, name, (uint64_t)n);
}

static inline void writer_true(struct buf *b, const char *name) {
  *writer_field(b, BSON_TYPE_BOOL, name, 1) = 1;
}

static inline void writer_string(struct buf *b, const char *name, const char *text) {
  size_t bytes = strlen(text) + 1;
  uint8_t *at = writer_field(b, BSON_TYPE_UTF8, name, sizeof(uint32_t) + bytes);
  writer_set_u32(at, bytes);
  memcpy(at + sizeof(uint32_t), text, bytes);
}

static inline void writer_binary(struct buf *b, const char *name, bson_subtype_t subtype, const void *data, size_t n) {
  uint8_t *at = writer_field(b, BSON_TYPE_BINARY, name, sizeof(uint32_t) + 1 + n);
  writer_set_u32(at, n);
  at[sizeof(uint32_t)] = (uint8_t)subtype;
  if (n) memcpy(at + sizeof(uint32_t) + 1, data, n);
}

static inline void writer_uuid(struct buf *b, const char *name, const uint8_t uuid[16]) {
  writer_binary(b, name, BSON_SUBTYPE_UUID, uuid, 16);
}

static inline void writer_document(struct buf *b, const char *name, const bson_t *doc) {
  memcpy(writer_field(b, BSON_TYPE_DOCUMENT, name, doc->len), bson_get_data(doc), doc->len);
}

static inline void writer_array(struct buf *b, const char *name, const bson_t *array) {
  memcpy(writer_field(b, BSON_TYPE_ARRAY, name, array->len), bson_get_data(array), array->len);
}

// Writes a document as position i of an array.
static inline void writer_add_element(struct buf *b, uint32_t i, const bson_t *doc) {
  memcpy(writer_element(b, i, doc->len), bson_get_data(doc), doc->len);
}

// Writes all fields of a document.
static inline void writer_fields(struct buf *b, const bson_t *doc) {
  size_t n = doc->len - sizeof(uint32_t) - 1;
  memcpy(writer_extend(b, n), bson_get_data(doc) + sizeof(uint32_t), n);
}

void writer_value(struct buf *b, const char *name, const bson_value_t *v); // Writes a value of any type.

#endif
