// The precompiled header of the unit and integration tests.
#include <mongoc/mongoc.h>

#include "common/base/precompiled.h"
