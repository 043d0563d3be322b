// Validates the configuration that a user has given, and builds the complete document from it.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/config.h"
#include "common/repl/members/delay.h"
#include "common/repl/repl_internal.h"

enum { MAX_MEMBERS = 50, MAX_VOTERS = 7, DEFAULT_PORT = 27017, MAX_DELAY_S = 366 * 24 * 3600 };

[[nodiscard]] static bool invalid(struct error *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static bool invalid(struct error *err, const char *fmt, ...) {
  char text[512];
  va_list ap;
  va_start(ap, fmt);
  (void)vsnprintf(text, sizeof text, fmt, ap);
  va_end(ap);
  return error_set(err, ERR_InvalidReplicaSetConfig, "%s", text);
}

[[nodiscard]] static bool known_fields(const bson_t *doc, const char *const *names, const char *where,
                                       struct error *err) {
  bson_iter_t it;
  if (!bson_iter_init(&it, doc)) return invalid(err, "%s is not a document", where);
  while (bson_iter_next(&it)) {
    const char *const *n = names;
    while (*n && strcmp(*n, bson_iter_key(&it)) != 0) n++;
    if (!*n)
      return error_set(err, ERR_IDLUnknownField, "BSON field '%s.%s' is an unknown field.", where, bson_iter_key(&it));
  }
  return true;
}

// Returns "host:port", with the default port if none is given. Returns NULL if the host is invalid.
static const char *normal_host(struct arena *a, const char *host) {
  if (!*host) return NULL;
  const char *colon = strrchr(host, ':'), *bracket = strrchr(host, ']');
  if (!colon || (bracket && colon < bracket)) return arena_printf(a, "%s:%d", host, DEFAULT_PORT);
  char *end;
  long port = strtol(colon + 1, &end, 10);
  return colon == host || *end || port < 1 || port > 65535 ? NULL : host;
}

[[nodiscard]] static bool check_number(const bson_t *doc, const char *name, double least, double most, const char *host,
                                       struct error *err) {
  bson_value_t v;
  if (!doc_value(doc, name, &v)) return true;
  if (!value_is_number(&v)) return error_set(err, ERR_TypeMismatch, "%s of %s has to be a number", name, host);
  double n = value_double(&v);
  if (n >= least && n <= most) return true;
  return invalid(err, "%s field value of %s is out of range: it has to be between %.10g and %.10g", name, host, least,
                 most);
}

[[nodiscard]] static bool check_bool(const bson_t *doc, const char *name, const char *where, struct error *err) {
  bson_iter_t it;
  if (!doc_get(doc, name, &it) || BSON_ITER_HOLDS_BOOL(&it) || iter_is_number(&it)) return true;
  return error_set(err, ERR_TypeMismatch, "%s of %s has to be a boolean", name, where);
}

[[nodiscard]] static bool check_tags(const bson_t *m, const char *host, struct error *err) {
  bson_iter_t it, tag;
  if (!doc_get(m, "tags", &it)) return true;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it) || !bson_iter_recurse(&it, &tag))
    return error_set(err, ERR_TypeMismatch, "the tags of %s have to be a document", host);
  while (bson_iter_next(&tag))
    if (!BSON_ITER_HOLDS_UTF8(&tag))
      return error_set(err, ERR_TypeMismatch, "the tag \"%s\" of %s has to be a string", bson_iter_key(&tag), host);
  return true;
}

static double priority_of(const bson_t *m) {
  return doc_bool(m, "arbiterOnly", false) ? 0 : doc_double(m, "priority", 1);
}

