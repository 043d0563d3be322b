// See oplog_operation.h.
#include "common/service/requests/oplog_operation.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/requests/known_fields.h"

enum { MAX_NESTING = 10 };
enum { INVALID_UUID = 207 }; // an error code

struct parser {
  struct arena *arena;
  const bson_t *body;
  struct oplog_operations *out;
  size_t position;
  struct error *err;
};

static bool parse_list(struct parser *p, const bson_t *holder, int depth);

// Returns NULL if the field is not a string or contains a null character.
static const char *text_of(const bson_t *doc, const char *field) {
  bson_value_t v;
  if (!doc_value(doc, field, &v) || v.value_type != BSON_TYPE_UTF8) return NULL;
  return strlen(v.value.v_utf8.str) == v.value.v_utf8.len ? v.value.v_utf8.str : NULL;
}

static const bson_t *document_of(struct parser *p, const bson_t *holder, const char *field) {
  bson_iter_t it;
  if (!doc_get(holder, field, &it) || !BSON_ITER_HOLDS_DOCUMENT(&it))
    return error_null(p->err, ERR_FailedToParse, "An operation of applyOps needs a document in the field '%s'", field);
  const bson_t *view = ITER_DOC(&it);
  return arena_bson_view(p->arena, bson_get_data(view), view->len);
}

static bool has_diff(const bson_t *o) {
  return doc_i64(o, "$v", 0) == 2;
}

static bool check_no_bucket(struct parser *p, const char *db, const char *collection) {
  static const char prefix[] = "system.buckets.";
  return strncmp(collection, prefix, strlen(prefix)) != 0 ||
         error_set(p->err, ERR_CommandNotSupported,
                   "applyOps cannot replay MongoDB's writes to the buckets of the time series %s.%s, because shardlet "
                   "stores no buckets. Restore without --oplogReplay, or dump while no time series is written",
                   db, collection + strlen(prefix));
}

// --- documents ---

static void append_uuid(const struct oplog_operation *o, bson_t *command) {
  uint8_t uuid[16];
  if (doc_uuid(o->entry, "ui", uuid)) doc_append_uuid(command, COLLECTION_UUID, uuid);
}

static bson_t *id_filter(struct arena *a, const struct oplog_operation *o) {
  bson_t *filter = arena_bson(a), equal;
  BSON_APPEND_DOCUMENT_BEGIN(filter, "_id", &equal);
  doc_append_value(&equal, "$eq", &o->id);
  bson_append_document_end(filter, &equal);
  return filter;
}

static const bson_t *update_command(struct arena *a, const bson_t *body, const struct oplog_operation *o,
                                    const bson_t *statement) {
  bson_t *command =
      ARENA_BCON(a, "update", BCON_UTF8(strchr(o->ns, '.') + 1), "updates", "[", BCON_DOCUMENT(statement), "]");
  if (doc_bool(body, "bypassDocumentValidation", false)) BSON_APPEND_BOOL(command, "bypassDocumentValidation", true);
  append_uuid(o, command);
  return command;
}

// Unlike a replacement, a pipeline keeps empty timestamps and field names that begin with '$'.
const bson_t *oplog_operation_replacement(struct arena *a, const bson_t *body, const struct oplog_operation *o,
                                          const bson_t *before, const bson_t *after) {
  bson_t *filter = id_filter(a, o), *statement = arena_bson(a);
  if (before)
    BCON_APPEND(filter, "$expr", "{", "$eq", "[", "$$ROOT", "{", "$literal", BCON_DOCUMENT(before), "}", "]", "}");
  BCON_APPEND(statement, "q", BCON_DOCUMENT(filter), "u", "[", "{", "$replaceWith", "{", "$literal",
              BCON_DOCUMENT(after), "}", "}", "]", "upsert", BCON_BOOL(o->upsert && !before));
  return update_command(a, body, o, statement);
}

static const bson_t *deletion_command(struct arena *a, const struct oplog_operation *o) {
  bson_t *command = ARENA_BCON(a, "delete", BCON_UTF8(strchr(o->ns, '.') + 1), "deletes", "[", "{", "q",
                               BCON_DOCUMENT(id_filter(a, o)), "limit", BCON_INT32(1), "}", "]");
  append_uuid(o, command);
  return command;
}

static bool parse_update(struct parser *p, struct oplog_operation *o, const bson_t *change) {
  bson_iter_t first;
  o->upsert = doc_bool(p->body, "alwaysUpsert", true) || doc_bool(o->entry, "b", false);
  if (has_diff(change) && !(o->diff = document_of(p, change, "diff"))) return false;
  if (o->diff || !doc_first(change, &first) || *bson_iter_key(&first) != '$') {
    o->command = oplog_operation_replacement(p->arena, p->body, o, NULL, o->diff ? arena_bson(p->arena) : change);
    return true;
  }
  bson_t *operators = arena_bson(p->arena), *statement = arena_bson(p->arena);
  bson_copy_to_excluding_noinit(change, operators, "$v", NULL);
  if (bson_empty(operators)) return error_set(p->err, ERR_FailedToParse, "An update of applyOps has no operators");
  BCON_APPEND(statement, "q", BCON_DOCUMENT(id_filter(p->arena, o)), "u", BCON_DOCUMENT(operators), "upsert",
              BCON_BOOL(o->upsert));
  o->command = update_command(p->arena, p->body, o, statement);
  return true;
}

