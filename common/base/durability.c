#include "common/base/durability.h"

bool sync_files = true;
