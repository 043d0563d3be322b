// The helpers that the commands on chunks share: their locks, the checks of requests, and the format of changelog rows.
#ifndef SHARDLET_CONFIGSVR_CHUNK_COMMANDS_H
#define SHARDLET_CONFIGSVR_CHUNK_COMMANDS_H

#include "configsvr/catalog/catalog_read.h"
#include "configsvr/catalog/chunk_table.h"

// The namespaces that a change of chunks locks. Besides config.chunks, it locks config.collections so that the
// collection cannot change meanwhile.
extern const char *const chunk_namespaces[2];

// Checks the epoch that the sender expects, and the timestamp unless it is 0. Fails with StaleEpoch if the collection
// has another generation.
[[nodiscard]] bool chunk_check_generation(const struct collection_type *c, const bson_oid_t *epoch, uint64_t timestamp,
                                          struct error *err);
// Appends the chunk as the field `name` of a changelog row's details, in the form {min, max, lastmod: {e, t, v}}.
void chunk_append_piece(bson_t *to, const char *name, const struct collection_type *coll, const struct chunk_type *c);
// Parses the bounds {min, max} of a request's range. Fails with BadValue if they do not form a range.
[[nodiscard]] bool chunk_parse_range(const bson_t *doc, struct arena *a, const bson_t **min, const bson_t **max,
                                     struct error *err);
// Merges the adjacent chunks of each shard, except jumbo chunks and across the bounds of zones. May yield. After an
// error, the merges that were committed remain.
[[nodiscard]] bool chunks_defragment(struct operation *op, struct config_server *cs, const char *ns, struct error *err);
// Copies a required field of the request, which must be a document.
[[nodiscard]] bool request_copy_doc(struct request *r, const char *field, const bson_t **out, struct error *err);
// Reads the namespace of a _configsvr command from its first field. Fails with InvalidNamespace unless it has the form
// "db.coll".
[[nodiscard]] bool request_namespace(const struct request *r, const char **ns, struct error *err);

#endif
