// Starts and stops a member. It opens the log, joins the set, starts the background fibers and shuts down in order.
#include "common/repl/repl.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/net/remote/distance.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/delay.h"
#include "common/repl/members/discard.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/members/region_tags.h"
#include "common/repl/members/script_data.h"
#include "common/repl/members/standalone.h"
#include "common/repl/overlay/hooks.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"
#include "common/store/files/pairing.h"
#include "common/store/backpressure.h"

enum { DRAIN_MS = 2000 }; // how long a shutdown waits for pending proposals

// --- start ---

static const char MEMBER_NOTE[] = "member"; // {n}: the id that pairs the log with its store (pairing.h)

static char *copy(const char *s) {
  return string_new("%s", s);
}

struct opening {
  const char *dbpath;
  struct log_file *file;
  struct log_found found;
  bson_t *identity, *config, *position, *generation, *former, *left_behind, *log_size, *rollbacks, *script_data,
      *regions;
  struct error err;
  bool ok;
};

static void open_job(void *arg) {
  struct opening *o = arg;
  o->file = log_file_open(o->dbpath, &o->err);
  if (!o->file) return;
  log_file_load(o->file, &o->found);
  (void)log_file_note(o->file, "identity", &o->identity);
  (void)log_file_note(o->file, CONFIG_NOTE, &o->config);
  (void)log_file_note(o->file, FORMER_NOTE, &o->former);
  (void)log_file_note(o->file, LEFT_BEHIND_NOTE, &o->left_behind);
  (void)log_file_note(o->file, LOG_SIZE_NOTE, &o->log_size);
  (void)log_file_note(o->file, "position", &o->position);
  (void)log_file_note(o->file, GENERATION_NOTE, &o->generation);
  (void)log_file_note(o->file, ROLLBACKS_NOTE, &o->rollbacks);
  (void)log_file_note(o->file, SCRIPT_DATA_NOTE, &o->script_data);
  (void)log_file_note(o->file, REGIONS_NOTE, &o->regions);
  o->ok = true;
}

static void close_job(void *arg) {
  log_file_close(arg);
}

static void opening_free(struct opening *o) {
  log_found_free(&o->found);
  bson_destroy(o->identity);
  bson_destroy(o->config);
  bson_destroy(o->position);
  bson_destroy(o->generation);
  bson_destroy(o->former);
  bson_destroy(o->left_behind);
  bson_destroy(o->log_size);
  bson_destroy(o->rollbacks);
  bson_destroy(o->script_data);
  bson_destroy(o->regions);
}

static const char *stored_set(const struct opening *o) {
  return o->identity ? doc_str(o->identity, "set", "") : "";
}

// Returns true if a standalone server's data is opened with --replSet.
static bool awaits_initiation(const struct opening *o, const char *set_name) {
  return !strcmp(stored_set(o), STANDALONE_SET) && strcmp(set_name, STANDALONE_SET) != 0 &&
         consensus_lone_voter(&o->found.state, (uint64_t)doc_i64(o->identity, "id", 0));
}

[[nodiscard]] static bool check_identity(const struct opening *o, const struct repl_options *options,
                                         struct error *err) {
  const char *set = stored_set(o);
  if (!strcmp(options->set_name, STANDALONE_SET) || awaits_initiation(o, options->set_name)) return true;
  if (*set && strcmp(set, options->set_name) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig,
                     "%s belongs to a member of the replica set \"%s\", not \"%s\": start it with --replSet %s, or use "
                     "another directory",
                     options->dbpath, set, options->set_name, set);
  return true;
}

// Completes its work even if a shutdown interrupts it.
static void release_ended_locks(struct operation *op, void *repl) {
  struct repl *r = repl;
  while (proposals_release_ended(&r->proposals)) (void)op_yield_if_due(op, NULL);
}

static bool start_release(void *repl) {
  return repl_job(repl, "releaseLocks", release_ended_locks, repl) != NULL;
}

