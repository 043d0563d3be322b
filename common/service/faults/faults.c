#include "common/service/faults/faults.h"

#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/options.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/cluster_id.h"
#include "common/net/remote/frozen.h"
#include "common/net/remote/launcher_proof.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/rollbacks.h"
#include "common/net/remote/unreached.h"
#include "common/net/server/daemon_stream.h"
#include "common/service/faults/client_cut_state.h"
#include "common/service/faults/closing_notice.h"
#include "common/service/faults/cut_state.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/faults/election_times.h"
#include "common/service/faults/fault_records.h"
#include "common/service/faults/fault_timers.h"
#include "common/service/faults/holds.h"
#include "common/service/faults/link_delays.h"
#include "common/service/faults/self_halt.h"
#include "common/service/faults/write_stall.h"
#include "common/service/profiling/client.h"
#include "common/service/quiesce_mode.h"
#include "common/service/regions.h"

enum { STALL_MAX_MS = 20000 }; // outlasts an election under realisticFailures

static int64_t delay_ms, jitter_ms, lag_ms;
static struct event delay_changed;
static bool has_explicit_setting;

void faults_read_options(const struct options *o) {
  static const char prefix[] = "enableTestCommands=";
  size_t n;
  const char *const *given = options_list(o, "setParameter", &n);
  for (size_t i = 0; i < n; i++) has_explicit_setting |= !strncmp(given[i], prefix, strlen(prefix));
}

bool faults_are_allowed(void) {
  return test_commands_enabled() || (getenv("SHARDLET_CONTROL") && !has_explicit_setting);
}

// The launcher's commands and --chaos use the internal commands, whose names begin with an underscore.
static bool is_from_own_launcher(const struct request *r) {
  struct sockaddr_storage address;
  if (*r->name != '_' || !client_is_local(r, &address) || !connection_client(r->conn)) return false;
  const char *proof = launcher_proof(r->op->arena, &address);
  const char *given = doc_str(connection_client(r->conn), LAUNCHER_PROOF_FIELD, "");
  return proof && strlen(given) == strlen(proof) && !CRYPTO_memcmp(given, proof, strlen(proof));
}

bool faults_check_allowed(const struct request *r, struct error *err) {
  return faults_are_allowed() || is_from_own_launcher(r) ||
         error_set(err, ERR_CommandNotFound, "no such command: '%s'. Faults are turned off. " FAULTS_ADVICE, r->name);
}

bool faults_read_millis(const struct request *r, const char *field, int64_t *ms, struct error *err) {
  double value = doc_double(r->body, field, -1);
  if (!(value >= 0 && value <= FAULT_MAX_MS))
    return error_set(err, ERR_BadValue, "'%s' must be a number of milliseconds from 0 to %d", field, FAULT_MAX_MS);
  *ms = (int64_t)value;
  return true;
}

[[nodiscard]] static bool read_optional_millis(const struct request *r, const char *field, int64_t *ms,
                                               struct error *err) {
  *ms = 0;
  return !doc_has(r->body, field) || faults_read_millis(r, field, ms, err);
}

// Checks that faults are allowed, and reads the time after which the fault ends.
[[nodiscard]] static bool begin_fault(const struct request *r, int64_t *for_ms, struct error *err) {
  return faults_check_allowed(r, err) && read_optional_millis(r, "forMs", for_ms, err);
}

// --- delayed replies ---

static void set_delay(int64_t ms, int64_t jitter) {
  if (ms != delay_ms || jitter != jitter_ms)
    fault_record(BCON_NEW("delayMs", BCON_INT64(ms), "jitterMs", BCON_INT64(jitter)));
  delay_ms = ms;
  jitter_ms = jitter;
  fault_timer_cancel((struct fault_key){"delay"});
  event_signal(&delay_changed);
}

void faults_set_delay(int64_t ms) {
  set_delay(ms, 0);
}

// A long delay must not keep the launcher or a router from ending it, so their handshakes and the fault commands are
// answered at once. Monitors therefore see a daemon that is slow but alive.
static bool is_exempt(const struct request *r) {
  const char *name = r->command->name, *application = client_application(r);
  if (r->op->control || !strncmp(name + (*name == '_'), "shardlet", strlen("shardlet"))) return true;
  if (connection_is_daemon_stream(r->conn)) return true; // a delay must not stop replication
  return client_is_daemon(r) &&
         (r->command->flags & (CMD_OP_QUERY | CMD_SECRET) || (application && !strcmp(application, "shardlet")));
}

