// The replication fields of a reply to a write. repl.h declares those of hello and replSetGetStatus.
#ifndef SHARDLET_REPL_STATUS_H
#define SHARDLET_REPL_STATUS_H

#include "common/repl/repl.h"

// Appends electionId and opTime. Both describe the last applied entry, which is never before an acknowledged write.
// Does not yield.
void repl_append_write_position(const struct repl *r, bson_t *reply);

#endif
