// Saves the locks and changes of a prepared write as BSON, and restores them on a later primary. See write.h.
#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/repl/writes/write_internal.h"

struct saving {
  bson_t *array;
  uint32_t n;
};

static void save_lock(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len) {
  struct saving *s = ctx;
  char text[16];
  const char *name;
  struct buf b __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add_byte(&b, (uint8_t)kind);
  buf_add_byte(&b, (uint8_t)mode);
  buf_add(&b, key, len);
  bson_uint32_to_string(s->n++, &name, text, sizeof text);
  BSON_APPEND_BINARY(s->array, name, BSON_SUBTYPE_BINARY, b.data, (uint32_t)b.len);
}

static void save_namespace(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len) {
  struct saving *s = ctx;
  char text[16];
  const char *name;
  if (kind != LOCK_NAMESPACE) return;
  bson_uint32_to_string(s->n++, &name, text, sizeof text);
  bson_append_utf8(s->array, name, -1, (const char *)key, (int)len);
}

void write_save(const struct write *w, bson_t *out) {
  bson_t array;
  BSON_APPEND_ARRAY_BEGIN(out, "ns", &array);
  if (w->open) lock_each(&w->open->owner, save_namespace, &(struct saving){.array = &array});
  bson_append_array_end(out, &array);
  if (w->parts.n) return;
  BSON_APPEND_ARRAY_BEGIN(out, "locks", &array);
  if (w->open) lock_each(&w->open->owner, save_lock, &(struct saving){.array = &array});
  bson_append_array_end(out, &array);
  if (!w->list.n) return;
  changes_so_far(&w->list, &array);
  BSON_APPEND_ARRAY(out, "c", &array);
}

struct part_saving {
  struct saving locks; // those that fn has not received yet
  size_t part_bytes;
  bool (*fn)(void *ctx, const bson_t *saved);
  void *ctx;
  bool ok;
};

static void save_part(struct part_saving *s, const char *field, const bson_t *array) {
  bson_t saved = BSON_INITIALIZER;
  BSON_APPEND_ARRAY(&saved, field, array);
  s->ok = s->fn(s->ctx, &saved);
  bson_destroy(&saved);
}

static void save_lock_in_part(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len) {
  struct part_saving *s = ctx;
  if (!s->ok) return;
  save_lock(&s->locks, kind, mode, key, len);
  if (s->locks.array->len < s->part_bytes) return;
  save_part(s, "locks", s->locks.array);
  bson_reinit(s->locks.array);
  s->locks.n = 0;
}

bool write_save_parts(struct write *w, bool (*fn)(void *ctx, const bson_t *saved), void *ctx) {
  bson_t locks = BSON_INITIALIZER, doc, changes;
  struct part_saving s = {.locks.array = &locks, .part_bytes = w->part_bytes, .fn = fn, .ctx = ctx, .ok = true};
  write_end_part(w);
  lock_each(&w->open->owner, save_lock_in_part, &s);
  if (s.ok && s.locks.n) save_part(&s, "locks", &locks);
  bson_destroy(&locks);
  for (size_t i = 0; s.ok && i < w->parts.n; i++) {
    entry_doc(w->parts.list[i].entry, &doc);
    if (doc_doc(&doc, "c", &changes)) save_part(&s, "c", &changes);
  }
  return s.ok;
}

static bool again(void *ctx, const struct change *c) {
  change_again(ctx, &c->raw);
  return true;
}

bool write_restore(struct write *w, const bson_t *saved) {
  bson_t locks;
  bson_iter_t it;
  for (bool more = doc_doc(saved, "locks", &locks) && bson_iter_init(&it, &locks); more && bson_iter_next(&it);) {
    const uint8_t *b;
    uint32_t len;
    bson_iter_binary(&it, NULL, &len, &b);
    if (len < 2 || !write_take_lock(w, (enum lock_kind)b[0], b + 2, len - 2, (enum lock_mode)b[1])) return false;
  }
  changes_each(saved, again, &w->list); // not split, because a change can depend on the names in the preceding ones
  return true;
}
