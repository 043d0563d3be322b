// Building an entry of the log.
#include "common/store/change.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/bson/writer.h"
#include "common/query/time_series.h"
#include "common/store/change_kind.h"

enum {
  ENTRY_OVERHEAD = 64,
  // The offsets of the values in {ts, wall, c}. The first follows the length, and each follows its type and name.
  TS_AT = 4 + 1 + 3,
  WALL_AT = TS_AT + 8 + 1 + 5,
  LIST_AT = WALL_AT + 8 + 1 + 2,
};

void changes_init(struct change_list *l) {
  *l = (struct change_list){.bytes = ENTRY_OVERHEAD};
}

void changes_cleanup(struct change_list *l) {
  buf_free(&l->entry);
  buf_free(&l->operations.starts);
}

void changes_clear(struct change_list *l) {
  l->n = 0;
  buf_clear(&l->operations.starts);
  l->operations = (struct change_operations){.starts = l->operations.starts};
  l->first = 0;
  l->stored_bytes = 0;
  l->bytes = ENTRY_OVERHEAD;
}

// Begins the entry in the memory of the previous one. The times are known when it is finished.
static void open_entry(struct change_list *l) {
  buf_clear(&l->entry);
  (void)writer_begin(&l->entry);
  writer_u64(&l->entry, BSON_TYPE_TIMESTAMP, "ts", 0);
  writer_u64(&l->entry, BSON_TYPE_DATE_TIME, "wall", 0);
  (void)writer_begin_field(&l->entry, BSON_TYPE_ARRAY, "c");
  l->has_named = false;
}

// Keeps the open list a valid array. The zero that follows the buffer's content terminates it.
static void note_length(struct change_list *l) {
  size_t len = l->entry.len + 1 - LIST_AT;
  writer_set_u32(l->entry.data + LIST_AT, len);
  l->bytes = len + ENTRY_OVERHEAD;
}

void changes_so_far(const struct change_list *l, bson_t *array) {
  doc_view(array, l->entry.data + LIST_AT, l->bytes - ENTRY_OVERHEAD);
}

const bson_t *changes_finish(struct change_list *l, uint64_t ts, int64_t wall_ms) {
  struct buf *b = &l->entry;
  if (!l->n) open_entry(l);
  writer_end(b, LIST_AT);
  if (l->at) writer_u64(b, BSON_TYPE_TIMESTAMP, "at", l->at);
  if (l->prepared_at) writer_u64(b, BSON_TYPE_TIMESTAMP, "prepared", l->prepared_at);
  if (l->first) writer_u64(b, BSON_TYPE_TIMESTAMP, "first", l->first);
  if (l->operations.n > 1)
    writer_binary(b, "starts", BSON_SUBTYPE_BINARY, l->operations.starts.data, l->operations.n * sizeof(uint32_t));
  writer_end(b, 0);
  writer_set_u64(b->data + TS_AT, ts);
  writer_set_u64(b->data + WALL_AT, (uint64_t)wall_ms);
  doc_view(&l->finished, b->data, b->len);
  return &l->finished;
}

uint64_t entry_ts(const bson_t *entry) {
  uint64_t ts;
  return doc_timestamp(entry, "ts", &ts) ? ts : 0;
}

// Begins a change, and returns the buffer for its further fields.
static struct buf *begin_named(struct change_list *l, const char *kind) {
  if (!l->n) open_entry(l);
  l->change_at = writer_begin_element(&l->entry, l->n++);
  writer_string(&l->entry, "k", kind);
  return &l->entry;
}

static struct buf *begin(struct change_list *l, enum change_kind kind) {
  return begin_named(l, change_kind_name(kind));
}

static struct buf *begin_of(struct change_list *l, enum change_kind kind, const uint8_t uuid[16]) {
  struct buf *change = begin(l, kind);
  writer_uuid(change, "u", uuid);
  return change;
}

static void end(struct change_list *l) {
  if (l->of_move) writer_true(&l->entry, "m");
  if (l->position) writer_number(&l->entry, "z", l->position);
  writer_end(&l->entry, l->change_at);
  note_length(l);
}

