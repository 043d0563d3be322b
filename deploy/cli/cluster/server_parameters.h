// Distributes the values of --setParameter among the daemons that have each parameter.
#ifndef SHARDLET_LAUNCHER_SERVER_PARAMETERS_H
#define SHARDLET_LAUNCHER_SERVER_PARAMETERS_H

#include "common/base/options.h"

enum { N_DAEMON_PROGRAMS = 3 };

struct server_parameters {
  const char **of_program[N_DAEMON_PROGRAMS]; // lists of "name=value" that end with NULL
  size_t n;                                   // the number of assignments given
};

// Runs each daemon (see programs.h) with --checkParameters to learn which of the assignments it accepts. Fails
// with BadValue if no daemon has a parameter or if a daemon rejects a value. Runs nothing if there are no assignments.
[[nodiscard]] bool server_parameters_read(struct arena *a, const struct options *o, const char *programs,
                                          struct server_parameters *p, struct error *err);
// Returns the assignments for "mongos", "configsvr" or "shardd", as a list that ends with NULL.
const char *const *server_parameters_of(const struct server_parameters *p, const char *program);

#endif
