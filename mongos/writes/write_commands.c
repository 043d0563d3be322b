// insert, update and delete: the commands themselves, and the table of the writing commands.
#include "mongos/writes/write_commands.h"

#include "common/query/buckets.h"
#include "common/service/requests/bucket_insert.h"
#include "mongos/writes/write_command.h"
#include "mongos/routing/shard_call.h"

[[nodiscard]] static bool run_write(struct request *r, enum write_kind kind, bson_t *reply, struct error *err) {
  struct write_command w;
  struct write_result result;
  if (!request_needs_collection(r, err)) return false;
  if (database_is_on_config(r->db)) return config_forward_write(r, reply, err);
  write_result_init(&result, r->op->arena);
  if (!write_command_parse(r, kind, &w, err) || !write_execute(r, &w, &result, err)) return false;
  write_result_append(&result, kind, w.ordered, reply);
  return true;
}

[[nodiscard]] static bool run_insert(struct request *r, bson_t *reply, struct error *err) {
  const char *series = r->coll ? buckets_owner(r->coll) : NULL;
  if (series && !database_is_on_config(r->db))
    return bucket_insert_run(r, router_of(r)->dispatcher, series, reply, err);
  return run_write(r, WRITE_INSERT, reply, err);
}

[[nodiscard]] static bool run_update(struct request *r, bson_t *reply, struct error *err) {
  return run_write(r, WRITE_UPDATE, reply, err);
}

[[nodiscard]] static bool run_delete(struct request *r, bson_t *reply, struct error *err) {
  return run_write(r, WRITE_DELETE, reply, err);
}

enum { WRITE = CMD_WRITE | CMD_TRANSACTION };

const struct command router_write_commands[] = {
    {"insert", NULL, WRITE, run_insert, "Inserts documents."},
    {"update", NULL, WRITE, run_update, "Updates documents."},
    {"delete", NULL, WRITE, run_delete, "Deletes documents."},
    {"findAndModify", "findandmodify", WRITE, run_find_and_modify, "Updates or deletes one document and returns it."},
    {"bulkWrite", NULL, WRITE | CMD_ADMIN_ONLY, run_bulk_write,
     "Inserts, updates and deletes documents in several collections."},
    {NULL, NULL, 0, NULL, NULL},
};
