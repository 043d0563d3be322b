#include "common/tools/live_view/stock_demos.h"

#include <stdlib.h>

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/application.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/user_commands.h"
#include "common/tools/observer/history_events.h"

// The collection may also have a user's documents, which the upsert must not replace.
#define STOCK_ID "shardlet demonstration"

enum {
  FIRST_STOCK = 5,
  LAG_MS = 3000,
  LAG_FOR_MS = LAG_MS + 3000,
  REQUEST_MS = 5000,
  PATIENCE_MS = 20000,
  READ_PAUSE_MS = 20,
  QUIET_MS = 300, // lets the last inserts of the writer end, and the secondaries apply them
};

struct trial {
  const struct stage *stage;
  const char *demo, *set, *db;
  const struct daemon_state *primary;
  struct daemon_list others; // the other members
  struct remotes *client;    // A primary would not acknowledge a pending write on a daemon's connection.
};

struct request_record {
  const struct daemon_state *member;
  const char *what; // "write", "local" or "majority"
  int64_t sent_us, replied_us;
  int64_t value;
  struct error error; // its code is 0 after a success
};

// --- requests ---

static const bson_t *run_request(struct operation *op, const struct trial *t, const bson_t *body,
                                 struct request_record *r) {
  const bson_t *reply;
  bson_t failure;
  const struct stage *s = t->stage;
  const char *address = s->address_of ? s->address_of(s->ctx, r->member->host) : r->member->host;
  struct remote_command command = {.db = t->db, .body = body, .timeout_ms = 2L * REQUEST_MS};
  r->sent_us = clock_mono_us();
  bool ok = remote_call(op, t->client, address, &command, &reply, &r->error);
  r->replied_us = clock_mono_us();
  if (!ok) return NULL;
  r->error = (struct error){0};
  struct array_reader failures = array_at(reply, "writeErrors");
  if (!doc_doc(reply, "writeConcernError", &failure) && !array_next_doc(&failures, &failure)) return reply;
  (void)error_set(&r->error, (int32_t)doc_i64(&failure, "code", ERR_OperationFailed), "%s",
                  doc_str(&failure, "errmsg", ""));
  return NULL;
}

// Adds the record's fields to `fields`, and publishes them.
static void tell(const struct trial *t, const char *step, const struct request_record *r, bson_t *fields) {
  char code[24];
  BCON_APPEND(fields, "demo", BCON_UTF8(t->demo), "set", BCON_UTF8(t->set), "step", BCON_UTF8(step), "what",
              BCON_UTF8(r->what), "member", BCON_UTF8(r->member->host), "sentAt",
              BCON_DOUBLE(history_time_ms(r->sent_us)), "ms", BCON_DOUBLE((double)(r->replied_us - r->sent_us) / 1000));
  if (r->error.code) BSON_APPEND_UTF8(fields, "error", error_code_name(r->error.code, code));
  if (r->value >= 0) BSON_APPEND_INT64(fields, "value", r->value);
  web_publish(t->stage->web, "demo_request", fields);
}

[[nodiscard]] static bool write_stock(struct operation *op, const struct trial *t, const char *step, int stock,
                                      bool majority, struct error *err) {
  struct request_record r = {.member = t->primary, .what = "write", .value = stock};
  bson_t *body = arena_bson(op->arena), *concern = arena_bson(op->arena);
  if (majority)
    BSON_APPEND_UTF8(concern, "w", "majority");
  else
    BSON_APPEND_INT32(concern, "w", 1);
  bson_t *fields = doc_clone(op->arena, concern);
  BSON_APPEND_INT32(concern, "wtimeout", REQUEST_MS);
  // The time makes every write change the document, even if an earlier run has left the same stock.
  BCON_APPEND(body, "update", "stock", "updates", "[", "{", "q", "{", "_id", STOCK_ID, "}", "u", "{", "stock",
              BCON_INT32(stock), "changed", BCON_DATE_TIME(clock_wall_ms()), "}", "upsert", BCON_BOOL(true), "}", "]",
              "writeConcern", BCON_DOCUMENT(concern));
  bool ok = run_request(op, t, body, &r) != NULL;
  const bson_t *state = ok ? stage_log_state(op, t->stage, t->primary) : NULL;
  if (state && doc_has(state, "last")) BSON_APPEND_INT64(fields, "index", doc_i64(state, "last", 0));
  tell(t, step, &r, fields);
  return ok || error_set(err, r.error.code, "A write to %s failed: %s", t->primary->name, r.error.message);
}

