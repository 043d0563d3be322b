// Building an entry of the log, and reading one.
#include "common/store/change.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/path.h"
#include "common/query/time_series.h"

enum {
  ENTRY_OVERHEAD = 64,
  // Where the times are in {ts, wall, ...}: after the length, and each after its type and name.
  TS_AT = 4 + 1 + 3,
  WALL_AT = TS_AT + 8 + 1 + 5,
};

void changes_init(struct change_list *l) {
  *l = (struct change_list){.bytes = ENTRY_OVERHEAD};
}

void changes_cleanup(struct change_list *l) {
  if (l->made) bson_destroy(&l->doc);
}

static void close_entry(struct change_list *l) {
  if (l->open) bson_append_array_end(&l->doc, &l->changes);
  l->open = false;
}

void changes_clear(struct change_list *l) {
  close_entry(l);
  l->n = 0;
  l->patched_bytes = 0;
  l->bytes = ENTRY_OVERHEAD;
}

// The entry's beginning, in the memory of the one before. The times are known when it is finished.
static void open_entry(struct change_list *l) {
  if (l->made)
    bson_reinit(&l->doc);
  else
    bson_init(&l->doc);
  doc_append_ts(&l->doc, "ts", 0);
  BSON_APPEND_DATE_TIME(&l->doc, "wall", 0);
  BSON_APPEND_ARRAY_BEGIN(&l->doc, "c", &l->changes);
  l->made = l->open = true;
  l->has_named = false;
}

static void write_time(struct change_list *l, size_t at, uint64_t value) {
  uint64_t little = BSON_UINT64_TO_LE(value);
  memcpy((uint8_t *)(uintptr_t)bson_get_data(&l->doc) + at, &little, sizeof little);
}

const bson_t *changes_finish(struct change_list *l, uint64_t ts, int64_t wall_ms) {
  if (!l->n) open_entry(l);
  close_entry(l);
  if (l->at) doc_append_ts(&l->doc, "at", l->at);
  if (l->prepared_at) doc_append_ts(&l->doc, "prepared", l->prepared_at);
  write_time(l, TS_AT, ts);
  write_time(l, WALL_AT, (uint64_t)wall_ms);
  return &l->doc;
}

uint64_t entry_ts(const bson_t *entry) {
  uint64_t ts;
  return doc_timestamp(entry, "ts", &ts) ? ts : 0;
}

// --- building ---

static void begin(struct change_list *l, bson_t *change, const char *kind) {
  char buffer[16];
  const char *name;
  if (!l->n) open_entry(l);
  bson_uint32_to_string(l->n++, &name, buffer, sizeof buffer);
  BSON_APPEND_DOCUMENT_BEGIN(&l->changes, name, change);
  BSON_APPEND_UTF8(change, "k", kind);
}

static void begin_of(struct change_list *l, bson_t *change, const char *kind, const uint8_t uuid[16]) {
  begin(l, change, kind);
  doc_append_uuid(change, "u", uuid);
}

static void end(struct change_list *l, bson_t *change) {
  if (l->of_move) BSON_APPEND_BOOL(change, "m", true);
  if (l->position) doc_append_num(change, "z", l->position);
  bson_append_document_end(&l->changes, change);
  l->bytes = l->changes.len + ENTRY_OVERHEAD;
}

static void append_key(bson_t *change, const char *name, struct key k) {
  BSON_APPEND_BINARY(change, name, BSON_SUBTYPE_BINARY, k.data ? k.data : (const uint8_t *)"", (uint32_t)k.len);
}

static void begin_document(struct change_list *l, bson_t *change, const char *kind, const struct collection *c,
                           struct document_place at) {
  begin_of(l, change, kind, c->uuid);
  doc_append_num(change, "f", at.file);
  doc_append_num(change, "r", at.rid);
}

static bool is_id_only(const bson_t *key) {
  bson_iter_t it;
  return !bson_iter_init(&it, key) || !bson_iter_next(&it) ||
         (strcmp(bson_iter_key(&it), "_id") == 0 && !bson_iter_next(&it));
}

