#include "deploy/cli/cluster/survey.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/cluster/membership.h"

enum { OWN_CALL_MS = 60000, OTHER_CALL_MS = 2000 };

struct replies {
  const struct member *member;
  const bson_t *identity; // the reply to _isSelf; NULL if the member is not running
  const bson_t *config;   // NULL if the member has no data
};

[[nodiscard]] static bool ask(struct operation *op, const struct member *m, struct replies *out, struct error *err) {
  int64_t timeout_ms = m->external ? OTHER_CALL_MS : OWN_CALL_MS;
  const bson_t *reply;
  bson_t config;
  *out = (struct replies){.member = m};
  if (!member_ask(op, m, "_isSelf", timeout_ms, &out->identity, err)) return false;
  if (!doc_has(out->identity, "host")) return true;
  if (!member_ask(op, m, "replSetGetConfig", timeout_ms, &reply, err)) return false;
  if (doc_doc(reply, "config", &config)) out->config = doc_copy(op->arena, &config);
  return true;
}

static bool is_newer(const struct replies *a, const struct replies *b) {
  return a->config && (!b->config || doc_i64(a->config, "version", 0) > doc_i64(b->config, "version", 0));
}

static bool has_set_id(const bson_t *identity, const char *field, const struct replies *of) {
  bson_oid_t a, b;
  return doc_oid(identity, field, &a) && doc_oid(of->identity, "replicaSetId", &b) && bson_oid_equal(&a, &b);
}

// Returns the host under which the newest configuration would list a member with data. The member's own configuration
// can predate an interrupted move. Its _id proves nothing, because rs.add() reuses the _id of a removed member.
static const char *listed_host(const struct replies *own, const struct replies *newest) {
  const char *host = doc_str(own->identity, "host", ""), *listed = host;
  bson_t move;
  for (struct array_reader moves = array_at(newest->identity, "config.movedMembers"); array_next_doc(&moves, &move);) {
    if (doc_i64(&move, "id", 0) == doc_i64(own->identity, "id", 0)) return doc_str(&move, "host", "");
    if (!strcmp(doc_str(&move, "host", ""), host)) listed = ""; // another member has taken over the address
  }
  return listed;
}

// Returns the host under which the configuration would list a member without data. The members of a set have
// consecutive ports, so the host follows from that of a listed member with data.
static const char *host_of_empty(struct member *m, const struct replies *newest) {
  struct fleet *f = m->set->fleet;
  const struct growth *growth = &f->settings.growth;
  bson_t row;
  if (growth->to && !growth->adding && m - fleet_next(f, NULL, m->set) >= growth->from) return "";
  for (struct member *other = NULL; (other = fleet_next(f, other, m->set));) {
    if (other->empty || !array_find_doc(newest->config, "members", "host", other->listed_as, &row)) continue;
    return arena_printf(f->arena, "127.0.0.1:%d", port_of_host(other->listed_as) + m->port - other->port);
  }
  return "";
}

static void adopt(struct operation *op, struct set *set, const struct replies *own, const struct replies *newest) {
  struct fleet *f = set->fleet;
  for (struct member *m = NULL; (m = fleet_next(f, m, set)); own++) {
    m->empty = !own->config;
    if (!m->empty) m->listed_as = arena_strdup(f->arena, listed_host(own, newest));
  }
  for (struct member *m = NULL; (m = fleet_next(f, m, set));)
    if (m->empty) m->listed_as = host_of_empty(m, newest);
  membership_adopt(set, newest->config);
  const bson_t *status;
  struct error ignored;
  if (member_ask(op, newest->member, "replSetGetStatus", OTHER_CALL_MS, &status, &ignored))
    membership_read_votes(set, status);
}

// Returns true if an external member has a newer configuration, and stores its replies in *newest.
static bool ask_external(struct operation *op, struct set *set, struct replies *newest) {
  for (size_t i = 0; i < set->n_external; i++) {
    struct member *m = &set->external[i];
    struct replies r;
    struct error ignored;
    // The port of a lost member can belong to another cluster by now. A forced configuration has a new id.
    m->silent = fleet_daemon_at(set->fleet, m->host) || !ask(op, m, &r, &ignored) ||
                !(has_set_id(r.identity, "replicaSetId", newest) || has_set_id(r.identity, "formerId", newest));
    if (m->silent || !is_newer(&r, newest)) continue;
    *newest = r;
    return true;
  }
  return false;
}

// Returns the member's former address if a process with the same data runs there, and NULL otherwise.
static const char *find_original(struct operation *op, const struct replies *own) {
  const struct member former = {.host = doc_str(own->identity, "host", ""), .set = own->member->set};
  const bson_t *reply;
  struct error ignored;
  bool runs = member_ask(op, &former, "_isSelf", OTHER_CALL_MS, &reply, &ignored) &&
              doc_i64(reply, "id", 0) == doc_i64(own->identity, "id", 0) &&
              doc_i64(reply, "process", 0) != doc_i64(own->identity, "process", 0);
  return runs ? former.host : NULL;
}

// A removed member has the configuration that removed it, but only a listed member accepts a reconfiguration.
static const struct member *prefer_listed(const struct replies *own, size_t n, const struct replies *newest) {
  struct replies listed = {0};
  if (!newest->member->removed) return newest->member;
  for (size_t i = 0; i < n; i++)
    if (is_newer(&own[i], &listed) && !own[i].member->removed) listed = own[i];
  return listed.config ? listed.member : newest->member;
}

bool survey_set(struct operation *op, struct set *set, struct survey_result *out, struct error *err) {
  struct replies own[MAX_MEMBERS] = {0}, newest = {0};
  size_t n = 0;
  *out = (struct survey_result){0};
  for (struct member *m = NULL; (m = fleet_next(set->fleet, m, set)); n++) {
    if (m->pid && !ask(op, m, &own[n], err)) return error_prefix(err, "Cannot read the configuration of %s", m->name);
    if (is_newer(&own[n], &newest)) newest = own[n];
  }
  if (!newest.config) return true;
  do adopt(op, set, own, &newest);
  while (ask_external(op, set, &newest));
  out->newest = prefer_listed(own, n, &newest);
  for (size_t i = 0; set->n_external && !out->original && i < n; i++)
    if (own[i].config) out->original = find_original(op, &own[i]);
  return true;
}
