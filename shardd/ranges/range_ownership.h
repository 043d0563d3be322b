// The last safety check before a range deletion removes documents.
#ifndef SHARDLET_SHARDD_RANGE_OWNERSHIP_H
#define SHARDLET_SHARDD_RANGE_OWNERSHIP_H

#include "shardd/migration/migration_documents.h"
#include "shardd/shard.h"

// Asks the config server whether this shard owns any part of the task's range. That never happens as long as the rules
// of range_deleter.h hold, but a mistake would lose documents, so the extra query is worthwhile. Fails if the config
// server does not reply.
[[nodiscard]] bool range_is_owned(struct operation *op, struct shard *sh, const struct range_deletion_doc *t,
                                  bool *owned, struct error *err);

#endif
