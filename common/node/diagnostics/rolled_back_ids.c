#include "common/node/diagnostics/rolled_back_ids.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc_array.h"
#include "common/node/internal.h"
#include "common/workload/watch_database.h"

enum { MAX_IDS = 10000 };

struct search {
  struct map *wanted;  // the ids that have not been found yet
  struct map *visited; // the directories that have been read
  struct bson_array found;
};

[[nodiscard]] static bool read_ids(const struct request *r, struct search *s, struct error *err) {
  bson_t ids;
  if (!doc_doc(r->body, "ids", &ids) || bson_count_keys(&ids) > MAX_IDS)
    return error_set(err, ERR_BadValue, "ids must be an array of at most %d integers", MAX_IDS);
  for (bson_iter_t it = doc_iter(&ids); bson_iter_next(&it);) {
    int64_t id;
    if (!value_is_integral(bson_iter_value(&it), &id))
      return error_set(err, ERR_BadValue, "ids must contain only integers");
    (void)map_put(s->wanted, &id, sizeof id, s);
  }
  return true;
}

// Searches one rollback file. A damaged file is read up to the damage.
[[nodiscard]] static bool search_file(struct operation *op, struct search *s, const char *path, struct error *err) {
  bson_reader_t *reader = bson_reader_new_from_file(path, NULL);
  if (!reader) return error_set(err, ERR_OperationFailed, "Cannot open the rollback file %s", path);
  bool ok = true;
  for (const bson_t *doc; ok && (doc = bson_reader_read(reader, NULL));) {
    bson_value_t value;
    int64_t id;
    if (!doc_validate(bson_get_data(doc), doc->len, &(struct error){0})) break;
    if (doc_value(doc, "_id", &value) && value_is_integral(&value, &id) && map_remove(s->wanted, &id, sizeof id))
      bson_array_add_value(&s->found, value_int64(id));
    ok = op_yield_if_due(op, err);
  }
  bson_reader_destroy(reader);
  return ok;
}

// Searches all files of a collection, because the history lists only those of the last rollbacks.
[[nodiscard]] static bool search_directory(struct operation *op, struct search *s, const char *file,
                                           struct error *err) {
  const char *slash = strrchr(file, '/'), *path = slash ? arena_strndup(op->arena, file, (size_t)(slash - file)) : ".";
  if (map_gets(s->visited, path)) return true;
  (void)map_puts(s->visited, path, s);
  DIR *directory = opendir(path);
  if (!directory) // The user may delete the files.
    return errno == ENOENT || error_set(err, ERR_OperationFailed, "Cannot open %s: %s", path, strerror(errno));
  bool ok = true;
  for (const struct dirent *e; ok && (e = readdir(directory));) {
    const char *extension = strrchr(e->d_name, '.');
    if (extension && !strcmp(extension, ".bson"))
      ok = search_file(op, s, arena_printf(op->arena, "%s/%s", path, e->d_name), err);
  }
  (void)closedir(directory);
  return ok;
}

[[nodiscard]] static bool search_history(struct request *r, struct search *s, const bson_t *status, struct error *err) {
  bson_t rollback, file;
  for (struct array_reader history = array_at(status, "rollbacks.history"); array_next_doc(&history, &rollback);) {
    for (struct array_reader files = array_at(&rollback, "files"); array_next_doc(&files, &file);) {
      if (strcmp(doc_str(&file, "ns", ""), r->coll) != 0) continue;
      if (!search_directory(r->op, s, doc_str(&file, "path", ""), err)) return false;
    }
  }
  return true;
}

[[nodiscard]] static bool run_rolled_back(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  if (!r->coll || !is_watch_database(arena_strndup(a, r->coll, strcspn(r->coll, "."))))
    return error_set(err, ERR_InvalidNamespace, "_shardletRolledBack accepts only a collection of shardlet watch");
  bson_t *command = arena_bson(a), *status = arena_bson(a), optimes, applied;
  BSON_APPEND_INT32(command, "replSetGetStatus", 1);
  if (!dispatch_local(request_node(r)->dispatcher, r->op, "admin", command, status, err)) return false;
  bool has_optime = doc_doc(status, "optimes", &optimes) && doc_doc(&optimes, "appliedOpTime", &applied);
  struct search s = {.wanted = map_new(), .visited = map_new(), .found.bson = arena_bson(a)};
  bool ok = read_ids(r, &s, err) && search_history(r, &s, status, err);
  map_free(s.wanted, NULL);
  map_free(s.visited, NULL);
  if (ok)
    BCON_APPEND(reply, "ids", BCON_ARRAY(s.found.bson), "term", BCON_INT64(has_optime ? doc_i64(&applied, "t", 0) : 0));
  return ok;
}

const struct command node_rolled_back_commands[] = {
    {"_shardletRolledBack", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_rolled_back,
     "Searches the rollback files for the writes of shardlet watch."},
    {0},
};
