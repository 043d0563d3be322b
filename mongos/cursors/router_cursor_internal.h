// What router_cursor.c (one cursor) and router_cursors.c (all of them) share.
#ifndef SHARDLET_MONGOS_ROUTER_CURSOR_INTERNAL_H
#define SHARDLET_MONGOS_ROUTER_CURSOR_INTERNAL_H

#include "common/service/cursors/cursor_time.h"
#include "common/query/merge.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/cursors/shard_stream.h"

enum { NO_STREAM = -1 };

// A source that may have more later, in the place of the merged streams.
struct cursor_tail {
  // The next document, valid until the next call; NULL: none came until then (loop time; 0: without waiting).
  bool (*next)(struct operation *op, void *ctx, int64_t until_ms, const bson_t **doc, struct error *err);
  bool (*ended)(const void *ctx);                                   // nothing comes any more
  void (*describe)(void *ctx, const bson_t *batch, bson_t *cursor); // appends to the reply's `cursor`
  void *ctx;
};

struct router_cursor {
  struct router *rt;
  struct router_cursor *prev, *next; // in router_cursors.existing
  struct arena *arena;               // this struct is in it too
  struct arena *scratch;             // of the document at hand
  const char *ns;
  struct stream_session session;
  const bson_t *claim; // access control's (common/auth/auth.h)
  bool has_lsid;
  uint8_t lsid[16];
  uint64_t pinned_to; // the connection whose end closes it (load_balancer.h); 0 = none
  int64_t txn_number; // of the transaction that it was made in; -1 = none

  struct shard_stream **streams;
  size_t n_streams, cap_streams;
  ptrdiff_t at; // the stream whose document was given last and is not used up yet, NO_STREAM

  const struct sort *sort;
  bool sort_by_meta;
  struct merge *merge;
  struct cursor_tail tail; // next NULL: none
  int64_t until_ms;        // how long the present command waits for its first document
  int64_t skip, limit;     // still to skip, still to give; limit < 0 = all
  struct pipeline *pipeline;
  const bson_t *(*tap)(void *ctx, struct arena *scratch, const char *shard, const bson_t *doc);
  void *tap_ctx;

  int64_t fetch_size;   // for getMores to shards, < 0 = theirs
  struct operation *op; // that uses the cursor now, NULL = none
  bool ended;           // there is nothing more
  bool has_pending;     // `pending` did not fit into the last reply
  struct buf pending;

  bool direct; // one stream, whose replies pass through
  int64_t id;  // when registered, else 0
  bool no_timeout, killed;
  bool adopted;                  // a pipeline of this daemon reads it and ends it, so it does not expire
  bool awaits;                   // its getMores sleep until there is something new, on the shard
  bool partial_allowed, partial; // allowPartialResults; a shard was passed over
  bool time_is_up;               // the current command has skipped a late shard, so it must not fetch again
  int64_t fetch_deadline_ms;     // with allowPartialResults, the command's deadline, which applies only to fetches
  int64_t last_used_ms;
  struct cursor_time time;
  size_t booked; // cursor_memory.h
};

struct router_cursors {
  struct router *rt;
  struct map *by_id;
  struct router_cursor *existing; // includes the cursors that are not registered
  struct leases *leases;
  int64_t timed_out, opened;
};

struct shard_stream *cursor_add_stream(struct router_cursor *c); // empty; the caller fills it
void cursor_free(struct router_cursor *c);                       // its memory; the shards' cursors stay
void cursor_kill_streams(struct router_cursor *c);               // ends the shards' cursors, in the background
void cursor_register(struct router_cursor *c);                   // gives it an id
void cursor_unregister(struct router_cursor *c);
// Appends the next batch to *reply; *more: the cursor goes on.
bool cursor_append_batch(struct operation *op, struct router_cursor *c, bool first, int64_t batch_size, bool single,
                         bson_t *reply, bool *more, struct error *err);

#endif
