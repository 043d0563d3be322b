// Validates the documents that come from outside the process, so that all later code may trust their structure.
#include <string.h>

#include "common/bson/array_walk.h"
#include "common/bson/doc.h"
#include "common/bson/structure.h"

static uint32_t read_u32(const uint8_t *p) {
  return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

[[nodiscard]] static bool bad(struct error *err, const char *why) {
  return error_set(err, ERR_InvalidBSON, "Invalid BSON: %s", why);
}

// Whether all bytes are ASCII. Nearly every text is, and is then valid UTF-8 without being decoded.
static bool is_ascii(const uint8_t *text, size_t n) {
  uint64_t seen = 0, word;
  for (; n >= sizeof word; n -= sizeof word, text += sizeof word) {
    memcpy(&word, text, sizeof word);
    seen |= word;
  }
  for (; n; n--) seen |= *text++;
  return !(seen & UINT64_C(0x8080808080808080));
}

static bool is_utf8(const uint8_t *text, size_t n) {
  return is_ascii(text, n) || bson_utf8_validate((const char *)text, n, true);
}

// One open document, array or code with scope. The walk keeps them outermost first. Code with scope takes two levels,
// one for the code and one for its scope.
struct level {
  size_t end;       // the offset of its closing zero byte, or the end of code with scope
  const char *name; // the name of its element
  bool is_code;
};

struct walk {
  const uint8_t *data;
  size_t at, depth, max; // `max` limits the levels inside the outermost document
  struct level levels[DOC_MAX_DEPTH + 1];
  bool checks_text; // whether string values must be UTF-8
  struct error *err;
};

// Validates the zero-terminated UTF-8 text at *at, and advances *at past it. Names are short, so a simple loop is the
// fastest way.
[[nodiscard]] static bool skip_cstring(const uint8_t *data, size_t end, size_t *at, struct error *err) {
  static const uint64_t ONES = UINT64_MAX / 0xFF;
  uint8_t seen = 0;
  size_t zero = *at;
  // Skip whole words up to the first byte that is 0 or not ASCII.
  for (uint64_t word; zero + sizeof word <= end; zero += sizeof word) {
    memcpy(&word, data + zero, sizeof word);
    word = BSON_UINT64_FROM_LE(word);
    uint64_t stops = (word | (word - ONES)) & ONES << 7;
    if (!stops) continue;
    zero += (size_t)__builtin_ctzll(stops) / 8;
    break;
  }
  for (; zero < end && data[zero]; zero++) seen |= data[zero];
  if (zero == end) return bad(err, "a name is not terminated");
  if (seen & 0x80 && !bson_utf8_validate((const char *)data + *at, zero - *at, false)) {
    return bad(err, "a name is not UTF-8");
  }
  *at = zero + 1;
  return true;
}

// Skips a string, which consists of an int32 length that counts the final zero, the bytes and that zero.
[[nodiscard]] static bool skip_string(const uint8_t *data, size_t end, size_t *at, bool checks_text,
                                      struct error *err) {
  if (end - *at < 5) return bad(err, "a string is cut off");
  uint32_t n = read_u32(data + *at);
  if (n < 1 || n > end - *at - 4) return bad(err, "a string's length is out of bounds");
  const uint8_t *s = data + *at + 4;
  if (s[n - 1] != 0) return bad(err, "a string is not terminated");
  if (checks_text && !is_utf8(s, n - 1)) return bad(err, "a string is not UTF-8");
  *at += 4 + (size_t)n;
  return true;
}

[[nodiscard]] static bool skip_fixed(size_t end, size_t *at, size_t n, struct error *err) {
  if (end - *at < n) return bad(err, "a value is cut off");
  *at += n;
  return true;
}

[[nodiscard]] static bool skip_binary(const uint8_t *data, size_t end, size_t *at, struct error *err) {
  if (end - *at < 5) return bad(err, "binary data is cut off");
  uint32_t n = read_u32(data + *at);
  if (n > end - *at - 5) return bad(err, "the length of binary data is out of bounds");
  if (data[*at + 4] == BSON_SUBTYPE_BINARY_DEPRECATED && (n < 4 || read_u32(data + *at + 5) != n - 4)) {
    return bad(err, "binary data of subtype 2 has a wrong inner length");
  }
  *at += 5 + (size_t)n;
  return true;
}

// Skips a regex, which consists of the pattern and the options.
[[nodiscard]] static bool skip_regex(const uint8_t *data, size_t end, size_t *at, struct error *err) {
  for (int part = 0; part < 2; part++) {
    if (!skip_cstring(data, end, at, err)) return false;
  }
  return true;
}

static bool refuse_depth(const struct walk *w, const char *name) {
  struct buf path __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 1; i < w->depth; i++) buf_printf(&path, "%s.", w->levels[i].name);
  return error_set(w->err, ERR_Overflow,
                   "BSONObj exceeds maximum nested object depth in element with field name '%s%s'", buf_str(&path),
                   name);
}

