// BSON symbols as collection names. Ruby's driver sends one for a command such as {create: :orders}. The dispatcher
// converts that name to a string, so that the access checks and the handlers read the same name.
#ifndef SHARDLET_SERVICE_REQUESTS_SYMBOLS_H
#define SHARDLET_SERVICE_REQUESTS_SYMBOLS_H

#include "common/service/requests/command.h"

// Returns a copy of the message in `a` if its command, or the command that it explains, has a symbol as its collection's
// name and MongoDB accepts one there. The copy has a string instead. Otherwise returns `m`. Does not yield.
const struct message *symbols_convert_name(struct arena *a, const struct message *m, bool on_router);

#endif
