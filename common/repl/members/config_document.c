// Reads a set's configuration document, and decides which configurations may follow it.
#include <string.h>

#include "common/net/loop/period.h"
#include "common/net/remote/failover_time.h"
#include "common/repl/members/config.h"
#include "common/bson/doc.h"
#include "common/repl/repl_internal.h"

size_t config_members(const bson_t *config) {
  bson_t members;
  return config && doc_doc(config, "members", &members) ? bson_count_keys(&members) : 0;
}

bool config_next_member(const bson_t *config, struct config_walk *walk, struct config_member *out) {
  bson_iter_t field;
  if (!walk->begun) {
    if (!config || !bson_iter_init_find(&field, config, "members") || !bson_iter_recurse(&field, &walk->it))
      return false;
    walk->begun = true;
  }
  if (!bson_iter_next(&walk->it)) return false;
  const bson_t *doc = ITER_DOC(&walk->it);
  *out = (struct config_member){.id = (int32_t)doc_i64(doc, "_id", -1),
                                .host = doc_str(doc, "host", ""),
                                .priority = doc_double(doc, "priority", 1),
                                .votes = doc_i64(doc, "votes", 1),
                                .hidden = doc_bool(doc, "hidden", false),
                                .arbiter = doc_bool(doc, "arbiterOnly", false)};
  if (!out->arbiter) out->delay_s = doc_i64(doc, "secondaryDelaySecs", 0);
  return true;
}

// A quarter of the election timeout without an event counts as a stall, and must therefore exceed an idle heartbeat.
enum { MIN_ELECTION_PERIODS = 8 };

static const char ELECTION_TIMEOUT[] = "electionTimeoutMillis";

// Gets the stored timeout, and returns true if a user has set it. Every release stores the default as an int32. A user's
// equal value is stored as a double, because earlier releases would reject an additional field.
static bool get_election_timeout(const bson_t *config, int64_t *ms) {
  bson_t settings;
  bson_iter_t it;
  *ms = DEFAULT_ELECTION_MS;
  if (!config || !doc_doc(config, "settings", &settings) || !doc_get(&settings, ELECTION_TIMEOUT, &it)) return false;
  *ms = iter_i64(&it);
  return *ms != DEFAULT_ELECTION_MS || BSON_ITER_HOLDS_DOUBLE(&it);
}

int64_t config_election_timeout(const bson_t *config) {
  int64_t ms;
  (void)get_election_timeout(config, &ms);
  return BSON_MAX(ms, BSON_MAX(MIN_ELECTION_PERIODS * min_period_ms, MIN_ELECTION_MS));
}

int64_t config_shown_election_timeout(const bson_t *config) {
  int64_t ms;
  return get_election_timeout(config, &ms) || !failover_time_is_implied() ? ms : failover_time_ms;
}

const bson_t *config_as_shown(struct arena *a, const bson_t *config) {
  bson_t *out = arena_bson(a), stored, settings;
  bson_iter_t it;
  if (!doc_doc(config, "settings", &stored) || !bson_iter_init(&it, &stored)) return doc_copy(a, config);
  bson_copy_to_excluding_noinit(config, out, "settings", NULL);
  BSON_APPEND_DOCUMENT_BEGIN(out, "settings", &settings);
  while (bson_iter_next(&it)) {
    if (!strcmp(bson_iter_key(&it), ELECTION_TIMEOUT))
      BSON_APPEND_INT32(&settings, ELECTION_TIMEOUT, (int32_t)config_shown_election_timeout(config));
    else
      bson_append_iter(&settings, NULL, 0, &it);
  }
  bson_append_document_end(out, &settings);
  return out;
}

// A user who changes another field of rs.conf() sends the shown default back, and that does not set the timeout.
void config_append_election_timeout(const bson_t *current, const bson_t *given, bson_t *settings) {
  int64_t stored, ms = doc_i64(given, ELECTION_TIMEOUT, 0);
  if (!ms || (current && !get_election_timeout(current, &stored) && ms == config_shown_election_timeout(current)))
    BSON_APPEND_INT32(settings, ELECTION_TIMEOUT, DEFAULT_ELECTION_MS);
  else if (ms == DEFAULT_ELECTION_MS)
    BSON_APPEND_DOUBLE(settings, ELECTION_TIMEOUT, DEFAULT_ELECTION_MS);
  else
    BSON_APPEND_INT32(settings, ELECTION_TIMEOUT, (int32_t)ms);
}