static bool open_level(struct walk *w, size_t end, const char *name, bool is_code) {
  if (w->depth > w->max) return refuse_depth(w, name);
  w->levels[w->depth++] = (struct level){end, name, is_code};
  return true;
}

static bool open_document(struct walk *w, size_t end, const char *name) {
  if (end - w->at < 5) return bad(w->err, "a document is cut off");
  uint32_t n = read_u32(w->data + w->at);
  if (n < 5 || n > end - w->at) return bad(w->err, "a document's length is out of bounds");
  if (w->data[w->at + n - 1] != 0) return bad(w->err, "a document is not terminated");
  if (!open_level(w, w->at + n - 1, name, false)) return false;
  w->at += 4;
  return true;
}

// Enters code with scope, which consists of an int32 total length, a string and a document.
static bool open_code_with_scope(struct walk *w, size_t end, const char *name) {
  if (end - w->at < 14) return bad(w->err, "code with scope is cut off");
  uint32_t total = read_u32(w->data + w->at);
  if (total < 14 || total > end - w->at) return bad(w->err, "the length of code with scope is out of bounds");
  size_t stop = w->at + total;
  w->at += 4;
  return skip_string(w->data, stop, &w->at, w->checks_text, w->err) && open_level(w, stop, name, true) &&
         open_document(w, stop, "");
}

// Skips the value of an element whose type contains no further documents.
[[nodiscard]] static bool skip_value(uint8_t type, const uint8_t *data, size_t end, size_t *at, bool checks_text,
                                     struct error *err) {
  switch (type) {
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DATE_TIME:
  case BSON_TYPE_TIMESTAMP:
  case BSON_TYPE_INT64: return skip_fixed(end, at, 8, err);
  case BSON_TYPE_UTF8:
  case BSON_TYPE_CODE:
  case BSON_TYPE_SYMBOL: return skip_string(data, end, at, checks_text, err);
  case BSON_TYPE_BINARY: return skip_binary(data, end, at, err);
  case BSON_TYPE_UNDEFINED:
  case BSON_TYPE_NULL:
  case BSON_TYPE_MINKEY:
  case BSON_TYPE_MAXKEY: return true;
  case BSON_TYPE_OID: return skip_fixed(end, at, 12, err);
  case BSON_TYPE_BOOL:
    if (*at < end && data[*at] > 1) return bad(err, "a boolean is neither 0 nor 1");
    return skip_fixed(end, at, 1, err);
  case BSON_TYPE_REGEX: return skip_regex(data, end, at, err);
  case BSON_TYPE_DBPOINTER: return skip_string(data, end, at, checks_text, err) && skip_fixed(end, at, 12, err);
  case BSON_TYPE_INT32: return skip_fixed(end, at, 4, err);
  case BSON_TYPE_DECIMAL128: return skip_fixed(end, at, 16, err);
  default: return bad(err, "unknown element type");
  }
}

static bool next_element(struct walk *w, size_t end) {
  uint8_t type = w->data[w->at++];
  if (type == 0) return bad(w->err, "a document ends early");
  const char *name = (const char *)w->data + w->at;
  if (!skip_cstring(w->data, end, &w->at, w->err)) return false;
  switch (type) {
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY: return open_document(w, end, name);
  case BSON_TYPE_CODEWSCOPE: return open_code_with_scope(w, end, name);
  default: return skip_value(type, w->data, end, &w->at, w->checks_text, w->err);
  }
}

// Returns the size of a value that is certain to be valid and has no document in it, or SIZE_MAX. `room` bytes are left.
static inline size_t plain_value_size(uint8_t type, const uint8_t *value, size_t room, bool checks_text) {
  switch (type) {
  case BSON_TYPE_INT32: return 4;
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DATE_TIME:
  case BSON_TYPE_INT64: return 8;
  case BSON_TYPE_OID: return 12;
  case BSON_TYPE_UTF8: {
    size_t n = room >= 5 ? read_u32(value) : 0;
    return n && n <= room - 4 && !value[3 + n] && (!checks_text || is_ascii(value + 4, n)) ? 4 + n : SIZE_MAX;
  }
  default: return SIZE_MAX;
  }
}

