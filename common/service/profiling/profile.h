// What commands take: the log's "Slow query" lines, the profiler, and the counts of serverStatus. One a dispatcher;
// its parts are in profiling/.
#ifndef SHARDLET_SERVICE_PROFILE_H
#define SHARDLET_SERVICE_PROFILE_H

#include "common/base/options.h"
#include "common/service/requests/command.h"
#include "common/service/profiling/query_counters.h"
#include "common/service/profiling/report.h"
#include "common/service/profiling/top.h"

enum command_family { FAMILY_READ, FAMILY_WRITE, FAMILY_COMMAND, FAMILY_TRANSACTION, COMMAND_FAMILIES };

struct profile {
  int64_t slow_ms;    // commands that take as long are logged; below 0: all are
  double sample_rate; // the part of them that is
  int default_level;  // of a database for which no level was set
  struct {
    int64_t ops, micros, running;
  } families[COMMAND_FAMILIES];
  int64_t failed; // commands
  int64_t sorted; // commands, for want of an index
  int64_t since_us;
  bool routes;
  struct effort effort; // of all commands
  struct outcome documents;
  struct query_counters counters;
  struct profiler *profiler;   // profiling/profiler.h
  struct query_stats *queries; // profiling/query_stats.h; NULL before profile_configure()
  struct top *top;             // its owner's to set, goes with the dispatcher; NULL: not counted by collection
};

void profile_init(struct profile *p, bool routes);
// o: the daemon's command line. query_stats_rate: the parameter's value, where it stays.
void profile_configure(struct profile *p, const struct options *o, const int64_t *query_stats_rate);
void profile_free(struct profile *p);
void profile_begin(struct profile *p, const struct command *c);
void profile_end(struct profile *p, const struct request *r, int64_t micros, const bson_t *reply, bool ok);
// Logs the command when it was slow, and gives it to the profiler. err NULL: it went well. reply: as it goes out.
void profile_log(const struct profile *p, const struct request *r, int64_t micros, const bson_t *reply,
                 const struct error *err);

// The `profile` command.
bool profile_set(struct profile *p, const struct request *r, bson_t *reply, struct error *err);
// Appends the sections of serverStatus().metrics that count queries and documents.
void profile_append_metrics(const struct profile *p, bson_t *metrics);
// opLatencies, globalLock, asserts and extra_info of serverStatus.
void profile_append_status(const struct profile *p, bson_t *reply);

#endif
