// Parses the generic arguments, which every command may carry besides its own fields, in one pass.
#include "common/service/requests/request.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/unset_options.h"

enum { QUERY_SECONDARY_OK = 4 };

// Reads a generic argument that must be a document. Fails with TypeMismatch otherwise.
[[nodiscard]] static bool take_doc(const bson_iter_t *it, bool *has, bson_t *view, struct error *err) {
  if (!BSON_ITER_HOLDS_DOCUMENT(it)) {
    return error_set(err, ERR_TypeMismatch, "BSON field '%s' is the wrong type, expected type 'object'",
                     bson_iter_key(it));
  }
  iter_doc(view, it);
  *has = true;
  return true;
}

[[nodiscard]] static bool take_lsid(struct request *r, const bson_iter_t *it, struct error *err) {
  if (!take_doc(it, &r->has_lsid, &r->lsid_doc, err)) return false;
  if (doc_uuid(&r->lsid_doc, "id", r->lsid)) return true;
  r->has_lsid = false;
  return doc_has(&r->lsid_doc, "id")
             ? error_set(err, ERR_TypeMismatch,
                         "BSON field 'lsid.id' is the wrong type, expected type 'binData' (UUID)")
             : error_set(err, ERR_IDLFailedToParse, "BSON field 'lsid.id' is missing but a required field");
}

[[nodiscard]] static bool take_txn_number(struct request *r, const bson_iter_t *it, struct error *err) {
  if (!BSON_ITER_HOLDS_INT(it)) {
    return error_set(err, ERR_TypeMismatch, "BSON field 'txnNumber' is the wrong type, expected type 'long'");
  }
  r->txn_number = iter_i64(it);
  r->has_txn_number = true;
  return r->txn_number >= 0 || error_set(err, ERR_InvalidOptions, "txnNumber must not be negative");
}

// Reads autocommit or startTransaction. Each accepts only one value, which is `allowed`.
[[nodiscard]] static bool take_transaction_field(const bson_iter_t *it, bool allowed, bool *given, struct error *err) {
  const char *name = bson_iter_key(it);
  if (!BSON_ITER_HOLDS_BOOL(it)) {
    return error_set(err, ERR_TypeMismatch, "BSON field '%s' is the wrong type, expected type 'bool'", name);
  }
  if (bson_iter_bool(it) != allowed) {
    return error_set(err, ERR_InvalidOptions, "Specifying %s=%s is not allowed.", name, allowed ? "false" : "true");
  }
  *given = true;
  return true;
}

[[nodiscard]] static bool take_max_time(struct request *r, const bson_iter_t *it, struct error *err) {
  bson_iter_t copy = *it;
  int64_t ms;
  if (!iter_is_number(it)) {
    // For these two commands, MongoDB checks the types of the fields first, and so reports TypeMismatch.
    bool typed = r->name && (!strcmp(r->name, "aggregate") || !strcmp(r->name, "getMore"));
    return error_set(err, typed ? ERR_TypeMismatch : ERR_BadValue, "maxTimeMS must be a number");
  }
  if (!value_is_integral(bson_iter_value(&copy), &ms)) {
    return error_set(err, ERR_BadValue, "maxTimeMS has non-integral value");
  }
  if (ms < 0 || ms > INT32_MAX) {
    return error_set(err, ERR_BadValue, "%lld value for maxTimeMS is out of range [0, %d]", (long long)ms, INT32_MAX);
  }
  r->max_time_ms = ms;
  return true;
}

[[nodiscard]] static bool take_read_preference(struct request *r, const bson_iter_t *it, struct error *err) {
  return take_doc(it, &r->has_read_preference, &r->read_preference, err) &&
         read_mode_parse(&r->read_preference, &r->read_mode, err) &&
         read_preference_check(r->read_mode, &r->read_preference, err);
}

