// The changes that copy every document: one attempt at reshardCollection, or at unshardCollection (lead_run()).
#ifndef SHARDLET_SHARDD_RESHARD_REDISTRIBUTE_H
#define SHARDLET_SHARDD_RESHARD_REDISTRIBUTE_H

#include "shardd/reshard/coordinator.h"

bool reshard_attempt(struct operation *op, struct lead *l, struct error *err);
bool unshard_attempt(struct operation *op, struct lead *l, struct error *err);

#endif