// Readers of the log find the collection by its name, also when it has another one since, or is gone. One without a
// name (a file's, not yet a collection's) is nothing to them.
static void append_name(struct change_list *l, bson_t *change, const struct collection *c) {
  if (!c->ns || c->internal || (l->has_named && !memcmp(l->named, c->uuid, sizeof l->named))) return;
  BSON_APPEND_UTF8(change, "ns", c->ns);
  if (!is_id_only(c->shard_key)) BSON_APPEND_DOCUMENT(change, "sk", c->shard_key);
  if (c->kind == COLLECTION_TIME_SERIES) BSON_APPEND_BOOL(change, "series", true);
  memcpy(l->named, c->uuid, sizeof l->named);
  l->has_named = true;
}

static bool keeps_images(const struct collection *c) {
  bson_t images;
  return !bson_empty(c->options) && doc_doc(c->options, "changeStreamPreAndPostImages", &images) &&
         doc_bool(&images, "enabled", false);
}

static void put(struct change_list *l, const char *kind, const struct collection *c, uint32_t file, int64_t rid,
                const bson_t *doc, bool replaces) {
  bson_t change;
  begin_document(l, &change, kind, c, (struct document_place){file, rid});
  BSON_APPEND_DOCUMENT(&change, "d", doc);
  if (replaces) BSON_APPEND_BOOL(&change, "o", true);
  if (!kind[1]) append_name(l, &change, c);
  end(l, &change);
}

void change_put(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  put(l, "p", c, file, rid, doc, false);
}

void change_replace(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  put(l, "p", c, file, rid, doc, true);
}

// The part of a change of place that nobody but the files has to know.
static void leave_place(struct change_list *l, const struct collection *c, struct document_place at,
                        const bson_t *before) {
  bson_t change;
  bson_value_t id;
  begin_document(l, &change, "d", c, at);
  if (doc_value(before, "_id", &id)) doc_append_value(&change, "i", &id);
  BSON_APPEND_BOOL(&change, "q", true);
  append_name(l, &change, c);
  end(l, &change);
}

// Appends the key of a measurement if `c` is a time series collection, and returns whether it is.
static bool append_measurement_key(bson_t *change, const struct collection *c, const bson_t *doc) {
  struct time_series series;
  bson_t key;
  bson_value_t v;
  if (c->kind != COLLECTION_TIME_SERIES || !time_series_of(c->options, &series)) return false;
  BSON_APPEND_DOCUMENT_BEGIN(change, "key", &key);
  if (doc_value(doc, "_id", &v)) doc_append_value(&key, "_id", &v);
  if (strcmp(series.time_field, "_id") != 0 && doc_value(doc, series.time_field, &v))
    doc_append_value(&key, series.time_field, &v);
  BSON_APPEND_INT64(&key, MEASUREMENT_HASH, time_series_hash(&series, doc));
  return bson_append_document_end(change, &key);
}

static void append_document_key(bson_t *change, const bson_t *shard_key, const bson_t *doc) {
  bson_t key;
  bson_iter_t it;
  bson_value_t v;
  BSON_APPEND_DOCUMENT_BEGIN(change, "key", &key);
  for (bool more = bson_iter_init(&it, shard_key); more && bson_iter_next(&it);)
    if (path_get(doc, bson_iter_key(&it), &v)) doc_append_value(&key, bson_iter_key(&it), &v);
  if (!doc_has(shard_key, "_id") && doc_value(doc, "_id", &v)) doc_append_value(&key, "_id", &v);
  bson_append_document_end(change, &key);
}

static bool has_same_key(const bson_t *shard_key, const bson_t *a, const bson_t *b) {
  bson_iter_t it;
  bson_value_t x, y;
  for (bool more = bson_iter_init(&it, shard_key); more && bson_iter_next(&it);) {
    bool in_a = path_get(a, bson_iter_key(&it), &x), in_b = path_get(b, bson_iter_key(&it), &y);
    if (in_a != in_b || (in_a && value_compare(&x, &y) != 0)) return false;
  }
  return true;
}

void change_update(struct change_list *l, const struct collection *c, struct document_place to, const bson_t *before,
                   const bson_t *after, const bson_t *outline, const struct document_place *from) {
  bson_t change;
  if (from) leave_place(l, c, *from, before);
  begin_document(l, &change, "p", c, to);
  BSON_APPEND_DOCUMENT(&change, "d", after);
  BSON_APPEND_BOOL(&change, "o", true);
  if (outline) BSON_APPEND_DOCUMENT(&change, "w", outline);
  if (!append_measurement_key(&change, c, before) && !has_same_key(c->shard_key, before, after))
    append_document_key(&change, c->shard_key, before);
  if (keeps_images(c)) BSON_APPEND_DOCUMENT(&change, "b", before);
  append_name(l, &change, c);
  end(l, &change);
}