[[nodiscard]] static bool take_read_concern(struct request *r, const bson_iter_t *it, struct error *err) {
  bson_t doc;
  return take_doc(it, &r->has_read_concern, &doc, err) && request_take_read_concern(r, &doc, err);
}

[[nodiscard]] static bool take_write_concern(struct request *r, const bson_iter_t *it, struct error *err) {
  return take_doc(it, &r->has_write_concern, &r->write_concern, err) &&
         request_check_write_concern(&r->write_concern, err);
}

static bool take_comment(struct request *r, const bson_iter_t *it) {
  bson_t *comment = arena_bson(r->op->arena);
  doc_append_iter(comment, "comment", it);
  r->comment = comment;
  return true;
}

[[nodiscard]] static bool take_db(struct request *r, const bson_iter_t *it, struct error *err) {
  if (!BSON_ITER_HOLDS_UTF8(it)) return error_set(err, ERR_TypeMismatch, "$db must be a string");
  uint32_t len;
  const char *db = bson_iter_utf8(it, &len);
  if (strlen(db) != len) {
    return error_set(err, ERR_InvalidNamespace, "namespaces cannot have embedded null characters");
  }
  if (!r->db) r->db = db;
  return true;
}

[[nodiscard]] static bool take_field(struct request *r, const bson_iter_t *it, struct error *err) {
  const char *name = bson_iter_key(it);
  switch (name[0]) {
  case '$':
    if (!strcmp(name, "$db")) return take_db(r, it, err);
    if (!strcmp(name, "$readPreference")) return take_read_preference(r, it, err);
    return true;
  case 'l': return strcmp(name, "lsid") != 0 || take_lsid(r, it, err);
  case 't': return strcmp(name, "txnNumber") != 0 || take_txn_number(r, it, err);
  case 'a':
    if (!strcmp(name, "autocommit")) return take_transaction_field(it, false, &r->autocommit_given, err);
    if (!strncmp(name, "api", 3)) r->has_api_field = true;
    return true;
  case 'm': return strcmp(name, "maxTimeMS") != 0 || take_max_time(r, it, err);
  case 'r': return strcmp(name, "readConcern") != 0 || take_read_concern(r, it, err);
  case 'w': return strcmp(name, "writeConcern") != 0 || take_write_concern(r, it, err);
  case 's':
    if (!strcmp(name, "startTransaction")) return take_transaction_field(it, true, &r->starts_transaction, err);
    return strcmp(name, "shardVersion") != 0 || take_doc(it, &r->has_shard_version, &r->shard_version, err);
  case 'd':
    return strcmp(name, "databaseVersion") != 0 || take_doc(it, &r->has_database_version, &r->database_version, err);
  case 'c': return strcmp(name, "comment") != 0 || take_comment(r, it);
  default: return true;
  }
}

// Reads the first field. Its name is the command's name, and its value is the collection if it is a string.
[[nodiscard]] static bool take_first(struct request *r, struct error *err) {
  if (!doc_first(r->body, &r->first)) {
    return error_set(err, ERR_CommandNotFound, "no such command: ''");
  }
  r->name = bson_iter_key(&r->first);
  if (!BSON_ITER_HOLDS_UTF8(&r->first)) return true;
  uint32_t len;
  const char *coll = bson_iter_utf8(&r->first, &len);
  if (strlen(coll) != len) {
    return error_set(err, ERR_InvalidNamespace, "namespaces cannot have embedded null characters");
  }
  r->coll = coll;
  return true;
}

