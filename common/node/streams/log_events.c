// Entries as events of change streams. See log_events.h.
#include "common/node/streams/log_events.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/streams/output.h"
#include "common/net/streams/split.h"
#include "common/node/replication/oplog.h"
#include "common/query/update/outline.h"
#include "common/store/change_names.h"

struct reading {
  struct log_events *x;
  struct stream_place place; // of the next change
  int64_t wall_ms;
  struct change_names names;
  // Of a transaction.
  bool in_transaction;
  uint8_t lsid[16];
  int64_t txn_number;
  const char *decided_by; // of one over several shards: its coordinator, "" = this shard; else NULL
  struct error *err;
  bool ok;
  bool again; // the stream goes on behind this very change, which may have ended it
};

static bool find_collection(struct reading *r, const struct change *c) {
  return change_names_find(&r->names, r->x->store, r->x->arena, c);
}

// --- the parts of an event ---

static void append_ns(bson_t *event, const char *field, const char *ns) {
  const char *dot = strchr(ns, '.');
  bson_t doc;
  BSON_APPEND_DOCUMENT_BEGIN(event, field, &doc);
  bson_append_utf8(&doc, "db", -1, ns, dot ? (int)(dot - ns) : -1);
  if (dot) BSON_APPEND_UTF8(&doc, "coll", dot + 1);
  bson_append_document_end(event, &doc);
}

static void append_transaction(const struct reading *r, bson_t *event) {
  // Of nobody's name: there are no users.
  static const uint8_t uid[] = {0xe3, 0xb0, 0xc4, 0x42, 0x98, 0xfc, 0x1c, 0x14, 0x9a, 0xfb, 0xf4,
                                0xc8, 0x99, 0x6f, 0xb9, 0x24, 0x27, 0xae, 0x41, 0xe4, 0x64, 0x9b,
                                0x93, 0x4c, 0xa4, 0x95, 0x99, 0x1b, 0x78, 0x52, 0xb8, 0x55};
  bson_t lsid;
  if (!r->in_transaction) return;
  BSON_APPEND_INT64(event, "txnNumber", r->txn_number);
  BSON_APPEND_DOCUMENT_BEGIN(event, "lsid", &lsid);
  doc_append_uuid(&lsid, "id", r->lsid);
  BSON_APPEND_BINARY(&lsid, "uid", BSON_SUBTYPE_BINARY, uid, sizeof uid);
  bson_append_document_end(event, &lsid);
}

static void append_head(struct reading *r, bson_t *event, const char *type, const uint8_t *uuid) {
  append_transaction(r, event);
  BSON_APPEND_DOCUMENT(event, "_id", place_token(r->x->arena, &r->place));
  BSON_APPEND_UTF8(event, "operationType", type);
  doc_append_ts(event, "clusterTime", r->place.ts);
  if (r->x->spec->expanded && uuid) doc_append_uuid(event, "collectionUUID", uuid);
  BSON_APPEND_DATE_TIME(event, "wallTime", r->wall_ms);
}

static void append_key(const struct reading *r, const struct change *c, bson_t *event) {
  bson_t key;
  bson_iter_t it;
  bson_value_t v;
  if (doc_doc(&c->raw, "key", &key)) {
    BSON_APPEND_DOCUMENT(event, "documentKey", &key);
    return;
  }
  BSON_APPEND_DOCUMENT_BEGIN(event, "documentKey", &key);
  const bson_t *shard_key = r->names.keyed ? &r->names.shard_key : NULL;
  for (bool more = shard_key && bson_iter_init(&it, shard_key); more && bson_iter_next(&it);)
    if (strcmp(bson_iter_key(&it), "_id") != 0 && path_get(&c->doc, bson_iter_key(&it), &v))
      doc_append_value(&key, bson_iter_key(&it), &v);
  doc_append_value(&key, "_id", &c->id);
  bson_append_document_end(event, &key);
}

static bool lacks_image(struct reading *r, bool before, const char *type) {
  const char *which = before ? "pre-image" : "post-image";
  bson_t *event = arena_bson(r->x->arena);
  BSON_APPEND_UTF8(event, "operationType", type);
  append_ns(event, "ns", r->names.ns);
  doc_append_ts(event, "clusterTime", r->place.ts);
  return error_set(r->err, ERR_NoMatchingDocument,
                   "Change stream was configured to require a %s for all %s events, but the %s was not found for "
                   "event: %s",
                   which, before ? "update, delete and replace" : "update", which, doc_text(r->x->arena, event));
}

// image NULL: the collection keeps none.
static void append_image(bson_t *event, bool before, enum stream_images mode, const bson_t *image) {
  const char *field = before ? "fullDocumentBeforeChange" : "fullDocument";
  if (mode != IMAGES_AVAILABLE && mode != IMAGES_REQUIRED) return;
  if (image)
    BSON_APPEND_DOCUMENT(event, field, image);
  else
    BSON_APPEND_NULL(event, field);
}

// --- documents ---

static void put(struct log_events *x, const bson_t *event) {
  x->list = arena_grow(x->arena, x->list, x->n, &x->cap, sizeof *x->list);
  x->list[x->n++] = event;
}