void faults_delay_reply(const struct request *r) {
  if (!delay_ms || !r->command || is_exempt(r)) return;
  struct operation *op = r->op;
  int64_t since = clock_mono_ms(), deadline = op->deadline_ms, left;
  bool timed_out = false;
  double deviation = jitter_ms ? (double)random_u64() / 0x1p63 - 1 : 0; // uniform from -1 to 1
  op->deadline_ms = OPERATION_NO_DEADLINE; // the command has finished, so its maxTimeMS no longer applies
  WAITING(op, delay, "the end of an injected delay");
  while ((left = since + delay_ms + (int64_t)(deviation * (double)jitter_ms) - clock_mono_ms()) > 0)
    if (!event_wait_for(op, &delay_changed, left, &timed_out, NULL) && op->killed) break;
  op->deadline_ms = deadline;
}

static void end_delay(struct operation *op, struct fault_key key) {
  faults_set_delay(0);
}

[[nodiscard]] static bool delay_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0, jitter, for_ms;
  if (!begin_fault(r, &for_ms, err) || !faults_read_millis(r, r->name, &ms, err) ||
      !read_optional_millis(r, "jitterMs", &jitter, err))
    return false;
  set_delay(ms, jitter);
  fault_timer_set(r->op->loop, (struct fault_key){"delay"}, for_ms, end_delay);
  return true;
}

// --- replication lag ---

int64_t faults_lag_ms(void) {
  return fail_point_fires(FAIL_stopReplProducer) ? INT64_MAX : lag_ms;
}

static void end_lag(struct operation *op, struct fault_key key) {
  fault_record(BCON_NEW("lagMs", BCON_INT64(0)));
  lag_ms = 0;
}

[[nodiscard]] static bool lag_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t for_ms;
  if (!begin_fault(r, &for_ms, err) || !faults_read_millis(r, r->name, &lag_ms, err)) return false;
  fault_record(BCON_NEW("lagMs", BCON_INT64(lag_ms)));
  fault_timer_set(r->op->loop, (struct fault_key){"lag"}, for_ms, end_lag);
  return true;
}

// --- stalls and crashes ---

static void end_write_stall(struct operation *op, struct fault_key key) {
  write_stall_set(false);
}

[[nodiscard]] static bool stall_writes_command(struct request *r, bson_t *reply, struct error *err) {
  bool stalls = bson_iter_as_bool(&r->first);
  int64_t for_ms;
  if (!begin_fault(r, &for_ms, err)) return false;
  BSON_APPEND_BOOL(reply, "changed", stalls || write_stall_is_set());
  write_stall_set(stalls);
  fault_timer_set(r->op->loop, (struct fault_key){"stall"}, for_ms, end_write_stall);
  return true;
}

// Blocks the event loop, as SIGSTOP or a long pause of the machine does. The process always resumes by itself.
[[nodiscard]] static bool stall_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t ms = 0;
  if (!faults_check_allowed(r, err) || !faults_read_millis(r, r->name, &ms, err)) return false;
  uv_sleep((unsigned)BSON_MIN(ms, STALL_MAX_MS));
  r->waited = true;
  return true;
}

[[nodiscard]] static bool crash_command(struct request *r, bson_t *reply, struct error *err) {
  if (!faults_check_allowed(r, err)) return false;
  if (!r->coll || strcmp(r->coll, "now") != 0)
    return error_set(err, ERR_BadValue, "%s takes the string 'now'", r->name);
  self_halt_crash(r->op->loop);
}

// A halted daemon cannot report its timer, so another one, which gets the field `of`, keeps a copy for the observers.
[[nodiscard]] static bool halt_command(struct request *r, bson_t *reply, struct error *err) {
  const char *fault = r->coll ? r->coll : "", *other = doc_str(r->body, "of", NULL);
  int64_t for_ms;
  if (!begin_fault(r, &for_ms, err)) return false;
  if (other)
    fault_timer_set(r->op->loop, (struct fault_key){strcmp(fault, "pause") ? "kill" : "pause", other}, for_ms, NULL);
  return other || self_halt_after_reply(r->op, r, fault, for_ms, err);
}

[[nodiscard]] static bool before_kill_command(struct request *r, bson_t *reply, struct error *err) {
  if (!faults_check_allowed(r, err)) return false;
  r->waited = true;
  closing_notice_give(r->op, (struct closing_notice){"", .is_crash = true});
  return true;
}

[[nodiscard]] static bool hold_command(struct request *r, bson_t *reply, struct error *err) {
  return faults_check_allowed(r, err) && hold_run(r, reply, err);
}

// --- cuts ---

[[nodiscard]] static bool begin_own_cut(const struct request *r, int64_t *for_ms, struct error *err) {
  if (!begin_fault(r, for_ms, err)) return false;
  if (!getenv("SHARDLET_CONTROL")) return true;
  return error_set(err, ERR_IllegalOperation,
                   "A launcher keeps the cuts of this daemon. Use one of its routers, or omit --uri.");
}

