// The command that cuts applications off this daemon (common/net/server/client_cuts.h). Only client_cut_run() yields.
#ifndef SHARDLET_FAULTS_CLIENT_CUT_STATE_H
#define SHARDLET_FAULTS_CLIENT_CUT_STATE_H

#include "common/service/requests/command.h"

#define ALL_CLIENTS "clients"

// Returns "" for "clients", and NAME for "app:NAME". Returns NULL if `from` is NULL or names daemons.
const char *client_cut_application(const char *from);
// Fails with BadValue unless `from` is "clients", or "app:NAME" with a legal name.
[[nodiscard]] bool client_cut_check(const char *from, struct error *err);
// Runs {_shardletCutClients: FROM, cut, close}. The repair of "clients" includes the cuts of single applications. The
// reply has `changed`. If `for_ms` is not 0, the cut ends after that time.
[[nodiscard]] bool client_cut_run(struct request *r, int64_t for_ms, bson_t *reply, struct error *err);
// Appends `clientCuts` unless there are none.
void client_cut_append_state(bson_t *reply);

#endif