[[nodiscard]] static bool check_member(const bson_t *m, const char *host, struct error *err) {
  static const char *const names[] = {"_id",        "host",     "arbiterOnly", "buildIndexes",
                                      "hidden",     "priority", "tags",        "secondaryDelaySecs",
                                      "slaveDelay", "votes",    NULL};
  if (!known_fields(m, names, "ReplSetConfig.members", err)) return false;
  if (!doc_has(m, "_id"))
    return error_set(err, ERR_IDLFailedToParse,
                     "BSON field 'ReplSetConfig.members._id' is missing but a required field");
  if (!host) return invalid(err, "the host of a member has to be \"host:port\", not \"%s\"", doc_str(m, "host", ""));
  if (!check_number(m, "_id", 0, 255, host, err) || !check_number(m, "priority", 0, 1000, host, err) ||
      !check_number(m, "votes", 0, 1, host, err) || !check_bool(m, "hidden", host, err) ||
      !check_bool(m, "arbiterOnly", host, err) || !check_bool(m, "buildIndexes", host, err) ||
      !check_tags(m, host, err))
    return false;
  if (!doc_bool(m, "buildIndexes", true)) return invalid(err, "%s: buildIndexes false is not supported", host);
  if (doc_i64(m, "slaveDelay", 0)) return invalid(err, "%s: slaveDelay has been renamed to secondaryDelaySecs", host);
  if (!check_number(m, "secondaryDelaySecs", 0, MAX_DELAY_S, host, err)) return false;
  double priority = priority_of(m);
  if (priority > 0 && doc_i64(m, "secondaryDelaySecs", 0))
    return invalid(err, "priority must be 0 when secondaryDelaySecs is used");
  if (priority > 0 && doc_bool(m, "hidden", false)) return invalid(err, "priority must be 0 when hidden=true");
  if (priority > 0 && doc_i64(m, "votes", 1) == 0) return invalid(err, "priority must be 0 when non-voting (votes:0)");
  return true;
}

static void append_member(bson_t *out, const char *key, const bson_t *m, int64_t id, const char *host) {
  bson_t given;
  bson_t *doc = DOC_BEGIN(out, key);
  BSON_APPEND_INT32(doc, "_id", (int32_t)id);
  BSON_APPEND_UTF8(doc, "host", host);
  BSON_APPEND_BOOL(doc, "arbiterOnly", doc_bool(m, "arbiterOnly", false));
  BSON_APPEND_BOOL(doc, "buildIndexes", true);
  BSON_APPEND_BOOL(doc, "hidden", doc_bool(m, "hidden", false));
  BSON_APPEND_DOUBLE(doc, "priority", priority_of(m));
  if (doc_doc(m, "tags", &given)) {
    BSON_APPEND_DOCUMENT(doc, "tags", &given);
  } else {
    bson_t *tags = DOC_BEGIN(doc, "tags");
    bson_append_document_end(doc, tags);
  }
  BSON_APPEND_INT64(doc, "secondaryDelaySecs", doc_i64(m, "secondaryDelaySecs", 0));
  BSON_APPEND_INT32(doc, "votes", (int32_t)doc_i64(m, "votes", 1));
  bson_append_document_end(out, doc);
}

struct seen_members {
  const char *hosts[MAX_MEMBERS];
  int64_t ids[MAX_MEMBERS];
  size_t n, voters, electable, local;
  int32_t conflict_code;
};

// Returns true for a loopback address, which would name a different member on each machine.
static bool is_local(const char *host) {
  return !strncmp(host, "localhost:", 10) || !strncmp(host, "127.", 4) || !strncmp(host, "[::1]", 5);
}

[[nodiscard]] static bool note_member(struct seen_members *seen, const bson_t *m, int64_t id, const char *host,
                                      struct error *err) {
  if (seen->n == MAX_MEMBERS)
    return invalid(err, "Replica set configuration contains more than %d members", MAX_MEMBERS);
  for (size_t i = 0; i < seen->n; i++) {
    if (seen->ids[i] == id)
      return error_set(err, seen->conflict_code, "two members have the same _id %lld", (long long)id);
    if (!strcmp(seen->hosts[i], host))
      return error_set(err, seen->conflict_code, "two members have the same host %s", host);
  }
  seen->ids[seen->n] = id;
  seen->hosts[seen->n++] = host;
  seen->local += is_local(host);
  seen->voters += doc_i64(m, "votes", 1) != 0;
  seen->electable += priority_of(m) > 0;
  return true;
}

