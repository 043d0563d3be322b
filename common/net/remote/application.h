// Connections of a tool that acts as an ordinary client.
#ifndef SHARDLET_REMOTE_APPLICATION_H
#define SHARDLET_REMOTE_APPLICATION_H

#include "common/net/remote/remote.h"

#define APPLICATION_DRIVER "shardlet client" // the driver's name in the handshake

// Works like remotes_new(), but the handshake is that of a driver. Client cuts and failCommand therefore apply.
struct remotes *application_remotes_new(struct loop *l, const char *app_name);

#endif
