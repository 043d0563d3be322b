// See replica_set_status.h.
#include "common/net/remote/replica_set_status.h"

#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set_internal.h"

void replica_set_append_status(const struct replica_set *s, bson_t *out) {
  bson_t set, hosts;
  struct bson_array list = {.bson = &hosts};
  BSON_APPEND_DOCUMENT_BEGIN(out, s->name, &set);
  BSON_APPEND_ARRAY_BEGIN(&set, "hosts", &hosts);
  for (const struct member *m = s->members; m; m = m->next) {
    if (m->gone) continue;
    // The monitor never learns of hidden members.
    bson_t *row = BCON_NEW("addr", BCON_UTF8(m->host), "ok", BCON_BOOL(m->kind != KIND_UNKNOWN), "ismaster",
                           BCON_BOOL(m->kind == KIND_PRIMARY), "hidden", BCON_BOOL(false), "secondary",
                           BCON_BOOL(m->kind == KIND_SECONDARY), "pingTimeMillis", BCON_DOUBLE(BSON_MAX(m->rtt_ms, 0)));
    bson_array_add(&list, row);
    bson_destroy(row);
  }
  bson_append_array_end(&set, &hosts);
  bson_append_document_end(out, &set);
}

bool replica_set_has_arbiter(const struct replica_set *s) {
  return s->has_arbiter;
}
