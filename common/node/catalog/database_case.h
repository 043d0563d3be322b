// Keeps clients from creating two databases whose names differ only in the case of ASCII letters. An application that
// uses both spellings would otherwise see only a part of its data under each.
#ifndef SHARDLET_NODE_DATABASE_CASE_H
#define SHARDLET_NODE_DATABASE_CASE_H

#include "common/node/node.h"

// Checks that the namespace `ns` may be created. Fails with DatabaseDifferCase (13297) if its database does not exist, but
// another spelling exists or is being created. Databases that already exist under both names therefore stay usable. To
// exclude concurrent creations, call it under the exclusive lock of `ns`, in the step that proposes. Does not yield.
[[nodiscard]] bool database_check_case(struct node *n, const char *ns, struct error *err);

#endif
