// Commands that the live view gives its own router.
#include "mongos/live_view/internal.h"

bool demo_command(struct operation *op, struct view *v, const char *db, const bson_t **reply, struct error *err,
                  const char *fmt, ...) {
  va_list ap;
  va_start(ap, fmt);
  char *json = arena_vprintf(op->arena, fmt, ap);
  va_end(ap);
  for (char *p = json; *p; p++)
    if (*p == '\'') *p = '"';
  bson_error_t bad;
  bson_t *body = bson_new_from_json((const uint8_t *)json, -1, &bad), *answer = arena_bson(op->arena);
  if (!body) return error_set(err, ERR_InternalError, "%s", bad.message);
  bool ok = dispatch_local(v->rt->dispatcher, op, db, body, answer, err);
  bson_destroy(body);
  if (reply) *reply = answer;
  return ok;
}
