// See guard.h.
#include "common/service/requests/guard.h"

#include <string.h>

#include "common/bson/doc.h"

static bool is_secret(const char *field) {
  static const char *const names[] = {"pwd", "password", "payload", "key", "speculativeAuthenticate"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (!strcmp(field, names[i])) return true;
  return false;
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
