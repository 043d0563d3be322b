// The regions of a cluster. A member's region is its tag `region`, and a router's region is its option --region.
//
// A list of regions is a text such as "us,eu,ap", and NULL stands for no regions. No function yields.
#ifndef SHARDLET_SERVICE_REGIONS_H
#define SHARDLET_SERVICE_REGIONS_H

#include "common/base/arena.h"
#include "common/base/error.h"
#include "common/bson/doc.h"

// The name of the tag, and of the field in a row of config.mongos and in the reply to _shardletFaults.
#define REGION_FIELD "region"

// These checks apply to options, whereas rs.reconfig() accepts any string as a tag. They fail with BadValue.
[[nodiscard]] bool region_check_name(const char *name, struct error *err);
[[nodiscard]] bool regions_check_names(struct arena *a, const char *list, struct error *err);
// Checks that a replica set of this size has a member for each region.
[[nodiscard]] bool regions_check_size(const char *list, size_t members, struct error *err);

// Returns the region that the list deals to a position, which counts from 0. Returns NULL if `list` is NULL.
const char *regions_deal(struct arena *a, const char *list, size_t position);
// Returns the region to which a member moves when `list` replaces `former`. Returns NULL if the member stays in `current`,
// as it does if a user has moved it from the region that `former` dealt to it.
const char *regions_deal_again(struct arena *a, const char *former, const char *list, size_t position,
                               const char *current);

// Returns the region in an element of a configuration's `members`, or NULL. The result points into that document.
const char *region_of_member(const bson_t *member);
// Returns the region of the member with this host, or NULL. `config` may be NULL.
const char *region_in_config(const bson_t *config, const char *host);

// The option --regions of this member, or NULL. It is set before the member starts.
extern const char *regions_option;

// Sets the region of this process, which may be NULL. Copies the name.
void own_region_set(const char *region);
// Returns the region of this process, or NULL. The result is valid until the next yield.
const char *own_region(void);

#endif
