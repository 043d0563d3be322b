// What a pipeline reads of other collections ($lookup...): aggregate commands that the daemon gives itself, so that
// they are routed, checked and tried again as any client's.
#ifndef SHARDLET_SERVICE_FOREIGN_READS_H
#define SHARDLET_SERVICE_FOREIGN_READS_H

#include "common/service/requests/command.h"
#include "common/query/pipeline/pipeline.h"

struct foreign_reads_options {
  struct dispatcher *dispatcher;
  struct operation *const *op; // of the command that uses the pipeline at the time
  void (*waits)(void *ctx);    // before others get the thread; NULL = nobody has to know
  void *ctx;
  // Exempts a cursor from expiry, because the pipeline may leave it unread for any time and always ends it. Never yields.
  void (*adopt_cursor)(void *daemon, int64_t id);
  void (*end_cursor)(void *daemon, int64_t id); // never yields; called in a turn of the loop's own
  const bool *stopping;                         // the daemon ends, and its cursors with it
  const bson_t *collated; // the command or another document whose collation the pipeline has; NULL: the command
};

// For the pipeline of the command r, whose session, read preference and read concern its reads share. Lives in `a`, as
// the pipeline does.
const struct pipeline_host *foreign_reads_new(struct arena *a, const struct request *r,
                                              const struct foreign_reads_options *o);

// Makes the later reads use the snapshot at `ts`, which the member has chosen for the pipeline's own collection. `a` is the
// arena of `host`.
void foreign_reads_set_snapshot(struct arena *a, const struct pipeline_host *host, uint64_t ts);

// The results of an aggregate command as it is given, by the same means: for `host`'s next() and end().
bool foreign_read_command(const struct pipeline_host *host, const bson_t *body, struct foreign_read **out,
                          struct error *err);

// Notes that the request has read a view. If the view's `stages` are not repeatable, neither is any foreign read that has
// led to this request. Does not yield.
void foreign_reads_note_view(const struct request *r, const bson_t *stages);

#endif
