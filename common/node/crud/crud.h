// The handlers of the CRUD commands, as the command table names them.
#ifndef SHARDLET_NODE_CRUD_H
#define SHARDLET_NODE_CRUD_H

#include "common/service/requests/command.h"

[[nodiscard]] bool find_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool insert_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool update_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool bulk_write_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool delete_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool find_and_modify_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool count_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool distinct_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool file_md5_on_member(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool aggregate_run(struct request *r, bson_t *reply, struct error *err);
[[nodiscard]] bool explain_run(struct request *r, bson_t *reply, struct error *err);

// Builds the explain output for `command`, for both the explain command and {explain: true}.
[[nodiscard]] bool explain_command(struct request *r, const bson_t *command, const char *verbosity, bson_t *reply,
                                   struct error *err);
// Returns the namespace of an aggregate command, which is "db.$cmd.aggregate" if it has no collection. Returns NULL on
// failure.
[[nodiscard]] const char *aggregate_namespace(const struct request *r, const bson_iter_t *first, struct arena *a,
                                              struct error *err);

#endif
