// Watches the daemons' messages, logs and disks, to check them and to find the moments for faults.
//
// The kinds of moment are learned during the run, and those of a class are equally likely to be chosen. A rare step, such as the
// commit of a migration, is therefore hit as often as a common one, and no list of steps has to be maintained.
#include <stdlib.h>
#include <string.h>

#include "tests/simulator/driver/driver.h"
#include "tests/simulator/driver/rollbacks.h"
#include "tests/simulator/rules/histories.h"
#include "tests/simulator/rules/lag.h"
#include "tests/simulator/rules/rules.h"
#include "tests/simulator/rules/situations.h"
#include "tests/simulator/rules/verdicts.h"

#define RECENT (10 * SECOND)
#define REPLICATION "log entries" // begins the kinds of the other messages within a replica set
#define PART_FIELD "\3part"       // of an entry that belongs to a group, with its BSON type

enum {
  MAX_KINDS = 512,
  KIND_BYTES = 72,
  MAX_TERMS = 1024,
  DIGEST_BYTES = 256,    // the sample of an entry that is compared
  MAX_ENTRIES = 1 << 16, // later entries of a set are not checked
  AWAITED_KINDS = 4,     // the rarest of several kinds may not occur again
  HEARTBEAT_BYTES = 200, // a larger message between members contains entries
  LARGE_ENTRY_BYTES = 2048,
  OP_MSG = 2013,
  COMMAND_NAME_OFFSET = 26, // after the header, the flags, the section's kind, the body's length and the field's type
};

enum moment_class {
  CLASS_PROTOCOL, // a command of a shard or a config server to another replica set
  CLASS_DECISION, // such a command with a write concern, which the other set must never forget
  CLASS_ROUTED,   // a command of a router that carries a shard version
  CLASS_REPLICATION,
  CLASS_DISK,
  CLASS_OTHER,
};

struct kind {
  char name[KIND_BYTES];
  int64_t last_time;
  int skipped;      // the occurrences that pass before an awaited kind counts
  unsigned classes; // a bit for each class in which it has occurred
  bool awaited;
};

struct applied { // a log entry, as the first member applied it
  const struct machine *machine;
  uint64_t digest, time;
};

static struct applied entries[MAX_SETS][MAX_ENTRIES];

static struct {
  struct run *run;
  struct kind kinds[MAX_KINDS];
  int n_kinds;
  const struct machine *only; // the moments of other machines are not awaited; NULL accepts all
  unsigned only_classes;      // if not 0, only a moment of these classes is awaited
  int awaited_step;           // a fail point, or 0
  const char *awaited_prefix; // of a command, which need not have occurred yet
  int holds;
  struct moment found;
  struct kind *found_kind;
  struct machine *primaries[MAX_SETS][MAX_TERMS], *last_primary[MAX_SETS];
  long last_term[MAX_SETS];
  const struct machine *in_office[MAX_SETS][MAX_MEMBERS]; // NULL unless the last logged state is PRIMARY
  int elections, migrations, other_placement_changes;
  bool wakes_at_election;
  const struct machine *next_of; // see observer_await_next()
  enum moment_kind next_kind;
} observer;

// --- checks ---

static const char *after(const struct moment *m, const char *text) {
  const char *at = memmem(m->data, m->length, text, strlen(text));
  return at ? at + strlen(text) : NULL;
}

static void note_primary(const struct moment *m) {
  int set = daemon_on(&observer.run->fleet, m->machine)->set;
  long term = strtol(after(m, "\"term\":"), NULL, 10);
  struct machine **known = &observer.primaries[set][term % MAX_TERMS];
  if (*known && *known != m->machine)
    run_fail("%s and %s were both primary in term %ld", (*known)->name, m->machine->name, term);
  observer.elections += !*known && observer.last_primary[set]; // the first primary is elected without a fault
  *known = m->machine;
  if (term < observer.last_term[set]) return; // a suspended member can complete its transition after its successor
  observer.last_primary[set] = m->machine;
  observer.last_term[set] = term;
}

