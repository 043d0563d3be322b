// Checks the fields of a request against the definition of its command.
#include "common/service/requests/known_fields.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/type_names.h"
#include "common/service/requests/collection_uuid.h"

// Any command may carry these.
static const char generic[] =
    "$db lsid $clusterTime txnNumber $readPreference readConcern writeConcern maxTimeMS comment shardVersion "
    "databaseVersion apiVersion apiStrict apiDeprecationErrors autocommit startTransaction clientOperationKey "
    "maxTimeMSOpOnly mayBypassWriteBlocking rawData $configTime $topologyTime $audit $client $queryOptions "
    "$replData $oplogQueryData $_moves $_onlyIfPresent $_replacesOrphans help stmtId";

// Returns the word for the field `name` in a list of fields, or NULL if there is none. Sets *len to the length of the
// whole word, including its types.
static const char *find_word(const char *words, const char *name, size_t *len) {
  size_t n = strcspn(name, ":! ");
  if (!n || name[n]) return NULL;
  for (const char *at = words; (at = strstr(at, name)); at += n) {
    // Skip a match inside another word. strchr() also finds the null byte, so at[n] may be the end of the list.
    if ((at > words && at[-1] != ' ') || !strchr(":! ", at[n])) continue;
    *len = strcspn(at, " ");
    return at;
  }
  return NULL;
}

bool known_fields_contain(const char *fields, const char *name) {
  size_t len;
  return find_word(fields, name, &len) != NULL;
}

bool known_field_is_generic(const char *field) {
  return known_fields_contain(generic, field);
}

static uint32_t types_of(char letter) {
  switch (letter) {
  case 'o':
  case 'c': return type_bit(BSON_TYPE_DOCUMENT);
  case 'a': return type_bit(BSON_TYPE_ARRAY);
  case 's': return type_bit(BSON_TYPE_UTF8);
  case 'l': return type_bit(BSON_TYPE_INT64);
  case 'u': return type_bit(BSON_TYPE_BINARY);
  case 'x': return 0;
  case 'n': return type_bits_number();
  case 'b': return type_bits_number() | type_bit(BSON_TYPE_BOOL);
  default: return type_bit(BSON_TYPE_BOOL);
  }
}

// The types are in the order in which MongoDB's error messages list them.
static const bson_type_t listed[] = {BSON_TYPE_BOOL,       BSON_TYPE_UTF8,   BSON_TYPE_DOCUMENT,
                                     BSON_TYPE_ARRAY,      BSON_TYPE_INT64,  BSON_TYPE_INT32,
                                     BSON_TYPE_DECIMAL128, BSON_TYPE_DOUBLE, BSON_TYPE_BINARY};

[[nodiscard]] static bool wrong_type(const char *where, const bson_iter_t *it, uint32_t types, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf names = {0};
  bool several = (types & (types - 1)) != 0;
  for (size_t i = 0; i < sizeof listed / sizeof *listed; i++) {
    if (types & type_bit(listed[i])) buf_printf(&names, "%s%s", names.len ? ", " : "", type_name(listed[i]));
  }
  return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' is the wrong type '%s', expected type%s '%s%s%s'", where,
                   bson_iter_key(it), type_name(bson_iter_type(it)), several ? "s" : "", several ? "[" : "",
                   buf_str(&names), several ? "]" : "");
}

bool field_below(struct error *err, const char *field, int64_t least, int64_t actual) {
  return error_set(err, ERR_BadValue, "BSON field '%s' value must be >= %" PRId64 ", actual value '%" PRId64 "'", field,
                   least, actual);
}

// Checks the options in a command's `cursor` field.
[[nodiscard]] static bool check_cursor(const bson_iter_t *at, struct error *err) {
  for (bson_iter_t it = iter_children(at); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "batchSize") != 0) {
      return error_set(err, ERR_IDLUnknownField, "BSON field 'cursor.%s' is an unknown field.", bson_iter_key(&it));
    }
    if (!(type_bit(bson_iter_type(&it)) & type_bits_number())) {
      return wrong_type("cursor", &it, type_bits_number(), err);
    }
    if (iter_i64(&it) >= 0) continue;
    return field_below(err, "cursor.batchSize", 0, iter_i64(&it));
  }
  return true;
}

[[nodiscard]] static bool check_uuid(const char *where, const bson_iter_t *it, struct error *err) {
  bson_subtype_t subtype;
  uint32_t len;
  const uint8_t *data;
  bson_iter_binary(it, &subtype, &len, &data);
  return (subtype == BSON_SUBTYPE_UUID && len == 16) ||
         error_set(err, ERR_TypeMismatch, "BSON field '%s.%s' must be a UUID", where, bson_iter_key(it));
}

