#include "common/workload/fault_kinds.h"

#include <stddef.h>
#include <string.h>

const struct fault_description fault_kinds[FAULT_KINDS] = {
    [FAULT_MIGRATION] = {"migrations", "migration", "migrations", "migration", "migrations", "A range migrated",
                         IN_GROUP_ALL | ABORTS_BYSTANDERS, .no_target = "no operation used a sharded collection",
                         .not_plain = "has no chunks to move"},
    [FAULT_FAILOVER] = {"failovers", "failover", "failovers", "failover", "failovers", "A primary stepped down",
                        IN_GROUP_ALL | ABORTS_BYSTANDERS | NEEDS_ELECTION, .no_target = "the run had no operation",
                        .not_plain = "has no router to hide an election. Use --chaos=crashes, or 'shardlet step-down'"},
    [FAULT_LOST_REPLY] = {"lost-replies", "lost-reply", "lostReplies", "lost reply", "lost replies", "A reply was lost",
                          IN_GROUP_ALL | IN_GROUP_AIMED | FAILS_REQUEST, .no_target = "no retryable write succeeded"},
    [FAULT_STALE_ROUTER] = {"stale-routers", "stale-router", "staleRouters", "stale routing table",
                            "stale routing tables", "A router became stale", IN_GROUP_ALL | ABORTS_BYSTANDERS,
                            .no_target = "no operation used a sharded collection", .not_plain = "has no router"},
    [FAULT_PAUSE] = {"pauses", "pause", "pauses", "pause", "pauses", "A primary was paused", IN_GROUP_ALL,
                     .no_target = "the run had no operation",
                     .not_plain = "has no router to schedule them. Use 'shardlet pause'"},
    [FAULT_RETRY] = {"retries", "retry", "retries", "aborted commit", "aborted commits", "A transaction was aborted",
                     IN_GROUP_ALL | IN_GROUP_AIMED | FAILS_REQUEST | ABORTS_TRANSACTION,
                     .no_target = "no transaction committed a write"},
    [FAULT_CONFLICT] = {"conflicts", "conflict", "conflicts", "write conflict", "write conflicts",
                        "A transaction was aborted at its first write",
                        IN_GROUP_AIMED | FAILS_REQUEST | ABORTS_TRANSACTION,
                        .no_target = "no transaction sent a write"},
    [FAULT_STREAM] = {"streams", "stream", "streams", "stream interruption", "stream interruptions",
                      "A change stream was interrupted", IN_GROUP_AIMED | FAILS_REQUEST,
                      .no_target = "the run read no change stream"},
    [FAULT_CRASH] = {"crashes", "crash", "crashes", "crash", "crashes", "The primary was killed", NEEDS_ELECTION,
                     .no_target = "no eligible operation reached the primary",
                     .not_sharded = "a router would hide most crashes"},
};

unsigned fault_kinds_with(enum fault_property property) {
  unsigned kinds = 0;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (fault_kinds[kind].properties & property) kinds |= 1U << kind;
  return kinds;
}

unsigned fault_kinds_of_topology(bool plain_set) {
  unsigned kinds = 0;
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (!(plain_set ? fault_kinds[kind].not_plain : fault_kinds[kind].not_sharded)) kinds |= 1U << kind;
  return kinds;
}

const struct fault_description *fault_with_action(const char *action) {
  for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++)
    if (!strcmp(fault_kinds[kind].action, action)) return &fault_kinds[kind];
  return NULL;
}
