// Derives typed claims from the evidence, and puts them into words. `status`, `watch`, the fault commands and the pages
// say nothing else about a failure. README.md has the rules.
//
// The functions read no clock, do no I/O and do not yield. Their results are in the given arena.
#ifndef SHARDLET_OBSERVER_CLAIMS_H
#define SHARDLET_OBSERVER_CLAIMS_H

#include "common/bson/doc_array.h"
#include "common/tools/observer/evidence.h"

enum claim_kind {
#define CLAIM(kind, ...) CLAIM_##kind,
#include "common/tools/observer/claims.def"
  CLAIM_KINDS
};

enum claim_state { CLAIM_HOLDS, CLAIM_ENDED, CLAIM_UNKNOWN };

// The evidence that ends a claim which is no longer derived. Without it, the claim is unknown.
enum claim_ending {
  ENDS_NEVER,              // it describes an event
  ENDS_AT_ONCE,            // its absence from the evidence
  ENDS_WITH_SIGHT,         // the same, while the witness still observes
  ENDS_WITH_STATE,         // another state of the witness
  ENDS_WITH_ANSWER,        // the witness observes again
  ENDS_WITH_PROBE,         // the same observer reaches the witness
  ENDS_WITH_REPLY,         // a reply of the witness, whose next process does not have the fault either
  ENDS_WITH_SAME_RUN,      // a reply of the same process
  ENDS_WITH_REPORT,        // a reply of the same process in the same role, because a successor can take over a wait
  ENDS_WITH_ROLE,          // a reply of the same process in a known role
  ENDS_WITH_DEMOTION,      // a reply of the same process as a secondary
  ENDS_WITH_CATCH_UP,      // a reply without a lag
  ENDS_WITH_REPAIR,        // the launcher or either end no longer lists the cut
  ENDS_WITH_ROUTE,         // both ends reply, and neither misses the other
  ENDS_WITH_LINK,          // the same, and both report their links
  ENDS_WITH_HEALTH,        // the set is settled
  ENDS_WITH_RECOVERY,      // the same, and no silence of a member puts its primary in doubt
  ENDS_WITH_WRITES,        // the set is settled and writable, and its primary replies
  ENDS_WITH_CURRENT_POINT, // the same, and no member holds the majority commit point back
};

// A claim gets a line in `watch` or a step of the replay if it has a sentence, unless it is the summary. From IN_ROW on, the
// pages also list it as trouble while it holds, and `status` shows it in that place.
enum claim_place { IN_LINES, IN_SUMMARY, IN_ROW, IN_PROBLEMS, IN_NOTES, IN_SET_TEXT };

// What happens to the values of a claim that is derived again.
enum claim_keeping {
  TAKES_NEW_VALUES,
  KEEPS_VALUES,
  KEEPS_ANNOUNCED, // once it has had its line, it keeps its values and its witness
};

// A row of claims.def. A missing sentence, or one that turns out empty, means that there is nothing to say.
struct claim_rules {
  const char *name;
  const char *event; // of `watch --json`; "member" becomes "router" for a router
  enum claim_ending ending;
  enum claim_place place;
  const char *holds, *detail, *remedy, *ended, *unknown;
  const char *end_values; // JSON that replaces values of the event when the claim no longer holds; null removes one
  const char *merges;     // claims that differ only in this array share a sentence
  const char *step;       // of the replay
  int64_t patience_ms;    // a shorter condition is not worth a line
  const char *past;       // the sentence with which a replay names this fault among the circumstances of its story
  bool in_terminal;       // a terminal adds its `remainingMs`, which would soon be outdated on a page
  // The remaining columns are for the claim log.
  enum claim_keeping keeping;
  const char *end_record;          // the kind of the witness's record that dates the end
  bool end_has_state, end_has_lag; // the end has the witness's present `state` or `lagSeconds`
  bool stays_unknown;              // no later evidence ends it once it is unknown
  bool outlasts_blindness;         // it still holds while the observer reaches nobody
  bool is_provisional;             // it gets no line if another claim replaces it before that line is due
  bool is_of_observer; // it gets no line if it ends before that line is due, and another router observes by then
  bool is_only_news;   // it gets no line if it held when the log began
  bool awaits_cause;   // its line waits until its set is settled, and no later line overtakes it
};
extern const struct claim_rules claim_rules[CLAIM_KINDS];