// Views are entries of the catalog here, so a write to system.views becomes create, collMod or drop.
static bool parse_view(struct parser *p, struct oplog_operation *o, const bson_t *key, const bson_t *definition) {
  const char *ns = text_of(key, "_id");
  size_t db = strlen(o->db) + 1;
  if (!ns || strncmp(ns, o->ns, db) != 0 || (o->action != OPLOG_DELETE && !doc_has(definition, "viewOn")))
    return error_set(p->err, ERR_BadValue, "An operation on %s does not describe a view of its database", o->ns);
  bson_t *command = arena_bson(p->arena);
  bson_iter_t it;
  const char *name = o->action == OPLOG_INSERT ? "create" : o->action == OPLOG_UPDATE ? "collMod" : "drop";
  BSON_APPEND_UTF8(command, name, ns + db);
  if (o->action != OPLOG_DELETE && doc_get(definition, "viewOn", &it)) doc_append_iter(command, NULL, &it);
  if (o->action != OPLOG_DELETE && doc_get(definition, "pipeline", &it)) doc_append_iter(command, NULL, &it);
  if (o->action == OPLOG_INSERT && doc_get(definition, "collation", &it)) doc_append_iter(command, NULL, &it);
  o->action = OPLOG_VIEW;
  o->ns = ns;
  o->command = command;
  return true;
}

static bool parse_write(struct parser *p, struct oplog_operation *o, const bson_t *object) {
  const bson_t *key = o->action == OPLOG_UPDATE ? document_of(p, o->entry, "o2") : object;
  if (!key || !namespace_valid(o->ns, p->err)) return false;
  const char *collection = strchr(o->ns, '.') + 1;
  if (!check_no_bucket(p, o->db, collection)) return false;
  if (!doc_value(key, "_id", &o->id)) return error_set(p->err, ERR_NoSuchKey, "An operation on %s has no _id", o->ns);
  if (!strcmp(collection, "system.views")) return parse_view(p, o, key, object);
  if (o->action == OPLOG_UPDATE) return parse_update(p, o, object);
  if (o->action == OPLOG_INSERT) {
    o->upsert = true;
    o->command = oplog_operation_replacement(p->arena, p->body, o, NULL, object);
    return true;
  }
  o->command = deletion_command(p->arena, o);
  return true;
}

// --- commands ---

// An entry must not choose the session, the transaction or the shard version of its command.
static bool check_no_generic_field(struct parser *p, const bson_t *command) {
  for (bson_iter_t it = doc_iter(command); bson_iter_next(&it);) {
    const char *field = bson_iter_key(&it);
    if (*field == '$' || known_field_is_generic(field))
      return error_set(p->err, ERR_InvalidOptions, "A command in applyOps cannot have the field '%s'", field);
  }
  return true;
}

// The oplog omits the simple collation, for which createIndexes would substitute the collection's default.
static void add_index(struct parser *p, struct bson_array *indexes, const bson_t *given) {
  bson_t *spec = DOC_WITHOUT(p->arena, given, "createIndexes");
  if (!doc_has(spec, "collation")) BCON_APPEND(spec, "collation", "{", "locale", "simple", "}");
  bson_array_add(indexes, spec);
}

static void translate_indexes(struct parser *p, const bson_t *object, const bson_iter_t *first, bson_t *command) {
  struct bson_array indexes = {.bson = arena_bson(p->arena)};
  bson_t list;
  if (!strcmp(bson_iter_key(first), "createIndexes")) {
    add_index(p, &indexes, object);
  } else if (doc_doc(object, "indexes", &list)) {
    for (bson_iter_t it = doc_iter(&list); bson_iter_next(&it);) {
      const bson_t *spec = ITER_DOC(&it);
      add_index(p, &indexes, spec);
    }
  }
  doc_append_iter(command, "createIndexes", first);
  BSON_APPEND_ARRAY(command, "indexes", indexes.bson);
}

static bool append_given_uuid(struct parser *p, const struct oplog_operation *o, bson_t *command) {
  uint8_t uuid[16];
  if (!doc_has(o->entry, "ui")) return true;
  if (!doc_uuid(o->entry, "ui", uuid)) return error_set(p->err, ERR_TypeMismatch, "The field 'ui' must be a UUID");
  if (uuid[6] >> 4 != 4 || uuid[8] >> 6 != 2)
    return error_set(p->err, INVALID_UUID, "The UUID of a new collection must have version 4");
  if (doc_has(command, "viewOn")) return error_set(p->err, ERR_InvalidOptions, "A view cannot have a UUID");
  doc_append_uuid(command, GIVEN_UUID_FIELD, uuid);
  return true;
}