static struct repl *repl_new(struct loop *l, const struct repl_options *o, const struct repl_hooks *h) {
  struct repl *r = object_new(sizeof *r);
  *r = (struct repl){.loop = l, .store = o->store, .remotes = o->remotes, .clock = o->clock};
  if (h) r->hooks = *h;
  r->set_name = copy(o->set_name);
  r->program = copy(o->role);
  r->retention.log_bytes = o->log_bytes ? o->log_bytes : (uint64_t)LOG_KB_DEFAULT * 1024;
  r->self = copy(o->self);
  r->dbpath = copy(o->dbpath);
  r->started_ms = clock_mono_ms();
  r->role.state_since_ms = clock_wall_ms();
  r->role.state = MEMBER_STARTUP;
  r->apply.replay_target = store_replay_target(o->store);
  proposals_init(&r->proposals, o->clock, drive_propose, r);
  r->proposals.start_release = start_release;
  (void)uv_timer_init(loop_uv(l), &r->timer);
  r->timer.data = r;
  r->transport = transport_new(r, drive_receive, failover_connection_closed);
  r->copies = copy_source_new();
  return r;
}

// Loads the member's identity from the log's notes. For a new directory, it creates and stores one.
static void take_identity(struct repl *r, const struct opening *o) {
  if (o->identity) {
    r->instance = (uint64_t)doc_i64(o->identity, "instance", 0);
    r->id = (uint64_t)doc_i64(o->identity, "id", 0);
    const char *self = doc_str(o->identity, "self", NULL);
    if (awaits_initiation(o, r->set_name)) return;
    if (*stored_set(o) && strcmp(stored_set(o), r->set_name) != 0) { // a member is opened without --replSet
      free(r->set_name);
      r->set_name = copy(stored_set(o));
      r->remotes = NULL;
    }
    if (self && r->id) {
      free(r->self);
      r->self = copy(self);
    }
    return;
  }
  r->instance = random_u64() >> 1 | 1;
  bson_t note = BSON_INITIALIZER;
  BSON_APPEND_INT64(&note, "instance", (int64_t)r->instance);
  raft_log_note(r->log, "identity", &note, NULL, NULL);
  bson_destroy(&note);
}

// The note has `bytes` after replSetResizeOplog, which then overrides the option, and otherwise the last given size.
static void take_log_size(struct repl *r, const bson_t *stored, const struct repl_options *o) {
  uint64_t given = stored ? (uint64_t)doc_i64(stored, "given", 0) : 0;
  r->retention.kept_bytes = stored ? (uint64_t)doc_i64(stored, "bytes", 0) : 0;
  r->retention.readers_bytes = o->is_default_size && given ? given : o->readers_bytes;
  if (o->is_default_size || r->retention.kept_bytes || given == o->readers_bytes) return;
  bson_t *note = BCON_NEW("given", BCON_INT64((int64_t)o->readers_bytes));
  raft_log_note(r->log, LOG_SIZE_NOTE, note, NULL, NULL);
  bson_destroy(note);
}

// Restores the position of the snapshot's last entry, which an earlier process has applied.
static void take_position(struct repl *r, const struct opening *o) {
  bson_iter_t it;
  if (!o->position || (uint64_t)doc_i64(o->position, "index", 0) != o->found.state.snapshot.index) return;
  r->apply.last = (struct optime){.term = doc_i64(o->position, "term", 0), .index = o->found.state.snapshot.index};
  (void)doc_timestamp(o->position, "ts", &r->apply.last.ts);
  if (bson_iter_init_find(&it, o->position, "wall")) r->apply.last_wall_ms = bson_iter_date_time(&it);
  cluster_clock_advance(r->clock, r->apply.last.ts);
}

// Chooses between the applied configuration and the one in the log's notes, which is the newer one until it is applied.
static void take_config(struct repl *r, const bson_t *applied, const struct opening *o) {
  bson_oid_t own, id;
  r->config = o->config ? bson_copy(o->config) : NULL;
  r->members.unwritten = config_is_unwritten(r, applied);
  if (applied && !r->members.unwritten) {
    bson_destroy(r->config);
    r->config = bson_copy(applied);
  }
  r->forced.has_former = o->former && doc_oid(o->former, "id", &r->forced.former);
  r->forced.term = o->former ? (uint64_t)doc_i64(o->former, "term", 0) : 0;
  r->forced.left_behind = o->left_behind && doc_oid(o->left_behind, "id", &id) && config_set_id(r->config, &own) &&
                          bson_oid_equal(&id, &own);
}

// Advances the cluster clock to the time of the log's last document, whether or not that entry has been applied.
static void continue_clock(struct operation *op, struct repl *r) {
  struct log_position last;
  if (pacing_last_document(op, r, raft_log_last(r->log), &last)) cluster_clock_advance(r->clock, last.optime.ts);
}

