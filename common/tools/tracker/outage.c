#include "common/tools/tracker/outage.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/workload/outage_files.h"
#include "common/tools/tracker/lasting_errors.h"
#include "common/tools/tracker/lost_replies.h"
#include "common/tools/tracker/regular_work.h"

enum { FAILURE_DELAY_MS = 50 }; // slows down an application that retries without a pause

struct outage {
  int order_fd, events_fd;
  struct work_table *work;
  int64_t entered_ms; // the start of the last outage for which this daemon has ended its cursors
  bool has_client;
};

struct outage *outage_new(void) {
  const char *run = getenv(RUN_VARIABLE);
  if (!run || !getenv(OUTAGE_VARIABLE)) return NULL;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct outage *o = object_new(sizeof *o);
  (void)mkdir(run, 0700);
  o->order_fd = open(arena_printf(a, "%s/" OUTAGE_ORDER_FILE, run), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  o->events_fd = open(arena_printf(a, "%s/" OUTAGE_EVENTS_FILE, run), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  o->work = work_table_new();
  if (o->order_fd < 0 || o->events_fd < 0)
    log_warn("CONTROL", "Failed to open the files of the outage test", "error:s", strerror(errno));
  return o;
}

void outage_free(struct outage *o) {
  if (!o) return;
  if (o->order_fd >= 0) (void)close(o->order_fd);
  if (o->events_fd >= 0) (void)close(o->events_fd);
  work_table_free(o->work);
  free(o);
}

// An outage spares logins and ping, because it leaves the driver its server. It also spares the commands that release
// resources, because a real outage would release them too and because drivers ignore their errors.
static bool is_work(const struct request *r) {
  static const char *const spared[] = {"ping",      "saslStart",   "saslContinue", "authenticate",     "logout",
                                       "buildInfo", "endSessions", "killCursors",  "abortTransaction", NULL};
  // A member's replication stream sends no handshake, so it must not count as an application without a name.
  if (!is_from_application(r) || !client_is_application(r) || !r->db ||
      !strncmp(r->command->name, "shardlet", strlen("shardlet")))
    return false;
  for (const char *const *name = spared; *name; name++)
    if (is_command(r, *name)) return false;
  if (!tracker_is_router(process_tracker) || testing_is_application(r)) return true;
  // A router answers most other commands on admin and config without a shard.
  return !strcmp(r->db, "admin") &&
         (is_command(r, "aggregate") || is_command(r, "getMore") || is_command(r, "listDatabases"));
}

static struct outage_order read_order(const struct outage *o) {
  struct outage_order order;
  return pread(o->order_fd, &order, sizeof order, 0) == sizeof order ? order : (struct outage_order){0};
}

static bool is_in_force(const struct outage_order *order) {
  return order->began_ms && clock_mono_ms() < order->began_ms + order->duration_ms;
}

static void begin_if_selected(const struct outage *o, struct outage_order *order, const struct work_kind *k) {
  int64_t now = clock_mono_ms();
  if (order->began_ms || !k || work_kind_id(k) != order->work || now >= order->expires_ms) return;
  if (pwrite(o->order_fd, &now, sizeof now, offsetof(struct outage_order, began_ms)) == sizeof now)
    order->began_ms = now;
}

static struct lasting_error error_for(const struct request *r, const struct work_kind *k) {
  return (struct lasting_error){.cause = LASTING_ABSENCE,
                                .reads_stream = k && work_kind_is_stream(k) && is_command(r, "getMore"),
                                .note = "(injected by shardlet test --outage)"};
}

bool outage_admit(struct outage *o, struct request *r, struct error *err) {
  if (!is_work(r)) return true;
  const struct work_kind *k = work_kind_of(o->work, r);
  struct outage_order order = read_order(o);
  begin_if_selected(o, &order, k);
  if (!is_in_force(&order)) return true;
  if (o->entered_ms != order.began_ms) {
    o->entered_ms = order.began_ms;
    work_end_cursors(o->work, r);
  }
  struct lasting_error e = error_for(r, k);
  (void)op_sleep(r->op, FAILURE_DELAY_MS, NULL);
  return lasting_error_reject(r, &e, err);
}

// One write() appends the whole document, so the events of several daemons do not mix.
static void append_event(const struct outage *o, const bson_t *event) {
  if (event && write(o->events_fd, bson_get_data(event), event->len) < 0)
    log_warn("CONTROL", "Failed to report a request to the outage test", "error:s", strerror(errno));
}

static void note_client(struct outage *o, const struct request *r) {
  if (o->has_client || !client_is_application(r)) return;
  bson_t *event = ARENA_BCON(r->op->arena, "at", BCON_INT64(clock_mono_ms()));
  append_event(o, event);
  o->has_client = true;
}

// A duplicate key is a success, because that is how a worker loses a lock to another one.
static int32_t outcome_of(const bson_t *reply, const struct error *err) {
  int32_t code = first_error_code(reply, err);
  return code == ERR_DuplicateKey ? 0 : code;
}

bool outage_finish(struct outage *o, const struct request *r, bson_t *reply, const struct error **err) {
  if (!r->conn || !r->command) return true;
  note_client(o, r);
  if (is_command(r, "killCursors") && !*err) work_follow_cursors(o->work, r, NULL, reply);
  if (!is_work(r)) return true;
  struct work_kind *k = work_kind_of(o->work, r);
  struct lasting_error e = error_for(r, k);
  bool is_allowed = !*err || (*err)->code != ERR_Unauthorized;
  struct outage_order order = is_allowed && is_command(r, "getMore") ? read_order(o) : (struct outage_order){0};
  if (is_in_force(&order) || (*err && strstr((*err)->message, e.note))) *err = lasting_error_replace(r, &e, reply);
  work_follow_cursors(o->work, r, k, reply);
  if (k) append_event(o, work_event(k, r, outcome_of(reply, *err)));
  return !*err || (*err)->code != ERR_ClientDisconnect;
}
