// The delays between daemons, which `shardlet delay region:NAME` and `delay --from` set.
//
// Every daemon and the launcher have a copy of one table for the whole cluster, and the copy with the higher version
// wins. A daemon derives the round trip of each of its outgoing connections from it (common/net/remote/links.h).
// common/tools/control/link_delay_spread.h keeps the copies equal.
//
//   version
//   daemons   [{id, alias, isRouter, region}]; see daemon_names.h for the ids
//   rules     [{near, far, ms, endsAtMs}], where `ms` is the round trip
//
// The sides `near` and `far` are {words, region} or {words, ids}. Without `far`, a rule covers the links to all other
// daemons. It never covers a link inside a region that it names. The longest delay of a link applies.
//
// While there are rules, the reply to _shardletFaults has these fields:
//
//   linkDelays     [{what, from, ms, endsAtMs}] with all rules, in the user's words; `from` and `endsAtMs` are optional
//   delayedLinks   [{peer, ms}] with the ids of the daemons that are distant from this one
//
// Only the main thread may call these functions, and none of them yields.
#ifndef SHARDLET_FAULTS_LINK_DELAYS_H
#define SHARDLET_FAULTS_LINK_DELAYS_H

#include "common/net/loop/operation.h"

// Returns this process's table, without the rules that have ended. It is valid until the next yield or change.
const bson_t *link_delays_table(void);
bool link_delays_exist(void);
// Returns the id of this daemon in the table, or "". It is valid until the next yield or change.
const char *link_delays_own_id(void);
// Copies a table if its version is higher. `own_id` tells this daemon its id, and it may be NULL.
void link_delays_adopt(struct loop *l, const bson_t *table, const char *own_id);
// Returns a copy of the table for another process. Its field `nowMs` lets the receiver allow for a different clock.
const bson_t *link_delays_message(struct arena *a);

// These two take elements of a table's arrays.
bool link_side_has(const bson_t *side, const bson_t *daemon);
bool link_rule_covers(const bson_t *rule, const bson_t *a, const bson_t *b);
// Returns the round trip between two of the table's daemons, or 0.
int64_t link_delays_between(const bson_t *table, const bson_t *a, const bson_t *b);

void link_delays_append_state(bson_t *reply);

// The launcher passes the table in the environment, so that a restarted daemon is distant from its first message on.
void link_delays_export(struct arena *a, const char *id);
void link_delays_inherit(struct loop *l);

#endif
