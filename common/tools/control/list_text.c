#include "common/tools/control/list_text.h"

#include "common/bson/doc_array.h"

static const char *join_list(struct arena *a, const bson_t *strings, const char *last_separator) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  uint32_t n = bson_count_keys(strings);
  bson_iter_t it;
  if (!bson_iter_init(&it, strings)) return "";
  for (uint32_t i = 0; bson_iter_next(&it) && BSON_ITER_HOLDS_UTF8(&it); i++) {
    if (i) buf_printf(&text, "%s", i + 1 == n ? last_separator : ", ");
    buf_printf(&text, "%s", bson_iter_utf8(&it, NULL));
  }
  return arena_strdup(a, buf_str(&text));
}

const char *list_text(struct arena *a, const bson_t *strings) {
  return join_list(a, strings, " and ");
}

const char *alternatives_text(struct arena *a, const bson_t *strings) {
  return join_list(a, strings, " or ");
}

const char *names_text(struct arena *a, const struct daemon_list *list) {
  struct bson_array names = {.bson = arena_bson(a)};
  for (size_t i = 0; i < list->n; i++) bson_array_add_str(&names, list->items[i]->name);
  return list_text(a, names.bson);
}

const char *join_sentences(struct arena *a, const char *first, const char *second) {
  if (first && second) return arena_printf(a, "%s %s", first, second);
  return first ? first : second;
}
