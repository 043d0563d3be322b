// Derives claims from recorded observations, as an observer would have done, for tests/tools/claims.
//
// Each line of the input is {what, at, details}, as in truth.json. Each line of the output is {at, details} with a claim,
// or {at, shown} with the claims that the pages show from then on.
// With the argument "kinds", it prints the names of all kinds of claims instead.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/tools/observer/claim_log.h"

enum { POLL_MS = 200 }; // an observer takes the claims that are due even if it observes nothing new

static void print_shown(struct arena *a, const struct claims *current, int64_t now_ms) {
  static uint64_t last_hash;
  uint64_t hash = FNV1A_64_BASIS;
  for (size_t i = 0; i < current->n; i++) hash = fnv1a_64(hash, current->items[i]->id, strlen(current->items[i]->id));
  if (hash == last_hash) return;
  last_hash = hash;
  struct claims shown = claims_merge(a, current, IN_SUMMARY);
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; i < shown.n; i++) bson_array_add(&list, claim_json(a, shown.items[i]));
  char *json =
      bson_as_relaxed_extended_json(ARENA_BCON(a, "at", BCON_INT64(now_ms), "shown", BCON_ARRAY(list.bson)), NULL);
  (void)puts(json);
  bson_free(json);
}

static void print_claims(struct claim_log *log, int64_t now_ms) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct claims due = claim_log_take(log, a, now_ms);
  if (claim_log_current(log)) print_shown(a, claim_log_current(log), now_ms);
  for (size_t i = 0; i < due.n; i++) {
    char *json = bson_as_relaxed_extended_json(claim_json(a, due.items[i]), NULL);
    (void)printf("{\"at\":%lld,\"details\":%s}\n", (long long)now_ms, json);
    bson_free(json);
  }
}

int main(int argc, char **argv) {
  for (enum claim_kind kind = 0; argc > 1 && kind < CLAIM_KINDS; kind++) (void)puts(claim_kind_name(kind));
  if (argc > 1) return strcmp(argv[1], "kinds") != 0;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct evidence *e = evidence_new(a);
  struct claim_log *log = claim_log_new(e);
  char *line = NULL;
  size_t capacity = 0;
  int64_t now_ms = 0;
  bson_t *fact, details, event;
  while (getline(&line, &capacity, stdin) > 0 && (fact = bson_new_from_json((const uint8_t *)line, -1, NULL))) {
    if (!doc_doc(fact, "details", &details)) break;
    while (now_ms && (now_ms += POLL_MS) < doc_i64(fact, "at", 0)) print_claims(log, now_ms);
    now_ms = doc_i64(fact, "at", 0);
    if (!strcmp(doc_str(fact, "what", ""), "awaited")) evidence_await(e, doc_bool(&details, "launcher", false));
    if (doc_bool(&details, "plain", false)) e->lacks_routers = false;
    if (doc_doc(&details, "event", &event)) evidence_add(e, doc_str(&details, "type", ""), &event);
    print_claims(log, now_ms);
    bson_destroy(fact);
  }
  free(line);
  return !feof(stdin);
}