// Checks that a field's value has one of the types that its word allows.
[[nodiscard]] static bool check_type(const char *where, const char *word, size_t len, const bson_iter_t *it,
                                     struct error *err) {
  const char *colon = memchr(word, ':', len);
  bson_type_t type = bson_iter_type(it);
  if (!colon) return true;
  uint32_t types = 0;
  bool null = type == BSON_TYPE_NULL || type == BSON_TYPE_UNDEFINED;
  if (null && !memchr(colon, 'x', len - (size_t)(colon - word))) return true;
  for (const char *at = colon + 1; at < word + len && *at != '!'; at++) types |= types_of(*at);
  if (!(types & type_bit(type))) return wrong_type(where, it, types, err);
  if (type == BSON_TYPE_BINARY) return check_uuid(where, it, err);
  return colon[1] != 'c' || check_cursor(it, err);
}

[[nodiscard]] static bool check_required(const char *where, const char *words, const bson_t *doc, struct error *err) {
  for (const char *mark = words; (mark = strchr(mark, '!')); mark++) {
    const char *word = mark;
    while (word > words && word[-1] != ' ') word--;
    bson_iter_t it;
    size_t name = strcspn(word, ":!");
    if (doc_get_n(doc, word, name, &it) && !BSON_ITER_HOLDS_NULL(&it)) continue;
    return error_set(err, ERR_IDLFailedToParse, "BSON field '%s.%.*s' is missing but a required field", where,
                     (int)name, word);
  }
  return true;
}

[[nodiscard]] static bool check_field(const char *where, const char *words, const char *more, const bson_iter_t *it,
                                      struct error *err) {
  size_t len;
  const char *word = find_word(words, bson_iter_key(it), &len);
  if (word) return check_type(where, word, len, it, err);
  if (find_word(more, bson_iter_key(it), &len) || find_word(words, "*", &len)) return true;
  if (find_word("$_requestResumeToken $_resumeAfter", bson_iter_key(it), &len))
    return error_set(err, ERR_CommandNotSupported,
                     "MongoDB's internal option %s is not supported. Resume a scan by its last _id instead",
                     bson_iter_key(it));
  return error_set(err, ERR_IDLUnknownField, "BSON field '%s.%s' is an unknown field.", where, bson_iter_key(it));
}

// `where` names the document in error messages. `more` lists further allowed fields, whose types are not checked here.
[[nodiscard]] static bool check_document(const char *where, const char *words, const char *more, const bson_t *doc,
                                         struct error *err) {
  bson_iter_t it;
  for (struct elements e = elements_of(doc); elements_next(&e);) {
    // Skip $db and $clusterTime early, because drivers send them with every command and no command defines them itself.
    const char *name = elements_name(&e);
    if (more == generic && *name == '$' && (!strcmp(name, "$db") || !strcmp(name, "$clusterTime"))) continue;
    if (elements_iter(&e, &it) && !check_field(where, words, more, &it, err)) return false;
  }
  return check_required(where, words, doc, err);
}

bool known_fields_check_modify(const bson_t *body, struct error *err) {
  bool removes = doc_bool(body, "remove", false), updates = doc_has(body, "update");
  const char *why = NULL;
  if (removes && updates) why = "Cannot specify both an update and remove=true";
  if (!removes && !updates) why = "Either an update or remove=true must be specified";
  if (removes && doc_bool(body, "upsert", false)) why = "Cannot specify both upsert=true and remove=true";
  if (removes && doc_bool(body, "new", false)) {
    why = "Cannot specify both new=true and remove=true; 'remove' always returns the deleted document";
  }
  return !why || error_set(err, ERR_FailedToParse, "%s", why);
}

[[nodiscard]] static bool check_cursor_ids(const bson_t *body, struct error *err) {
  for (bson_iter_t it = doc_children(body, "cursors"); bson_iter_next(&it);)
    if (!BSON_ITER_HOLDS_INT64(&it)) return wrong_type("killCursors.cursors", &it, type_bit(BSON_TYPE_INT64), err);
  return true;
}

// Returns the name that MongoDB's error messages use for the command's document.
static const char *called(const struct command_definition *k) {
  if (!strcmp(k->name, "find")) return "FindCommandRequest";
  return strcmp(k->name, "distinct") != 0 ? k->name : "distinctCommandRequest";
}

[[nodiscard]] static bool check_body(const struct command_definition *k, const bson_t *body, struct error *err) {
  if (!check_document(called(k), k->fields, generic, body, err)) return false;
  if (!strcmp(k->name, "aggregate")) return collection_uuid_check_aggregate(body, err);
  if (!strcmp(k->name, "killCursors")) return check_cursor_ids(body, err);
  return strcmp(k->name, "findAndModify") != 0 || doc_has(body, "autocommit") || known_fields_check_modify(body, err);
}

