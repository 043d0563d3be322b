// The client of `shardlet watch --write` and `shardlet demo`. It inserts numbers into a hashed collection, and retries
// each insert until it is acknowledged. It uses the feed's current router, or the primary of a plain set.
// No function here yields.
#ifndef SHARDLET_CLI_WATCH_WRITER_H
#define SHARDLET_CLI_WATCH_WRITER_H

#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"

enum writer_concern { WRITER_MAJORITY, WRITER_W1 };

struct writer_result {
  int64_t acknowledged;
  int64_t lost, unverified, dropped; // parts of `acknowledged`; another client has dropped the last kind
  int64_t rolled_back;               // another part: missing writes with w: 1 that are in a rollback file
  int64_t errors;                    // the attempts of inserts that have failed
  int64_t longest_ms;                // of an acknowledged insert
  const char *slowest_shard;         // the shard of that insert, or "" if it is unknown
  const char *summary;               // a text for the user
  bool ok;                           // writes were acknowledged, and each exists or was rolled back
};

// Starts the writer in its own operation. The feed must be open, and the caller keeps polling it. If `out` is NULL, the
// writer prints nothing. If `ns` is NULL, it uses a temporary database. The result lives in the feed's arena.
struct watch_writer *watch_writer_start(struct loop *l, struct feed *f, const struct output *out, const char *ns,
                                        enum writer_concern concern);
const char *watch_writer_database(const struct watch_writer *w);
int64_t watch_writer_acknowledged(const struct watch_writer *w);
// Prints the rate if it is due. Call it several times a second.
void watch_writer_report(struct watch_writer *w, struct arena *a);
// Ends the wait for a router that the feed has given up. Later calls use new connections.
void watch_writer_leave_router(struct watch_writer *w, const char *host);
// Makes the writer verify its writes, print the result and drop a temporary database. A second call ends that work.
void watch_writer_stop(struct watch_writer *w);
// Returns true if the writer has printed its last line.
bool watch_writer_has_summary(const struct watch_writer *w);
// Returns NULL until the writer has ended.
const struct writer_result *watch_writer_result(const struct watch_writer *w);

#endif
