// Reports the members of replica sets that this process monitors and fails to reach. A monitor probes a member every ten
// seconds, and within two seconds if a request is waiting for it. No function yields.
#ifndef SHARDLET_REMOTE_UNREACHED_H
#define SHARDLET_REMOTE_UNREACHED_H

#include <bson/bson.h>

#include "common/net/loop/loop.h"

// An element of the loop's list. The monitor sets the first two fields, and it owns the element and their targets.
struct monitored_host {
  const char *host;
  const int64_t *down_since_ms; // the loop time of the first failed probe since the last reply, or 0
  struct monitored_host *next, **link;
};

void monitored_host_add(struct loop *l, struct monitored_host *m);
void monitored_host_remove(struct monitored_host *m);

// Returns true if the host's probes have been failing for a second.
bool host_is_unreached(struct loop *l, const char *host);
// Appends the array `unreached` with the hosts whose probes have been failing for a second, and the array `unreachedMs`
// with the time since the first failure of each. Appends nothing if there is no such host.
void unreached_append(struct loop *l, bson_t *reply);

#endif
