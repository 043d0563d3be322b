// See metrics.h.
#include "common/repl/metrics.h"

#include "common/repl/consensus/transport.h"
#include "common/repl/repl_internal.h"

static void note_leader(struct repl *r) {
  struct elections *e = &r->election.metrics;
  uint64_t leader = consensus_leader(r->consensus);
  if (!leader || leader == r->id) return;
  const struct report *told = transport_report(r->transport, leader);
  e->last_leader = leader;
  if (told && (told->electable || told->state == MEMBER_PRIMARY)) e->last_primary = leader;
}

static const char *election_reason(const struct elections *e, uint64_t term, bool outranks_primary) {
  if (e->step_up_commands) return "stepUpRequest";
  if (term != e->asked_for || e->last_leader != e->last_primary) return "electionTimeout";
  return outranks_primary ? "priorityTakeover" : "stepUpRequestSkipDryRun";
}

static void note_victory(struct repl *r, uint64_t term) {
  struct elections *e = &r->election.metrics;
  const struct members *members = consensus_members(r->consensus);
  const struct member *primary = members_find(members, e->last_primary);
  struct config_member own, prior;
  double priority = config_find_member(r->config, r->self, &own) ? own.priority : 1;
  bool has_prior = primary && config_find_member(r->config, primary->address, &prior);
  e->won = (struct won_election){.reason = election_reason(e, term, has_prior && priority > prior.priority),
                                 .applied = r->apply.last,
                                 .votes_needed = (int32_t)members_voters(members) / 2 + 1,
                                 .prior_primary = has_prior ? prior.id : -1,
                                 .priority = priority};
  e->last_leader = e->last_primary = 0;
}

void elections_follow(struct repl *r) {
  struct elections *e = &r->election.metrics;
  uint64_t term = consensus_term(r->consensus);
  enum consensus_role role = consensus_role(r->consensus);
  bool leads = role == CONSENSUS_LEADER;
  typeof(e->timed_out) *counts = term == e->asked_for ? &e->handed_over : &e->timed_out;
  // A candidate that has not raised its term is only requesting pre-votes, which does not count as an election.
  if (e->stood_in != term && (leads || (role == CONSENSUS_CANDIDATE && term > e->term))) {
    e->stood_in = term;
    counts->called++;
  }
  note_leader(r);
  if (leads && !e->leads) note_victory(r, term);
  counts->successful += leads && !e->leads;
  e->deposed += e->leads && term > e->term;
  e->leads = leads;
  e->term = term;
}

void repl_append_elections(const struct repl *r, bson_t *reply) {
  const struct elections *e = &r->election.metrics;
  bson_t doc;
  BSON_APPEND_DOCUMENT_BEGIN(reply, "electionMetrics", &doc);
  BCON_APPEND(&doc, "stepUpCmd", "{", "called", BCON_INT64(e->handed_over.called), "successful",
              BCON_INT64(e->handed_over.successful), "}");
  BCON_APPEND(&doc, "electionTimeout", "{", "called", BCON_INT64(e->timed_out.called), "successful",
              BCON_INT64(e->timed_out.successful), "}");
  BSON_APPEND_INT64(&doc, "numStepDownsCausedByHigherTerm", e->deposed);
  bson_append_document_end(reply, &doc);
}

void repl_append_locks(const struct repl *r, bson_t *reply) {
  bson_t list;
  BSON_APPEND_ARRAY_BEGIN(reply, "lockInfo", &list);
  lock_table_describe(&r->proposals.locks, &list);
  bson_append_array_end(reply, &list);
}
