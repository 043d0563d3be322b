// The reasons for which a command fails only because the cluster is sharded. The code that rejects the command notes
// the reason here if the error code is ambiguous, and the router's sharding report reads it. No function here yields.
#ifndef SHARDLET_SERVICE_REQUESTS_REJECTION_H
#define SHARDLET_SERVICE_REQUESTS_REJECTION_H

#include "common/net/loop/operation.h"

// A shard sends these bits to the router in REJECTIONS_FIELD, so their values must not change.
enum rejection {
  REJECTION_MULTI_UPDATE_OF_KEY = 1 << 0,
  REJECTION_KEY_UPDATE_WITHOUT_RETRY = 1 << 1,
  REJECTION_KEY_UPDATE_IN_BATCH = 1 << 2,
  REJECTION_KEY_UPDATE_DUPLICATE_ID = 1 << 3,
  REJECTION_UPSERT_WITHOUT_KEY = 1 << 4,
  REJECTION_ARRAY_IN_KEY = 1 << 5,
  REJECTION_DISTINCT_IN_TRANSACTION = 1 << 6,
  REJECTION_WHERE = 1 << 7,
  // Only a router notes the following reasons.
  REJECTION_LOCAL_DATABASE = 1 << 8,
  REJECTION_SYSTEM_DATABASE = 1 << 9,
  REJECTION_TRANSACTION_READ_PREFERENCE = 1 << 10,
  REJECTION_TARGET_DATABASE = 1 << 11,
  REJECTION_USER_WRITE_CONCERN = 1 << 12,
  REJECTION_RANGE_OF_OTHER_KEY = 1 << 13,
  REJECTION_MEMBER_FAIL_POINT = 1 << 14,
};

#define REJECTIONS_FIELD "$_rejections"

// Adds bits to those of the operation, or of its parent if it is a parallel branch.
void rejections_note(const struct operation *op, unsigned rejections);
// Returns the bits of the operation, and forgets them.
unsigned rejections_take(const struct operation *op);

#endif
