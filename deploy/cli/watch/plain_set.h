// Observes a replica set without a router. This process then probes the members itself, so no failure of a member
// interrupts the observation. Only the functions that take an operation may yield.
#ifndef SHARDLET_CLI_WATCH_PLAIN_SET_H
#define SHARDLET_CLI_WATCH_PLAIN_SET_H

#include "common/tools/observer/observer.h"
#include "deploy/cli/uri.h"

struct plain_set;

// Searches the hosts of the URI for a member of a replica set. If there is one, sets *set and keeps the picture up to
// date until plain_set_close(). Otherwise, or if there is a router, sets *set to NULL. A member of a shard counts only
// with `accepts_shard`. Fails with a sentence for the user if the set cannot be observed.
[[nodiscard]] bool plain_set_open(struct operation *op, const struct uri *uri, bool accepts_shard, struct evidence *p,
                                  struct plain_set **set, struct error *err);
// Does the same for a set whose members are known, even if none of them responds. `hosts` has their configured addresses,
// separated by commas.
struct plain_set *plain_set_open_known(struct operation *op, const struct uri *uri, const char *name, const char *hosts,
                                       struct evidence *p);
// Passes each later event of the observer to on_event(), with the fields `type` and `at`. The function must not yield.
void plain_set_forward_events(struct plain_set *s, void (*on_event)(void *ctx, const bson_t *event), void *ctx);
// Leaves the events `process` and `launcher` to the caller, who can ask the launcher even if no member responds.
void plain_set_skip_launcher(struct plain_set *s);
void plain_set_close(struct operation *op, struct plain_set *s);

const char *plain_set_name(const struct plain_set *s);
struct observer *plain_set_observer(struct plain_set *s);
// Returns the hosts that the members advertise to this client, separated by commas.
const char *plain_set_hosts(struct arena *a, const struct plain_set *s);
// Returns the address at which this process reaches a member.
const char *plain_set_address(const struct plain_set *s, const char *host);

#endif
