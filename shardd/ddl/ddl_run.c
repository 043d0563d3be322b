// The operations that commands on the catalog run in. See ddl_run.h.
#include "shardd/ddl/ddl_run.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/net/remote/realistic.h"
#include "common/node/internal.h"
#include "common/service/requests/known_fields.h"
#include "common/node/catalog/ddl_retries.h"
#include "shardd/background.h"
#include "shardd/ddl/ddl_locks.h"

enum { LOOK_AFTER_MS = 2000 }; // how often who waits looks whether there is something to wait for

struct job {
  struct shard *sh;
  struct arena *arena;
  const struct command *command;
  const struct operation *op; // while it runs
  const char *db;
  const bson_t *body, *wanted; // wanted: without what every attempt has anew
  bool (*fn)(struct request *r, bson_t *reply, struct error *err);
  bool closed; // an equal command of another client is another one
  bool done;
  bson_t *reply;
  uint64_t event_time;
  struct error err; // code 0: it went well
  struct event ended;
  size_t refs;
  struct job *next;
};

struct ddl_jobs {
  struct job *first; // that run
};

struct ddl_jobs *ddl_jobs_new(void) {
  return object_new(sizeof(struct ddl_jobs));
}

void ddl_jobs_free(struct ddl_jobs *j) {
  free(j);
}

static void unref(struct job *j) {
  if (--j->refs) return;
  arena_free(j->arena); // with it the job
}

static void forget(struct ddl_jobs *all, const struct job *j) {
  struct job **at = &all->first;
  while (*at != j) at = &(*at)->next;
  *at = j->next;
}

// invariant: the answer to a command that may be sent again is in the log before anybody has it. (Most are written with
// the change itself; this is for those that found nothing to do, and who joined another one's.)
static bool note_done(struct operation *op, struct shard *sh, const bson_t *body, const bson_t *reply,
                      struct error *err) {
  uint8_t key[16];
  if (!done_key(body, key) || done_before(&sh->node, op->arena, body, arena_bson(op->arena))) return true;
  struct write *w = write_begin(op, sh->node.repl);
  return done_add(&sh->node, op->arena, w, key, reply, err) && write_commit(op, w, err);
}

static void run(struct operation *op, void *arg) {
  struct job *j = arg;
  struct request r;
  struct error err = {0};
  j->op = op;
  request_detached(&r, op, &j->sh->node, j->command, j->db, j->body);
  bool ok = shard_wait_recovered(op, j->sh, &err) &&
            (done_before(&j->sh->node, op->arena, j->body, j->reply) || j->fn(&r, j->reply, &err)) &&
            note_done(op, j->sh, j->body, j->reply, &err);
  j->op = NULL;
  j->event_time = operation_event_time(op);
  if (!ok) error_copy(&j->err, &err, j->arena);
  forget(j->sh->ddl_jobs, j);
  j->done = true;
  event_signal(&j->ended);
  unref(j);
}

static const bson_t *wanted_of(struct arena *a, const bson_t *body) {
  bson_t *out = arena_bson(a);
  bson_iter_t it;
  bson_iter_init(&it, body);
  while (bson_iter_next(&it))
    if (!known_field_is_generic(bson_iter_key(&it))) doc_append_iter(out, NULL, &it);
  return out;
}

static bool is_same(const struct job *j, const struct request *r, const bson_t *wanted) {
  uint8_t mine[16], its[16];
  if (done_key(r->body, mine) && done_key(j->body, its) && !memcmp(mine, its, sizeof mine)) return true;
  return !j->closed && !strcmp(j->db, r->db) && doc_equal_bytes(j->wanted, wanted);
}

static struct job *start(struct request *r, bool (*fn)(struct request *r, bson_t *reply, struct error *err)) {
  struct shard *sh = shard_of(r);
  struct arena *a = arena_new();
  struct job *j = arena_zalloc(a, sizeof *j);
  bson_t *body = arena_bson(a);
  bson_copy_to_excluding_noinit(r->body, body, "writeConcern", NULL); // the job must not wait for it under a DDL lock
  *j = (struct job){.sh = sh,
                    .arena = a,
                    .command = r->command,
                    .db = arena_strdup(a, r->db),
                    .body = body,
                    .wanted = wanted_of(a, body),
                    .fn = fn,
                    .reply = arena_bson(a),
                    .refs = 1,
                    .next = sh->ddl_jobs->first};
  sh->ddl_jobs->first = j;
  background_start(sh, r->command->name, run, j);
  return j;
}

// A client does not wait for ever when a shard does not answer that a recorded change needs; the change goes on.
static bool wait_for(struct operation *op, struct job *j, struct error *err) {
  while (!j->done) {
    bool timed_out;
    if (event_wait_for(op, &j->ended, LOOK_AFTER_MS, &timed_out, err)) continue;
    if (!timed_out || (j->op && ddl_is_stuck(j->sh, j->db, j->op, err))) return false;
  }
  return true;
}

bool ddl_run(struct request *r, bool (*fn)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
             struct error *err) {
  const bson_t *wanted = wanted_of(r->op->arena, r->body);
  struct job *j = shard_of(r)->ddl_jobs->first;
  while (j && !is_same(j, r, wanted)) j = j->next;
  if (!j) j = start(r, fn);
  j->refs++;
  bool ok = wait_for(r->op, j, err);
  if (ok && j->err.code) {
    error_copy(err, &j->err, r->op->arena);
    ok = false;
  }
  if (ok) bson_concat(reply, j->reply);
  if (ok) operation_note_event(r->op, j->event_time);
  ok = ok && note_done(r->op, j->sh, r->body, j->reply, err);
  unref(j);
  struct node *n = request_node(r);
  if (ok && realistic_failures) node_write_concern(r, repl_last_applied(n->repl).index, reply);
  return ok;
}

void ddl_joined_no_more(struct shard *sh, const char *ns) {
  size_t n = strcspn(ns, ".");
  for (struct job *j = sh->ddl_jobs->first; j; j = j->next)
    if (!strncmp(j->db, ns, n) && !j->db[n]) j->closed = true;
}
