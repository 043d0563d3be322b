// The router's report, arranged for printing. The router makes every judgement, and the launcher adds only the results
// of --failOn and --baseline. The strings here are not escaped, so each format must escape them.
#ifndef SHARDLET_LAUNCHER_REPORT_H
#define SHARDLET_LAUNCHER_REPORT_H

#include "deploy/launcher/testing/test_settings.h"

struct finding {
  const bson_t *source; // the router's document
  const char *kind, *ns, *explanation, *remedy;
  const char *operation;          // the command and its shape: "update {_id: ?}"
  const char *app_names, *labels; // separated by commas; "" if there are none
  const char *few_labels;         // the first labels, and the number of the others
  int64_t count;
  bool known; // the baseline has it
  bool fails; // --failOn names its kind, and it is not known
};

struct collection_summary {
  const char *ns;
  const char *sharding;   // "sharded by {_id: \"hashed\"}" or "not sharded"
  const char *targeting;  // "12% of 4,112 operations target one shard"
  const char **advice;    // sentences; ends with NULL
  const bson_t *best_key; // the key for --saveKeys, or NULL
  bool has_better_key;    // best_key is not the current key
  int64_t operations;     // reads, updates and deletes
};

struct report {
  struct arena *arena;
  const bson_t *source; // the router's reply
  const struct report_settings *settings;
  const char *headline;                   // "4,112 operations on 3 collections"
  struct collection_summary *collections; // those with a better key first, and then the busiest
  size_t n_collections;
  struct finding *findings; // grouped by kind. Within a kind, new findings come first, and then the most frequent.
  size_t n_findings, n_known, n_failing;
  const char **notes;  // sentences; ends with NULL
  const char *chaos;   // a summary; NULL if chaos was off
  const char **events; // one line for each injected fault; ends with NULL
  const char *verdict; // counts the findings, and states whether they fail the run
};

void report_read(struct arena *a, const bson_t *reply, const struct report_settings *settings, struct report *r);

// Returns milliseconds since 1970 as an ISO 8601 time in UTC.
const char *report_time_text(struct arena *a, int64_t ms);

#endif
