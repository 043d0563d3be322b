// Commands that change the catalog run in an operation of their own, to their end, whatever becomes of their client:
// its maxTimeMS, killOp and its disconnecting end its waiting, nothing else. Only when this member ceases to be primary
// the operation ends; what it has recorded is then the next primary's.
//
// Who sends the same command again joins the one that runs, or gets its answer (common/node/catalog/ddl_retries.h).
#ifndef SHARDLET_SHARDD_DDL_RUN_H
#define SHARDLET_SHARDD_DDL_RUN_H

#include "shardd/shard.h"

struct ddl_jobs;
struct ddl_jobs *ddl_jobs_new(void);
void ddl_jobs_free(struct ddl_jobs *j); // none runs any more; NULL is allowed

// fn gets a request of its own, after this member has taken over what an earlier primary left.
bool ddl_run(struct request *r, bool (*fn)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
             struct error *err);

// What is done to ns (or its database) is about to be seen: an equal command that another client sends from now on is
// about what comes after it, and runs on its own.
void ddl_joined_no_more(struct shard *sh, const char *ns);

#endif
