// Adopts configurations with new addresses, and checks the member's own address. See addresses.h.
#include "common/repl/members/addresses.h"

#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/repl_internal.h"

enum { CHECKS = 2, CHECK_PAUSE_MS = 1000, ASK_MS = 3000, ASK_ORIGINAL_MS = 1000, CONTAINER_NAME_LENGTH = 12 };

void addresses_adopt(struct repl *r, const bson_t *config) {
  config_replace(r, config);
  // The members get time for an election before another forced configuration may conclude that they have no majority.
  r->role.led_ms = loop_now_ms(r->loop);
  transport_keep(r->transport, consensus_members(r->consensus));
  event_signal(&r->members.due);
  drive_settle(r);
}

void addresses_learn(struct repl *r, const bson_t *config) {
  bson_oid_t own, other;
  if (addresses_have_moved(config) && config_set_id(r->config, &own) && config_set_id(config, &other) &&
      bson_oid_equal(&own, &other) && config_is_newer(config, r->config))
    addresses_adopt(r, config);
}

// --- the member's own address ---

// Returns the reply to _isSelf if a process with this member's Raft id answers at `address`, and NULL otherwise.
static const bson_t *ask_for_self(struct operation *op, struct repl *r, const char *address, int64_t timeout_ms) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  struct error err;
  const char *host = arena_strdup(op->arena, address);
  BSON_APPEND_INT32(body, "_isSelf", 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = timeout_ms};
  return remote_call(op, r->remotes, host, &cmd, &reply, &err) && identity_raft_id(reply, host) == r->id ? reply : NULL;
}

static bool original_runs_at(struct operation *op, struct repl *r, const char *host) {
  const bson_t *reply = ask_for_self(op, r, host, ASK_ORIGINAL_MS);
  struct error ignored;
  return reply && !identity_is_this_process(reply) && identity_same_set(r, reply, host, &ignored);
}

static void mark_copy(struct repl *r, const char *original) {
  r->members.copy = true;
  log_warn("REPL",
           "This member is a copy of a running member, so it does not contact the replica set. To make it a separate "
           "set, force a configuration that gives it a new address",
           "original:s", original);
}

void addresses_find_original(struct operation *op, struct repl *r, const char *own) {
  if (r->remotes && r->config && strcmp(r->self, own) != 0 && original_runs_at(op, r, r->self)) mark_copy(r, r->self);
}

void addresses_learn_unless_copy(struct operation *op, struct repl *r, const bson_t *config) {
  const char *host = addresses_find(config, r->id);
  bool copied = host && strcmp(host, r->self) != 0 && original_runs_at(op, r, host);
  if (r->members.copy || !op_check(op, NULL)) return;
  if (!copied)
    addresses_learn(r, config);
  else if (config_is_newer(config, r->config) && !r->members.reconfiguring)
    mark_copy(r, host);
}

static void warn_if_unreachable(struct operation *op, void *arg) {
  struct repl *r = arg;
  for (int i = 0; i < CHECKS; i++)
    if (!op_sleep(op, CHECK_PAUSE_MS, NULL) || ask_for_self(op, r, r->self, ASK_MS)) return;
  if (!op_check(op, NULL)) return;
  log_warn("REPL",
           "This member cannot be reached at its configured address. If the address has changed, connect directly, set "
           "the member's host in the result of rs.conf(), and pass it to rs.reconfig(config, {force: true})",
           "host:s", r->self);
}

static bool names_this_machine(const char *host) {
  char name[256] = "";
  return gethostname(name, sizeof name - 1) == 0 && !strncmp(name, host, strlen(name)) && host[strlen(name)] == ':';
}

// Returns true if the host has the form of a container's default name, and this machine has another name.
static bool is_former_container(const char *host) {
  return strspn(host, "0123456789abcdef") == CONTAINER_NAME_LENGTH && host[CONTAINER_NAME_LENGTH] == ':' &&
         !names_this_machine(host);
}

static bool is_only_member(const struct repl *r) {
  return config_members(r->config) == 1 && consensus_members(r->consensus)->n == 1 &&
         consensus_is_member(r->consensus) && !r->members.removed;
}

[[nodiscard]] static bool move_only_member(struct operation *op, struct repl *r, const char *host, struct error *err) {
  bson_t *given = arena_bson(op->arena), *config = arena_bson(op->arena), list, old, member;
  struct config_walk walk = {0};
  struct config_member m;
  struct members moves = {0};
  (void)config_next_member(r->config, &walk, &m);
  iter_doc(&old, &walk.it);
  bson_copy_to_excluding_noinit(config_as_shown(op->arena, r->config), given, "members", "version", NULL);
  BSON_APPEND_INT64(given, "version", doc_i64(r->config, "version", 1) + 1);
  BSON_APPEND_ARRAY_BEGIN(given, "members", &list);
  BSON_APPEND_DOCUMENT_BEGIN(&list, "0", &member);
  bson_copy_to_excluding_noinit(&old, &member, "host", NULL);
  BSON_APPEND_UTF8(&member, "host", host);
  bson_append_document_end(&list, &member);
  bson_append_array_end(given, &list);
  if (!config_normalize(r, op->arena, given, repl_term(r), config, err)) return false;
  members_add(&moves, r->id, host, ROLE_VOTER);
  addresses_append(r, &moves, config);
  members_free(&moves);
  addresses_adopt(r, config);
  raft_log_sync(op, r->log);
  return true;
}

bool addresses_check(struct operation *op, struct repl *r, const char *own, struct error *err) {
  if (!r->config || !strcmp(r->self, own)) return true;
  // The address is still this member's if it only listens on fewer interfaces, as during an image's initialization.
  if (names_this_machine(r->self) && !strcmp(strrchr(r->self, ':'), strrchr(own, ':'))) return true;
  if (is_former_container(r->self) && is_only_member(r)) {
    if (!repl_wait_primary(op, r, err)) return false;
    if (is_only_member(r)) return move_only_member(op, r, own, err); // the replay may have changed the configuration
  }
  (void)repl_job(r, "replAddress", warn_if_unreachable, r);
  return true;
}
