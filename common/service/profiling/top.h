// How much time commands spend on each collection: the `top` command.
#ifndef SHARDLET_SERVICE_TOP_H
#define SHARDLET_SERVICE_TOP_H

#include "common/service/requests/command.h"

struct top;

// The callback `exists` returns true if a collection exists. Only such collections get counters, which start with their
// first command.
struct top *top_new(bool (*exists)(void *ctx, const char *ns), void *ctx);
void top_free(struct top *t); // NULL is allowed
void top_count(struct top *t, const struct request *r, int64_t micros);
void top_append(struct top *t, bson_t *reply);

#endif
