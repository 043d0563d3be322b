// Entries as events of change streams. See log_events.h.
#include "common/node/streams/log_events.h"

#include <string.h>

#include "common/base/fast_hash.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/service/logical_sessions.h"
#include "common/service/streams/images.h"
#include "common/service/streams/key_string.h"
#include "common/service/streams/output.h"
#include "common/service/streams/split.h"
#include "common/node/replication/oplog.h"
#include "common/query/update/outline.h"
#include "common/store/change_names.h"
#include "common/store/change_reader.h"
#include "common/store/entry_group.h"
#include "common/store/entry_times.h"

// The layout of a txnOpIndex. It has 53 bits, so that JavaScript can represent it.
enum { COORDINATOR_BITS = 16, PARTICIPANT_BITS = 13, NUMBER_BITS = 24, POSITION_BITS = 17 };

struct reading {
  struct log_events *x;
  struct stream_place place; // the place of the next change
  uint64_t first_index;      // the txnOpIndex at which the entry begins
  uint32_t number;           // the number of the next change, counting also those that cannot be events
  struct entry_times times;
  uint64_t from, until; // the times of the wanted events, inclusive
  int64_t wall_ms;
  struct change_names names;
  // The next fields are set for a transaction.
  bool in_transaction;
  uint8_t lsid[16];
  int64_t txn_number;
  const char *decided_by; // the coordinator of a cross-shard transaction ("" = this shard); otherwise NULL
  bool by_position;       // A router's internal transaction, whose events are in the order of the client's statements.
};

static bool find_collection(struct reading *r, const struct change *c) {
  return change_names_find(&r->names, r->x->store, r->x->arena, c);
}

// --- the parts of an event ---

static void append_ns(bson_t *event, const char *field, const char *ns) {
  const char *dot = strchr(ns, '.');
  bson_t *doc = DOC_BEGIN(event, field);
  bson_append_utf8(doc, "db", -1, ns, dot ? (int)(dot - ns) : -1);
  if (dot) BSON_APPEND_UTF8(doc, "coll", dot + 1);
  bson_append_document_end(event, doc);
}

static void append_transaction(const struct reading *r, bson_t *event) {
  if (!r->in_transaction) return;
  BSON_APPEND_INT64(event, "txnNumber", r->txn_number);
  session_append_id(event, "lsid", r->lsid);
}

static bson_t *identifier_of(struct reading *r, const char *type) {
  return doc_of_str(r->x->arena, "operationType", type);
}

static void append_identified_head(struct reading *r, bson_t *event, const bson_t *identifier, const uint8_t *uuid) {
  const char *type = doc_str(identifier, "operationType", "");
  r->place.identity = place_identity(r->x->arena, uuid, identifier);
  append_transaction(r, event);
  BSON_APPEND_DOCUMENT(event, "_id", place_token(r->x->arena, &r->place));
  BSON_APPEND_UTF8(event, "operationType", type);
  doc_append_ts(event, "clusterTime", r->place.ts);
  if (r->x->spec->expanded && uuid) doc_append_uuid(event, "collectionUUID", uuid);
  BSON_APPEND_DATE_TIME(event, "wallTime", r->wall_ms);
}

// Only the database's primary shard reports these events. Any other DDL event can come from several shards.
static bool is_reported_once(const char *type) {
  return !strcmp(type, "drop") || !strcmp(type, "rename") || !strcmp(type, "dropDatabase");
}

// An event without a collection UUID is identified by its namespace.
static void append_head(struct reading *r, bson_t *event, const char *type, const uint8_t *uuid, const char *ns) {
  bson_t *identifier = identifier_of(r, type);
  if (!uuid) append_ns(identifier, "ns", ns);
  if (r->x->spec->shard && !is_reported_once(type)) place_append_shard(identifier, r->x->spec->shard);
  append_identified_head(r, event, identifier, uuid);
}

// Marks an event without a pre-image if the stream requires one of its images.
static void note_lack(const struct log_events *x, const char *type, const char *ns, uint64_t ts, bson_t *event) {
  bool before = x->spec->before == IMAGES_REQUIRED && strcmp(type, "insert") != 0;
  if (!before && (x->spec->after != IMAGES_REQUIRED || strcmp(type, "update") != 0)) return;
  const char *which = before ? "pre-image" : "post-image";
  bson_t *about = arena_bson(x->arena);
  BSON_APPEND_UTF8(about, "operationType", type);
  append_ns(about, "ns", ns);
  doc_append_ts(about, "clusterTime", ts);
  const char *message = arena_printf(
      x->arena,
      "Change stream was configured to require a %s for all %s events, but the %s was not found for event: %s", which,
      before ? "update, delete and replace" : "update", which, doc_text(x->arena, about));
  BSON_APPEND_UTF8(event, STREAM_LACKS, message);
}

