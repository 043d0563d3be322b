// Control connections, which no injected cut or delay affects.
//
// The fault commands use them, so that every cut can be repaired. The watchers use them to observe a daemon behind a
// cut. The handshake's application name marks such a connection. It grants no privilege.
#ifndef SHARDLET_REMOTE_CONTROL_H
#define SHARDLET_REMOTE_CONTROL_H

#include "common/net/remote/remote.h"

#define CONTROL_APPLICATION "shardlet control"

// Returns the loop's pools of control connections. Call remotes_close() on them before the loop stops. Does not yield.
struct remotes *control_remotes(struct loop *l);

#endif