// Returns MongoDB's code for a configuration that is well-formed but inconsistent.
static int32_t conflict_code(const struct repl *r) {
  return r->config ? ERR_NewReplicaSetConfigurationIncompatible : ERR_InvalidReplicaSetConfig;
}

[[nodiscard]] static bool append_members(const struct repl *r, struct arena *a, const bson_t *given, bson_t *out,
                                         struct error *err) {
  struct seen_members *seen = arena_zalloc(a, sizeof *seen);
  seen->conflict_code = conflict_code(r);
  bson_iter_t field, it;
  bson_t array;
  if (!bson_iter_init_find(&field, given, "members") || !BSON_ITER_HOLDS_ARRAY(&field) ||
      !bson_iter_recurse(&field, &it))
    return invalid(err, "Missing required field: \"members\", an array of {_id, host}");
  BSON_APPEND_ARRAY_BEGIN(out, "members", &array);
  bool ok = true;
  while (ok && bson_iter_next(&it)) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) {
      ok = invalid(err, "a member has to be a document");
      break;
    }
    const bson_t *m = ITER_DOC(&it);
    const char *host = normal_host(a, doc_str(m, "host", ""));
    int64_t id = doc_i64(m, "_id", -1);
    ok = check_member(m, host, err);
    if (!ok) err->code = ERR_InvalidReplicaSetConfig;
    ok = ok && note_member(seen, m, id, host, err);
    if (ok) append_member(&array, bson_iter_key(&it), m, id, host);
  }
  bson_append_array_end(out, &array);
  if (!ok) return false;
  if (!seen->n) return invalid(err, "Replica set configuration must contain at least one member");
  if (seen->local && seen->local != seen->n)
    return invalid(err,
                   "Either all host names in a replica set configuration must be localhost references, or none must "
                   "be; found %zu out of %zu",
                   seen->local, seen->n);
  if (seen->voters > MAX_VOTERS)
    return invalid(err, "Replica set configuration contains more than %d voting members", MAX_VOTERS);
  if (!seen->voters || !seen->electable)
    return invalid(err,
                   "Replica set configuration must contain at least one voting member with priority greater than zero");
  return true;
}

[[nodiscard]] static bool check_arbiters(const struct repl *r, const bson_t *given, struct error *err) {
  int32_t code = conflict_code(r);
  struct config_walk walk = {0};
  struct config_member m;
  size_t n = 0;
  while (config_next_member(given, &walk, &m)) {
    if (!m.arbiter) continue;
    bson_t tags;
    const bson_t *doc = ITER_DOC(&walk.it);
    if (!m.votes) return invalid(err, "%s: Arbiter must vote (cannot have 0 votes)", m.host);
    if (doc_doc(doc, "tags", &tags) && !bson_empty(&tags)) return invalid(err, "Cannot set tags on arbiters.");
    if (m.priority != 0 && m.priority != 1)
      return error_set(err, code, "Member %s is an arbiter but has priority %g. Arbiter priority must be 0.", m.host,
                       m.priority);
    if (!strcmp(r->program, "configsvr")) return error_set(err, code, "Config servers cannot have an arbiter");
    if (++n > 1)
      return error_set(err, code, "Multiple arbiters are not supported. Use members with priority 0 instead");
  }
  return true;
}

static void append_default(bson_t *out, const bson_t *given, const char *name, int64_t otherwise) {
  BSON_APPEND_INT32(out, name, (int32_t)doc_i64(given, name, otherwise));
}

static bool has_tag(const bson_t *config, const char *name) {
  struct config_walk walk = {0};
  struct config_member m;
  while (config_next_member(config, &walk, &m)) {
    bson_t tags;
    const bson_t *doc = ITER_DOC(&walk.it);
    if (doc_doc(doc, "tags", &tags) && doc_has(&tags, name)) return true;
  }
  return false;
}

