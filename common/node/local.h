// Lets a node read and write its own collections, mostly those of `config`. These functions bypass the wire protocol
// and the sharding checks.
#ifndef SHARDLET_NODE_LOCAL_H
#define SHARDLET_NODE_LOCAL_H

#include "common/node/node.h"

// These functions read the applied data and do not yield. They copy their results into the arena.
bool local_find_one(struct node *n, struct arena *a, const char *ns, const bson_t *filter, const bson_t **doc);
bool local_find_id(struct node *n, struct arena *a, const char *ns, const bson_value_t *id, const bson_t **doc);
// Uses an index if the filter restricts a prefix of one. A limit of 0 returns all matches. `sort` may be NULL.
size_t local_find(struct node *n, struct arena *a, const char *ns, const bson_t *filter, const bson_t *sort,
                  size_t limit, const bson_t ***docs);
int64_t local_count(struct node *n, const char *ns, const bson_t *filter);

// Locks a document for this write, and waits while another write is changing it. May yield, in which case the changes
// that the write already has are proposed. Read the document only after this call.
[[nodiscard]] bool local_lock(struct operation *op, struct node *n, struct write *w, const char *ns,
                              const bson_value_t *id, struct error *err);

// These functions add a change to a write, which the caller proposes. local_put() replaces the document with the same
// _id, and it creates a missing collection in the same entry. Do not yield between the first call and the proposal,
// except in local_lock().
// Both take the document's lock unless this write already holds it. They fail with WriteConflict (112) if another write
// is changing the document, so call local_lock() first if you want to wait instead.
[[nodiscard]] bool local_put(struct node *n, struct write *w, const char *ns, const bson_t *doc, struct error *err);
[[nodiscard]] bool local_delete(struct node *n, struct write *w, const char *ns, const bson_value_t *id,
                                struct error *err); // also succeeds if the document does not exist

// These functions write one document and wait until the change is applied.
[[nodiscard]] bool local_put_now(struct operation *op, struct node *n, const char *ns, const bson_t *doc,
                                 struct error *err);
[[nodiscard]] bool local_delete_now(struct operation *op, struct node *n, const char *ns, const bson_value_t *id,
                                    struct error *err);
// Adds the declaration of an internal collection's index to the write, unless the index already exists.
[[nodiscard]] bool local_ensure_index(struct node *n, struct write *w, const char *ns, const bson_t *key, bool unique,
                                      struct error *err);

#endif
