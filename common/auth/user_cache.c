// See user_cache.h.
#include "common/auth/user_cache.h"

#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/map.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/loop/probe.h"
#include "common/net/remote/distance.h"

enum {
  FRESH_MS = 1000,
  PATIENCE_MS = 2000, // the limit for a lookup if an older result is cached
  REST_MS = 10000,    // the pause after a failed lookup, so that unreachable config servers do not delay every command
};

// Each user that was ever found has an entry. Names that unauthenticated clients guess do not create any.
struct entry {
  struct arena *arena; // NULL: the user was dropped
  struct user user;
  uint64_t question; // the number of the lookup that this result comes from
  int64_t asked_ms, rests_until_ms;
  size_t asking;
};

struct user_cache {
  const struct auth_hooks *hooks;
  struct map *entries;
  uint64_t questions;  // the number of lookups so far
  uint64_t valid_from; // the results of lookups with a lower number are known to be outdated
};

struct user_cache *user_cache_new(const struct auth_hooks *hooks) {
  struct user_cache *c = object_new(sizeof *c);
  *c = (struct user_cache){.hooks = hooks, .entries = map_new()};
  return c;
}

static void free_entry(void *value) {
  arena_free(((struct entry *)value)->arena);
  free(value);
}

void user_cache_free(struct user_cache *c) {
  map_free(c->entries, free_entry);
  free(c);
}

void user_cache_invalidate(struct user_cache *c) {
  c->valid_from = c->questions + 1;
}

static const bson_t *roles_variable(struct arena *a, const bson_t *user) {
  bson_t *all = arena_bson(a), role;
  for (bson_iter_t it = doc_children(user, "inheritedRoles"); bson_iter_next(&it);) {
    iter_doc(&role, &it);
    const char *name = doc_str(&role, "role", ""), *db = doc_str(&role, "db", "");
    BCON_APPEND(all, BCON_UTF8(bson_iter_key(&it)), "{", "_id", BCON_UTF8(arena_printf(a, "%s.%s", db, name)), "role",
                BCON_UTF8(name), "db", BCON_UTF8(db), "}");
  }
  return all;
}

// Parses a user's document. The result is incomplete if the operation is interrupted or exceeds its memory limit, so the
// caller checks both. A malformed privilege would end the list, which cannot grant too much.
static struct user read_user(struct operation *op, struct arena *a, const char *id, const bson_t *doc) {
  struct user user = {.id = arena_strdup(a, id),
                      .doc = doc_copy(a, doc),
                      .roles = roles_variable(a, doc),
                      .privileges = privileges_new(a)};
  bson_t privileges;
  if (doc_doc(doc, "inheritedPrivileges", &privileges)) (void)privileges_parse(op, user.privileges, &privileges, NULL);
  uint8_t *text = arena_zalloc(a, 16 + strlen(id)), digest[SHA256_DIGEST_LENGTH];
  (void)doc_uuid(doc, "userId", text);
  memcpy(text + 16, id, strlen(id));
  memcpy(user.identity, SHA256(text, 16 + strlen(id), digest), sizeof user.identity);
  return user;
}

[[nodiscard]] static bool ask(struct operation *op, struct user_cache *c, const char *id, struct error *err) {
  fiber_end_probe(op->loop); // a lookup reads stored data, which a probe must not do
  uint64_t question = ++c->questions;
  int64_t now = loop_now_ms(op->loop);
  const bson_t *doc;
  if (!c->hooks->find_user(op, c->hooks->daemon, id, &doc, err)) return false;
  struct entry *e = map_gets(c->entries, id);
  bool same = doc && e && e->arena && doc_equal_bytes(doc, e->user.doc);
  struct arena *fresh __attribute__((cleanup(arena_cleanup))) = doc && !same ? arena_new() : NULL;
  struct user user = fresh ? read_user(op, fresh, id, doc) : (struct user){0};
  if (!op_check(op, err) || !memory_check(err)) return false;
  e = map_gets(c->entries, id);
  if (!e && doc) (void)map_puts(c->entries, id, e = object_new(sizeof *e));
  if (!e || e->question > question) return true; // a later lookup may have finished first
  if (!same) {
    arena_free(e->arena);
    e->arena = fresh;
    e->user = user;
    fresh = NULL;
  }
  e->question = question;
  e->asked_ms = now;
  e->rests_until_ms = 0;
  return true;
}

[[nodiscard]] static bool ask_again(struct operation *op, struct user_cache *c, struct entry *e, const char *id,
                                    struct error *err) {
  int64_t deadline_ms = op->deadline_ms;
  int32_t deadline_code = op->deadline_code;
  // Only a router needs a limit, because a member reads its own data.
  if (c->hooks->routes) op_deadline_in(op, with_round_trips(PATIENCE_MS, CALL_TRIPS), ERR_ExceededTimeLimit);
  e->asking++;
  bool answered = ask(op, c, id, err);
  e->asking--;
  op->deadline_ms = deadline_ms;
  op->deadline_code = deadline_code;
  // A failure of this command alone, such as a disconnect, must not start the pause of REST_MS.
  if (!op_check(op, err) || !memory_check(err)) return false;
  if (!answered) e->rests_until_ms = loop_now_ms(op->loop) + REST_MS;
  return true;
}

// Returns true if the entry should be refreshed. While one command refreshes it, the user's other commands continue
// with the cached result.
static bool is_due(const struct entry *e, bool fresh, int64_t now) {
  int64_t grace = e->asking ? PATIENCE_MS : 0;
  return now >= e->rests_until_ms + grace && (fresh || now >= e->asked_ms + FRESH_MS + grace);
}

bool user_cache_get(struct operation *op, struct user_cache *c, const char *id, bool fresh, const struct user **user,
                    struct error *err) {
  struct entry *e = map_gets(c->entries, id);
  if (!e || e->question < c->valid_from) {
    if (!ask(op, c, id, err)) return false;
    e = map_gets(c->entries, id);
  } else if (is_due(e, fresh, loop_now_ms(op->loop))) {
    // A probe, such as a ping during a long log entry, skips the refresh, because it would have to wait for that entry.
    if (!fiber_runs_during_a_step(op->loop) && !ask_again(op, c, e, id, err)) return false;
  }
  *user = e && e->arena ? &e->user : NULL;
  return true;
}
