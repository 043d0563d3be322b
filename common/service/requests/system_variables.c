// See system_variables.h.
#include "common/service/requests/system_variables.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/guard.h"
#include "common/net/security/security.h"

#define TIME "CLUSTER_TIME"
#define ROLES "USER_ROLES"

// `text` begins with "$$", which few commands have at all; memmem() would first make a table for its search.
static bool contains(const uint8_t *data, size_t len, const char *text) {
  const uint8_t *end = data + len, *at = data;
  while (end - at > 1 && (at = memchr(at, '$', (size_t)(end - at - 1)))) {
    if (at[1] == '$') return memmem(at, (size_t)(end - at), text, strlen(text));
    at++;
  }
  return false;
}

// By its bytes: where they are only data, a variable more does no harm.
static bool mentions(const struct request *r, const char *text) {
  bool found = contains(bson_get_data(r->body), r->body->len, text);
  for (size_t i = 0; !found && i < r->message->n_sequences; i++)
    found = contains(r->message->sequences[i].data, r->message->sequences[i].len, text);
  return found;
}

// Roles that are not known stay undefined, which is an error where they are used.
static void append_roles(const struct request *r, bson_t *let) {
  bson_t roles = BSON_INITIALIZER;
  if (loop_security(r->op->loop)->access_control && !user_roles(r->user, &roles)) return;
  BCON_APPEND(let, ROLES, "{", "$literal", BCON_ARRAY(&roles), "}");
}

// time NULL: it is not wanted.
static const bson_t *bound(const struct request *r, const bson_t *command, const uint64_t *time, bool roles) {
  bson_t given = BSON_INITIALIZER, *out = arena_bson(r->op->arena), *let = arena_bson(r->op->arena);
  bson_iter_t it;
  if (doc_get(command, "let", &it) && !BSON_ITER_HOLDS_NULL(&it) && !doc_doc(command, "let", &given)) return command;
  if (time && !doc_has(&given, TIME)) doc_append_ts(let, TIME, *time); // first: the others may use them
  if (roles) append_roles(r, let);
  bson_copy_to_excluding_noinit(&given, let, ROLES, NULL);
  bson_copy_to_excluding_noinit(command, out, "let", NULL);
  BSON_APPEND_DOCUMENT(out, "let", let);
  return out;
}

void system_variables_bind(struct request *r, const struct cluster_clock *clock) {
  if (!command_is(r->command, TRAIT_EXPRESSIONS)) return;
  const uint64_t *time = mentions(r, "$$" TIME) ? &clock->time : NULL;
  bool roles = mentions(r, "$$" ROLES);
  bson_t explained;
  if (!time && !roles) return;
  if (strcmp(r->name, "explain") != 0) {
    r->body = bound(r, r->body, time, roles);
  } else if (doc_doc(r->body, r->name, &explained)) {
    bson_t *body = arena_bson(r->op->arena);
    BSON_APPEND_DOCUMENT(body, r->name, bound(r, &explained, time, roles));
    bson_copy_to_excluding_noinit(r->body, body, r->name, NULL);
    r->body = body;
    (void)doc_get(body, r->name, &r->first);
  }
}
