// Stores the observations. evidence_queries.c has the other half of evidence.h.
#include "common/tools/observer/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arena_map.h"
#include "common/bson/doc_array.h"
#include "common/bson/record_ring.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/regions.h"
#include "common/tools/observer/fault_fields.h"

enum { CLOCK_STEP_MS = 10000 }; // a sample that precedes its predecessor by more shows that the clock was set back

static void free_records(void *arg) {
  struct records *r = arg;
  for (size_t i = 0; i < r->n; i++) bson_destroy(r->items[i].fields);
}

struct evidence *evidence_new(struct arena *a) {
  struct evidence *e = arena_alloc(a, sizeof *e);
  *e =
      (struct evidence){.arena = a, .own_name = "this command", .problems = arena_bson(a), .unanswered = arena_bson(a)};
  e->by_id = map_in_arena(a);
  e->strings = map_in_arena(a);
  e->launcher_rows = map_in_arena(a);
  e->records = map_in_arena(a);
  return e;
}

struct map *evidence_new_map(const struct evidence *e) {
  return map_in_arena(e->arena);
}

// Returns a lasting copy. Equal strings share one copy, so that a long watch does not grow, and pointers can be compared.
static const char *keep(struct evidence *e, const char *text) {
  if (text && !map_gets(e->strings, text)) map_puts(e->strings, text, arena_strdup(e->arena, text));
  return text ? map_gets(e->strings, text) : NULL;
}

// Replaces the content of a document, and returns true if it differs. `now` may be NULL for an empty one.
static bool replace(bson_t *kept, const bson_t *now) {
  if (now ? bson_equal(kept, now) : bson_empty(kept)) return false;
  bson_reinit(kept);
  if (now) (void)bson_concat(kept, now);
  return true;
}

static const bson_t *nested(const bson_t *doc, const char *field, bson_t *view) {
  return doc_doc(doc, field, view) ? view : NULL;
}

// --- records ---

// Another router repeats the records that this one has delivered, and may deliver older ones.
static void store_record(struct evidence *e, const char *id, const char *run, const char *kind, const bson_t *fields) {
  struct records *r = map_gets(e->records, id);
  if (!r) {
    map_puts(e->records, id, r = arena_zalloc(e->arena, sizeof *r));
    arena_on_free(e->arena, free_records, r);
  }
  struct record new = {.kind = keep(e, kind), .run = keep(e, run), .time_ms = doc_double(fields, "time", 0)};
  int64_t number = doc_i64(fields, "n", 0);
  size_t at = r->n;
  for (size_t i = r->n; i-- > 0;) {
    int64_t other = number && r->items[i].run == new.run ? doc_i64(r->items[i].fields, "n", 0) : 0;
    if (other && other == number) return;
    if (other && other < number) break;
    if (other || (at == i + 1 && r->items[i].time_ms > new.time_ms)) at = i;
  }
  r->items = arena_grow(e->arena, r->items, r->n, &r->capacity, sizeof *r->items);
  memmove(r->items + at + 1, r->items + at, (r->n++ - at) * sizeof *r->items);
  new.fields = bson_copy(fields);
  r->items[at] = new;
  r->added++;
  if (r->n <= RING_RECORDS) return;
  r->dropped_ms = BSON_MAX(r->dropped_ms, r->items[0].time_ms);
  r->dropped_term = doc_i64(r->items[0].fields, "term", r->dropped_term);
  bson_destroy(r->items[0].fields);
  memmove(r->items, r->items + 1, --r->n * sizeof *r->items);
}

static void add_history(struct evidence *e, const bson_t *event) {
  const char *id = doc_str(event, "router", doc_str(event, "host", ""));
  bson_t record;
  for (struct array_reader r = array_at(event, "records"); array_next_doc(&r, &record);)
    store_record(e, id, doc_str(event, "run", ""), doc_str(&record, "kind", ""), &record);
}

// --- the state of a daemon ---

static void note_change(struct evidence *e, struct daemon_state *d, int64_t at_ms) {
  d->changed_ms = BSON_MAX(d->changed_ms, at_ms);
  e->changed_ms = BSON_MAX(e->changed_ms, at_ms);
}

