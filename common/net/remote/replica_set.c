// The monitor of a replica set. Each member has a fiber that sends it `hello` every ten seconds, or at once after a
// sign of a change.
//
// A member counts as primary if its own hello says so and no primary with a greater electionId has been seen. The
// electionId grows with the term, so a primary that was paused and then resumes cannot displace its successor.
#include "common/net/remote/replica_set.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/isolation.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/replica_set_internal.h"
#include "common/net/remote/unreached.h"

enum {
  INTERVAL_MS = 10000,        // between the hellos to a healthy member
  BUSY_INTERVAL_MS = 2000,    // while a call waits for the member's reply
  UNKNOWN_INTERVAL_MS = 2000, // while the member does not answer
  WANTED_INTERVAL_MS = 25,    // while an operation waits for a member
  HELLO_TIMEOUT_MS = 2000,    // a stopped process accepts connections and never answers
  REPLACED_TIMEOUT_MS = 500,  // for a replaced primary, whose running calls can only fail
  // The pause between attempts to reach a member that is down is a fraction of its downtime, within these bounds. A
  // member that starts or restarts quickly is thus found quickly.
  BACK_OFF_DIVISOR = 8,
  BACK_OFF_MIN_MS = 5,
  BACK_OFF_MAX_MS = 250,
  MAX_MEMBERS = 50,
};

bool replica_sets_isolated;

bool replica_set_parse(struct arena *a, const char *connection_string, const char **name, const char ***hosts,
                       size_t *n, struct error *err) {
  const char *slash = strchr(connection_string, '/');
  if (strstr(connection_string, "://")) // the message omits the string, because it may contain a password
    return error_set(err, ERR_FailedToParse, "a URI is not of the form SET/HOST:PORT,HOST:PORT");
  if (!slash || slash == connection_string || !slash[1]) {
    return error_set(err, ERR_FailedToParse, "'%s' is not of the form SET/HOST:PORT,HOST:PORT", connection_string);
  }
  *name = arena_strndup(a, connection_string, (size_t)(slash - connection_string));
  *hosts = arena_zalloc(a, MAX_MEMBERS * sizeof **hosts);
  *n = 0;
  char *save, *list = arena_strdup(a, slash + 1);
  for (char *host = strtok_r(list, ",", &save); host; host = strtok_r(NULL, ",", &save)) {
    if (*n == MAX_MEMBERS)
      return error_set(err, ERR_FailedToParse, "more than %d hosts in '%s'", MAX_MEMBERS, connection_string);
    (*hosts)[(*n)++] = strchr(host, ':') ? host : arena_printf(a, "%s:27017", host);
  }
  if (*n == 0) return error_set(err, ERR_FailedToParse, "no host in '%s'", connection_string);
  return true;
}

void replica_set_unref(struct replica_set *s) {
  if (--s->refs) return;
  while (s->members) {
    struct member *m = s->members;
    s->members = m->next;
    bson_destroy(m->tags);
    bson_destroy(m->topology);
    free(m->host);
    free(m);
  }
  free(s->history.name);
  free(s->name);
  free(s->given);
  free(s->current);
  free(s);
}

void member_look(struct member *m) {
  m->look_now = true;
  event_signal(&m->look);
}

// `reason` is recorded if the member has been the primary and ceases to be it.
static void change_kind(struct member *m, enum member_kind kind, const char *reason) {
  if (m->kind == KIND_PRIMARY && kind != KIND_PRIMARY) {
    m->set->primary_lost_ms = loop_now_ms(m->set->loop);
    set_history_primary_lost(m, reason);
  }
  if (m->kind != kind) m->set->changed_ms = loop_now_ms(m->set->loop);
  m->kind = kind;
}

// Sets the kind that the member's own hello implies.
static void set_kind(struct member *m, enum member_kind kind) {
  change_kind(m, kind, "not_primary");
}

static void forget_kind(struct member *m, const struct error *err) {
  bool stops = err->code == ERR_ShutdownInProgress || err->code == ERR_InterruptedAtShutdown;
  const char *reason = stops ? "shutdown" : error_is_network(err->code) ? "connection" : "not_primary";
  change_kind(m, KIND_UNKNOWN, err->code == ERR_NetworkTimeout ? "timeout" : reason);
}

static struct member *find_member(const struct replica_set *s, const char *host) {
  for (struct member *m = s->members; m; m = m->next) {
    if (!m->gone && !strcasecmp(m->host, host)) return m;
  }
  return NULL;
}

