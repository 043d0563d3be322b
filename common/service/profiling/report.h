// The report on a finished command, which becomes a document of system.profile or a "Slow query" line of the log.
#ifndef SHARDLET_SERVICE_REPORT_H
#define SHARDLET_SERVICE_REPORT_H

#include "common/service/requests/command.h"

enum { REPORT_COMMAND_BYTES = 10 * 1024 }; // fields of a command that do not fit are left out

struct outcome { // the numbers of documents that writes have affected
  int64_t inserted, matched, modified, upserted, deleted;
};
void outcome_add(struct outcome *to, const struct request *r, const bson_t *reply);
// Reads the number of documents in a reply's batch, and the id of its cursor. Returns false if the reply has no cursor.
bool report_batch(const bson_t *reply, int64_t *documents, int64_t *id);

// Appends op, ns, appName and planSummary. The command may still be running.
void report_subject(const struct request *r, bson_t *out);
// Appends the whole report in the format of system.profile. `err` is NULL on success.
void report_command(const struct request *r, int64_t micros, const bson_t *reply, const struct error *err, bson_t *out);
void report_log(const struct request *r, const bson_t *report);
// Refuses a filter on a field that no report has.
[[nodiscard]] bool report_check_filter(const bson_t *filter, struct error *err);

// Logs a slow step of the event loop with the command that `op` runs. `op` may be NULL. See common/net/loop/steps.h.
struct operation;
void report_slow_step(const struct operation *op, int64_t ms, bool paused);

#endif
