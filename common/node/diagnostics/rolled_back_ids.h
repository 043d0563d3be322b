// Lets `shardlet watch --write` find its missing writes in this member's rollback files.
#ifndef SHARDLET_NODE_ROLLED_BACK_IDS_H
#define SHARDLET_NODE_ROLLED_BACK_IDS_H

#include "common/service/requests/command.h"

// {_shardletRolledBack: NAMESPACE, ids: [integers]} replies with the `ids` that occur in the collection's rollback files.
// The reply also has `term`, which is the term of the last entry that the member had applied before it read the files.
// The member has then rolled back all lost writes of earlier terms.
//
// The command needs no privilege for the collection, so it accepts only the databases of `watch`.
extern const struct command node_rolled_back_commands[];

#endif
