// How long commands take: the log's "Slow query" lines, the `profile` command that sets their threshold, and what
// serverStatus says of latencies. One a dispatcher.
#ifndef SHARDLET_NET_PROFILE_H
#define SHARDLET_NET_PROFILE_H

#include "common/net/command.h"
#include "common/net/top.h"

enum command_family { FAMILY_READ, FAMILY_WRITE, FAMILY_COMMAND, COMMAND_FAMILIES };

struct profile {
  int64_t slow_ms;    // commands that take as long are logged; below 0: all are
  double sample_rate; // the part of them that is
  struct {
    int64_t ops, micros, running;
  } families[COMMAND_FAMILIES];
  int64_t failed; // commands
  int64_t since_us;
  struct top *top; // its owner's to set, goes with the dispatcher; NULL: not counted by collection
};

void profile_init(struct profile *p);
void profile_begin(struct profile *p, const struct command *c);
void profile_end(struct profile *p, const struct request *r, int64_t micros, bool ok);
// Logs the command when it was slow. err NULL: it went well. reply: as it goes out.
void profile_log(const struct profile *p, const struct request *r, int64_t micros, const bson_t *reply,
                 const struct error *err);

// The `profile` command. err CommandNotSupported: what MongoDB writes into system.profile is not written here.
bool profile_set(struct profile *p, bool routes, const struct request *r, bson_t *reply, struct error *err);
// opLatencies, globalLock and asserts of serverStatus.
void profile_append_status(const struct profile *p, bson_t *reply);

#endif
