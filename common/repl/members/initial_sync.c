// The member that receives an initial sync. See initial_sync.h.
//
// Each attempt runs in one fiber. It either switches the member to the leader's data or changes nothing, in which case
// the leader's next snapshot message starts another attempt. Once the log has been replaced, the store must be replaced
// too, so another fiber continues if the first is killed in between.
#include "common/repl/members/initial_sync.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/repl/repl_internal.h"
#include "common/store/files/copy.h"
#include "common/store/files/disk_space.h"
#include "common/store/files/format.h"
#include "common/store/files/pairing.h"

enum {
  BEGIN_MS = 60000, // allows the leader to take a snapshot
  READ_MS = 300000, // allows the leader to make an image of a file before it sends the first part
  RETRY_MS = 1000,
  NO_SPACE_RETRY_MS = 30000, // unless space is freed; the set's data may have shrunk
  AGAIN_MS = 200,
  PATIENCE_MS = 60000, // how long a silent source is retried; the source keeps the session for the same time
  PROGRESS_MS = 5000,
  SHOWN_ERROR = 200,
};

enum phase { IDLE, COPYING, INSTALLING, SWITCHING };

struct sync_file {
  const char *name;
  int64_t bytes; // the size that the leader has reported
};

struct initial_sync {
  enum phase phase;
  struct operation *op; // the operation of the running fiber, or NULL
  uint64_t generation;  // the current generation of the data directory
  bool behind;          // a leader sent a snapshot, and nothing was applied since
  uint64_t behind_at;   // the applied index at that time
  uint64_t source;      // the Raft id of that leader
  char *host;
  int64_t retry_at;
  int64_t lacked_bytes; // the free space that the last attempt needed and did not have; otherwise 0
  bool joining;         // the member was added to the set, and does not have all of its data yet
  uint64_t join_target; // a joining member has all data when it has applied this index; 0 = not known yet

  // The attempt.
  struct arena *arena;
  uint64_t session;
  struct snapshot_mark mark; // owns its configuration
  struct log_position last;
  struct sync_file *files;
  size_t n_files, done_files;
  int64_t total, copied;

  // For status and log.
  unsigned failed;
  int64_t begun_ms, begun_wall, told_ms;
  char error[SHOWN_ERROR];
};

struct initial_sync *initial_sync_new(uint64_t generation, bool joining) {
  struct initial_sync *s = object_new(sizeof *s);
  *s = (struct initial_sync){.generation = generation, .joining = joining};
  return s;
}

static void forget_attempt(struct initial_sync *s) {
  if (s->arena) arena_free(s->arena);
  s->arena = NULL;
  entry_unref(s->mark.configuration);
  s->mark = (struct snapshot_mark){0};
  s->files = NULL;
  s->n_files = s->done_files = 0;
  s->total = s->copied = 0;
}

void initial_sync_free(struct initial_sync *s) {
  forget_attempt(s);
  free(s->host);
  free(s);
}

// --- calls to the leader ---

// Sends a request to the source, and repeats it after a broken connection, which every request allows.
// initial_sync_leader_changed() ends the attempt if the source is no longer the leader.
[[nodiscard]] static bool ask(struct operation *op, struct repl *r, bson_t *body, int64_t timeout_ms,
                              const bson_t **reply, struct error *err) {
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = timeout_ms};
  for (int64_t failing = 0;;) {
    if (remote_call(op, r->remotes, r->sync->host, &cmd, reply, err)) return true;
    if (!error_is_network(err->code) && err->code != ERR_ConflictingOperationInProgress) return false;
    int64_t now = loop_now_ms(op->loop);
    if (!failing) {
      failing = now;
      log_info("REPL", "Initial sync: the source does not respond; retrying", "from:s error:e", r->sync->host, err);
    }
    struct error ended;
    if (now - failing >= PATIENCE_MS || !op_sleep(op, AGAIN_MS, &ended)) return false;
  }
}

