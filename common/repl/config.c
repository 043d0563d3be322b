// The configuration document of a set: where it lives, what it says, which may follow it. What a user may write is in
// config_given.c.
//
// It is a replicated document in local.system.replset, whose uuid is the same in every set, so that applying recognises
// a new one without looking at names.
#include "common/repl/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/repl_internal.h"
#include "common/repl/write.h"
#include "common/store/scan.h"

static const uint8_t config_uuid[16] = {0x72, 0x65, 0x70, 0x6c, 0x73, 0x65, 0x40, 0x74,
                                        0x80, 0x63, 0x6f, 0x6e, 0x66, 0x69, 0x67, 0x31};
static const char config_ns[] = "local.system.replset";

// --- where it lives ---

const bson_t *config_load(struct repl *r, struct arena *a) {
  struct collection *c = store_collection_by_uuid(r->store, config_uuid);
  bson_value_t id = value_str(r->set_name);
  uint32_t file;
  int64_t rid;
  const bson_t *doc = NULL;
  return c && store_find_id(c, a, &id, &file, &rid, &doc) ? doc : NULL;
}

static void take_over(struct repl *r, const bson_t *config) {
  bson_destroy(r->config);
  r->config = bson_copy(config);
  r->election_ms = (uint64_t)config_election_timeout(config);
  if (!r->consensus) return;
  consensus_set_election_timeout(r->consensus, (uint32_t)r->election_ms / 2);
  standing_update(r);
}

static bool is_newer(const bson_t *config, const bson_t *than) {
  int64_t term = doc_i64(config, "term", 0), old_term = doc_i64(than, "term", 0);
  return term != old_term ? term > old_term : doc_i64(config, "version", 0) > doc_i64(than, "version", 0);
}

bool config_is_unwritten(const struct repl *r, const bson_t *applied) {
  return r->config && (!applied || is_newer(r->config, applied));
}

void config_replace(struct repl *r, const bson_t *config) {
  raft_log_note(r->log, CONFIG_NOTE, config, NULL, NULL);
  take_over(r, config);
}

// One that was added knows the configuration that did it, and then applies the log, where earlier ones are without it.
static bool look_at_change(void *ctx, const struct change *c) {
  struct repl *r = ctx;
  if (memcmp(c->uuid, config_uuid, sizeof config_uuid) != 0 || strcmp(c->kind, "p") != 0) return true;
  r->config_index = r->applied + 1;
  if (!r->config || !is_newer(r->config, &c->doc)) take_over(r, &c->doc);
  return true;
}

void config_applied(struct repl *r, const bson_t *entry) {
  // Nearly every entry is about something else: its first change tells.
  bson_t changes, first;
  uint8_t uuid[16];
  if (!doc_doc(entry, "c", &changes) || !doc_doc(&changes, "0", &first) || !doc_uuid(&first, "u", uuid)) return;
  if (!memcmp(uuid, config_uuid, sizeof config_uuid)) changes_each(entry, look_at_change, r);
}

void config_reload(struct repl *r, struct arena *a) {
  const bson_t *config = config_load(r, a);
  if (config) take_over(r, config);
}

bool config_learn_removal(struct repl *r, const bson_t *told) {
  const char *set = doc_str(told, "_id", "");
  if (!r->config || strcmp(set, r->set_name) != 0 || !is_newer(told, r->config)) return false;
  struct config_walk walk = {0};
  struct config_member m;
  while (config_next_member(told, &walk, &m))
    if (!strcmp(m.host, r->self)) return false;
  take_over(r, told);
  return true;
}

static bool create_collection(struct operation *op, struct repl *r, struct error *err) {
  bson_t empty = BSON_INITIALIZER;
  struct write *w = write_begin(op, r);
  change_create(write_changes(w), config_uuid, config_ns, &empty, store_next_file_id(r->store), &empty, &empty);
  return write_commit(op, w, err);
}

bool config_write(struct operation *op, struct repl *r, const bson_t *config, struct error *err) {
  if (!store_collection_by_uuid(r->store, config_uuid) && !create_collection(op, r, err)) return false;
  struct collection *c = store_collection_by_uuid(r->store, config_uuid);
  if (!c) return error_set(err, ERR_InternalError, "%s is not there", config_ns);
  bson_value_t id;
  uint32_t file = c->files[0]->id;
  int64_t rid;
  const bson_t *old;
  if (!doc_value(config, "_id", &id) || !store_find_id(c, op->arena, &id, &file, &rid, &old))
    rid = collection_next_rid(c);
  struct write *w = write_begin(op, r);
  change_put(write_changes(w), c, file, rid, config);
  return write_commit(op, w, err);
}

// --- reading it ---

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
  bson_t doc;
  iter_doc(&doc, &walk->it);
  *out = (struct config_member){.id = (int32_t)doc_i64(&doc, "_id", -1),
                                .host = doc_str(&doc, "host", ""),
                                .priority = doc_double(&doc, "priority", 1),
                                .votes = doc_i64(&doc, "votes", 1),
                                .hidden = doc_bool(&doc, "hidden", false)};
  return true;
}

int64_t config_election_timeout(const bson_t *config) {
  bson_t settings;
  int64_t ms = config && doc_doc(config, "settings", &settings)
                   ? doc_i64(&settings, "electionTimeoutMillis", DEFAULT_ELECTION_MS)
                   : DEFAULT_ELECTION_MS;
  return ms < MIN_ELECTION_MS ? MIN_ELECTION_MS : ms;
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

// --- from one to the next ---

static bool incompatible(struct error *err, const char *text) {
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible, "%s", text);
}

static bool find_member(const bson_t *config, const char *host, struct config_member *out) {
  struct config_walk walk = {0};
  while (config_next_member(config, &walk, out))
    if (!strcmp(out->host, host)) return true;
  return false;
}

// How many voters the first has that the second has not.
static size_t voters_missing(const bson_t *config, const bson_t *other) {
  struct config_walk walk = {0};
  struct config_member m, same;
  size_t n = 0;
  while (config_next_member(config, &walk, &m)) n += m.votes && !(find_member(other, m.host, &same) && same.votes);
  return n;
}

static bool has_voter(const bson_t *config, int32_t id, struct config_member *out) {
  struct config_walk walk = {0};
  while (config_next_member(config, &walk, out))
    if (out->id == id) return out->votes > 0;
  return false;
}

bool config_may_follow(const bson_t *old, const bson_t *next, bool force, struct error *err) {
  struct config_walk walk = {0};
  struct config_member m, before, same;
  bson_oid_t id, old_id;
  if (config_set_id(old, &old_id) && config_set_id(next, &id) && !bson_oid_equal(&id, &old_id))
    return incompatible(err, "New and old configurations differ in replica set ID");
  while (config_next_member(next, &walk, &m)) {
    if (!find_member(old, m.host, &before)) {
      if (!force && m.votes && has_voter(old, m.id, &before) && !find_member(next, before.host, &same))
        return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                         "The host of the member with _id %d cannot be changed from %s to %s: remove the one, then add "
                         "the other, without data",
                         m.id, before.host, m.host);
      continue;
    }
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
  if (!self || !find_member(config, self, &m))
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
