// Building shapes. The recorder does this for every operation, so the BSON is written directly into a buffer.
#include "common/workload/shape.h"

#include <ctype.h>
#include <string.h>

#include "common/bson/array_key.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/query/match/implied.h"

struct writer {
  struct buf *to;
  bool collated;
};

static uint8_t type_of(const struct elements *e) {
  return e->data[e->at];
}

static struct elements inside(const struct elements *e) {
  return elements_in(e->data + e->value, e->next - e->value);
}

static const char *string_of(const struct elements *e) {
  return (const char *)e->data + e->value + sizeof(uint32_t);
}

// --- writing BSON ---

static void put_name(struct buf *to, uint8_t type, const char *name) {
  buf_add_byte(to, type);
  buf_add(to, name, strlen(name) + 1);
}

static void put_string(struct buf *to, const char *name, const char *text) {
  size_t name_size = strlen(name) + 1, text_size = strlen(text) + 1;
  uint32_t length = htole32((uint32_t)text_size);
  size_t size = 1 + name_size + sizeof length + text_size;
  uint8_t *at = buf_reserve(to, size);
  *at = BSON_TYPE_UTF8;
  memcpy(mempcpy(mempcpy(at + 1, name, name_size), &length, sizeof length), text, text_size);
  to->len += size;
}

static void put_false(struct buf *to, const char *name) {
  put_name(to, BSON_TYPE_BOOL, name);
  buf_add_byte(to, 0);
}

static size_t begin_document(struct buf *to) {
  buf_add_u32le(to, 0);
  return to->len - sizeof(uint32_t);
}

static size_t begin_field(struct buf *to, uint8_t type, const char *name) {
  put_name(to, type, name);
  return begin_document(to);
}

static void end_document(struct buf *to, size_t start) {
  buf_add_byte(to, 0);
  uint32_t size = htole32((uint32_t)(to->len - start));
  memcpy(to->data + start, &size, sizeof size);
}

static const char *index_name(uint32_t i, char text[ARRAY_KEY_BYTES]) {
  const char *name;
  (void)array_key(i, &name, text);
  return name;
}

// --- values ---

static bool is_false(const struct elements *e) {
  bson_value_t value;
  return elements_value(e, &value) && !value_truthy(&value);
}

static const char *regex_placeholder(const char *pattern, const char *options) {
  if (pattern[0] != '^' || strpbrk(options, "imx") != NULL || strchr(pattern, '|') != NULL) return "/?/";
  bool escaped = pattern[1] == '\\' && (pattern[2] == 'Q' || ispunct((unsigned char)pattern[2]));
  bool literal =
      pattern[1] != '\0' && strchr("\\.[(^$*+?{", pattern[1]) == NULL && pattern[2] != '*' && pattern[2] != '?';
  return escaped || literal ? "/^?/" : "/?/";
}

static const char *placeholder(const struct writer *w, const struct elements *e) {
  const char *pattern = (const char *)e->data + e->value;
  switch (type_of(e)) {
  case BSON_TYPE_ARRAY: return "[?]";
  case BSON_TYPE_REGEX: return w->collated ? "/?/" : regex_placeholder(pattern, pattern + strlen(pattern) + 1);
  case BSON_TYPE_UTF8:
  case BSON_TYPE_SYMBOL:
  case BSON_TYPE_DOCUMENT: return w->collated ? "?collated" : "?";
  default: return "?";
  }
}

// A list is represented by the element that restricts the shard key least.
static void put_list(const struct writer *w, const struct elements *list) {
  const char *weakest = "?";
  size_t n = 0, start = begin_field(w->to, BSON_TYPE_ARRAY, elements_name(list));
  for (struct elements e = inside(list); elements_next(&e); n++) {
    const char *text = placeholder(w, &e);
    if (text[1] != '\0' && (weakest[1] == '\0' || strcmp(weakest, "/^?/") == 0)) weakest = text;
  }
  if (n > 0) put_string(w->to, "0", weakest);
  if (n > 1) put_string(w->to, "1", "...");
  end_document(w->to, start);
}

// --- $expr ---

// Returns whether a comparison with this operand implies no bounds, although the operand does not read the document.
static bool is_unbounded(const struct writer *w, const struct elements *e) {
  if (type_of(e) == BSON_TYPE_UTF8) return strcmp(string_of(e), "$$REMOVE") == 0;
  if (type_of(e) != BSON_TYPE_DOCUMENT) return type_of(e) == BSON_TYPE_ARRAY;
  struct elements first = inside(e);
  if (!elements_next(&first) || elements_name(&first)[0] != '$') return w->collated;
  if (strcmp(elements_name(&first), "$literal") != 0 && strcmp(elements_name(&first), "$const") != 0)
    return memmem(first.data, first.end, "\3$rand", sizeof "\3$rand") != NULL;
  return type_of(&first) == BSON_TYPE_ARRAY || strcmp(placeholder(w, &first), "?collated") == 0;
}

// Prisma sends an empty list of values as {$or: []}.
static bool is_empty_or(const struct elements *e) {
  if (type_of(e) != BSON_TYPE_DOCUMENT) return false;
  struct elements first = inside(e);
  if (!elements_find(&first, "$or", strlen("$or")) || type_of(&first) != BSON_TYPE_ARRAY) return false;
  struct elements operands = inside(&first);
  return !elements_next(&operands);
}

