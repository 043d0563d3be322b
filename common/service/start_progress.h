// A file that says what a starting member is working on, such as the rebuild of an index.
//
// The member does not listen yet, so the launcher, `shardlet ready` and the image's health check read this file instead.
// The member replaces it about once a second while its work advances (common/base/progress.h), so an old file means that
// the member hangs. The file contains the process id, a space and a phrase. A quick start writes none, and neither does
// a member that runs outside both a launcher and the container image. No function yields, and all ignore errors.
#ifndef SHARDLET_SERVICE_START_PROGRESS_H
#define SHARDLET_SERVICE_START_PROGRESS_H

#include <stdint.h>

#include "common/base/arena.h"

// A member that makes no progress for this long hangs. deploy/image/health.sh has the same limit.
enum { START_STALL_MS = 60000 };

struct start_progress {
  const char *work; // such as "rebuilding the index body_text of news.articles: 40%"; NULL if there is no report
  int64_t at_ms;    // the wall time of the report
};

// Reports the progress of this thread to the file and to the log until start_progress_end(), which removes the file.
// The arena must live until then.
void start_progress_begin(struct arena *a, int port);
void start_progress_end(void);

// Returns the report of the launcher's member with this port and process id. Only the launcher may call it.
struct start_progress start_progress_of_child(struct arena *a, int port, long pid);
// Removes the file of such a member after its exit.
void start_progress_forget_child(int port);
// Returns a sentence about any starting member of this container that has no launcher, or NULL.
const char *start_progress_of_container(struct arena *a);

// Returns a sentence about a report. It mentions a long silence.
const char *start_progress_text(struct arena *a, const char *subject, struct start_progress p);

#endif
