// A router's cursor, which combines the cursors of several shards into one stream.
//
//   shards' cursors -> merge by sort key or in order of arrival -> skip and limit, or the merging pipeline
//
// A cursor is direct if it has one shard and the replies need no change. Its batches are passed through as bytes.
// Cursors are not bound to connections. A cursor in a session lives as long as the session. Any other cursor is closed
// after it has been idle for cursorTimeoutMillis.
//
// router_cursor_reply() and router_cursor_get_more() may yield while they wait for shards.
#ifndef SHARDLET_MONGOS_ROUTER_CURSOR_H
#define SHARDLET_MONGOS_ROUTER_CURSOR_H

#include "common/query/pipeline/pipeline.h"
#include "common/query/sort.h"
#include "mongos/routing/shard_call.h"

struct router_cursor;

// The maximum size of the documents in a reply, and the default number of documents in a first batch.
enum { BATCH_MAX_BYTES = 16 * 1024 * 1024 - 16 * 1024, FIRST_BATCH_DOCUMENTS = 101 };

// Creates a cursor with its own arena. `ns` is the namespace that its replies name.
struct router_cursor *router_cursor_new(struct router *rt, const struct request *r, const char *ns);
struct arena *cursor_arena(struct router_cursor *c); // Returns the arena for the cursor's sort and pipeline.
// Takes over the cursor and the first batch of a successful call. Fails if the reply has no cursor.
[[nodiscard]] bool cursor_add_shard(struct router_cursor *c, const struct shard_call *call, struct error *err);
// Adds copies of documents that the router has produced itself, as a source in place of shards.
void cursor_add_documents(struct router_cursor *c, const bson_t *const *docs, size_t n);
// Sets the merge order. If `by_meta` is set, each document has its key in $sortKey, which is removed for the client.
void cursor_set_sort(struct router_cursor *c, const struct sort *sort, bool by_meta);
void cursor_set_window(struct router_cursor *c, int64_t skip, int64_t limit); // A limit of 0 means no limit.
// Sets the pipeline that runs on the shards' results. `r` is the command that opens the cursor.
void cursor_set_pipeline(struct router_cursor *c, const struct request *r, struct pipeline *p);
void cursor_set_no_timeout(struct router_cursor *c);
// Enables allowPartialResults, so that the cursor skips unavailable shards. `missing` means that one was already
// skipped.
void cursor_set_partial(struct router_cursor *c, bool missing);
// Sets a function that receives each document from a shard first. It may return a replacement that lives in `scratch`.
void cursor_set_tap(struct router_cursor *c,
                    const bson_t *(*tap)(void *ctx, struct arena *scratch, const char *shard, const bson_t *doc),
                    void *ctx);

// Appends cursor: {firstBatch or nextBatch, id, ns}. `batch_size` is the maximum number of documents, or negative for
// the default. If `single` is set, the cursor ends with this batch. If more results remain, the cursor is registered
// and gets an id. Otherwise, and on failure, it is freed.
[[nodiscard]] bool router_cursor_reply(struct operation *op, struct router_cursor *c, bool first, int64_t batch_size,
                                       bool single, bson_t *reply, struct error *err);
// Appends a shard's whole reply. If the shard's cursor is still open, it registers a direct cursor and substitutes its
// id.
[[nodiscard]] bool cursor_reply_direct(struct request *r, const struct shard_call *call, const char *ns,
                                       bool no_timeout, bson_t *reply, struct error *err);
// Frees an unregistered cursor, and kills its shards' cursors in the background.
void cursor_discard(struct router_cursor *c);
// Kills the cursor of a reply that is about to be sent, if the client has disconnected.
void router_cursor_end_if_abandoned(struct router *rt, const struct connection *conn, const bson_t *reply);

// Runs getMore on a registered cursor.
[[nodiscard]] bool router_cursor_get_more(struct request *r, int64_t id, const char *ns, int64_t batch_size,
                                          bson_t *reply, struct error *err);

// Implements auth_hooks.cursor_claim (common/auth/auth.h).
const bson_t **cursor_claim(void *router, int64_t id, struct arena **memory);
// Changes the namespace of the cursor in `reply` to that of a view, if the cursor is still open.
void router_cursor_rename(struct router *rt, const bson_t *reply, const char *ns);

// Appends the $currentOp rows of the cursors that no command is using to `array`, which has *n elements.
void router_cursors_append_idle(const struct router *rt, bson_t *array, uint32_t *n);
// Returns whether a cursor on the namespace is open. Change streams do not count.
bool router_cursors_read(const struct router *rt, const char *ns);
// Returns whether a client is reading a cursor, or did so in the last `within_ms`. Cursors that await data do not count.
bool router_cursors_in_use(const struct router *rt, int64_t within_ms);

// Returns the host through which the request's pipeline reads other collections (foreign_reads.h). It lives in `a`.
// Each read runs in the operation that *op names at that time.
const struct pipeline_host *router_foreign_reads(struct arena *a, const struct request *r, struct operation *const *op);

enum cursor_kill { CURSOR_KILLED, CURSOR_NOT_FOUND };
enum cursor_kill cursor_kill(struct router *rt, int64_t id);

struct router_cursors *router_cursors_new(struct router *rt); // Also starts the fiber that closes idle cursors.
void router_cursors_free(struct router_cursors *all);
// Kills the cursors of a session that has ended or was killed, or of all sessions if `lsid` is NULL.
void router_cursors_kill_session(struct router_cursors *all, const uint8_t lsid[16]);
void router_cursors_status(const struct router_cursors *all, bson_t *out); // Appends metrics.cursor of serverStatus.
// Ties the cursor of a reply, if it has an open one, to a connection (load_balancer.h).
void router_cursor_pin(struct router *rt, const bson_t *reply, uint64_t connection);
void router_cursors_kill_pinned(struct router_cursors *all, uint64_t connection);

#endif
