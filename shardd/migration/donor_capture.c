// See donor_capture.h.
#include "shardd/migration/donor_capture.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/id_set.h"
#include "common/base/invariant.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/store/catalog/description.h"
#include "common/store/change_reader.h"

enum { RECORD_OVERHEAD = 96 }; // the overhead of the map and the allocator, which counts toward the memory limit

struct kept_record {
  bson_t *record;
  struct kept_record *next;
};

struct capture {
  const struct collection *collection; // borrowed; a change of its options or shard key aborts the migration
  struct key min, max;                 // in `keys`
  struct arena *keys, *scratch;
  struct id_set known; // the record ids of the documents that the recipient has or will receive
  struct map *changed; // encoded _id -> bson_t {_id}
  struct map *batch;   // the current batch, in the same form as `changed`
  bool whole, with_records;
  struct kept_record *first_record, **last_record; // in the order of the log
  size_t n_records, id_bytes, memory;
  bool overrun;               // changes were lost at the memory limit, so the capture stays invalid
  const char *catalog_change; // what happened to the collection, NULL = nothing
};

struct capture *capture_new(const struct collection *collection, struct key min, struct key max) {
  struct capture *c = object_new(sizeof *c);
  c->collection = collection;
  c->keys = arena_new();
  c->scratch = arena_new();
  c->min = (struct key){.data = arena_memdup(c->keys, min.data, min.len), .len = min.len};
  c->max = (struct key){.data = arena_memdup(c->keys, max.data, max.len), .len = max.len};
  c->changed = map_new();
  c->batch = map_new();
  c->last_record = &c->first_record;
  return c;
}

struct capture *capture_new_whole(const struct collection *collection) {
  struct key none = {.data = (const uint8_t *)""};
  struct capture *c = capture_new(collection, none, none);
  c->whole = true;
  return c;
}

void capture_free(struct capture *c) {
  if (!c) return;
  for (bson_t *r; (r = capture_take_record(c));) bson_destroy(r);
  map_free(c->changed, doc_release);
  map_free(c->batch, doc_release);
  id_set_free(&c->known);
  arena_free(c->keys);
  arena_free(c->scratch);
  free(c);
}

static bson_t *find_noted(const struct capture *c, const struct buf *key) {
  bson_t *doc = map_get(c->changed, key->data, key->len);
  return doc ? doc : map_get(c->batch, key->data, key->len);
}

static void forget(struct capture *c, bson_t *doc, const void *key, size_t len) {
  INVARIANT(c->id_bytes >= doc->len);
  c->id_bytes -= doc->len;
  c->memory -= doc->len + len + RECORD_OVERHEAD;
  if (!map_remove(c->batch, key, len)) map_remove(c->changed, key, len);
  bson_destroy(doc);
}

// An insert into a capped collection goes to the end of the queue, even if its `_id` was noted before.
static void note(struct capture *c, const bson_value_t *id, bool inserted) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  collection_id_key(c->collection, &key, id);
  bool appended = inserted && c->collection->traits->capped;
  bson_t *doc = find_noted(c, &key);
  if (doc && !appended) return;
  if (doc) forget(c, doc, key.data, key.len);
  doc = bson_new();
  doc_append_value(doc, "_id", id);
  if (appended) BSON_APPEND_BOOL(doc, "appended", true);
  map_put(c->changed, key.data, key.len, doc);
  c->id_bytes += doc->len;
  c->memory += doc->len + key.len + RECORD_OVERHEAD;
}

void capture_note(struct capture *c, const bson_value_t *id) {
  note(c, id, false);
}

bool capture_sends_later(const struct capture *c, const bson_t *doc) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t id;
  if (!capture_count(c) || !doc_value(doc, "_id", &id)) return false;
  collection_id_key(c->collection, &key, &id);
  const bson_t *noted = find_noted(c, &key);
  return noted && (!c->collection->traits->capped || doc_has(noted, "appended"));
}

static bool in_range(struct capture *c, const struct change *ch) {
  struct shard_point at;
  struct error err = {0};
  if (!collection_point_of(c->collection, c->scratch, &ch->doc, &at, &err)) return false;
  bool in = key_compare(c->min, at.key) <= 0 && key_compare(at.key, c->max) < 0;
  arena_reset(c->scratch);
  return in;
}

