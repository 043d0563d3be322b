// Cursors: results that are fetched in batches, by find, aggregate, listIndexes... and getMore.
//
// A cursor owns an arena with everything it needs (its parsed query, its access, its saved scan) and belongs to no
// connection. It is in the table only while no command uses it up; while one does, `user` is that command's operation.
// A tailable cursor is kept at its end: next() gives NULL, and when it is asked again what came since. One that awaits
// data has its getMores sleep there until the member applies something new, and look again, for maxTimeMS at most. So a
// source says nothing about waiting: it has to be cheap to ask, which happens once for each batch of entries applied.
//
// Invariant: between two commands, and while it waits, a cursor's scan is saved (`save` was called).
#ifndef SHARDLET_NODE_CURSORS_H
#define SHARDLET_NODE_CURSORS_H

#include "common/net/server/delivery.h"
#include "common/service/cursors/cursor_time.h"
#include "common/node/node.h"

struct cursor {
  struct arena *arena;
  int64_t id; // 0 until it is kept
  const char *ns;
  // The next document (valid until the next call), NULL at the end. May yield.
  bool (*next)(struct operation *op, void *ctx, const bson_t **doc, struct error *err);
  void (*save)(void *ctx);         // NULL: nothing to save
  bool (*at_end)(const void *ctx); // whether it is known, without looking, that nothing follows; NULL: never
  bool tailable, awaits;
  bool (*tells)(void *ctx); // an empty batch says something, too: it is not waited any longer. NULL: never
  void (*describe)(void *ctx, const bson_t *batch, bson_t *cursor); // appends to the reply's `cursor`; NULL: nothing
  void *ctx;
  const char *work;     // what goes before an error of the first batch, NULL: nothing
  const bson_t *unread; // was read and did not fit into the batch
  struct arena *held;   // its memory: as many may not fit as there are batches
  const bson_t *claim;  // access control's (common/auth/auth.h)
  bool has_lsid;
  uint8_t lsid[16];
  int64_t txn_number;       // of the transaction that it belongs to, and ends with; -1 = none
  uint64_t at_cluster_time; // of a snapshot outside of transactions; 0 = none
  uint64_t read_time;       // of its view if it reads at the majority commit point; otherwise 0
  bool no_timeout, killed;
  bool sees_pending; // these two are from the concern_state of the commands that have read the cursor
  uint64_t pending_term;
  bool adopted; // a pipeline of this daemon reads it and ends it, so it does not expire
  // A router renews the lease of its cursor (mongos/cursors/leases.h).
  int64_t owner; // identifies the router that has the lease; 0 = none
  int64_t renewed_ms;
  bool listed;                 // the renewal that is being handled names it
  struct delivery first_reply; // zeroed when the owner is known to have the cursor's id
  struct cursor_time time;
  size_t booked;          // cursor_memory.h
  struct operation *user; // the command that reads from it now, NULL = idle
  struct loan *loan;      // internal: how that command's arena gives it back
  int64_t last_used_ms, created_wall_ms;
  int64_t returned;      // documents so far
  const bson_t *command; // that opened it, for currentOp
  const char *plans;     // ... and how it reads
};

enum { CURSOR_FIRST_BATCH = 101, CURSOR_BATCH_BYTES = 16 * 1024 * 1024 };

struct cursors *cursors_new(struct parameters *p); // adds its own
void cursors_free(struct node *n);                 // all of them, at the node's end

// A cursor under construction in an arena of its own, which `op`'s arena frees unless cursor_reply() keeps it.
struct cursor *cursor_new(struct request *r, const char *ns);
// Fills a batch of at most batch_size documents and appends {cursor: {firstBatch, id, ns}} to *reply. The cursor is
// kept when there may be more and `single` is false; else it is freed.
bool cursor_reply(struct request *r, struct cursor *c, int64_t batch_size, bool single, bson_t *reply,
                  struct error *err);
// The batchSize of a command's `cursor` field (or the default); err for a command without `cursor`.
bool cursor_batch_size(const bson_t *command, bool required, int64_t *batch_size, struct error *err);

// A source of documents that exist already: the elements of `docs`, an array in the cursor's arena.
void cursor_from_array(struct cursor *c, const bson_t *docs);

bool cursor_get_more(struct request *r, bson_t *reply, struct error *err);
bool cursor_kill_command(struct request *r, bson_t *reply, struct error *err);
// Renews the leases that a router lists in refreshSessions, and appends its other cursors to the reply.
void cursors_renew(const struct request *r, bson_t *reply);
// Closes the cursor of a reply that is about to be sent, if the client has disconnected.
void cursor_end_if_abandoned(struct node *n, const struct connection *conn, const bson_t *reply);
struct cursor *cursor_find(const struct node *n, int64_t id);
void cursor_adopt(void *node, int64_t id);   // Implements adopt_cursor() of foreign_reads.h.
void cursor_end(struct node *n, int64_t id); // as killCursors
// The cursor that a reply names, if it goes on, belongs to another namespace from now on: of a view.
void cursor_rename(struct node *n, const bson_t *reply, const char *ns);
// Closes the cursors whose session has ended or whose router is dead, and those without a session or a lease that
// have been idle for cursorTimeoutMillis.
void cursors_expire(struct node *n);
void cursors_kill_session(struct node *n, const uint8_t lsid[16]); // endSessions, killSessions; NULL: of all sessions
void cursors_kill_transaction(struct node *n, const uint8_t lsid[16], int64_t txn_number); // the idle ones
void cursors_status(const struct node *n, bson_t *out);                           // metrics.cursor of serverStatus
const int64_t *cursors_ids(const struct node *n, struct arena *a, size_t *count); // of all cursors, in `a`

#endif