static void append_key(struct buf *change, const char *name, struct key k) {
  writer_binary(change, name, BSON_SUBTYPE_BINARY, k.data, k.len);
}

static void append_place(struct buf *change, const struct collection *c, struct document_place at) {
  writer_uuid(change, "u", c->uuid);
  writer_number(change, "f", at.file);
  writer_number(change, "r", at.rid);
}

static struct buf *begin_document(struct change_list *l, enum change_kind kind, const struct collection *c,
                                  struct document_place at) {
  struct buf *change = begin(l, kind);
  append_place(change, c, at);
  return change;
}

static bool is_id_only(const bson_t *key) {
  bson_iter_t it;
  return !doc_first(key, &it) || (strcmp(bson_iter_key(&it), "_id") == 0 && !bson_iter_next(&it));
}

// Records the collection's name in the entry, so that readers of the log know it even if the collection is later
// renamed or dropped. Does nothing for an internal collection or one without a name, or if the entry has just named the
// collection.
static void append_name(struct change_list *l, struct buf *change, const struct collection *c) {
  if (!c->ns || c->internal || (l->has_named && !memcmp(l->named, c->uuid, sizeof l->named))) return;
  writer_string(change, "ns", c->ns);
  if (!is_id_only(c->shard_key)) writer_document(change, "sk", c->shard_key);
  if (c->kind == COLLECTION_TIME_SERIES) writer_true(change, "series");
  memcpy(l->named, c->uuid, sizeof l->named);
  l->has_named = true;
}

bool collection_keeps_images(const struct collection *c) {
  bson_t images;
  return !bson_empty(c->options) && doc_doc(c->options, "changeStreamPreAndPostImages", &images) &&
         doc_bool(&images, "enabled", false);
}

static void put(struct change_list *l, enum change_kind kind, const struct collection *c, uint32_t file, int64_t rid,
                const bson_t *doc, bool replaces) {
  struct buf *change = begin_document(l, kind, c, (struct document_place){file, rid});
  writer_document(change, "d", doc);
  if (replaces) writer_true(change, "o");
  if (change_kind_is_write(kind)) append_name(l, change, c);
  end(l);
}

void change_put(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  put(l, CHANGE_PUT, c, file, rid, doc, false);
}

void change_replace(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  put(l, CHANGE_PUT, c, file, rid, doc, true);
}

// Adds the delete that removes a relocated document from its old file. Only the files need it, so it is marked with
// `q`.
static void leave_place(struct change_list *l, const struct collection *c, struct document_place at,
                        const bson_t *before) {
  bson_value_t id;
  struct buf *change = begin_document(l, CHANGE_DELETE, c, at);
  if (doc_value(before, "_id", &id)) writer_value(change, "i", &id);
  writer_true(change, "q");
  append_name(l, change, c);
  end(l);
}

// Appends the key of a measurement if `c` is a time series collection, and returns whether it is.
static bool append_measurement_key(struct buf *change, const struct collection *c, const bson_t *doc) {
  struct time_series series;
  bson_value_t v;
  if (c->kind != COLLECTION_TIME_SERIES || !time_series_of(c->options, &series)) return false;
  size_t key = writer_begin_field(change, BSON_TYPE_DOCUMENT, "key");
  if (doc_value(doc, "_id", &v)) writer_value(change, "_id", &v);
  if (strcmp(series.time_field, "_id") != 0 && doc_value(doc, series.time_field, &v))
    writer_value(change, series.time_field, &v);
  writer_u64(change, BSON_TYPE_INT64, MEASUREMENT_HASH, (uint64_t)time_series_hash(&series, doc));
  size_t meta = writer_begin_field(change, BSON_TYPE_DOCUMENT, MEASUREMENT_META);
  if (series.meta_field && doc_value(doc, series.meta_field, &v)) writer_value(change, series.meta_field, &v);
  writer_end(change, meta);
  writer_end(change, key);
  return true;
}

