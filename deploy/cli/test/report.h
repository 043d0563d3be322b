// The router's report, arranged for printing. The router makes every judgement. The launcher groups the findings, and
// adds the results of --failOn and --baseline. The strings here are not escaped, so each format must escape them.
#ifndef SHARDLET_LAUNCHER_REPORT_H
#define SHARDLET_LAUNCHER_REPORT_H

#include "deploy/cli/test/kinds.h"
#include "deploy/cli/test/test_settings.h"

struct site {
  const char *file;
  int64_t line, count;
};

struct sites { // the most frequent first
  struct site *all;
  size_t n, cap;
};

struct finding {
  const bson_t *source; // the router's document
  const struct kind_description *kind;
  const char *ns, *explanation, *remedy;
  const char *group;              // the result of finding_group()
  const char *operation;          // the command and its shape: "update {_id: ?}"
  const char *app_names, *labels; // separated by commas; "" if there are none
  const char *few_labels;         // the first labels, and the number of the others
  const char *callers;            // the result of callers_text()
  struct sites sites;
  int64_t count;
  bool known; // the baseline has it
  bool fails; // --failOn names its check, and it is not known
};

// The findings that one change would remove: the variants of a query, and its repetitions under other names.
struct issue {
  const struct finding *first;                 // the most frequent one
  const struct collection_summary *collection; // of `first`; may be NULL
  const char *ns;                              // may be a pattern
  struct sites sites;                          // starts with the site to which first->callers belongs
  int64_t count, variants, collections;
  bool known, fails;
  bool is_clean_up; // it is a deleteMany({}) of the application, which no key can target
  bool is_cause;    // it is one of the possible causes of a failed command
};

// One collection, or the collections with the same name in all databases with generated names.
struct collection_summary {
  const char *ns;          // may be a pattern
  const char *pattern;     // for --saveKeys; NULL means `ns`
  const bson_t *key;       // the current shard key; empty if there is none
  const bson_t *best_key;  // the key for --saveKeys, or NULL
  const char *evidence;    // for a comment of --saveKeys if there is no key; may be NULL
  bool keep_unsharded;     // a rule leaves it unsharded
  bool has_better_key;     // best_key is not the current key
  bool is_probe;           // its key, if it has one, is the default key
  bool has_no_rule;        // it is unsharded because no rule matches it
  bool suffers_from_probe; // it has findings that only the default key causes; they form no issues
  bool lacks_operations;   // it has too few operations for advice
  const char *sharding;    // "sharded by {_id: \"hashed\"}" or "not sharded"
  const char *obstacle;    // why it is unsharded; NULL if it is sharded, or if the reason is unknown
  const char *advice;      // one or two sentences
  const char **details;    // further sentences; ends with NULL
  const char **remaining;  // each operation that would lack the advised key; ends with NULL
  // The application's reads, updates and deletes. The last two refer to the advised key, or else to the current one.
  int64_t operations, targeted, broadcast;
  int64_t targeted_now, broadcast_now;
  bool is_sharded;
};

// A possible cause of a failed command.
struct cause {
  const char *text;          // the problem, followed by its places unless it is an issue
  const char *advice;        // sentences; may be NULL
  const struct issue *issue; // may be NULL
};

struct report {
  struct arena *arena;
  const bson_t *source; // the router's reply
  const struct report_settings *settings;
  bool plain_set;    // the report is about a plain replica set, so it must not mention shards
  bool advises_keys; // false for a plain set, and with --errors
  const char *title;
  const char *headline;                   // "4,112 operations on 3 collections"
  struct collection_summary *collections; // the busiest first
  size_t n_collections;
  struct map *collection_of; // namespace -> an element of `collections`
  struct finding *findings;  // grouped by kind. Within a kind, new findings come first, and then the most frequent.
  size_t n_findings, n_failing;
  size_t n_unhandled, n_new_unhandled; // of the kind `unhandled-error`
  struct issue *issues; // in the same order. The findings of the default key form issues only if they fail the run.
  size_t n_issues;
  size_t n_of_default_key;    // the groups of new findings that form no issues for that reason
  const char **notes;         // sentences, the most important first; ends with NULL
  size_t n_main_notes;        // the notes after these appear only in files
  const char *delay_note;     // the note that this cluster delays change events, or NULL
  const char *untested;       // sentences about the tests that the run seems to include but does not; may be NULL
  const char *uncounted;      // a sentence about the operations of the tests, or NULL
  const char *warning;        // precedes the headline; may be NULL
  const char **gaps;          // sentences about the operations without a source line; ends with NULL
  const char *repairable_gap; // the first of them whose remedy restores the hook's lines, or NULL
  const char **of_tests;      // one line for each shape that belongs to the tests; ends with NULL
  const char **spared;        // one line for each operation that chaos has spared; ends with NULL
  const char *chaos;          // a summary; NULL if chaos was off
  const char *chaos_advice;   // explains a crash, or suggests another kind; NULL if the command has failed
  const char *errors;         // a summary of the runs; NULL without --errors
  const char *incomplete;     // states that --errors has left operations untried, and precedes `warning`; may be NULL
  const char *missing;        // states that records are missing, and precedes `incomplete`; may be NULL
  const char **events;        // one line for each injected fault; ends with NULL
  const char **faults;        // the same without times and repetitions, if the command has failed; ends with NULL
  const char *verdict;        // counts the issues, and states whether they fail the run
  const char *failure;        // states that the command has failed, and introduces the causes; NULL if it has not
  struct cause *causes;       // the likeliest first
  size_t n_causes;
  bool count_is_cause; // a cause names the counts that include orphans, so no note repeats them
};

void report_read(struct arena *a, const bson_t *reply, const struct report_settings *settings, struct report *r);

// Returns whether the daemons' reply says that it lacks records.
bool report_lacks_records(const bson_t *reply);
// Returns whether --failOn fails the run because records are missing.
bool report_fails_for_records(const struct report *r);
// Returns whether that or a finding fails the run.
bool report_fails(const struct report *r);

// Returns the lines that say how to repeat a failed run, or "".
const char *report_repetition(const struct report *r);

// Returns whether an issue belongs to the things to fix first.
bool issue_is_urgent(const struct issue *issue);
// Selects at most `limit` urgent issues that are no causes, so that each kind is represented. Returns their number, and sets *omitted to
// the number of the others. `out` has room for `limit` elements.
size_t report_most_urgent(const struct report *r, size_t limit, const struct issue **out, size_t *omitted);
const char *issue_text(struct arena *a, const struct issue *issue);        // "shop.orders find {a: ?} and 3 variants"
const char *issue_repetitions(struct arena *a, const struct issue *issue); // " and 3 variants", or ""
const char *issue_place(struct arena *a, const struct issue *issue);       // the first site and its callers
const char *issue_advice(struct arena *a, const struct issue *issue);      // the explanation and the remedy
const char *cause_text(struct arena *a, const struct cause *cause);        // the problem and its places
// Returns "a.js:1, b.js:2 and 3 more", with at most `limit` sites, or "" if there are none.
const char *sites_text(struct arena *a, const struct sites *sites, size_t limit);

// Returns milliseconds since 1970 as an ISO 8601 time in UTC.
const char *report_time_text(struct arena *a, int64_t ms);

#endif
