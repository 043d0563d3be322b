#include "common/node/catalog/ddl_fence.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"

struct ddl_fence {
  struct fenced_request *newest; // the head of the list of requests that this member awaits
  uint64_t sent;
  struct map *lowest_accepted; // the name of a sending shard -> struct ddl_stamp
};

struct ddl_fence *ddl_fence_new(void) {
  struct ddl_fence *f = object_new(sizeof *f);
  f->lowest_accepted = map_new();
  return f;
}

void ddl_fence_free(struct ddl_fence *f) {
  map_free(f->lowest_accepted, free);
  free(f);
}

// --- sending ---

static void append_stamp(bson_t *doc, const char *field, const struct ddl_stamp *stamp) {
  BSON_APPEND_BINARY(doc, field, BSON_SUBTYPE_BINARY, (const uint8_t *)stamp, sizeof *stamp);
}

void ddl_fence_begin(struct node *n, const char *sender, struct fenced_request *request, bson_t *body) {
  struct ddl_fence *f = n->own->ddl_fence;
  uint64_t time = repl_last_applied(n->repl).ts, term = (uint64_t)repl_term(n->repl), number = ++f->sent;
  request->stamp = (struct ddl_stamp){BSON_UINT64_TO_BE(time), BSON_UINT64_TO_BE(term), BSON_UINT64_TO_BE(number)};
  request->older = f->newest;
  f->newest = request;
  const struct fenced_request *oldest = request;
  for (const struct fenced_request *x = request->older; x; x = x->older)
    if (!strcmp(x->receiver, request->receiver)) oldest = x;
  bson_t *fence = DOC_BEGIN(body, DDL_FENCE_FIELD);
  BSON_APPEND_UTF8(fence, "shard", sender);
  append_stamp(fence, "stamp", &request->stamp);
  append_stamp(fence, "oldest", &oldest->stamp);
  bson_append_document_end(body, fence);
}

void ddl_fence_end(struct node *n, const struct fenced_request *request) {
  struct fenced_request **link = &n->own->ddl_fence->newest;
  while (*link != request) link = &(*link)->older;
  *link = request->older;
}

// --- receiving ---

static bool read_stamp(const bson_t *doc, const char *field, struct ddl_stamp *out) {
  bson_value_t v;
  if (!doc_value(doc, field, &v) || v.value_type != BSON_TYPE_BINARY || v.value.v_binary.data_len != sizeof *out)
    return false;
  memcpy(out, v.value.v_binary.data, sizeof *out);
  return true;
}

static bool precedes(const struct ddl_stamp *a, const struct ddl_stamp *b) {
  return memcmp(a, b, sizeof *a) < 0;
}

bool ddl_fence_admit(const struct request *r, struct error *err) {
  bson_t fence;
  struct ddl_stamp stamp, oldest;
  if (!(r->command->flags & CMD_INTERNAL) || !doc_doc(r->body, DDL_FENCE_FIELD, &fence)) return true;
  const char *sender = doc_str(&fence, "shard", NULL);
  if (!sender || !read_stamp(&fence, "stamp", &stamp) || !read_stamp(&fence, "oldest", &oldest))
    return error_set(err, ERR_BadValue, "The field " DDL_FENCE_FIELD " is malformed");
  struct map *senders = request_node(r)->own->ddl_fence->lowest_accepted;
  struct ddl_stamp *lowest = map_gets(senders, sender);
  if (!lowest) {
    lowest = object_new(sizeof *lowest);
    (void)map_puts(senders, sender, lowest);
  }
  if (precedes(lowest, &oldest)) *lowest = oldest;
  if (!precedes(&stamp, lowest)) return true;
  log_info("SHARDING", "Rejected a late request of a DDL coordinator", "command:s shard:s", r->command->name, sender);
  return error_set(err, ERR_Interrupted, "Shard %s has already finished or abandoned this request", sender);
}
