#include "deploy/cli/cluster/growth.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/service/regions.h"
#include "deploy/cli/cluster/checks.h"
#include "deploy/cli/cluster/leaders.h"
#include "deploy/cli/cluster/membership.h"
#include "deploy/cli/cluster/member_region.h"

enum { CALL_MS = 60000, PATIENCE_MS = 60000, POLL_MS = 50, MAX_VOTERS = 7 };

struct addition {
  struct member *member;
  int64_t until_ms; // when a set that makes no progress counts as failed
};

static bool has_id(const bson_t *config, int64_t id) {
  bson_t row;
  for (struct array_reader rows = array_at(config, "members"); array_next_doc(&rows, &row);)
    if (doc_i64(&row, "_id", -1) == id) return true;
  return false;
}

[[nodiscard]] static bool add_to_config(struct operation *op, const struct member *primary, const bson_t *config,
                                        const struct member *m, struct error *err) {
  bson_t *command = arena_bson(op->arena), next, old;
  int32_t id = (int32_t)(m - fleet_next(m->set->fleet, NULL, m->set)); // as --initiate numbers the members
  while (has_id(config, id)) id += MAX_MEMBERS;
  if (!doc_doc(config, "members", &old)) return error_set(err, ERR_OperationFailed, "the set has no members");
  BSON_APPEND_DOCUMENT_BEGIN(command, "replSetReconfig", &next);
  bson_copy_to_excluding_noinit(config, &next, "members", "version", "term", NULL);
  BSON_APPEND_INT32(&next, "version", (int32_t)doc_i64(config, "version", 0) + 1);
  struct bson_array list = BSON_ARRAY_BEGIN(&next, "members");
  (void)bson_concat(list.bson, &old);
  list.n = bson_count_keys(&old);
  bson_t *added = ARENA_BCON(op->arena, "_id", BCON_INT32(id), "host", BCON_UTF8(m->host));
  const char *region = member_dealt_region(op->arena, m);
  if (region) BCON_APPEND(added, "tags", "{", REGION_FIELD, BCON_UTF8(region), "}");
  bson_array_add(&list, added);
  bson_array_end(&next, &list);
  bson_append_document_end(command, &next);
  return member_call(op, primary, "admin", command, CALL_MS, NULL, err);
}

// Takes the next step towards making `m` a voting member, and sets *done if it is one.
[[nodiscard]] static bool advance(struct operation *op, struct member *m, bool *done, struct error *err) {
  const struct member *primary = set_leader(op, m->set->fleet, m->set);
  const bson_t *reply, *status;
  bson_t config, row;
  if (!primary) return error_set(err, ERR_OperationFailed, "%s has no primary", m->set->name);
  if (!member_ask(op, primary, "replSetGetConfig", CALL_MS, &reply, err) || !doc_doc(reply, "config", &config))
    return false;
  if (!array_find_doc(&config, "members", "host", m->host, &row)) return add_to_config(op, primary, &config, m, err);
  if (!member_ask(op, primary, "replSetGetStatus", CALL_MS, &status, err)) return false;
  int64_t voters = 0;
  for (struct array_reader rows = array_at(&config, "members"); array_next_doc(&rows, &row);)
    voters += doc_i64(&row, "votes", 1);
  // An external member that was lost before it caught up never gets its vote.
  for (size_t i = 0; i < m->set->n_external; i++)
    voters -= m->set->external[i].silent && !m->set->external[i].facts.nonvoting;
  *done =
      doc_i64(status, "votingMembersCount", 0) >= voters && (m == primary || member_state(op, m) == DAEMON_SECONDARY);
  return true;
}

// The copy has no time limit, because its length depends on the data.
[[nodiscard]] static bool add_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct addition *x = ctx;
  struct fleet *f = x->member->set->fleet;
  bool done = false;
  for (struct member *m = NULL; (m = fleet_next(f, m, x->member->set));)
    if (!m->pid || f->stopping) return error_set(err, ERR_OperationFailed, "%s has exited", m->name);
  if (!check_set_now(op, x->member->set, err)) return false;
  if (advance(op, x->member, &done, err))
    x->until_ms = loop_now_ms(op->loop) + PATIENCE_MS;
  else if (loop_now_ms(op->loop) > x->until_ms + membership_failover_ms(x->member->set))
    return false;
  *more = !done;
  return done || op_sleep(op, POLL_MS, err);
}

bool growth_check_voters(const struct set *set, struct error *err) {
  const struct growth *g = &set->fleet->settings.growth;
  const struct member *first = fleet_next(set->fleet, NULL, set);
  int voters = membership_voters(set);
  for (const struct member *m = first + g->from; m < first + g->to; m++) voters += m->removed;
  return voters <= MAX_VOTERS ||
         error_set(err, ERR_InvalidReplicaSetConfig,
                   "%s would have %d voting members, including those that you added, but the limit is %d.", set->name,
                   voters, MAX_VOTERS);
}

bool growth_add_members(struct operation *op, struct set *set, struct error *err) {
  struct fleet *f = set->fleet;
  struct settings *s = &f->settings;
  struct member *first = fleet_next(f, NULL, set);
  if (!growth_check_voters(set, err)) return false;
  if (!s->growth.adding) {
    struct growth next = s->growth;
    next.adding = true;
    if (!growth_write(op->arena, s->data, &next, err)) return false;
    s->growth = next;
  }
  for (struct member *m = first + s->growth.from; m < first + s->members; m++) {
    struct addition x = {m, loop_now_ms(op->loop) + PATIENCE_MS};
    if (!op_in_batches(op, add_step, &x, err)) return error_prefix(err, "Cannot add %s", m->name);
    if (!f->settings.json) (void)printf("  %s has copied the data of %s.\n", m->name, set->name);
    (void)fflush(stdout);
  }
  return true;
}
