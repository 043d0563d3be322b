// Cursors, which return the results of commands such as find, aggregate and listIndexes in batches, with getMore.
//
// A cursor belongs to no connection. It owns an arena with its parsed query, its access and its saved scan. It enters
// the table only if its first batch does not exhaust it. While a command reads from it, `user` is that command's
// operation.
// A tailable cursor stays open at its end: next() returns NULL, and a later call returns the documents that have
// arrived since. If the cursor awaits data, its getMore sleeps until the member applies a new entry and then calls
// next() again, for at most maxTimeMS. A source therefore never waits by itself, but next() must be cheap, because it
// is called once for each batch of applied entries.
//
// Invariant: between two commands, and while it waits, a cursor's scan is saved (`save` was called).
#ifndef SHARDLET_NODE_CURSORS_H
#define SHARDLET_NODE_CURSORS_H

#include "common/net/server/delivery.h"
#include "common/service/cursors/cursor_time.h"
#include "common/node/node.h"

struct cursor {
  struct arena *arena;
  int64_t id; // 0 until the cursor enters the table
  const char *ns;
  // Sets *doc to the next document, which is valid until the next call, or to NULL at the end. May yield.
  bool (*next)(struct operation *op, void *ctx, const bson_t **doc, struct error *err);
  void (*save)(void *ctx); // NULL: nothing to save
  // Returns true if it is known, without reading further, that no document follows. May be NULL.
  bool (*at_end)(const void *ctx);
  bool tailable, awaits;
  // Returns true if even an empty batch has news for the reader, so that getMore stops waiting. May be NULL.
  bool (*tells)(void *ctx);
  // Announces a getMore, and the loop time at which its batch is due. May be NULL.
  void (*begin_batch)(void *ctx, int64_t until_ms);
  // Appends fields to the reply's `cursor` document. May be NULL.
  void (*describe)(void *ctx, const bson_t *batch, bson_t *cursor);
  void *ctx;
  const char *work;     // the prefix for an error message of the first batch; NULL = none
  const bson_t *unread; // a document that was read but did not fit into the last batch
  struct arena *held;   // holds `unread`; it is reset each time, because every batch can leave a document over
  const bson_t *claim;  // belongs to access control (common/auth/auth.h)
  bool has_lsid;
  uint8_t lsid[16];
  int64_t txn_number;       // the transaction that the cursor belongs to and ends with; -1 = none
  uint64_t at_cluster_time; // the time of a snapshot read outside a transaction; 0 = none
  uint64_t read_time;       // the time of its view if it reads at the majority commit point; otherwise 0
  bool no_timeout, killed;
  bool sees_pending; // this field and the next come from the concern_state of the commands that have read the cursor
  uint64_t pending_term;
  bool adopted; // a pipeline of this daemon reads it and ends it, so it does not expire
  // A router renews the lease of its cursor (mongos/cursors/leases.h).
  int64_t owner; // identifies the router that has the lease; 0 = none
  int64_t renewed_ms;
  bool listed;                 // the renewal that is being handled names it
  struct delivery first_reply; // zeroed when the owner is known to have the cursor's id
  struct cursor_time time;
  size_t booked;          // the memory that is counted for this cursor (cursor_memory.h)
  struct operation *user; // the command that reads from it now, NULL = idle
  struct loan *loan;      // internal: lets that command's arena free the cursor if the command fails
  int64_t last_used_ms, created_wall_ms;
  int64_t returned;      // documents so far
  const bson_t *command; // the command that opened the cursor, for currentOp
  const char *plans;     // the summary of its plans, for currentOp
};

enum { CURSOR_FIRST_BATCH = 101, CURSOR_BATCH_BYTES = 16 * 1024 * 1024 };

struct cursors *cursors_new(struct parameters *p); // Also adds the cursors' parameters to `p`.
void cursors_free(struct node *n);                 // Frees all cursors when the node stops.

// Creates a cursor in its own arena. The request's arena frees it unless cursor_reply() keeps it open.
struct cursor *cursor_new(struct request *r, const char *ns);
// Fills a batch of at most batch_size documents and appends {cursor: {firstBatch, id, ns}} to *reply. The cursor is
// kept when there may be more and `single` is false; else it is freed.
[[nodiscard]] bool cursor_reply(struct request *r, struct cursor *c, int64_t batch_size, bool single, bson_t *reply,
                                struct error *err);
// Reads batchSize from the command's `cursor` field, or returns the default. Fails if a `required` field is missing.
[[nodiscard]] bool cursor_batch_size(const bson_t *command, bool required, int64_t *batch_size, struct error *err);

// Makes the cursor return the elements of `docs`, which is an array in the cursor's arena.
void cursor_from_array(struct cursor *c, const bson_t *docs);

[[nodiscard]] bool cursor_get_more(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool cursor_kill_command(struct request *r, bson_t *reply, struct error *err);
// Renews the leases that a router lists in refreshSessions, and appends its other cursors to the reply.
void cursors_renew(const struct request *r, bson_t *reply);
// Closes the cursor of a reply that is about to be sent, if the client has disconnected.
void cursor_end_if_abandoned(struct node *n, const struct connection *conn, const bson_t *reply);
struct cursor *cursor_find(const struct node *n, int64_t id);
void cursor_adopt(void *node, int64_t id);   // Implements adopt_cursor() of foreign_reads.h.
void cursor_end(struct node *n, int64_t id); // Ends a cursor, as killCursors does.
// Changes the namespace of the cursor that a reply names, if it is still open. A read of a view uses this to give the
// cursor the view's name.
void cursor_rename(struct node *n, const bson_t *reply, const char *ns);
// Closes the cursors whose session has ended or whose router is dead, and those without a session or a lease that
// have been idle for cursorTimeoutMillis.
void cursors_expire(struct node *n);
// Kills the cursors of a session for endSessions and killSessions, or those of all sessions if `lsid` is NULL.
void cursors_kill_session(struct node *n, const uint8_t lsid[16]);
// Kills the transaction's idle cursors.
void cursors_kill_transaction(struct node *n, const uint8_t lsid[16], int64_t txn_number);
void cursors_status(const struct node *n, bson_t *out); // metrics.cursor of serverStatus
// Returns the ids of all cursors, allocated from `a`.
const int64_t *cursors_ids(const struct node *n, struct arena *a, size_t *count);

#endif