// The launcher knows the cause of a failure, but only a later probe knows the role of a running daemon.
static void conclude(struct evidence *e, struct daemon_state *d) {
  const struct launcher_row *row = map_gets(e->launcher_rows, d->host);
  // If the launcher is gone, the last reply of a daemon that it has stopped says nothing about the present.
  if (d->row && !row && is_failure(d->state) && !is_failure(d->probed)) d->probed = d->state;
  d->row = row;
  bool runs = !row || row->state == DAEMON_RUNNING;
  enum daemon_status state = !runs ? row->state : d->peers_see ? d->peers_see : d->probed;
  if (row && state == DAEMON_UNREACHABLE && row->started_ms > d->answered_ms) state = DAEMON_STARTING;
  d->outdated = row && runs && row->changed_ms > d->sent_ms;
  if (!d->outdated || !d->state) d->state = state;
  d->was_down |= is_failure(d->state);
  if (!row) return;
  d->name = row->name;
  d->steady_ms = BSON_MAX(d->steady_ms, BSON_MAX(row->changed_ms, row->cut_ms));
  note_change(e, d, BSON_MAX(row->changed_ms, row->cut_ms));
}

static bool differs(struct arena *a, const bson_t *faults, const bson_t *others, const char *field) {
  bson_t *left = arena_bson(a), *right = arena_bson(a);
  fault_copy(faults, field, left);
  fault_copy(others, field, right);
  return !bson_equal(left, right);
}

// Replaces the faults, and notes a change of those on which the health of a set depends.
static void set_faults(struct evidence *e, struct daemon_state *d, const bson_t *description, int64_t at_ms) {
  static const char *const judged[] = {"cutFrom",  "stalled",   "fsyncLocked", "lowDiskSpace", "ineligible",
                                       "signaled", "unreached", "uninitiated", "lagMs"};
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  bson_t *faults = arena_bson(a);
  faults_copy_all(description, faults);
  for (size_t i = 0; d->probed && i < sizeof judged / sizeof *judged; i++) {
    if (!differs(a, d->faults, faults, judged[i])) continue;
    note_change(e, d, at_ms);
    if (!strcmp(judged[i], "cutFrom")) d->steady_ms = at_ms;
  }
  if (d->answered_ms && !d->answered_earlier && differs(a, d->faults, faults, "rollbacks")) d->rollback_ms = at_ms;
  if (replace(d->faults, faults)) d->faults_ms = at_ms;
}

// Returns true if exactly one of `name` and the current name is the daemon's host. Routers on different machines
// disagree in this way (see member_name()), and a change of routers must not rename a member.
static bool is_alias(const struct daemon_state *d, const char *name) {
  if (!d->name || !strcmp(d->name, name)) return false;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *host = short_host(a, d->id);
  return !strcmp(d->name, host) || !strcmp(name, host);
}

static void forget_times(struct evidence *e) {
  e->changed_ms = e->latest_ms = 0;
  for (size_t i = 0; i < e->n; i++) e->daemons[i]->changed_ms = e->daemons[i]->steady_ms = e->daemons[i]->sent_ms = 0;
}

static struct daemon_state *find_or_add(struct evidence *e, const char *id) {
  struct daemon_state *d = map_gets(e->by_id, id);
  if (d) return d;
  d = arena_alloc(e->arena, sizeof *d);
  *d = (struct daemon_state){.id = keep(e, id), .faults = arena_bson(e->arena), .links = arena_bson(e->arena)};
  map_puts(e->by_id, id, d);
  e->daemons = arena_grow(e->arena, e->daemons, e->n, &e->capacity, sizeof *e->daemons);
  return e->daemons[e->n++] = d;
}

// `returned_ms` is 0 unless the record ends a silence whose first answered probe is known.
static void note_state(struct evidence *e, const char *id, const char *kind, enum daemon_status state, int64_t at_ms,
                       int64_t returned_ms) {
  bson_t *record = BCON_NEW("state", BCON_UTF8(daemon_status_name(state)), "time", BCON_INT64(at_ms));
  if (returned_ms) BSON_APPEND_INT64(record, "returned", returned_ms);
  store_record(e, id, "", kind, record);
  bson_destroy(record);
}

