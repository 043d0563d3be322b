// Saves the locks and changes of a prepared write as BSON, and restores them on a later primary. See write.h.
#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/repl/writes/redirects.h"
#include "common/repl/writes/write_internal.h"
#include "common/store/change_reader.h"

static void save_lock(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len) {
  struct bson_array *array = ctx;
  struct buf b __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add_byte(&b, (uint8_t)kind);
  buf_add_byte(&b, (uint8_t)mode);
  buf_add(&b, key, len);
  bson_append_binary(array->bson, bson_array_next_key(array), -1, BSON_SUBTYPE_BINARY, b.data, (uint32_t)b.len);
}

static void save_namespace(void *ctx, enum lock_kind kind, enum lock_mode mode, const uint8_t *key, size_t len) {
  struct bson_array *array = ctx;
  if (kind != LOCK_NAMESPACE) return;
  bson_append_utf8(array->bson, bson_array_next_key(array), -1, (const char *)key, (int)len);
}

void write_save(const struct write *w, bson_t *out) {
  struct bson_array namespaces = BSON_ARRAY_BEGIN(out, "ns");
  if (w->open) lock_each(&w->open->owner, save_namespace, &namespaces);
  bson_array_end(out, &namespaces);
  if (w->parts.n) return;
  struct bson_array locks = BSON_ARRAY_BEGIN(out, "locks");
  if (w->open) lock_each(&w->open->owner, save_lock, &locks);
  bson_array_end(out, &locks);
  if (!w->list.n) return;
  bson_t changes;
  changes_so_far(&w->list, &changes);
  BSON_APPEND_ARRAY(out, "c", &changes);
  const struct change_operations *o = &w->list.operations;
  if (o->n > 1) BSON_APPEND_BINARY(out, "starts", BSON_SUBTYPE_BINARY, o->starts.data, o->n * sizeof(uint32_t));
}

struct part_saving {
  struct bson_array locks; // those that fn has not received yet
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
  if (s->locks.bson->len < s->part_bytes) return;
  save_part(s, "locks", s->locks.bson);
  bson_reinit(s->locks.bson);
  s->locks.n = 0;
}

bool write_save_parts(struct write *w, bool (*fn)(void *ctx, const bson_t *saved), void *ctx) {
  bson_t locks = BSON_INITIALIZER, doc, changes;
  struct part_saving s = {.locks.bson = &locks, .part_bytes = w->part_bytes, .fn = fn, .ctx = ctx, .ok = true};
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

static void restore_operations(struct change_list *l, const bson_t *saved) {
  bson_value_t starts;
  if (!doc_value(saved, "starts", &starts) || starts.value_type != BSON_TYPE_BINARY) return;
  buf_add(&l->operations.starts, starts.value.v_binary.data, starts.value.v_binary.data_len);
  l->operations.n = BSON_MIN(starts.value.v_binary.data_len / sizeof(uint32_t), l->n);
}

bool write_restore(struct write *w, const bson_t *saved) {
  for (bson_iter_t it = doc_children(saved, "locks"); bson_iter_next(&it);) {
    const uint8_t *b;
    uint32_t len;
    bson_iter_binary(&it, NULL, &len, &b);
    if (len < 2 || !write_take_lock(w, (enum lock_kind)b[0], b + 2, len - 2, (enum lock_mode)b[1])) return false;
  }
  changes_each(saved, again, &w->list); // not split, because a change can depend on the names in the preceding ones
  restore_operations(&w->list, saved);
  write_seal(w);
  return true;
}
