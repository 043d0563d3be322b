// The names and addresses of the daemons of a cluster without a launcher.
//
// A daemon's id is the "host:port" of its replica set's configuration, or of its row in config.mongos. A result is one of
// the arguments, or it is allocated from the arena.
#ifndef SHARDLET_FAULTS_DAEMON_NAMES_H
#define SHARDLET_FAULTS_DAEMON_NAMES_H

#include "common/net/remote/remote.h"

// Returns true if this process runs in the project's container image.
bool runs_in_container(void);
// Returns true if that container belongs to a Kubernetes pod.
bool runs_in_pod(void);
// Returns "kubectl", followed by the option for this pod's namespace if the namespace is known.
const char *kubectl_command(struct arena *a);
const char *own_hostname(struct arena *a);
// Returns a random number that identifies this process. Containers can share both a host name and a process id.
int64_t own_instance(void);
bool is_loopback_host(const char *host);
// Returns the id without the default port, and without the domain of a Kubernetes Service.
const char *short_host(struct arena *a, const char *id);
// Names a member on this machine as the launcher does ("sh1-2"), and any other member by its host. `index` counts from 0.
const char *member_name(struct arena *a, const char *replica_set, const char *id, size_t index, size_t members);
// Returns the loopback address of a router on this machine, because a router listens only there by default.
const char *router_address(struct arena *a, const char *id);

// Runs a command on a daemon through a control connection, as remote_call() does. May yield.
[[nodiscard]] bool control_call(struct operation *op, const char *id, bool is_router,
                                const struct remote_command *command, const bson_t **reply, struct error *err);

#endif
