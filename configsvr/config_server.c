// See config_server.h.
#include "configsvr/config_server.h"

#include "common/tools/control/discovery.h"

const char *config_connection_string(struct arena *a, const struct config_server *cs) {
  return discovery_connection_string(a, repl_config(cs->node.repl));
}
