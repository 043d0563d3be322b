// Validates the documents of config.settings, and derives the balancer's settings from them. The functions are pure.
#ifndef SHARDLET_CONFIGSVR_SETTINGS_H
#define SHARDLET_CONFIGSVR_SETTINGS_H

#include "common/base/arena.h"
#include "common/base/error.h"

enum { DEFAULT_CHUNK_MB = 128, MAX_CHUNK_MB = 1024 };

struct balancer_settings {
  bool enabled; // the mode is "full", and the balancer is not stopped
  bool has_window;
  int start_minute, stop_minute; // minutes of the day, both inclusive; start > stop spans midnight
  bool attempt_jumbo;            // attemptToBalanceJumboChunks
  bool wait_for_delete;
  bson_value_t secondary_throttle; // points into the document; all zeros if it is not set
  bool auto_merge;                 // automerge
  int64_t chunk_bytes;
};

// Validates a document of config.settings. Fails with DocumentValidationFailure (121), which names the invalid field.
[[nodiscard]] bool settings_validate(const bson_t *doc, struct error *err);
// Reads the settings from the documents of config.settings, with defaults for the absent ones. Fails with BadValue for
// a value that the validator should have rejected, and the balancer then does not run.
[[nodiscard]] bool settings_read(const bson_t *const *docs, size_t n, struct balancer_settings *out, struct error *err);
// Returns true if balancing is allowed at this minute of the day, in local time.
bool settings_in_window(const struct balancer_settings *s, int minute);

#endif