// Appends a pre-image or post-image if the stream wants it. `image` is NULL if it was not kept or has expired.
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
  ARENA_PUSH(x->arena, x->list, x->n, x->cap, event);
}

// Compares the current event with the start of the stream.
static int compare_with_start(const struct reading *r) {
  const struct stream_spec *s = r->x->spec;
  struct stream_place p = r->place;
  // If the client has only some fragments of an event, the event is returned again.
  if (s->start.fragment) p.fragment = PLACE_LAST_FRAGMENT;
  return place_compare(&p, &s->start);
}

// Tells the router that the stream's start is exactly the token of this event. The router would otherwise take another
// shard's event for it, if that event differs only by the field `shard` (resume_token.h).
static void add_start_marker(struct reading *r) {
  const struct stream_spec *s = r->x->spec;
  if (!s->shard || !s->start.event || s->start.fragment) return;
  bson_t *marker = arena_bson(r->x->arena);
  BSON_APPEND_DOCUMENT(marker, "_id", place_token(r->x->arena, &r->place));
  BSON_APPEND_BOOL(marker, STREAM_AGAIN, true);
  put(r->x, marker);
}

static void add(struct reading *r, bson_t *event) {
  const bson_t *slice;
  int after = compare_with_start(r);
  if (after < 0) return;
  // The content of the event at which the stream resumes matters only if it invalidates the stream.
  if (!after && !stream_spec_ends(r->x->spec, event)) {
    add_start_marker(r);
    return;
  }
  if (!after) BSON_APPEND_BOOL(event, STREAM_AGAIN, true);
  if (r->x->spec->shard && event_is_too_large(event))
    for (uint32_t i = 0; (slice = event_slice(r->x->arena, event, r->place, i)); i++) put(r->x, slice);
  else
    put(r->x, event);
}

// Returns the new version of a document whose change has the pre-image `before`, if the stream wants it.
static const bson_t *post_image(const struct reading *r, const struct change *c, const bson_t *before) {
  enum stream_images mode = r->x->spec->after;
  if (!before || (mode != IMAGES_AVAILABLE && mode != IMAGES_REQUIRED)) return NULL;
  if (!c->patch.data) return &c->doc;
  INVARIANT(patch_fits(c->patch, before));
  return patch_apply(r->x->arena, c->patch, before);
}

// The document key omits the fields of the shard key that the document lacks, but a lookup needs them.
static void append_absent_fields(const struct reading *r, const bson_t *identifier, bson_t *event) {
  bson_t key, *absent = arena_bson(r->x->arena);
  if (!r->names.keyed || !doc_doc(identifier, "documentKey", &key)) return;
  for (bson_iter_t it = doc_iter(&r->names.shard_key); bson_iter_next(&it);)
    if (!doc_has(&key, bson_iter_key(&it))) BSON_APPEND_NULL(absent, bson_iter_key(&it));
  if (!bson_empty(absent)) BSON_APPEND_DOCUMENT(event, STREAM_ABSENT, absent);
}

