// See workers.h.
#include "common/net/scripts/workers.h"

#include <errno.h>
#include <poll.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/loop_internal.h"
#include "common/query/script/engine.h"
#include "common/query/script/sandbox.h"
#include "common/query/script/script.h"

enum {
  MAX_WORKERS = 16,
  CALL_MS = 60000, // as MongoDB's
  LONG_MS = 1000,  // a call that takes longer lowers its worker's scheduling priority
  KEPT_MS = 1000,
  IDLE_MS = 10000,
  TEND_MS = 250,
  QUEUE_MS = 2, // Nothing signals the end of an operation, so the first waiter in the queue polls at this interval.
  READ_BYTES = 256 * 1024,
  MAX_ANSWER_BYTES = 2 * DOC_MAX_BYTES, // only a corrupted worker sends more
  NICER = 5,
};

struct worker {
  pid_t pid;
  int fd;
  uv_poll_t poll;
  uv_work_t reaping;
  struct event ready;
  uint64_t owner;   // an operation's id, or 0
  int64_t since_ms; // when the last call began or ended
  bool fresh;       // the owner has not called yet
  bool scoped;      // the owner has sent its scope
  bool has_stored;  // the owner has sent its stored functions
  bool busy;        // a call's result has not been read yet
  bool awaited;     // the owner is waiting for that result
  bool broken;      // the process is gone
  bool spent;       // It is exiting, or its priority was lowered for good, so it is not reused for another owner.
  struct buf out, in;
  size_t call_at, sent; // the offsets in `out` of the call and of the first unsent byte
};

struct workers {
  struct loop *loop;
  struct worker *all[MAX_WORKERS];
  size_t n;
  struct mutex queue;
  uv_timer_t timer;
  workers_stored_reader *read_stored; // NULL = the daemon stores nothing
  void *stored_ctx;
};

// --- processes ---

static void reap(uv_work_t *work) {
  while (waitpid(((struct worker *)work->data)->pid, NULL, 0) < 0 && errno == EINTR) continue;
}

static void reaped(uv_work_t *work, int status) {
  free(work->data);
}

static void closed(uv_handle_t *poll) {
  struct worker *w = poll->data;
  (void)close(w->fd);
  (void)uv_queue_work(poll->loop, &w->reaping, reap, reaped);
}

static void end_worker(struct workers *p, struct worker *w) {
  size_t i = 0;
  while (p->all[i] != w) i++;
  p->all[i] = p->all[--p->n];
  (void)kill(w->pid, SIGKILL);
  buf_free(&w->out);
  buf_free(&w->in);
  uv_close((uv_handle_t *)&w->poll, closed);
}

static void tend(uv_timer_t *timer) {
  struct workers *p = timer->data;
  for (size_t i = p->n; i-- > 0;) {
    struct worker *w = p->all[i];
    int64_t age = loop_now_ms(p->loop) - w->since_ms;
    bool owned = operation_find(p->loop, w->owner) != NULL, given_up = w->busy && !w->awaited && age > LONG_MS;
    if (given_up || (!owned && (w->busy || w->spent || age > IDLE_MS)))
      end_worker(p, w);
    else if (w->busy && !w->spent && age > LONG_MS)
      w->spent = setpriority(PRIO_PROCESS, (id_t)w->pid, getpriority(PRIO_PROCESS, 0) + NICER) == 0;
  }
  if (!p->n) (void)uv_timer_stop(timer);
}

// A worker inherits only these variables, because others may contain passwords.
static const char *const INHERITED[] = {
    "TZ=", "TZDIR=", "LD_LIBRARY_PATH=", "ASAN_OPTIONS=", "UBSAN_OPTIONS=", "TSAN_OPTIONS=", (ENGINE_UNCONFINED "=")};
enum { N_INHERITED = sizeof INHERITED / sizeof *INHERITED };

static void select_environment(char *out[static N_INHERITED + 1]) {
  for (size_t i = 0; i < N_INHERITED; i++) {
    char **entry = environ;
    while (*entry && strncmp(*entry, INHERITED[i], strlen(INHERITED[i])) != 0) entry++;
    if (*entry) *out++ = *entry;
  }
  *out = NULL;
}

