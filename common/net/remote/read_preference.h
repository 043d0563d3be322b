// Parses and validates the $readPreference field of a command.
#ifndef SHARDLET_NET_READ_PREFERENCE_H
#define SHARDLET_NET_READ_PREFERENCE_H

#include <bson/bson.h>

#include "common/base/error.h"

enum read_mode { READ_PRIMARY, READ_PRIMARY_PREFERRED, READ_SECONDARY, READ_SECONDARY_PREFERRED, READ_NEAREST };

// Reads the mode. Fails if the mode is missing, is not a string or is unknown.
[[nodiscard]] bool read_mode_parse(const bson_t *preference, enum read_mode *mode, struct error *err);
// Checks that the tags, maxStalenessSeconds and hedge fields are valid for the mode.
[[nodiscard]] bool read_preference_check(enum read_mode mode, const bson_t *preference, struct error *err);

#endif