static bool take_list(struct initial_sync *s, const bson_t *reply) {
  bson_iter_t field, it;
  bson_t list;
  if (!doc_doc(reply, "files", &list) || !bson_iter_init_find(&field, reply, "files") ||
      !bson_iter_recurse(&field, &it))
    return false;
  s->files = arena_alloc(s->arena, (bson_count_keys(&list) + 1) * sizeof *s->files);
  while (bson_iter_next(&it)) {
    const bson_t *file = ITER_DOC(&it);
    struct sync_file *f = &s->files[s->n_files++];
    *f = (struct sync_file){arena_strdup(s->arena, doc_str(file, "n", "")), doc_i64(file, "b", 0)};
    s->total += f->bytes;
  }
  return s->n_files && !strcmp(s->files[s->n_files - 1].name, "catalog.sqlite");
}

[[nodiscard]] static bool take_begin(struct initial_sync *s, const bson_t *reply, struct error *err) {
  bson_value_t members;
  bson_t last;
  bson_iter_t wall;
  struct members list;
  if (!doc_value(reply, "members", &members) || members.value_type != BSON_TYPE_BINARY ||
      !members_decode(members.value.v_binary.data, members.value.v_binary.data_len, &list))
    return error_set(err, ERR_BadValue, "the members of the snapshot cannot be read");
  members_free(&list);
  s->session = (uint64_t)doc_i64(reply, "session", 0);
  s->mark =
      (struct snapshot_mark){.index = (uint64_t)doc_i64(reply, "index", 0),
                             .term = (uint64_t)doc_i64(reply, "term", 0),
                             .configuration = entry_new(ENTRY_CHANGE, (uint64_t)doc_i64(reply, "term", 0),
                                                        members.value.v_binary.data, members.value.v_binary.data_len),
                             .configuration_index = (uint64_t)doc_i64(reply, "membersIndex", 0)};
  s->last = (struct log_position){.optime = {.index = s->mark.index}};
  if (doc_doc(reply, "last", &last)) {
    (void)doc_timestamp(&last, "ts", &s->last.optime.ts);
    s->last.optime.term = doc_i64(&last, "t", 0);
    if (bson_iter_init_find(&wall, &last, "wall") && BSON_ITER_HOLDS_DATE_TIME(&wall))
      s->last.wall_ms = bson_iter_date_time(&wall);
  }
  if (!s->mark.index || !s->mark.term || !s->mark.configuration_index || !take_list(s, reply))
    return error_set(err, ERR_BadValue, "the list of files cannot be read");
  return true;
}

[[nodiscard]] static bool begin(struct operation *op, struct repl *r, struct error *err) {
  bson_t body = BSON_INITIALIZER;
  const bson_t *reply;
  BSON_APPEND_INT32(&body, "_initialSyncBegin", 1);
  BSON_APPEND_UTF8(&body, "set", r->set_name);
  BSON_APPEND_INT64(&body, "id", (int64_t)r->id);
  BSON_APPEND_INT32(&body, "format", STORE_FORMAT);
  bson_oid_t set;
  if (config_set_id(r->config, &set)) BSON_APPEND_OID(&body, "replicaSetId", &set);
  bool ok = ask(op, r, &body, BEGIN_MS, &reply, err) && take_begin(r->sync, reply, err);
  bson_destroy(&body);
  if (!ok) return false;
  r->sync->lacked_bytes = store_free_bytes(r->store) < (uint64_t)r->sync->total ? r->sync->total : 0;
  if (r->sync->lacked_bytes)
    return error_set(err, ERR_OutOfDiskSpace, "the copy needs %lld bytes of free disk space",
                     (long long)r->sync->total);
  log_info("REPL", "Initial sync: copying data", "from:s snapshot:l files:l bytes:l", r->sync->host,
           (int64_t)r->sync->mark.index, (int64_t)r->sync->n_files, r->sync->total);
  return true;
}

