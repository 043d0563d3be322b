// Finds the source line that has sent a request. No function here yields.
//
// Before a hook lets its process send a message, it appends a line to the file PORT.sites in the run's directory:
//
//   CONNECTION REQUEST_ID FLAGS LINE FILE      LINE is 0 if it is unknown.
//   retry SESSION_ID                           The retry of the session's transaction has ended without any statement.
//
// CONNECTION is the client's port, or the negated connectionId of the reply to hello.
// The flag 1 means that the caller is inside the callback of a transaction. The flag 2 means that the call was made
// before the previous statement of its transaction had been sent.
#ifndef SHARDLET_MONGOS_TESTING_SITES_H
#define SHARDLET_MONGOS_TESTING_SITES_H

#include "mongos/router.h"

struct origin {
  const char *file; // NULL if it is unknown; valid as long as the router
  int32_t line;     // 0 if it is unknown
  bool is_test, in_callback, concurrent;
};

struct site_reader;

// Creates the router's file if the router belongs to a run of `shardlet test`.
// The reader calls on_retry when a hook reports that a session has retried its transaction.
struct testing;
struct site_reader *site_reader_new(struct router *rt, void (*on_retry)(struct testing *t, const uint8_t lsid[16]));
void site_reader_free(struct site_reader *s);
void sites_read(struct site_reader *s); // reads the new lines of the file

// Returns the origin for a position that another router has found. The path may be empty.
struct origin origin_at(const struct testing *t, const char *path, int32_t line);
// Returns the position in the request's comment, or else the one that a hook has reported.
struct origin origin_of(const struct request *r);

#endif
