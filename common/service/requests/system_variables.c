// See system_variables.h.
#include "common/service/requests/system_variables.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/query/expression/expression.h"
#include "common/query/expression/let.h"
#include "common/net/security/security.h"

#define TIME "CLUSTER_TIME"
#define NOW "NOW"
#define ROLES "USER_ROLES"

// Searches with memchr(), because `text` begins with "$$", which few commands contain. memmem() would first build a
// table.
static bool contains(const uint8_t *data, size_t len, const char *text) {
  const uint8_t *end = data + len, *at = data;
  while (end - at > 1 && (at = memchr(at, '$', (size_t)(end - at - 1)))) {
    if (at[1] == '$') return memmem(at, (size_t)(end - at), text, strlen(text));
    at++;
  }
  return false;
}

// Searches the request's raw bytes. A match inside ordinary data only binds an unused variable, which is harmless.
static bool mentions(const struct request *r, const char *text) {
  bool found = contains(bson_get_data(r->body), r->body->len, text);
  for (size_t i = 0; !found && i < r->message->n_sequences; i++)
    found = contains(r->message->sequences[i].data, r->message->sequences[i].len, text);
  return found;
}

// If the user's roles are unknown, the variable stays undefined, so an expression that uses it fails.
static void append_roles(const struct request *r, bson_t *let) {
  bson_t roles = BSON_INITIALIZER;
  if (loop_security(r->op->loop)->access_control && !user_roles(r->user, &roles)) return;
  BCON_APPEND(let, ROLES, "{", "$literal", BCON_ARRAY(&roles), "}");
}

struct wanted {
  const uint64_t *time; // NULL if $$CLUSTER_TIME is not mentioned
  bool now, roles;
};

// Replaces the expressions by their values. If one of them is wrong, the command reports the error when it is parsed.
// An evaluation that was interrupted or has reached a limit fails here, because the parser would repeat it in one step.
[[nodiscard]] static bool append_evaluated(struct operation *op, const bson_t *let, bson_t *command,
                                           struct error *err) {
  const bson_t *values;
  struct error why;
  if (let_evaluate_within(op->arena, let, work_yielding(op), &values, &why))
    let_append_values(command, values);
  else if (why.code == ERR_ExceededMemoryLimit)
    return error_set(err, why.code, "%s", why.message);
  else
    BSON_APPEND_DOCUMENT(command, "let", let);
  return op_check(op, err);
}

[[nodiscard]] static const bson_t *bound(const struct request *r, const bson_t *command, const struct wanted *wanted,
                                         struct error *err) {
  bson_t given = BSON_INITIALIZER;
  bson_iter_t it;
  if (doc_get(command, "let", &it) && !BSON_ITER_HOLDS_NULL(&it) && !doc_doc(command, "let", &given)) return command;
  if (!wanted->time && !wanted->now && !wanted->roles && bson_empty(&given)) return command;
  bson_t *out = arena_bson(r->op->arena), *let = arena_bson(r->op->arena);
  // The system variables come first, because the others may use them.
  if (wanted->time && !doc_has(&given, TIME)) doc_append_ts(let, TIME, *wanted->time);
  if (wanted->now && !doc_has(&given, NOW)) BSON_APPEND_DATE_TIME(let, NOW, clock_wall_ms());
  if (wanted->roles) append_roles(r, let);
  bson_copy_to_excluding_noinit(&given, let, ROLES, NULL);
  bson_copy_to_excluding_noinit(command, out, "let", NULL);
  return append_evaluated(r->op, let, out, err) ? out : NULL;
}

bool system_variables_bind(struct request *r, const struct cluster_clock *clock, struct error *err) {
  if (!command_is(r->command, TRAIT_EXPRESSIONS)) return true;
  struct wanted wanted = {0};
  if (mentions(r, "$$"))
    wanted = (struct wanted){.time = mentions(r, "$$" TIME) ? &clock->time : NULL,
                             .now = mentions(r, "$$" NOW),
                             .roles = mentions(r, "$$" ROLES)};
  bson_t explained;
  bool explains = !strcmp(r->name, "explain");
  if (explains && !doc_doc(r->body, r->name, &explained)) return true;
  const bson_t *command = bound(r, explains ? &explained : r->body, &wanted, err);
  if (command && !explains) r->body = command;
  if (!command || !explains) return command != NULL;
  bson_t *body = arena_bson(r->op->arena);
  BSON_APPEND_DOCUMENT(body, r->name, command);
  bson_copy_to_excluding_noinit(r->body, body, r->name, NULL);
  r->body = body;
  return doc_get(body, r->name, &r->first);
}
