// Documents of the database `local`, which are this member's own: no other member has them, and they can be written in
// every state, also before the set is initiated. Tools keep notes about a server there.
//
// They are few: all of them are in memory, and in one file of the data directory, which is written anew for each
// command. They have no indexes but that on _id. A collection of `local` that was created by name, or by an earlier
// version, is an ordinary one of the set instead.
#ifndef SHARDLET_NODE_LOCAL_DATABASE_H
#define SHARDLET_NODE_LOCAL_DATABASE_H

#include "common/node/node.h"

struct own_documents;

struct own_documents *own_documents_open(const char *dbpath, struct error *err);
void own_documents_free(struct own_documents *all); // NULL is allowed

// insert, update and delete of such a collection; r->ns names it.
bool own_insert(struct request *r, struct documents *docs, bson_t *reply, struct error *err);
bool own_update(struct request *r, struct documents *specs, bson_t *reply, struct error *err);
bool own_delete(struct request *r, struct documents *specs, bson_t *reply, struct error *err);
bool own_drop(struct request *r, bson_t *reply, struct error *err);

// Copies into the arena, in the order of insertion.
size_t own_documents_list(const struct node *n, struct arena *a, const char *ns, const bson_t ***docs);
// Calls fn with the name of each collection, without "local.".
void own_documents_each(const struct node *n, void (*fn)(void *ctx, const char *name), void *ctx);

#endif