// `sample` describes the daemon, and `event` has the times of the probe.
static void add_sample(struct evidence *e, struct daemon_state *d, const bson_t *sample, const bson_t *event) {
  enum daemon_status role = daemon_status_parse(doc_str(sample, "role", ""));
  enum daemon_status peers_see = daemon_status_parse(doc_str(sample, "peersSee", NULL));
  const char *run = keep(e, doc_str(sample, "run", d->run)), *name = doc_str(sample, "name", "");
  int64_t sent_ms = doc_i64(event, "sent", doc_i64(event, "at", 0)), received_ms = doc_i64(event, "received", sent_ms);
  bool fails = is_probe_failure(role), failed = is_probe_failure(d->probed);
  bool is_new_process = d->run && run != d->run;
  if (sent_ms < d->sent_ms - CLOCK_STEP_MS) forget_times(e);
  d->failed_ms = fails ? doc_i64(sample, "failed", received_ms) : 0;
  bool has_returned = failed && (!fails || doc_i64(sample, "answered", 0) > d->received_ms);
  if (has_returned)
    note_state(e, d->id, "probe", DAEMON_UNKNOWN, d->received_ms, !fails && d->sent_ms ? received_ms : 0);
  if (fails && (!failed || has_returned)) note_state(e, d->id, "probe", role, d->failed_ms, 0);
  if (d->probed && (role != d->probed || peers_see != d->peers_see || is_new_process))
    note_change(e, d, fails && !failed ? d->failed_ms : received_ms);
  if (!d->sent_ms || is_new_process || (is_failure(d->probed) && !d->peers_see))
    d->steady_ms = doc_i64(event, "steady", received_ms);
  if (is_new_process) d->restarted_ms = failed ? 0 : received_ms;
  set_faults(e, d, sample, received_ms);
  d->host = keep(e, doc_str(sample, "host", ""));
  if (d->is_router || !is_alias(d, name)) d->name = keep(e, name);
  d->region = keep(e, doc_str(sample, REGION_FIELD, NULL));
  d->probed = role;
  d->peers_see = peers_see;
  d->run = run;
  d->sent_ms = sent_ms;
  d->received_ms = e->latest_ms = received_ms;
  int64_t answered_ms = fails ? doc_i64(sample, "answered", 0) : received_ms; // An idle router forgets it.
  if (answered_ms) d->answered_ms = answered_ms;
  d->answered_earlier &= !answered_ms;
  conclude(e, d);
}

static void add_member(struct evidence *e, const bson_t *event) {
  struct daemon_state *d = find_or_add(e, doc_str(event, "host", ""));
  bool is_known = d->sent_ms;
  bson_t links;
  add_sample(e, d, event, event);
  if (replace(d->links, nested(event, "links", &links)) && is_known) note_change(e, d, d->received_ms);
  d->set = keep(e, doc_str(event, "set", ""));
  d->replica_set = keep(e, doc_str(event, "replicaSet", d->set));
  d->mismatch = keep(e, doc_str(event, "mismatch", NULL));
  d->votes = doc_bool(event, "votes", true);
  d->arbiter = doc_bool(event, "arbiter", d->probed == DAEMON_ARBITER);
  d->passive = doc_bool(event, "passive", d->arbiter);
  d->lag_seconds = doc_i64(event, "lag", 0);
  if (d->probed == DAEMON_PRIMARY && d->term && (!d->replied_as_primary || d->term != doc_i64(event, "term", 0)))
    d->elected_ms = d->received_ms;
  d->term = doc_i64(event, "term", d->term);
  d->unconfirmed = doc_bool(event, "unconfirmed", false);
  if (!is_failure(d->probed)) d->replied_as_primary = d->probed == DAEMON_PRIMARY;
}

static struct daemon_state *add_router(struct evidence *e, const char *id, const bson_t *sample, const bson_t *event) {
  struct daemon_state *d = find_or_add(e, id);
  d->set = d->replica_set = ROUTER_SET;
  d->is_router = true;
  add_sample(e, d, sample, event);
  return d;
}

// The first row describes the observer.
static void add_routers(struct evidence *e, const bson_t *event) {
  struct array_reader rows = array_at(event, "routers");
  bson_t row;
  for (size_t i = 0; array_next_doc(&rows, &row); i++) {
    const struct daemon_state *d = add_router(e, doc_str(&row, "router", ""), &row, event);
    for (size_t k = 0; i == 0 && d != e->observer && k < e->n; k++)
      if (e->daemons[k]->answered_earlier) e->daemons[k]->answered_ms = 0;
    if (i == 0) e->observer = d;
    e->lacks_routers = false;
  }
}

// A record that precedes the last sample adds nothing to it.
static void add_fault_record(struct evidence *e, const bson_t *event) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct daemon_state *d = map_gets(e->by_id, doc_str(event, "host", ""));
  int64_t at_ms = doc_i64(event, "time", 0);
  bson_t fields;
  if (!d || !d->run || strcmp(d->run, doc_str(event, "run", "")) != 0) return;
  // A new observer sends all records, including those that an earlier probe has covered.
  if (at_ms < (d->sent_ms ? d->sent_ms : d->received_ms) || !doc_doc(event, "fields", &fields)) return;
  e->latest_ms = at_ms;
  set_faults(e, d, fields_override(a, d->faults, &fields), at_ms);
  if (!doc_bool(&fields, "isolated", false)) return;
  d->probed = DAEMON_CUT_OFF;
  note_change(e, d, at_ms);
  conclude(e, d);
}