// What a reply to a router cannot hold goes in parts, but for those that the client has had.
static bool add_parts(struct reading *r, const bson_t *event) {
  const struct stream_place *start = &r->x->spec->start;
  struct stream_place whole = *start, p = r->place;
  const bson_t **parts;
  uint32_t n;
  if (!event_split(r->x->arena, event, &parts, &n, r->err)) return false;
  whole.fragment = 0;
  for (uint32_t i = place_compare(&p, &whole) ? 0 : start->fragment; i < n; i++) put(r->x, parts[i]);
  return true;
}

static bool add(struct reading *r, bson_t *event) {
  if (r->again) BSON_APPEND_BOOL(event, STREAM_AGAIN, true);
  if (r->x->spec->shard && r->x->spec->splits && event_is_too_large(event)) return add_parts(r, event);
  put(r->x, event);
  return true;
}

static bool add_write(struct reading *r, const struct change *c, bool put) {
  const struct stream_spec *s = r->x->spec;
  bson_t before, outline, part, *event = arena_bson(r->x->arena);
  bool old = doc_bool(&c->raw, "o", false), updates = old && doc_doc(&c->raw, "w", &outline);
  const bson_t *kept = doc_doc(&c->raw, "b", &before) ? &before : NULL;
  const char *type = !put ? "delete" : updates ? "update" : old ? "replace" : "insert";
  bool lacks = !kept && !doc_bool(&c->raw, "m", false); // moves keep no images
  if (lacks && (!put || old) && s->before == IMAGES_REQUIRED) return lacks_image(r, true, type);
  if (lacks && updates && s->after == IMAGES_REQUIRED) return lacks_image(r, false, type);
  append_head(r, event, type, c->uuid);
  if (put && !updates)
    BSON_APPEND_DOCUMENT(event, "fullDocument", &c->doc);
  else if (put)
    append_image(event, false, s->after, kept ? &c->doc : NULL);
  append_ns(event, "ns", r->names.ns);
  append_key(r, c, event);
  if (updates && s->raw_updates) {
    oplog_append_difference(r->x->arena, &outline, &c->doc, "rawUpdateDescription", event);
  } else if (updates) {
    BSON_APPEND_DOCUMENT_BEGIN(event, "updateDescription", &part);
    outline_description(r->x->arena, &outline, &c->doc, s->expanded, &part);
    bson_append_document_end(event, &part);
  }
  if (!put || old) append_image(event, true, s->before, kept);
  return add(r, event);
}

// --- collections and databases ---

static bool add_rename(struct reading *r, const struct change *c, const char *from) {
  const char *to = doc_str(&c->raw, "ns", "");
  if (!stream_spec_watches(r->x->spec, from) && !stream_spec_watches(r->x->spec, to)) return true;
  bson_t *event = arena_bson(r->x->arena);
  append_ns(event, "to", to);
  append_head(r, event, "rename", c->uuid);
  append_ns(event, "ns", from);
  if (!r->x->spec->expanded) return add(r, event);
  bson_t description;
  uint8_t target[16];
  BSON_APPEND_DOCUMENT_BEGIN(event, "operationDescription", &description);
  append_ns(&description, "to", to);
  if (doc_uuid(&c->raw, "dropTarget", target)) doc_append_uuid(&description, "dropTarget", target);
  bson_append_document_end(event, &description);
  return add(r, event);
}

static bool add_drop(struct reading *r, const struct change *c, const char *from) {
  const struct stream_spec *s = r->x->spec;
  bool view = doc_bool(&c->raw, "view", false);
  if (!stream_spec_watches(s, from) || (view && (s->collection || !(s->expanded || s->system)))) return true;
  bson_t *event = arena_bson(r->x->arena);
  append_head(r, event, "drop", view ? NULL : c->uuid);
  append_ns(event, "ns", from);
  return add(r, event);
}

static bool add_drop_database(struct reading *r, const char *db) {
  const struct stream_spec *s = r->x->spec;
  if (s->db && strcmp(s->db, db) != 0) return true;
  bson_t *event = arena_bson(r->x->arena);
  append_head(r, event, "dropDatabase", NULL);
  append_ns(event, "ns", db);
  return add(r, event);
}

static void append_id_index(bson_t *description) {
  bson_t index, key;
  BSON_APPEND_DOCUMENT_BEGIN(description, "idIndex", &index);
  BSON_APPEND_INT32(&index, "v", 2);
  BSON_APPEND_DOCUMENT_BEGIN(&index, "key", &key);
  BSON_APPEND_INT32(&key, "_id", 1);
  bson_append_document_end(&index, &key);
  BSON_APPEND_UTF8(&index, "name", "_id_");
  bson_append_document_end(description, &index);
}

static bool add_create(struct reading *r, const struct change *c) {
  const char *ns = doc_str(&c->raw, "ns", "");
  if (!stream_spec_watches(r->x->spec, ns)) return true;
  bson_t description, options, *event = arena_bson(r->x->arena);
  bool view = !c->file;
  append_head(r, event, "create", view ? NULL : c->uuid);
  append_ns(event, "ns", ns);
  BSON_APPEND_DOCUMENT_BEGIN(event, "operationDescription", &description);
  if (doc_doc(&c->raw, "o", &options)) bson_concat(&description, &options);
  if (!view) append_id_index(&description);
  bson_append_document_end(event, &description);
  BSON_APPEND_UTF8(event, "nsType", view ? "view" : "collection");
  return add(r, event);
}

