// Interprets one entry of a source of queries: a log line, a profiler entry, a sampled query, an entry of $queryStats, or
// a report of `shardlet test`. The kind is recognized from the fields.
#ifndef SHARDLET_LAUNCHER_PLAN_ENTRIES_H
#define SHARDLET_LAUNCHER_PLAN_ENTRIES_H

#include "deploy/cli/plan/input/log_settings.h"
#include "deploy/cli/plan/input/periods.h"
#include "deploy/cli/plan/input/queries.h"

enum skip_reason {
  SKIP_NONE,
  SKIP_NO_QUERY,
  SKIP_INTERNAL,
  SKIP_REPEATED,
  SKIP_GET_MORE,
  SKIP_VIEW,
  SKIP_TRUNCATED,
  SKIP_NO_FILTERS,
  SKIP_TOO_MANY_SHAPES,
  SKIP_FOREIGN,
  SKIP_REASONS
};

// The state and the statistics of one source.
struct entries {
  struct queries *queries;
  struct arena *scratch; // is reset for each entry
  int64_t total, skipped[SKIP_REASONS];
  int64_t statements, without_values;
  int64_t slow, filtered, of_shard; // the statements that a threshold or a filter has selected, and those of a shard
  struct log_settings settings;
  struct periods periods;
  bool assumes_threshold; // lines were taken as fair before the log stated its threshold
  bool assumes_filter;    // the log has operations of a database whose filter it had not stated
  bool is_test_report;
  bool is_from_shard, is_from_router; // according to the entries so far; a file can combine the logs of both
  bool was_fair;                      // the previous operation
  bool has_statement_lines;           // the statements of writes have their own entries
};

// `e` must stay at its address until the arena of `q` is freed.
void entries_begin(struct entries *e, struct queries *q, struct arena *scratch, struct hidden_bias *hidden);
// Adds an entry. Its statements may be held back until entries_finish().
void entries_add(struct entries *e, const bson_t *entry);
void entries_skip(struct entries *e, enum skip_reason reason);
void entries_finish(struct entries *e);
// Returns false if a line with this id and with a message other than "Slow query" is irrelevant.
bool entries_reads_id(int64_t id);

#endif