// An OP_QUERY names its database in "db.$cmd", and may wrap the command in $query beside $readPreference.
[[nodiscard]] static bool take_query(struct request *r, struct error *err) {
  const char *ns = r->message->query_ns, *dot = strchr(ns, '.');
  if (!dot || strcmp(dot, ".$cmd") != 0) {
    return error_set(
        err, ERR_UnsupportedOpQueryCommand,
        "Unsupported OP_QUERY on '%s': only commands are accepted. The client driver may require an upgrade", ns);
  }
  r->db = arena_strndup(r->op->arena, ns, (size_t)(dot - ns));
  if (r->message->flags & QUERY_SECONDARY_OK) r->read_mode = READ_SECONDARY_PREFERRED;
  bson_iter_t it;
  if (!doc_get(r->body, "$query", &it) || !BSON_ITER_HOLDS_DOCUMENT(&it)) return true;
  const bson_t *view = ITER_DOC(&it);
  r->body = arena_bson_view(r->op->arena, bson_get_data(view), view->len);
  return true;
}

// Accepts '$' in a database's name, because each command decides whether it rejects a namespace in such a database.
[[nodiscard]] static bool database_check(const char *db, struct error *err) {
  enum { LONGEST = 63 };
  size_t len = strlen(db);
  if (len > 0 && len <= LONGEST && strcspn(db, "/\\. \"") == len) return true;
  return error_set(err, ERR_InvalidNamespace, "Invalid database name: '%s'", db);
}

// Returns "db.coll". It avoids the cost of printf(), because it runs for almost every command.
static const char *join_namespace(struct arena *a, const char *db, const char *coll) {
  size_t n = strlen(db), m = strlen(coll) + 1;
  char *ns = arena_alloc(a, n + 1 + m);
  memcpy(ns, db, n);
  ns[n] = '.';
  memcpy(ns + n + 1, coll, m);
  return ns;
}

[[nodiscard]] static bool take_fields(struct request *r, struct error *err) {
  if (!take_first(r, err)) return false;
  bson_iter_t it = r->first;
  if (!take_field(r, &it, err)) return false;
  while (bson_iter_next(&it)) {
    if (unset_options_in(&it)) { // happens at most once, because all of them are removed
      r->body = unset_options_remove(r->op->arena, r->body);
      return take_fields(r, err);
    }
    if (!take_field(r, &it, err)) return false;
  }
  return true;
}

bool request_parse(struct request *r, const struct message *m, const char *db, struct error *err) {
  r->message = m;
  r->body = &m->body;
  r->db = db;
  if (m->opcode == OP_QUERY && !take_query(r, err)) return false;
  if (!take_fields(r, err)) return false;
  if (!r->db) return error_set(err, 40571, "OP_MSG requests require a $db argument");
  if (!database_check(r->db, err)) return false;
  if (r->has_txn_number && !r->has_lsid) {
    return error_set(err, ERR_InvalidOptions, "Transaction number requires a session ID to also be specified");
  }
  if (r->autocommit_given && !r->has_txn_number) {
    return error_set(err, ERR_InvalidOptions, "'autocommit' field requires a transaction number to also be specified");
  }
  if (r->starts_transaction && !r->autocommit_given) {
    return error_set(err, ERR_InvalidOptions,
                     "'startTransaction' field requires 'autocommit' field to also be specified");
  }
  if (r->coll) r->ns = join_namespace(r->op->arena, r->db, r->coll);
  return true;
}

bool request_detached(struct request *out, struct operation *op, void *daemon, const struct command *command,
                      const char *db, const bson_t *body, struct error *err) {
  struct message *m = arena_zalloc(op->arena, sizeof *m);
  m->opcode = OP_MSG;
  (void)bson_init_static(&m->body, bson_get_data(body), body->len);
  *out = (struct request){.op = op, .daemon = daemon, .command = command};
  return request_parse(out, m, db, err);
}

bool command_writes_output(const bson_t *command) {
  bson_t pipeline;
  if (!doc_doc(command, "pipeline", &pipeline)) return doc_has(command, "out");
  for (bson_iter_t it = doc_iter(&pipeline); bson_iter_next(&it);) {
    const bson_t *stage = ITER_DOC(&it);
    if (doc_has(stage, "$out") || doc_has(stage, "$merge")) return true;
  }
  return false;
}
