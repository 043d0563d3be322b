// Reads and changes the table of cut links (common/net/remote/links.h). No function yields.
#ifndef SHARDLET_LAUNCHER_CUT_LINKS_H
#define SHARDLET_LAUNCHER_CUT_LINKS_H

#include "deploy/cli/cluster/fleet.h"

bool members_are_cut(const struct member *a, const struct member *b);
// Returns whether any link of the daemon is cut.
bool member_has_cuts(const struct member *m);
// Cuts or repairs the link in both directions.
void members_set_cut(const struct member *a, const struct member *b, bool cut);

#endif
