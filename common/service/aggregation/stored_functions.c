// See stored_functions.h.
#include "common/service/aggregation/stored_functions.h"

#include "common/net/loop/operation_internal.h"
#include "common/query/values.h"

struct reading {
  struct dispatcher *dispatcher;
  const char *db;
  struct arena *arena; // the caller's, for the reply and the error
  bson_t *reply;
  bool ok;
  struct error err;
};

// Runs in its own fiber, because the caller may be deep inside an evaluation.
static void read_all(struct operation *op, size_t i, void *ctx) {
  struct reading *r = ctx;
  struct error err;
  bson_t *command = ARENA_BCON(op->arena, "aggregate", "system.js", "pipeline", "[", "{", "$group", "{", "_id",
                               BCON_NULL, "all", "{", "$push", "$$ROOT", "}", "}", "}", "]", "cursor", "{", "}",
                               "$readPreference", "{", "mode", "primaryPreferred", "}");
  r->ok = dispatch_local(r->dispatcher, op, r->db, command, r->reply, &err);
  if (!r->ok) error_copy(&r->err, &err, r->arena);
}

[[nodiscard]] static bool append_stored(const bson_t *doc, bson_t *out, struct error *err) {
  const char *name = doc_str(doc, "_id", NULL);
  bson_value_t value;
  if (!name) return error_set(err, 10209, "The _id of a document in system.js must be a string");
  if (!doc_value(doc, "value", &value))
    return error_set(err, 10210, "The document '%s' in system.js has no value", name);
  doc_append_value(out, name, &value);
  return true;
}

bool stored_functions_read(struct dispatcher *d, struct operation *op, const char *db, bson_t *out, struct error *err) {
  struct reading r = {.dispatcher = d, .db = db, .arena = op->arena, .reply = arena_bson(op->arena)};
  bson_iter_t it, all, each;
  op_apart(op, 1, read_all, &r);
  if (!r.ok) {
    *err = r.err;
    return error_prefix(err, "Cannot load the stored functions in system.js");
  }
  bool any = bson_iter_init(&it, r.reply) && bson_iter_find_descendant(&it, "cursor.firstBatch.0.all", &all) &&
             bson_iter_recurse(&all, &each);
  while (any && bson_iter_next(&each)) {
    const bson_t *doc = ITER_DOC(&each);
    if (!append_stored(doc, out, err)) return false;
  }
  return true;
}
