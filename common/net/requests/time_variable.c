// See time_variable.h.
#include "common/net/requests/time_variable.h"

#include <string.h>

#include "common/bson/doc.h"

#define NAME "CLUSTER_TIME"

static bool takes_let(const struct command *c) {
  static const char *const names[] = {"find", "update", "aggregate", "delete", "findAndModify", "bulkWrite"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (!strcmp(c->name, names[i])) return true;
  }
  return false;
}

// By its bytes: where they are only data, a variable more does no harm.
static bool mentions(const uint8_t *data, size_t len) {
  return memmem(data, len, "$$" NAME, sizeof("$$" NAME)) != NULL;
}

static const bson_t *bound(struct arena *a, const bson_t *command, uint64_t time) {
  bson_t given = BSON_INITIALIZER, *out = arena_bson(a), *let = arena_bson(a);
  if (doc_has(command, "let") && (!doc_doc(command, "let", &given) || doc_has(&given, NAME))) return command;
  doc_append_ts(let, NAME, time); // first: the others may use it
  bson_concat(let, &given);
  bson_copy_to_excluding_noinit(command, out, "let", NULL);
  BSON_APPEND_DOCUMENT(out, "let", let);
  return out;
}

void time_variable_bind(struct request *r, const struct cluster_clock *clock) {
  if (!takes_let(r->command)) return;
  bool wanted = mentions(bson_get_data(r->body), r->body->len);
  for (size_t i = 0; !wanted && i < r->message->n_sequences; i++)
    wanted = mentions(r->message->sequences[i].data, r->message->sequences[i].len);
  if (wanted) r->body = bound(r->op->arena, r->body, clock->time);
}
