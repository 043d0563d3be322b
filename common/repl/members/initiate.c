// Initiates a new set. It validates the configuration, finds this member in it, writes the log's first entry and starts
// Raft. That entry lists the members, and it makes all voters count at once.
//
// The configuration is kept beside the log until the first primary has written it as a document, so that a crash in
// between loses nothing.
#include "common/repl/members/initiate.h"

#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/members/script_data.h"
#include "common/repl/repl_internal.h"

static void default_config(const struct repl *r, bson_t *out) {
  BSON_APPEND_UTF8(out, "_id", r->set_name);
  BSON_APPEND_INT32(out, "version", 1);
  if (!strcmp(r->program, "configsvr")) BSON_APPEND_BOOL(out, "configsvr", true);
  BCON_APPEND(out, "members", "[", "{", "_id", BCON_INT32(0), "host", BCON_UTF8(r->self), "}", "]");
}

// Queries the identity of every member. All must reply, and none may be in a set. Fills in the members and this
// member's host. A member also reports that it is initiated while replSetInitiate is running, so the later of two
// concurrent initiations notices the earlier one.
[[nodiscard]] static bool ask_all(struct operation *op, struct repl *r, const bson_t *config, struct members *members,
                                  const char **self, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m;
  *self = NULL;
  while (config_next_member(config, &walk, &m)) {
    struct identity who;
    if (!identity_ask(op, r, m.host, &who, err))
      return error_prefix(
          err, "replSetInitiate quorum check failed because not all proposed set members responded affirmatively");
    if (who.initiated && !who.self)
      return error_set(err, ERR_AlreadyInitialized, "%s is in a replica set already", m.host);
    if (!identity_is_another(members, m.host, who.instance, err)) return false;
    if (who.self) *self = m.host;
    members_add(members, raft_digest(m.host, who.instance), m.host, m.votes ? ROLE_VOTER : ROLE_STANDBY);
  }
  if (config_elects(r, config, *self, err)) return true;
  if (!*self) err->code = ERR_InvalidReplicaSetConfig; // as in MongoDB
  return false;
}

// Stores this member's identity and configuration, and joins the set. `first` is the log's first entry, which lists the
// founding members. It is NULL for a member that is added later, which receives the whole log from its leader.
[[nodiscard]] static bool begin_set(struct operation *op, struct repl *r, const char *self, const bson_t *config,
                                    struct entry *first, struct error *err) {
  char *copy = string_new("%s", self);
  free(r->self);
  r->self = copy;
  r->id = raft_digest(self, r->instance);
  bson_destroy(r->config);
  r->config = bson_copy(config);
  raft_log_cork(r->log, true);
  if (!first) initial_sync_join(r);
  identity_note(r, initial_sync_joining(r));
  raft_log_note(r->log, CONFIG_NOTE, config, NULL, NULL);
  if (first) {
    first->term = 1;
    raft_log_vote(r->log, 1, 0);
    raft_log_append(r->log, 1, &first, 1);
  }
  raft_log_cork(r->log, false);
  raft_log_sync(op, r->log);
  struct log_head head = {1, ENTRY_CHANGE, first};
  struct consensus_state joining = {.first = 1}, founding = {.term = 1, .first = 1, .heads = &head, .n = 1};
  return repl_join(op, r, first ? &founding : &joining, err);
}

[[nodiscard]] static bool found_set(struct operation *op, struct repl *r, const bson_t *config, struct error *err) {
  struct members members = {0};
  const char *self;
  bool ok = ask_all(op, r, config, &members, &self, err);
  if (ok) {
    struct entry *first = members_encode(&members);
    r->election.founder = true;
    ok = r->election.founder = begin_set(op, r, self, config, first, err);
    entry_unref(first);
  }
  members_free(&members);
  return ok;
}

// Waits until the other members vote, because the user may stop this one after the reply. The set is initiated even if
// the wait fails, as it does when a member of higher priority takes over.
static void await_others(struct operation *op, struct repl *r, const struct members *members, const char *self) {
  struct members others = {0};
  struct error ignored;
  for (const struct member *m = members->list; m < members->list + members->n; m++)
    if (strcmp(m->address, self) != 0) members_add(&others, m->id, m->address, m->role);
  if (others.n && r->role.leading) (void)reconfig_await_votes(op, r, r->role.leading, &others, &ignored);
  members_free(&others);
}