// Starts a worker, and returns 0 or an errno. It avoids uv_spawn(), whose fork() takes time in proportion to the
// daemon's memory.
static int spawn(pid_t *pid, int *fd) {
  char *const argv[] = {ENGINE_NAME, ENGINE_ARGUMENT, NULL};
  char *environment[N_INHERITED + 1];
  select_environment(environment);
  posix_spawn_file_actions_t files;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return errno;
  (void)posix_spawn_file_actions_init(&files);
  (void)posix_spawn_file_actions_adddup2(&files, ends[1], STDIN_FILENO);
  (void)posix_spawn_file_actions_addclosefrom_np(&files, SANDBOX_ALLOWS_REPORTS ? STDERR_FILENO + 1 : STDOUT_FILENO);
  int failure = posix_spawn(pid, "/proc/self/exe", &files, NULL, argv, environment);
  (void)posix_spawn_file_actions_destroy(&files);
  (void)close(ends[1]);
  if (failure) (void)close(ends[0]);
  *fd = ends[0];
  return failure;
}

[[nodiscard]] static struct worker *start_worker(struct workers *p, struct error *err) {
  struct worker *w = object_new(sizeof *w);
  int failure = spawn(&w->pid, &w->fd);
  if (failure) {
    free(w);
    return error_null(err, ERR_JSInterpreterFailure, "cannot start a process for JavaScript: %s", strerror(failure));
  }
  w->poll.data = w->reaping.data = w;
  (void)uv_poll_init(loop_uv(p->loop), &w->poll, w->fd); // which also makes it non-blocking
  if (!p->n) (void)uv_timer_start(&p->timer, tend, TEND_MS, TEND_MS);
  return p->all[p->n++] = w;
}

void workers_open(struct loop *l) {
  struct workers *p = l->workers = object_new(sizeof *p);
  p->loop = l;
  p->timer.data = p;
  (void)uv_timer_init(loop_uv(l), &p->timer);
}

void workers_set_stored_reader(struct loop *l, workers_stored_reader *read, void *ctx) {
  if (!l->workers) return;
  l->workers->read_stored = read;
  l->workers->stored_ctx = ctx;
}

static void free_pool(uv_handle_t *timer) {
  free(timer->data);
}

void workers_close(struct loop *l) {
  struct workers *p = l->workers;
  while (p->n) end_worker(p, p->all[0]);
  uv_close((uv_handle_t *)&p->timer, free_pool);
  l->workers = NULL;
}

// --- ownership of workers ---

static struct worker *worker_of(const struct operation *op) {
  const struct workers *p = op->loop->workers;
  for (size_t i = 0; p && i < p->n; i++) {
    if (p->all[i]->owner == op->id) return p->all[i];
  }
  return NULL;
}

static struct worker *spare_worker(struct workers *p) {
  struct worker *resting = NULL;
  for (size_t i = p->n; i-- > 0;) {
    struct worker *w = p->all[i];
    if (w->busy) continue;
    bool owned = operation_find(p->loop, w->owner) != NULL;
    if (poll(&(struct pollfd){.fd = w->fd}, 1, 0) > 0 || (!owned && w->spent))
      end_worker(p, w);
    else if (!owned)
      return w;
    else if (loop_now_ms(p->loop) - w->since_ms > KEPT_MS)
      resting = w;
  }
  if (resting && p->n == MAX_WORKERS) end_worker(p, resting);
  return NULL;
}

[[nodiscard]] static struct worker *acquire(struct operation *op, struct error *err) {
  struct workers *p = op->loop->workers;
  struct worker *w = NULL;
  bool ok = p || error_set(err, ERR_CommandNotSupported, "JavaScript is not supported in this program");
  if (!p || !mutex_lock(op, &p->queue, err)) return NULL;
  while (ok && !(w = spare_worker(p)) && p->n == MAX_WORKERS) ok = op_sleep(op, QUEUE_MS, err);
  mutex_unlock(&p->queue);
  if (ok && !w) w = start_worker(p, err);
  if (!w) return NULL;
  w->owner = op->id;
  w->fresh = true;
  w->scoped = w->has_stored = false;
  return w;
}

// --- calls ---

static bool lacks_stored(const struct workers *p, const struct worker *w, const bson_t *call) {
  return p && p->read_stored && !(w && w->has_stored) && doc_i64(call, "use", SCRIPT_CALL) == SCRIPT_TEST;
}

static void begin_call(struct worker *w, const bson_t *call, const bson_t *scope, const bson_t *stored) {
  bson_t setup = BSON_INITIALIZER;
  if (w->fresh) BSON_APPEND_BOOL(&setup, "fresh", true);
  if (scope && !w->scoped) BSON_APPEND_DOCUMENT(&setup, "scope", scope);
  if (stored) BSON_APPEND_DOCUMENT(&setup, "stored", stored);
  buf_clear(&w->in);
  buf_set(&w->out, bson_get_data(&setup), setup.len);
  buf_add(&w->out, bson_get_data(call), call->len);
  w->call_at = setup.len;
  w->sent = 0;
  w->fresh = false;
  w->scoped |= scope != NULL;
  w->has_stored |= stored != NULL;
  w->busy = true;
  w->since_ms = (int64_t)uv_now(w->poll.loop);
  bson_destroy(&setup);
}