static void watch_member(struct operation *op, void *arg);

// To learn of changes at once, a second fiber for each member sends an awaitable hello. The member replies when its
// role, its primary or its configuration changes (topology.h). Members without a topologyVersion are only polled.
enum { AWAIT_MS = 10000, GRACE_MS = 2000, PAUSE_MS = 500, BETWEEN_MS = 10 };

static void await_take_version(struct member *m, const bson_t *hello) {
  bson_t version;
  bson_destroy(m->topology);
  m->topology = doc_doc(hello, "topologyVersion", &version) ? bson_copy(&version) : NULL;
}

// Sends one awaitable hello and handles its reply. Returns false if the operation is killed.
static bool hold(struct operation *op, struct member *m) {
  struct replica_set *s = m->set;
  bson_t *hello = arena_bson(op->arena);
  BSON_APPEND_INT32(hello, "hello", 1);
  BSON_APPEND_DOCUMENT(hello, "topologyVersion", m->topology);
  BSON_APPEND_INT32(hello, "maxAwaitTimeMS", AWAIT_MS);
  cluster_id_append(hello);
  struct remote_command cmd = {.db = "admin", .body = hello, .timeout_ms = AWAIT_MS + GRACE_MS, .probe = true};
  const bson_t *reply = NULL;
  struct error err = {0};
  bool ok = remote_call(op, s->remotes, m->host, &cmd, &reply, &err);
  if (op->killed) return false;
  if (ok) {
    // A process of another cluster may have answered this awaitable hello while the real member has returned to the
    // address, so only a new hello can reject the member.
    if (m->match == CLUSTER_ACCEPTED &&
        cluster_id_match(cluster_id_own(), cluster_id_read(reply)) != CLUSTER_ACCEPTED) {
      member_look(m);
    } else {
      member_take_hello(m, reply, -1);
    }
    return op_sleep(op, BETWEEN_MS, &err); // pause in any case, because the member may reply at once
  }
  bson_destroy(m->topology);
  m->topology = NULL; // the member's next reply sets it again
  member_look(m);
  return op_sleep(op, PAUSE_MS, &err);
}

static void await_changes(struct operation *op, void *arg) {
  struct member *m = arg;
  struct error err;
  bool timed_out;
  while (!m->set->closing && !m->gone) {
    arena_reset(op->arena);
    if (m->topology ? !hold(op, m) : !event_wait_for(op, &m->set->changed, AWAIT_MS, &timed_out, &err) && !timed_out)
      break;
  }
  m->await_op = NULL;
  replica_set_unref(m->set);
}

static void await_start(struct member *m) {
  m->set->refs++;
  m->await_op = operation_start(m->set->loop, "ReplicaSetMonitor", await_changes, m);
}

static size_t count_members(const struct replica_set *s) {
  size_t n = 0;
  for (const struct member *m = s->members; m; m = m->next) n += !m->gone;
  return n;
}

static void add_member(struct replica_set *s, const char *host) {
  if (replica_sets_isolated || find_member(s, host) || count_members(s) >= MAX_MEMBERS) return;
  struct member *m = object_new(sizeof *m), **end = &s->members;
  m->host = string_new("%s", host);
  m->rtt_ms = -1;
  m->set = s;
  while (*end) end = &(*end)->next;
  *end = m;
  s->refs++;
  m->op = operation_start(s->loop, "ReplicaSetMonitor", watch_member, m);
  await_start(m);
}

static void append_hosts(const bson_t *hello, const char *field, struct buf *to) {
  for (bson_iter_t it = doc_children(hello, field); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it)) buf_printf(to, "%s%s", to->len ? "," : "", bson_iter_utf8(&it, NULL));
  }
}

// Appends the members that a hello names, separated by commas. Returns false if it names none.
static bool list_members(const bson_t *hello, struct buf *to) {
  append_hosts(hello, "hosts", to);
  append_hosts(hello, "passives", to);
  return to->len > 0;
}

// Adds the hosts of a comma-separated list. It overwrites the list while it splits it.
static void add_members(struct replica_set *s, struct buf *list) {
  char *save;
  for (char *host = strtok_r((char *)list->data, ",", &save); host; host = strtok_r(NULL, ",", &save))
    add_member(s, host);
}