// Checks one mode of getLastErrorModes, which has the form {tag: number of distinct values}.
[[nodiscard]] static bool check_mode(const bson_t *config, const bson_iter_t *mode, struct error *err) {
  const char *name = bson_iter_key(mode);
  bson_iter_t tag;
  if (!BSON_ITER_HOLDS_DOCUMENT(mode) || !bson_iter_recurse(mode, &tag))
    return error_set(err, ERR_TypeMismatch, "getLastErrorModes.%s has to be a document {tag: number}", name);
  while (bson_iter_next(&tag)) {
    const char *key = bson_iter_key(&tag);
    if (!iter_is_number(&tag))
      return error_set(err, ERR_TypeMismatch, "getLastErrorModes.%s.%s has to be a number", name, key);
    if (iter_i64(&tag) <= 0)
      return error_set(err, ERR_BadValue, "getLastErrorModes.%s.%s has to be positive, found %lld", name, key,
                       (long long)iter_i64(&tag));
    if (!has_tag(config, key))
      return error_set(err, ERR_NoSuchKey, "getLastErrorModes.%s: no member has a tag named \"%s\"", name, key);
  }
  return true;
}

// `config` is the new configuration, and it already has its members.
[[nodiscard]] static bool check_modes(const bson_t *settings, const bson_t *config, struct error *err) {
  bson_iter_t it, mode;
  if (!doc_get(settings, "getLastErrorModes", &it)) return true;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it) || !bson_iter_recurse(&it, &mode))
    return error_set(err, ERR_TypeMismatch, "settings.getLastErrorModes has to be a document");
  while (bson_iter_next(&mode))
    if (!check_mode(config, &mode, err)) return false;
  return true;
}

// Accepts getLastErrorDefaults only with the values that rs.conf() shows, so that a user can pass that document back.
[[nodiscard]] static bool check_defaults(const bson_t *settings, struct error *err) {
  bson_iter_t it, field;
  if (!doc_get(settings, "getLastErrorDefaults", &it)) return true;
  bool ok = BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &field);
  while (ok && bson_iter_next(&field))
    ok = iter_is_number(&field) && iter_i64(&field) == (strcmp(bson_iter_key(&field), "w") != 0 ? 0 : 1);
  return ok || invalid(err, "settings.getLastErrorDefaults cannot be other than {w: 1, wtimeout: 0}: use "
                            "setDefaultRWConcern");
}

[[nodiscard]] static bool check_settings(const bson_t *settings, const bson_t *config, struct error *err) {
  static const char *const names[] = {"chainingAllowed",      "heartbeatIntervalMillis",
                                      "heartbeatTimeoutSecs", "electionTimeoutMillis",
                                      "catchUpTimeoutMillis", "catchUpTakeoverDelayMillis",
                                      "getLastErrorModes",    "getLastErrorDefaults",
                                      "replicaSetId",         NULL};
  return known_fields(settings, names, "ReplSetConfig.settings", err) &&
         check_bool(settings, "chainingAllowed", "settings", err) &&
         check_number(settings, "electionTimeoutMillis", MIN_ELECTION_MS, 600000, "settings", err) &&
         check_number(settings, "heartbeatIntervalMillis", 1, INT32_MAX, "settings", err) &&
         check_number(settings, "heartbeatTimeoutSecs", 1, INT32_MAX, "settings", err) &&
         check_number(settings, "catchUpTimeoutMillis", -1, INT32_MAX, "settings", err) &&
         check_number(settings, "catchUpTakeoverDelayMillis", -1, INT32_MAX, "settings", err) &&
         check_modes(settings, config, err) && check_defaults(settings, err);
}

