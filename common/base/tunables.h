// The table of tunables: the thresholds that select a code path (tunables.def).
//
// Any valid value gives the same results, and changes only speed and the use of resources. Tests draw small values, so
// that a few documents take the paths that otherwise need gigabytes. A tunable is set with --setParameter NAME=VALUE.
// Names that begin with "internal" are no stable interface, and `getParameter: "*"` does not list them.
#ifndef SHARDLET_BASE_TUNABLES_H
#define SHARDLET_BASE_TUNABLES_H

#include <stddef.h>
#include <stdint.h>

struct tunables {
#define TUNABLE(field, name, initial, min, max) int64_t field;
#define PARAMETER(constant, name, initial, min, max)
#include "common/base/tunables.def"
#undef TUNABLE
#undef PARAMETER
};
// The values may change only before the daemon opens its files, so any thread may read them.
extern struct tunables tunables;

// The default and the range of each PARAMETER, such as LOG_KB_DEFAULT, LOG_KB_MIN and LOG_KB_MAX.
enum {
#define TUNABLE(field, name, initial, min, max)
#define PARAMETER(constant, name, initial, min, max)                                                                   \
  constant##_DEFAULT = (initial), constant##_MIN = (min), constant##_MAX = (max),
#include "common/base/tunables.def"
#undef TUNABLE
#undef PARAMETER
};

struct tunable {
  const char *name;
  int64_t initial, min, max; // the range is inclusive
  int64_t *value;            // a field of `tunables`; NULL for a PARAMETER
};
// All rows of the table. A row without a name ends the list.
extern const struct tunable tunable_table[];

#endif
