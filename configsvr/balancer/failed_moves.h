// Remembers the balancer's recent failed migrations, so that it tries other ranges and recipients first. It keeps the
// newest ones only, and forgets all when the term ends. No function yields.
#ifndef SHARDLET_CONFIGSVR_FAILED_MOVES_H
#define SHARDLET_CONFIGSVR_FAILED_MOVES_H

#include "configsvr/balancer/balancer_moves.h"
#include "configsvr/balancer/obstacles.h"

struct failed_moves *failed_moves_new(void);
void failed_moves_free(struct failed_moves *f);

void failed_moves_add(struct failed_moves *f, const struct ordered_move *m);
// Ends the donor's series of failures in the collection. The other failed migrations still wait for their turn.
void failed_moves_note_success(struct failed_moves *f, const struct ordered_move *m);
void failed_moves_forget(struct failed_moves *f, const char *ns);
// Forgets the failures of all collections that are not in the list.
void failed_moves_keep_only(struct failed_moves *f, const struct collection_view *list, size_t n);

bool failed_moves_has(const struct failed_moves *f, const char *ns);
// Returns the error with which the donor's last migration of the collection has failed, or NULL. Copy it before you yield.
const char *failed_moves_error(const struct failed_moves *f, const char *ns, const char *from);
// Returns the number of blocks for the collection's failures of the last minute. Stores the blocks with the newest first,
// unless `out` is NULL. A later call never finds more of them unless a failure is added.
size_t failed_moves_blocks(const struct failed_moves *f, struct arena *a, const char *ns, struct policy_block *out);
// Adds an obstacle for each donor whose last three migrations of a collection have failed.
void failed_moves_report(const struct failed_moves *f, struct obstacles *to);

#endif