// Stops watching the members that are not in the comma-separated list.
static void drop_unlisted(struct replica_set *s, const char *list) {
  __attribute__((cleanup(buf_cleanup))) struct buf wrapped = {0};
  buf_printf(&wrapped, ",%s,", list);
  for (struct member *m = s->members; m; m = m->next) {
    __attribute__((cleanup(buf_cleanup))) struct buf one = {0};
    buf_printf(&one, ",%s,", m->host);
    if (m->gone || strcasestr(buf_str(&wrapped), buf_str(&one))) continue;
    m->gone = true;
    if (m->await_op) operation_kill(m->await_op, ERR_CallbackCanceled);
    member_look(m); // Its fiber continues while calls wait for it.
  }
}

// The primary's list of hosts is the set: members that it lacks are dropped, new ones are watched.
static void take_members(struct replica_set *s, const bson_t *hello) {
  __attribute__((cleanup(buf_cleanup))) struct buf list = {0};
  if (!list_members(hello, &list)) return;
  __attribute__((cleanup(buf_cleanup))) struct buf full = {0};
  buf_printf(&full, "%s/%s", s->name, buf_str(&list));
  if (s->current && !strcmp(s->current, buf_str(&full))) return;
  free(s->current);
  s->current = string_new("%s", buf_str(&full));
  drop_unlisted(s, buf_str(&list));
  add_members(s, &list);
}

// Also watches the hosts that a member names while no primary is known, because one of them may be the primary. It
// drops no member.
static void add_named_members(struct replica_set *s, const bson_t *hello) {
  __attribute__((cleanup(buf_cleanup))) struct buf list = {0};
  if (list_members(hello, &list)) add_members(s, &list);
}

static bool newest_election(struct replica_set *s, const bson_t *hello) {
  bson_oid_t id;
  if (!doc_oid(hello, "electionId", &id)) return true;
  if (memcmp(id.bytes, s->election, sizeof s->election) < 0) return false;
  memcpy(s->election, id.bytes, sizeof s->election);
  return true;
}

// Fails the calls that wait for unresponsive members, once another member is primary.
static void interrupt_silent(struct replica_set *s) {
  if (!replica_set_primary(s)) return;
  for (struct member *m = s->members; m; m = m->next) {
    if (m->silent && !m->gone && m->kind != KIND_PRIMARY) remotes_interrupt(s->remotes, m->host, true);
  }
}

static int64_t replaced_timeout_ms(void) {
  return with_round_trips(REPLACED_TIMEOUT_MS, REPLY_TRIPS); // as remote_call() extends it
}

// A hello that was sent before the member was replaced has the ordinary timeout, which would delay the waiting calls.
static void shorten_hello(struct operation *op, void *arg) {
  struct member *m = arg;
  int64_t asked_ms = m->asked_ms;
  if (op_sleep(op, asked_ms + replaced_timeout_ms() - loop_now_ms(op->loop), NULL) && !m->set->closing && m->replaced &&
      asked_ms && m->asked_ms == asked_ms) {
    m->silent = true;
    interrupt_silent(m->set);
  }
  replica_set_unref(m->set);
}

// Marks a former primary as replaced. Unless it replies within REPLACED_TIMEOUT_MS, its running calls are failed.
static void replace(struct member *m) {
  change_kind(m, KIND_UNKNOWN, "replaced");
  m->replaced = true;
  if (m->asked_ms && loop_now_ms(m->set->loop) - m->asked_ms >= replaced_timeout_ms()) {
    m->silent = true;
  } else if (m->asked_ms) {
    m->set->refs++;
    (void)operation_start(m->set->loop, "ReplicaSetMonitor", shorten_hello, m);
  }
  member_look(m);
}

