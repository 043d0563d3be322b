// The handlers of the node's command tables, by family.
#ifndef SHARDLET_NODE_COMMANDS_H
#define SHARDLET_NODE_COMMANDS_H

#include "common/service/requests/command.h"
#include "common/store/store.h"

// --- ddl ---
[[nodiscard]] bool create_run(struct request *r, bson_t *reply, struct error *err);
// Checks the options of a create command. Fails if an option is unsupported or invalid.
[[nodiscard]] bool create_options_check(struct arena *a, const char *ns, const bson_t *body, struct error *err);
// Checks that the existing collection has the options of this create command. Fails with NamespaceExists otherwise.
[[nodiscard]] bool create_is_same(struct arena *a, const struct collection *there, const bson_t *command,
                                  struct error *err);
[[nodiscard]] bool drop_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool drop_database_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool rename_collection_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool coll_mod_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool create_indexes_run(struct request *r, bson_t *reply, struct error *err);
// Works like create_indexes_run(), but does not wait for the builds. If there are any, the reply lists them in
// `builds`.
[[nodiscard]] bool declare_indexes_run(struct request *r, bson_t *reply, struct error *err);
// Waits for the index builds in the command's `builds` field, if it has one, and then for its write concern.
[[nodiscard]] bool await_definition_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool drop_indexes_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool list_indexes_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool list_collections_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool list_databases_run(struct request *r, bson_t *reply, struct error *err);

// --- statistics ---
[[nodiscard]] bool coll_stats_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool db_stats_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool data_size_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool validate_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool server_status_run(struct request *r, bson_t *reply, struct error *err);

// --- diagnostics ---
[[nodiscard]] bool hello_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool current_op_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool kill_op_run(struct request *r, bson_t *reply, struct error *err);

#endif
