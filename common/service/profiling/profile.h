// Measures commands for the log's "Slow query" lines, the profiler and the counters of serverStatus. Each dispatcher
// has one struct profile, whose parts are implemented in this folder.
#ifndef SHARDLET_SERVICE_PROFILE_H
#define SHARDLET_SERVICE_PROFILE_H

#include "common/base/options.h"
#include "common/service/requests/command.h"
#include "common/service/profiling/query_counters.h"
#include "common/service/profiling/report.h"
#include "common/service/profiling/top.h"

enum command_family { FAMILY_READ, FAMILY_WRITE, FAMILY_COMMAND, FAMILY_TRANSACTION, COMMAND_FAMILIES };

struct profile {
  int64_t slow_ms;    // commands that take at least this long are logged; if it is negative, all are
  double sample_rate; // the fraction of the slow commands that is logged
  int default_level;  // the profiling level of a database for which none was set
  struct {
    int64_t ops, micros, running;
  } families[COMMAND_FAMILIES];
  int64_t failed; // the number of failed commands
  int64_t sorted; // the number of commands that had to sort because no index provided the order
  int64_t since_us;
  bool routes;
  struct effort effort; // the total of all commands
  struct outcome documents;
  struct query_counters counters;
  struct profiler *profiler;   // profiling/profiler.h
  struct query_stats *queries; // profiling/query_stats.h; NULL before profile_configure()
  struct top *top; // Counts the time by collection, unless it is NULL. The daemon sets it, and profile_free() frees it.
};

void profile_init(struct profile *p, bool routes);
// Applies the daemon's command line `o`. `query_stats_rate` points to the parameter's variable, which must outlive `p`.
void profile_configure(struct profile *p, const struct options *o, const int64_t *query_stats_rate);
void profile_free(struct profile *p);
void profile_begin(struct profile *p, const struct command *c);
void profile_end(struct profile *p, const struct request *r, int64_t micros, const bson_t *reply, bool ok);
// Logs the command if it was slow, and passes it to the profiler. `err` is NULL on success, and `reply` is the reply as
// it is sent.
void profile_log(const struct profile *p, const struct request *r, int64_t micros, const bson_t *reply,
                 const struct error *err);

// Implements the `profile` command.
[[nodiscard]] bool profile_set(struct profile *p, const struct request *r, bson_t *reply, struct error *err);
// Appends the sections of serverStatus().metrics that count queries and documents.
void profile_append_metrics(const struct profile *p, bson_t *metrics);
// Appends the sections opLatencies, globalLock, asserts and extra_info of serverStatus.
void profile_append_status(const struct profile *p, bson_t *reply);

#endif