void member_take_hello(struct member *m, const bson_t *hello, int64_t took_us) {
  struct replica_set *s = m->set;
  double ms = (double)took_us / 1000;
  if (took_us >= 0) m->rtt_ms = m->rtt_ms < 0 ? ms : m->rtt_ms * 0.8 + ms * 0.2;
  await_take_version(m, hello);
  m->silent = m->replaced = false;
  m->down_since_ms = 0;
  m->replied_ms = loop_now_ms(s->loop);
  m->last_update_ms = clock_wall_ms();
  const char *set_name = doc_str(hello, "setName", NULL);
  bson_t last_write, tags;
  bson_iter_t it;
  if (doc_doc(hello, "lastWrite", &last_write) && doc_get(&last_write, "lastWriteDate", &it))
    m->last_write_ms = iter_i64(&it);
  bson_destroy(m->tags);
  m->tags = doc_doc(hello, "tags", &tags) ? bson_copy(&tags) : NULL;
  m->timed_out = false;
  enum member_kind before = m->kind;
  member_check_cluster(m, hello);
  if (!set_name || strcmp(set_name, s->name) != 0 || m->match == CLUSTER_FOREIGN) {
    set_kind(m, KIND_OTHER);
  } else if (m->match == CLUSTER_MISSING) {
    set_kind(m, KIND_OTHER);
    if (!m->claims_primary && !replica_set_primary(s)) add_named_members(s, hello); // It may be a new member.
  } else if (doc_bool(hello, "isWritablePrimary", doc_bool(hello, "ismaster", false))) {
    set_kind(m, newest_election(s, hello) ? KIND_PRIMARY : KIND_UNKNOWN);
    if (m->kind == KIND_PRIMARY) {
      for (struct member *other = s->members; other; other = other->next) {
        if (other != m && other->kind == KIND_PRIMARY) replace(other);
      }
      take_members(s, hello);
    }
  } else {
    set_kind(m, doc_bool(hello, "secondary", false) && !doc_bool(hello, "hidden", false) ? KIND_SECONDARY : KIND_OTHER);
    if (!replica_set_primary(s)) add_named_members(s, hello);
    const char *primary = doc_str(hello, "primary", NULL);
    struct member *named = primary ? find_member(s, primary) : NULL;
    // A secondary knows a primary that we do not: ask that one at once.
    if (primary && !named)
      add_member(s, primary);
    else if (named && named->kind != KIND_PRIMARY && before != m->kind)
      member_look(named);
  }
  if (before != m->kind && m->kind == KIND_PRIMARY) {
    log_info("NETWORK", "Found the primary of a replica set", "replicaSet:s host:s", s->name, m->host);
    set_history_primary_found(m);
    interrupt_silent(s);
  }
  event_signal(&s->changed);
}

// Returns true if a member keeps receiving requests although its hello has timed out. MongoDB's monitor gives up on a
// frozen member only if its awaited hello expires, or if it finds that member's successor as primary.
static bool keeps_role(const struct member *m, const struct error *err) {
  bool serves = m->kind == KIND_PRIMARY || m->kind == KIND_SECONDARY;
  return serves && err->code == ERR_NetworkTimeout &&
         loop_now_ms(m->set->loop) + HELLO_TIMEOUT_MS < m->replied_ms + mode_durations()->silence_ms;
}

static void ask(struct operation *op, struct member *m) {
  struct replica_set *s = m->set;
  bson_t *hello = doc_of_int32(op->arena, "hello", 1);
  cluster_id_append(hello);
  int64_t timeout_ms = m->replaced ? REPLACED_TIMEOUT_MS : HELLO_TIMEOUT_MS;
  struct remote_command cmd = {.db = "admin", .body = hello, .timeout_ms = timeout_ms, .probe = true};
  const bson_t *reply = NULL;
  struct error err = {0};
  int64_t start = clock_mono_us(), delay_ms = link_delay_ms(m->host);
  m->asked_ms = loop_now_ms(op->loop);
  bool ok = remote_call(op, s->remotes, m->host, &cmd, &reply, &err);
  m->asked_ms = 0;
  m->asked = true;
  if (m->gone) {
    if (!ok && error_is_network(err.code) && !find_member(s, m->host)) remotes_interrupt(s->remotes, m->host, true);
    return;
  }
  if (ok) {
    // The smoothed time would need minutes to forget a delay.
    if (delay_ms != m->delay_ms) m->rtt_ms = -1;
    m->delay_ms = delay_ms;
    member_take_hello(m, reply, clock_mono_us() - start);
    return;
  }
  m->timed_out = err.code == ERR_NetworkTimeout;
  if (op->killed) return;
  if (!m->down_since_ms) m->down_since_ms = loop_now_ms(op->loop);
  if (keeps_role(m, &err)) {
    m->look_now = true;
    return;
  }
  if (m->kind != KIND_UNKNOWN) {
    log_warn("NETWORK", "Host failed in replica set", "replicaSet:s host:s error:e", s->name, m->host, &err);
  }
  // This includes a refused connection or an unknown name, because older connections may hang if the host was cut off.
  m->silent = error_is_network(err.code);
  if (m->silent) remotes_interrupt(s->remotes, m->host, false);
  m->replaced = false; // the short timeout applies only once, so the next hello has the ordinary one
  bool was_primary = m->kind == KIND_PRIMARY;
  forget_kind(m, &err);
  interrupt_silent(s);
  if (was_primary) {
    for (struct member *other = s->members; other; other = other->next) {
      if (other != m) member_look(other);
    }
  }
  event_signal(&s->changed);
}

