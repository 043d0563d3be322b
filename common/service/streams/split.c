// Splitting large events. See split.h.
#include "common/service/streams/split.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"

enum { OVERHEAD_BYTES = 1024 }; // splitEvent, and _id without the event's identity

bool event_is_too_large(const bson_t *event) {
  return event->len > DOC_MAX_BYTES;
}

struct field {
  bson_iter_t at;
  size_t bytes, place;
};

static int by_size(const void *a, const void *b) {
  const struct field *x = a, *y = b;
  if (x->bytes != y->bytes) return x->bytes < y->bytes ? -1 : 1;
  return x->place < y->place ? -1 : 1;
}

static size_t collect(struct arena *a, const bson_t *event, struct field **out) {
  struct field *list = *out = arena_alloc(a, (bson_count_keys(event) + 1) * sizeof *list);
  size_t n = 0;
  for (bson_iter_t it = doc_iter(event); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "_id") == 0) continue;
    list[n] = (struct field){.at = it, .bytes = it.next_off - it.off, .place = n};
    n++;
  }
  qsort(list, n, sizeof *list, by_size);
  return n;
}

// How many of the fields fit into one fragment.
static size_t fit(const struct stream_place *event, const struct field *list, size_t n) {
  size_t bytes = OVERHEAD_BYTES + strlen(event->identity), i = 0;
  while (i < n && bytes + list[i].bytes <= DOC_MAX_BYTES) bytes += list[i++].bytes;
  return i ? i : bytes + list[0].bytes <= EVENT_MAX_BYTES; // a document of the maximum size has a fragment to itself
}

static const bson_t *fragment(struct arena *a, const struct stream_place *event, const struct field *list, size_t n,
                              uint32_t number, uint32_t of) {
  struct stream_place p = *event;
  bson_t split, *out = arena_bson(a);
  p.fragment = number;
  BSON_APPEND_DOCUMENT(out, "_id", place_token(a, &p));
  BSON_APPEND_DOCUMENT_BEGIN(out, "splitEvent", &split);
  BSON_APPEND_INT32(&split, "fragment", (int32_t)number);
  BSON_APPEND_INT32(&split, "of", (int32_t)of);
  bson_append_document_end(out, &split);
  for (size_t i = 0; i < n; i++) doc_append_iter(out, NULL, &list[i].at);
  return out;
}

bool event_split(struct arena *a, const bson_t *event, const bson_t ***fragments, uint32_t *n, struct error *err) {
  struct field *list;
  struct stream_place p;
  bson_t id;
  size_t fields = collect(a, event, &list);
  *n = 0;
  if (!doc_doc(event, "_id", &id) || !place_of_token(a, &id, &p, err)) return false;
  for (size_t at = 0, count; at < fields; at += count, (*n)++) {
    count = fit(&p, list + at, fields - at);
    if (!count)
      return error_set(err, ERR_BSONObjectTooLarge, "the field %s of a change event is too large to be given out",
                       bson_iter_key(&list[at].at));
  }
  *fragments = arena_alloc(a, *n * sizeof **fragments);
  size_t at = 0;
  for (uint32_t i = 0; i < *n; i++) {
    size_t count = fit(&p, list + at, fields - at);
    (*fragments)[i] = fragment(a, &p, list + at, count, i + 1, *n);
    at += count;
  }
  return true;
}

// --- between a shard and a router ---

const bson_t *event_slice(struct arena *a, const bson_t *event, struct stream_place at, uint32_t i) {
  enum { SLICE_BYTES = DOC_MAX_BYTES / 2 };
  uint32_t from = i * SLICE_BYTES;
  if (from >= event->len) return NULL;
  bool last = event->len - from <= SLICE_BYTES;
  bson_t *out = arena_bson(a);
  at.fragment = last ? PLACE_LAST_FRAGMENT : i + 1;
  BSON_APPEND_DOCUMENT(out, "_id", place_token(a, &at));
  BSON_APPEND_BOOL(out, "first", i == 0);
  BSON_APPEND_BINARY(out, STREAM_SLICE, BSON_SUBTYPE_BINARY, bson_get_data(event) + from,
                     last ? event->len - from : SLICE_BYTES);
  return out;
}

const bson_t *event_join(struct arena *a, struct buf *bytes, const bson_t *slice) {
  bson_value_t v;
  bson_t whole;
  if (!doc_value(slice, STREAM_SLICE, &v) || v.value_type != BSON_TYPE_BINARY) return NULL;
  if (doc_bool(slice, "first", false)) bytes->len = 0;
  buf_add(bytes, v.value.v_binary.data, v.value.v_binary.data_len);
  // The event begins with its length, so this fails until all slices have arrived.
  if (!bson_init_static(&whole, bytes->data, bytes->len)) return NULL;
  const bson_t *event = doc_copy(a, &whole);
  buf_free(bytes);
  return event;
}
