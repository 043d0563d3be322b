// Reads a node's settings from its command line.
#ifndef SHARDLET_NODE_OPTIONS_H
#define SHARDLET_NODE_OPTIONS_H

#include "common/node/node.h"
#include "common/base/options.h"

// Fails if a required option is missing, or if the options are invalid for a member.
[[nodiscard]] bool node_options_check(const char *program, const struct options *o, struct error *err);

// Returns true on the server of the container image's initialization scripts, which ignores --replSet and its setting.
bool node_runs_init_scripts(void);
// Returns true if the node runs like MongoDB's mongod without --replSet. It is then the only member, and it does not
// present itself as a replica set.
bool node_is_standalone(const struct options *o);
const char *node_set_name(const struct options *o);

int node_port(const char *program, const struct options *o);
const char *const *node_bind_ips(struct arena *a, const struct options *o, size_t *n);
// Returns the host:port that the node advertises: the first address that it listens on, or else the machine's name.
const char *node_host_port(struct arena *a, const char *program, const struct options *o);
// Returns the host:port that rs.initiate() gives this member if it has no configuration. As in MongoDB, it prefers a bound
// address that other machines can reach, and then the machine's name if all interfaces are bound.
const char *node_default_member(struct arena *a, const char *program, const struct options *o);
const char *const *node_initiate_hosts(struct arena *a, const struct options *o, size_t *n); // --initiate; *n = 0: none

#endif
