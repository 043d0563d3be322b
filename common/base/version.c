#include "common/base/version.h"

const char shardlet_version[] = "8.0.32";
const char shardlet_own_version[] = SHARDLET_VERSION; // the Makefile reads it from deploy/package.json
#ifdef __clang__
const char shardlet_compiler[] = __VERSION__; // Clang's text includes its name
#else
const char shardlet_compiler[] = "GCC " __VERSION__;
#endif
