// Explains a request in sentences: why it waited, which calls failed, what the client got, and what the command
// wrote. The terminal and the page show the same text. No function yields.
#ifndef SHARDLET_OBSERVER_REQUEST_TEXT_H
#define SHARDLET_OBSERVER_REQUEST_TEXT_H

#include "common/base/arena.h"

// Returns the sentences about an element of `requests` (request_list.h). They contain "may have been" exactly if `applied`
// is "unknown". `later` is the driver's last retry of the request or the commit of its transaction, and may be NULL.
const char *request_sentences(struct arena *a, const bson_t *request, const bson_t *later, bool on_router);
// Returns the main trouble of such a request without its times, so that similar requests share it.
const char *request_heading(struct arena *a, const bson_t *request);
// Returns true if a failure or a delay in the cluster causes this error, and false if the request itself is wrong.
bool error_is_of_cluster(int32_t code);

#endif
