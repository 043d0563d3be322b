// Waits for write concerns that require more than a Raft commit.
//
// Every applied entry is committed, so w: 1 and j are already satisfied. Larger numbers and tags wait for the reports
// that members send after applying. A named mode in settings.getLastErrorModes is a document {tag: n}, which requires
// that the members with the write have at least n distinct values of that tag.
//
// majority_write_waits() decides whether "majority" must wait in the same way. The commit quorum of an index build is a
// wait of the same kind.
#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "common/repl/distance.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/overlay/hooks.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/writes/limited.h"
#include "common/repl/writes/majority_point.h"

struct wanted {
  bool majority;      // a majority of the voters that are not arbiters
  bool all_voters;    // except arbiters
  int64_t members;    // the required number of members; 0 = `tags` decides
  const bson_t *tags; // {tag: n}
  const char *name;   // for messages
};

#define IF_HEALTHY UINT64_MAX

// Returns true if the member has applied the entry at `index`, or if it is about to and that `suffices`. Every member counts
// if `index` is 0, and every healthy member counts if it is IF_HEALTHY.
static bool member_has(const struct repl *r, const char *host, uint64_t index, bool suffices) {
  if (!index) return true;
  if (!strcmp(host, r->self)) return index == IF_HEALTHY || r->apply.index >= index;
  const struct members *m = consensus_members(r->consensus);
  for (size_t i = 0; i < m->n; i++) {
    if (strcmp(m->list[i].address, host) != 0) continue;
    if (index == IF_HEALTHY) return status_is_healthy(r, m->list[i].id);
    const struct report *told = transport_report(r->transport, m->list[i].id);
    return (told && told->applied >= index) || (suffices && distance_will_apply(r, m->list[i].id, index));
  }
  return false;
}

static size_t count_members(const struct repl *r, uint64_t index) {
  struct config_walk walk = {0};
  struct config_member m;
  size_t n = 0;
  while (config_next_member(r->config, &walk, &m)) n += !m.arbiter && member_has(r, m.host, index, false);
  return n;
}

// Counts the distinct values of a tag among the members that have the write.
static int64_t count_values(const struct repl *r, const char *tag, uint64_t index) {
  enum { MOST = 50 };
  const char *values[MOST];
  int64_t n = 0;
  struct config_walk walk = {0};
  struct config_member m;
  while (n < MOST && config_next_member(r->config, &walk, &m)) {
    bson_t tags;
    const bson_t *doc = ITER_DOC(&walk.it);
    const char *value = doc_doc(doc, "tags", &tags) ? doc_str(&tags, tag, NULL) : NULL;
    if (!value || !member_has(r, m.host, index, false)) continue;
    bool known = false;
    for (int64_t i = 0; i < n; i++) known = known || !strcmp(values[i], value);
    if (!known) values[n++] = value;
  }
  return n;
}

// The required number is computed each time, so that a reconfiguration can release the waiting writes.
static bool voters_have(const struct repl *r, uint64_t index, bool all) {
  struct config_walk walk = {0};
  struct config_member m;
  int32_t n = 0;
  while (config_next_member(r->config, &walk, &m)) n += m.votes && !m.arbiter && member_has(r, m.host, index, true);
  struct vote_counts votes = arbiter_count_votes(r);
  return n >= (all ? votes.writable : votes.write_majority);
}

static bool reached(const struct repl *r, const struct wanted *w, uint64_t index) {
  if (w->majority && index != IF_HEALTHY && majority_point(r).index < index) return false;
  if (w->majority || w->all_voters) return !index || voters_have(r, index, w->all_voters);
  if (w->members) return (int64_t)count_members(r, index) >= w->members;
  for (bson_iter_t it = doc_iter(w->tags); bson_iter_next(&it);) {
    if (count_values(r, bson_iter_key(&it), index) < iter_i64(&it)) return false;
  }
  return true;
}

// Returns the tags of a named mode, or NULL if there is no such mode. The result is a copy, because the configuration
// may be replaced during the wait.
[[nodiscard]] static const bson_t *find_mode(struct arena *a, const struct repl *r, const char *name,
                                             struct error *err) {
  bson_t settings, modes, tags;
  if (doc_doc(r->config, "settings", &settings) && doc_doc(&settings, "getLastErrorModes", &modes) &&
      doc_doc(&modes, name, &tags))
    return arena_bson_copy(a, bson_get_data(&tags), tags.len);
  return error_null(err, ERR_UnknownReplWriteConcern,
                    "No write concern mode named '%s' found in replica set configuration", name);
}

