// A forced configuration that gives members new addresses (addresses.h).
//
// A host that answers identifies its member. A host that does not answer is assigned to the member that had the same
// _id, as in MongoDB. If too many of those hosts later start without data, they replace lost members, and the member
// that ran the command continues with the recovery of force_reconfig.c.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/members/addresses.h"
#include "common/repl/repl_internal.h"

enum { ASK_MS = 3000, WATCH_MS = 1000 };

struct place { // a member of the new configuration
  const char *host;
  int32_t config_id;
  const bson_t *reply; // to _isSelf, or NULL
  uint64_t id;         // the Raft id of the member that belongs at this host, or 0
  const char *former;  // that member's address until now, if it differs from `host`
};

struct survey {
  struct repl *r;
  struct arena *arena;
  struct place *places;
  size_t n;
};

static const bson_t *ask(struct operation *op, struct repl *r, const char *host) {
  struct error ignored;
  const bson_t *reply;
  bson_t *body = doc_of_int32(op->arena, "_isSelf", 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  return remote_call(op, r->remotes, host, &cmd, &reply, &ignored) ? reply : NULL;
}

static void ask_place(struct operation *op, size_t i, void *ctx) {
  struct survey *s = ctx;
  const bson_t *reply = ask(op, s->r, s->places[i].host);
  s->places[i].reply = reply ? doc_copy(s->arena, reply) : NULL;
}

static const struct place *place_of(const struct survey *s, uint64_t id) {
  for (size_t i = 0; i < s->n; i++)
    if (s->places[i].id == id) return &s->places[i];
  return NULL;
}

static size_t count_moves(const struct survey *s) {
  size_t n = 0;
  for (size_t i = 0; i < s->n; i++) n += s->places[i].former != NULL;
  return n;
}

static void assign(struct survey *s, struct place *p, const struct member *m) {
  p->id = m->id;
  if (strcmp(m->address, p->host) != 0) p->former = arena_strdup(s->arena, m->address);
}

[[nodiscard]] static bool assign_answers(struct survey *s, struct error *err) {
  const struct members *members = consensus_members(s->r->consensus);
  for (struct place *p = s->places; p < s->places + s->n; p++) {
    struct error ignored;
    if (!p->reply || !identity_same_set(s->r, p->reply, p->host, &ignored)) continue;
    const struct member *m = members_find(members, identity_raft_id(p->reply, p->host));
    const struct place *twin = m ? place_of(s, m->id) : NULL;
    if (twin)
      return error_set(err, ERR_InvalidReplicaSetConfig, "The hosts %s and %s are the same member", twin->host,
                       p->host);
    if (m) assign(s, p, m);
  }
  return true;
}

static const char *host_with_id(const bson_t *config, int32_t id) {
  struct config_walk walk = {0};
  struct config_member m;
  while (config_next_member(config, &walk, &m))
    if (m.id == id) return m.host;
  return NULL;
}

static void assign_silent(struct survey *s) {
  const struct members *members = consensus_members(s->r->consensus);
  bool others_moved = count_moves(s) > 0;
  for (struct place *p = s->places; p < s->places + s->n; p++) {
    const char *former = p->reply ? NULL : host_with_id(s->r->config, p->config_id);
    const struct member *m = former ? members_by_host(members, former) : NULL;
    if (!m || place_of(s, m->id)) continue;
    // This member would have answered at a new address. A known host with another _id is a mistake, unless the members
    // are taking over each other's addresses.
    if (strcmp(former, p->host) != 0 && (m->id == s->r->id || (!others_moved && members_by_host(members, p->host))))
      continue;
    assign(s, p, m);
  }
}

[[nodiscard]] static bool check_answer(const struct repl *r, const struct place *p, struct error *err) {
  const char *set = doc_str(p->reply, "set", "");
  if (strcmp(set, r->set_name) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig, "%s was started for the replica set \"%s\", not \"%s\"", p->host,
                     set, r->set_name);
  return survivors_may_join(r, p->reply) || identity_same_set(r, p->reply, p->host, err);
}

// A copy of a running member must not join the original's set, because the two would cast the same vote twice.
[[nodiscard]] static bool check_not_copied(struct operation *op, struct repl *r, const struct place *p,
                                           struct error *err) {
  const bson_t *original = ask(op, r, p->former);
  if (!original || identity_raft_id(original, p->former) != p->id ||
      doc_i64(original, "process", 0) == doc_i64(p->reply, "process", 0))
    return true;
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "%s has a copy of the data of %s, which is still running. Stop %s first", p->host, p->former,
                   p->former);
}

