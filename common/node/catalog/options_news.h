// Reports a replacement of a collection's options to readers of the log, as the collMod command that has this effect.
#ifndef SHARDLET_NODE_OPTIONS_NEWS_H
#define SHARDLET_NODE_OPTIONS_NEWS_H

#include "common/store/change.h"

// Adds the announcement for the new `options` of `c`. Allocates from `a`. Does not yield.
void options_announce(struct arena *a, struct change_list *l, const struct collection *c, const bson_t *options);

#endif