// What whoever made the change has announced (change_announce()).
static bool add_announced(struct reading *r, const struct change *c, const char *what, const char *ns) {
  bson_t about;
  if (!stream_spec_watches(r->x->spec, ns) || !doc_doc(&c->raw, "w", &about)) return true;
  bson_t *event = arena_bson(r->x->arena);
  append_head(r, event, what, doc_has(&c->raw, "u") ? c->uuid : NULL);
  append_ns(event, "ns", ns);
  bson_concat(event, &about);
  return add(r, event);
}

// --- an entry ---

// What only showSystemEvents tells: how indexes are built, and how a collection comes to a shard and leaves it.
static bool is_of_system(const char *kind, bool of_move) {
  if (of_move) return !strcmp(kind, "create") || !strcmp(kind, "createIndexes");
  return !strcmp(kind, "startIndexBuild") || !strcmp(kind, "abortIndexBuild") ||
         !strcmp(kind, "migrateLastChunkFromShard");
}

static bool add_change(struct reading *r, const struct change *c) {
  const char *kind = doc_str(&c->raw, "e", c->kind), *from = doc_str(&c->raw, "from", "");
  bool put = !strcmp(kind, "p"), of_move = doc_bool(&c->raw, "m", false);
  if (put || !strcmp(kind, "d")) {
    if (!find_collection(r, c) || (of_move && !r->x->spec->migrations) || doc_bool(&c->raw, "q", false)) return true;
    return !stream_spec_watches(r->x->spec, r->names.ns) || add_write(r, c, put);
  }
  if (is_of_system(kind, of_move) ? !r->x->spec->system : of_move) return true;
  if (!strcmp(kind, "drop")) return add_drop(r, c, from);
  if (!strcmp(kind, "rename")) return add_rename(r, c, from);
  if (!strcmp(kind, "dropDatabase")) return add_drop_database(r, from);
  if (!r->x->spec->expanded) return true;
  if (!strcmp(kind, "create")) return add_create(r, c);
  return kind == c->kind || add_announced(r, c, kind, from);
}

static bool read_change(void *ctx, const struct change *c) {
  struct reading *r = ctx;
  struct stream_place p = r->place;
  const struct stream_place *start = &r->x->spec->start;
  if (start->fragment) p.fragment = UINT32_MAX; // an event that the client has a part of comes again
  int after = place_compare(&p, start);
  bool write = !strcmp(c->kind, "p") || !strcmp(c->kind, "d");
  r->again = !after;
  if (after > 0 || (!after && !write))
    r->ok = add_change(r, c);
  else if (write)
    (void)find_collection(r, c);
  r->place.number++;
  return r->ok;
}

static bool find_transaction(void *ctx, const struct change *c) {
  struct reading *r = ctx;
  if (strcmp(c->kind, "session") != 0 || doc_i64(&c->raw, "s", 0) >= 0) return true;
  bson_t answer, client;
  if (!doc_doc(&c->raw, "r", &answer)) return false;
  if (doc_doc(&answer, "told", &client)) {
    r->in_transaction = doc_uuid(&client, "lsid", r->lsid);
    r->txn_number = doc_i64(&client, "txnNumber", 0);
  }
  if (doc_bool(&answer, "own", false)) return false; // of a router
  r->decided_by = doc_str(&answer, "decidedBy", NULL);
  r->in_transaction = doc_uuid(&c->raw, "l", r->lsid);
  r->txn_number = doc_i64(&c->raw, "t", 0);
  return false;
}

struct stream_place log_events_place(struct arena *a, const struct stream_spec *s, const bson_t *entry, bool *late) {
  struct stream_place p = {.ts = entry_ts(entry), .event = true, .shard = s->shard ? s->shard : ""};
  struct reading r = {0};
  uint64_t decided = 0;
  if (s->shard && doc_timestamp(entry, "at", &decided)) changes_each(entry, find_transaction, &r);
  if (r.decided_by) p.ts = decided;
  *late = r.decided_by && r.decided_by[0];
  if (*late) p.shard = arena_printf(a, "%s\1%s", r.decided_by, p.shard);
  return p;
}

bool log_events_add(struct log_events *x, const bson_t *entry, struct error *err) {
  bool late;
  struct reading r = {.x = x, .place = log_events_place(x->arena, x->spec, entry, &late), .err = err, .ok = true};
  bson_iter_t wall;
  if (r.place.ts < x->spec->start.ts) return true;
  if (doc_get(entry, "wall", &wall) && BSON_ITER_HOLDS_DATE_TIME(&wall)) r.wall_ms = bson_iter_date_time(&wall);
  changes_each(entry, find_transaction, &r);
  (x->spec->migrations ? changes_each_told : changes_each)(entry, read_change, &r);
  return r.ok;
}
