#include "common/base/tunables.h"

struct tunables tunables = {
#define TUNABLE(field, name, initial, min, max) .field = (initial),
#define PARAMETER(constant, name, initial, min, max)
#include "common/base/tunables.def"
#undef TUNABLE
#undef PARAMETER
};

const struct tunable tunable_table[] = {
#define TUNABLE(field, name, initial, min, max) {name, initial, min, max, &tunables.field},
#define PARAMETER(constant, name, initial, min, max) {name, initial, min, max, NULL},
#include "common/base/tunables.def"
    {0}};
