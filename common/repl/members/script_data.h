// The data of the container image's initialization scripts, on a member whose set is not initiated yet.
//
// The scripts run on a standalone server, often on every member of a future set. As in MongoDB, the member that receives
// replSetInitiate keeps its data, and the other members replace theirs. The data of any other standalone server is never
// replaced (standalone.h).
//
// The scripts' server stores its Raft term in a note. Every later server that can accept writes raises the term, which
// invalidates the note. If a member starts with --replSet and a valid note, it does not start its hidden Raft group. It
// behaves like a new member, except that the scripts' users can authenticate, until one of these commands arrives:
//
//   replSetInitiate   The member starts the hidden group, and converts it into the set.
//   _raftBootstrap    The member switches to an empty store and an empty log, and joins the other member's set.
#ifndef SHARDLET_REPL_SCRIPT_DATA_H
#define SHARDLET_REPL_SCRIPT_DATA_H

#include "common/repl/repl.h"

#define SCRIPT_DATA_NOTE "scriptData" // {term}

struct log_found;

// Records that this standalone server's writes are those of the scripts. Does nothing if the server already has data
// other than the root user. Call it on the primary, before the scripts start. May yield.
void script_data_mark(struct operation *op, struct repl *r);

// Returns true if `note`, which may be NULL, is valid for this log.
bool script_data_is_marked(const bson_t *note, const struct log_found *found);
// Leaves the member outside its hidden group. Takes over the contents of `found`. `generation` is the store's.
void script_data_hold(struct repl *r, struct log_found *found, uint64_t generation);
void script_data_free(struct repl *r); // Does nothing unless the member holds such data.

// The following functions require r->script_data.

// Returns the term in which the member would lead after script_data_keep().
int64_t script_data_next_term(const struct repl *r);
// Starts the hidden group. May yield.
[[nodiscard]] bool script_data_keep(struct operation *op, struct repl *r, struct error *err);
// Keeps the note valid while script_data_keep() raises the term. Both must be in one write of the log.
void script_data_renew(struct repl *r, uint64_t term);
// Turns the member into a new one. A failure changes nothing, and a crash leaves either state. May yield.
[[nodiscard]] bool script_data_discard(struct operation *op, struct repl *r, struct error *err);

#endif
