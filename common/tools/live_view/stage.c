#include "common/tools/live_view/stage.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/faults.h"
#include "common/tools/control/command_note.h"
#include "common/tools/control/health.h"

enum {
  CALL_MS = 10000,
  NOTE_MS = 1000,
  ELECTION_MARGIN_MS = 3000,
  SOON_MS = STAGE_OUTAGE_MS + 1000,
  RECOVERY_MS = 20000,
};

// --- events ---

void stage_tell_demo(const struct stage *s, const char *name, const char *state, const char *set, const char *error) {
  bson_t *fields = BCON_NEW("name", BCON_UTF8(name), "state", BCON_UTF8(state));
  if (set) BSON_APPEND_UTF8(fields, "set", set);
  if (error)
    BSON_APPEND_UTF8(fields, "error", error);
  else
    BSON_APPEND_NULL(fields, "error");
  web_publish(s->web, "demo", fields);
  bson_destroy(fields);
}

void stage_tell_progress(const struct stage *s, const char *set, const char *text) {
  bson_t *fields = BCON_NEW("text", BCON_UTF8(text));
  if (set) BSON_APPEND_UTF8(fields, "set", set);
  web_publish(s->web, "progress", fields);
  bson_destroy(fields);
}

// --- the members ---

// The demonstrations need not wait for the probes of other routers.
bool stage_knows_members(const struct stage *s) {
  return !s->observer->evidence->lacks_members && !s->observer->evidence->lacks_launcher;
}

bool stage_is_sharded(const struct stage *s) {
  return *s->observer->own_id != 0;
}

bool stage_call(struct operation *op, const struct stage *s, const struct daemon_state *d, const char *db,
                const bson_t *body, const bson_t **reply, struct error *err) {
  struct remote_command command = {.db = db, .body = body, .timeout_ms = CALL_MS};
  return s->observer->call(op, s->observer->ctx, d->id, false, &command, reply, err);
}

const bson_t *stage_log_state(struct operation *op, const struct stage *s, const struct daemon_state *d) {
  const bson_t *reply;
  bson_t state;
  struct error ignored;
  bool ok = stage_call(op, s, d, "admin", probe_command(op->arena, "_shardletHistory"), &reply, &ignored);
  return ok && doc_doc(reply, "state", &state) ? doc_copy(op->arena, &state) : arena_bson(op->arena);
}

// The members add a random part to the failover time.
int64_t stage_outage_ms(struct operation *op, const struct stage *s, const struct daemon_state *primary) {
  const bson_t *state = stage_log_state(op, s, primary);
  int64_t election_ms = BSON_MAX(doc_i64(state, "electionTimeoutMs", 0), doc_i64(state, "failoverTimeMs", 0) * 6 / 5);
  return BSON_MAX(election_ms + ELECTION_MARGIN_MS, STAGE_OUTAGE_MS);
}

// --- faults ---

bool stage_is_launched(const struct stage *s, const struct daemon_state *d) {
  return map_gets(s->observer->evidence->launcher_rows, d->host) != NULL;
}

const char *stage_target(const struct stage *s, const struct daemon_state *d) {
  return stage_is_launched(s, d) ? d->name : d->id;
}

const bson_t *stage_halt_command(struct arena *a, bool kills, int64_t pause_ms) {
  return kills ? doc_of_str(a, "_shardletCrash", "now") : ARENA_BCON(a, "_shardletStall", BCON_INT64(pause_ms));
}

// The other members keep the note too, because the fault can end this one.
static void send_note(struct operation *op, const struct stage *s, bool kills, const struct daemon_state *d,
                      int64_t for_ms) {
  const struct evidence *e = s->observer->evidence;
  struct command_note note = command_note_of_halt(op->arena, kills, d->id, d->name, for_ms);
  struct remote_command command = {
      .db = "admin", .body = command_note_request(op->arena, &note), .timeout_ms = NOTE_MS};
  const bson_t *reply;
  for (size_t i = 0; i < e->n; i++)
    if (!strcmp(e->daemons[i]->set, d->set) && daemon_reports(e->daemons[i]))
      (void)s->observer->call(op, s->observer->ctx, e->daemons[i]->id, d->is_router, &command, &reply,
                              &(struct error){});
}

// The member injects the fault itself, which can end the call without a reply.
[[nodiscard]] static bool halt_directly(struct operation *op, const struct stage *s, bool kills,
                                        const struct daemon_state *d, int64_t for_ms, struct error *err) {
  const bson_t *body = stage_halt_command(op->arena, kills, for_ms), *reply;
  bool sent = false;
  send_note(op, s, kills, d, for_ms);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = for_ms + CALL_MS, .may_have_run = &sent};
  if (s->observer->call(op, s->observer->ctx, d->id, false, &command, &reply, err)) return true;
  if (err->code == ERR_CommandNotFound)
    return error_set(err, ERR_IllegalOperation, "Faults are turned off. " FAULTS_ADVICE);
  return sent && error_is_network(err->code);
}

bool stage_inject(struct operation *op, const struct stage *s, const char *action, const struct daemon_state *d,
                  const bson_t *options, int64_t for_ms, struct error *err) {
  bool kills = !strcmp(action, "kill");
  if ((kills || !strcmp(action, "pause")) && !stage_is_launched(s, d))
    return halt_directly(op, s, kills, d, for_ms, err);
  bson_t *command = ARENA_BCON(op->arena, "shardletFault", BCON_UTF8(action), "what", BCON_UTF8(stage_target(s, d)),
                               "for", BCON_INT64(for_ms));
  if (options) (void)bson_concat(command, options);
  return s->run_fault(op, s->ctx, d, command, err);
}

bool stage_has_own_fault(const struct daemon_state *d) {
  static const char *const fields[] = {"delayMs", "lagMs", "clientCuts", "stalled", "fsyncLocked", "failCommand"};
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    if (doc_has(d->faults, fields[i])) return true;
  return false;
}

// --- recovery ---

static bool returns_soon(struct arena *a, const struct evidence *p, const struct daemon_state *d) {
  if (d->state == DAEMON_STARTING) return true;
  bson_t *listed = arena_bson(a), timer;
  BSON_APPEND_ARRAY(listed, "timers", evidence_timers(a, p, d));
  for (struct array_reader r = array_at(listed, "timers"); array_next_doc(&r, &timer);)
    if (doc_i64(&timer, "endsAtMs", 0) < clock_wall_ms() + SOON_MS) return true;
  return false;
}

bool stage_is_recovering(const struct stage *s, const char *set) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct evidence *p = s->observer->evidence;
  for (size_t i = 0; i < p->n && stage_knows_members(s); i++) {
    const struct daemon_state *d = p->daemons[i];
    if (d->removed || d->is_router || (set && strcmp(d->set, set) != 0)) continue;
    if (d->outdated || returns_soon(a, p, d)) return true;
    if (evidence_starts_set(p, i) && health_judge(evidence_roster(a, p, d->set), d->set).condition == SET_ELECTING)
      return true;
  }
  return false;
}

bool stage_await_recovery(struct operation *op, const struct stage *s, const char *set, struct error *err) {
  int64_t until_ms = loop_now_ms(op->loop) + RECOVERY_MS;
  if (stage_is_recovering(s, set)) stage_tell_progress(s, NULL, "Waiting for the end of an earlier fault");
  while (stage_is_recovering(s, set) && loop_now_ms(op->loop) < until_ms)
    if (!op_sleep(op, STAGE_POLL_MS, err)) return false;
  return true;
}