static int64_t back_off_ms(const struct member *m) {
  int64_t ms = (loop_now_ms(m->set->loop) - m->down_since_ms) / BACK_OFF_DIVISOR;
  return BSON_MIN(BSON_MAX(ms, BACK_OFF_MIN_MS), BACK_OFF_MAX_MS);
}

static int64_t interval_ms(const struct member *m) {
  if (m->set->waiting && m->match != CLUSTER_ACCEPTED) return BACK_OFF_MAX_MS; // Each hello needs a new connection.
  // The back-off alone paces the hellos to a member that is down.
  if (m->set->waiting) return m->down_since_ms ? 0 : WANTED_INTERVAL_MS;
  if (m->kind == KIND_UNKNOWN || m->kind == KIND_OTHER) return UNKNOWN_INTERVAL_MS;
  if (link_delay_ms(m->host) != m->delay_ms) return BACK_OFF_MAX_MS; // Its round trip has changed.
  return remotes_waiting(m->set->remotes, m->host) ? BUSY_INTERVAL_MS : INTERVAL_MS;
}

// Waits until the next hello is due. The interval can change during the wait. An operation that begins to wait for a
// member signals `look`, and the running calls are checked every BUSY_INTERVAL_MS.
static bool wait_interval(struct operation *op, struct member *m) {
  int64_t asked = loop_now_ms(op->loop);
  struct error err;
  if (m->down_since_ms && !op_sleep(op, back_off_ms(m), &err)) return false; // member_look() does not shorten it
  while (!m->look_now) {
    int64_t left = asked + interval_ms(m) - loop_now_ms(op->loop);
    if (left <= 0) break;
    bool timed_out;
    if (!event_wait_for(op, &m->look, left < BUSY_INTERVAL_MS ? left : BUSY_INTERVAL_MS, &timed_out, &err) &&
        !timed_out) {
      return false;
    }
  }
  return true;
}

// A member that has left the set is watched until its calls have ended, because they would hang if it were paused.
static bool needs_watch(const struct member *m) {
  return !m->gone || (remotes_waiting(m->set->remotes, m->host) && !find_member(m->set, m->host));
}

static void watch_member(struct operation *op, void *arg) {
  struct member *m = arg;
  struct monitored_host listed = {.host = m->host, .down_since_ms = &m->down_since_ms};
  monitored_host_add(op->loop, &listed);
  while (!m->set->closing && needs_watch(m)) {
    m->look_now = false;
    ask(op, m);
    arena_reset(op->arena);
    if (!wait_interval(op, m)) break;
  }
  monitored_host_remove(&listed);
  m->op = NULL;
  replica_set_unref(m->set);
}

struct replica_set *replica_set_watch(struct loop *l, struct remotes *r, const char *connection_string,
                                      struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *name = "", **hosts = NULL;
  size_t n = 0;
  if (!replica_set_parse(a, connection_string, &name, &hosts, &n, err)) return NULL;
  struct replica_set *s = object_new(sizeof *s);
  s->name = string_new("%s", name);
  s->given = string_new("%s", connection_string);
  s->loop = l;
  s->remotes = r;
  s->refs = 1;
  s->primary_lost_ms = loop_now_ms(l);
  for (size_t i = 0; i < n; i++) add_member(s, hosts[i]);
  return s;
}

void replica_set_allow_fallback(struct replica_set *s) {
  s->falls_back = true;
}

bool replica_set_seed(struct replica_set *s, const char *connection_string, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *name = "", **hosts = NULL;
  size_t n = 0;
  if (!replica_set_parse(a, connection_string, &name, &hosts, &n, err)) return false;
  if (strcmp(name, s->name) != 0) return error_set(err, ERR_BadValue, "the set is %s, not %s", s->name, name);
  free(s->given);
  s->given = string_new("%s", connection_string);
  for (size_t i = 0; i < n; i++) add_member(s, hosts[i]);
  return true;
}