// Parses a write concern. Sets *done if every applied write already satisfies it.
[[nodiscard]] static bool parse(struct arena *a, const struct repl *r, const bson_t *concern, struct wanted *out,
                                bool *done, struct error *err) {
  bson_iter_t w;
  bson_t tags;
  *out = (struct wanted){.name = "write concern"};
  *done = !doc_get(concern, "w", &w);
  if (*done) return true;
  if (BSON_ITER_HOLDS_UTF8(&w)) {
    out->majority = !strcmp(bson_iter_utf8(&w, NULL), "majority");
    *done = out->majority && !majority_write_waits(r, doc_str(concern, "provenance", ""));
    return out->majority || (out->tags = find_mode(a, r, bson_iter_utf8(&w, NULL), err)) != NULL;
  }
  if (BSON_ITER_HOLDS_DOCUMENT(&w)) {
    iter_doc(&tags, &w);
    out->tags = arena_bson_copy(a, bson_get_data(&tags), tags.len);
    return true;
  }
  out->members = iter_i64(&w);
  *done = out->members <= 1;
  return true;
}

[[nodiscard]] static bool wait_for(struct operation *op, struct repl *r, uint64_t index, const struct wanted *w,
                                   int64_t timeout_ms, struct error *err) {
  int64_t begun = loop_now_ms(op->loop), end = timeout_ms > 0 ? begun + timeout_ms : OPERATION_NO_DEADLINE;
  bool announced = false;
  WAITING(op, replication, "the {detail} to be satisfied", .detail = w->name,
          .distance_ms = w->majority ? distance_to_majority_ms(r) : 0);
  while (!reached(r, w, index)) {
    if (index > r->apply.index) {
      // If the healthy members cannot satisfy the write concern, the entries stay at risk, as they do in MongoDB.
      if (reached(r, w, IF_HEALTHY)) overlay_release(r);
    } else if (!announced) { // The secondaries would otherwise apply the entry only after the next heartbeat.
      majority_point_announce(r);
      announced = true;
    }
    bool timed_out = false;
    int64_t now = loop_now_ms(op->loop), wait = HEARTBEAT_MS;
    if (end != OPERATION_NO_DEADLINE && now >= end)
      return error_set(err, ERR_WriteConcernFailed, "waiting for replication timed out");
    if (end != OPERATION_NO_DEADLINE && end - now < wait) wait = end - now;
    if (!event_wait_for(op, &r->progressed, wait, &timed_out, err) && !timed_out) return false;
    if (r->shutdown.stopping) return error_set(err, ERR_ShutdownInProgress, "this member is shutting down");
    if (!r->role.leading)
      return error_set(err, ERR_InterruptedDueToReplStateChange, "Primary stepped down while waiting for replication");
  }
  return true;
}

bool repl_wait_write_concern(struct operation *op, struct repl *r, uint64_t index, const bson_t *concern,
                             struct error *err) {
  struct wanted w;
  bool done;
  if (!r->consensus || !r->config) return true;
  if (!parse(op->arena, r, concern, &w, &done, err)) return false;
  if (done) return true;
  if (!reached(r, &w, 0)) return error_set(err, ERR_UnsatisfiableWriteConcern, "Not enough data-bearing nodes");
  return wait_for(op, r, index, &w, doc_i64(concern, "wtimeout", 0), err);
}

uint64_t repl_first_uncommitted(const struct repl *r) {
  if (!r->consensus || !r->role.leading || consensus_alone(r->consensus)) return 0;
  uint64_t commit = consensus_commit(r->consensus);
  return consensus_last(r->consensus) > commit ? commit + 1 : 0;
}

void commit_stall_advance(struct commit_stall *stall, const struct repl *r, int64_t period_ms) {
  uint64_t index = repl_first_uncommitted(r);
  stall->ms = index && index == stall->index ? stall->ms + period_ms : 0;
  stall->index = index;
}

// --- commit quorums ---

[[nodiscard]] static bool parse_quorum(struct arena *a, const struct repl *r, const bson_t *quorum, struct wanted *out,
                                       struct error *err) {
  const char *name = doc_str(quorum, "w", NULL);
  *out = (struct wanted){.name = "commit quorum"};
  if (!name)
    out->members = BSON_MAX(doc_i64(quorum, "w", 1), 1);
  else if (!strcmp(name, "majority"))
    out->majority = true;
  else if (!strcmp(name, "votingMembers"))
    out->all_voters = true;
  else if (!(out->tags = find_mode(a, r, name, err)))
    return false;
  return reached(r, out, 0) ||
         error_set(err, ERR_UnsatisfiableCommitQuorum, "Not enough data-bearing nodes to satisfy commit quorum");
}

bool repl_check_quorum(struct arena *a, const struct repl *r, const bson_t *quorum, struct error *err) {
  struct wanted w;
  return !r->consensus || !r->config || parse_quorum(a, r, quorum, &w, err);
}

bool repl_wait_quorum(struct operation *op, struct repl *r, uint64_t index, const bson_t *quorum, struct error *err) {
  struct wanted w;
  struct error ignored;
  if (!r->consensus || !r->config || !parse_quorum(op->arena, r, quorum, &w, &ignored)) return true;
  return wait_for(op, r, index, &w, 0, err);
}