static void add_write(struct reading *r, const struct change *c, bool put) {
  const struct stream_spec *s = r->x->spec;
  bson_t before, outline, part, *event = arena_bson(r->x->arena);
  bool old = c->replaces, updates = old && change_doc_view(c->outline, &outline);
  const bson_t *kept = r->wall_ms >= r->x->expired_before_ms && change_doc_view(c->before, &before) ? &before : NULL;
  const char *type = !put ? "delete" : updates ? "update" : old ? "replace" : "insert";
  if (!kept && !c->of_move) note_lack(r->x, type, r->names.ns, r->place.ts, event); // migrations keep no images
  if (updates && s->after == IMAGES_LOOKUP && s->same_collection) doc_append_uuid(event, STREAM_UUID, c->uuid);
  bson_t *identifier = identifier_of(r, type);
  change_names_append_key(&r->names, c, "documentKey", identifier);
  if (s->shard && key_string_rounds(identifier)) place_append_shard(identifier, s->shard);
  if (s->shard && updates && s->after == IMAGES_LOOKUP) append_absent_fields(r, identifier, event);
  append_identified_head(r, event, identifier, c->uuid);
  if (put && !updates)
    BSON_APPEND_DOCUMENT(event, "fullDocument", &c->doc);
  else if (put)
    append_image(event, false, s->after, post_image(r, c, kept));
  append_ns(event, "ns", r->names.ns);
  change_names_append_key(&r->names, c, "documentKey", event);
  if (updates && s->raw_updates) {
    oplog_append_difference(r->x->arena, &outline, &c->doc, "rawUpdateDescription", event);
  } else if (updates) {
    BSON_APPEND_DOCUMENT_BEGIN(event, "updateDescription", &part);
    outline_description(r->x->arena, &outline, &c->doc, s->expanded, &part);
    bson_append_document_end(event, &part);
  }
  if (!put || old) append_image(event, true, s->before, kept);
  add(r, event);
}

static bool is_image(const char *type, const bson_iter_t *field) {
  const char *name = bson_iter_key(field);
  bool is_post_image = !strcmp(name, "fullDocument") && !strcmp(type, "update");
  return BSON_ITER_HOLDS_DOCUMENT(field) && (is_post_image || !strcmp(name, "fullDocumentBeforeChange"));
}

const bson_t *log_event_expire_images(const struct log_events *x, const bson_t *event) {
  bson_iter_t wall;
  bson_t ns;
  uint64_t ts;
  if (!x->expired_before_ms || !doc_get(event, "wallTime", &wall) ||
      bson_iter_date_time(&wall) >= x->expired_before_ms || !doc_doc(event, "ns", &ns) ||
      !doc_timestamp(event, "clusterTime", &ts))
    return event;
  const char *type = doc_str(event, "operationType", "");
  bool has_image = false;
  for (bson_iter_t it = doc_iter(event); bson_iter_next(&it);) has_image |= is_image(type, &it);
  if (!has_image) return event;
  bson_t *out = arena_bson(x->arena);
  note_lack(x, type, arena_printf(x->arena, "%s.%s", doc_str(&ns, "db", ""), doc_str(&ns, "coll", "")), ts, out);
  for (bson_iter_t it = doc_iter(event); bson_iter_next(&it);) {
    if (is_image(type, &it))
      BSON_APPEND_NULL(out, bson_iter_key(&it));
    else
      doc_append_iter(out, NULL, &it);
  }
  return out;
}

// --- collections and databases ---

static void add_rename(struct reading *r, const struct change *c, const char *from) {
  const char *to = change_ns(c);
  if (!stream_spec_watches(r->x->spec, from) && !stream_spec_watches(r->x->spec, to)) return;
  bson_t *event = arena_bson(r->x->arena);
  append_ns(event, "to", to);
  append_head(r, event, "rename", c->uuid, from);
  append_ns(event, "ns", from);
  if (r->x->spec->expanded) {
    bson_t *description = DOC_BEGIN(event, "operationDescription");
    append_ns(description, "to", to);
    if (c->drop_target) doc_append_uuid(description, "dropTarget", c->drop_target);
    bson_append_document_end(event, description);
  }
  add(r, event);
}

static void add_drop(struct reading *r, const struct change *c, const char *from) {
  const struct stream_spec *s = r->x->spec;
  bool view = c->view;
  if (!stream_spec_watches(s, from) || (view && (s->collection || !(s->expanded || s->system)))) return;
  bson_t *event = arena_bson(r->x->arena);
  append_head(r, event, "drop", view ? NULL : c->uuid, from);
  append_ns(event, "ns", from);
  add(r, event);
}

static void add_drop_database(struct reading *r, const char *db) {
  const struct stream_spec *s = r->x->spec;
  if (s->collection || (s->db && strcmp(s->db, db) != 0)) return;
  bson_t *event = arena_bson(r->x->arena);
  append_head(r, event, "dropDatabase", NULL, db);
  append_ns(event, "ns", db);
  add(r, event);
}

