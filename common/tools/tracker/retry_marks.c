#include "common/tools/tracker/retry_marks.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"

void retry_marks_add(struct retry_marks *marks, struct retry_mark mark) {
  marks->list = array_grow(marks->list, &marks->capacity, marks->n + 1, sizeof mark);
  marks->list[marks->n++] = mark;
}

void retry_marks_export(const struct retry_marks *marks, const char *field, bson_t *out) {
  struct bson_array list = BSON_ARRAY_BEGIN(out, field);
  for (size_t i = 0; i < marks->n; i++) {
    const struct retry_mark *mark = &marks->list[i];
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&list);
    BSON_APPEND_INT64(one, "key", (int64_t)mark->key);
    if (mark->site) BSON_APPEND_INT64(one, "site", (int64_t)mark->site);
    if (mark->position) doc_append_num(one, "position", mark->position);
    if (mark->event) doc_append_num(one, "event", (int64_t)mark->event);
    bson_array_end_doc(&list, one);
  }
  bson_array_end(out, &list);
}

void retry_marks_import(struct retry_marks *marks, const bson_t *exported, const char *field, size_t first_event) {
  bson_t one;
  for (struct array_reader list = array_at(exported, field); array_next_doc(&list, &one);)
    retry_marks_add(marks, (struct retry_mark){.key = (uint64_t)doc_i64(&one, "key", 0),
                                               .site = (uint64_t)doc_i64(&one, "site", 0),
                                               .position = doc_i64(&one, "position", 0),
                                               .event = first_event + (size_t)doc_i64(&one, "event", 0)});
}

static int by_key_and_position(const void *left, const void *right) {
  const struct retry_mark *a = left, *b = right;
  if (a->key != b->key) return a->key < b->key ? -1 : 1;
  if (a->position != b->position) return a->position < b->position ? -1 : 1;
  return (a->event > b->event) - (a->event < b->event);
}

// Returns the index of the fault that a request retries, or `expected->n` if there is none. The newest fault wins,
// because an application may have abandoned the older ones.
static size_t find_fault(const struct retry_marks *expected, size_t first, const struct retry_mark *retry) {
  size_t best = expected->n;
  bool has_same_site = false;
  for (size_t i = first; i < expected->n; i++) {
    const struct retry_mark *mark = &expected->list[i];
    if (mark->key != retry->key || mark->position > retry->position) break;
    if (has_same_site && mark->site != retry->site) continue;
    has_same_site = mark->site == retry->site;
    best = i;
  }
  return best;
}

void retry_marks_match(struct retry_marks *expected, struct retry_marks *seen, void (*found)(void *ctx, size_t event),
                       void *ctx) {
  if (!expected->n || !seen->n) return;
  qsort(expected->list, expected->n, sizeof *expected->list, by_key_and_position);
  qsort(seen->list, seen->n, sizeof *seen->list, by_key_and_position);
  struct retry_mark *list = expected->list;
  for (size_t i = 0, first = 0; i < seen->n; i++) {
    while (first < expected->n && list[first].key < seen->list[i].key) first++;
    size_t fault = find_fault(expected, first, &seen->list[i]);
    if (fault == expected->n) continue;
    found(ctx, list[fault].event);
    memmove(list + first + 1, list + first, (fault - first) * sizeof *list); // removes the paired mark
    first++;
  }
}
