// The control requests `kill`, `pause`, `continue`, `revive` and `restart`. All functions may yield.
#ifndef SHARDLET_LAUNCHER_PROCESS_FAULTS_H
#define SHARDLET_LAUNCHER_PROCESS_FAULTS_H

#include "deploy/cli/cluster/fleet.h"

// Runs such a request, which must come from fault_options_read(). If a target has forwarded the request
// (common/tools/control/launcher_client.h), the reply precedes the fault and does not have its outcome.
[[nodiscard]] bool process_fault_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply,
                                     struct error *err);
// Waits until the signals of earlier requests have taken effect. A process stops some time after SIGSTOP was sent, so
// `continue` could otherwise skip it.
void process_faults_await(struct operation *op);

#endif