static void add_create(struct reading *r, const struct change *c) {
  const char *ns = change_ns(c);
  bool view = !c->file;
  if (!stream_spec_watches(r->x->spec, ns) || (view && r->x->spec->collection)) return;
  bson_t description, *event = arena_bson(r->x->arena);
  append_head(r, event, "create", view ? NULL : c->uuid, ns);
  append_ns(event, "ns", ns);
  BSON_APPEND_DOCUMENT_BEGIN(event, "operationDescription", &description);
  oplog_append_creation(c, &description);
  bson_append_document_end(event, &description);
  BSON_APPEND_UTF8(event, "nsType", view ? "view" : "collection");
  add(r, event);
}

// Adds an event that the author of the change has described with change_announce().
static void add_announced(struct reading *r, const struct change *c, const char *what, const char *ns) {
  bson_t about;
  bool view = !c->stored_uuid;
  if (!stream_spec_watches(r->x->spec, ns) || (view && r->x->spec->collection) ||
      !change_doc_view(c->event_fields, &about))
    return;
  bson_t *event = arena_bson(r->x->arena);
  append_head(r, event, what, view ? NULL : c->uuid, ns);
  append_ns(event, "ns", ns);
  bson_concat(event, &about);
  add(r, event);
}

// --- an entry ---

// Returns true for events that only showSystemEvents reports: the steps of an index build, and a collection's arrival
// on a shard or departure from it.
static bool is_of_system(const struct change *c) {
  if (c->of_move) return c->kind == CHANGE_CREATE || c->event == CHANGE_EVENT_CREATE_INDEXES;
  return c->event == CHANGE_EVENT_START_INDEX_BUILD || c->event == CHANGE_EVENT_ABORT_INDEX_BUILD ||
         c->event == CHANGE_EVENT_MIGRATE_LAST_CHUNK;
}

static void add_noop_event(struct reading *r, const struct change *c) {
  switch (c->event) {
  case CHANGE_EVENT_DROP: add_drop(r, c, c->old_ns); break;
  case CHANGE_EVENT_RENAME: add_rename(r, c, c->old_ns); break;
  case CHANGE_EVENT_DROP_DATABASE: add_drop_database(r, c->old_ns); break;
  case CHANGE_EVENT_CREATE_INDEXES:
  case CHANGE_EVENT_DROP_INDEXES:
  case CHANGE_EVENT_MODIFY:
  case CHANGE_EVENT_START_INDEX_BUILD:
  case CHANGE_EVENT_ABORT_INDEX_BUILD:
  case CHANGE_EVENT_MIGRATE_LAST_CHUNK:
  case CHANGE_EVENT_OTHER:
    if (r->x->spec->expanded) add_announced(r, c, c->event_name, c->old_ns);
    break;
  case CHANGE_EVENT_CONVERT_TO_CAPPED: // only the oplog shows it
  case CHANGE_EVENT_NONE: break;
  }
}

static void add_change(struct reading *r, const struct change *c) {
  const struct stream_spec *s = r->x->spec;
  if (!change_kind_is_write(c->kind) && (is_of_system(c) ? !s->system : c->of_move)) return;
  switch (c->kind) {
  case CHANGE_PUT:
  case CHANGE_DELETE:
    if (!find_collection(r, c) || (c->of_move && !s->migrations) || c->relocates) break;
    if (stream_spec_watches(s, r->names.ns) && !r->names.time_series) add_write(r, c, c->kind == CHANGE_PUT);
    break;
  case CHANGE_CREATE:
    if (s->expanded) add_create(r, c);
    break;
  case CHANGE_DROP: add_drop(r, c, c->old_ns); break;
  case CHANGE_RENAME: add_rename(r, c, c->old_ns); break;
  case CHANGE_NOOP: add_noop_event(r, c); break;
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_SESSION:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_BUILD:
  case CHANGE_READY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: break;
  }
}

static uint64_t index_of_statement(const struct reading *r, const struct change *c) {
  const int64_t last = (1 << POSITION_BITS) - 1;
  int64_t position = c->position;
  if (position < 0 || position > last) position = last; // a client may choose its statement ids
  return r->first_index + ((uint64_t)position << (PARTICIPANT_BITS + NUMBER_BITS - POSITION_BITS));
}

static bool read_change(void *ctx, const struct change *c) {
  struct reading *r = ctx;
  const struct stream_place *start = &r->x->spec->start;
  bool write = change_kind_is_write(c->kind);
  uint64_t least = r->by_position ? index_of_statement(r, c) : 0;
  if (least > r->place.index) r->place.index = least;
  r->place.ts = entry_times_advance(&r->times, r->number);
  if (r->place.ts > r->until) return false;
  if (r->place.ts >= r->from && (r->place.ts > start->ts || r->place.index >= start->index))
    add_change(r, c);
  else if (write)
    (void)find_collection(r, c);
  r->place.index += c->kind != CHANGE_SESSION && !c->relocates;
  r->number++;
  return true;
}

