// Strict mode. If it is on, the process rejects the requests that shardlet otherwise accepts although MongoDB rejects
// them, so that a test that passes on shardlet also passes on MongoDB. It is off by default.
#ifndef SHARDLET_BASE_STRICT_H
#define SHARDLET_BASE_STRICT_H

#include <stdbool.h>

bool strict_mode(void);
// Must be called on the event loop's thread.
void strict_mode_set(bool on);

#endif
