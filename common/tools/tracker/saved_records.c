#include "common/tools/tracker/saved_records.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text_file.h"
#include "common/bson/doc.h"
#include "common/workload/test_run.h"
#include "common/tools/tracker/tracker.h"

bool saved_records_write(struct arena *a, struct records *all, const bson_t *fields, struct error *err) {
  const char *run = getenv(RUN_VARIABLE);
  if (run == NULL) return true;
  bson_t *saved = arena_bson(a);
  records_export(all, saved);
  BSON_APPEND_UTF8(saved, "id", process_tracker->id);
  bson_concat(saved, fields);
  const char *path = arena_printf(a, "%s/%s.records", run, process_tracker->id);
  const char *temporary = arena_printf(a, "%s.tmp", path);
  FILE *file = fopen(temporary, "we");
  bool written = file != NULL && fwrite(bson_get_data(saved), saved->len, 1, file) == 1;
  if (file != NULL && fclose(file) != 0) written = false;
  return (written && rename(temporary, path) == 0) ||
         error_set(err, ERR_OperationFailed, "Cannot write %s: %s", path, strerror(errno));
}

void saved_records_mark(const char *role, bool has_unsaved) {
  const char *run = getenv(RUN_VARIABLE);
  if (run == NULL) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *path = arena_printf(a, "%s/%s" UNSAVED_SUFFIX, run, process_tracker->id);
  FILE *file = has_unsaved ? fopen(path, "we") : NULL;
  if (!has_unsaved) (void)unlink(path);
  if (file == NULL) return;
  (void)fprintf(file, "the %s %s", role, process_tracker->host.host_port);
  (void)fclose(file);
}

static void read_mark(struct report_draft *x, const char *run, const char *name, bool clear) {
  const char *path = arena_printf(x->arena, "%s/%s", run, name);
  size_t len;
  if (map_get(x->answered, name, strlen(name) - strlen(UNSAVED_SUFFIX)) != NULL) return;
  const char *process = file_contents(x->arena, path, &len);
  draft_note_loss(x, process != NULL && len > 0 ? process : "a server");
  if (clear) (void)unlink(path);
}

size_t saved_records_read(struct operation *op, struct report_draft *x, bool clear, saved_records_fn *take, void *ctx) {
  const char *run = getenv(RUN_VARIABLE);
  DIR *folder = run != NULL && getenv(STAND_IN_VARIABLE) == NULL ? opendir(run) : NULL;
  size_t n = 0;
  if (folder == NULL) return 0;
  for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
    if (fnmatch("*" UNSAVED_SUFFIX, entry->d_name, 0) == 0) read_mark(x, run, entry->d_name, clear);
    if (fnmatch("*.records", entry->d_name, 0) != 0) continue;
    const char *path = arena_printf(op->arena, "%s/%s", run, entry->d_name);
    bson_reader_t *reader = bson_reader_new_from_file(path, NULL);
    const bson_t *saved = reader != NULL ? bson_reader_read(reader, NULL) : NULL;
    struct error ignored;
    if (saved == NULL || !doc_validate(bson_get_data(saved), saved->len, &ignored)) {
      draft_note_loss(x, "a server");
    } else if (take(ctx, op->arena, saved)) {
      bool other_cluster = !doc_has(saved, "ownCluster");
      draft_import(x, "a server", saved, other_cluster);
      n += other_cluster;
    }
    if (reader != NULL) bson_reader_destroy(reader);
    if (clear) (void)unlink(path);
    (void)op_yield_if_due(op, NULL);
  }
  (void)closedir(folder);
  return n;
}
