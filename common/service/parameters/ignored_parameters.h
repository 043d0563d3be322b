// MongoDB's server parameters that only tune something that shardlet does not have.
#ifndef SHARDLET_SERVICE_IGNORED_PARAMETERS_H
#define SHARDLET_SERVICE_IGNORED_PARAMETERS_H

#include <stdbool.h>

// Returns true if the parameter is accepted, at start and at run time, and has no effect.
bool parameter_is_ignored(const char *name);

// Returns true if only shards or only config servers have the parameter. MongoDB's mongod accepts such a parameter in
// both roles, and tools pass one list of arguments to all daemons.
bool parameter_belongs_to_one_role(const char *name);

#endif
