#include "common/tools/control/member_facts.h"

#include <string.h>

#include "common/bson/doc_array.h"

enum daemon_status member_role(int64_t state) {
  switch (state) {
  case 0:
  case 5: return DAEMON_STARTING;
  case 1: return DAEMON_PRIMARY;
  case 2: return DAEMON_SECONDARY;
  case 3: return DAEMON_RECOVERING;
  case 7: return DAEMON_ARBITER;
  default: return DAEMON_OTHER;
  }
}

void member_facts_read(struct member_facts *s, const char *host, struct member_replies replies) {
  bson_t row;
  if (replies.own) {
    s->role = member_role(doc_i64(replies.own, "myState", 0));
    s->term = s->role != DAEMON_PRIMARY ? 0 : doc_i64(replies.own, "term", 0);
    s->unconfirmed = doc_bool(replies.own, "unconfirmedPrimary", false);
  }
  if (replies.faults) {
    s->stalled = doc_bool(replies.faults, "stalled", false);
    s->locked = doc_bool(replies.faults, "fsyncLocked", false);
    s->abstains = doc_bool(replies.faults, "signaled", false);
    s->low_disk = doc_bool(replies.faults, "lowDiskSpace", false);
    s->lagging = doc_i64(replies.faults, "lagMs", 0) > 0;
    bson_strncpy(s->ineligible, doc_str(replies.faults, "ineligible", ""), sizeof s->ineligible);
  }
  if (replies.config && array_find_doc(replies.config, "members", "host", host, &row)) {
    s->nonvoting = doc_i64(&row, "votes", 1) == 0;
    s->vote_pending = false;
    s->arbiter = doc_bool(&row, "arbiterOnly", false);
    s->hidden = s->arbiter || doc_bool(&row, "hidden", false);
    s->passive = s->arbiter || doc_double(&row, "priority", 1) <= 0;
  }
  if (replies.status && array_find_doc(replies.status, "members", "name", host, &row))
    s->vote_pending = doc_bool(&row, "votePending", false);
}

bool member_has_vote(const struct member_facts *s) {
  return !s->nonvoting && !s->vote_pending;
}

int64_t reply_date(const bson_t *doc, const char *field) {
  bson_iter_t it;
  return doc_get(doc, field, &it) && BSON_ITER_HOLDS_DATE_TIME(&it) ? bson_iter_date_time(&it) : 0;
}