void change_patch(struct change_list *l, const struct collection *c, struct document_place at, const bson_t *before,
                  const bson_t *excerpt, const bson_t *outline, struct patch patch) {
  bson_t change;
  begin_document(l, &change, "patch", c, at);
  BSON_APPEND_DOCUMENT(&change, "d", excerpt);
  BSON_APPEND_BOOL(&change, "o", true);
  BSON_APPEND_DOCUMENT(&change, "w", outline);
  BSON_APPEND_BINARY(&change, "p", BSON_SUBTYPE_BINARY, patch.data, (uint32_t)patch.len);
  l->patched_bytes += patch_new_size(patch);
  if (!append_measurement_key(&change, c, before) && !has_same_key(c->shard_key, before, excerpt))
    append_document_key(&change, c->shard_key, before);
  if (keeps_images(c)) BSON_APPEND_DOCUMENT(&change, "b", before);
  append_name(l, &change, c);
  end(l, &change);
}

void change_remove(struct change_list *l, const struct collection *c, struct document_place at, const bson_t *before) {
  bson_t change;
  bson_value_t id;
  begin_document(l, &change, "d", c, at);
  if (doc_value(before, "_id", &id))
    doc_append_value(&change, "i", &id);
  else
    BSON_APPEND_NULL(&change, "i");
  if (!append_measurement_key(&change, c, before) && !is_id_only(c->shard_key))
    append_document_key(&change, c->shard_key, before);
  if (keeps_images(c)) BSON_APPEND_DOCUMENT(&change, "b", before);
  append_name(l, &change, c);
  end(l, &change);
}

void change_copy(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  put(l, "copy", c, file, rid, doc, false);
}

static void take_out(struct change_list *l, const char *kind, const struct collection *c, uint32_t file, int64_t rid,
                     const bson_value_t *id) {
  bson_t change;
  begin_of(l, &change, kind, c->uuid);
  doc_append_num(&change, "f", file);
  doc_append_num(&change, "r", rid);
  doc_append_value(&change, "i", id);
  if (!kind[1]) append_name(l, &change, c);
  end(l, &change);
}

void change_delete(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid,
                   const bson_value_t *id) {
  take_out(l, "d", c, file, rid, id);
}

void change_uncopy(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid,
                   const bson_value_t *id) {
  take_out(l, "uncopy", c, file, rid, id);
}

void change_create(struct change_list *l, const uint8_t uuid[16], const char *ns, const bson_t *options, uint32_t file,
                   const bson_t *shard_key, const bson_t *indexes) {
  bson_t change;
  begin_of(l, &change, "create", uuid);
  BSON_APPEND_UTF8(&change, "ns", ns);
  BSON_APPEND_DOCUMENT(&change, "o", options);
  doc_append_num(&change, "f", file);
  BSON_APPEND_DOCUMENT(&change, "sk", shard_key);
  BSON_APPEND_ARRAY(&change, "x", indexes);
  end(l, &change);
}

void change_drop(struct change_list *l, const uint8_t uuid[16], const char *from) {
  bson_t change;
  begin_of(l, &change, "drop", uuid);
  BSON_APPEND_UTF8(&change, "from", from);
  end(l, &change);
}

void change_drop_view(struct change_list *l, const uint8_t uuid[16], const char *from) {
  bson_t change;
  begin_of(l, &change, "drop", uuid);
  BSON_APPEND_UTF8(&change, "from", from);
  BSON_APPEND_BOOL(&change, "view", true);
  end(l, &change);
}

void change_rename(struct change_list *l, const uint8_t uuid[16], const char *from, const char *ns,
                   const uint8_t *drop_target) {
  bson_t change;
  begin_of(l, &change, "rename", uuid);
  BSON_APPEND_UTF8(&change, "from", from);
  BSON_APPEND_UTF8(&change, "ns", ns);
  if (drop_target) doc_append_uuid(&change, "dropTarget", drop_target);
  end(l, &change);
}