static void note_state(const struct moment *m) {
  const struct member_daemon *d = daemon_on(&observer.run->fleet, m->machine);
  observer.in_office[d->set][d->member] = after(m, "\"newState\":\"PRIMARY") ? m->machine : NULL;
}

static void check_entry(const struct moment *m) {
  if (m->index >= MAX_ENTRIES) return;
  struct applied *log = entries[daemon_on(&observer.run->fleet, m->machine)->set], *e = &log[m->index];
  uint64_t digest = m->length;
  for (size_t i = 0; i < m->length; i += 1 + m->length / DIGEST_BYTES) digest = digest * 31 + (unsigned char)m->data[i];
  if (e->machine && (e->digest != digest || e->time != m->time))
    run_fail("%s and %s have applied different entries at index %llu", e->machine->name, m->machine->name,
             (unsigned long long)m->index);
  *e = (struct applied){m->machine, digest, m->time};
  const struct applied *previous = e - 1;
  while (previous > log && !previous->machine) previous--;
  if (previous->time > e->time)
    run_fail("%s has applied entry %llu, whose time is before that of an earlier entry", m->machine->name,
             (unsigned long long)m->index);
}

static void check_line(const struct moment *m) {
  static const char *const signs[] = {"Raft log that cannot be applied", "does not match its sources",
                                      "Failed to verify copied documents", "\"s\":\"F\""};
  for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
    if (after(m, signs[i])) run_fail("%s logged %.*s", m->machine->name, (int)m->length - 1, m->data);
  if (after(m, "\"msg\":\"Transition to primary complete")) note_primary(m);
  if (after(m, "\"msg\":\"Replica set state transition")) note_state(m);
  observer.migrations += after(m, "\"msg\":\"Migration finished") != NULL;
  observer.other_placement_changes += after(m, "The shard key has changed") || after(m, "Changed the primary shard");
  situations_scan(m->data, m->length);
}

static void check_message(const struct moment *m) {
  static const char commit[] = "_configsvrCommitChunkMigration";
  if (m->length <= COMMAND_NAME_OFFSET + sizeof commit || m->length > LARGE_ENTRY_BYTES) return;
  if (after(m, "errmsg")) situations_scan(m->data, m->length);
  if (memcmp(m->data + COMMAND_NAME_OFFSET, commit, sizeof commit) != 0) return;
  int set = daemon_on(&observer.run->fleet, m->machine)->set;
  if (m->machine == observer.last_primary[set]) rules_commit_sent(set);
}

bool observer_has_deposed_primary(void) {
  for (int set = 0; set < MAX_SETS; set++)
    for (int i = 0; i < MAX_MEMBERS; i++)
      if (observer.in_office[set][i] && observer.in_office[set][i] != observer.last_primary[set]) return true;
  return false;
}

int observer_failovers(void) {
  return observer.elections;
}

int observer_placement_changes(void) {
  return observer.migrations + observer.other_placement_changes;
}

void observer_forget_history(int set) {
  for (struct applied *e = entries[set]; e < entries[set] + MAX_ENTRIES; e++)
    if (e->machine) *e = (struct applied){0};
  memset(observer.primaries[set], 0, sizeof observer.primaries[set]);
  observer.last_term[set] = 0;
  histories_add_truth(machine_driver(), "forced", NULL);
  lag_forget_acknowledged();
  verdicts_allow_losses();
  fates_stop();
}

void observer_report(void) {
  (void)printf("%d elections, %d migrations\n", observer.elections, observer.migrations);
  if (scenario.rollbacks)
    (void)printf("%d overlays, %d rollbacks, %d acknowledged writes lost\n", tallies_of_run(TALLY_OVERLAYS),
                 tallies_of_run(TALLY_ROLLBACKS), tallies_of_run(TALLY_LOST_WRITES));
}

