// The file through which `shardlet test --errors`, the daemons and the hooks inform each other. All of them append to it,
// and each line is a JSON object. It is in the run's directory, so it also reaches the servers that a suite starts, and it
// survives if they are killed. No function here yields.
//
// The first field of a line names its type. `shardlet test` writes these lines before it starts the command:
//
//   {inject: true}     The daemons fail operations. Without this line, they only list them.
//   {tried: TOKEN}     An earlier run has failed this operation, or the search postpones it.
//   {unretried: TOKEN} An earlier run has missed the retry of this operation, so it gets an error that no driver retries.
//
// The daemons write these:
//
//   {active: BOOLEAN}  An operation has arrived, with or without a hook. Each form appears at most once a second.
//   {seen: TOKEN, OPERATION}      An operation has occurred for the first time.
//   {accepted: TOKEN, OPERATION}  The same, but the baseline spares it.
//   {failed: TOKEN, OPERATION, marker, inTest, retry, retries, retryUntil, compressed}
//   {retried: KEY}     A daemon has failed a retry.
//
// OPERATION stands for `ns`, `command`, `method`, the baseline's token `spare`, the positions `frames`, and the optional
// `library` and `test`. The latter is the innermost position in a test file, as FILE:LINE.
// `inTest` means that a test file was on the operation's stack. Any daemon fails the next `retries` requests with
// the key `retry`. For reads, that ends at the wall-clock time `retryUntil`. A hook may not see a `compressed` error arrive.
//
// The hooks write these:
//
//   {received: MARKER}  An injected error has arrived in the process.
//   {escape: MARKER, kind, site, dependency, emitter, creator, package, script, returned, owners, fatal, through}
//   {crash: BOOLEAN, kind, ...}  Under --outage, this escape has ended the process, or has just preceded its exit.
//   {uncaught: SIGNATURE, error, site, dependency, through}  An error without a marker has reached no handler.
//
// `kind` is rejection, exception, event, thread or task. `site` is the project's line that is nearest to the escape, and
// `dependency` is the responsible line if that is in a dependency. `emitter` is the class that has emitted an event, and
// `creator` is the project's line that has caused the creation of that object. The three lines are optional, and have the
// form {file, line, function, code}. A dependency also has `package`, with its name and version. `script` is the main
// module if a top-level `await` has failed. `through` lists the project's files that have had the error or its promise.
// `returned` means that the last of those functions has returned the promise to the runtime.
// The `package` of an event is the one that has supplied the emitter. `owners` lists the project's files that should have
// listened to it, and has an empty string for a package. `fatal` means that the error ends the process. Only such errors
// can have the kinds `assertion` and `exit`, which are never findings.
//
// SIGNATURE identifies an error across runs, and `error` is its class. The first run needs only the signature.
#ifndef SHARDLET_WORKLOAD_ERROR_JOURNAL_H
#define SHARDLET_WORKLOAD_ERROR_JOURNAL_H

#include "common/base/buf.h"
#include "common/base/error.h"

// Set for the daemons of `shardlet test --errors`.
#define ERRORS_VARIABLE "SHARDLET_ERRORS"
#define ERROR_JOURNAL_FILE "errors.journal"

struct error_journal {
  int fd;            // -1 if the file is not open
  int64_t offset;    // the number of bytes that were read
  struct buf unread; // an incomplete line
};

// Opens the journal in a run's directory. Returns false and sets errno if that fails.
[[nodiscard]] bool error_journal_open(struct error_journal *j, const char *run, bool create);
void error_journal_close(struct error_journal *j);
// Appends a line. Returns false if it cannot be written.
[[nodiscard]] bool error_journal_append(const struct error_journal *j, const bson_t *entry);
// Calls `take` for each new line, including the caller's own lines. Skips malformed lines. `entry` is valid only during
// the call.
void error_journal_read(struct error_journal *j, void (*take)(void *ctx, const bson_t *entry), void *ctx);

#endif