// `parent` is the name of the element that contains `e`. For an operand in an array, that is the operator.
static void put_expression(const struct writer *w, const struct elements *e, const char *parent) {
  const char *name = elements_name(e);
  bson_value_t value;
  if (!elements_value(e, &value) || !implied_reads_document(&value)) {
    bool collated = w->collated && type_of(e) == BSON_TYPE_UTF8 && string_of(e)[0] != '$';
    bool unbounded = implied_uses_operator(parent) && is_unbounded(w, e);
    if ((!strcmp(parent, "$or") || !strcmp(parent, "$and")) && (is_false(e) || is_empty_or(e)))
      put_false(w->to, name);
    else
      put_string(w->to, name, collated ? "?collated" : unbounded ? "?unbounded" : "?");
  } else if (type_of(e) == BSON_TYPE_UTF8) {
    put_string(w->to, name, string_of(e));
  } else {
    size_t start = begin_field(w->to, type_of(e), name);
    for (struct elements part = inside(e); elements_next(&part);) put_expression(w, &part, name);
    end_document(w->to, start);
  }
}

// --- filters ---

static void put_conditions(const struct writer *w, struct elements conditions);

// A DBRef is a value, although its first field starts with a dollar sign.
static bool has_operators(const struct elements *e) {
  if (type_of(e) != BSON_TYPE_DOCUMENT) return false;
  struct elements first = inside(e);
  if (!elements_next(&first) || elements_name(&first)[0] != '$') return false;
  const char *name = elements_name(&first);
  return strcmp(name, "$ref") != 0 && strcmp(name, "$id") != 0 && strcmp(name, "$db") != 0;
}

static void put_nested(const struct writer *w, const struct elements *e) {
  size_t start = begin_field(w->to, BSON_TYPE_DOCUMENT, elements_name(e));
  put_conditions(w, inside(e));
  end_document(w->to, start);
}

// Keeps at most two consecutive branches of the same shape, so that the length of a generated list makes no new shape.
static void put_branches(const struct writer *w, const struct elements *list) {
  struct buf *to = w->to;
  size_t start = begin_field(to, BSON_TYPE_ARRAY, elements_name(list)), last = 0, last_size = 0, repeats = 0;
  uint32_t n = 0;
  for (struct elements e = inside(list); elements_next(&e);) {
    if (type_of(&e) != BSON_TYPE_DOCUMENT) continue;
    char text[ARRAY_KEY_BYTES];
    size_t before = to->len, branch = begin_field(to, BSON_TYPE_DOCUMENT, index_name(n, text));
    put_conditions(w, inside(&e));
    end_document(to, branch);
    size_t size = to->len - branch;
    repeats = size == last_size && memcmp(to->data + last, to->data + branch, size) == 0 ? repeats + 1 : 0;
    if (repeats >= 2) {
      to->len = before;
      continue;
    }
    last = branch;
    last_size = size;
    n++;
  }
  end_document(to, start);
}

static void put_regex_operator(const struct writer *w, const struct elements *e) {
  struct elements options = elements_in(e->data, e->end + 1);
  bool has_options = elements_find(&options, "$options", strlen("$options")) && type_of(&options) == BSON_TYPE_UTF8;
  const char *text = "/?/";
  if (!w->collated && type_of(e) == BSON_TYPE_UTF8)
    text = regex_placeholder(string_of(e), has_options ? string_of(&options) : "");
  else if (!has_options && type_of(e) == BSON_TYPE_REGEX)
    text = placeholder(w, e);
  put_string(w->to, "$regex", text);
}

static bool is_one_of(const char *name, const char *a, const char *b, const char *c) {
  return strcmp(name, a) == 0 || strcmp(name, b) == 0 || strcmp(name, c) == 0;
}

static void put_operator(const struct writer *w, const struct elements *e) {
  const char *name = elements_name(e);
  bool array = type_of(e) == BSON_TYPE_ARRAY, document = type_of(e) == BSON_TYPE_DOCUMENT;
  if (array && is_one_of(name, "$in", "$nin", "$all"))
    put_list(w, e);
  else if (array && is_one_of(name, "$and", "$or", "$nor"))
    put_branches(w, e);
  else if (document && (strcmp(name, "$not") == 0 || strcmp(name, "$elemMatch") == 0))
    put_nested(w, e);
  else if (strcmp(name, "$expr") == 0)
    put_expression(w, e, "");
  else if (strcmp(name, "$exists") == 0 && is_false(e))
    put_false(w->to, name);
  else if (strcmp(name, "$regex") == 0)
    put_regex_operator(w, e);
  else if (strcmp(name, "$options") != 0 && strcmp(name, "$comment") != 0)
    put_string(w->to, name, placeholder(w, e));
}

// The field names inside a compared document are part of its value, so the whole document becomes one placeholder.
static void put_conditions(const struct writer *w, struct elements conditions) {
  while (elements_next(&conditions)) {
    if (elements_name(&conditions)[0] == '$')
      put_operator(w, &conditions);
    else if (has_operators(&conditions))
      put_nested(w, &conditions);
    else
      put_string(w->to, elements_name(&conditions), placeholder(w, &conditions));
  }
}

void shape_append(struct buf *to, const bson_t *filter, bool collated) {
  size_t start = begin_document(to);
  put_conditions(&(struct writer){to, collated}, elements_of(filter));
  end_document(to, start);
}

bool is_collated(const bson_t *options, const bson_t *default_collation) {
  bson_t own;
  bool has_own = options != NULL && doc_doc(options, "collation", &own) && !bson_empty(&own);
  const bson_t *collation = has_own ? &own : default_collation;
  return collation != NULL && strcmp(doc_str(collation, "locale", "simple"), "simple") != 0;
}
