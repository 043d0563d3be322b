// The two files through which `shardlet test --outage` and its daemons communicate. They are in the run's directory.
// All routers or members share them, so an outage begins everywhere at once. Times are milliseconds of clock_mono_ms(),
// which all processes of a machine share.
#ifndef SHARDLET_WORKLOAD_OUTAGE_FILES_H
#define SHARDLET_WORKLOAD_OUTAGE_FILES_H

#include <stdint.h>

// The daemons use the files only if this variable is set.
#define OUTAGE_VARIABLE "SHARDLET_OUTAGE_RUN"

// This file holds one struct outage_order, or nothing before the first order.
#define OUTAGE_ORDER_FILE "outage.order"

// `shardlet test` writes a whole order, but only after the previous one has expired or its outage has ended.
struct outage_order {
  int64_t work;        // the outage begins with the next request of this kind
  int64_t expires_ms;  // no outage begins after this time
  int64_t duration_ms; // the length of the outage
  int64_t began_ms;    // 0 until the daemon that receives the request writes this field
};

// The daemons append BSON documents to this file:
//
//   {at}                                                               an application has connected
//   {at, work, code, method, ns, fields, cursor, resumes, file, line}  a request has ended
//
// `work` identifies the kind of work. `code` is 0 for a success, and ClientDisconnect for a closed connection. `fields`
// lists the filter's fields as text. `cursor` is true for a change stream or a tailable cursor. `resumes` is true if
// the request opens a change stream at an earlier position. `file` and `line` may be absent. A daemon may omit
// a request if it has just reported the same outcome for that kind.
#define OUTAGE_EVENTS_FILE "outage.events"

enum { MAX_KINDS_OF_WORK = 1000 }; // further kinds are not reported

#endif