int64_t config_heartbeat_interval(const bson_t *config) {
  bson_t settings;
  return config && doc_doc(config, "settings", &settings) ? doc_i64(&settings, "heartbeatIntervalMillis", 2000) : 2000;
}

bool config_set_id(const bson_t *config, bson_oid_t *out) {
  bson_t settings;
  bson_iter_t it;
  if (!config || !doc_doc(config, "settings", &settings) || !bson_iter_init_find(&it, &settings, "replicaSetId") ||
      !BSON_ITER_HOLDS_OID(&it))
    return false;
  bson_oid_copy(bson_iter_oid(&it), out);
  return true;
}

void config_put_set_id(bson_t *config, const bson_oid_t *id) {
  bson_iter_t it, found;
  if (bson_iter_init(&it, config) && bson_iter_find_descendant(&it, "settings.replicaSetId", &found))
    bson_iter_overwrite_oid(&found, id);
}

[[nodiscard]] static bool incompatible(struct error *err, const char *text) {
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible, "%s", text);
}

bool config_find_member(const bson_t *config, const char *host, struct config_member *out) {
  struct config_walk walk = {0};
  while (config_next_member(config, &walk, out))
    if (!strcmp(out->host, host)) return true;
  return false;
}

bool config_find_voter(const bson_t *config, int32_t id, struct config_member *out) {
  struct config_walk walk = {0};
  while (config_next_member(config, &walk, out))
    if (out->id == id) return out->votes > 0;
  return false;
}

// Counts the voters of `config` that `other` lacks. As in MongoDB, the _id identifies a member.
static size_t voters_missing(const bson_t *config, const bson_t *other) {
  struct config_walk walk = {0};
  struct config_member m, same;
  size_t n = 0;
  while (config_next_member(config, &walk, &m)) n += m.votes && !config_find_voter(other, m.id, &same);
  return n;
}

bool config_may_follow(const bson_t *old, const bson_t *next, bool force, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m, before;
  bson_oid_t id, old_id;
  if (config_set_id(old, &old_id) && config_set_id(next, &id) && !bson_oid_equal(&id, &old_id))
    return incompatible(err, "New and old configurations differ in replica set ID");
  while (config_next_member(next, &walk, &m)) {
    if (!config_find_member(old, m.host, &before)) continue;
    // A recovery may need the arbiter's data, so a forced configuration can make it an ordinary member.
    if (before.arbiter != m.arbiter && !(force && before.arbiter))
      return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                       "New and old configurations differ in the setting of the arbiterOnly field for member %s; to "
                       "make this change, remove then re-add the member",
                       m.host);
    if (before.id == m.id) continue;
    return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                     "New and old configurations both have members with host of %s but in the new configuration the "
                     "_id field is %d and in the old configuration it is %d for replica set %s",
                     m.host, m.id, before.id, doc_str(next, "_id", ""));
  }
  if (!force && voters_missing(old, next) + voters_missing(next, old) > 1)
    return incompatible(err, "Non force replica set reconfig can only add or remove at most 1 voting member");
  return true;
}

bool config_elects(const struct repl *r, const bson_t *config, const char *self, struct error *err) {
  long long version = doc_i64(config, "version", 1), term = doc_i64(config, "term", 0);
  struct config_member m;
  if (!self || !config_find_member(config, self, &m))
    return error_set(
        err, ERR_NodeNotFound,
        "No host described in new configuration with {version: %lld, term: %lld} for replica set %s maps to this node",
        version, term, r->set_name);
  if (m.priority > 0) return true;
  return error_set(err, ERR_NodeNotElectable,
                   "This node, %s, with _id MemberId(%d) is not electable under the new configuration with {version: "
                   "%lld, term: %lld} for replica set %s",
                   self, m.id, version, term, r->set_name);
}
