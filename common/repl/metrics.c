// See metrics.h.
#include "common/repl/metrics.h"

#include "common/repl/repl_internal.h"

void elections_follow(struct repl *r) {
  struct elections *e = &r->election.metrics;
  uint64_t term = consensus_term(r->consensus);
  enum consensus_role role = consensus_role(r->consensus);
  bool leads = role == CONSENSUS_LEADER;
  typeof(e->timed_out) *counts = term == e->asked_for ? &e->handed_over : &e->timed_out;
  // A candidate within the old term only asks whether it could win.
  if (e->stood_in != term && (leads || (role == CONSENSUS_CANDIDATE && term > e->term))) {
    e->stood_in = term;
    counts->called++;
  }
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
