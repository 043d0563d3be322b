// The life cycle that all daemons share: options, log, pid file, --fork, signals and a clean shutdown.
#ifndef SHARDLET_SERVICE_DAEMON_H
#define SHARDLET_SERVICE_DAEMON_H

#include "common/base/options.h"
#include "common/base/version.h"
#include "common/net/loop/operation.h"

struct daemon {
  const char *program, *summary;
  const struct option *own_options;
  // Sets the daemon up and returns. It is called in the event loop's first fiber. If it fails, the process writes the
  // error to stderr and to the log, and exits with MongoDB's code: 2 for the options, 48 for the address, 100 for the
  // data directory, and otherwise 1.
  bool (*start)(struct operation *op, struct loop *l, const struct options *o, void **state, struct error *err);
  // Stops the daemon after SIGTERM, SIGINT or daemon_shutdown(). It runs in a fiber, and it must end all other fibers.
  // The process then exits with 0. If it receives the same signal again meanwhile, it exits at once with 1.
  void (*stop)(struct operation *op, void *state);
  // Lets the clients' work finish, or runs quiesce mode, before stop(); NULL if there is no such phase. SIGINT skips it, and a second signal
  // kills its operation.
  void (*quiesce)(struct operation *op, void *state);
};

int daemon_main(const struct daemon *d, int argc, char **argv);
void daemon_shutdown(struct loop *l); // Begins a clean shutdown, for the `shutdown` command.

#endif
