// Computing and applying patches. See patch.h.
#include "common/bson/patch.h"

#include <zlib.h>

#include "common/base/buf.h"
#include "common/bson/elements.h"
#include "common/bson/writer.h"

enum {
  NUMBER = sizeof(uint32_t),
  OLD_SIZE_AT = 0,
  NEW_SIZE_AT = NUMBER,
  CHECKSUM_AT = 2 * NUMBER,
  HEAD_BYTES = 3 * NUMBER, // the size of the header of a patch, and also of an edit
  // A search for a field that the old version lacks reads the rest of its level, so the number of these is limited.
  MAX_FAILED_SEARCHES = 8,
  // Smaller values are replaced as a whole, because edits inside them would save nothing.
  MIN_NESTED_BYTES = 32,
};

static uint32_t read_number(const uint8_t *at) {
  uint32_t n;
  memcpy(&n, at, sizeof n);
  return le32toh(n);
}

// --- computing ---

struct maker {
  struct buf out;
  const uint8_t *old;
  size_t max_bytes;
  uLong checksum;
  unsigned failed_searches;
  bool too_large;
};

static void add_edit(struct maker *m, const uint8_t *old, size_t removed, const uint8_t *bytes, size_t added) {
  if (!removed && !added) return;
  m->too_large |= m->out.len + HEAD_BYTES + added > m->max_bytes;
  if (m->too_large) return;
  buf_add_u32le(&m->out, (uint32_t)(old - m->old));
  buf_add_u32le(&m->out, (uint32_t)removed);
  buf_add_u32le(&m->out, (uint32_t)added);
  buf_add(&m->out, bytes, added);
  m->checksum = crc32(m->checksum, old, (uInt)removed);
}

static bool same_name(const struct elements *a, const struct elements *b) {
  return elements_name_length(a) == elements_name_length(b) &&
         !memcmp(elements_name(a), elements_name(b), elements_name_length(a));
}

static void compare_documents(struct maker *m, struct elements old, struct elements new);

// Compares two elements that have the same name.
static void compare_elements(struct maker *m, const struct elements *old, const struct elements *new) {
  const uint8_t *x = old->data + old->at, *y = new->data + new->at;
  size_t was = old->next - old->at, is = new->next - new->at;
  if (was == is && !memcmp(x, y, is)) return;
  if (*x == *y && (*x == BSON_TYPE_DOCUMENT || *x == BSON_TYPE_ARRAY) && is >= MIN_NESTED_BYTES)
    compare_documents(m, elements_in(old->data + old->value, old->next - old->value),
                      elements_in(new->data + new->value, new->next - new->value));
  else
    add_edit(m, x, was, y, is);
}

// Advances `old` to its next element with the name of `new`. If there is none, `old` stays where it is.
static bool find_counterpart(struct maker *m, struct elements *old, const struct elements *new) {
  struct elements e = *old;
  if (!elements_next(&e)) return false;
  bool found = same_name(&e, new);
  if (!found && m->failed_searches < MAX_FAILED_SEARCHES) {
    found = elements_find(&e, elements_name(new), elements_name_length(new));
    m->failed_searches += !found;
  }
  if (found) *old = e;
  return found;
}

static void compare_documents(struct maker *m, struct elements old, struct elements new) {
  if (old.end != new.end) add_edit(m, old.data, NUMBER, new.data, NUMBER);
  size_t old_from = NUMBER, new_from = NUMBER; // the bytes from here on have no counterpart so far
  while (!m->too_large && elements_next(&new)) {
    if (!find_counterpart(m, &old, &new)) continue;
    add_edit(m, old.data + old_from, old.at - old_from, new.data + new_from, new.at - new_from);
    compare_elements(m, &old, &new);
    old_from = old.next;
    new_from = new.next;
  }
  add_edit(m, old.data + old_from, old.end - old_from, new.data + new_from, new.end - new_from);
}

bool patch_make(struct arena *a, const bson_t *before, const bson_t *after, size_t max_bytes, struct patch *out) {
  struct maker m = {.old = bson_get_data(before), .max_bytes = max_bytes, .too_large = max_bytes < HEAD_BYTES};
  buf_add_u32le(&m.out, before->len);
  buf_add_u32le(&m.out, after->len);
  buf_add_u32le(&m.out, 0);
  compare_documents(&m, elements_of(before), elements_of(after));
  writer_set_u32(m.out.data + CHECKSUM_AT, m.checksum);
  if (!m.too_large) *out = (struct patch){arena_memdup(a, m.out.data, m.out.len), m.out.len};
  buf_free(&m.out);
  return !m.too_large;
}

// --- applying ---

static size_t offset_after(struct patch p, const struct patch_edit *e) {
  return e->bytes ? (size_t)(e->bytes - p.data) + e->added : HEAD_BYTES;
}

bool patch_next(struct patch p, struct patch_edit *e) {
  size_t at = offset_after(p, e);
  if (at + HEAD_BYTES > p.len) return false;
  const uint8_t *head = p.data + at;
  uint32_t added = read_number(head + HEAD_BYTES - NUMBER);
  if (added > p.len - at - HEAD_BYTES) return false;
  *e = (struct patch_edit){read_number(head), read_number(head + NUMBER), added, head + HEAD_BYTES};
  return true;
}

uint32_t patch_new_size(struct patch p) {
  return p.len < HEAD_BYTES ? 0 : read_number(p.data + NEW_SIZE_AT);
}

bool patch_is_in_place(struct patch p) {
  for (struct patch_edit e = {0}; patch_next(p, &e);)
    if (e.removed != e.added) return false;
  return true;
}

bool patch_fits(struct patch p, const bson_t *old) {
  if (p.len < HEAD_BYTES || read_number(p.data + OLD_SIZE_AT) != old->len) return false;
  struct patch_edit e = {0};
  size_t size = old->len, end = 0;
  uLong checksum = 0;
  while (patch_next(p, &e)) {
    if (e.at < end || e.at > old->len || e.removed > old->len - e.at) return false;
    checksum = crc32(checksum, bson_get_data(old) + e.at, e.removed);
    size = size - e.removed + e.added;
    end = (size_t)e.at + e.removed;
  }
  return offset_after(p, &e) == p.len && size == patch_new_size(p) && checksum == read_number(p.data + CHECKSUM_AT);
}

const bson_t *patch_apply(struct arena *a, struct patch p, const bson_t *old) {
  const uint8_t *from = bson_get_data(old);
  uint8_t *made = arena_alloc(a, patch_new_size(p)), *to = made;
  size_t done = 0;
  for (struct patch_edit e = {0}; patch_next(p, &e); done = (size_t)e.at + e.removed) {
    to = mempcpy(to, from + done, e.at - done);
    to = mempcpy(to, e.bytes, e.added);
  }
  memcpy(to, from + done, old->len - done);
  return arena_bson_view(a, made, patch_new_size(p));
}