// Skips the most common elements, and stops at the first one that next_element() must examine. The loop keeps its state in
// registers, and the processor predicts the lengths of the names if the documents are alike.
static void skip_plain_elements(struct walk *w, size_t end) {
  const uint8_t *data = w->data;
  size_t at = w->at;
  while (at < end) {
    size_t zero = at + 1;
    while ((int8_t)data[zero] > 0) zero++; // data[end] is 0
    if (zero == end || data[zero]) break;
    size_t room = end - zero - 1, size = plain_value_size(data[at], data + zero + 1, room, w->checks_text);
    if (size > room) break;
    at = zero + 1 + size;
  }
  w->at = at;
}

// It is not inlined, because its large frame must stay out of the recursion of nests_within().
[[nodiscard]] __attribute__((noinline)) static bool validate(const uint8_t *data, size_t len, size_t max_depth,
                                                             bool checks_text, struct error *err) {
  struct walk w;
  w.data = data;
  w.at = w.depth = 0;
  w.max = max_depth;
  w.checks_text = checks_text;
  w.err = err;
  if (!open_document(&w, len, "")) return false;
  if (w.levels[0].end + 1 != len) return bad(err, "its length is not the document's");
  while (w.depth) {
    const struct level *l = &w.levels[w.depth - 1];
    if (!l->is_code) skip_plain_elements(&w, l->end);
    if (w.at < l->end) {
      if (l->is_code) return bad(err, "the scope of code does not end where the code does");
      if (!next_element(&w, l->end)) return false;
      continue;
    }
    w.at += !l->is_code; // the closing zero byte
    w.depth--;
  }
  return true;
}

bool doc_validate(const uint8_t *data, size_t len, struct error *err) {
  return validate(data, len, DOC_MAX_DEPTH, true, err);
}

bool doc_validate_structure(const uint8_t *data, size_t len, struct error *err) {
  return validate(data, len, DOC_MAX_DEPTH, false, err);
}

// Returns true if `len` bytes are too few to nest deeper than `depth`.
static bool is_too_short(size_t len, size_t depth) {
  enum { LEAST_BYTES = 7 }; // the smallest level: a type, an empty name, a length and a closing zero
  return len <= depth * LEAST_BYTES;
}

static inline uint8_t levels_of_type(uint8_t type) {
  return (uint8_t)((type == BSON_TYPE_DOCUMENT || type == BSON_TYPE_ARRAY) + 2 * (type == BSON_TYPE_CODEWSCOPE));
}

// Returns true if the bytes would open at most `depth` levels even if each of them were the type of an element. The
// compiler vectorizes the count, so it is several times faster than a walk over short fields.
static bool opens_few_levels(const uint8_t *data, size_t len, size_t depth) {
  enum { BLOCK_BYTES = 112 }; // the count of a block must fit a byte
  size_t levels = 0;
  for (; len >= BLOCK_BYTES; data += BLOCK_BYTES, len -= BLOCK_BYTES) {
    uint8_t in_block = 0;
    for (size_t i = 0; i < BLOCK_BYTES; i++) in_block += levels_of_type(data[i]);
    levels += in_block;
    if (levels > depth) return false;
  }
  for (size_t i = 0; i < len; i++) levels += levels_of_type(data[i]);
  return levels <= depth;
}

// Walks a document or an array. `may_count` is false if opens_few_levels() has already failed for these bytes, so that
// no byte is counted twice.
static bool nests_within(const uint8_t *data, size_t len, size_t depth, bool may_count) {
  enum { WIDE_FIELDS = 24, MAX_COUNTED_BYTES = 32 << 10 };
  struct elements e = elements_in(data, len);
  bool is_array = len > e.next + 1 && data[e.next + 1] == '0'; // a wrong guess only costs time
  for (size_t n = 1; elements_next(&e); n++) {
    uint8_t type = data[e.at];
    if (n == WIDE_FIELDS && !is_array && may_count && len <= MAX_COUNTED_BYTES) {
      if (opens_few_levels(data + e.at, len - e.at, depth)) return true;
      may_count = false;
    }
    if (type == BSON_TYPE_CODEWSCOPE) return validate(data, len, depth, false, NULL);
    if (type == BSON_TYPE_DOCUMENT || type == BSON_TYPE_ARRAY) {
      size_t size = e.next - e.value;
      if (!depth || !(is_too_short(size, depth - 1) || nests_within(data + e.value, size, depth - 1, may_count)))
        return false;
    } else if (is_array && element_sizes[type] < ELEMENT_COUNTED) {
      struct elements similar = e; // the copy lets `e` stay in registers
      (void)array_walk_skip_similar(&similar, SIZE_MAX);
      e.next = similar.next;
    }
  }
  return true;
}

bool doc_nests_within(const uint8_t *data, size_t len, size_t depth) {
  return is_too_short(len, depth) || nests_within(data, len, depth, true);
}
