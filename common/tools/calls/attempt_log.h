// Logs every command of the applications while someone watches, so that `shardlet watch` can count calls.
//
// The log has an entry for each command instead of counters, because a driver often retries on another daemon. That daemon
// sees only a quick success, and it cannot know that the command continues a call. An entry has hashes, but no values.
//
// The first fetch starts the log, and it ends when nobody has fetched it for some seconds. It is a ring of 8 MB, and it
// tells 255 applications apart. No function yields.
#ifndef SHARDLET_TOOLS_CALLS_ATTEMPT_LOG_H
#define SHARDLET_TOOLS_CALLS_ATTEMPT_LOG_H

#include "common/service/requests/command.h"

// Answers the request {log, next, names}, whose fields come from the preceding reply and are missing at first.
//
//   format        ATTEMPT_FORMAT
//   log           identifies the log. If it differs from the request's, the reply begins at the present.
//   nowUs         the time of clock_mono_us()
//   uptimeMs      the age of the process
//   ended         the attempts from number `next` on, as an array of struct call_attempt in binary data
//   next          the number of the following attempt
//   overwritten   the number of requested attempts that the ring has lost, if any
//   more          true if further attempts have ended. `running` is then missing.
//   running       the attempts that are running, like `ended`
//   applications  the names from position `names` on
//   cut           true if an injected cut keeps one of these applications from the daemon
void attempt_log_reply(struct loop *l, const bson_t *request, bson_t *reply);

#endif
