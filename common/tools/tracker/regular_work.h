// Assigns an application's requests to kinds of work, and describes their outcomes for `shardlet test --outage`. No
// function here yields.
//
// A kind of work is a command, a namespace and the field names of the first filter. All change streams of a namespace
// are one kind, and so are its tailable cursors. Their getMores belong to that kind, and other getMores belong to none.
// Connections and source lines are not part of a kind, because another worker may take the work over.
#ifndef SHARDLET_WORKLOAD_TESTING_REGULAR_WORK_H
#define SHARDLET_WORKLOAD_TESTING_REGULAR_WORK_H

#include "common/service/requests/command.h"

struct work_table;
struct work_kind;

struct work_table *work_table_new(void);
void work_table_free(struct work_table *t);

// Returns the kind of a request, or NULL if it has none or if the table is full. The kind lives as long as the table.
struct work_kind *work_kind_of(struct work_table *t, const struct request *r);
int64_t work_kind_id(const struct work_kind *k); // Returns a nonzero id that is equal on all daemons.
bool work_kind_is_stream(const struct work_kind *k);

// Follows the cursors that a finished request has opened or ended. `k` is the request's kind, and may be NULL.
void work_follow_cursors(struct work_table *t, const struct request *r, struct work_kind *k, const bson_t *reply);
// Ends the application's open cursors. Their getMores keep their kinds.
void work_end_cursors(struct work_table *t, const struct request *r);
// Returns the document for OUTAGE_EVENTS_FILE, in the operation's arena. Returns NULL if it would add nothing.
const bson_t *work_event(struct work_kind *k, const struct request *r, int32_t code);

#endif