static void add_members(struct evidence *e, const bson_t *event) {
  const char *host;
  for (size_t i = 0; i < e->n; i++) e->daemons[i]->removed = !e->daemons[i]->is_router;
  for (struct array_reader r = array_at(event, "hosts"); array_next_str(&r, &host);) {
    struct daemon_state *d = map_gets(e->by_id, host);
    if (d) d->removed = false;
  }
  e->lacks_members = false;
}

// --- the launcher ---

// `f` names the fields host, name, state, cutFrom, pid, timers and failed. `when` is exact if it is that of a record.
static void update_row(struct evidence *e, const bson_t *doc, const char *const *f, struct span when) {
  struct launcher_row *row = map_gets(e->launcher_rows, doc_str(doc, f[0], ""));
  bson_t view;
  if (!row) {
    map_puts(e->launcher_rows, doc_str(doc, f[0], ""), row = arena_zalloc(e->arena, sizeof *row));
    row->cut_from = arena_bson(e->arena);
    row->timers = arena_bson(e->arena);
  }
  enum daemon_status state = daemon_status_parse(doc_str(doc, f[2], ""));
  int64_t pid = doc_i64(doc, f[4], 0);
  int64_t changed_ms = row->state ? when.latest_ms : when.earliest_ms;
  if (state != row->state || pid != row->pid) {
    if (row->state && !when.earliest_ms) // The record of this change is missing.
      note_state(e, doc_str(doc, f[0], ""), "process", DAEMON_UNKNOWN, BSON_MAX(e->launcher_ms, row->since.latest_ms),
                 0);
    row->resumed = doc_bool(doc, "resumed", false);
    row->since = (struct span){row->resumed && state != DAEMON_RUNNING ? 0 : when.earliest_ms, when.latest_ms};
    row->changed_ms = changed_ms;
  }
  if (pid && pid != row->pid) row->started_ms = changed_ms;
  if (replace(row->cut_from, nested(doc, f[3], &view))) row->cut_ms = changed_ms;
  (void)replace(row->timers, nested(doc, f[5], &view));
  row->name = keep(e, doc_str(doc, f[1], ""));
  row->state = state;
  row->pid = pid;
  row->died = doc_bool(doc, f[6], false);
}

static void conclude_all(struct evidence *e) {
  for (size_t i = 0; i < e->n; i++) conclude(e, e->daemons[i]);
}

static void add_process_record(struct evidence *e, const bson_t *event) {
  static const char *const fields[] = {"host", "name", "state", "cutFrom", "pid", "timers", "failed"};
  int64_t at_ms = doc_i64(event, "time", 0);
  bool keeps_state = doc_bool(event, "sameState", false);
  if (!keeps_state) store_record(e, doc_str(event, "host", ""), doc_str(event, "run", ""), "process", event);
  if (keep(e, doc_str(event, "run", "")) == e->launcher_run && doc_i64(event, "n", INT64_MAX) <= e->launcher_after)
    return;
  update_row(e, event, fields, (struct span){keeps_state ? 0 : at_ms, e->latest_ms = at_ms});
  conclude_all(e);
}

static bool forget_row(void *rows, const void *key, size_t len, void *row) {
  (void)map_remove(rows, key, len);
  return true;
}

static void add_launcher(struct evidence *e, const bson_t *event) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  static const char *const fields[] = {"0", "1", "2", "3", "4", "5", "6"};
  int64_t sent_ms = doc_i64(event, "sent", doc_i64(event, "at", 0));
  size_t n = 0;
  e->launcher_run = keep(e, doc_str(event, "run", NULL));
  e->launcher_after = doc_i64(event, "after", 0);
  e->latest_ms = doc_i64(event, "received", sent_ms);
  for (const bson_t **row = array_docs(a, event, "daemons", &n); *row; row++)
    update_row(e, *row, fields, (struct span){0, e->latest_ms});
  e->launcher_ms = sent_ms;
  if (!n) map_each(e->launcher_rows, forget_row, e->launcher_rows);
  conclude_all(e);
  e->lacks_launcher = false;
}

// --- all observations ---