[[nodiscard]] static bool network_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t for_ms;
  if (!begin_own_cut(r, &for_ms, err)) return false;
  if (!r->coll || (strcmp(r->coll, "cut") != 0 && strcmp(r->coll, "join") != 0))
    return error_set(err, ERR_BadValue, "%s takes the string 'cut' or 'join'", r->name);
  return cut_isolate(r->op, !strcmp(r->coll, "cut"), for_ms, err);
}

[[nodiscard]] static bool link_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t for_ms;
  return begin_own_cut(r, &for_ms, err) && cut_run_link(r, reply, err);
}

[[nodiscard]] static bool cut_clients_command(struct request *r, bson_t *reply, struct error *err) {
  int64_t for_ms;
  return begin_fault(r, &for_ms, err) && client_cut_run(r, for_ms, reply, err);
}

// --- the state ---

[[nodiscard]] static bool note_command(struct request *r, bson_t *reply, struct error *err) {
  enum { MAX_NOTE_BYTES = 32 * 1024 };
  bson_t note;
  if (!faults_check_allowed(r, err)) return false;
  if (!doc_doc(r->body, r->name, &note) || note.len > MAX_NOTE_BYTES)
    return error_set(err, ERR_BadValue, "%s takes a document of at most %d bytes", r->name, MAX_NOTE_BYTES);
  fault_record_note(&note);
  return true;
}

static struct {
  void (*append)(void *ctx, bson_t *reply);
  void *ctx;
} extension;

void faults_extend_state(void (*append)(void *ctx, bson_t *reply), void *ctx) {
  extension.append = append;
  extension.ctx = ctx;
}

[[nodiscard]] static bool state_command(struct request *r, bson_t *reply, struct error *err) {
  bson_t *hold = arena_bson(r->op->arena);
  hold_append_state(r->op->loop, hold);
  BCON_APPEND(reply, "delayMs", BCON_INT64(delay_ms), "lagMs", BCON_INT64(lag_ms), "hold", BCON_DOCUMENT(hold));
  if (jitter_ms) BSON_APPEND_INT64(reply, "jitterMs", jitter_ms);
  BSON_APPEND_UTF8(reply, "mode", rollbacks_enabled ? "rollbacks" : realistic_failures ? "realistic" : "default");
  if (own_region()) BSON_APPEND_UTF8(reply, REGION_FIELD, own_region());
  quiesce_mode_append_state(reply);
  cut_append_state(r->op, reply);
  client_cut_append_state(reply);
  link_delays_append_state(reply);
  write_blocks_append_state(reply);
  election_times_append(reply);
  unreached_append(r->op->loop, reply);
  frozen_waits_append(r->op->loop, reply);
  fault_timers_append(r->op->arena, NULL, NULL, reply);
  self_halt_append_state(reply);
  fault_records_append(r->body, reply);
  cluster_id_append(reply);
  if (extension.append) extension.append(extension.ctx, reply);
  BCON_APPEND(reply, "pid", BCON_INT64(getpid()), "hostname", BCON_UTF8(own_hostname(r->op->arena)), "instance",
              BCON_INT64(own_instance()));
  return true;
}

const struct command fault_commands[] = {
    {"_shardletFaults", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, state_command,
     "Reports the injected faults of this process."},
    {"_shardletNote", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, note_command,
     "Keeps the description of a fault command for the observers."},
    {"_shardletNetwork", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, network_command,
     "Takes this process off the network, or puts it back."},
    {"_shardletLink", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, link_command,
     "Cuts or repairs the link to another daemon."},
    {"_shardletCutClients", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, cut_clients_command,
     "Cuts applications off this process, or reconnects them."},
    {"_shardletStallWrites", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, stall_writes_command,
     "Makes this member complete no write while it is primary, or ends that fault."},
    {"_shardletDelay", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, delay_command,
     "Delays the replies of this process."},
    {"_shardletLag", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, lag_command,
     "Makes this member apply its log late while it is a secondary."},
    {"_shardletStall", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, stall_command,
     "Stops this process for a moment."},
    {"_shardletCrash", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, crash_command,
     "Ends this process at once, as in a crash."},
    {"_shardletHalt", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, halt_command,
     "Kills, stops or pauses this process for some time, after the reply."},
    {"_shardletBeforeKill", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, before_kill_command,
     "Announces that the launcher is about to kill this process."},
    {"_shardletHold", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, hold_command,
     "Sets, advances, releases or reports the hold of this process."},
    {0},
};