void change_options(struct change_list *l, const uint8_t uuid[16], const bson_t *options) {
  bson_t change;
  begin_of(l, &change, "options", uuid);
  BSON_APPEND_DOCUMENT(&change, "o", options);
  end(l, &change);
}

void change_shard_key(struct change_list *l, const uint8_t uuid[16], const bson_t *key) {
  bson_t change;
  begin_of(l, &change, "shardkey", uuid);
  BSON_APPEND_DOCUMENT(&change, "sk", key);
  end(l, &change);
}

static void declare(struct change_list *l, const char *kind, const uint8_t uuid[16], uint32_t id, const bson_t *spec) {
  bson_t change;
  begin_of(l, &change, kind, uuid);
  doc_append_num(&change, "id", id);
  BSON_APPEND_DOCUMENT(&change, "x", spec);
  end(l, &change);
}

void change_index(struct change_list *l, const uint8_t uuid[16], uint32_t id, const bson_t *spec) {
  declare(l, "index", uuid, id, spec);
}

void change_respec(struct change_list *l, const uint8_t uuid[16], uint32_t id, const bson_t *spec) {
  declare(l, "respec", uuid, id, spec);
}

void change_index_build(struct change_list *l, const uint8_t uuid[16], uint32_t id, uint32_t file, int64_t after_rid,
                        int32_t n) {
  bson_t change;
  begin_of(l, &change, "build", uuid);
  doc_append_num(&change, "id", id);
  doc_append_num(&change, "f", file);
  doc_append_num(&change, "a", after_rid);
  doc_append_num(&change, "n", n);
  end(l, &change);
}

void change_index_ready(struct change_list *l, const uint8_t uuid[16], uint32_t id) {
  bson_t change;
  begin_of(l, &change, "ready", uuid);
  doc_append_num(&change, "id", id);
  end(l, &change);
}

void change_unindex(struct change_list *l, const uint8_t uuid[16], uint32_t id, const char *from, const char *name) {
  bson_t change;
  begin_of(l, &change, "unindex", uuid);
  doc_append_num(&change, "id", id);
  BSON_APPEND_UTF8(&change, "from", from);
  BSON_APPEND_UTF8(&change, "name", name);
  end(l, &change);
}

static void begin_range(struct change_list *l, bson_t *change, const char *kind, const uint8_t uuid[16], uint32_t file,
                        struct key min, struct key max) {
  begin_of(l, change, kind, uuid);
  doc_append_num(change, "f", file);
  append_key(change, "min", min);
  append_key(change, "max", max);
}

void change_file(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max) {
  bson_t change;
  begin_range(l, &change, "file", uuid, file, min, max);
  end(l, &change);
}

void change_adopt(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max) {
  bson_t change;
  begin_range(l, &change, "adopt", uuid, file, min, max);
  end(l, &change);
}

void change_merge(struct change_list *l, const uint8_t uuid[16], uint32_t file, const uint32_t *from, size_t n) {
  bson_t change, list;
  begin_of(l, &change, "merge", uuid);
  doc_append_num(&change, "f", file);
  BSON_APPEND_ARRAY_BEGIN(&change, "from", &list);
  for (size_t i = 0; i < n; i++) {
    char buffer[16];
    const char *name;
    bson_uint32_to_string((uint32_t)i, &name, buffer, sizeof buffer);
    doc_append_num(&list, name, from[i]);
  }
  bson_append_array_end(&change, &list);
  end(l, &change);
}

void change_unfile(struct change_list *l, const uint8_t uuid[16], uint32_t file) {
  bson_t change;
  begin_of(l, &change, "unfile", uuid);
  doc_append_num(&change, "f", file);
  end(l, &change);
}

void change_range_delete(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max,
                         int32_t n) {
  bson_t change;
  begin_range(l, &change, "range", uuid, file, min, max);
  doc_append_num(&change, "n", n);
  end(l, &change);
}

void change_depart(struct change_list *l, const uint8_t uuid[16], uint64_t left_at) {
  bson_t change;
  begin_of(l, &change, "depart", uuid);
  doc_append_ts(&change, "left", left_at);
  end(l, &change);
}

void change_orphans(struct change_list *l, const struct collection *c, const bson_t *ids) {
  bson_t change;
  begin_of(l, &change, "noop", c->uuid);
  BSON_APPEND_UTF8(&change, "ns", c->ns);
  BSON_APPEND_ARRAY(&change, "orphans", ids);
  end(l, &change);
}

