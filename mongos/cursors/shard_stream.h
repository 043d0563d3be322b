// The documents of one shard's cursor. A stream holds the current batch, and fetches further batches from the shard.
#ifndef SHARDLET_MONGOS_SHARD_STREAM_H
#define SHARDLET_MONGOS_SHARD_STREAM_H

#include "common/base/buf.h"
#include "common/bson/elements.h"
#include "mongos/router.h"

// The fields that a getMore to a shard must repeat from the command that has opened the cursor.
struct stream_session {
  const bson_t *lsid;              // NULL = none
  const bson_t *read_preference;   // NULL = primary
  struct transaction *transaction; // set only while a command of a transaction uses the cursor
};

struct shard_stream {
  size_t number;            // its index in the router cursor's `streams`
  const char *shard, *host; // shard NULL = the config servers
  const char *db, *collection;
  int64_t id;              // the shard's cursor id; 0 = this is the last batch
  uint64_t operation_time; // the operationTime of the last reply
  struct buf batch;        // the bytes of the reply's array
  struct elements at;
  bool has;       // `doc` is the next document
  bson_t doc;     // view into batch
  struct buf key; // its sort key, when the cursor sorts
};

// Copies the batch from the reply of a command such as find, aggregate or getMore. Strings are allocated in `a`. Fails
// with BadValue if the reply has no cursor.
[[nodiscard]] bool stream_load(struct shard_stream *s, struct arena *a, const bson_t *reply, struct error *err);
// Fills the stream with documents that the router has produced itself.
void stream_load_documents(struct shard_stream *s, const bson_t *const *docs, size_t n);
void stream_advance(struct shard_stream *s); // Moves to the batch's next document.
// Appends the session's fields to a getMore for that shard.
void stream_append_session(const struct stream_session *session, const char *shard, bson_t *body);
// Fetches the next batch with getMore. The current batch must be exhausted. If `batch_size` is negative, the shard
// chooses the size.
[[nodiscard]] bool stream_fetch(struct operation *op, struct router *rt, struct shard_stream *s,
                                const struct stream_session *session, int64_t batch_size, struct arena *a,
                                struct error *err);
void stream_free(struct shard_stream *s); // Frees the buffers, but leaves the shard's cursor open.

// Sends killCursors in a fiber of its own. If it gets no reply, the cursor is found and killed later (leases.h).
void shard_cursor_kill(struct router *rt, const char *host, const char *db, const char *collection, int64_t id,
                       const bson_t *lsid);
// Does the same without the namespace, which a member does not need.
void shard_cursor_kill_id(struct router *rt, const char *host, int64_t id);

#endif
