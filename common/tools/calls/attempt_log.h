// Logs every command of the applications while someone watches, so that `shardlet watch` can count calls.
//
// The log has an entry for each command instead of counters, because a driver often retries on another daemon. That daemon
// sees only a quick success, and it cannot know that the command continues a call. An entry has hashes, but no values.
//
// The first fetch starts the log, and it ends when nobody has fetched it for some seconds. It is a ring of 8 MB, and it
// tells 255 applications apart.
//
// Most commands take less time than passes between two fetches, so a crash would hide them. An announced kill
// (closing_notice.h) therefore waits for the next fetch. The daemon then withholds its replies to applications, and the fetch
// lists their requests as running. It first waits up to 250 ms for a request and for the next statement of each open
// transaction, and then 10 ms for the requests that are on their way. A closing cut does the same.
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
//   missed        true if the log is new to the reader, and applications have had replies before it
//   next          the number of the following attempt
//   overwritten   the number of requested attempts that the ring has lost, if any
//   more          true if further attempts have ended. `running` is then missing.
//   running       the attempts that are running, like `ended`
//   applications  the names from position `names` on
//   cut           true if an injected cut keeps one of these applications from the daemon
//
// Yields only before a kill.
void attempt_log_reply(struct request *r, bson_t *reply);

#endif
