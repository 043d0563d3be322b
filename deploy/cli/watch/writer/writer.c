#include "deploy/cli/watch/writer/writer.h"

#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/workload/watch_database.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/writer/internal.h"

enum { REFRESH_MS = 500 };
enum task { TASK_INSERT, TASK_REFRESH, TASK_PLACE, TASKS };

// If `ns` is NULL, chooses a new temporary database.
static void use_collection(struct watch_writer *w, const char *ns) {
  struct arena *a = w->feed->arena;
  w->ns = ns ? ns : arena_printf(a, WATCH_DATABASE_PREFIX "%08x.writes", (uint32_t)random_u64());
  w->database = arena_strndup(a, w->ns, strcspn(w->ns, "."));
  w->collection = w->ns + strlen(w->database) + 1;
  w->is_temporary = !ns;
  w->may_exist = w->created = w->was_dropped = false;
  w->n_ranges = 0;
  w->owners = evidence_new_map(w->feed->evidence);
  buf_clear(&w->taken);
  buf_clear(&w->inserted);
}

[[nodiscard]] static bool place_round(struct operation *op, void *writer, bool *more, struct error *err) {
  return op_sleep(op, placement_maintain(op, writer), err);
}

[[nodiscard]] static bool refresh_round(struct operation *op, void *writer, bool *more, struct error *err) {
  ranges_refresh(op, writer);
  return op_sleep(op, REFRESH_MS, err);
}

static void run_task(struct operation *op, size_t task, void *ctx) {
  struct watch_writer *w = ctx;
  if (task == TASK_INSERT) {
    inserts_run(op, w);
    op_end_siblings(op);
  } else {
    struct error ignored;
    // The rounds fail only if the operation is killed, which is how they are stopped.
    (void)op_in_batches(op, task == TASK_PLACE ? place_round : refresh_round, w, &ignored);
  }
}

// Returns if the writer is stopped, if the collection is dropped, or after a permanent error.
static void write_collection(struct operation *op, struct watch_writer *w) {
  struct error err;
  if (placement_create(op, w, &err)) {
    ranges_refresh(op, w);
    w->created = true;
    w->progress = (struct progress){.period_began_ms = clock_mono_ms()};
    if (w->feed->plain)
      inserts_run(op, w);
    else
      op_parallel(op, TASKS, run_task, w);
  } else if (!w->stopping) {
    (void)error_set(&w->failure, err.code, "%s", err.message);
  }
  inserts_end(op, w);
}

static void drop_database(struct operation *op, struct watch_writer *w) {
  struct error err;
  bson_t *body = doc_of_int32(op->arena, "dropDatabase", 1);
  if (!w->is_temporary || !w->may_exist || writer_call(op, w, w->database, body, VERIFY_MS, &err)) return;
  (void)fprintf(stderr, "The database %s could not be dropped: %s\n", w->database, text_plain(op->arena, err.message));
}

// The inserts after the drop have created the database again. A new name separates a later loss from this drop.
static void start_over(struct operation *op, struct watch_writer *w) {
  if (w->out)
    output_event(w->out, "watch", NULL, "Another client has dropped %s. The writer starts again in a new database.",
                 w->ns);
  w->result.dropped = w->result.acknowledged;
  w->created = false;
  drop_database(op, w);
  use_collection(w, NULL);
}

static void run(struct operation *op, void *arg) {
  struct watch_writer *w = arg;
  write_collection(op, w);
  while (w->was_dropped && w->is_temporary && !w->stopping && !w->failure.code) {
    start_over(op, w);
    write_collection(op, w);
  }
  w->stopping = true;
  if (w->failure.code) {
    w->result.summary = arena_printf(w->feed->arena, "Cannot write to %s: %s", w->database, w->failure.message);
    if (w->out) (void)fprintf(stderr, "%s\n", text_plain(op->arena, w->result.summary));
  }
  if (w->created || !w->failure.code) {
    writer_verify(op, w);
    if (!w->result.lost && !w->result.unverified) drop_database(op, w);
  }
  connections_close(&w->connections);
  buf_free(&w->taken);
  buf_free(&w->inserted);
  w->op = NULL;
}

struct watch_writer *watch_writer_start(struct loop *l, struct feed *f, const struct output *out, const char *ns,
                                        enum writer_concern concern) {
  struct watch_writer *w = arena_alloc(f->arena, sizeof *w);
  *w = (struct watch_writer){.feed = f,
                             .out = out,
                             .concern = concern,
                             .progress.period_began_ms = clock_mono_ms(),
                             .result.slowest_shard = ""};
  w->connections = (struct connections){.arena = f->arena, .uri = &f->uri, .application = WATCH_APPLICATION};
  use_collection(w, ns);
  w->op = operation_start(l, "writer", run, w);
  return w;
}

const char *watch_writer_database(const struct watch_writer *w) {
  return w->database;
}

int64_t watch_writer_acknowledged(const struct watch_writer *w) {
  return w->result.acknowledged;
}

void watch_writer_stop(struct watch_writer *w) {
  w->stopping = true;
  if (w->op) operation_kill(w->op, ERR_Interrupted);
}

bool watch_writer_has_summary(const struct watch_writer *w) {
  return w->result.summary != NULL;
}

const struct writer_result *watch_writer_result(const struct watch_writer *w) {
  return w->op ? NULL : &w->result;
}
