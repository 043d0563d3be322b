// Reads the catalog's documents on the config server itself. These functions read the applied state, and do not yield.
#ifndef SHARDLET_CONFIGSVR_CATALOG_READ_H
#define SHARDLET_CONFIGSVR_CATALOG_READ_H

#include "common/sharding/catalog_types.h"
#include "common/sharding/shard_key.h"
#include "configsvr/catalog/settings.h"
#include "configsvr/config_server.h"

// These three succeed and clear *found if there is no such document. They fail if the document is damaged, and err
// names it.
[[nodiscard]] bool catalog_read_collection(struct config_server *cs, struct arena *a, const char *ns,
                                           struct collection_type *out, bool *found, struct error *err);
[[nodiscard]] bool catalog_read_database(struct config_server *cs, struct arena *a, const char *db,
                                         struct database_type *out, bool *found, struct error *err);
[[nodiscard]] bool catalog_read_shard(struct config_server *cs, struct arena *a, const char *name,
                                      struct shard_type *out, bool *found, struct error *err);
// Like the functions above, but the document must exist. Otherwise they fail with NamespaceNotSharded ("Expected
// collection <ns> to be sharded") or ShardNotFound ("Shard <x> not found").
[[nodiscard]] bool catalog_need_collection(struct config_server *cs, struct arena *a, const char *ns,
                                           struct collection_type *out, struct error *err);
[[nodiscard]] bool catalog_need_shard(struct config_server *cs, struct arena *a, const char *name,
                                      struct shard_type *out, struct error *err);
// Reads all shards in natural order, which is the order in which they were added.
[[nodiscard]] bool catalog_read_shards(struct config_server *cs, struct arena *a, struct shard_type **out, size_t *n,
                                       struct error *err);
// Reads a collection's zone ranges in the order of their lower bounds.
[[nodiscard]] bool catalog_read_tags(struct config_server *cs, struct arena *a, const char *ns, struct tag_type **out,
                                     size_t *n, struct error *err);
// Reads the balancer's settings from config.settings (settings.h).
[[nodiscard]] bool catalog_read_settings(struct config_server *cs, struct arena *a, struct balancer_settings *out,
                                         struct error *err);
// Finds the stored document with this string _id. Returns false if there is none.
bool catalog_read_doc(struct config_server *cs, struct arena *a, const char *ns, const char *id, const bson_t **doc);

// Returns a copy of `doc` in which the fields of `set` are replaced in place or appended. The fields in the
// NULL-terminated list `unset` are omitted.
const bson_t *doc_with(struct arena *a, const bson_t *doc, const bson_t *set, const char *const *unset);

#endif
