#include "common/net/remote/realistic.h"

bool realistic_failures;
