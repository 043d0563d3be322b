#include "deploy/cli/plan/rehearsal/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/text.h"

enum { COMMAND_TIMEOUT_MS = 600000 };

struct collection_name split_namespace(struct arena *a, const char *ns) {
  size_t dot = strcspn(ns, ".");
  return (struct collection_name){arena_strndup(a, ns, dot), ns + dot + 1};
}

size_t shard_position(const struct session *s, const char *name) {
  size_t number = strtoul(name + strspn(name, "sh"), NULL, 10);
  return number >= 1 && number <= s->rehearsal->shards ? number - 1 : 0;
}

const bson_t *session_send(struct session *s, const struct remote_command *command, struct error *err) {
  struct remote_command timed = *command;
  const bson_t *reply;
  timed.timeout_ms = COMMAND_TIMEOUT_MS;
  if (!child_caught_signal()) return remote_call(s->op, s->remotes, s->router, &timed, &reply, err) ? reply : NULL;
  return error_null(err, ERR_Interrupted, "It was interrupted.");
}

const bson_t *session_run(struct session *s, const char *db, const bson_t *body, struct error *err) {
  return session_send(s, &(struct remote_command){.db = db, .body = body}, err);
}

const bson_t *session_own(struct session *s, bson_t *command) {
  const bson_t *copy = doc_copy(s->op->arena, command);
  bson_destroy(command);
  return copy;
}

bool ends_rehearsal(const struct error *err) {
  return error_is_network(err->code) || error_is_interruption(err->code) || error_is_retriable(err->code) ||
         err->code == ERR_FailedToSatisfyReadPreference || err->code == ERR_OutOfDiskSpace;
}

const char *session_error_text(const struct session *s, const struct error *err) {
  char name[24];
  const char *code = arena_printf(s->plan->arena, "%s (%d)", error_code_name(err->code, name), err->code);
  return s->plan->settings.shows_values ? arena_printf(s->plan->arena, "%s: %s", code, err->message) : code;
}

bool session_distribution(struct session *s, const char *ns, struct distribution *out, struct error *err) {
  const bson_t *command = COMMAND(s, "aggregate", BCON_INT32(1), "cursor", "{", "}", "pipeline", "[", //
                                  "{", "$shardedDataDistribution", "{", "}", "}",                     //
                                  "{", "$match", "{", "ns", BCON_UTF8(ns), "}", "}", "]");
  const bson_t *reply = session_run(s, "admin", command, err);
  *out = (struct distribution){0};
  if (!reply) return false;
  for (bson_iter_t it = doc_iter(part_at(s->op->arena, reply, "cursor.firstBatch.0.shards")); bson_iter_next(&it);) {
    const bson_t *shard = ITER_DOC(&it);
    size_t position = shard_position(s, doc_str(shard, "shardName", ""));
    out->bytes[position] = doc_double(shard, "ownedSizeBytes", 0);
    out->documents[position] = doc_double(shard, "numOwnedDocuments", 0);
  }
  return true;
}

bool session_set_balancer(struct session *s, bool runs, struct error *err) {
  return session_run(s, "admin", COMMAND(s, runs ? "balancerStart" : "balancerStop", BCON_INT32(1)), err) != NULL;
}

void session_note(struct session *s, const char *format, ...) {
  struct rehearsal *r = s->rehearsal;
  va_list arguments;
  va_start(arguments, format);
  ARENA_PUSH(s->plan->arena, r->notes, r->n_notes, r->notes_cap, arena_vprintf(s->plan->arena, format, arguments));
  va_end(arguments);
}

void show_progress(const char *format, ...) {
  if (!isatty(STDERR_FILENO)) return;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  va_list arguments;
  va_start(arguments, format);
  // Wrapping is turned off for the text, because only the last row of a wrapped line could be erased.
  (void)fprintf(stderr, "\r\033[K\033[?7l%s\033[?7h", text_plain(a, arena_vprintf(a, format, arguments)));
  va_end(arguments);
}