[[nodiscard]] static bool end(struct operation *op, struct repl *r, struct error *err) {
  bson_t body = BSON_INITIALIZER;
  const bson_t *reply;
  BSON_APPEND_INT32(&body, "_initialSyncEnd", 1);
  BSON_APPEND_INT64(&body, "session", (int64_t)r->sync->session);
  bool ok = ask(op, r, &body, BEGIN_MS, &reply, err);
  if (ok) r->sync->join_target = (uint64_t)doc_i64(reply, "applied", 0);
  bson_destroy(&body);
  return ok;
}

// --- files ---

struct pool_job { // the arguments and the result of a blocking file operation in the thread pool
  struct repl *r;
  const struct sync_file *file;
  int fd;
  const uint8_t *data;
  size_t n;
  int64_t at;
  struct error *err;
  bool ok;
};

static void run_prepare(void *arg) {
  struct pool_job *j = arg;
  j->ok = store_generation_begin(j->r->dbpath, j->r->sync->generation + 1, j->err);
}

static void run_open(void *arg) {
  struct pool_job *j = arg;
  uint64_t generation = j->r->sync->generation + 1;
  j->fd = -1;
  j->ok = store_generation_admit(j->r->dbpath, generation, j->file->name, j->err);
  if (!j->ok) return;
  char *root = store_generation_path(j->r->dbpath, generation);
  char *path = string_new("%s/%s", root, j->file->name);
  j->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  j->ok = j->fd >= 0 || error_set(j->err, ERR_OperationFailed, "%s: %m", path);
  free(path);
  free(root);
}

static void run_write(void *arg) {
  struct pool_job *j = arg;
  size_t done = 0;
  while (done < j->n) {
    ssize_t n = pwrite(j->fd, j->data + done, j->n - done, j->at + (int64_t)done);
    if (n <= 0) break;
    done += (size_t)n;
  }
  j->ok =
      done == j->n || error_set(j->err, errno == ENOSPC || errno == EDQUOT ? ERR_OutOfDiskSpace : ERR_OperationFailed,
                                "%s: %m", j->file->name);
}

static void run_gone(void *arg) {
  const struct pool_job *j = arg;
  char *root = store_generation_path(j->r->dbpath, j->r->sync->generation + 1);
  char *path = string_new("%s/%s", root, j->file->name);
  (void)unlink(path);
  free(path);
  free(root);
}

static void run_finish(void *arg) {
  struct pool_job *j = arg;
  struct initial_sync *s = j->r->sync;
  j->ok = store_generation_finish(j->r->dbpath, s->generation + 1, s->mark.index, store_member(j->r->store), j->err);
}

static void run_keep(void *arg) {
  const struct pool_job *j = arg;
  store_generation_keep(j->r->dbpath, j->r->sync->generation);
}

[[nodiscard]] static bool in_pool(struct operation *op, struct repl *r, void (*job)(void *arg), struct error *err) {
  struct pool_job j = {.r = r, .err = err};
  op_run_in_pool(op, job, &j);
  return j.ok;
}

static void tell_progress(struct initial_sync *s) {
  int64_t now = clock_mono_ms();
  if (now - s->told_ms < PROGRESS_MS) return;
  s->told_ms = now;
  log_info("REPL", "Initial sync: progress", "percent:l bytesCopied:l bytes:l filesCopied:l files:l",
           s->total > 0 ? s->copied * 100 / s->total : 0, s->copied, s->total, (int64_t)s->done_files,
           (int64_t)s->n_files);
}

