// The handlers of the CRUD commands, as the command table names them.
#ifndef SHARDLET_NODE_CRUD_H
#define SHARDLET_NODE_CRUD_H

#include "common/service/requests/command.h"

bool find_run(struct request *r, bson_t *reply, struct error *err);
bool insert_run(struct request *r, bson_t *reply, struct error *err);
bool update_run(struct request *r, bson_t *reply, struct error *err);
bool bulk_write_run(struct request *r, bson_t *reply, struct error *err);
bool delete_run(struct request *r, bson_t *reply, struct error *err);
bool find_and_modify_run(struct request *r, bson_t *reply, struct error *err);
bool count_run(struct request *r, bson_t *reply, struct error *err);
bool distinct_run(struct request *r, bson_t *reply, struct error *err);
bool file_md5_on_member(struct request *r, bson_t *reply, struct error *err);
bool aggregate_run(struct request *r, bson_t *reply, struct error *err);
bool explain_run(struct request *r, bson_t *reply, struct error *err);

// Builds the explain output for `command`, for both the explain command and {explain: true}.
bool explain_command(struct request *r, const bson_t *command, const char *verbosity, bson_t *reply, struct error *err);
// Returns the namespace of an aggregate command, which is "db.$cmd.aggregate" if it has no collection. Returns NULL on
// failure.
const char *aggregate_namespace(const struct request *r, const bson_iter_t *first, struct arena *a, struct error *err);

#endif
