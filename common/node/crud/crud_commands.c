// The table of the CRUD commands.
#include "common/node/catalog/views.h"
#include "common/node/crud/crud.h"
#include "common/node/node.h"
#include "common/node/sessions/cursors.h"

static bool find_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, find_run);
}

static bool count_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, count_run);
}

static bool distinct_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, distinct_run);
}

static bool aggregate_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, aggregate_run);
}

static bool explain_through_views(struct request *r, bson_t *reply, struct error *err) {
  return views_run(r, reply, err, explain_run);
}

const struct command node_crud_commands[] = {
    {"insert", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, insert_run, "adds documents"},
    {"find", NULL, CMD_READ | CMD_VERSIONED | CMD_TRANSACTION, find_through_views, "reads documents"},
    {"getMore", NULL, CMD_TRANSACTION, cursor_get_more, "the next batch of a cursor"},
    {"killCursors", NULL, CMD_TRANSACTION, cursor_kill_command, "ends cursors"},
    {"update", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, update_run, "changes documents"},
    {"delete", NULL, CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, delete_run, "removes documents"},
    {"findAndModify", "findandmodify", CMD_WRITE | CMD_VERSIONED | CMD_TRANSACTION, find_and_modify_run,
     "changes one document and returns it"},
    {"count", NULL, CMD_READ | CMD_VERSIONED, count_through_views, "counts documents"},
    {"distinct", NULL, CMD_READ | CMD_VERSIONED | CMD_TRANSACTION, distinct_through_views,
     "the different values of a field"},
    {"aggregate", NULL, CMD_READ | CMD_VERSIONED | CMD_TRANSACTION, aggregate_through_views, "runs a pipeline"},
    {"explain", NULL, CMD_READ | CMD_VERSIONED, explain_through_views, "how a command is answered"},
    {0},
};
