// MongoDB's server parameters that shardlet does not implement.
#ifndef SHARDLET_SERVICE_IGNORED_PARAMETERS_H
#define SHARDLET_SERVICE_IGNORED_PARAMETERS_H

// Returns true if the parameter is accepted, at start and at run time, and has no effect. Check parameter_obstacle() first.
bool parameter_is_ignored(const char *name);

// Returns a sentence that explains why the parameter is rejected, if ignoring it would omit a protection or would start
// the daemon with different data. Returns NULL otherwise. `text` is the value given at startup, and NULL stands for any
// value that is true.
const char *parameter_obstacle(const char *name, const char *text);

// Returns true for a parameter of MongoDB that only some kinds of daemon have. The others accept it at start without an
// effect, because tools pass one list of arguments or one configuration file to several roles.
bool parameter_belongs_to_one_role(const char *name);

#endif
