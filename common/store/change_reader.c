// See change_reader.h.
#include "common/store/change_reader.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/elements.h"

enum { TEXT_HEAD = 4, BINARY_HEAD = 5, UUID_BYTES = 16 };

bool change_doc_view(struct change_doc field, bson_t *view) {
  if (field.data)
    doc_view(view, field.data, field.len);
  else
    bson_init(view);
  return field.data != NULL;
}

// --- values ---

static inline struct key binary_of(const struct elements *e) {
  if (e->data[e->at] != BSON_TYPE_BINARY) return (struct key){0};
  return (struct key){e->data + e->value + BINARY_HEAD, e->next - e->value - BINARY_HEAD};
}

static inline const uint8_t *uuid_of(const struct elements *e) {
  struct key bytes = binary_of(e);
  return bytes.len == UUID_BYTES ? bytes.data : NULL;
}

static inline struct change_doc document_of(const struct elements *e) {
  if (e->data[e->at] != BSON_TYPE_DOCUMENT && e->data[e->at] != BSON_TYPE_ARRAY) return (struct change_doc){0};
  return (struct change_doc){e->data + e->value, e->next - e->value};
}

static const char *text_of(const bson_value_t *v, const char *otherwise) {
  return v->value_type == BSON_TYPE_UTF8 ? v->value.v_utf8.str : otherwise;
}

static int64_t number_of(const bson_value_t *v) {
  return value_is_number(v) ? value_i64(v) : 0;
}

// --- names ---

// Returns whether the string element has this value. A constant `text` compiles to two comparisons of integers.
__attribute__((always_inline)) static inline bool has_text(const struct elements *e, const char *text) {
  size_t bytes = strlen(text) + 1;
  return e->next - e->value == TEXT_HEAD + bytes && !memcmp(e->data + e->value + TEXT_HEAD, text, bytes);
}

static enum change_kind kind_of(const struct elements *e) {
  if (has_text(e, change_kind_name(CHANGE_PUT))) return CHANGE_PUT;
  if (has_text(e, change_kind_name(CHANGE_SESSION))) return CHANGE_SESSION;
  if (has_text(e, change_kind_name(CHANGE_DELETE))) return CHANGE_DELETE;
  if (has_text(e, CHANGE_PATCH_NAME)) return CHANGE_UNKNOWN; // read_patch() makes it a put
  enum change_kind kind = CHANGE_PUT;
  while (kind < CHANGE_UNKNOWN && !has_text(e, change_kind_name(kind))) kind++;
  return kind;
}

static enum change_event event_of(const char *name) {
  static const char *const names[CHANGE_EVENT_OTHER] = {
      [CHANGE_EVENT_DROP] = "drop",
      [CHANGE_EVENT_RENAME] = "rename",
      [CHANGE_EVENT_DROP_DATABASE] = "dropDatabase",
      [CHANGE_EVENT_CREATE_INDEXES] = "createIndexes",
      [CHANGE_EVENT_DROP_INDEXES] = "dropIndexes",
      [CHANGE_EVENT_MODIFY] = "modify",
      [CHANGE_EVENT_CONVERT_TO_CAPPED] = "convertToCapped",
      [CHANGE_EVENT_START_INDEX_BUILD] = "startIndexBuild",
      [CHANGE_EVENT_ABORT_INDEX_BUILD] = "abortIndexBuild",
      [CHANGE_EVENT_MIGRATE_LAST_CHUNK] = "migrateLastChunkFromShard",
  };
  if (!name) return CHANGE_EVENT_NONE;
  enum change_event event = CHANGE_EVENT_DROP;
  while (event < CHANGE_EVENT_OTHER && strcmp(name, names[event]) != 0) event++;
  return event;
}

// --- fields ---

// Returns false if the field is not one that inserts, deletes or session records usually have.
static inline bool read_frequent_field(struct change *c, const struct elements *e) {
  const char *name = elements_name(e);
  if (elements_name_length(e) != 1) {
    if (c->kind != CHANGE_SESSION || name[0] != 's' || name[1] != 'k' || name[2]) return false;
    c->session.shard_key = binary_of(e);
    return true;
  }
  switch (*name) {
  case 'k':
    if (e->data[e->at] != BSON_TYPE_UTF8) break;
    c->kind_name = (const char *)e->data + e->value + TEXT_HEAD;
    c->kind = kind_of(e);
    break;
  case 'u':
    c->stored_uuid = uuid_of(e);
    if (c->stored_uuid) memcpy(c->uuid, c->stored_uuid, sizeof c->uuid);
    break;
  case 'f': c->file = (uint32_t)elements_integer(e); break;
  case 'r':
    if (e->data[e->at] == BSON_TYPE_DOCUMENT)
      c->session.reply = document_of(e);
    else
      c->rid = elements_integer(e);
    break;
  case 'i': (void)elements_value(e, &c->id); break;
  case 'd':
    if (e->data[e->at] == BSON_TYPE_DOCUMENT) doc_view(&c->doc, e->data + e->value, e->next - e->value);
    (void)doc_value(&c->doc, "_id", &c->id);
    break;
  case 'l': c->session.lsid = uuid_of(e); break;
  case 't': c->session.txn_number = elements_integer(e); break;
  case 's': c->session.stmt_id = (int32_t)elements_integer(e); break;
  default: return false;
  }
  return true;
}