struct member_daemon *observer_last_primary(int set) {
  return observer.last_primary[set] ? daemon_on(&observer.run->fleet, observer.last_primary[set]) : NULL;
}

// --- kinds of moment ---

static bool name_command(const struct moment *m, char name[KIND_BYTES]) {
  int32_t header[4]; // the length, the request's id, the id that it answers, and the operation
  if (m->length <= COMMAND_NAME_OFFSET) return false;
  memcpy(header, m->data, sizeof header);
  if (header[3] != OP_MSG || header[2] || m->data[sizeof header + sizeof(int32_t)]) return false;
  size_t room = m->length - COMMAND_NAME_OFFSET;
  const char *command = m->data + COMMAND_NAME_OFFSET;
  *(char *)mempcpy(name, command, strnlen(command, room < KIND_BYTES ? room : KIND_BYTES - 1)) = '\0';
  return strcmp(name, "hello") != 0 && strcmp(name, "isMaster") != 0;
}

static bool name_message(const struct moment *m, char name[KIND_BYTES]) {
  if (name_command(m, name)) return true;
  const struct member_daemon *from = daemon_on(&observer.run->fleet, m->machine);
  const struct member_daemon *to = daemon_on(&observer.run->fleet, m->peer);
  if (!from || !to || from->set != to->set || m->length <= HEARTBEAT_BYTES) return false;
  size_t end = BSON_MIN(m->length, LARGE_ENTRY_BYTES); // the field is the last one of its entry
  bool of_group = memmem(m->data + m->length - end, end, PART_FIELD, sizeof PART_FIELD);
  return stpcpy(stpcpy(name, REPLICATION), of_group ? " of a group" : "");
}

static bool name_log_message(const struct moment *m, char name[KIND_BYTES]) {
  const char *text = after(m, "\"msg\":\"");
  size_t n = text ? strcspn(text, "\"") : 0;
  if (text) *(char *)mempcpy(name, text, n < KIND_BYTES ? n : KIND_BYTES - 1) = '\0';
  return text != NULL;
}

// Digits are left out, so that all range files are one kind.
static bool name_disk_change(const struct moment *m, char name[KIND_BYTES]) {
  char *to = stpcpy(stpcpy(name, m->call), " ");
  for (size_t i = 0; i < m->length && to < name + KIND_BYTES - 1 && memchr(m->data, '.', m->length); i++)
    if (m->data[i] < '0' || m->data[i] > '9') *to++ = m->data[i];
  *to = '\0';
  return true;
}

static bool name_moment(const struct moment *m, char name[KIND_BYTES]) {
  switch (m->kind) {
  case MOMENT_MESSAGE: return name_message(m, name);
  case MOMENT_LOG: return name_log_message(m, name);
  case MOMENT_DISK: return name_disk_change(m, name);
  default: return strcpy(name, m->length > LARGE_ENTRY_BYTES ? "apply a large entry" : "apply an entry");
  }
}

static struct kind *kind_of(const struct moment *m) {
  static struct kind *slots[4 * MAX_KINDS];
  char name[KIND_BYTES];
  if (!name_moment(m, name)) return NULL;
  size_t slot = 0;
  for (const char *at = name; *at; at++) slot = slot * 31 + (unsigned char)*at;
  while (slots[slot %= 4 * MAX_KINDS] && strcmp(slots[slot]->name, name) != 0) slot++;
  if (!slots[slot] && observer.n_kinds < MAX_KINDS) {
    slots[slot] = &observer.kinds[observer.n_kinds++];
    memcpy(slots[slot]->name, name, strlen(name) + 1);
  }
  return slots[slot];
}