struct claim {
  enum claim_kind kind;
  enum claim_state state;
  const char *key;     // identifies the subject, of which at most one claim holds
  const char *variant; // a claim with the same key and another variant or kind replaces this one
  const char *id;      // set by a claim_log; an end has the id of its beginning
  struct span when;    // of its beginning, or of its end
  double record_ms;    // the exact time of the record that it restates, or 0
  bson_t *values;
  const struct daemon_state *witness, *peer; // each may be NULL
  const char *run;                           // of the witness
  enum daemon_status role;                   // of the witness
  int64_t patience_ms;
  bool continues; // the evidence suffices to keep an earlier claim, but not to begin one
  bool is_update; // a claim_log has returned this id before, with other values
  bool is_old;    // it held when the claim_log began
};

struct claims {
  struct claim **items;
  size_t n, capacity;
};

// Returns the claims that hold, in the order of claims.def. Incomplete evidence yields only the launcher's claims.
struct claims claims_derive(struct arena *a, const struct evidence *e);
// Returns the claim that the observer knows no member of a set. `reason` may be NULL if none has responded.
struct claim *claims_derive_no_member(struct arena *a, const char *set, const char *reason, int64_t now_ms);
// Returns the claims about the past elections of a set, and about their steps.
struct claims claims_derive_history(struct arena *a, const struct evidence *e, const char *set);
// Returns the claim about a set's outage even if the set is not settled, or NULL if it is writable.
struct claim *claims_derive_outage(struct arena *a, const struct evidence *e, const char *set);

// --- claim_text.c ---

static inline const char *claim_kind_name(enum claim_kind kind) {
  return claim_rules[kind].name;
}
// Each returns NULL if there is nothing to say. The text contains names that clients have chosen.
const char *claim_text(struct arena *a, const struct claim *c);
const char *claim_full_text(struct arena *a, const struct claim *c); // with the detail and the remedy
// Returns the command line of the claim's `repair`, or NULL if it has none or if a timer ends it.
const char *claim_repair_command(struct arena *a, const struct claim *c);
// Returns the phrase `key` of a table in claims.def, filled with the values.
const char *claim_phrase(struct arena *a, const char *table, const char *key, const bson_t *values);
// Returns the fields of the claim's event in `watch --json`.
bson_t *claim_fields(struct arena *a, const struct claim *c);
// Returns an element of the event `claims` (README.md).
const bson_t *claim_json(struct arena *a, const struct claim *c);
// Returns the claims that are at least in that place, and joins those that can share a sentence.
struct claims claims_merge(struct arena *a, const struct claims *all, enum claim_place least);
// Returns the name of a shard, or "the config servers".
const char *set_text(const char *set);

// Appends a claim that holds. The key is made from the format, and it need not include the kind.
struct claim *claims_add(struct arena *a, struct claims *to, enum claim_kind kind, const struct daemon_state *witness,
                         const char *key, ...) __attribute__((format(printf, 5, 6)));
void claims_append(struct arena *a, struct claims *to, struct claim *c);
struct claim *claim_copy(struct arena *a, const struct claim *c);

void claim_put_text(struct claim *c, const char *field, const char *text); // ignores NULL
void claim_put_number(struct claim *c, const char *field, int64_t number);
void claim_put_flag(struct claim *c, const char *field, bool flag);
void claim_put_array(struct claim *c, const char *field, const bson_t *array);
void claim_put_names(struct claim *c, const char *field, const struct daemon_list *daemons);
// Appends a value. A comparison has the type int, so it needs a cast to bool.
#define CLAIM_PUT(c, field, value)                                                                                     \
  _Generic((value),                                                                                                    \
      char *: claim_put_text,                                                                                          \
      const char *: claim_put_text,                                                                                    \
      int64_t: claim_put_number,                                                                                       \
      bool: claim_put_flag,                                                                                            \
      bson_t *: claim_put_array,                                                                                       \
      const bson_t *: claim_put_array,                                                                                 \
      const struct daemon_list *: claim_put_names)(c, field, value)

#endif
