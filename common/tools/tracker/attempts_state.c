// Stores the current attempt of each session, and the time of the last change of each collection.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/operation_internal.h"
#include "common/service/requests/request.h"
#include "common/tools/tracker/attempts.h"

enum { LIFETIME_MS = 60 * 1000, SWEEP_FROM = 1000 };

// The last writes to a collection that other clients could see.
struct last_change {
  uint8_t session[16];
  int64_t by_session_us, by_others_us;
};

// --- attempts ---

struct finding describe_step(const struct step *s) {
  return describe_statement(FINDING_RETRY_DIFFERS, &(struct statement){.method = s->method, .ns = s->ns}, s->shape);
}

void attempt_free(void *attempt) {
  struct attempt *x = attempt;
  if (x == NULL) return;
  attempt_free(x->before);
  arena_free(x->arena);
}

struct attempt *current_attempt(const struct request *r) {
  struct attempt *x = r->autocommit_given ? map_get(process_tracker->attempts, r->lsid, sizeof r->lsid) : NULL;
  return x != NULL && x->number == r->txn_number ? x : NULL;
}

static bool forget_if_expired(void *ctx, const void *key, size_t len, void *value) {
  const struct attempt *x = value;
  if (clock_mono_ms() > x->last_used_ms + LIFETIME_MS) attempt_free(map_remove(ctx, key, len));
  return true;
}

struct attempt *attempts_begin(struct tracker *t, const uint8_t lsid[16], int64_t number, int64_t began_us) {
  if (map_count(t->attempts) % SWEEP_FROM == SWEEP_FROM - 1) map_each(t->attempts, forget_if_expired, t->attempts);
  struct arena *a = arena_new();
  struct attempt *x = arena_alloc(a, sizeof *x);
  *x = (struct attempt){.arena = a, .number = number, .last_used_ms = clock_mono_ms(), .began_us = began_us};
  struct attempt *last = map_put(t->attempts, lsid, 16, x);
  bool follows = last != NULL && number > last->number && last->number == number - 1;
  if (follows && last->interrupted) {
    x->before = last->before;
    x->before->may_be_abandoned = true;
    last->before = NULL;
    attempt_free(last);
  } else if (follows && last->failed) {
    attempt_free(last->before);
    last->before = NULL;
    x->before = last;
  } else {
    attempt_free(last);
  }
  return x;
}

struct attempt *attempt_begin_now(const struct request *r) {
  struct victim victim = victim_of_transaction(r);
  struct attempt *x = attempts_begin(process_tracker, r->lsid, r->txn_number, tracker_wall_us());
  process_tracker->records->transactions++;
  x->victim = victim_copy(x->arena, &victim);
  // Only the test could retry such a transaction, so an abort would show no mistake of the application.
  x->victim.spared |= victim.origin.started_by_test;
  return x;
}

void attempt_add_step(struct attempt *x, const struct step *step) {
  if (x->n == MAX_STEPS) return;
  struct finding subject = describe_step(step);
  x->steps = arena_grow(x->arena, x->steps, x->n, &x->capacity, sizeof *x->steps);
  x->steps[x->n++] = (struct step){.method = step->method,
                                   .ns = arena_strdup(x->arena, step->ns),
                                   .shape = doc_copy(x->arena, step->shape),
                                   .origin = step->origin,
                                   .hash = finding_id(&subject),
                                   .had_effect = step->had_effect};
}

// --- changes by other clients ---

const char *changed_name(const struct request *r) {
  if (r->command == NULL || r->autocommit_given) return NULL;
  bool has_output = (is_command(r, "aggregate") || is_command(r, "mapReduce")) && command_writes_output(r->body);
  if (has_output || is_command(r, "bulkWrite") || is_command(r, "renameCollection") || is_command(r, "shardletReset") ||
      is_command(r, "shardletExpire"))
    return "";
  if (is_command(r, "dropDatabase")) return r->db;
  bool removes = is_command(r, "drop") || is_command(r, "convertToCapped");
  return removes || command_is(r->command, TRAIT_WRITES_DOCUMENTS) ? r->ns : NULL;
}

void note_change(const struct request *r, const char *name) {
  struct tracker *t = process_tracker;
  if (map_count(t->last_changes) >= MAX_COLLECTIONS && map_gets(t->last_changes, name) == NULL) name = "";
  struct last_change *c = map_gets(t->last_changes, name);
  if (c == NULL) map_puts(t->last_changes, name, c = object_new(sizeof *c));
  if (!r->autocommit_given || memcmp(c->session, r->lsid, sizeof c->session) != 0) c->by_others_us = c->by_session_us;
  memset(c->session, 0, sizeof c->session);
  if (r->autocommit_given) memcpy(c->session, r->lsid, sizeof c->session);
  c->by_session_us = tracker_wall_us();
}

struct search {
  const char *ns;
  bool found;
};

static bool find_running_change(void *ctx, struct operation *op) {
  struct search *x = ctx;
  const struct request *r = operation_request(op);
  const char *name = r != NULL ? changed_name(r) : NULL;
  size_t n = name != NULL ? strlen(name) : 0;
  x->found |= name != NULL && (n == 0 || (strncmp(x->ns, name, n) == 0 && (x->ns[n] == '\0' || x->ns[n] == '.')));
  return !x->found;
}

bool was_changed_by_others(const struct tracker *t, const uint8_t lsid[16], const char *ns, int64_t since_us) {
  const size_t lengths[] = {strlen(ns), strcspn(ns, "."), 0}; // of the namespace, its database and the empty name
  for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
    const struct last_change *c = map_get(t->last_changes, ns, lengths[i]);
    if (c != NULL && (memcmp(c->session, lsid, sizeof c->session) == 0 ? c->by_others_us : c->by_session_us) > since_us)
      return true;
  }
  struct search running = {.ns = ns};
  operations_each(t->host.loop, find_running_change, &running);
  return running.found;
}
