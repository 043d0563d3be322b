// The records of a daemon's troubled requests, which `shardlet requests` explains. No function here yields.
//
// An application's request gets a record if it failed, was slow, had a failed call or a remarkable wait (trace.h), or was
// a retry that a member had already applied. A comment that starts with "shardlet" asks for a record. For an awaiting
// cursor, neither the duration nor the closing counts. Records have shapes and codes, but no values and no error
// messages, because a message can quote a key.
//
// Requests have the same story if they have the same application, command, collection and outcome, and the same failed
// calls and long or remarkable waits. One explanation is therefore true of all of them. The ring limits each story by
// itself, so that a flood of one failure cannot evict a rare one.
#ifndef SHARDLET_SERVICE_REQUEST_LOG_H
#define SHARDLET_SERVICE_REQUEST_LOG_H

#include "common/net/loop/trace.h"
#include "common/service/requests/command.h"

// Notes the start of the process.
void request_log_start(void);
int64_t request_log_uptime_ms(void);
// Returns true if this process has finished a request of a user's application, other than a handshake.
bool request_log_has_served(void);
// Begins the trace of a request in r->trace, once its command is known. Does nothing for a handshake or a login,
// because a monitor's hello never ends.
void request_log_begin(struct request *r);
// Begins the trace of a request that has failed before its command could run. `known` is NULL if there is no such command.
void request_log_begin_rejected(struct request *r, const struct command *known);
// Ends that trace if it has begun. Sends the last notice to a daemon, or keeps the record of a troubled request.
void request_log_end(struct request *r, const bson_t *reply);

// Sets the hook through which a tool sees the end of each traced request. NULL removes it. The hook must not yield. `code` is
// the reply's reply_first_error(), and `now_us` is the time of clock_mono_us().
typedef void request_observer(const struct trace *t, const bson_t *reply, int32_t code, int64_t now_us);
void request_log_observe(request_observer *fn);

// Returns false for the commands of daemons and of the tools, apart from the tools' writers.
bool request_is_from_application(const struct request *r);
// Returns true for the writers of the live view and of `shardlet watch`, which meet faults as applications do, but are not the user's.
bool request_is_from_own_client(const struct request *r);

// Answers {run, after} as record_ring_reply() does, and appends {since, now, evicted, running, unlisted?}. `since` and `now` are wall
// times in milliseconds, and `running` lists the requests that are troubled already. TroubledRequest in
// deploy/npm/formats.d.ts describes a record's fields, but these records have addresses instead of names. A record with
// `tool` belongs to a tool's request that a shard has refused as stale, and one with `own` to one of the tools' writers.
void request_log_reply(struct loop *l, const bson_t *request, bson_t *reply);

#endif
