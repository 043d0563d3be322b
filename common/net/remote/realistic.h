// The parameter realisticFailures, with which a client sees a failure as it does on MongoDB. It changes only at the start.
//
// It changes only waits and errors. The rules for commits and stored data stay the same, and the cluster still recovers
// from every fault by itself. These are all its effects:
//
// - If failoverTimeMillis is 0, a failover takes MongoDB's time: 10 s, or the set's own electionTimeoutMillis.
// - A client's request that has reached a frozen primary waits until that member resumes or the request's limit ends.
// - A router gives up on a replica set when MongoDB's router does, with the same error code and labels.
//
// - A client's majority write waits until a majority has applied it. This includes the implicit default write concern,
//   commits of transactions, and DDL commands.
// - A client's index build waits for all voting members that store data, unless it has a commitQuorum.
// - If maxTimeMS ends the wait for a proposed write, the reply has the write's result and a writeConcernError. The same
//   holds for a step-down, unless the write is retryable.
// - If a step-down ends the wait for a write concern, the code is InterruptedDueToReplStateChange.
#ifndef SHARDLET_NET_REMOTE_REALISTIC_H
#define SHARDLET_NET_REMOTE_REALISTIC_H

#include <stdbool.h>

extern bool realistic_failures;

#endif
