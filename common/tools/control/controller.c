#include "common/tools/control/controller.h"

void controller_announce(const struct controller *c, const char *event, const struct roster_daemon *d,
                         const char *text) {
  if (c->announce) c->announce(c, event, d, text);
}
