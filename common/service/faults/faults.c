#include "common/service/faults/faults.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/cluster_id.h"
#include "common/service/faults/cut_state.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/holds.h"
#include "common/service/profiling/client.h"

enum { STALL_MAX_MS = 5000 };

static int64_t delay_ms, lag_ms;
static struct event delay_changed;

bool faults_are_allowed(void) {
  return test_commands_enabled() || getenv("SHARDLET_CONTROL");
}

bool faults_check_allowed(const struct request *r, struct error *err) {
  return faults_are_allowed() ||
         error_set(err, ERR_CommandNotFound, "no such command: '%s'. Faults are turned off. " FAULTS_ADVICE, r->name);
}

bool faults_read_millis(const struct request *r, const char *field, int64_t *ms, struct error *err) {
  bson_iter_t it;
  double value = doc_get(r->body, field, &it) && iter_is_number(&it) ? bson_iter_as_double(&it) : -1;
  if (!(value >= 0 && value <= FAULT_MAX_MS))
    return error_set(err, ERR_BadValue, "'%s' must be a number of milliseconds from 0 to %d", field, FAULT_MAX_MS);
  *ms = iter_i64(&it);
  return true;
}

// --- delayed replies ---

void faults_set_delay(int64_t ms) {
  delay_ms = ms;
  event_signal(&delay_changed);
}

// A long delay must not keep the launcher or a router from ending it, so their handshakes and the fault commands are
// answered at once. Monitors therefore see a daemon that is slow but alive.
static bool is_exempt(const struct request *r) {
  const char *name = r->command->name, *application = client_application(r);
  if (r->op->control || !strncmp(name + (*name == '_'), "shardlet", strlen("shardlet"))) return true;
  return client_is_daemon(r) &&
         (r->command->flags & (CMD_OP_QUERY | CMD_SECRET) || (application && !strcmp(application, "shardlet")));
}

void faults_delay_reply(const struct request *r) {
  if (!delay_ms || !r->command || is_exempt(r)) return;
  struct operation *op = r->op;
  int64_t since = clock_mono_ms(), deadline = op->deadline_ms, left;
  bool timed_out = false;
  op->deadline_ms = OPERATION_NO_DEADLINE; // the command has finished, so its maxTimeMS no longer applies
  while ((left = since + delay_ms - clock_mono_ms()) > 0)
    if (!event_wait_for(op, &delay_changed, left, &timed_out, NULL) && op->killed) break;
  op->deadline_ms = deadline;
}

static bool delay_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  if (!faults_check_allowed(r, err) || !faults_read_millis(r, r->name, &ms, err)) return false;
  faults_set_delay(ms);
  return true;
}

// --- replication lag ---

bool faults_lag_is_set(void) {
  return lag_ms || fail_point_data(FAIL_stopReplProducer);
}

bool faults_lag_defers(int64_t wall_ms) {
  return fail_point_fires(FAIL_stopReplProducer) || (lag_ms && clock_wall_ms() < wall_ms + lag_ms);
}

static bool lag_command(struct request *r, bson_t *reply, struct error *err) {
  return faults_check_allowed(r, err) && faults_read_millis(r, r->name, &lag_ms, err);
}

// --- stalls and crashes ---

// Blocks the event loop, as SIGSTOP or a long pause of the machine does. The process always resumes by itself.
static bool stall_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  if (!faults_check_allowed(r, err) || !faults_read_millis(r, r->name, &ms, err)) return false;
  uv_sleep((unsigned)BSON_MIN(ms, STALL_MAX_MS));
  r->waited = true;
  return true;
}

// Exits without any cleanup. The first process of a container cannot send SIGKILL to itself, so this only imitates the
// exit status of that signal.
static bool crash_command(struct request *r, bson_t *reply, struct error *err) {
  enum { KILLED_STATUS = 137 };
  if (!faults_check_allowed(r, err)) return false;
  if (!r->coll || strcmp(r->coll, "now") != 0)
    return error_set(err, ERR_BadValue, "%s takes the string 'now'", r->name);
  _exit(KILLED_STATUS);
}

static bool hold_command(struct request *r, bson_t *reply, struct error *err) {
  return faults_check_allowed(r, err) && hold_run(r, reply, err);
}

// --- cuts ---

static bool check_keeps_own_cuts(const struct request *r, struct error *err) {
  if (!getenv("SHARDLET_CONTROL")) return faults_check_allowed(r, err);
  return error_set(err, ERR_IllegalOperation,
                   "A launcher keeps the cuts of this daemon. Use one of its routers, or omit --uri.");
}

static bool network_command(struct request *r, bson_t *reply, struct error *err) {
  if (!check_keeps_own_cuts(r, err)) return false;
  if (!r->coll || (strcmp(r->coll, "cut") != 0 && strcmp(r->coll, "join") != 0))
    return error_set(err, ERR_BadValue, "%s takes the string 'cut' or 'join'", r->name);
  return cut_isolate(r->op, !strcmp(r->coll, "cut"), err);
}

static bool link_command(struct request *r, bson_t *reply, struct error *err) {
  return check_keeps_own_cuts(r, err) && cut_run_link(r, reply, err);
}

// --- the state ---

static bool state_command(struct request *r, bson_t *reply, struct error *err) {
  bson_t *hold = arena_bson(r->op->arena);
  hold_append_state(r->op->loop, hold);
  BCON_APPEND(reply, "delayMs", BCON_INT64(delay_ms), "lagMs", BCON_INT64(lag_ms), "hold", BCON_DOCUMENT(hold));
  cut_append_state(r->op, reply);
  cluster_id_append(reply);
  BCON_APPEND(reply, "pid", BCON_INT64(getpid()), "hostname", BCON_UTF8(own_hostname(r->op->arena)));
  return true;
}

const struct command fault_commands[] = {
    {"_shardletFaults", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, state_command,
     "Reports the injected faults of this process."},
    {"_shardletNetwork", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, network_command,
     "Takes this process off the network, or puts it back."},
    {"_shardletLink", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, link_command,
     "Cuts or repairs the link to another daemon."},
    {"_shardletDelay", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, delay_command,
     "Delays the replies of this process."},
    {"_shardletLag", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, lag_command,
     "Makes this member apply its log late while it is a secondary."},
    {"_shardletStall", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, stall_command,
     "Stops this process for a moment."},
    {"_shardletCrash", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, crash_command,
     "Ends this process at once, as in a crash."},
    {"_shardletHold", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, hold_command,
     "Sets, advances, releases or reports the hold of this process."},
    {0},
};
