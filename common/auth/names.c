// See names.h.
#include "common/auth/names.h"

#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

const char *id_name(const char *id) {
  return strchr(id, '.') + 1;
}

bool id_is_of(const char *id, const char *db) {
  size_t len = strlen(db);
  return !strncmp(id, db, len) && id[len] == '.';
}

void id_append(const char *id, const char *kind, bson_t *doc) {
  BSON_APPEND_UTF8(doc, kind, id_name(id));
  bson_append_utf8(doc, "db", -1, id, (int)strcspn(id, "."));
}

static void free_seen(void *arg) {
  map_free(arg, NULL);
}

void names_add(struct names *s, const char *id) {
  if (!s->seen) arena_on_free(s->arena, free_seen, s->seen = map_new());
  if (map_puts(s->seen, id, (void *)id)) return;
  ARENA_PUSH(s->arena, s->ids, s->n, s->cap, id);
}

bool names_have(const struct names *s, const char *id) {
  return s->seen && map_gets(s->seen, id);
}

[[nodiscard]] static bool parse_one(struct names *s, const bson_iter_t *it, const char *kind, const char *db,
                                    struct error *err) {
  const bson_t *doc = ITER_DOC(it);
  const char *name = BSON_ITER_HOLDS_UTF8(it) ? bson_iter_utf8(it, NULL) : doc_str(doc, kind, "");
  if (!BSON_ITER_HOLDS_UTF8(it)) db = doc_str(doc, "db", "");
  if (!*name || !*db || strchr(db, '.'))
    return error_set(err, ERR_BadValue, "A %s is named by a string, or by {%s: NAME, db: DATABASE}", kind, kind);
  names_add(s, arena_printf(s->arena, "%s.%s", db, name));
  return true;
}

bool names_parse(struct names *s, const bson_t *doc, const char *field, const char *kind, const char *db,
                 struct error *err) {
  bson_iter_t it;
  if (!doc_get(doc, field, &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!BSON_ITER_HOLDS_ARRAY(&it)) return parse_one(s, &it, kind, db, err);
  size_t n = 0;
  for (bson_iter_t one = iter_children(&it); bson_iter_next(&one);) {
    if (++n > MOST_NAMES) return error_set(err, ERR_BadValue, "More than %d %ss are named", MOST_NAMES, kind);
    if (!parse_one(s, &one, kind, db, err)) return false;
  }
  return true;
}

void names_append_roles(const struct names *s, const struct names *without, bson_t *doc, const char *field) {
  struct bson_array array = BSON_ARRAY_BEGIN(doc, field);
  for (size_t i = 0; i < s->n; i++) {
    if (without && names_have(without, s->ids[i])) continue;
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&array);
    id_append(s->ids[i], "role", one);
    bson_array_end_doc(&array, one);
  }
  bson_array_end(doc, &array);
}
