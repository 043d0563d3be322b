// The table of the CRUD commands.
#include "common/service/aggregation/map_reduce.h"
#include "common/node/catalog/views.h"
#include "common/bson/doc.h"
#include "common/node/crud/crud.h"
#include "common/node/internal.h"
#include "common/node/node.h"
#include "common/node/sessions/cursors.h"
#include "common/service/requests/bulk_write.h"

[[nodiscard]] static bool find_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, find_run);
}

[[nodiscard]] static bool count_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, count_run);
}

[[nodiscard]] static bool distinct_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, distinct_run);
}

// {aggregate, explain: true} is the older form of the explain command.
[[nodiscard]] static bool explain_by_flag(struct request *r, bson_t *reply, struct error *err) {
  return explain_command(r, r->body, "queryPlanner", reply, err);
}

[[nodiscard]] static bool aggregate_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, doc_bool(r->body, "explain", false) ? explain_by_flag : aggregate_run);
}

[[nodiscard]] static bool explain_through_views(struct request *r, bson_t *reply, struct error *err) {
  bson_t explained;
  if (doc_doc(r->body, "explain", &explained) && !strcmp(doc_first_key(&explained), "bulkWrite"))
    return bulk_explain(r, &explained, explain_run, reply, err);
  return map_reduce_explained(request_node(r)->dispatcher, r, err) && views_run(r, reply, err, explain_run);
}

[[nodiscard]] static bool map_reduce(struct request *r, bson_t *reply, struct error *err) {
  return map_reduce_run(request_node(r)->dispatcher, r, reply, err);
}

const struct command node_crud_commands[] = {
    {"insert", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, insert_run, "Inserts documents."},
    {"find", NULL, CMD_READ | CMD_VERSIONED | CMD_TRANSACTION, find_through_views,
     "Returns a cursor over the documents that match a filter."},
    {"getMore", NULL, CMD_TRANSACTION, cursor_get_more, "Returns the next batch of a cursor."},
    {"killCursors", NULL, CMD_TRANSACTION, cursor_kill_command, "Closes cursors."},
    {"update", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, update_run, "Updates documents."},
    {"delete", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, delete_run, "Deletes documents."},
    {"bulkWrite", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_TRANSACTION, bulk_write_run,
     "Inserts, updates and deletes documents in several collections."},
    {"findAndModify", "findandmodify", CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, find_and_modify_run,
     "Updates or deletes one document and returns it."},
    {"count", NULL, CMD_READ | CMD_VERSIONED, count_through_views, "Counts the documents that match a filter."},
    {"distinct", NULL, CMD_READ | CMD_VERSIONED | CMD_TRANSACTION, distinct_through_views,
     "Returns the distinct values of a field."},
    {"aggregate", NULL, CMD_READ | CMD_VERSIONED | CMD_TRANSACTION, aggregate_through_views,
     "Runs an aggregation pipeline."},
    {"mapReduce", "mapreduce", CMD_READ, map_reduce, "Aggregates documents with JavaScript functions."},
    {"filemd5", NULL, CMD_READ, file_md5_on_member, "Computes the checksum of a GridFS file."},
    {"explain", NULL, CMD_READ | CMD_VERSIONED, explain_through_views, "Returns the execution plan of a command."},
    {0},
};
