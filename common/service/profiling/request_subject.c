#include "common/service/profiling/request_subject.h"

#include <stdio.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/hex.h"
#include "common/bson/doc.h"

enum { COMMENT_BYTES = 64, SHAPE_BYTES = 200, NAME_BYTES = 255 };

static bool is_logical(const char *name) {
  return !strcmp(name, "$and") || !strcmp(name, "$or") || !strcmp(name, "$nor");
}

// Only operators are syntax. The field names of a document that is compared for equality are a part of its value.
static bool holds_conditions(const bson_iter_t *field) {
  const char *name = bson_iter_key(field);
  bson_iter_t first;
  if (!BSON_ITER_HOLDS_DOCUMENT(field)) return false;
  if (*name == '$') return !strcmp(name, "$elemMatch") || !strcmp(name, "$not");
  return bson_iter_recurse(field, &first) && bson_iter_next(&first) && *bson_iter_key(&first) == '$';
}

// Each level adds a bracket, so the limit on the text also limits the recursion.
static void add_shape(struct buf *text, const bson_t *doc, bool is_list) {
  bson_iter_t it;
  const char *separator = "";
  buf_printf(text, is_list ? "[" : "{");
  for (bool more = bson_iter_init(&it, doc); more && text->len <= SHAPE_BYTES && bson_iter_next(&it);
       separator = ", ") {
    const char *name = bson_iter_key(&it);
    bool has_branches = BSON_ITER_HOLDS_ARRAY(&it) && is_logical(name);
    buf_printf(text, "%s%.*s%s", separator, is_list ? 0 : SHAPE_BYTES, name, is_list ? "" : ": ");
    if (has_branches || (is_list ? BSON_ITER_HOLDS_DOCUMENT(&it) : holds_conditions(&it))) {
      const bson_t *inner = ITER_DOC(&it);
      add_shape(text, inner, has_branches);
    } else {
      buf_printf(text, "?");
    }
  }
  buf_printf(text, is_list ? "]" : "}");
}

static void append_shape(const bson_t *filter, bson_t *to) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  add_shape(&text, filter, false);
  if (text.len > SHAPE_BYTES) {
    text.len = utf8_prefix_length(buf_str(&text), SHAPE_BYTES);
    buf_printf(&text, "...");
  }
  doc_append_text(to, "shape", buf_str(&text), NAME_BYTES);
}

static bool find_filter(const bson_t *doc, bson_t *filter) {
  bson_t pipeline, stage;
  if (doc_doc(doc, "pipeline", &pipeline)) return doc_doc(&pipeline, "0", &stage) && doc_doc(&stage, "$match", filter);
  return doc_doc(doc, "filter", filter) || doc_doc(doc, "query", filter) || doc_doc(doc, "q", filter);
}

// Describes a batch of writes by its first statement. Returns false for other commands.
static bool append_statements(const struct request *r, bson_t *to) {
  static const char *const lists[][2] = {
      {"insert", "documents"}, {"update", "updates"}, {"delete", "deletes"}, {"bulkWrite", "ops"}};
  for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
    struct documents all;
    bson_t first, filter;
    if (strcmp(r->command->name, lists[i][0]) != 0) continue;
    if (!request_documents(r, lists[i][1], &all, NULL) || !documents_next(&all, &first)) return true;
    if (all.count > 1) BSON_APPEND_INT64(to, "documents", (int64_t)all.count);
    if (i == 0) return true; // An inserted document can have fields with any names.
    if (find_filter(&first, &filter)) append_shape(&filter, to);
    if (doc_bool(&first, "multi", false) || doc_i64(&first, "limit", 1) == 0) BSON_APPEND_BOOL(to, "multi", true);
    return true;
  }
  return false;
}

static void append_session(const struct request *r, bson_t *to) {
  char hex[2 * sizeof r->lsid + 1];
  if (!r->has_lsid) return;
  BSON_APPEND_UTF8(to, "lsid", hex_encode(hex, r->lsid, sizeof r->lsid, HEX_LOWER));
  if (!r->has_txn_number && !r->autocommit_given) return; // A router clears has_txn_number in a transaction.
  BSON_APPEND_INT64(to, "txnNumber", r->txn_number);
  BSON_APPEND_BOOL(to, r->autocommit_given ? "transaction" : "retryable", true);
}

static bool names_namespace(const char *command) {
  static const char *const commands[] = {
      "shardCollection",  "reshardCollection", "unshardCollection", "moveCollection", "refineCollectionShardKey",
      "renameCollection", "moveChunk",         "moveRange",         "split",          "mergeChunks"};
  for (size_t i = 0; i < sizeof commands / sizeof *commands; i++)
    if (!strcmp(command, commands[i])) return true;
  return false;
}

void request_subject_append(const struct request *r, bson_t *to) {
  bson_t filter;
  char ns[NAME_BYTES + 1];
  bool continues = command_counter(r->command) == COUNTER_GETMORE;
  const char *coll = continues ? doc_str(r->body, "collection", NULL) : r->coll;
  // The argument of an admin command is a namespace or no name at all, such as a URI with a password.
  if (coll && !(r->command->flags & CMD_ADMIN_ONLY) && !strstr(coll, "://")) {
    (void)snprintf(ns, sizeof ns, "%s.%s", r->db, coll);
    doc_append_text(to, "ns", ns, NAME_BYTES);
  } else if (names_namespace(r->command->name)) {
    doc_append_text(to, "ns", doc_str(r->body, r->command->name, ""), NAME_BYTES);
  }
  doc_append_text(to, "comment", doc_str(r->body, "comment", ""), COMMENT_BYTES);
  if (!append_statements(r, to) && find_filter(r->body, &filter)) append_shape(&filter, to);
  append_session(r, to);
  int64_t w = r->has_write_concern ? doc_i64(&r->write_concern, "w", 1) : 1;
  if (r->message->flags & MSG_MORE_TO_COME || w == 0) BSON_APPEND_BOOL(to, "unacknowledged", true);
  if (w > 1) doc_append_num(to, "w", w);
}