static void append_document_key(struct buf *change, const bson_t *shard_key, const bson_t *doc) {
  bson_value_t v;
  size_t key = writer_begin_field(change, BSON_TYPE_DOCUMENT, "key");
  for (bson_iter_t it = doc_iter(shard_key); bson_iter_next(&it);)
    if (path_get(doc, bson_iter_key(&it), &v)) writer_value(change, bson_iter_key(&it), &v);
  if (!doc_has(shard_key, "_id") && doc_value(doc, "_id", &v)) writer_value(change, "_id", &v);
  writer_end(change, key);
}

// A replacement can give the _id, or a field inside it, another numeric type.
static bool has_identical_id(const bson_t *a, const bson_t *b) {
  bson_iter_t x, y;
  if (!doc_get(a, "_id", &x) || !doc_get(b, "_id", &y)) return true;
  size_t len = x.next_off - x.off;
  return len == y.next_off - y.off && !memcmp(x.raw + x.off, y.raw + y.off, len);
}

static bool has_same_key(const bson_t *shard_key, const bson_t *a, const bson_t *b) {
  bson_value_t x, y;
  if (!has_identical_id(a, b)) return false;
  for (bson_iter_t it = doc_iter(shard_key); bson_iter_next(&it);) {
    bool in_a = path_get(a, bson_iter_key(&it), &x), in_b = path_get(b, bson_iter_key(&it), &y);
    if (in_a != in_b || (in_a && value_compare(&x, &y) != 0)) return false;
  }
  return true;
}

void change_update(struct change_list *l, const struct collection *c, struct document_place to, const bson_t *before,
                   const bson_t *after, const bson_t *outline, const struct document_place *from) {
  if (from) leave_place(l, c, *from, before);
  struct buf *change = begin_document(l, CHANGE_PUT, c, to);
  writer_document(change, "d", after);
  writer_true(change, "o");
  if (outline) writer_document(change, "w", outline);
  if (before->len > after->len) l->stored_bytes += before->len - after->len;
  if (!append_measurement_key(change, c, before) && !has_same_key(c->shard_key, before, after))
    append_document_key(change, c->shard_key, before);
  if (collection_keeps_images(c)) writer_document(change, "b", before);
  append_name(l, change, c);
  end(l);
}

void change_patch(struct change_list *l, const struct collection *c, struct document_place at, const bson_t *before,
                  const bson_t *excerpt, const bson_t *outline, struct patch patch) {
  struct buf *change = begin_named(l, CHANGE_PATCH_NAME);
  append_place(change, c, at);
  writer_document(change, "d", excerpt);
  writer_true(change, "o");
  writer_document(change, "w", outline);
  writer_binary(change, "p", BSON_SUBTYPE_BINARY, patch.data, patch.len);
  l->stored_bytes += BSON_MAX(patch_new_size(patch), before->len);
  if (!append_measurement_key(change, c, before) && !has_same_key(c->shard_key, before, excerpt))
    append_document_key(change, c->shard_key, before);
  if (collection_keeps_images(c)) writer_document(change, "b", before);
  append_name(l, change, c);
  end(l);
}

void change_remove(struct change_list *l, const struct collection *c, struct document_place at, const bson_t *before) {
  bson_value_t id;
  struct buf *change = begin_document(l, CHANGE_DELETE, c, at);
  if (doc_value(before, "_id", &id))
    writer_value(change, "i", &id);
  else
    (void)writer_field(change, BSON_TYPE_NULL, "i", 0);
  l->stored_bytes += before->len;
  if (!append_measurement_key(change, c, before) && !is_id_only(c->shard_key))
    append_document_key(change, c->shard_key, before);
  if (collection_keeps_images(c)) writer_document(change, "b", before);
  append_name(l, change, c);
  end(l);
}

void change_copy(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  put(l, CHANGE_COPY, c, file, rid, doc, false);
}

static void take_out(struct change_list *l, enum change_kind kind, const struct collection *c, uint32_t file,
                     int64_t rid, const bson_value_t *id) {
  struct buf *change = begin_of(l, kind, c->uuid);
  writer_number(change, "f", file);
  writer_number(change, "r", rid);
  writer_value(change, "i", id);
  const struct range_file *f = collection_file(c, file);
  if (f) l->stored_bytes += range_file_mean_bytes(f); // the caller has not read the document
  if (change_kind_is_write(kind)) append_name(l, change, c);
  end(l);
}

