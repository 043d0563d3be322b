// A bounded list of idle SQL statements, which all tables and indexes of the process share.
//
// Each of them keeps one idle statement of each kind itself. A merge of many ranges needs one statement for each range, and
// preparing them costs more than reading their rows. Only the event loop's thread may call these functions. They do not
// yield.
#ifndef SHARDLET_STORE_SPARE_STATEMENTS_H
#define SHARDLET_STORE_SPARE_STATEMENTS_H

#include <sqlite3.h>

// Takes over a statement that has been reset. `owner` is an address that identifies its database and its SQL text. If the
// list is full, the oldest statement is finalized.
void spare_statements_add(const void *owner, sqlite3_stmt *s);
// Removes a statement of the owner from the list, and returns it. Returns NULL if there is none.
sqlite3_stmt *spare_statements_take(const void *owner);
// Finalizes the owner's statements. Call it before their database is closed.
void spare_statements_discard(const void *owner);

#endif