void evidence_await(struct evidence *e, bool has_launcher) {
  e->lacks_members = e->lacks_routers = true;
  e->reaches_nobody = false;
  bson_reinit(e->problems);
  for (size_t i = 0; i < e->n; i++) {
    e->daemons[i]->answered_earlier = true;
    e->daemons[i]->rollback_ms = 0;
  }
  forget_times(e); // The next observer has its own clock.
  if (!has_launcher) add_launcher(e, e->problems);
  e->lacks_launcher = has_launcher;
}

static int rank(const struct daemon_state *d) {
  return d->is_router ? 2 : strcmp(d->set, CONFIG_SET) != 0;
}

static int compare_daemons(const void *left, const void *right) {
  const struct daemon_state *a = *(struct daemon_state *const *)left, *b = *(struct daemon_state *const *)right;
  if (rank(a) != rank(b)) return rank(a) - rank(b);
  int order = strverscmp(a->set, b->set);
  return order ? order : strverscmp(a->name, b->name);
}

// An observation can add or rename a daemon.
static void sort_daemons(struct evidence *e) {
  for (size_t i = 1; i < e->n; i++)
    if (compare_daemons(&e->daemons[i - 1], &e->daemons[i]) > 0)
      qsort(e->daemons, e->n, sizeof *e->daemons, compare_daemons);
}

static void add_observer(struct evidence *e, const bson_t *event) {
  e->reaches_nobody = doc_bool(event, "reachesNobody", false);
  e->realistic = doc_bool(event, "realistic", false);
  e->latest_ms = BSON_MAX(e->latest_ms, doc_i64(event, "received", 0));
}

static void add_problems(struct evidence *e, const bson_t *event) {
  (void)replace(e->problems, event);
}

static void add_unanswered(struct evidence *e, const bson_t *event) {
  (void)replace(e->unanswered, event);
}

void evidence_add(struct evidence *e, const char *type, const bson_t *event) {
  static const struct {
    const char *type;
    void (*add)(struct evidence *e, const bson_t *event);
  } types[] = {{"member", add_member},          {"router_states", add_routers},  {"faults", add_fault_record},
               {"history", add_history},        {"router_history", add_history}, {"roster", add_members},
               {"process", add_process_record}, {"launcher", add_launcher},      {"observer", add_observer},
               {"problems", add_problems},      {"unanswered", add_unanswered}};
  for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
    if (strcmp(types[i].type, type) != 0) continue;
    types[i].add(e, event);
    sort_daemons(e);
    if (e->on_observation) e->on_observation(e->ctx);
  }
}

void evidence_add_roster(struct evidence *e, const struct roster *r, int64_t now_ms) {
  for (size_t i = 0; i < r->all.n; i++) {
    const struct roster_daemon *d = r->all.items[i];
    const struct daemon_list peers = roster_cut_from(r, d);
    const char *role =
        daemon_status_name(d->responds || is_failure(d->state) ? d->state : DAEMON_ENDED); // It is about to stop.
    struct bson_array ids = {.bson = arena_bson(r->arena)};
    bson_t *sample = arena_bson(r->arena);
    for (size_t k = 0; k < peers.n; k++) bson_array_add_str(&ids, peers.items[k]->id);
    BCON_APPEND(sample, "host", BCON_UTF8(d->id), "name", BCON_UTF8(d->name), "role", BCON_UTF8(role), "set",
                BCON_UTF8(d->is_config ? CONFIG_SET : d->set), "replicaSet", BCON_UTF8(d->set), "sent",
                BCON_INT64(now_ms), "answered", BCON_INT64(now_ms), "steady", BCON_INT64(0), "cutFrom",
                BCON_ARRAY(ids.bson));
    BCON_APPEND(sample, "term", BCON_INT64(d->member.term), "votes", BCON_BOOL(member_has_vote(&d->member)), "arbiter",
                BCON_BOOL(d->member.arbiter), "passive", BCON_BOOL(d->member.passive));
    if (d->links) BSON_APPEND_DOCUMENT(sample, "links", d->links);
    if (d->mismatch) BSON_APPEND_UTF8(sample, "mismatch", d->mismatch);
    if (daemon_region(d)) BSON_APPEND_UTF8(sample, REGION_FIELD, daemon_region(d));
    bson_copy_to_excluding_noinit(d->faults, sample, "cutFrom", REGION_FIELD, NULL);
    if (d->is_router)
      (void)add_router(e, d->id, sample, sample);
    else
      add_member(e, sample);
    find_or_add(e, d->id)->removed = d->retired;
  }
  sort_daemons(e);
}