// Checks only the structure of an update's pipeline. The contents of its stages are checked when the statement is
// parsed.
[[nodiscard]] static bool check_pipeline(const bson_t *stages, struct error *err) {
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
      return error_set(err, ERR_TypeMismatch, "Each element of the 'pipeline' array must be an object");
    }
    bool one = bson_iter_recurse(&it, &stage) && bson_iter_next(&stage);
    const char *name = one ? bson_iter_key(&stage) : "";
    if (one && !pipeline_knows_stage(name)) {
      return error_set(err, 40324, "Unrecognized pipeline stage name: '%s'", name);
    }
    if (one && !bson_iter_next(&stage)) continue;
    return error_set(err, 40323, "A pipeline stage specification object must contain exactly one field.");
  }
  return true;
}

[[nodiscard]] static bool check_array_filters(const bson_t *filters, struct error *err) {
  for (bson_iter_t it = doc_iter(filters); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it))
      return wrong_type("update.updates.arrayFilters", &it, type_bit(BSON_TYPE_DOCUMENT), err);
  }
  return true;
}

// Checks the values that make the whole command fail, and not only their statement.
[[nodiscard]] static bool check_values(const struct command_definition *k, const bson_t *doc, struct error *err) {
  bson_iter_t it;
  if (!strcmp(k->name, "delete") && doc_get(doc, "limit", &it) && iter_i64(&it) != 0 && iter_i64(&it) != 1) {
    return error_set(err, ERR_FailedToParse, "The limit field in delete objects must be 0 or 1. Got %lld",
                     (long long)iter_i64(&it));
  }
  if (!strcmp(k->name, "update") && doc_get(doc, "u", &it) && !BSON_ITER_HOLDS_DOCUMENT(&it) &&
      !BSON_ITER_HOLDS_ARRAY(&it)) {
    return error_set(err, ERR_FailedToParse, "Update argument must be either an object or an array");
  }
  if (strcmp(k->name, "update") != 0) return true;
  if (doc_get(doc, "u", &it) && BSON_ITER_HOLDS_ARRAY(&it)) {
    const bson_t *list = ITER_DOC(&it);
    if (!check_pipeline(list, err)) return false;
  }
  if (!doc_get(doc, "arrayFilters", &it) || !BSON_ITER_HOLDS_ARRAY(&it)) return true;
  const bson_t *list = ITER_DOC(&it);
  return check_array_filters(list, err);
}

[[nodiscard]] static bool check_statement(const struct command_definition *k, const bson_t *doc, struct error *err) {
  char where[64];
  (void)stpcpy(stpcpy(stpcpy(where, k->name), "."), k->statements); // both come from commands.def
  return check_document(where, k->statement_fields, "", doc, err) && check_values(k, doc, err);
}

[[nodiscard]] static bool check_statements(const struct command_definition *k, const struct request *r,
                                           struct error *err) {
  struct documents docs;
  bson_t doc;
  struct error missing; // is ignored, because the handler reports a missing list
  if (!request_documents(r, k->statements, &docs, &missing)) return true;
  while (documents_next(&docs, &doc)) {
    if (!check_statement(k, &doc, err)) return false;
  }
  return true;
}

// Checks the verbosity of an explain, and checks the explained command against its own definition.
[[nodiscard]] static bool check_explained(const struct request *r, struct error *err) {
  bson_t inner, list;
  bson_iter_t it;
  const char *verbosity = doc_str(r->body, "verbosity", "queryPlanner");
  if (strcmp(verbosity, "queryPlanner") != 0 && strcmp(verbosity, "executionStats") != 0 &&
      strcmp(verbosity, "allPlansExecution") != 0) {
    return error_set(err, ERR_BadValue, "Enumeration value '%s' for field 'explain.verbosity' is not a valid value.",
                     verbosity);
  }
  if (!doc_doc(r->body, "explain", &inner) || !doc_first(&inner, &it)) return true;
  const struct command_definition *k = command_definition_of(bson_iter_key(&it));
  if (!k->fields) return true;
  if (!check_body(k, &inner, err)) return false;
  bool more = k->statements && doc_doc(&inner, k->statements, &list) && bson_iter_init(&it, &list);
  while (more && bson_iter_next(&it)) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) continue; // the handler rejects it
    const bson_t *doc = ITER_DOC(&it);
    if (!check_statement(k, doc, err)) return false;
  }
  return true;
}

bool known_fields_check(const struct command_definition *k, const struct request *r, struct error *err) {
  if (!k->fields || r->has_shard_version || r->has_database_version) return true;
  if (!check_body(k, r->body, err)) return false;
  if (k->statements && !check_statements(k, r, err)) return false;
  return strcmp(k->name, "explain") != 0 || check_explained(r, err);
}

const bson_t *known_fields_without_generic(struct arena *a, const bson_t *body) {
  bson_t *out = arena_bson(a);
  for (bson_iter_t it = doc_iter(body); bson_iter_next(&it);)
    if (!known_field_is_generic(bson_iter_key(&it))) doc_append_iter(out, NULL, &it);
  return out;
}
