// See guard.h.
#include "common/service/requests/guard.h"

#include "common/base/string_list.h"
#include "common/bson/doc.h"

static bool is_secret(const char *field) {
  return STRING_IS_ONE_OF(field, "pwd", "password", "payload", "key", "speculativeAuthenticate");
}

void request_hide_secrets(struct request *r) {
  unsigned flags = r->command->flags;
  r->sent = r->body;
  if (!(flags & CMD_SECRET) && !(flags & CMD_OP_QUERY && doc_has(r->body, "speculativeAuthenticate"))) return;
  bson_t *shown = arena_bson(r->op->arena);
  for (bson_iter_t it = doc_iter(r->body); bson_iter_next(&it);) {
    if (is_secret(bson_iter_key(&it)))
      BSON_APPEND_UTF8(shown, bson_iter_key(&it), "xxx");
    else
      doc_append_iter(shown, NULL, &it);
  }
  r->body = shown;
}
