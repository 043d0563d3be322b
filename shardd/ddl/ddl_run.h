// Runs each DDL command to completion in its own operation. maxTimeMS, killOp and a disconnect end only the client's
// wait. The operation stops early only if this member steps down, and the next primary then continues from its record.
//
// A client that sends the same command again joins the running operation or receives its stored reply
// (common/node/catalog/ddl_retries.h).
#ifndef SHARDLET_SHARDD_DDL_RUN_H
#define SHARDLET_SHARDD_DDL_RUN_H

#include "shardd/shard.h"

struct ddl_jobs;
struct ddl_jobs *ddl_jobs_new(void);
void ddl_jobs_free(struct ddl_jobs *j); // No job may still be running. Accepts NULL.

// Runs fn with its own request, after this member has recovered the work of earlier primaries. Waits for the result.
bool ddl_run(struct request *r, bool (*fn)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
             struct error *err);

// Prevents new commands from joining the running operations on `ns` or its database. Call it just before their effect
// becomes visible, because an identical command that arrives afterwards refers to the new state. Does not yield.
void ddl_joined_no_more(struct shard *sh, const char *ns);

#endif
