// Cleans up after shard key changes. It ends the participants whose coordinator has disappeared, and it drops the
// copies of failed attempts. It also drops each replaced collection after its last reader has finished.
#ifndef SHARDLET_SHARDD_RESHARD_JANITOR_H
#define SHARDLET_SHARDD_RESHARD_JANITOR_H

#include "shardd/shard.h"

// Runs while this member is primary, and sleeps if it has no work. Ends all participants when it is killed.
void janitor_run(struct operation *op, void *shard);

#endif
