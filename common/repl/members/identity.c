// Reports this member's identity, and queries the identity of the process at another address.
#include <raft.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/remote/old_peers.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/standalone.h"
#include "common/repl/repl_internal.h"

enum { ASK_MS = 5000 };

void repl_identity(const struct repl *r, bson_t *reply) {
  BSON_APPEND_INT64(reply, "instance", (int64_t)r->instance);
  BSON_APPEND_UTF8(reply, "set", r->set_name);
  BSON_APPEND_UTF8(reply, "role", r->program);
  old_peers_append_release(reply);
  BSON_APPEND_BOOL(reply, "sharesPoint", true); // Release 0.12.0 refuses a member that lacks this field.
  BSON_APPEND_BOOL(reply, "initiated", r->consensus || r->members.initiating);
  if (!r->consensus) return;
  bson_oid_t set;
  BSON_APPEND_UTF8(reply, "host", r->self);
  // A former standalone server has no set id yet. It reports an id that no set has, because it has data of its own.
  if (!config_set_id(r->config, &set)) set = (bson_oid_t){0};
  BSON_APPEND_OID(reply, "replicaSetId", &set);
  if (!r->config) BSON_APPEND_BOOL(reply, "formerStandalone", true);
  survivors_describe(r, reply);
  addresses_describe(r, reply);
}

bool identity_same_set(const struct repl *r, const bson_t *told, const char *host, struct error *err) {
  bson_oid_t own, other;
  bson_iter_t it;
  if (!config_set_id(r->config, &own) || !doc_get(told, "replicaSetId", &it) || !BSON_ITER_HOLDS_OID(&it)) return true;
  bson_oid_copy(bson_iter_oid(&it), &other);
  if (bson_oid_equal(&own, &other)) return true;
  char own_text[25], other_text[25];
  bson_oid_to_string(&own, own_text);
  bson_oid_to_string(&other, other_text);
  return error_set(err, ERR_NewReplicaSetConfigurationIncompatible,
                   "Our replica set ID of %s did not match that of %s, which is %s: it is in another set, with data of "
                   "its own. Empty its data directory to add it",
                   own_text, host, other_text);
}

bool identity_ask(struct operation *op, struct repl *r, const char *host, struct identity *out, struct error *err) {
  uint64_t id;
  return identity_ask_id(op, r, host, out, &id, err);
}

bool identity_ask_id(struct operation *op, struct repl *r, const char *host, struct identity *out, uint64_t *id,
                     struct error *err) {
  *id = r->id ? r->id : raft_digest(host, r->instance);
  *out = (struct identity){.instance = r->instance, .initiated = r->consensus != NULL, .self = true};
  if (!strcmp(host, r->self)) return true;
  if (!r->remotes) return error_set(err, ERR_NodeNotFound, "%s is not %s", host, r->self);
  bson_t body = BSON_INITIALIZER;
  BSON_APPEND_INT32(&body, "_isSelf", 1);
  struct remote_command cmd = {.db = "admin", .body = &body, .timeout_ms = ASK_MS};
  const bson_t *reply;
  bool ok = remote_call(op, r->remotes, host, &cmd, &reply, err);
  bson_destroy(&body);
  if (!ok) {
    if (error_is_network(err->code)) err->code = ERR_NodeNotFound;
    return error_prefix(err, "%s", host);
  }
  out->instance = (uint64_t)doc_i64(reply, "instance", 0);
  *id = identity_raft_id(reply, host);
  out->initiated = doc_bool(reply, "initiated", false);
  out->self = out->instance == r->instance;
  const char *set = doc_str(reply, "set", "");
  if (!strcmp(set, STANDALONE_SET) && strcmp(set, r->set_name) != 0)
    return error_set(err, r->config ? ERR_InvalidReplicaSetConfig : ERR_NodeNotFound,
                     "%s is not running with --replSet", host);
  if (strcmp(set, r->set_name) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig, "%s was started for the replica set \"%s\", not \"%s\"", host,
                     set, r->set_name);
  const char *role = doc_str(reply, "role", "");
  if (strcmp(role, r->program) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig, "%s is a %s, this member a %s: a set has one kind of daemon",
                     host, role, r->program);
  if (!out->self && doc_bool(reply, "formerStandalone", false))
    return error_set(
        err, r->config ? ERR_NewReplicaSetConfigurationIncompatible : ERR_AlreadyInitialized,
        "%s has collections or users of a standalone server. Initiate the set there, or empty its data directory",
        host);
  if (!survivors_may_join(r, reply) && !identity_same_set(r, reply, host, err)) return false;
  const char *known = doc_str(reply, "host", host), *moved = addresses_find(r->config, *id);
  return !r->config || !strcmp(known, host) || (moved && !strcmp(moved, host)) ||
         error_set(err, ERR_InvalidReplicaSetConfig,
                   "%s is the member %s of this set under another name. Use that name, or empty its data "
                   "directory. To move it, remove it from the set, stop it at %s, and add it while it runs at its new "
                   "address",
                   host, known, known);
}

// One process under two names would count twice in every majority.
bool identity_is_another(const struct members *m, const char *host, uint64_t instance, struct error *err) {
  for (size_t i = 0; i < m->n; i++) {
    if (m->list[i].id != raft_digest(m->list[i].address, instance)) continue;
    return error_set(err, ERR_InvalidReplicaSetConfig, "The hosts %s and %s are the same member", m->list[i].address,
                     host);
  }
  return true;
}
