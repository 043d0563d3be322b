#include "common/base/version.h"

const char shardlet_version[] = "8.0.32";
const char shardlet_own_version[] = "0.1.0";
