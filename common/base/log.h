// The server log, which has one JSON object on each line, as MongoDB's does.
//
//   {"t":{"$date":"..."},"s":"I","c":"MIGRATE","id":1234567,"ctx":"conn12","msg":"Migration finished","attr":{...}}
//
// The process has one log. Any thread may write to it, and lines are never interleaved. `id` is derived from the
// message.
#ifndef SHARDLET_BASE_LOG_H
#define SHARDLET_BASE_LOG_H

#include "common/base/error.h"

enum log_severity { LOG_FATAL, LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

// Opens the log file, and truncates it unless `append` is set. If `path` is NULL, the log goes to standard output. An
// error names the path and the reason.
[[nodiscard]] bool log_open(const char *path, bool append, struct error *err);
void log_reopen(void); // Opens the same path again after a rotation, which SIGUSR1 requests.
// Drops the lines that are less severe than `most`. The default is LOG_INFO.
void log_set_verbosity(enum log_severity most);
void log_set_context(const char *ctx); // Sets the "ctx" of this thread's lines to a copy of at most 31 bytes.

// Writes a line. `component` is a name such as "MIGRATE", "SHARDING", "REPL", "NETWORK", "STORAGE", "RANGEDEL",
// "CONTROL", "COMMAND", "INDEX" or "BALANCER". `attrs` is a list of "name:type" separated by spaces, and each of them
// takes one argument:
//   s const char * (NULL prints null)  d int32_t  l int64_t  f double  o bool  b const bson_t * (a document)
//   e const struct error * (as {code, codeName, errmsg})
// `attrs` is NULL if there are no attributes. For example:
// log_info("MIGRATE", "Migration finished", "docsCloned:l bytesCloned:l", docs, bytes);
void log_event(enum log_severity s, const char *component, const char *msg, const char *attrs, ...);
void log_info(const char *component, const char *msg, const char *attrs, ...);
// Writes a line of severity I whose attributes are the fields of `attr`.
void log_document(const char *component, const char *msg, const bson_t *attr);
void log_warn(const char *component, const char *msg, const char *attrs, ...);
void log_error(const char *component, const char *msg, const char *attrs, ...);
void log_debug(const char *component, const char *msg, const char *attrs, ...);

// Writes a line of severity F and ends the process with exit code 14. Use it if the process cannot safely continue, as
// after a failed fsync or a failed write of the Raft log.
void log_fatal(const char *component, const char *msg, const char *attrs, ...) __attribute__((noreturn));

#endif
