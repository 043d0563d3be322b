#include "common/tools/tracker/saved_records.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bson/doc.h"
#include "common/workload/test_run.h"
#include "common/tools/tracker/tracker.h"

bool saved_records_write(struct arena *a, struct records *all, const bson_t *fields, struct error *err) {
  const char *run = getenv(RUN_VARIABLE);
  if (run == NULL) return true;
  bson_t *saved = arena_bson(a);
  records_export(all, saved);
  bson_concat(saved, fields);
  const char *path = arena_printf(a, "%s/%s.records", run, process_tracker->id);
  const char *temporary = arena_printf(a, "%s.tmp", path);
  FILE *file = fopen(temporary, "we");
  bool written = file != NULL && fwrite(bson_get_data(saved), saved->len, 1, file) == 1;
  if (file != NULL && fclose(file) != 0) written = false;
  return (written && rename(temporary, path) == 0) ||
         error_set(err, ERR_OperationFailed, "Cannot write %s: %s", path, strerror(errno));
}

size_t saved_records_read(struct operation *op, struct records *all, bool clear, saved_records_fn *take, void *ctx) {
  const char *run = getenv(RUN_VARIABLE);
  DIR *folder = run != NULL && getenv(STAND_IN_VARIABLE) == NULL ? opendir(run) : NULL;
  size_t n = 0;
  if (folder == NULL) return 0;
  for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
    if (fnmatch("*.records", entry->d_name, 0) != 0) continue;
    const char *path = arena_printf(op->arena, "%s/%s", run, entry->d_name);
    bson_reader_t *reader = bson_reader_new_from_file(path, NULL);
    const bson_t *saved = reader != NULL ? bson_reader_read(reader, NULL) : NULL;
    struct error ignored;
    if (saved != NULL && doc_validate(bson_get_data(saved), saved->len, &ignored) && take(ctx, op->arena, saved)) {
      bool other_cluster = !doc_has(saved, "ownCluster");
      records_import(all, saved, other_cluster);
      n += other_cluster;
    }
    if (reader != NULL) bson_reader_destroy(reader);
    if (clear) (void)unlink(path);
    (void)op_yield_if_due(op, NULL);
  }
  (void)closedir(folder);
  return n;
}
