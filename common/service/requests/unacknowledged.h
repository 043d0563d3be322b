// The replies to writes with the write concern {w: 0}. Most drivers request no reply for such a write. If a driver does
// wait for one, MongoDB withholds the results of the statements. No function here yields.
#ifndef SHARDLET_SERVICE_REQUESTS_UNACKNOWLEDGED_H
#define SHARDLET_SERVICE_REQUESTS_UNACKNOWLEDGED_H

#include "common/service/requests/command.h"

// Returns true if an application has sent the request with {w: 0}, and has not asked to wait for the journal.
bool request_is_unacknowledged(const struct request *r);
// Removes the counts and the write errors from the reply to an unacknowledged insert, update or delete. The command
// must have succeeded. Other replies remain unchanged.
void unacknowledged_hide_results(const struct request *r, bool on_router, bson_t *reply);

#endif