void change_delete(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid,
                   const bson_value_t *id) {
  take_out(l, CHANGE_DELETE, c, file, rid, id);
}

void change_uncopy(struct change_list *l, const struct collection *c, uint32_t file, int64_t rid,
                   const bson_value_t *id) {
  take_out(l, CHANGE_UNCOPY, c, file, rid, id);
}

void change_create(struct change_list *l, const uint8_t uuid[16], const char *ns, const bson_t *options, uint32_t file,
                   const bson_t *shard_key, const bson_t *indexes) {
  struct buf *change = begin_of(l, CHANGE_CREATE, uuid);
  writer_string(change, "ns", ns);
  writer_document(change, "o", options);
  writer_number(change, "f", file);
  writer_document(change, "sk", shard_key);
  writer_array(change, "x", indexes);
  end(l);
}

void change_drop(struct change_list *l, const uint8_t uuid[16], const char *from) {
  struct buf *change = begin_of(l, CHANGE_DROP, uuid);
  writer_string(change, "from", from);
  end(l);
}

void change_drop_view(struct change_list *l, const uint8_t uuid[16], const char *from) {
  struct buf *change = begin_of(l, CHANGE_DROP, uuid);
  writer_string(change, "from", from);
  writer_true(change, "view");
  end(l);
}

void change_rename(struct change_list *l, const uint8_t uuid[16], const char *from, const char *ns,
                   const uint8_t *drop_target) {
  struct buf *change = begin_of(l, CHANGE_RENAME, uuid);
  writer_string(change, "from", from);
  writer_string(change, "ns", ns);
  if (drop_target) writer_uuid(change, "dropTarget", drop_target);
  end(l);
}

void change_options(struct change_list *l, const uint8_t uuid[16], const bson_t *options) {
  struct buf *change = begin_of(l, CHANGE_OPTIONS, uuid);
  writer_document(change, "o", options);
  end(l);
}

void change_shard_key(struct change_list *l, const uint8_t uuid[16], const bson_t *key) {
  struct buf *change = begin_of(l, CHANGE_SHARD_KEY, uuid);
  writer_document(change, "sk", key);
  end(l);
}

static void declare(struct change_list *l, enum change_kind kind, const uint8_t uuid[16], uint32_t id,
                    const bson_t *spec) {
  struct buf *change = begin_of(l, kind, uuid);
  writer_number(change, "id", id);
  writer_document(change, "x", spec);
  end(l);
}

void change_index(struct change_list *l, const uint8_t uuid[16], uint32_t id, const bson_t *spec) {
  declare(l, CHANGE_INDEX, uuid, id, spec);
}

void change_respec(struct change_list *l, const uint8_t uuid[16], uint32_t id, const bson_t *spec) {
  declare(l, CHANGE_RESPEC, uuid, id, spec);
}

void change_index_build(struct change_list *l, const uint8_t uuid[16], uint32_t id, uint32_t file, int64_t after_rid,
                        int32_t n) {
  struct buf *change = begin_of(l, CHANGE_BUILD, uuid);
  writer_number(change, "id", id);
  writer_number(change, "f", file);
  writer_number(change, "a", after_rid);
  writer_number(change, "n", n);
  end(l);
}

void change_index_ready(struct change_list *l, const uint8_t uuid[16], uint32_t id) {
  struct buf *change = begin_of(l, CHANGE_READY, uuid);
  writer_number(change, "id", id);
  end(l);
}

void change_unindex(struct change_list *l, const uint8_t uuid[16], uint32_t id, const char *from, const char *name) {
  struct buf *change = begin_of(l, CHANGE_UNINDEX, uuid);
  writer_number(change, "id", id);
  writer_string(change, "from", from);
  writer_string(change, "name", name);
  end(l);
}