static enum moment_class class_of(const struct moment *m, const struct kind *k) {
  if (m->kind == MOMENT_DISK) return CLASS_DISK;
  if (m->kind == MOMENT_ENTRY || !strncmp(k->name, REPLICATION, strlen(REPLICATION))) return CLASS_REPLICATION;
  if (m->kind == MOMENT_LOG) return CLASS_OTHER;
  const struct member_daemon *from = daemon_on(&observer.run->fleet, m->machine);
  const struct member_daemon *to = daemon_on(&observer.run->fleet, m->peer);
  if (from && to && from->set < 0 && to->set > 0 && after(m, "shardVersion")) return CLASS_ROUTED;
  if (!from || !to || from->set < 0 || from->set == to->set) return CLASS_OTHER;
  return after(m, "writeConcern") ? CLASS_DECISION : CLASS_PROTOCOL;
}

static void await_nothing(void) {
  for (int i = 0; i < observer.n_kinds; i++) observer.kinds[i].awaited = false;
}

static bool hold_if_awaited(const struct moment *m) {
  if (m->index != (uint64_t)observer.awaited_step) return false;
  observer.awaited_step = 0;
  observer.found = *m;
  m->machine->hold = ++observer.holds;
  return true;
}

static bool observe(const struct moment *m) {
  int elections = observer.elections;
  fates_observe(m);
  if (m->kind >= MOMENT_STORED) promises_observe(m);
  if (m->kind > MOMENT_STEP) return false;
  if (m->kind == MOMENT_STEP) return hold_if_awaited(m);
  if (m->kind == MOMENT_MESSAGE) check_message(m);
  if (m->kind == MOMENT_LOG) check_line(m);
  if (m->kind == MOMENT_ENTRY) check_entry(m);
  if (m->machine == observer.next_of && m->kind == observer.next_kind) return true;
  struct kind *k = kind_of(m);
  if (!k) return false;
  k->last_time = virtual_now();
  enum moment_class class = class_of(m, k);
  k->classes |= 1U << class;
  if (observer.awaited_prefix && !strncmp(k->name, observer.awaited_prefix, strlen(observer.awaited_prefix))) {
    k->awaited = true;
    k->skipped = 0;
  }
  bool awaited = k->awaited && (!observer.only || observer.only == m->machine) &&
                 (!observer.only_classes || observer.only_classes & 1U << class);
  if (!awaited || k->skipped-- > 0) return observer.wakes_at_election && observer.elections > elections;
  await_nothing();
  observer.awaited_prefix = NULL;
  observer.found = *m;
  observer.found_kind = k;
  return true;
}

void observer_start(struct run *run) {
  observer.run = run;
  moment_observer = observe;
  if (scenario.rollbacks) fates_start(&run->fleet);
}

// Chooses up to `most` kinds of the class. Returns false if none has occurred recently.
static bool await_kinds(struct rng *rng, enum moment_class class, int most) {
  int n = 0;
  for (int tries = 0; observer.n_kinds && n < most && tries < MAX_KINDS; tries++) {
    struct kind *k = &observer.kinds[rng_below(rng, observer.n_kinds)];
    if (virtual_now() - k->last_time > RECENT || !(k->classes & 1U << class) || k->awaited) continue;
    k->awaited = true;
    k->skipped = rng_below(rng, n++ ? 4 * n : class == CLASS_REPLICATION ? 12 : class == CLASS_DECISION ? 1 : 2);
  }
  return n > 0;
}

static enum moment_class draw_class(struct rng *rng) {
  static const enum moment_class sharded[] = {CLASS_PROTOCOL,    CLASS_PROTOCOL, CLASS_PROTOCOL,
                                              CLASS_DECISION,    CLASS_DECISION, CLASS_DISK,
                                              CLASS_REPLICATION, CLASS_OTHER,    CLASS_ROUTED};
  if (fleet_is_sharded(&observer.run->fleet)) return sharded[rng_below(rng, sizeof sharded / sizeof *sharded)];
  return (enum moment_class)rng_between(rng, CLASS_REPLICATION, CLASS_OTHER);
}

