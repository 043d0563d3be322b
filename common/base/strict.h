// Strict mode. If it is on, the process rejects the requests that shardlet otherwise accepts although MongoDB rejects
// them, so that a test that passes on shardlet also passes on MongoDB. It is off by default.
#ifndef SHARDLET_BASE_STRICT_H
#define SHARDLET_BASE_STRICT_H

#include <stdbool.h>
#include <stdint.h>

bool strict_mode(void);
// Returns the variable behind the parameter strictMode, which serves members that have no router.
bool *strict_mode_variable(void);

// Routers pass the cluster's setting on to the members as a stamp in this field of a command. The stamp is twice the
// version of the settings, plus 1 if strict mode is on.
#define STRICT_MODE_FIELD "$_strict"
// Sets the mode from a stamp, unless a later stamp was adopted before. The stamp 0 changes nothing.
void strict_mode_adopt(int64_t stamp);
int64_t strict_mode_stamp(void); // the latest adopted stamp, or 0

// A router adds this field to a transaction's writes if a shard key rule has created a collection on its behalf. Such a
// collection is newer than the transaction's snapshot, but on MongoDB the transaction would have created it itself.
#define CREATED_BY_RULE_FIELD "$_createdByRule"
// The index commands of a shard key rule have this comment, so that they do not conflict with transactions.
#define RULE_COMMENT "shardlet:rule"

// A router adds this field to a two-phase commit if a migration of chaos may be the reason for its several shards. The
// coordinator passes it on to the participants, which then let the transaction create collections.
#define DISPLACED_FIELD "$_displaced"

#endif
