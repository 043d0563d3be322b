// Follows the lines in which a server states which operations it logs, and which role it has.
#ifndef SHARDLET_CLI_PLAN_LOG_SETTINGS_H
#define SHARDLET_CLI_PLAN_LOG_SETTINGS_H

#include "common/base/map.h"
#include "common/bson/doc.h"

enum { UNKNOWN_THRESHOLD = -1 };

// The settings of any log in the input whose bias the durations do not reveal. A rotated file does not repeat the
// settings that were changed at run time, so it is assumed to have these until it states others.
struct hidden_bias {
  int64_t threshold_ms; // the lowest slowms that is too low to be inferred, or 0
  struct map *filtered; // the databases that had a selective filter
};

enum filter_effect {
  FILTER_UNSTATED,  // the log does not say, so the threshold is assumed to apply
  FILTER_NONE,      // the threshold applies
  FILTER_NEUTRAL,   // the filter selects by namespace or by chance, and it replaces the threshold
  FILTER_SELECTIVE, // the filter depends on the operation
};

enum member_state { STATE_UNKNOWN, STATE_PRIMARY, STATE_OTHER };

struct log_settings {
  struct arena *arena;
  struct hidden_bias *hidden;        // is shared by all logs
  int64_t threshold_ms;              // slowms; 0 if the log is known to be a fair sample; or UNKNOWN_THRESHOLD
  struct map *filters;               // database -> the effect of its filter; NULL if no line has stated one
  enum filter_effect default_filter; // from the server's options
  enum member_state state;
  bool is_shard;
  bool has_start, has_change; // the log has shown the start of the server, or a change of the settings
};

// Returns whether lines with this id can contain settings.
bool log_settings_are_in(int64_t id);
// Applies a line for which log_settings_are_in() is true. Returns whether the line states a threshold.
bool log_settings_apply(struct log_settings *s, const bson_t *line);
enum filter_effect log_settings_filter(const struct log_settings *s, const char *ns);

#endif
