#include "mongos/chaos/retries.h"

#include <string.h>

#include "common/bson/doc.h"

static bool writes_output(const struct request *r) {
  bson_t pipeline, stage;
  bson_iter_t it;
  if (!doc_doc(r->body, "pipeline", &pipeline)) return doc_has(r->body, "out"); // mapReduce
  for (bson_iter_init(&it, &pipeline); bson_iter_next(&it);) {
    iter_doc(&stage, &it);
    if (doc_has(&stage, "$out") || doc_has(&stage, "$merge")) return true;
  }
  return false;
}

enum retry_class retry_class_of(const struct request *r) {
  const struct command *c = r->command;
  if (c->flags & CMD_ENDS_TRANSACTION) return strcmp(c->name, "abortTransaction") ? RETRY_BY_DRIVER : RETRY_NOT_NEEDED;
  if (r->autocommit_given) return RETRY_BY_TRANSACTION;
  if (command_is(c, TRAIT_WRITES_DOCUMENTS)) return r->has_txn_number ? RETRY_BY_DRIVER : RETRY_NEVER_WRITE;
  if (c->flags & CMD_WRITE || (command_is(c, TRAIT_MAY_WRITE) && writes_output(r))) return RETRY_NEVER_DEFINITION;
  return RETRY_NOT_NEEDED;
}

// Searches an update document or pipeline for an operator whose result depends on the old value. The depth is bounded
// by DOC_MAX_DEPTH.
static bool accumulates(const bson_t *update) {
  static const char *const operators[] = {"$inc",      "$mul",      "$push",   "$pop",    "$add",         "$sum",
                                          "$subtract", "$multiply", "$divide", "$concat", "$concatArrays"};
  bson_t inner;
  bson_iter_t it;
  for (bson_iter_init(&it, update); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    for (size_t i = 0; *key == '$' && i < sizeof operators / sizeof *operators; i++)
      if (!strcmp(key, operators[i])) return true;
    iter_doc(&inner, &it);
    if (accumulates(&inner)) return true;
  }
  return false;
}

static bool field_accumulates(const bson_t *statement, const char *field) {
  bson_t update;
  return doc_doc(statement, field, &update) && accumulates(&update);
}

enum write_risk write_risk_of(const struct request *r) {
  static const char *const arrays[] = {"updates", "deletes", "ops"};
  enum write_risk risk = WRITE_NOT_RETRYABLE;
  if (r->message->flags & MSG_MORE_TO_COME) return WRITE_HARMLESS;
  if (r->has_write_concern && doc_i64(&r->write_concern, "w", 1) == 0) return WRITE_HARMLESS;
  if (field_accumulates(r->body, "update")) return WRITE_NOT_IDEMPOTENT; // findAndModify
  for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++) {
    struct documents statements;
    struct error absent;
    bson_t one;
    if (!request_documents(r, arrays[i], &statements, &absent)) continue;
    while (documents_next(&statements, &one)) {
      if (field_accumulates(&one, "u") || field_accumulates(&one, "updateMods")) return WRITE_NOT_IDEMPOTENT;
      if (doc_bool(&one, "multi", false) || doc_i64(&one, "limit", 1) == 0) risk = WRITE_HARMLESS;
    }
  }
  return risk;
}
