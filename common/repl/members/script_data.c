#include "common/repl/members/script_data.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/store/files/copy.h"
#include "common/store/files/pairing.h"

struct script_data {
  struct log_found found; // the hidden group's log
  uint64_t id;            // this member's Raft id in that group
  uint64_t generation;    // of the store
};

static void note_term(struct repl *r, uint64_t term) {
  bson_t note = BSON_INITIALIZER;
  BSON_APPEND_INT64(&note, "term", (int64_t)term);
  raft_log_note(r->log, SCRIPT_DATA_NOTE, &note, NULL, NULL);
  bson_destroy(&note);
}

// An earlier attempt may have been killed after it stored the root user, and before the first script.
static bool check_precedes_scripts(void *precedes, struct collection *c) {
  static const char *const allowed[] = {"local.system.replset", "config.system.sessions", "admin.system.users",
                                        "admin.system.version"};
  for (size_t i = 0; i < sizeof allowed / sizeof *allowed; i++)
    if (!strcmp(c->ns, allowed[i])) return true;
  *(bool *)precedes = false;
  return false;
}

void script_data_mark(struct operation *op, struct repl *r) {
  bool precedes = repl_in_office(r);
  store_each_collection(r->store, check_precedes_scripts, &precedes);
  if (!precedes) return;
  note_term(r, consensus_term(r->consensus));
  raft_log_sync(op, r->log);
}

bool script_data_is_marked(const bson_t *note, const struct log_found *found) {
  return note && found->state.term && (uint64_t)doc_i64(note, "term", 0) == found->state.term;
}

void script_data_hold(struct repl *r, struct log_found *found, uint64_t generation) {
  r->script_data = object_new(sizeof *r->script_data);
  *r->script_data = (struct script_data){*found, r->id, generation};
  *found = (struct log_found){0};
  r->id = 0;
}

void script_data_free(struct repl *r) {
  if (!r->script_data) return;
  log_found_free(&r->script_data->found);
  free(r->script_data);
  r->script_data = NULL;
}

// --- keeping the data ---

int64_t script_data_next_term(const struct repl *r) {
  return (int64_t)r->script_data->found.state.term + 1;
}

void script_data_renew(struct repl *r, uint64_t term) {
  note_term(r, term);
}

bool script_data_keep(struct operation *op, struct repl *r, struct error *err) {
  r->id = r->script_data->id;
  if (!repl_join(op, r, &r->script_data->found.state, err)) return false;
  script_data_free(r);
  return true;
}

// --- discarding the data ---

struct generation_job {
  const char *dbpath;
  uint64_t generation, member;
  struct error *err;
  bool ok;
};

static void begin_generation(void *arg) {
  struct generation_job *j = arg;
  j->ok = store_generation_begin(j->dbpath, j->generation, j->err);
}

static void finish_generation(void *arg) {
  struct generation_job *j = arg;
  j->ok = store_generation_finish(j->dbpath, j->generation, 0, j->member, j->err);
}

static void keep_generation(void *arg) {
  const struct generation_job *j = arg;
  store_generation_keep(j->dbpath, j->generation);
}

static bool create_empty_store(struct operation *op, struct repl *r, struct generation_job *j) {
  op_run_in_pool(op, begin_generation, j);
  // Opening an empty generation creates its files.
  if (!j->ok || !store_generation_check(r->store, j->generation, j->err)) return false;
  op_run_in_pool(op, finish_generation, j);
  return j->ok;
}

// Writes the log of a new member, in one transaction. The member keeps its instance, from which the other members have
// already derived its Raft id.
static void reset_log(struct operation *op, struct repl *r, uint64_t generation) {
  bson_t *identity = arena_bson(op->arena), *number = arena_bson(op->arena);
  BSON_APPEND_INT64(identity, "instance", (int64_t)r->instance);
  BSON_APPEND_INT64(number, "n", (int64_t)generation);
  raft_log_cork(r->log, true);
  raft_log_note(r->log, "identity", identity, NULL, NULL);
  note_term(r, 0);
  raft_log_vote(r->log, 0, 0);
  raft_log_install(r->log, &(struct snapshot_mark){0}, GENERATION_NOTE, number); // this ends the batch
  raft_log_cork(r->log, false);
  raft_log_sync(op, r->log);
}

bool script_data_discard(struct operation *op, struct repl *r, struct error *err) {
  INVARIANT(r->members.initiating && !r->consensus && !r->config);
  struct generation_job j = {r->dbpath, r->script_data->generation + 1, store_member(r->store), err, false};
  // The store comes first, because its switch can be interrupted. Until the log names the new generation, a restart
  // opens the old one.
  if (!create_empty_store(op, r, &j) || !store_switch(op, r->store, j.generation, err)) return false;
  store_replay_done(r->store);
  script_data_free(r);
  r->apply = (struct repl_apply){0};
  initial_sync_free(r->sync);
  r->sync = initial_sync_new(j.generation, false);
  if (r->hooks.replaced) r->hooks.replaced(r->hooks.ctx);
  reset_log(op, r, j.generation);
  log_info("REPL", "Discarded the data of the initialization scripts to join another member's replica set", NULL);
  op_run_in_pool(op, keep_generation, &j);
  return true;
}