// Copies the next part of a file, and sets *more if another part follows.
[[nodiscard]] static bool copy_part(struct operation *op, struct repl *r, struct pool_job *j, size_t i, bool *more,
                                    struct error *err) {
  bson_t body = BSON_INITIALIZER;
  const bson_t *reply;
  bson_value_t data;
  BSON_APPEND_INT32(&body, "_initialSyncRead", 1);
  BSON_APPEND_INT64(&body, "session", (int64_t)r->sync->session);
  BSON_APPEND_INT64(&body, "file", (int64_t)i);
  BSON_APPEND_INT64(&body, "at", j->at);
  bool ok = ask(op, r, &body, READ_MS, &reply, err);
  bson_destroy(&body);
  *more = false;
  if (!ok) return false;
  if (doc_bool(reply, "gone", false)) {
    op_run_in_pool(op, run_gone, j);
    return true;
  }
  int64_t size = doc_i64(reply, "size", -1);
  if (!doc_value(reply, "data", &data) || data.value_type != BSON_TYPE_BINARY || size < 0)
    return error_set(err, ERR_BadValue, "a part of %s cannot be read", j->file->name);
  j->data = data.value.v_binary.data;
  j->n = data.value.v_binary.data_len;
  op_run_in_pool(op, run_write, j);
  if (!j->ok && err->code == ERR_OutOfDiskSpace) r->sync->lacked_bytes = r->sync->total;
  j->at += (int64_t)j->n;
  r->sync->copied += (int64_t)j->n;
  *more = j->at < size;
  if (*more && !j->n) return error_set(err, ERR_OperationFailed, "%s ended early", j->file->name);
  return j->ok;
}

[[nodiscard]] static bool copy_file(struct operation *op, struct repl *r, size_t i, struct error *err) {
  struct pool_job j = {.r = r, .file = &r->sync->files[i], .err = err};
  op_run_in_pool(op, run_open, &j);
  bool ok = j.ok, more = ok;
  while (ok && more) {
    arena_reset(op->arena);
    ok = copy_part(op, r, &j, i, &more, err);
    tell_progress(r->sync);
  }
  if (j.fd >= 0) (void)close(j.fd);
  r->sync->done_files++;
  return ok;
}

[[nodiscard]] static bool copy_all(struct operation *op, struct repl *r, struct error *err) {
  struct initial_sync *s = r->sync;
  if (!in_pool(op, r, run_prepare, err)) return false;
  for (size_t i = 0; i < s->n_files; i++)
    if (!copy_file(op, r, i, err)) return false;
  return end(op, r, err) && in_pool(op, r, run_finish, err) && store_generation_check(r->store, s->generation + 1, err);
}

// --- the switch ---

// Passes the snapshot to Raft. Nothing yields after the last checks, so no entry is being applied at that moment, and
// the source of the copy is still the leader.
[[nodiscard]] static bool install(struct operation *op, struct repl *r, struct error *err) {
  struct initial_sync *s = r->sync;
  for (int64_t begun = loop_now_ms(op->loop);
       r->apply.fiber_runs || (!consensus_leader(r->consensus) && loop_now_ms(op->loop) - begun < PATIENCE_MS);)
    if (!op_sleep(op, 1, err)) return false;
  if (consensus_leader(r->consensus) != s->source)
    return error_set(err, ERR_OperationFailed, "the primary has changed");
  uint8_t note = 0;
  struct consensus_message m = {.kind = RAFT_MSG_SNAPSHOT,
                                .peer = s->source,
                                .address = s->host,
                                .term = consensus_term(r->consensus),
                                .index = s->mark.index,
                                .index_term = s->mark.term,
                                .configuration = s->mark.configuration,
                                .configuration_index = s->mark.configuration_index,
                                .snapshot = entry_new(ENTRY_COMMAND, s->mark.term, &note, sizeof note)};
  s->phase = INSTALLING;
  consensus_receive(r->consensus, drive_now(), &m);
  entry_unref(m.snapshot);
  if (consensus_installing(r->consensus)) return true;
  s->phase = COPYING;
  return error_set(err, ERR_OperationFailed, "the log has reached the snapshot by itself");
}

void initial_sync_install(struct repl *r, const struct snapshot_mark *mark) {
  bson_t doc = BSON_INITIALIZER;
  BSON_APPEND_INT64(&doc, "n", (int64_t)(r->sync->generation + 1));
  raft_log_install(r->log, mark, GENERATION_NOTE, &doc);
  bson_destroy(&doc);
}

void initial_sync_durable(struct repl *r) {
  r->sync->phase = SWITCHING;
  event_signal(&r->progressed);
}

