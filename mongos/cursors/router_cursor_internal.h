// The definitions that router_cursor.c, which implements one cursor, shares with router_cursors.c, which manages all of
// them.
#ifndef SHARDLET_MONGOS_ROUTER_CURSOR_INTERNAL_H
#define SHARDLET_MONGOS_ROUTER_CURSOR_INTERNAL_H

#include "common/service/cursors/cursor_time.h"
#include "common/query/merge.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/cursors/shard_stream.h"

enum { NO_STREAM = -1 };

// A tailable source, such as a change stream, which replaces the merged streams and may produce more documents later.
struct cursor_tail {
  // Gets the next document, which is valid until the next call. Sets *doc to NULL if none has arrived by the loop time
  // `until_ms`. If that is 0, it does not wait.
  bool (*next)(struct operation *op, void *ctx, int64_t until_ms, const bson_t **doc, struct error *err);
  bool (*ended)(const void *ctx);                                   // returns true if no further document can come
  void (*describe)(void *ctx, const bson_t *batch, bson_t *cursor); // appends to the reply's `cursor`
  void *ctx;
};

struct router_cursor {
  struct router *rt;
  struct router_cursor *prev, *next; // in router_cursors.existing
  struct arena *arena;               // also holds this struct
  struct arena *scratch;             // reset for each document
  const char *ns;
  struct stream_session session;
  const bson_t *claim; // used by access control (common/auth/auth.h)
  bool has_lsid;
  uint8_t lsid[16];
  uint64_t pinned_to; // the connection whose end closes it (load_balancer.h); 0 = none
  int64_t txn_number; // the transaction that has opened it; -1 = none

  struct shard_stream **streams;
  size_t n_streams, cap_streams;
  ptrdiff_t at; // the stream of the last returned document, which has not been advanced yet; or NO_STREAM

  const struct sort *sort;
  bool sort_by_meta;
  struct merge *merge;
  struct cursor_tail tail; // unused if tail.next is NULL
  int64_t until_ms;        // the loop time until which the current command waits for its first document
  int64_t skip, limit;     // the documents that remain to skip and to return; limit < 0 = all
  struct pipeline *pipeline;
  const bson_t *(*tap)(void *ctx, struct arena *scratch, const char *shard, const bson_t *doc);
  void *tap_ctx;

  int64_t fetch_size;   // the batch size of getMores to the shards; < 0 = the shard's default
  struct operation *op; // the operation that is using the cursor, or NULL
  bool ended;           // no documents remain
  bool has_pending;     // `pending` did not fit into the last reply
  struct buf pending;

  bool direct; // one stream, whose replies pass through
  int64_t id;  // 0 unless the cursor is registered
  bool no_timeout, killed;
  bool adopted;                  // a pipeline of this daemon reads it and ends it, so it does not expire
  bool awaits;                   // awaitData: its getMores wait on the shard for new documents
  bool partial_allowed, partial; // allowPartialResults is set; a shard was skipped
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

struct shard_stream *cursor_add_stream(struct router_cursor *c); // Returns an empty stream.
void cursor_free(struct router_cursor *c);         // Frees the memory, but leaves the shards' cursors open.
void cursor_kill_streams(struct router_cursor *c); // Kills the shards' cursors in the background.
void cursor_register(struct router_cursor *c);     // Gives the cursor an id.
void cursor_unregister(struct router_cursor *c);
// Appends the next batch to `reply`. Sets *more if the cursor stays open.
[[nodiscard]] bool cursor_append_batch(struct operation *op, struct router_cursor *c, bool first, int64_t batch_size,
                                       bool single, bson_t *reply, bool *more, struct error *err);

#endif
