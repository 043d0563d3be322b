#include "common/tools/tracker/missed_faults.h"

#include <string.h>

// If daemons have different reasons, the later one in this list applies to the run.
enum reason { NO_TARGET, ALL_SPARED, SURVEY, UNRECORDED, TOO_SHORT, TOO_FEW, FAILED, NO_ELECTION, REASONS };

static const char *const clauses[REASONS] = {[ALL_SPARED] = "chaos spared all eligible operations",
                                             [SURVEY] = "the run was a survey for a baseline",
                                             [UNRECORDED] = "recording was off",
                                             [TOO_SHORT] = "the run was too short",
                                             [TOO_FEW] = "too few operations were eligible",
                                             [FAILED] = "the last attempt failed: ", // followed by the error
                                             [NO_ELECTION] = "the replica sets had fewer than three members"};

static bool has_chance(const struct fault_chances *c, enum fault_kind kind, enum fault_chance chance) {
  return c->kinds[chance] & 1U << kind;
}

static enum reason reason_of(const struct fault_chances *c, enum fault_kind kind, bool is_survey) {
  bool is_spared = has_chance(c, kind, CHANCE_SPARED);
  if (is_survey && !(fault_kinds[kind].properties & ABORTS_TRANSACTION)) return SURVEY;
  if (has_chance(c, kind, CHANCE_NO_ELECTION)) return NO_ELECTION;
  if (*c->failures[kind]) return FAILED;
  if (has_chance(c, kind, CHANCE_UNRECORDED)) return UNRECORDED;
  if (!has_chance(c, kind, CHANCE_ELIGIBLE)) return is_spared ? ALL_SPARED : NO_TARGET;
  return is_spared || has_chance(c, kind, CHANCE_POSTPONED) ? TOO_FEW : TOO_SHORT;
}

void fault_chances_export(const struct fault_chances *c, unsigned kinds, bool is_survey, bson_t *out) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct missed_faults own = {0};
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
    if (!(kinds & 1U << kind)) continue;
    enum reason reason = reason_of(c, kind, is_survey);
    const char *clause = reason == NO_TARGET ? fault_kinds[kind].no_target : clauses[reason];
    own.reasons[kind] = reason == FAILED ? arena_printf(a, "%s%s", clause, c->failures[kind]) : clause;
  }
  missed_faults_append(&own, out);
}

static enum reason parse_reason(const char *clause) {
  for (enum reason reason = NO_TARGET + 1; reason < REASONS; reason++)
    if (!strncmp(clause, clauses[reason], strlen(clauses[reason]))) return reason;
  return NO_TARGET;
}

void missed_faults_merge(struct arena *a, struct missed_faults *m, const bson_t *doc) {
  bson_t missed;
  if (!doc_doc(doc, "missed", &missed)) return;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
    const char *clause = doc_str(&missed, fault_kinds[kind].setting, NULL);
    if (clause && (!m->reasons[kind] || parse_reason(clause) > parse_reason(m->reasons[kind])))
      m->reasons[kind] = arena_strdup(a, clause);
  }
}

void missed_faults_append(const struct missed_faults *m, bson_t *chaos) {
  bson_t missed = BSON_INITIALIZER;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (m->reasons[kind]) BSON_APPEND_UTF8(&missed, fault_kinds[kind].setting, m->reasons[kind]);
  if (!bson_empty(&missed)) BSON_APPEND_DOCUMENT(chaos, "missed", &missed);
  bson_destroy(&missed);
}

void missed_faults_add_notes(struct arena *a, const struct missed_faults *m, struct bson_array *notes) {
  const char *too_short = "";
  for (enum fault_kind kind = 0; kind < FAULT_RETRY; kind++) {
    const char *name = fault_kinds[kind].setting, *clause = m->reasons[kind];
    if (clause && parse_reason(clause) == TOO_SHORT)
      too_short = arena_printf(a, "%s%s%s", too_short, *too_short ? ", " : "", name);
    else if (clause)
      bson_array_add_str(notes, arena_printf(a, "No fault of the kind '%s' was injected, because %s.", name, clause));
  }
  if (*too_short)
    bson_array_add_str(notes, arena_printf(a, "The run was too short for these kinds of fault: %s.", too_short));
}
