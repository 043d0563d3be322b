// Performs one range deletion, either in slices of documents or by unlinking a whole file.
#ifndef SHARDLET_SHARDD_RANGE_DELETION_WORK_H
#define SHARDLET_SHARDD_RANGE_DELETION_WORK_H

#include "shardd/migration/migration_documents.h"
#include "shardd/shard.h"

// Deletes all documents in the task's range, and then the task's own document. After a crash or step-down, the next
// primary continues with the remaining documents. Fails if the member steps down or the operation is killed.
[[nodiscard]] bool range_deletion_work(struct operation *op, struct shard *sh, struct range_deletion_doc *t,
                                       struct error *err);

#endif
