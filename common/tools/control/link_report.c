#include "common/tools/control/link_report.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/tools/control/member_facts.h"

static uint64_t applied_ts(const bson_t *row) {
  bson_t optime;
  uint64_t ts = 0;
  return doc_doc(row, "optime", &optime) && doc_timestamp(&optime, "ts", &ts) ? ts : 0;
}

static bool find_own_row(const bson_t *status, bson_t *row) {
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, row);)
    if (doc_bool(row, "self", false)) return true;
  return false;
}

const bson_t *link_report_new(struct arena *a, const bson_t *status) {
  bson_t own, row;
  if (!status || !find_own_row(status, &own) || doc_i64(&own, "uptime", 0) < LINK_SILENT_MS / 1000) return NULL;
  // During its initial sync, a member does not know the Raft ids of its peers, so its status shows all of them as silent.
  if (!strcmp(doc_str(&own, "stateStr", ""), "STARTUP2")) return NULL;
  struct bson_array unheard = {.bson = arena_bson(a)}, ahead = {.bson = arena_bson(a)};
  bool hears_primary = array_find_doc(status, "members", "stateStr", "PRIMARY", &row);
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, &row);) {
    if (doc_bool(&row, "self", false)) continue;
    const char *host = doc_str(&row, "name", "");
    // Both dates come from the member's own clock. The second one is 0 if no message has ever arrived.
    int64_t silent_ms = reply_date(status, "date") - reply_date(&row, "lastHeartbeatRecv");
    if (silent_ms >= LINK_SILENT_MS) bson_array_add_str(&unheard, host);
    if (!hears_primary && applied_ts(&row) > applied_ts(&own)) bson_array_add_str(&ahead, host);
  }
  return ARENA_BCON(a, "unheard", BCON_ARRAY(unheard.bson), "ahead", BCON_ARRAY(ahead.bson));
}

bool link_report_lists(const bson_t *report, const char *field, const char *host) {
  const char *listed;
  if (!report) return false;
  for (struct array_reader r = array_at(report, field); array_next_str(&r, &listed);)
    if (!strcmp(listed, host)) return true;
  return false;
}
