// The most recent log lines and the startup warnings, for getLog.
#ifndef SHARDLET_BASE_LOG_RECENT_H
#define SHARDLET_BASE_LOG_RECENT_H

#include <stddef.h>
#include <stdint.h>

// Calls fn for each recent line, oldest first. It holds the log's lock, so fn must not log. Returns the number of lines
// that were written since the start.
int64_t log_recent(void (*fn)(void *ctx, const char *line, size_t len), void *ctx);

// Logs a warning with the tag startupWarnings, and keeps its line until the process exits.
void log_startup_warning(const char *component, const char *msg);
// Works like log_recent() for these warnings.
int64_t log_startup_warnings(void (*fn)(void *ctx, const char *line, size_t len), void *ctx);

#endif
