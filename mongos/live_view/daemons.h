// The probes that the watchers of members and routers share.
//
// They use control connections, so an injected cut or delay does not hide a daemon. Only the functions that take an
// operation may yield.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_DAEMONS_H
#define SHARDLET_MONGOS_LIVE_VIEW_DAEMONS_H

#include "common/service/control/discovery.h"
#include "mongos/live_view/internal.h"

enum { SURVEY_POLL_MS = 20 }; // between two checks by a watcher that waits for another one

// The findings that one watcher needs from the other. The times are in loop_now_ms() time.
struct view_survey {
  int64_t replied_ms;        // the last reply of any daemon
  int64_t routers_probed_ms; // the start of the last complete round over the other routers, or 0
  size_t routers_replying, routers_failing;
  bool reaches_nobody;
  bool config_probed;  // `catalog_host` is valid
  char *catalog_host;  // the config server with the newest catalog, or NULL if none replies
  bson_t *router_rows; // the last reply from config.mongos, or NULL; it is kept while nobody watches
};

void survey_free(struct view_survey *s);
// Waits until another daemon has replied since a probe failed at `failed_ms`, or until the router has reported that it
// reaches nobody. Without this wait, a router that loses its network would first report the failures of the others.
void survey_await_cause(struct operation *op, const struct view *v, int64_t failed_ms);

// Sends an admin command to a daemon, and returns the reply in op's arena, even if it is an error. If no reply arrives,
// returns NULL and sets *failure to "unreachable" or "unresponsive".
const bson_t *view_probe(struct operation *op, struct view *v, const char *id, bool is_router, const bson_t *body,
                         const char **failure);
// Returns {<name>: 1}.
const bson_t *probe_command(struct arena *a, const char *name);
// Returns a date in milliseconds since 1970, or 0 if the field is no date.
int64_t reply_date(const bson_t *doc, const char *field);
// Runs discovery_read_catalog() on `catalog_host`. Returns NULL if there is no such host.
const bson_t *view_read_catalog(struct operation *op, const struct view *v, enum catalog_list list);

// Updates *kept, which the caller owns, with a daemon's reply to _shardletFaults. If `reply` is NULL, *kept retains only
// the faults that outlast the `failure` of the probe.
void faults_keep(bson_t **kept, const bson_t *reply, const char *failure);
// Appends the event fields cutFrom, delayMs and lagMs for the faults that are set.
void faults_add_fields(struct buf *to, const bson_t *faults);

#endif