// Finds the last applied position in the entries that the log keeps before its snapshot. After a clean shutdown, no
// entry is replayed, and a reader that waits for a time that was already reached must not have to wait for the next
// entry.
static void recall_last_applied(struct operation *op, struct repl *r) {
  struct log_position last;
  if (pacing_last_document(op, r, r->apply.index, &last)) r->apply.last = last.optime;
}

// This step is deferred because it calls the hooks, which must not run before repl_start() has returned the struct
// repl.
static void settle_first(void *arg) {
  drive_settle(arg);
}

bool repl_join(struct operation *op, struct repl *r, const struct consensus_state *state, struct error *err) {
  struct consensus_state s = *state;
  if (consensus_lone_voter(&s, r->id)) {
    s.term++;
    s.voted_for = r->id;
    raft_log_cork(r->log, true);
    raft_log_vote(r->log, s.term, s.voted_for);
    if (r->script_data) script_data_renew(r, s.term);
    raft_log_cork(r->log, false);
    raft_log_sync(op, r->log);
  }
  r->election.timeout_ms = (uint64_t)config_election_timeout(r->config);
  struct consensus_options o = {.id = r->id,
                                .address = r->self,
                                .election_timeout_ms = r->election.founder
                                                           ? (uint32_t)with_round_trips(FOUNDER_ELECTION_MS, 1)
                                                           : (uint32_t)r->election.timeout_ms / 2,
                                .heartbeat_ms = HEARTBEAT_MS,
                                .snapshot_timeout_ms = SNAPSHOT_TIMEOUT_MS,
                                .max_inflight = MAX_INFLIGHT,
                                .seed = (uint32_t)random_u64()};
  struct consensus_output output = drive_output(r);
  struct consensus *c = consensus_new(&o, &output);
  r->apply.index = s.snapshot.index;
  recall_last_applied(op, r);
  r->consensus = c;
  consensus_require_term(c, r->forced.term);
  if (!consensus_start(c, drive_now(), &s, err)) {
    r->consensus = NULL;
    consensus_free(c);
    return false;
  }
  addresses_follow(r);
  delay_follow_config(r);
  r->forced.asking = r->remotes && !r->election.founder && config_members(r->config) > 1;
  roles_set_state(r, MEMBER_STARTUP2);
  pacing_start(r);
  region_tags_start(r);
  standing_start(r);
  membership_start(r);
  removal_start(r);
  loop_defer(r->loop, settle_first, r);
  return true;
}

static uint64_t durable_index(void *log) {
  return raft_log_durable(log);
}

// The store has verified that the log belongs to it. The note is durable before the log receives an entry.
static void pair_with_store(struct operation *op, struct repl *r) {
  bson_t note = BSON_INITIALIZER;
  BSON_APPEND_INT64(&note, "n", (int64_t)store_member(r->store));
  raft_log_note(r->log, MEMBER_NOTE, &note, NULL, NULL);
  bson_destroy(&note);
  raft_log_sync(op, r->log);
  store_watch_log(r->store, durable_index, r->log);
}

struct repl *repl_start(struct operation *op, struct loop *l, const struct repl_options *o, const struct repl_hooks *h,
                        struct error *err) {
  struct opening opening = {.dbpath = o->dbpath};
  op_run_in_pool(op, open_job, &opening);
  if (!opening.ok || !check_identity(&opening, o, err)) {
    if (!opening.ok) *err = opening.err;
    if (opening.file) op_run_in_pool(op, close_job, opening.file);
    opening_free(&opening);
    return NULL;
  }
  struct repl *r = repl_new(l, o, h);
  struct raft_log_events events = {r, drive_durable};
  r->log = raft_log_new(l, opening.file, &opening.found, &events);
  pair_with_store(op, r);
  take_identity(r, &opening);
  if (o->rollbacks) overlay_start(r, opening.rollbacks);
  uint64_t generation = opening.generation ? (uint64_t)doc_i64(opening.generation, "n", 0) : 0;
  r->sync = initial_sync_new(generation, opening.identity && doc_bool(opening.identity, "joining", false));
  take_log_size(r, opening.log_size, o);
  region_tags_open(r, opening.regions);
  bool member = r->id != 0, ok = true;
  if (member) {
    if (!awaits_initiation(&opening, r->set_name)) take_config(r, config_load(r, op->arena), &opening);
    take_position(r, &opening);
    continue_clock(op, r);
    if (consensus_stored_members(&opening.found.state) > 1) addresses_find_original(op, r, o->self);
    if (awaits_initiation(&opening, r->set_name) && script_data_is_marked(opening.script_data, &opening.found))
      script_data_hold(r, &opening.found, generation);
    else
      ok = repl_join(op, r, &opening.found.state, err);
  } else {
    store_replay_done(r->store);
    r->apply.replay_target = 0;
  }
  opening_free(&opening);
  if (ok) return r;
  repl_stop(op, r);
  return NULL;
}

