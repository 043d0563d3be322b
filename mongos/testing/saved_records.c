// Passes the records of the servers that a suite has started to the router of `shardlet test`. Each such server writes
// one file into the run's directory before it stops. So does a router of the run, which may be restarted.
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/test_run.h"
#include "mongos/testing/internal.h"

enum { MAX_EVENTS = 1000 };

static bool write_file(struct router *rt, struct arena *a, struct records *all, const bson_t *fields,
                       struct error *err) {
  const char *run = getenv(RUN_VARIABLE);
  if (run == NULL) return true;
  bson_t *saved = arena_bson(a);
  records_export(all, saved);
  bson_concat(saved, fields);
  const char *path = arena_printf(a, "%s/%ld-%lld.records", run, (long)getpid(), (long long)rt->started_ms);
  const char *temporary = arena_printf(a, "%s.tmp", path);
  FILE *file = fopen(temporary, "we");
  bool written = file != NULL && fwrite(bson_get_data(saved), saved->len, 1, file) == 1;
  if (file != NULL && fclose(file) != 0) written = false;
  return (written && rename(temporary, path) == 0) ||
         error_set(err, ERR_OperationFailed, "Cannot write %s: %s", path, strerror(errno));
}

bool saved_records_write(struct router *rt, struct arena *a, struct records *all, const bson_t *chaos,
                         struct error *err) {
  return getenv(STAND_IN_VARIABLE) == NULL || write_file(rt, a, all, chaos, err);
}

void saved_records_leave(struct testing *t) {
  if (t->records->operations == 0 || getenv(STAND_IN_VARIABLE) != NULL) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct error err;
  bson_t *fields = arena_bson(a);
  BSON_APPEND_BOOL(fields, "ownCluster", true);
  if (!write_file(t->rt, a, t->records, fields, &err))
    log_warn("SHARDING", "Failed to save the records", "error:e", &err);
}

static void append_events(struct bson_array *to, const bson_t *events) {
  bson_iter_t it;
  bson_t event;
  for (bson_iter_init(&it, events); to->n < MAX_EVENTS && bson_iter_next(&it);) {
    iter_doc(&event, &it);
    bson_array_add(to, &event);
  }
}

// The notes name the faults that one cluster has not met, so they do not hold for the sum.
static const bson_t *add_chaos(struct arena *a, const bson_t *own, const bson_t *saved) {
  const bson_t *left = part_at(a, own, "chaos"), *right = part_at(a, saved, "chaos");
  if (bson_empty(right)) return own;
  bson_t *sum = arena_bson(a), *counts = arena_bson(a);
  struct bson_array events = {.bson = arena_bson(a)};
  bson_iter_t it;
  for (bson_iter_init(&it, part_at(a, right, "counts")); bson_iter_next(&it);)
    doc_append_num(counts, bson_iter_key(&it),
                   iter_i64(&it) + doc_i64(part_at(a, left, "counts"), bson_iter_key(&it), 0));
  append_events(&events, part_at(a, left, "events"));
  append_events(&events, part_at(a, right, "events"));
  BCON_APPEND(sum, "chaos", "{", "seed", BCON_INT64(doc_i64(right, "seed", 0)), "events", BCON_ARRAY(events.bson),
              "counts", BCON_DOCUMENT(counts), "errors",
              BCON_INT64(doc_i64(left, "errors", 0) + doc_i64(right, "errors", 0)), "notes", "[", "]", "}");
  return sum;
}

size_t saved_records_read(struct operation *op, struct records *all, bool clear, const bson_t **chaos) {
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
    if (saved != NULL && doc_validate(bson_get_data(saved), saved->len, &ignored)) {
      bool other_cluster = !doc_has(saved, "ownCluster");
      records_import(all, saved, other_cluster);
      *chaos = add_chaos(op->arena, *chaos, saved);
      n += other_cluster;
    }
    if (reader != NULL) bson_reader_destroy(reader);
    if (clear) (void)unlink(path);
    (void)op_yield_if_due(op, NULL);
  }
  (void)closedir(folder);
  return n;
}
