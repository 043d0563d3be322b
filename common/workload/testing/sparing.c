#include "common/workload/testing/sparing.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/workload/finding_group.h"
#include "common/workload/testing/occurrences.h"

enum { RETRY_MS = 5000 }; // an application may back off before a retry

static const char *retry_remedy(const struct request *r, const struct finding *f) {
  if (strcmp(f->method, "updateMany") == 0 || strcmp(f->method, "deleteMany") == 0)
    return "Drivers never retry this write. Make it idempotent and retry it, or use a transaction.";
  if (strcmp(f->command, "getMore") == 0)
    return "Drivers never retry getMore. Run the query again, and continue after the last document that was read.";
  if (r->command->flags & CMD_WRITE)
    return "Enable retryWrites. Retry a write in the application only if the write is idempotent.";
  return "Enable retryReads, or retry the operation in the application.";
}

static void identify(const struct request *r, struct victim *v, uint64_t callers) {
  const struct finding *f = &v->finding;
  const struct map *spares = process_tracker->settings.spares;
  struct finding_subject subject = {finding_kind_name(f->kind), f->ns, f->method, f->cause, f->scope, f->shape};
  const char *group = finding_group_of(r->op->arena, &subject);
  v->group = hash_bytes(hash_bytes(0, group, strlen(group)), v->origin.is_test ? "t" : "a", 1);
  (void)snprintf(v->token, sizeof v->token, "%016" PRIx64, v->group ^ callers);
  v->spared = map_gets(spares, group) != NULL || map_gets(spares, v->token) != NULL || request_is_exempt(r);
}

struct victim victim_of_request(const struct request *r) {
  struct victim v = {.finding = describe_request(r, FINDING_NOT_RETRIED), .origin = origin_of(r)};
  if (is_command(r, "aggregate") && doc_has(part_at(r->op->arena, r->body, "pipeline.0"), "$changeStream"))
    v.finding.method = "watch";
  v.finding.remedy = retry_remedy(r, &v.finding);
  identify(r, &v, 0);
  return v;
}

struct victim victim_of_transaction(const struct request *first_statement) {
  const struct request *r = first_statement;
  struct victim v = {.finding = describe_request(r, FINDING_NOT_RETRIED), .origin = origin_of_transaction(r)};
  v.finding.cause = "transaction";
  v.finding.scope = v.origin.file;
  if (v.origin.function != NULL)
    v.finding.scope = arena_printf(r->op->arena, "%s %s", v.origin.file, v.origin.function);
  v.finding.remedy =
      v.origin.in_callback
          ? "Let the driver's errors leave the callback of withTransaction unchanged, because it retries only those."
          : "Use withTransaction (with_transaction in Python), which retries the transaction and its commit.";
  identify(r, &v, v.origin.in_callback ? 0 : transaction_callers_hash(r));
  const int64_t *until = map_get(process_tracker->retry_until, &v.group, sizeof v.group);
  v.spared |= until != NULL && clock_mono_ms() < *until;
  return v;
}

struct victim victim_copy(struct arena *a, const struct victim *v) {
  struct victim copy = *v;
  copy.finding.ns = arena_strdup(a, v->finding.ns);
  copy.finding.shape = doc_copy(a, v->finding.shape);
  if (v->finding.scope != NULL) copy.finding.scope = arena_strdup(a, v->finding.scope);
  return copy;
}

uint64_t victim_hash(uint64_t hash, const struct victim *v) {
  hash = hash_bytes(hash_bytes(hash, v->token, TOKEN_BYTES), &v->origin.line, sizeof v->origin.line);
  return v->origin.file != NULL ? hash_bytes(hash, v->origin.file, strlen(v->origin.file)) : hash;
}

const bson_t *victim_describe(struct arena *a, const struct victim *v) {
  const struct finding *f = &v->finding;
  const struct position *test = &v->origin.test;
  const char *label = process_tracker->settings.label;
  bson_t *doc = arena_bson(a);
  struct tally once = {0};
  BCON_APPEND(doc, "ns", BCON_UTF8(f->ns), "method", BCON_UTF8(f->method), "shape", BCON_DOCUMENT((bson_t *)f->shape));
  if (f->cause != NULL) BSON_APPEND_UTF8(doc, "cause", f->cause);
  tally_add(a, &once, &v->origin);
  once.newly_counted = 0; // it concerns only findings
  tally_append(&once, doc);
  if (test->file != NULL)
    BCON_APPEND(doc, "test", "{", "file", BCON_UTF8(test->file), "line", BCON_INT32(test->line), "}");
  if (label[0] != '\0') BSON_APPEND_UTF8(doc, "label", label);
  return doc;
}

void victim_expect_retry(struct tracker *t, const struct victim *v) {
  if (map_gets(t->settings.spares, v->token) == NULL) return;
  int64_t *until = object_new(sizeof *until);
  *until = clock_mono_ms() + RETRY_MS;
  free(map_put(t->retry_until, &v->group, sizeof v->group, until));
}

void victim_attach(struct tracker *t, const struct victim *v, struct finding *f) {
  if (f != NULL) records_add_name(t->records, &f->spares, v->token);
}

static void note(struct tracker *t, const struct victim *v, const struct finding *description) {
  if (!t->settings.record) return;
  struct finding *f = records_finding(t->records, description);
  finding_count_from(t, &v->origin, f);
  victim_attach(t, v, f);
}

void victim_note_error(struct tracker *t, const struct victim *v, const struct request *r, const char *explanation) {
  struct finding f = v->finding;
  f.explanation = explanation;
  if (r != NULL)
    victim_attach(t, v, finding_note(r, &f));
  else
    note(t, v, &f);
}

void victim_note_suspect(struct tracker *t, const struct victim *v, const char *cause) {
  struct finding f = v->finding;
  f.kind = FINDING_SUSPECT;
  f.cause = cause;
  f.explanation = f.remedy = "";
  note(t, v, &f);
}