// --- stop ---

static void wait_for_proposals(struct operation *op, struct repl *r) {
  int64_t end = loop_now_ms(op->loop) + DRAIN_MS;
  bool timed_out = false;
  while (r->proposals.first && loop_now_ms(op->loop) < end)
    if (!event_wait_for(op, &r->progressed, end - loop_now_ms(op->loop), &timed_out, NULL) && !timed_out) return;
}

static void timer_closed(uv_handle_t *handle) {
  struct repl *r = handle->data;
  fiber_ready(r->shutdown.closer);
  r->shutdown.timer_closed = true;
}

static void close_timer(struct operation *op, struct repl *r) {
  uv_close((uv_handle_t *)&r->timer, timer_closed);
  while (!r->shutdown.timer_closed) fiber_park(op->loop);
}

static void repl_free(struct repl *r) {
  script_data_free(r);
  initial_sync_free(r->sync);
  copy_source_free(r->copies);
  transport_free(r->transport);
  consensus_free(r->consensus);
  proposals_free(&r->proposals);
  record_ring_free(&r->history.ring);
  free(r->regions.former);
  bson_destroy(r->config);
  free(r->set_name);
  free(r->program);
  free(r->self);
  free(r->dbpath);
  free(r);
}

// Without a snapshot in the log, the next start needs a primary to replay it. Syncing thousands of files could outlast
// Docker's grace period, so this function gives up after a while and returns false.
static bool sync_files_in_time(struct operation *op, struct repl *r) {
  enum { SYNC_MS = 2000 };
  if (!store_has_many_unsynced(r->store)) return true;
  int64_t deadline_ms = op->deadline_ms;
  int32_t code = op->deadline_code;
  op_deadline_in(op, SYNC_MS, ERR_ExceededTimeLimit);
  bool synced = store_snapshot(op, r->store) != 0;
  op->deadline_ms = deadline_ms;
  op->deadline_code = code;
  return synced;
}

void repl_stop(struct operation *op, struct repl *r) {
  r->proposals.term = 0; // Accept no new proposals.
  r->proposals.refusal = ERR_ShutdownInProgress;
  // The server has closed the other members' connections, so only a lone voter can still commit.
  if (r->consensus && consensus_alone(r->consensus)) wait_for_proposals(op, r);
  r->shutdown.stopping = true;
  event_signal(&r->progressed);
  (void)uv_timer_stop(&r->timer);
  repl_end_jobs(op, r);
  if (r->consensus && !r->apply.replay_target && sync_files_in_time(op, r)) (void)pacing_snapshot(op, r);
  proposals_lose(&r->proposals, ERR_ShutdownInProgress);
  overlay_stop(op, r);
  store_watch_log(r->store, NULL, NULL);
  raft_log_close(op, r->log);
  close_timer(op, r);
  repl_free(r);
}

static uint64_t read_number_note(struct log_file *f, const char *name) {
  bson_t *note;
  uint64_t n = log_file_note(f, name, &note) ? (uint64_t)doc_i64(note, "n", 0) : 0;
  bson_destroy(note);
  return n;
}

bool repl_read_summary(const char *dbpath, struct log_summary *out, struct error *err) {
  *out = (struct log_summary){.exists = log_file_exists(dbpath)};
  if (!out->exists) return discard_complete(dbpath, err);
  struct log_file *f = log_file_open(dbpath, err);
  if (!f) return false;
  out->generation = read_number_note(f, GENERATION_NOTE);
  out->member = read_number_note(f, MEMBER_NOTE);
  log_file_extent(f, &out->snapshot, &out->last);
  log_file_close(f);
  return true;
}

const char *repl_set_name(const struct repl *r) {
  return r->set_name;
}

const bson_t *repl_config(const struct repl *r) {
  return r->config;
}