// Turns the Raft group of a former standalone server into the set (standalone.h). The other members are then added to
// it like any new member.
[[nodiscard]] static bool convert_standalone(struct operation *op, struct repl *r, bson_t *config, struct error *err) {
  struct members members __attribute__((cleanup(members_free))) = {0}, moves = {0};
  const char *self;
  bool timed_out = false;
  if (!ask_all(op, r, config, &members, &self, err)) return false;
  if ((r->script_data && !script_data_keep(op, r, err)) || !repl_wait_primary(op, r, err)) return false;
  members_add(&moves, r->id, self, ROLE_VOTER);
  addresses_append(r, &moves, config);
  members_free(&moves);
  raft_log_cork(r->log, true);
  addresses_adopt(r, config);
  identity_note(r, false);
  raft_log_cork(r->log, false);
  raft_log_sync(op, r->log);
  while (r->role.leading && !config_load(r, op->arena))
    if (!event_wait_for(op, &r->progressed, HEARTBEAT_MS, &timed_out, err) && !timed_out) return false;
  await_others(op, r, &members, self);
  return true;
}

bool repl_initiate(struct operation *op, struct repl *r, const bson_t *given, struct error *err) {
  if (r->config || r->members.initiating) return error_set(err, ERR_AlreadyInitialized, "already initialized");
  bson_t own = BSON_INITIALIZER, *config = arena_bson(op->arena);
  bson_oid_t id;
  if (config_set_id(given, &id))
    return error_set(err, ERR_InvalidReplicaSetConfig,
                     "replica set configuration cannot contain 'replicaSetId' field when called from replSetInitiate");
  if (!given || bson_empty(given)) default_config(r, &own);
  int64_t term = r->consensus ? repl_term(r) : r->script_data ? script_data_next_term(r) : 1;
  bool ok = config_normalize(r, op->arena, bson_empty(&own) ? given : &own, term, config, err);
  bson_destroy(&own);
  if (!ok) return false;
  if (doc_i64(config, "version", 1) != 1)
    return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                     "Configuration used to initiate a replica set must  have version 1, but found %lld",
                     (long long)doc_i64(config, "version", 1));
  r->members.initiating = true; // Exclude other initiations, because the queries of the members yield.
  ok = r->consensus || r->script_data ? convert_standalone(op, r, config, err) : found_set(op, r, config, err);
  r->members.initiating = false;
  if (ok) log_info("REPL", "New replica set initiated", "config:b", config);
  return ok;
}

bool repl_initiate_alone(struct operation *op, struct repl *r, const char *host, struct error *err) {
  if (!r->config && !r->members.initiating) {
    free(r->self);
    r->self = string_new("%s", host);
  }
  return repl_initiate(op, r, NULL, err);
}

// --- joining at another member's request ---

bool repl_bootstrap(struct operation *op, struct repl *r, const bson_t *body, struct error *err) {
  const char *set = doc_str(body, "set", ""), *self = doc_str(body, "self", "");
  uint64_t id = (uint64_t)doc_i64(body, "id", 0);
  bson_t config;
  bson_value_t first;
  bool founding = doc_value(body, "first", &first);
  struct members members;
  if (strcmp(set, r->set_name) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig, "this is a member of %s, not %s", r->set_name, set);
  if (!*self || !doc_doc(body, "config", &config))
    return error_set(err, ERR_BadValue, "_raftBootstrap needs self and config");
  if (id != raft_digest(self, r->instance) && !(r->consensus && id == r->id))
    return error_set(err, ERR_NodeNotFound, "another member was expected at %s", self);
  if (r->consensus && (r->id != id || !r->config)) return error_set(err, ERR_AlreadyInitialized, "already initialized");
  if (r->consensus) {
    addresses_learn(r, &config);
    return survivors_follow(op, r, body, &config, err);
  }
  if (r->members.initiating)
    return error_set(err, ERR_ConflictingOperationInProgress, "this member is being initiated");
  if (founding && (first.value_type != BSON_TYPE_BINARY ||
                   !members_decode(first.value.v_binary.data, first.value.v_binary.data_len, &members)))
    return error_set(err, ERR_BadValue, "_raftBootstrap: the members cannot be read");
  struct entry *e = NULL;
  if (founding) {
    members_free(&members);
    e = entry_new(ENTRY_CHANGE, 1, first.value.v_binary.data, first.value.v_binary.data_len);
  }
  r->members.initiating = true;
  bool ok = (!r->script_data || script_data_discard(op, r, err)) && begin_set(op, r, self, &config, e, err);
  r->members.initiating = false;
  entry_unref(e);
  if (ok) log_info("REPL", "Joined a replica set", "set:s self:s", set, self);
  return ok;
}
