#include "deploy/cli/watch/majority_reads.h"

#include "common/bson/doc_array.h"
#include "deploy/cli/watch/lost_links.h"

enum { NOTABLE_GROWTH = 5 }; // a growing age gets a line at 2, 10 and 50 seconds, and so on

static const char *cause_text(struct arena *a, const struct point_verdict *point) {
  static const char *const predicates[BACKLOG_CAUSES][2] = {
      [BACKLOG_LAG] = {"lags", "lag"},
      [BACKLOG_DELAY] = {"has a configured delay", "have a configured delay"},
      [BACKLOG_LOCK] = {"is locked by fsyncLock", "are locked by fsyncLock"},
      [BACKLOG_UNREACHED] = {"is out of the primary's reach", "are out of the primary's reach"},
  };
  struct bson_array clauses = {.bson = arena_bson(a)};
  for (enum backlog_cause cause = 0; cause < BACKLOG_CAUSES; cause++) {
    const struct daemon_list *members = &point->awaits[cause];
    if (members->n)
      bson_array_add_str(&clauses, arena_printf(a, "%s %s", names_text(a, members), predicates[cause][members->n > 1]));
  }
  return clauses.n ? arena_printf(a, ", because %s", list_text(a, clauses.bson)) : "";
}

const char *majority_reads_text(struct arena *a, const struct set_verdict *v, const char *set) {
  long long seconds = v->point.age_seconds;
  if (!seconds) return NULL;
  const char *cause = cause_text(a, &v->point);
  if (!v->point.outlasts_history) return arena_printf(a, "Majority reads on %s are %lld s old%s.", set, seconds, cause);
  return arena_printf(a,
                      "The majority commit point of %s is %lld s old%s. Majority reads return newer data, because the "
                      "primary no longer keeps versions of that age.",
                      set, seconds, cause);
}

void majority_reads_report(struct arena *a, const struct output *out, const struct set_verdict *v, const char *set,
                           struct reported_reads *reported) {
  const struct point_verdict *point = &v->point;
  // While the cause lasts, the point of an idle set is current between two writes.
  bool cause_lasts = point->is_on && (v->majority_awaits.n || !v->has_write_majority);
  bool has_ended = reported->age_seconds && !point->age_seconds && v->primary && !cause_lasts;
  bool has_grown = point->age_seconds && (point->age_seconds >= NOTABLE_GROWTH * reported->age_seconds ||
                                          (point->outlasts_history && !reported->outlasts_history));
  if (!has_ended && !has_grown) return;
  *reported = (struct reported_reads){point->age_seconds, point->outlasts_history};
  bson_t *fields = arena_bson(a);
  BSON_APPEND_UTF8(fields, "set", set);
  point_verdict_append(a, point, fields);
  if (has_ended)
    output_event(out, "reads", fields, "Majority reads on %s are current again.", set);
  else
    output_event(out, "reads", fields, "%s", majority_reads_text(a, v, set));
}
