#include "common/repl/members/addresses.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/repl/consensus/addresses.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"

enum { CHECKS = 2, CHECK_PAUSE_MS = 1000, ASK_MS = 3000, CONTAINER_NAME_LENGTH = 12 };

// --- the list of moves ---

static bool begin_moves(const bson_t *config, bson_iter_t *it) {
  bson_iter_t field;
  return config && doc_get(config, MOVED_FIELD, &field) && BSON_ITER_HOLDS_ARRAY(&field) &&
         bson_iter_recurse(&field, it);
}

static bool next_move(bson_iter_t *it, uint64_t *id, const char **host) {
  bson_t move;
  if (!bson_iter_next(it) || !BSON_ITER_HOLDS_DOCUMENT(it)) return false;
  iter_doc(&move, it);
  *id = (uint64_t)doc_i64(&move, "id", 0);
  *host = doc_str(&move, "host", "");
  return true;
}

const char *addresses_find(const bson_t *config, uint64_t id) {
  bson_iter_t it;
  uint64_t moved;
  const char *host;
  if (!begin_moves(config, &it)) return NULL;
  while (next_move(&it, &moved, &host))
    if (moved == id) return host;
  return NULL;
}

bool addresses_have_moved(const bson_t *config) {
  return config && doc_has(config, MOVED_FIELD);
}

static bool names_host(const bson_t *config, const char *host) {
  struct config_walk walk = {0};
  struct config_member m;
  while (config_next_member(config, &walk, &m))
    if (!strcmp(m.host, host)) return true;
  return false;
}

static void append_move(bson_t *list, uint64_t id, const char *host) {
  char text[16];
  const char *key;
  bson_t move;
  bson_uint32_to_string(bson_count_keys(list), &key, text, sizeof text);
  BSON_APPEND_DOCUMENT_BEGIN(list, key, &move);
  BSON_APPEND_INT64(&move, "id", (int64_t)id);
  BSON_APPEND_UTF8(&move, "host", host);
  bson_append_document_end(list, &move);
}

void addresses_append(const struct repl *r, const struct members *moves, bson_t *config) {
  const struct members *members = consensus_members(r->consensus);
  bson_t list = BSON_INITIALIZER;
  bson_iter_t it;
  uint64_t id;
  const char *host;
  for (bool any = begin_moves(r->config, &it); any && next_move(&it, &id, &host);) {
    // This member's log may end before the entry that adds a member.
    bool matters = members_find(members, id) || (names_host(config, host) && !members_by_host(members, host));
    if (matters && !members_find(moves, id)) append_move(&list, id, host);
  }
  for (size_t i = 0; i < moves->n; i++) append_move(&list, moves->list[i].id, moves->list[i].address);
  if (!bson_empty(&list)) BSON_APPEND_ARRAY(config, MOVED_FIELD, &list);
  bson_destroy(&list);
}

// --- following the configuration ---

void addresses_follow(struct repl *r) {
  struct members moved = {0};
  bson_iter_t it;
  uint64_t id;
  const char *host;
  for (bool any = begin_moves(r->config, &it); any && next_move(&it, &id, &host);)
    members_add(&moved, id, host, ROLE_STANDBY);
  consensus_set_addresses(r->consensus, moved);
  host = addresses_find(r->config, r->id);
  if (!host || !strcmp(host, r->self)) return;
  log_info("REPL", "This member has a new address", "from:s to:s", r->self, host);
  free(r->self);
  r->self = string_new("%s", host);
  identity_note(r, initial_sync_joining(r));
}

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

void addresses_describe(const struct repl *r, bson_t *reply) {
  static uint64_t process; // distinguishes two daemons that run on copies of one data directory
  if (!process) process = random_u64() | 1;
  BSON_APPEND_INT64(reply, "id", (int64_t)r->id);
  BSON_APPEND_INT64(reply, "process", (int64_t)process);
  if (addresses_have_moved(r->config)) BSON_APPEND_DOCUMENT(reply, "config", r->config);
}

// --- the member's own address ---

static bool reaches_itself(struct operation *op, struct repl *r) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  struct error err;
  const char *host = arena_strdup(op->arena, r->self);
  BSON_APPEND_INT32(body, "_isSelf", 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  return remote_call(op, r->remotes, host, &cmd, &reply, &err) && identity_raft_id(reply, host) == r->id;
}

static void warn_if_unreachable(struct operation *op, void *arg) {
  struct repl *r = arg;
  for (int i = 0; i < CHECKS; i++)
    if (!op_sleep(op, CHECK_PAUSE_MS, NULL) || reaches_itself(op, r)) return;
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

static bool move_only_member(struct operation *op, struct repl *r, const char *host, struct error *err) {
  bson_t *given = arena_bson(op->arena), *config = arena_bson(op->arena), list, old, member;
  struct config_walk walk = {0};
  struct config_member m;
  struct members moves = {0};
  (void)config_next_member(r->config, &walk, &m);
  iter_doc(&old, &walk.it);
  bson_copy_to_excluding_noinit(r->config, given, "members", "version", NULL);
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