static bool is_sending(const struct worker *w) {
  return w->sent < w->out.len;
}

// Sends or receives as much as the socket allows. Returns true once the whole result has arrived.
static bool transfer(struct worker *w) {
  bool sending = is_sending(w);
  ssize_t n = sending ? send(w->fd, w->out.data + w->sent, w->out.len - w->sent, MSG_NOSIGNAL)
                      : recv(w->fd, buf_reserve(&w->in, READ_BYTES), READ_BYTES, 0);
  uint32_t len;
  if (n > 0) *(sending ? &w->sent : &w->in.len) += (size_t)n;
  w->broken |= n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR);
  if (w->in.len < sizeof len) return false;
  memcpy(&len, w->in.data, sizeof len);
  w->broken |= BSON_UINT32_FROM_LE(len) > MAX_ANSWER_BYTES;
  if (w->in.len < BSON_UINT32_FROM_LE(len)) return false;
  w->broken |= !doc_validate(w->in.data, w->in.len, NULL);
  return !w->broken;
}

// Advances the call as far as possible without waiting, and returns its result or NULL. If an abandoned call is still
// running, that call is finished first.
static const bson_t *advance(struct worker *w, const bson_t *call, const bson_t *scope, const bson_t *stored,
                             struct arena *a) {
  for (;;) {
    if (!w->busy) begin_call(w, call, scope, stored);
    if (!transfer(w)) return NULL;
    w->busy = false;
    w->since_ms = (int64_t)uv_now(w->poll.loop);
    // After its last answer, the process exits. The operation's next call gets another worker, and this one is ended.
    bool last = doc_bool(DOC_VIEW(w->in.data, w->in.len), "last", false);
    if (last) w->owner = 0;
    w->spent |= last;
    if (last ||
        (w->out.len - w->call_at == call->len && !memcmp(w->out.data + w->call_at, bson_get_data(call), call->len)))
      return arena_bson_copy(a, w->in.data, w->in.len);
  }
}

const bson_t *workers_try(const struct operation *op, const bson_t *call, const bson_t *scope, int64_t patience_us,
                          struct arena *a) {
  struct worker *w = worker_of(op);
  if (lacks_stored(op->loop->workers, w, call)) return NULL;
  int64_t end_us = clock_mono_us() + patience_us;
  while (w) {
    const bson_t *answer = advance(w, call, scope, NULL, a);
    int64_t left_us = end_us - clock_mono_us();
    if (answer || w->broken || left_us <= 0) return answer;
    (void)ppoll(&(struct pollfd){w->fd, is_sending(w) ? POLLOUT : POLLIN}, 1,
                &(struct timespec){left_us / 1000000, left_us % 1000000 * 1000}, NULL);
  }
  return NULL;
}

static void on_ready(uv_poll_t *poll, int status, int events) {
  (void)uv_poll_stop(poll);
  event_signal(&((struct worker *)poll->data)->ready);
}

[[nodiscard]] static bool wait_until_ready(struct operation *op, struct worker *w, struct error *err) {
  bool timed_out;
  if (w->broken) return error_set(err, ERR_JSInterpreterFailure, "the process that ran the script has ended");
  (void)uv_poll_start(&w->poll, is_sending(w) ? UV_WRITABLE : UV_READABLE, on_ready);
  w->awaited = true;
  bool ok = event_wait_for(op, &w->ready, w->since_ms + CALL_MS - loop_now_ms(op->loop), &timed_out, err);
  w->awaited = false;
  if (timed_out) error_set(err, ERR_Interrupted, "a call of JavaScript took more than %d seconds", CALL_MS / 1000);
  return ok;
}

const bson_t *workers_call(struct operation *op, const bson_t *call, const bson_t *scope, struct arena *a,
                           struct error *err) {
  const struct workers *p = op->loop->workers;
  bson_t *stored = lacks_stored(p, worker_of(op), call) ? arena_bson(op->arena) : NULL;
  if (stored && !p->read_stored(p->stored_ctx, op, stored, err)) return NULL;
  struct worker *w = worker_of(op) ?: acquire(op, err);
  if (!w) return NULL;
  do {
    const bson_t *answer = advance(w, call, scope, stored, a);
    if (answer) return answer;
  } while (wait_until_ready(op, w, err));
  end_worker(op->loop->workers, w);
  return NULL;
}
