// The last check before documents are deleted.
#ifndef SHARDLET_SHARDD_RANGE_OWNERSHIP_H
#define SHARDLET_SHARDD_RANGE_OWNERSHIP_H

#include "shardd/migration/migration_documents.h"
#include "shardd/shard.h"

// Whether a part of the task's range is this shard's, by the config server. It never is as long as the rules of
// range_deleter.h hold; documents are worth the question. err: the config server did not answer.
bool range_is_owned(struct operation *op, struct shard *sh, const struct range_deletion_doc *t, bool *owned,
                    struct error *err);

#endif