// Returns true if all listed hosts have replied and none has an entry of the forced configuration that this member has
// adopted. No member can then stand for election; see consensus_require_term().
static bool all_lack_forced_term(const struct survey *s) {
  for (const struct place *p = s->places; p < s->places + s->n; p++) {
    bson_t last;
    if (!p->reply) return false;
    if (doc_doc(p->reply, "last", &last) && (uint64_t)doc_i64(&last, "term", 0) >= s->r->forced.term) return false;
  }
  return s->r->forced.term > 0;
}

static bool keeps_majority(const struct survey *s) {
  if (all_lack_forced_term(s)) return false;
  const struct members *members = consensus_members(s->r->consensus);
  size_t kept = 0;
  for (size_t i = 0; i < members->n; i++)
    kept += members->list[i].role == ROLE_VOTER && place_of(s, members->list[i].id);
  return 2 * kept > members_voters(members);
}

// Returns true if the moved members will exchange Raft messages with a member at its former address. If they keep a
// majority, they also do so with each member that the configuration drops, until their primary has removed it.
static bool contacts_unmoved_member(const struct survey *s) {
  const struct members *members = consensus_members(s->r->consensus);
  for (size_t i = 0; i < members->n; i++) {
    const struct place *p = place_of(s, members->list[i].id);
    if (p ? !p->former : keeps_majority(s)) return true;
  }
  return false;
}

// Returns true if a copy of the set's only voter leaves all other members behind. It needs no recovery, but it needs a
// new set id, because it would otherwise replicate to the original's members until it has removed them.
static bool only_voter_leaves(const struct survey *s) {
  return s->r->members.copy && s->n == 1 && keeps_majority(s);
}

// A copy that kept the original's address could take the original's members with it.
[[nodiscard]] static bool check_copy_moves(const struct survey *s, struct error *err) {
  const struct place *own = place_of(s, s->r->id);
  if (!s->r->members.copy || (own && own->former)) return true;
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "This member is a copy of a running member. Give it a new address in the configuration, or stop the "
                   "original and restart this member");
}

[[nodiscard]] static bool check_places(struct operation *op, const struct survey *s, const bson_t *config,
                                       struct error *err) {
  if (!place_of(s, s->r->id)) return config_elects(s->r, config, NULL, err);
  for (const struct place *p = s->places; p < s->places + s->n; p++)
    if (p->reply && !check_answer(s->r, p, err)) return false;
  bool mixed = contacts_unmoved_member(s) && !only_voter_leaves(s);
  for (const struct place *p = s->places; mixed && p < s->places + s->n; p++)
    if (p->reply && p->former && !check_not_copied(op, s->r, p, err)) return false;
  return op_check(op, err);
}

// Returns true if all listed hosts have replied and one of them has a newer log. This member may then have missed a
// change of the voters, so it cannot count a majority. survivors_force() passes the command to the newest log's member.
static bool is_behind(const struct survey *s) {
  uint64_t own_index = consensus_last(s->r->consensus), own_term = consensus_term_of(s->r->consensus, own_index);
  bool behind = false;
  for (const struct place *p = s->places; p < s->places + s->n; p++) {
    bson_t last;
    if (!p->reply) return false;
    if (!doc_doc(p->reply, "last", &last)) continue;
    uint64_t index = (uint64_t)doc_i64(&last, "index", 0), term = (uint64_t)doc_i64(&last, "term", 0);
    behind |= term != own_term ? term > own_term : index > own_index;
  }
  return behind;
}

// Returns true if the configuration repeats a move that still waits for a majority of the members. It must not be taken
// for a recovery from their loss, because this member may lack writes that they have acknowledged.
static bool repeats_move(const struct survey *s) {
  return addresses_have_moved(s->r->config) && config_is_unwritten(s->r, config_load(s->r, s->arena)) &&
         !repl_is_primary(s->r) && keeps_majority(s) && !is_behind(s);
}

// Completes the configuration. It gets the highest known term, so that no member considers its own one newer.
static void complete(const struct survey *s, bson_t *config) {
  struct members moves = {0};
  int64_t term = BSON_MAX(repl_term(s->r), doc_i64(s->r->config, "term", 0));
  bson_iter_t it;
  for (const struct place *p = s->places; p < s->places + s->n; p++) {
    if (p->former) members_add(&moves, p->id, p->host, ROLE_STANDBY);
    if (p->id && p->reply) term = BSON_MAX(term, doc_i64(p->reply, "term", 0));
  }
  if (bson_iter_init_find(&it, config, "term")) bson_iter_overwrite_int32(&it, (int32_t)term);
  if (only_voter_leaves(s)) {
    bson_oid_t id;
    bson_oid_init(&id, NULL);
    config_put_set_id(config, &id);
  }
  addresses_append(s->r, &moves, config);
  members_free(&moves);
}