// Switches the store to the new generation, which must happen because the log has been replaced. Returns false if the
// fiber is killed first.
static bool exchange(struct operation *op, struct repl *r) {
  struct initial_sync *s = r->sync;
  struct error err;
  while (s->phase == INSTALLING)
    if (!event_wait(op, &r->progressed, &err)) return false;
  if (!store_switch(op, r->store, s->generation + 1, &err)) return false;
  s->generation++;
  r->apply.index = s->mark.index;
  r->apply.last = s->last.optime;
  r->apply.last_wall_ms = s->last.wall_ms;
  cluster_clock_advance(r->clock, r->apply.last.ts);
  pacing_note_position(r, &s->last);
  r->apply.replay_target = store_replay_target(r->store);
  if (!r->apply.replay_target) r->apply.replay_target = r->apply.index;
  config_reload(r, op->arena);
  s->joining = true;
  s->behind = false;
  s->phase = IDLE;
  if (r->hooks.replaced) r->hooks.replaced(r->hooks.ctx);
  consensus_installed(r->consensus, drive_now());
  log_info("REPL", "Initial sync: the copy is complete; applying the Raft log",
           "snapshot:l replayTo:l bytes:l millis:l", (int64_t)r->apply.index, (int64_t)r->apply.replay_target,
           s->copied, clock_mono_ms() - s->begun_ms);
  drive_settle(r);
  struct pool_job j = {.r = r};
  op_run_in_pool(op, run_keep, &j);
  return true;
}

// --- attempts ---

static void sync_fiber(struct operation *op, void *arg);

static void start_fiber(struct repl *r) {
  r->sync->op = repl_job(r, "initialSync", sync_fiber, r);
}

[[nodiscard]] static bool attempt(struct operation *op, struct repl *r, struct error *err) {
  return begin(op, r, err) && copy_all(op, r, err) && install(op, r, err);
}

static void attempt_failed(struct operation *op, struct repl *r, const struct error *err) {
  struct initial_sync *s = r->sync;
  // A partial copy would take the space that the next attempt asks for. If the removal fails, that attempt repeats
  // it and reports the error.
  if (s->done_files) (void)in_pool(op, r, run_prepare, &(struct error){0});
  // If the disk has filled up during the copy, the estimate was too low.
  if (s->lacked_bytes && s->done_files)
    s->lacked_bytes = BSON_MAX(s->total, (int64_t)store_free_bytes(r->store) + FULL_BYTES);
  s->failed++;
  s->phase = IDLE;
  s->retry_at = loop_now_ms(r->loop) + RETRY_MS;
  (void)snprintf(s->error, sizeof s->error, "%s", err->message);
  log_warn("REPL", "Initial sync failed; retrying at the primary's next request", "from:s failed:l error:e", s->host,
           (int64_t)s->failed, err);
}

static void sync_fiber(struct operation *op, void *arg) {
  struct repl *r = arg;
  struct initial_sync *s = r->sync;
  struct error err = {0};
  if (s->phase == COPYING && !attempt(op, r, &err)) attempt_failed(op, r, &err);
  bool again = s->phase != IDLE && !exchange(op, r); // exchange() fails only if this fiber is killed
  s->op = NULL;
  if (again && !r->shutdown.stopping) {
    start_fiber(r);
    return;
  }
  if (s->phase == IDLE) forget_attempt(s);
  if (!r->shutdown.stopping) drive_settle(r);
}