// The value is -1 if the read fails or finds no document.
static struct request_record read_stock(struct operation *op, const struct trial *t, const struct daemon_state *d,
                                        const char *level) {
  struct request_record r = {.member = d, .what = level, .value = -1};
  bson_t *body = arena_bson(op->arena), item;
  BCON_APPEND(body, "find", "stock", "filter", "{", "_id", STOCK_ID, "}", "singleBatch", BCON_BOOL(true), "maxTimeMS",
              BCON_INT32(REQUEST_MS), "readConcern", "{", "level", BCON_UTF8(level), "}", "$readPreference", "{",
              "mode", "nearest", "}");
  const bson_t *reply = run_request(op, t, body, &r);
  if (!reply) return r;
  struct array_reader found = array_at(reply, "cursor.firstBatch");
  if (array_next_doc(&found, &item)) r.value = doc_i64(&item, "stock", -1);
  return r;
}

static void show_read(struct operation *op, const struct trial *t, const char *step, const struct daemon_state *d,
                      const char *level) {
  struct request_record r = read_stock(op, t, d, level);
  tell(t, step, &r, arena_bson(op->arena));
}

// Repeats a read on the first primary until it returns `stock`, and publishes only the last attempt.
[[nodiscard]] static bool await_stock(struct operation *op, const struct trial *t, const char *step, const char *level,
                                      int stock, int64_t until_ms, struct error *err) {
  struct request_record r;
  while ((r = read_stock(op, t, t->primary, level)).value != stock && loop_now_ms(op->loop) < until_ms)
    if (!op_sleep(op, READ_PAUSE_MS, err)) return false;
  tell(t, step, &r, arena_bson(op->arena));
  return r.value == stock || error_set(err, ERR_ExceededTimeLimit, "A %s read on %s still does not return stock: %d.",
                                       level, t->primary->name, stock);
}

// --- lagging secondaries ---

// The roster is as old as the demonstration, and a member may have returned since.
static bool is_secondary(const struct roster_daemon *member) {
  const struct daemon_state *d = member->source;
  return d->state == DAEMON_SECONDARY;
}

