// The option --regions of `shardlet up`. The members apply it themselves (common/repl/members/region_tags.h).
//
// The list has its own file, because earlier releases reject an unknown stored setting, and rewrite cluster.shape.
#ifndef SHARDLET_LAUNCHER_REGION_LAYOUT_H
#define SHARDLET_LAUNCHER_REGION_LAYOUT_H

#include "deploy/cli/cluster/fleet.h"

#define REGIONS_FILE "cluster.regions"

// Sets s->regions and s->former_regions from the option and the directory, once the other settings have the cluster's shape.
[[nodiscard]] bool region_layout_read(struct arena *a, const struct options *o, struct settings *s, struct error *err);
// Stores s->regions in the working directory.
[[nodiscard]] bool region_layout_keep(struct arena *a, const struct settings *s, struct error *err);
// If the regions have changed, waits up to ten seconds for the new tags. Warns of the members that stay elsewhere. May yield.
void region_layout_await(struct operation *op, struct fleet *f);

#endif