void initial_sync_wanted(struct repl *r, const struct consensus_message *m) {
  struct initial_sync *s = r->sync;
  if (r->shutdown.stopping || !r->consensus || !r->remotes || m->term < consensus_term(r->consensus)) return;
  if (m->index <= r->apply.index || s->op) return;
  if (!s->behind) {
    s->lacked_bytes = 0;
    s->begun_ms = clock_mono_ms();
    s->begun_wall = clock_wall_ms();
    log_warn("REPL", "This member is further behind than its set's log reaches back: it copies the data",
             "from:s applied:l snapshot:l", m->address, (int64_t)r->apply.index, (int64_t)m->index);
  }
  s->behind = true;
  s->behind_at = r->apply.index;
  bool lacks_space = store_free_bytes(r->store) < (uint64_t)s->lacked_bytes;
  if (loop_now_ms(r->loop) < s->retry_at + (lacks_space ? NO_SPACE_RETRY_MS : 0)) return;
  free(s->host);
  s->host = string_new("%s", m->address);
  s->source = m->peer;
  forget_attempt(s);
  s->arena = arena_new();
  s->phase = COPYING;
  start_fiber(r);
  if (!s->op) s->phase = IDLE;
  drive_settle(r);
}

void initial_sync_leader_changed(struct repl *r) {
  const struct initial_sync *s = r->sync;
  uint64_t leader = consensus_leader(r->consensus);
  if (s->op && s->phase == COPYING && leader && leader != s->source)
    operation_kill(s->op, ERR_InterruptedDueToReplStateChange);
}

// --- joining ---

void initial_sync_join(struct repl *r) {
  r->sync->joining = true;
}

bool initial_sync_joining(const struct repl *r) {
  return r->sync->joining;
}

void initial_sync_forget_target(struct repl *r) {
  r->sync->join_target = 0;
}

// A new member takes the commit index of the first append that it receives as the index that it has to reach.
void initial_sync_heard(struct repl *r, const struct consensus_message *m) {
  struct initial_sync *s = r->sync;
  if (s->joining && !s->join_target && m->kind == RAFT_MSG_APPEND) s->join_target = m->commit ? m->commit : 1;
}

void initial_sync_applied(struct repl *r) {
  struct initial_sync *s = r->sync;
  if (s->behind && s->phase == IDLE && r->apply.index > s->behind_at) s->behind = false;
  if (!s->joining || !s->join_target || r->apply.index < s->join_target || r->apply.replay_target || s->phase != IDLE)
    return;
  s->joining = false;
  identity_note(r, false);
  log_info("REPL", "This member has all of its set's data", "applied:l", (int64_t)r->apply.index);
}

bool initial_sync_under_way(const struct repl *r) {
  return r->sync->behind || r->sync->joining || r->sync->phase != IDLE;
}

bool initial_sync_holds_apply(const struct repl *r) {
  return r->sync->phase == INSTALLING || r->sync->phase == SWITCHING;
}

// --- status ---

void initial_sync_status(const struct repl *r, bson_t *reply) {
  const struct initial_sync *s = r->sync;
  if (!s->behind && s->phase == IDLE) return;
  int64_t elapsed = clock_mono_ms() - s->begun_ms;
  bson_t *sub = DOC_BEGIN(reply, "initialSyncStatus");
  BSON_APPEND_INT32(sub, "failedInitialSyncAttempts", (int32_t)s->failed);
  BSON_APPEND_DATE_TIME(sub, "initialSyncStart", s->begun_wall);
  BSON_APPEND_INT64(sub, "totalInitialSyncElapsedMillis", elapsed);
  if (s->copied > 0)
    BSON_APPEND_INT64(sub, "remainingInitialSyncEstimatedMillis",
                      s->total > s->copied ? elapsed * (s->total - s->copied) / s->copied : 0);
  BSON_APPEND_INT64(sub, "approxTotalDataSize", s->total);
  BSON_APPEND_INT64(sub, "approxTotalBytesCopied", s->copied);
  BSON_APPEND_INT32(sub, "filesCopied", (int32_t)s->done_files);
  BSON_APPEND_INT32(sub, "files", (int32_t)s->n_files);
  BSON_APPEND_UTF8(sub, "syncSourceHost", s->host ? s->host : "");
  if (s->lacked_bytes) BSON_APPEND_INT64(sub, "requiredFreeBytes", s->lacked_bytes);
  if (*s->error) BSON_APPEND_UTF8(sub, "lastError", s->error);
  bson_append_document_end(reply, sub);
}
