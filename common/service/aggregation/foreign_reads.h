// Reads other collections for stages such as $lookup. The daemon sends aggregate commands to itself, so that the reads
// are routed, checked and retried like those of a client.
#ifndef SHARDLET_SERVICE_FOREIGN_READS_H
#define SHARDLET_SERVICE_FOREIGN_READS_H

#include "common/service/requests/command.h"
#include "common/query/pipeline/pipeline.h"

struct foreign_reads_options {
  struct dispatcher *dispatcher;
  struct operation *const *op; // points to the operation that is currently running the pipeline
  void (*waits)(void *ctx);    // is called before a read lets other fibers run; may be NULL
  void *ctx;
  // Exempts a cursor from expiry, because the pipeline may leave it unread for any time and always ends it. Never yields.
  void (*adopt_cursor)(void *daemon, int64_t id);
  // Closes a cursor. It is called from a deferred callback of the event loop, and it never yields.
  void (*end_cursor)(void *daemon, int64_t id);
  const bool *stopping; // true while the daemon shuts down, which closes all of its cursors
  // The document whose `collation` field applies to the pipeline. If it is NULL, the command's collation applies.
  const bson_t *collated;
};

// Creates the host for the pipeline of the command `r`. Its reads share the command's session, read preference and read
// concern. The host is allocated from `a`, which must also hold the pipeline.
const struct pipeline_host *foreign_reads_new(struct arena *a, const struct request *r,
                                              const struct foreign_reads_options *o);

// Makes the later reads use the snapshot at `ts`, which the member has chosen for the pipeline's own collection. `a` is the
// arena of `host`.
void foreign_reads_set_snapshot(struct arena *a, const struct pipeline_host *host, uint64_t ts);

// Runs the aggregate command `body` unchanged. Read its results with the host's next(), and release them with end().
[[nodiscard]] bool foreign_read_command(const struct pipeline_host *host, const bson_t *body, struct foreign_read **out,
                                        struct error *err);

// Notes that the request has read a view. If the view's `stages` are not repeatable, neither is any foreign read that has
// led to this request. Does not yield.
void foreign_reads_note_view(const struct request *r, const bson_t *stages);

#endif
