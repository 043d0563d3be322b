// The fields that describe faults in events and in the rows of `shardlet status`. No function yields.
#ifndef SHARDLET_OBSERVER_FAULT_FIELDS_H
#define SHARDLET_OBSERVER_FAULT_FIELDS_H

#include "common/bson/doc.h"
#include "common/tools/control/daemon_status.h"

// Updates *kept, which the caller owns, with a daemon's reply to _shardletFaults. If `reply` is NULL, *kept retains only
// the faults that outlast the `failure` of the probe.
void faults_keep(bson_t **kept, const bson_t *reply, enum daemon_status failure);
// Copies one field, unless it is missing, false, 0 or empty.
void fault_copy(const bson_t *faults, const char *field, bson_t *to);
// Copies the fields of a row of `status --json` that the daemon itself reports (see also probe.h).
void faults_copy_own(const bson_t *faults, bson_t *to);
// Copies the same fields, and all others from which claims are derived.
void faults_copy_all(const bson_t *faults, bson_t *to);
// Returns a copy of `doc` with the fields of `changes`, in which null removes a field.
bson_t *fields_override(struct arena *a, const bson_t *doc, const bson_t *changes);

// These texts contain names that clients have chosen.
// Describes an element of clientCuts as --from does: "clients" or "app:NAME".
const char *client_cut_peer(struct arena *a, const bson_t *cut);
// Describes the field failCommand, such as "insert and update (error 91)".
const char *fail_command_text(struct arena *a, const bson_t *fail_command);

#endif