// A secondary keeps a lag that the user has set.
[[nodiscard]] static bool lag_secondaries(struct operation *op, const struct trial *t, struct error *err) {
  bson_t *options = doc_of_int32(op->arena, "duration", LAG_MS);
  for (size_t i = 0; i < t->others.n; i++) {
    const struct daemon_state *d = t->others.items[i]->source;
    if (!is_secondary(t->others.items[i]) || doc_has(d->faults, "lagMs")) continue;
    if (!stage_inject(op, t->stage, "lag", d, options, LAG_FOR_MS, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool play_lag(struct operation *op, const struct trial *t, struct error *err) {
  stage_tell_progress(t->stage, t->set, arena_printf(op->arena, "The secondaries lag by %d s", LAG_MS / 1000));
  if (!lag_secondaries(op, t, err)) return false;
  int64_t end_ms = loop_now_ms(op->loop) + LAG_FOR_MS;
  if (!write_stock(op, t, "write", FIRST_STOCK - 1, false, err)) return false;
  show_read(op, t, "local", t->primary, "local");
  show_read(op, t, "majority", t->primary, "majority");
  for (size_t i = 0; i < t->others.n; i++) {
    if (!is_secondary(t->others.items[i])) continue;
    show_read(op, t, "survey", t->others.items[i]->source, "local");
    show_read(op, t, "survey", t->others.items[i]->source, "majority");
  }
  return await_stock(op, t, "caught_up", "majority", FIRST_STOCK - 1, end_ms + PATIENCE_MS, err) &&
         op_sleep(op, BSON_MAX(end_ms - loop_now_ms(op->loop), 0), err);
}

// --- a rollback ---

// The clients still reach the primary. A link that the user has cut must not get a timer.
[[nodiscard]] static bool cut_primary(struct operation *op, const struct trial *t, int64_t for_ms, struct error *err) {
  bson_t *options = arena_bson(op->arena);
  struct bson_array peers = BSON_ARRAY_BEGIN(options, "from");
  for (size_t i = 0; i < t->others.n; i++) {
    const struct daemon_state *d = t->others.items[i]->source;
    if (!daemons_are_cut(t->primary, d)) bson_array_add_str(&peers, stage_target(t->stage, d));
  }
  bson_array_end(options, &peers);
  return stage_inject(op, t->stage, "cut", t->primary, options, for_ms, err);
}

[[nodiscard]] static const struct daemon_state *await_successor(struct operation *op, const struct trial *t,
                                                                int64_t until_ms, struct error *err) {
  while (loop_now_ms(op->loop) < until_ms) {
    const struct daemon_state *primary = evidence_primary(t->stage->observer->evidence, t->set);
    if (primary && primary != t->primary) return primary;
    if (!op_sleep(op, STAGE_POLL_MS, err)) return NULL;
  }
  (void)error_set(err, ERR_ExceededTimeLimit, "No other member was elected while %s was cut off.", t->primary->name);
  return NULL;
}

[[nodiscard]] static bool play_rollback(struct operation *op, const struct trial *t, struct error *err) {
  int64_t for_ms = stage_outage_ms(op, t->stage, t->primary);
  stage_tell_progress(
      t->stage, t->set,
      arena_printf(op->arena, "%s is cut off for %lld s", t->primary->name, (long long)(for_ms + 500) / 1000));
  if (!cut_primary(op, t, for_ms, err)) return false;
  int64_t end_ms = loop_now_ms(op->loop) + for_ms;
  if (!write_stock(op, t, "write", FIRST_STOCK - 1, false, err) ||
      !write_stock(op, t, "write", FIRST_STOCK - 2, false, err))
    return false;
  show_read(op, t, "local", t->primary, "local");
  show_read(op, t, "majority", t->primary, "majority");
  const struct daemon_state *successor = await_successor(op, t, end_ms + REQUEST_MS, err);
  if (!successor) return false;
  show_read(op, t, "successor", successor, "local");
  return op_sleep(op, BSON_MAX(end_ms - loop_now_ms(op->loop), 0), err) &&
         await_stock(op, t, "returned", "local", FIRST_STOCK, end_ms + PATIENCE_MS, err);
}

// --- the common beginning ---

[[nodiscard]] static bool fail_without_mode(const struct stage *s, const struct daemon_state *primary,
                                            const char *reason, const char *mode, const char *variable,
                                            const char *parameter, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *up = getenv(UP_COMMAND_VARIABLE);
  if (runs_in_pod())
    return error_set(err, ERR_IllegalOperation, "%s Upgrade the Helm release with `--set %s=true`", reason, mode);
  if (runs_in_container())
    return error_set(err, ERR_IllegalOperation,
                     "%s Create the containers again with the variable `%s=1` Under Docker Compose, put it into the "
                     "file .env or into the service's environment, and run `%s up -d`",
                     reason, variable, user_compose_command(a));
  if (stage_is_launched(s, primary))
    return error_set(err, ERR_IllegalOperation, "%s Stop the cluster, and start it again with `%s%s--%s`", reason,
                     up ? up : "", up ? " " : "", mode);
  return error_set(err, ERR_IllegalOperation, "%s Start every daemon with `--setParameter %s=true`", reason, parameter);
}

[[nodiscard]] static bool run(struct operation *op, const struct stage *s, const char *demo,
                              const struct daemon_state *primary,
                              bool (*play)(struct operation *op, const struct trial *t, struct error *err),
                              struct error *err) {
  struct trial t = {.stage = s, .demo = demo, .set = primary->set, .primary = primary};
  stage_tell_progress(s, t.set, "Writing the document");
  struct daemon_list members = roster_set(evidence_roster(op->arena, s->observer->evidence, t.set), t.set);
  for (size_t i = 0; i < members.n; i++)
    if (members.items[i]->source != primary) daemon_list_add(op->arena, &t.others, members.items[i]);
  t.db = s->own_database(op, s->ctx, t.set, err);
  if (!t.db) return false;
  t.client = application_remotes_new(op->loop, "shardlet live view");
  s->suspend_writer(s->ctx, true);
  bool ok = op_sleep(op, QUIET_MS, err) && write_stock(op, &t, "setup", FIRST_STOCK, true, err) &&
            op_sleep(op, QUIET_MS, err) && play(op, &t, err);
  s->suspend_writer(s->ctx, false);
  remotes_close(t.client);
  return ok;
}

bool stock_demo_lag(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                    struct error *err) {
  if (doc_bool(stage_log_state(op, s, primary), "majorityLags", false))
    return run(op, s, "lag", primary, play_lag, err);
  return fail_without_mode(s, primary,
                           "This demonstration needs realistic failures. Without them, a majority read does not wait "
                           "for lagging secondaries.",
                           "realistic", "REALISTIC", "realisticFailures", err);
}

bool stock_demo_rollback(struct operation *op, const struct stage *s, const struct daemon_state *primary,
                         struct error *err) {
  if (doc_has(stage_log_state(op, s, primary), "rollbacks")) return run(op, s, "rollback", primary, play_rollback, err);
  return fail_without_mode(s, primary,
                           "This demonstration needs rollbacks. Without them, even a write with w: 1 waits until a "
                           "majority has stored it.",
                           "rollbacks", "ROLLBACKS", "rollbacks", err);
}
