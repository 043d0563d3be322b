// Completes a request's write concern from the default write concern, as MongoDB does. No function here yields.
#ifndef SHARDLET_SERVICE_DEFAULT_CONCERN_H
#define SHARDLET_SERVICE_DEFAULT_CONCERN_H

#include "common/service/requests/command.h"

// Returns true if the request has a write concern without `w`, such as {j: true}.
bool request_concern_is_partial(const struct request *r);
// Returns true if the request has w: 0 or w: 1.
bool request_concern_is_weak(const struct request *r);
// Gives r->write_concern the `w` and the provenance of `defaults`, and its journal option unless the request has one. The
// default's wtimeout applies only if the request specifies nothing. Does nothing if the request has `w`. The result lives in
// the operation's arena, and r->body does not change.
void request_complete_concern(struct request *r, const bson_t *defaults);

#endif