void observer_await_next(const struct machine *m, enum moment_kind kind, int timeout_ms) {
  observer.next_of = m;
  observer.next_kind = kind;
  (void)moment_await(timeout_ms * MILLISECOND);
  observer.next_of = NULL;
}

bool observer_await_election(int timeout_ms) {
  observer.wakes_at_election = true;
  bool elected = moment_await(timeout_ms * MILLISECOND);
  observer.wakes_at_election = false;
  return elected;
}

// Waits for a moment of the awaited kinds. Returns false after the timeout.
static bool find_moment(const struct machine *only, int timeout_ms) {
  observer.only = only;
  observer.found = (struct moment){0};
  bool found = moment_await(timeout_ms * MILLISECOND);
  await_nothing();
  if (!found) return false;
  (void)fprintf(observer.run->report.log, "moment: %s: %s\n", observer.found.machine->name, observer.found_kind->name);
  (void)fflush(observer.run->report.log);
  return true;
}

struct machine *observer_await_moment(struct rng *rng, bool of_disk, const struct machine *only, int timeout_ms) {
  if (!await_kinds(rng, of_disk ? CLASS_DISK : draw_class(rng), AWAITED_KINDS) &&
      !await_kinds(rng, CLASS_PROTOCOL, AWAITED_KINDS))
    (void)await_kinds(rng, CLASS_OTHER, AWAITED_KINDS);
  if (!find_moment(only, timeout_ms)) return NULL;
  const struct moment *m = &observer.found;
  bool takes_peer = !only && m->peer && m->peer->index && (!m->machine->index || rng_chance(rng, 50));
  return takes_peer ? m->peer : m->machine;
}

struct endpoint *observer_last_message(void) {
  const struct moment *m = &observer.found;
  return m->endpoint && m->machine->index && m->peer->index ? m->endpoint : NULL;
}

static struct endpoint *find_request(const struct machine *sender, int timeout_ms) {
  observer.only_classes = 1U << CLASS_PROTOCOL | 1U << CLASS_DECISION;
  bool found = find_moment(sender, timeout_ms);
  observer.only_classes = 0;
  return found ? observer.found.endpoint : NULL;
}

struct endpoint *observer_await_request(struct rng *rng, int timeout_ms) {
  bool chosen = (rng_chance(rng, 70) && await_kinds(rng, CLASS_DECISION, 1)) || await_kinds(rng, CLASS_PROTOCOL, 1);
  return chosen ? find_request(NULL, timeout_ms) : NULL;
}

struct endpoint *observer_await_command(const char *prefix, int timeout_ms) {
  observer.awaited_prefix = prefix;
  struct endpoint *to = find_request(NULL, timeout_ms);
  observer.awaited_prefix = NULL;
  return to;
}

struct endpoint *observer_await_routed_request(struct rng *rng, int timeout_ms) {
  observer.only_classes = 1U << CLASS_ROUTED;
  bool found = await_kinds(rng, CLASS_ROUTED, 2) && find_moment(NULL, timeout_ms);
  observer.only_classes = 0;
  return found ? observer.found.endpoint : NULL;
}

struct member_daemon *observer_last_sender(void) {
  return daemon_on(&observer.run->fleet, observer.found.machine);
}

struct machine *observer_hold_step(int point, int timeout_ms) {
  observer.awaited_step = point;
  (void)moment_await(timeout_ms * MILLISECOND);
  bool found = !observer.awaited_step;
  observer.awaited_step = 0;
  if (!found) return NULL;
  report_event(&observer.run->report, "moment: %s: held at %s", observer.found.machine->name, observer.found.call);
  return observer.found.machine;
}

struct endpoint *observer_await_retry(int timeout_ms) {
  observer.found_kind->awaited = true;
  observer.found_kind->skipped = 0;
  return find_request(observer.found.machine, timeout_ms);
}