static void tell_place(struct operation *op, size_t i, void *ctx) {
  const struct survey *s = ctx;
  const struct place *p = &s->places[i];
  struct error err;
  if (p->id && p->id != s->r->id && p->reply && !membership_tell(op, s->r, p->host, p->id, &err))
    log_info("REPL", "A member has not accepted the new addresses yet", "host:s error:e", p->host, &err);
}

static void ask_places(struct operation *op, struct repl *r, const bson_t *config, struct survey *s) {
  struct config_walk walk = {0};
  struct config_member m;
  *s = (struct survey){r, op->arena, arena_zalloc(op->arena, config_members(config) * sizeof *s->places), 0};
  while (config_next_member(config, &walk, &m))
    s->places[s->n++] = (struct place){.host = arena_strdup(op->arena, m.host), .config_id = m.id};
  op_parallel(op, s->n, ask_place, s);
}

// Returns true if so many hosts have started without data that the former members can never form a majority.
static bool majority_is_replaced(struct survey *s) {
  for (struct place *p = s->places; p < s->places + s->n; p++) {
    bool empty =
        p->reply && !doc_bool(p->reply, "initiated", true) && !strcmp(doc_str(p->reply, "set", ""), s->r->set_name);
    const struct member *m = empty ? NULL : members_by_host(consensus_members(s->r->consensus), p->host);
    p->id = m ? m->id : 0;
  }
  return !keeps_majority(s);
}

static bool awaits_majority(struct repl *r, struct arena *a, int64_t version) {
  return doc_i64(r->config, "version", 0) == version && config_is_unwritten(r, config_load(r, a));
}

bool move_await_replacements(struct operation *op, struct repl *r, int64_t version) {
  while (op_sleep(op, WATCH_MS, NULL) && awaits_majority(r, op->arena, version)) {
    struct survey s;
    arena_reset(op->arena);
    ask_places(op, r, r->config, &s);
    if (awaits_majority(r, op->arena, version) && majority_is_replaced(&s)) return true;
  }
  return false;
}

bool move_members(struct operation *op, struct repl *r, bson_t *config, enum move_result *result, struct error *err) {
  struct survey s;
  bson_oid_t own, given;
  *result = MOVE_NONE;
  if (!r->remotes || !config_set_id(r->config, &own) || !config_set_id(config, &given) || !bson_oid_equal(&own, &given))
    return true;
  ask_places(op, r, config, &s);
  if (!op_check(op, err) || !assign_answers(&s, err)) return false;
  assign_silent(&s);
  if (!check_copy_moves(&s, err)) return false;
  if (!count_moves(&s) && !repeats_move(&s)) return true;
  if (!check_places(op, &s, config, err)) return false;
  if (!config_set_id(r->config, &own) || !bson_oid_equal(&own, &given))
    return error_set(err, ERR_ConfigurationInProgress, "another member has forced a configuration meanwhile");
  *result = keeps_majority(&s) ? MOVE_ADOPTED : MOVE_MINORITY;
  complete(&s, config);
  log_info("REPL", "Forcing a configuration with new addresses", "config:b", config);
  addresses_adopt(r, config);
  raft_log_sync(op, r->log);
  op_parallel(op, s.n, tell_place, &s);
  return true;
}

// --- moves that a primary writes to the log ---

// Returns the Raft id of the current or removed member that has moved to `host`, or 0 if there is none. May yield.
static uint64_t member_moved_to(struct operation *op, struct repl *r, const bson_t *config, const char *host) {
  struct error ignored;
  struct config_member listed;
  const bson_t *reply = ask(op, r, host);
  if (!reply || !doc_has(reply, "process") || !identity_same_set(r, reply, host, &ignored)) return 0;
  uint64_t id = identity_raft_id(reply, host);
  const struct member *m = members_find(consensus_members(r->consensus), id);
  const char *former = m ? arena_strdup(op->arena, m->address) : doc_str(reply, "host", host);
  if (config_find_member(config, former, &listed)) return 0;
  struct place place = {.host = host, .reply = reply, .id = id, .former = former};
  return check_not_copied(op, r, &place, &ignored) ? id : 0;
}

void move_find_running(struct operation *op, struct repl *r, const bson_t *config, struct members *moves) {
  struct config_walk walk = {0};
  struct config_member m;
  while (r->remotes && config_next_member(config, &walk, &m)) {
    if (members_by_host(consensus_members(r->consensus), m.host)) continue;
    uint64_t id = member_moved_to(op, r, config, m.host);
    if (id && !members_find(moves, id)) members_add(moves, id, m.host, ROLE_STANDBY);
  }
}
