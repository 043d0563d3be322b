// The client of `shardlet watch --write`. It inserts the numbers from 1 on, and retries each insert until a majority
// acknowledges it. It always uses the feed's current router.
#ifndef SHARDLET_CLI_WATCH_WRITER_H
#define SHARDLET_CLI_WATCH_WRITER_H

#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/output.h"

// Starts the writer in its own operation. The result lives in the feed's arena. No function here yields.
struct watch_writer *watch_writer_start(struct loop *l, struct feed *f, const struct output *out);
const char *watch_writer_database(const struct watch_writer *w);
// Prints the rate if it is due. Call it several times a second.
void watch_writer_report(struct watch_writer *w, struct arena *a);
// Ends the wait for a router that the feed has given up.
void watch_writer_leave_router(struct watch_writer *w, const char *host);
// Makes the writer verify its writes, print the result and drop its database. A second call ends that work.
void watch_writer_stop(struct watch_writer *w);
// Returns true if the writer has ended, and then sets the command's exit code.
bool watch_writer_has_ended(const struct watch_writer *w, int *exit_code);

#endif