void change_session(struct change_list *l, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                    const bson_t *reply, const struct collection *c, const struct key *shard_key) {
  bson_t change;
  begin(l, &change, "session");
  doc_append_uuid(&change, "l", lsid);
  BSON_APPEND_INT64(&change, "t", txn_number);
  BSON_APPEND_INT32(&change, "s", stmt_id);
  BSON_APPEND_DOCUMENT(&change, "r", reply);
  if (c) doc_append_uuid(&change, "u", c->uuid);
  if (c && shard_key) append_key(&change, "sk", *shard_key);
  end(l, &change);
}

void change_noop(struct change_list *l) {
  bson_t change;
  begin(l, &change, "noop");
  end(l, &change);
}

void change_tell(struct change_list *l, const char *what, const uint8_t *uuid, const char *from, const char *to,
                 const uint8_t *drop_target) {
  bson_t change;
  begin(l, &change, "noop");
  BSON_APPEND_UTF8(&change, "e", what);
  if (uuid) doc_append_uuid(&change, "u", uuid);
  BSON_APPEND_UTF8(&change, "from", from);
  if (to) BSON_APPEND_UTF8(&change, "ns", to);
  if (drop_target) doc_append_uuid(&change, "dropTarget", drop_target);
  end(l, &change);
}

void change_announce(struct change_list *l, const char *what, const uint8_t *uuid, const char *ns,
                     const bson_t *about) {
  bson_t change;
  begin(l, &change, "noop");
  BSON_APPEND_UTF8(&change, "e", what);
  if (uuid) doc_append_uuid(&change, "u", uuid);
  BSON_APPEND_UTF8(&change, "from", ns);
  BSON_APPEND_DOCUMENT(&change, "w", about);
  end(l, &change);
}

void change_again(struct change_list *l, const bson_t *change) {
  char buffer[16];
  const char *name;
  if (!l->n) open_entry(l);
  bson_uint32_to_string(l->n++, &name, buffer, sizeof buffer);
  BSON_APPEND_DOCUMENT(&l->changes, name, change);
  l->has_named = false; // it may name a collection itself
  l->bytes = l->changes.len + ENTRY_OVERHEAD;
}

// --- reading ---

static void read_field(struct change *c, const struct elements *e) {
  enum { TEXT_HEAD = 4, BINARY_HEAD = 5 };
  const uint8_t *value = e->data + e->value, type = e->data[e->at];
  size_t len = e->next - e->value;
  bson_iter_t it;
  switch (*elements_name(e)) {
  case 'k':
    if (type == BSON_TYPE_UTF8) c->kind = (const char *)value + TEXT_HEAD;
    break;
  case 'u':
    if (type == BSON_TYPE_BINARY && len == BINARY_HEAD + sizeof c->uuid)
      memcpy(c->uuid, value + BINARY_HEAD, sizeof c->uuid);
    break;
  case 'f': c->file = (uint32_t)elements_integer(e); break;
  case 'r': c->rid = elements_integer(e); break;
  case 'i':
    if (elements_iter(e, &it)) c->id = *bson_iter_value(&it);
    break;
  case 'd':
    if (type == BSON_TYPE_DOCUMENT) doc_view(&c->doc, value, len);
    (void)doc_value(&c->doc, "_id", &c->id);
    break;
  case 'p':
    if (type != BSON_TYPE_BINARY || len < BINARY_HEAD || strcmp(c->kind, "patch") != 0) break;
    c->kind = "p";
    c->patch = (struct patch){value + BINARY_HEAD, len - BINARY_HEAD};
    break;
  default: break;
  }
}

static void read_change(struct change *c, const bson_iter_t *at) {
  *c = (struct change){.kind = ""};
  iter_doc(&c->raw, at);
  bson_init(&c->doc);
  for (struct elements e = elements_of(&c->raw); elements_next(&e);) {
    if (elements_name_length(&e) == 1) read_field(c, &e); // those with longer names are looked up where they are used
  }
}

void changes_each(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx) {
  bson_t list;
  bson_iter_t it;
  if (!doc_doc(entry, "c", &list) || !bson_iter_init(&it, &list)) return;
  struct change c;
  while (bson_iter_next(&it)) {
    read_change(&c, &it);
    if (!fn(ctx, &c)) return;
  }
}