static struct buf *begin_range(struct change_list *l, enum change_kind kind, const uint8_t uuid[16], uint32_t file,
                               struct key min, struct key max) {
  struct buf *change = begin_of(l, kind, uuid);
  writer_number(change, "f", file);
  append_key(change, "min", min);
  append_key(change, "max", max);
  return change;
}

void change_file(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max) {
  (void)begin_range(l, CHANGE_FILE, uuid, file, min, max);
  end(l);
}

void change_adopt(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max) {
  (void)begin_range(l, CHANGE_ADOPT, uuid, file, min, max);
  end(l);
}

void change_merge(struct change_list *l, const uint8_t uuid[16], uint32_t file, const uint32_t *from, size_t n) {
  struct buf *change = begin_of(l, CHANGE_MERGE, uuid);
  writer_number(change, "f", file);
  size_t list = writer_begin_field(change, BSON_TYPE_ARRAY, "from");
  for (size_t i = 0; i < n; i++) {
    char buffer[16];
    const char *name;
    bson_uint32_to_string((uint32_t)i, &name, buffer, sizeof buffer);
    writer_number(change, name, from[i]);
  }
  writer_end(change, list);
  end(l);
}

void change_unfile(struct change_list *l, const uint8_t uuid[16], uint32_t file) {
  struct buf *change = begin_of(l, CHANGE_UNFILE, uuid);
  writer_number(change, "f", file);
  end(l);
}

void change_range_delete(struct change_list *l, const uint8_t uuid[16], uint32_t file, struct key min, struct key max,
                         int32_t n) {
  struct buf *change = begin_range(l, CHANGE_RANGE, uuid, file, min, max);
  writer_number(change, "n", n);
  end(l);
}

void change_depart(struct change_list *l, const uint8_t uuid[16], uint64_t left_at) {
  struct buf *change = begin_of(l, CHANGE_DEPART, uuid);
  writer_u64(change, BSON_TYPE_TIMESTAMP, "left", left_at);
  end(l);
}

void change_orphans(struct change_list *l, const struct collection *c, const bson_t *ids) {
  struct buf *change = begin_of(l, CHANGE_NOOP, c->uuid);
  writer_string(change, "ns", c->ns);
  writer_array(change, "orphans", ids);
  end(l);
}

void change_session(struct change_list *l, const uint8_t lsid[16], int64_t txn_number, int32_t stmt_id,
                    const bson_t *reply, const struct collection *c, const struct key *shard_key) {
  struct buf *change = begin(l, CHANGE_SESSION);
  writer_uuid(change, "l", lsid);
  writer_u64(change, BSON_TYPE_INT64, "t", (uint64_t)txn_number);
  writer_number(change, "s", stmt_id);
  writer_document(change, "r", reply);
  if (c) writer_uuid(change, "u", c->uuid);
  if (c && shard_key) append_key(change, "sk", *shard_key);
  end(l);
}

void change_noop(struct change_list *l) {
  (void)begin(l, CHANGE_NOOP);
  end(l);
}

void change_periodic_noop(struct change_list *l) {
  writer_true(begin(l, CHANGE_NOOP), "periodic");
  end(l);
}

void change_tell(struct change_list *l, const char *what, const uint8_t *uuid, const char *from, const char *to,
                 const uint8_t *drop_target) {
  struct buf *change = begin(l, CHANGE_NOOP);
  writer_string(change, "e", what);
  if (uuid) writer_uuid(change, "u", uuid);
  writer_string(change, "from", from);
  if (to) writer_string(change, "ns", to);
  if (drop_target) writer_uuid(change, "dropTarget", drop_target);
  end(l);
}

void change_announce(struct change_list *l, const char *what, const uint8_t *uuid, const char *ns,
                     const bson_t *about) {
  struct buf *change = begin(l, CHANGE_NOOP);
  writer_string(change, "e", what);
  if (uuid) writer_uuid(change, "u", uuid);
  writer_string(change, "from", ns);
  writer_document(change, "w", about);
  end(l);
}

void change_again(struct change_list *l, const bson_t *change) {
  if (!l->n) open_entry(l);
  writer_add_element(&l->entry, l->n++, change);
  l->has_named = false; // the copied change may name another collection
  note_length(l);
}
