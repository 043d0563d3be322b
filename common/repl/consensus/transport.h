// Carries Raft's messages between the members of a set. Each direction has its own connection, which the sender opens.
#ifndef SHARDLET_REPL_TRANSPORT_H
#define SHARDLET_REPL_TRANSPORT_H

#include "common/repl/consensus/consensus.h"
#include "common/repl/consensus/report.h"
#include "common/repl/consensus/roll_call.h"
#include "common/repl/repl.h"

struct transport;

typedef void transport_receiver(struct repl *r, const struct consensus_message *m);

// Reports that the connection on which this member received messages from member `id` has closed.
typedef void transport_closed(struct repl *r, uint64_t id);

struct transport *transport_new(struct repl *r, transport_receiver *receive, transport_closed *closed);
void transport_reset(struct transport *t); // Closes all connections. Call it when the set's id changes.
void transport_free(struct transport *t);  // Closes all connections. Accepts NULL.
// Fills in the message's entries or snapshot, and sends it. Drops the message if there is no connection, because Raft
// will send it again.
void transport_send(struct transport *t, const struct consensus_message *m);
// Holds back Raft's messages while a term or vote is written. transport_release() reports that `votes` such writes are
// durable, and sends the messages when none is left.
void transport_hold(struct transport *t);
void transport_release(struct transport *t, size_t votes);
// Returns the loop_now_ms() of the member's last message, or -1 if there has been none.
int64_t transport_heard(const struct transport *t, uint64_t id);
// Returns true if the member has an open connection to this one.
bool transport_is_connected(const struct transport *t, uint64_t id);
// Returns true if the member is connected, is not silent and has recently answered a ping. Messages then pass in both
// directions, and transport_report() has a result.
bool transport_reaches(const struct transport *t, uint64_t id);
// Returns true if the last report of any member has a level of space below `needed`.
bool transport_any_lacks_space(const struct transport *t, enum space_level needed);
// Returns the last measured round-trip time to a member, or 0 if there is none.
int64_t transport_round_trip_ms(const struct transport *t, uint64_t id);
// Returns the reason if the process at a member's address belongs to another set or is too old, and NULL otherwise.
const char *transport_mismatch(const struct transport *t, uint64_t id);

// Returns the member's last report, or NULL if there is none.
const struct report *transport_report(const struct transport *t, uint64_t id);
// Adds each member of the list as a peer, so that it receives reports, and logs the changes of their states. Removes
// the silent peers that are no longer in the list, which would otherwise accumulate because Raft ids are never reused.
void transport_keep(struct transport *t, const struct members *m);
void transport_tell(struct transport *t, uint64_t id); // Sends a report to a member, or to all members if `id` is 0.

// Returns true if the connected voters are a majority of the voters together with this member.
bool transport_can_call_roll(const struct transport *t, const struct members *m);
// Sends a roll call to these voters. Their answers are recorded in r->roll_call, and they signal r->progressed.
void transport_call_roll(struct transport *t, const struct members *m, const struct roll_call_frame *call);

#endif