static bool translate_command(struct parser *p, struct oplog_operation *o, const bson_t *object,
                              const bson_iter_t *first, bson_t *command) {
  const char *name = bson_iter_key(first);
  if (known_fields_contain("createIndexes commitIndexBuild", name)) {
    translate_indexes(p, object, first, command);
  } else if (!strcmp(name, "renameCollection")) {
    bson_copy_to_excluding_noinit(object, command, "stayTemp", "dropTarget", NULL);
    BSON_APPEND_BOOL(command, "dropTarget", doc_bool(object, "dropTarget", false));
    o->db = "admin";
  } else if (!strcmp(name, "create") && doc_has(object, "timeseries")) {
    bson_copy_to_excluding_noinit(object, command, "idIndex", NULL);
  } else if (known_fields_contain("create collMod convertToCapped drop dropIndexes dropDatabase", name)) {
    bson_concat(command, object);
  } else {
    return error_set(p->err, ERR_BadValue, "applyOps cannot apply the command '%s'", name);
  }
  if (!strcmp(name, "create"))
    return check_no_bucket(p, o->db, doc_str(object, name, "")) && check_no_generic_field(p, command) &&
           append_given_uuid(p, o, command);
  if (strcmp(name, "dropDatabase") != 0) append_uuid(o, command);
  return check_no_generic_field(p, command);
}

static bool parse_command(struct parser *p, struct oplog_operation *o, const bson_t *object) {
  bson_iter_t first;
  if (!doc_first(object, &first)) return error_set(p->err, ERR_BadValue, "A command in applyOps is empty");
  // An index is built when its build commits. The list of views needs no collection.
  if (known_fields_contain("startIndexBuild abortIndexBuild", bson_iter_key(&first)) ||
      !strcmp(doc_str(object, "create", ""), "system.views"))
    return true;
  bson_t *command = arena_bson(p->arena);
  o->action = OPLOG_COMMAND;
  o->command = command;
  return translate_command(p, o, object, &first, command);
}

// --- entries ---

static bool parse_entry(struct parser *p, const bson_t *entry, int depth) {
  const char *kind = text_of(entry, "op");
  if (!kind || !known_fields_contain("i u d c n", kind))
    return error_set(p->err, ERR_BadValue, "The field 'op' of an operation must be i, u, d, c or n");
  if (*kind == 'n') return true;
  struct oplog_operation o = {.position = p->position, .entry = entry, .ns = text_of(entry, "ns")};
  if (!o.ns || *o.ns == '.' || !strchr(o.ns, '.'))
    return error_set(p->err, ERR_InvalidNamespace, "The field 'ns' of an operation must be a namespace");
  o.db = namespace_database(p->arena, o.ns);
  const bson_t *object = document_of(p, entry, "o");
  if (!object) return false;
  if (*kind == 'c' && doc_has(object, "applyOps")) {
    if (doc_has(object, "prepare") || doc_has(object, "partialTxn"))
      return error_set(p->err, ERR_CommandNotSupported, "applyOps cannot apply a transaction that has not committed");
    return parse_list(p, object, depth + 1);
  }
  if (*kind != 'c') o.action = *kind == 'i' ? OPLOG_INSERT : *kind == 'u' ? OPLOG_UPDATE : OPLOG_DELETE;
  if (!(*kind == 'c' ? parse_command : parse_write)(p, &o, object)) return false;
  if (p->out->n == MESSAGE_MAX_STATEMENTS)
    return error_set(p->err, ERR_InvalidLength, "applyOps accepts at most %d operations", MESSAGE_MAX_STATEMENTS);
  p->out->items = arena_grow(p->arena, p->out->items, p->out->n, &p->out->cap, sizeof o);
  p->out->items[p->out->n++] = o;
  return true;
}

static bool parse_list(struct parser *p, const bson_t *holder, int depth) {
  bson_iter_t list, it;
  if (depth > MAX_NESTING) return error_set(p->err, ERR_FailedToParse, "applyOps is nested too deeply");
  if (!doc_get(holder, "applyOps", &list) || !BSON_ITER_HOLDS_ARRAY(&list) || !bson_iter_recurse(&list, &it))
    return error_set(p->err, ERR_TypeMismatch, "applyOps needs an array of operations");
  for (; bson_iter_next(&it); p->position += depth == 0) {
    const bson_t *entry = ITER_DOC(&it);
    if (!parse_entry(p, arena_bson_view(p->arena, bson_get_data(entry), entry->len), depth)) return false;
  }
  return true;
}

bool oplog_operations_parse(struct arena *a, const bson_t *body, struct oplog_operations *out, struct error *err) {
  *out = (struct oplog_operations){0};
  return parse_list(&(struct parser){.arena = a, .body = body, .out = out, .err = err}, body, 0);
}
