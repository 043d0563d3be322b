// The declarations that the files of this folder share.
#ifndef SHARDLET_NODE_TESTING_INTERNAL_H
#define SHARDLET_NODE_TESTING_INTERNAL_H

#include "common/node/internal.h"
#include "common/node/tools/member_testing.h"
#include "common/tools/tracker/injector.h"

struct member_testing {
  struct tracker *tracker;
  bson_t *settings;     // the document in force, with its version
  struct map *sessions; // the set of the sessions that have used a transaction number since the last change of role
  bool may_be_outdated; // another member may have newer settings
  bool has_served;      // an application has used this member
  bool has_unsaved_records;
  bool is_marked;         // saved_records_mark() says that the file may lack a finding
  int64_t saved_evidence; // the amount of evidence at the last save (state.c)
  int64_t save_budget_us; // the processor time that requests may still spend on saving
};

// --- state.c ---

// Returns the member's state, and creates it at the first call. Does not yield.
struct member_testing *member_testing_of(struct node *n);
// Puts a document of settings into force if its version is newer. `begins_recording` means that the command which turns
// on recording has not returned yet, so that this member has missed no request. Does not yield.
void member_adopt_settings(struct member_testing *m, const bson_t *settings, bool begins_recording);
// Sends the settings to the other members, and adopts newer ones from their replies. Yields.
void member_exchange_settings(struct operation *op, struct node *n, bool begins_recording);
// Sends an admin command to the other members, and returns their number. The replies are in the operation's arena. Yields.
size_t other_members_call(struct operation *op, struct node *n, const bson_t *body, struct peer_reply **replies);
// Records the findings for the aborted transactions whose retry is overdue, or for all if `final` is set. Does not yield.
void member_settle(struct member_testing *m, bool final);
// Appends the field `history`, which accompanies the records in a reply and in a file.
void member_append_history(const struct member_testing *m, bson_t *out);
void member_save_records(struct member_testing *m); // Logs a failure. Does not yield.
// Saves the records if they have new evidence for a finding, or else marks them as unsaved. Does not yield.
void member_secure_evidence(struct member_testing *m);

// --- crashes.c ---

// Kills this process if the request is the operation that the seed selects. Does not yield.
void crash_if_selected(struct member_testing *m, const struct request *r);

#endif
