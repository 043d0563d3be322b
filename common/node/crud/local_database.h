// The documents of the `local` database, which belong to this member alone. They are not replicated, and they can be
// written in every state, even before the set is initiated. Tools keep notes about a server there.
//
// There are few of them, so they are all kept in memory and in one file of the data directory, which each command
// rewrites. They have only the _id index. A collection of `local` that was created explicitly, or by an earlier
// version, is an ordinary replicated collection instead.
#ifndef SHARDLET_NODE_LOCAL_DATABASE_H
#define SHARDLET_NODE_LOCAL_DATABASE_H

#include "common/node/node.h"

struct own_documents;

[[nodiscard]] struct own_documents *own_documents_open(const char *dbpath, struct error *err);
void own_documents_free(struct own_documents *all); // NULL is allowed

// These functions run insert, update, delete and drop on the collection r->ns.
[[nodiscard]] bool own_insert(struct request *r, struct documents *docs, bson_t *reply, struct error *err);
[[nodiscard]] bool own_update(struct request *r, struct documents *specs, bson_t *reply, struct error *err);
[[nodiscard]] bool own_delete(struct request *r, struct documents *specs, bson_t *reply, struct error *err);
[[nodiscard]] bool own_drop(struct request *r, bson_t *reply, struct error *err);

// Copies the collection's documents into the arena, in the order of insertion, and returns their number.
size_t own_documents_list(const struct node *n, struct arena *a, const char *ns, const bson_t ***docs);
// Calls fn with the name of each collection, without "local.".
void own_documents_each(const struct node *n, void (*fn)(void *ctx, const char *name), void *ctx);

#endif