// Makes a patch a put. Without its field `p` it remains of an unknown kind, so that no reader stores the excerpt.
static void read_patch(struct change *c, struct key bytes) {
  if (!bytes.data || strcmp(c->kind_name, CHANGE_PATCH_NAME) != 0) return;
  c->kind = CHANGE_PUT;
  c->kind_name = change_kind_name(CHANGE_PUT);
  c->patch = (struct patch){bytes.data, bytes.len};
}

// Reads a field whose name is one letter. Its meaning can depend on the kind, which is always the first field.
static void read_short_field(struct change *c, const struct elements *e, const bson_value_t *v) {
  switch (*elements_name(e)) {
  case 'm': c->of_move = value_truthy(v); break;
  case 'q': c->relocates = value_truthy(v); break;
  case 'z': c->position = number_of(v); break;
  case 'a': c->after_rid = number_of(v); break;
  case 'n': c->count = number_of(v); break;
  case 'b': c->before = document_of(e); break;
  case 'p': read_patch(c, binary_of(e)); break;
  case 'w': *(c->kind == CHANGE_NOOP ? &c->event_fields : &c->outline) = document_of(e); break;
  case 'x': *(c->kind == CHANGE_CREATE ? &c->indexes : &c->index_spec) = document_of(e); break;
  case 'o':
    if (c->kind == CHANGE_CREATE || c->kind == CHANGE_OPTIONS)
      c->options = document_of(e);
    else
      c->replaces = value_truthy(v);
    break;
  case 'e':
    c->event_name = text_of(v, NULL);
    c->event = event_of(c->event_name);
    break;
  default: break;
  }
}

__attribute__((always_inline)) static inline bool is_named(const struct elements *e, const char *name) {
  return elements_name_length(e) == strlen(name) && !memcmp(elements_name(e), name, strlen(name));
}

static void read_long_field(struct change *c, const struct elements *e, const bson_value_t *v) {
  if (is_named(e, "ns")) c->ns = text_of(v, NULL);
  if (is_named(e, "sk")) c->shard_key = document_of(e);
  if (is_named(e, "id")) c->index_id = (uint32_t)number_of(v);
  if (is_named(e, "key")) c->document_key = document_of(e);
  if (is_named(e, "min")) c->min = binary_of(e);
  if (is_named(e, "max")) c->max = binary_of(e);
  if (is_named(e, "view")) c->view = value_truthy(v);
  if (is_named(e, "series")) c->time_series = value_truthy(v);
  if (is_named(e, "orphans")) c->orphans = document_of(e);
  if (is_named(e, "periodic")) c->periodic = true;
  if (is_named(e, "dropTarget") && uuid_of(e) && v->value.v_binary.subtype == BSON_SUBTYPE_UUID)
    c->drop_target = uuid_of(e);
  if (is_named(e, "from")) {
    c->old_ns = text_of(v, "");
    c->merged_files = document_of(e);
  }
  if (is_named(e, "left") && v->value_type == BSON_TYPE_TIMESTAMP) {
    c->left_at = (uint64_t)v->value.v_timestamp.timestamp << 32 | v->value.v_timestamp.increment;
    c->has_left_at = true;
  }
}

static void read_occasional_field(struct change *c, const struct elements *e) {
  bson_value_t v;
  if (!elements_value(e, &v)) return;
  if (elements_name_length(e) == 1)
    read_short_field(c, e, &v);
  else
    read_long_field(c, e, &v);
}

// --- changes ---

static void clear_occasional_fields(struct change *c) {
  size_t first = offsetof(struct change, of_move);
  memset((char *)c + first, 0, offsetof(struct change, doc) - first);
  c->old_ns = "";
}

// Returns true if the change has an occasional field. The caller must have cleared those fields.
static bool read_change(struct change *c, const struct elements *at) {
  bool occasional = false;
  memset(c, 0, offsetof(struct change, session));
  c->session = (struct change_session){0};
  c->kind = CHANGE_UNKNOWN;
  c->kind_name = "";
  doc_view(&c->raw, at->data + at->value, at->data[at->at] == BSON_TYPE_DOCUMENT ? at->next - at->value : 0);
  bson_init(&c->doc);
  for (struct elements e = elements_of(&c->raw); elements_next(&e);) {
    if (read_frequent_field(c, &e)) continue;
    read_occasional_field(c, &e);
    occasional = true;
  }
  return occasional;
}

void changes_each(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx) {
  bson_t list;
  if (!doc_doc(entry, "c", &list)) return;
  struct change c;
  bool must_clear = true;
  for (struct elements e = elements_of(&list); elements_next(&e);) {
    if (must_clear) clear_occasional_fields(&c);
    must_clear = read_change(&c, &e);
    if (!fn(ctx, &c)) return;
  }
}