// Keeps a record of a retryable write if it belongs to the range. A record without a shard key may belong to any range.
static void keep_record(struct capture *c, const struct change *ch) {
  struct key key = ch->session.shard_key;
  if (!c->whole && key.data && (key_compare(key, c->min) < 0 || key_compare(key, c->max) >= 0)) return;
  struct kept_record *k = object_new(sizeof *k);
  *k = (struct kept_record){.record = bson_copy(&ch->raw)};
  *c->last_record = k;
  c->last_record = &k->next;
  c->n_records++;
  c->memory += k->record->len + RECORD_OVERHEAD;
}

static void capture_put(struct capture *c, const struct change *ch) {
  if (!c->whole && in_range(c, ch)) {
    (void)id_set_add(&c->known, ch->rid);
    note(c, &ch->id, !ch->replaces);
  } else if (c->whole || id_set_has(&c->known, ch->rid)) {
    capture_note(c, &ch->id); // if the document has left the range, it is sent as deleted
  }
}

static bool capture_change(void *ctx, const struct change *ch) {
  struct capture *c = ctx;
  if (memcmp(ch->uuid, c->collection->uuid, 16) != 0) return true;
  switch (ch->kind) {
  case CHANGE_PUT: capture_put(c, ch); break;
  case CHANGE_DELETE:
    if (c->whole || id_set_has(&c->known, ch->rid)) capture_note(c, &ch->id);
    break;
  case CHANGE_SESSION:
    if (c->with_records) keep_record(c, ch);
    break;
  case CHANGE_DROP:
  case CHANGE_RENAME:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX: c->catalog_change = "the collection's indexes or options were changed"; break;
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_NOOP:
  case CHANGE_CREATE:
  case CHANGE_BUILD:
  case CHANGE_READY:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: break;
  }
  return true;
}

void capture_entry(struct capture *c, const bson_t *entry) {
  if (!c->overrun) changes_each(entry, capture_change, c);
  c->overrun |= c->memory > CAPTURE_MAX_BYTES;
}

void capture_sent(struct capture *c, int64_t rid) {
  if (!c->whole) (void)id_set_add(&c->known, rid); // the capture of a whole collection notes every change
}

struct first {
  struct capture *c;
  struct arena *a;
  bson_value_t *id;
  bool found, appended;
};

static bool take_first(void *ctx, const void *key, size_t len, void *value) {
  struct first *f = ctx;
  bson_t *doc = value;
  bson_value_t id;
  doc_value(doc, "_id", &id);
  *f->id = value_copy(f->a, &id);
  f->found = true;
  f->appended = doc_has(doc, "appended");
  forget(f->c, doc, key, len);
  return false;
}

void capture_begin_batch(struct capture *c) {
  if (map_count(c->batch)) return; // the previous batch still has changes that did not fit
  struct map *empty = c->batch;
  c->batch = c->changed;
  c->changed = empty;
}

bool capture_take(struct capture *c, struct arena *a, bson_value_t *id, bool *appended) {
  struct first f = {.c = c, .a = a, .id = id};
  map_each(c->batch, take_first, &f);
  if (appended) *appended = f.appended;
  return f.found;
}

void capture_records(struct capture *c) {
  c->with_records = true;
}

bson_t *capture_take_record(struct capture *c) {
  struct kept_record *k = c->first_record;
  if (!k) return NULL;
  bson_t *record = k->record;
  c->memory -= record->len + RECORD_OVERHEAD;
  c->first_record = k->next;
  c->n_records--;
  if (!k->next) c->last_record = &c->first_record;
  free(k);
  return record;
}

size_t capture_record_count(const struct capture *c) {
  return c->n_records;
}

bool capture_has_records(const struct capture *c) {
  return c->first_record != NULL;
}

size_t capture_count(const struct capture *c) {
  return map_count(c->changed) + map_count(c->batch);
}

size_t capture_bytes(const struct capture *c) {
  return c->id_bytes;
}

bool capture_ok(const struct capture *c, struct error *err) {
  if (c->catalog_change) return error_set(err, ERR_Interrupted, "Migration aborted because %s", c->catalog_change);
  if (c->overrun)
    return error_set(err, ERR_ExceededMemoryLimit,
                     "Aborting migration because more than %d MiB of changes were recorded for the range being moved",
                     CAPTURE_MAX_BYTES >> 20);
  return true;
}

bool capture_saw_catalog_change(const struct capture *c) {
  return c->catalog_change != NULL;
}
