#include "common/tools/tracker/retries.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/request.h"
#include "common/tools/tracker/idempotence.h"
#include "common/tools/tracker/requests.h"

enum retry_class retry_class_of(const struct request *r) {
  const struct command *c = r->command;
  if (c->flags & CMD_ENDS_TRANSACTION) return strcmp(c->name, "abortTransaction") ? RETRY_BY_DRIVER : RETRY_NOT_NEEDED;
  if (r->autocommit_given) return RETRY_BY_TRANSACTION;
  if (command_is(c, TRAIT_WRITES_DOCUMENTS)) return r->has_txn_number ? RETRY_BY_DRIVER : RETRY_NEVER_WRITE;
  if (c->flags & CMD_WRITE || (command_is(c, TRAIT_MAY_WRITE) && command_writes_output(r->body)))
    return RETRY_NEVER_DEFINITION;
  return RETRY_NOT_NEEDED;
}

static bool changes_one_document(void *ctx, const struct statement *s) {
  return s->method != METHOD_UPDATE_MANY && s->method != METHOD_DELETE_MANY;
}

enum write_risk write_risk_of(const struct request *r) {
  if (r->message->flags & MSG_MORE_TO_COME) return WRITE_HARMLESS;
  if (r->has_write_concern && doc_i64(&r->write_concern, "w", 1) == 0) return WRITE_HARMLESS;
  if (repetition_changes_documents(r)) return WRITE_NOT_IDEMPOTENT;
  return statements_each(r, changes_one_document, NULL) ? WRITE_NOT_RETRYABLE : WRITE_HARMLESS;
}
