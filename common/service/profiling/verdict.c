#include "common/service/profiling/verdict.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/default_concern.h"
#include "common/service/requests/request.h"

const char *verdict_name(enum verdict v) {
  static const char *const names[] = {NULL, "ifCommitted", "unknown", "acknowledged", "yes", "partly", "no"};
  return names[v];
}

int64_t reply_affected_documents(const bson_t *reply) {
  bson_t last;
  if (doc_doc(reply, "lastErrorObject", &last)) return doc_i64(&last, "n", -1);
  if (!doc_has(reply, "nErrors")) return doc_i64(reply, "n", -1);
  return doc_i64(reply, "nInserted", 0) + doc_i64(reply, "nMatched", 0) + doc_i64(reply, "nUpserted", 0) +
         doc_i64(reply, "nDeleted", 0);
}

static bool writes_documents(const struct request *r) {
  bson_t out;
  if (command_is(r->command, TRAIT_WRITES_DOCUMENTS)) return true;
  if (!command_is(r->command, TRAIT_MAY_WRITE) || doc_bool(r->body, "explain", false)) return false;
  return command_writes_output(r->body) && !(doc_doc(r->body, "out", &out) && doc_has(&out, "inline"));
}

// An update also counts the documents that it has matched without changing them.
static bool counts_changes(const bson_t *reply) {
  if (!doc_has(reply, "nModified")) return reply_affected_documents(reply) > 0;
  int64_t unchanged = doc_i64(reply, "nMatched", 0) - doc_i64(reply, "nModified", 0);
  if (doc_has(reply, "nErrors")) return reply_affected_documents(reply) > unchanged;
  return doc_i64(reply, "nModified", 0) > 0 || doc_has(reply, "upserted");
}

// Each effect of these commands begins with a proposal or a call, which the request's trace notes.
static bool is_traced_ddl(const struct request *r) {
  static const char names[] =
      " create collMod drop dropDatabase renameCollection createIndexes dropIndexes shardCollection reshardCollection "
      "moveChunk"
      " moveRange movePrimary _shardsvrCreateCollection _shardsvrChangeDefinition _shardsvrDropCollection"
      " _shardsvrDropDatabase _shardsvrRenameCollection _shardsvrReshardCollection _shardsvrMovePrimary ";
  return strstr(names, arena_printf(r->op->arena, " %s ", r->command->name)) && strcmp(r->db, "local") != 0;
}

enum verdict verdict_of(const struct trace *t, const struct request *r, const bson_t *reply, int32_t code) {
  bool commits = !strcmp(r->command->name, "commitTransaction");
  if (code && !r->autocommit_given && !t->may_have_written && !t->repeated && is_traced_ddl(r)) return VERDICT_NO;
  if ((!commits && !writes_documents(r)) || doc_bool(r->body, "help", false)) return VERDICT_NONE;
  if (!commits && r->autocommit_given) return VERDICT_IF_COMMITTED;
  if (!reply || doc_has(reply, "writeConcernError")) return VERDICT_UNKNOWN;
  if (!code) return t->uncommitted || request_concern_is_weak(r) ? VERDICT_ACKNOWLEDGED : VERDICT_YES;
  if (commits) return code == ERR_NoSuchTransaction && !t->in_doubt ? VERDICT_NO : VERDICT_UNKNOWN;
  if (counts_changes(reply)) return t->uncommitted ? VERDICT_UNKNOWN : VERDICT_PARTLY;
  return t->may_have_written || t->repeated ? VERDICT_UNKNOWN : VERDICT_NO;
}