static bool find_transaction(void *ctx, const struct change *c) {
  struct reading *r = ctx;
  if (c->kind != CHANGE_SESSION || c->session.stmt_id >= 0) return true;
  bson_t answer, client;
  if (!change_doc_view(c->session.reply, &answer)) return false;
  if (doc_doc(&answer, "told", &client)) {
    r->in_transaction = doc_uuid(&client, "lsid", r->lsid);
    r->txn_number = doc_i64(&client, "txnNumber", 0);
  }
  bool own = doc_bool(&answer, "own", false);
  // Older versions placed the events of a router's transaction at the entry of each shard.
  r->by_position = own && doc_bool(&answer, "atDecision", false);
  if (!own || r->by_position) r->decided_by = doc_str(&answer, "decidedBy", NULL);
  if (own) return false;
  r->in_transaction = c->session.lsid != NULL;
  if (r->in_transaction) memcpy(r->lsid, c->session.lsid, sizeof r->lsid);
  r->txn_number = c->session.txn_number;
  return false;
}

// Returns a number of `bits` bits that is not 0. Resume tokens contain it, so the function (FNV-1a) must not change.
static uint64_t hash_name(const char *name, int bits) {
  return fnv1a_32(name, strlen(name)) % ((1U << bits) - 1) + 1;
}

static void read_transaction(struct reading *r, const bson_t *entry) {
  (doc_has(entry, "part") ? entry_part_each_record : changes_each)(entry, find_transaction, r);
}

// Sets the place of the entry, of which `r` knows the transaction. Returns whether the entry is a late commit.
static bool place_entry(struct reading *r, const struct stream_spec *s, const bson_t *entry) {
  struct entry_part part;
  uint64_t ts = entry_part_read(entry, &part) ? part.first : entry_ts(entry);
  r->place = (struct stream_place){.ts = ts, .index = part.before, .event = true, .identity = ""};
  r->number = part.before;
  if (!s->shard) r->decided_by = NULL;
  if (!s->shard) r->by_position = false;
  if (!s->shard || (!r->in_transaction && !r->decided_by)) return false;
  bool late = r->decided_by && r->decided_by[0];
  if (r->decided_by) (void)doc_timestamp(entry, "at", &r->place.ts);
  r->first_index = hash_name(late ? r->decided_by : s->shard, COORDINATOR_BITS) << (PARTICIPANT_BITS + NUMBER_BITS);
  if (late && !r->by_position) r->first_index += hash_name(s->shard, PARTICIPANT_BITS) << NUMBER_BITS;
  r->place.index += r->first_index;
  return late;
}

// Gives the events the times of their operations, unless they belong to a transaction.
static void read_times(struct reading *r, const bson_t *entry) {
  bool one_time = r->in_transaction || r->decided_by || doc_has(entry, "part");
  r->times = one_time ? (struct entry_times){.time = r->place.ts} : entry_times_of(entry);
  r->place.ts = r->times.time;
}

struct entry_place log_events_place(const struct stream_spec *s, const bson_t *entry) {
  struct reading r = {0};
  if (s->shard) read_transaction(&r, entry);
  bool late = place_entry(&r, s, entry);
  read_times(&r, entry);
  return (struct entry_place){.first = r.place, .last_ts = r.times.time + r.times.left, .late = late};
}

static void read_changes(struct reading *r, const bson_t *entry) {
  (r->x->spec->migrations ? changes_each_told : changes_each)(entry, read_change, r);
}

void log_events_add(struct log_events *x, const bson_t *entry, uint64_t from, uint64_t until) {
  struct reading r = {.x = x, .from = BSON_MAX(from, x->spec->start.ts), .until = until};
  bson_iter_t wall;
  read_transaction(&r, entry);
  (void)place_entry(&r, x->spec, entry);
  read_times(&r, entry);
  if (r.times.time + r.times.left < r.from) return;
  if (doc_get(entry, "wall", &wall) && BSON_ITER_HOLDS_DATE_TIME(&wall)) r.wall_ms = bson_iter_date_time(&wall);
  read_changes(&r, entry);
}