[[nodiscard]] static bool append_settings(const struct repl *r, const bson_t *given, bson_t *out, struct error *err) {
  bson_t empty = BSON_INITIALIZER, from, settings, modes;
  if (doc_has(given, "settings") && !doc_doc(given, "settings", &from))
    return error_set(err, ERR_TypeMismatch, "settings of a replica set configuration have to be a document");
  if (!doc_doc(given, "settings", &from)) doc_view(&from, bson_get_data(&empty), empty.len);
  if (!check_settings(&from, out, err)) return false;
  BSON_APPEND_DOCUMENT_BEGIN(out, "settings", &settings);
  BSON_APPEND_BOOL(&settings, "chainingAllowed", doc_bool(&from, "chainingAllowed", true));
  append_default(&settings, &from, "heartbeatIntervalMillis", 2000);
  append_default(&settings, &from, "heartbeatTimeoutSecs", 10);
  config_append_election_timeout(r->config, &from, &settings);
  append_default(&settings, &from, "catchUpTimeoutMillis", -1);
  append_default(&settings, &from, "catchUpTakeoverDelayMillis", 30000);
  if (doc_doc(&from, "getLastErrorModes", &modes))
    BSON_APPEND_DOCUMENT(&settings, "getLastErrorModes", &modes);
  else
    BSON_APPEND_DOCUMENT(&settings, "getLastErrorModes", &empty);
  BCON_APPEND(&settings, "getLastErrorDefaults", "{", "w", BCON_INT32(1), "wtimeout", BCON_INT32(0), "}");
  bson_oid_t id;
  if (!config_set_id(given, &id) && !config_set_id(r->config, &id)) bson_oid_init(&id, NULL);
  BSON_APPEND_OID(&settings, "replicaSetId", &id);
  bson_append_document_end(out, &settings);
  return true;
}

// Checks the top-level fields other than `members` and `settings`.
[[nodiscard]] static bool check_top(const struct repl *r, const bson_t *given, struct error *err) {
  static const char *const names[] = {
      "_id",      "version",   "term", "configsvr", "members", "protocolVersion", "writeConcernMajorityJournalDefault",
      "settings", MOVED_FIELD, NULL};
  if (!known_fields(given, names, "ReplSetConfig", err)) return false;
  const char *name = doc_str(given, "_id", "");
  if (!*name) return invalid(err, "Replica set configuration must have a non-empty _id, the name of the set");
  if (strcmp(name, r->set_name) != 0)
    return invalid(err, "Attempting to initiate a replica set with name %s, but command line reports %s; rejecting",
                   name, r->set_name);
  bool is_config = !strcmp(r->program, "configsvr");
  // The first configuration of a config server may omit the field.
  bool wants_config = doc_bool(given, "configsvr", is_config && !r->config);
  if (wants_config && !is_config)
    return invalid(err, "Nodes being used for config servers must be started with the --configsvr flag");
  if (!wants_config && is_config)
    return invalid(err, "Nodes started with the --configsvr flag must have configsvr:true in their config");
  if (doc_i64(given, "protocolVersion", 1) != 1)
    return invalid(err, "Support for replication protocol version %lld was removed",
                   (long long)doc_i64(given, "protocolVersion", 1));
  if (!doc_bool(given, "writeConcernMajorityJournalDefault", true))
    return invalid(
        err,
        "writeConcernMajorityJournalDefault false is not supported: every write is durable before it is acknowledged");
  bson_value_t v;
  if (doc_value(given, "version", &v) && !value_is_number(&v))
    return error_set(err, ERR_TypeMismatch, "version of a replica set configuration has to be a number");
  int64_t version = doc_i64(given, "version", 1);
  return version >= 1 && version <= INT32_MAX
             ? true
             : invalid(err, "version field value of %lld is out of range", (long long)version);
}

bool config_normalize(const struct repl *r, struct arena *a, const bson_t *given, int64_t term, bson_t *out,
                      struct error *err) {
  if (!check_top(r, given, err)) return false;
  BSON_APPEND_UTF8(out, "_id", r->set_name);
  BSON_APPEND_INT32(out, "version", (int32_t)doc_i64(given, "version", 1));
  BSON_APPEND_INT32(out, "term", (int32_t)term);
  if (!strcmp(r->program, "configsvr")) BSON_APPEND_BOOL(out, "configsvr", true);
  if (!append_members(r, a, given, out, err) || !check_arbiters(r, given, err)) return false;
  if (!strcmp(r->program, "configsvr") && delay_is_configured(out))
    return invalid(err, "Members in replica set configurations being used for config servers cannot have a non-zero "
                        "secondaryDelaySecs");
  BSON_APPEND_INT64(out, "protocolVersion", 1);
  BSON_APPEND_BOOL(out, "writeConcernMajorityJournalDefault", true);
  return append_settings(r, given, out, err);
}