void replica_set_unwatch(struct replica_set *s) {
  if (!s) return;
  s->closing = true;
  for (struct member *m = s->members; m; m = m->next) {
    if (m->op) operation_kill(m->op, ERR_CallbackCanceled);
    if (m->await_op) operation_kill(m->await_op, ERR_CallbackCanceled);
  }
  event_signal(&s->changed);
  replica_set_unref(s);
}

// Returns true if the connection string has the monitor's set name and one of its hosts.
static bool watches_any(const struct replica_set *s, const char *connection_string) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *name = "", **hosts = NULL;
  size_t n = 0;
  if (!replica_set_parse(a, connection_string, &name, &hosts, &n, NULL) || strcmp(name, s->name) != 0) return false;
  for (size_t i = 0; i < n; i++)
    if (find_member(s, hosts[i])) return true;
  return false;
}

// Makes the monitor forget its elections and the hosts that the string does not list. They may belong to another set.
static void restart_at(struct replica_set *s, const char *connection_string) {
  drop_unlisted(s, strchr(connection_string, '/') + 1);
  free(s->current);
  s->current = NULL;
  memset(s->election, 0, sizeof s->election);
  for (struct member *m = s->members; m; m = m->next) member_look(m);
  // This cannot fail, because watches_any() has parsed the string and compared the name of the set.
  (void)replica_set_seed(s, connection_string, NULL);
}

struct replica_set *replica_sets_get(struct map *sets, struct loop *l, struct remotes *r, const char *shard,
                                     const char *connection_string, uint64_t topology_time, struct error *err) {
  struct replica_set *s = map_gets(sets, shard);
  if (s && s->topology_time == topology_time && !strcmp(s->given, connection_string)) return s;
  if (s && watches_any(s, connection_string)) {
    restart_at(s, connection_string);
  } else {
    struct replica_set *former = s;
    if (!(s = replica_set_watch(l, r, connection_string, err))) return NULL;
    s->former = former;
    set_history_name(s, shard);
    (void)map_puts(sets, shard, s);
  }
  s->topology_time = topology_time;
  return s;
}

void replica_sets_reseed(struct map *sets, const char *shard, const char *connection_string) {
  struct replica_set *s = map_gets(sets, shard);
  if (!s || replica_set_primary(s) || strcmp(s->given, connection_string) != 0) return;
  free(s->current); // The next primary's list then drops the hosts that are no members.
  s->current = NULL;
  (void)replica_set_seed(s, connection_string, NULL); // The set has accepted the same string before.
}

static void unwatch(void *set) {
  for (struct replica_set *s = set, *former; s; s = former) {
    former = s->former;
    replica_set_unwatch(s);
  }
}

void replica_sets_free(struct map *sets) {
  map_free(sets, unwatch);
}

const char *replica_set_name(const struct replica_set *s) {
  return s->name;
}

const char *replica_set_string(const struct replica_set *s) {
  return s->current ? s->current : s->given;
}

const char *replica_set_primary(const struct replica_set *s) {
  for (const struct member *m = s->members; m; m = m->next) {
    if (m->kind == KIND_PRIMARY && !m->gone) return m->host;
  }
  return NULL;
}

bool replica_set_answers(struct operation *op, struct replica_set *s) {
  for (;;) {
    bool unknown = false;
    for (const struct member *m = s->members; m; m = m->next) {
      if (!m->gone && (m->kind == KIND_PRIMARY || m->kind == KIND_SECONDARY)) return true;
      unknown |= !m->gone && !m->asked;
    }
    if (!unknown || s->closing) return false;
    s->refs++; // the owner may release the set during the wait
    struct error ignored;
    bool goes_on = event_wait(op, &s->changed, &ignored);
    bool last = s->refs == 1;
    replica_set_unref(s);
    if (!goes_on || last) return false;
  }
}

void replica_set_report(struct replica_set *s, const char *host, const struct error *err) {
  struct member *m = find_member(s, host);
  if (!m || !(error_is_network(err->code) || error_is_not_primary(err->code) || err->code == ERR_ShutdownInProgress ||
              err->code == ERR_InterruptedAtShutdown)) {
    return;
  }
  forget_kind(m, err);
  if (error_is_network(err->code)) remotes_forget(s->remotes, host);
  for (struct member *each = s->members; each; each = each->next) member_look(each);
}
