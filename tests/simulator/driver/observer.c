// Watches the daemons' messages, logs and disks, to check them and to find the moments for faults.
//
// The kinds of moment are learned during the run, and each is equally likely to be chosen. A rare step, such as the
// commit of a migration, is therefore hit as often as a common one, and no list of steps has to be maintained.
#include <stdlib.h>
#include <string.h>

#include "tests/simulator/driver/driver.h"

#define RECENT (10 * SECOND)
#define REPLICATION "log entries" // the kind of the other messages within a replica set

enum {
  MAX_KINDS = 512,
  KIND_BYTES = 72,
  MAX_TERMS = 1024,
  AWAITED_KINDS = 4, // the rarest of several kinds may not occur again
  PERCENT_REPLICATION = 25,
  HEARTBEAT_BYTES = 200, // a larger message between members contains entries
  OP_MSG = 2013,
  COMMAND_NAME_OFFSET = 26, // after the header, the flags, the section's kind, the body's length and the field's type
};

struct kind {
  char name[KIND_BYTES];
  int64_t last_time;
  int skipped; // the occurrences that pass before an awaited kind counts
  bool awaited, of_disk;
};

static struct {
  struct run *run;
  struct kind kinds[MAX_KINDS];
  int n_kinds;
  struct moment found;
  const struct kind *found_kind;
  struct machine *primaries[MAX_SETS][MAX_TERMS], *last_primary[MAX_SETS];
  int elections, migrations;
  bool wakes_at_election;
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
  *known = observer.last_primary[set] = m->machine;
}

static void check_line(const struct moment *m) {
  static const char *const signs[] = {"Raft log that cannot be applied", "does not match its sources",
                                      "Failed to verify copied documents", "\"s\":\"F\""};
  for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
    if (after(m, signs[i])) run_fail("%s logged %.*s", m->machine->name, (int)m->length - 1, m->data);
  if (after(m, "\"msg\":\"Transition to primary complete")) note_primary(m);
  observer.migrations += after(m, "\"msg\":\"Migration finished") != NULL;
}

void observer_forget_terms(int set) {
  memset(observer.primaries[set], 0, sizeof observer.primaries[set]);
}

void observer_report(void) {
  (void)printf("%d elections, %d migrations\n", observer.elections, observer.migrations);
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
  memcpy(name, REPLICATION, sizeof REPLICATION);
  return from && to && from->set == to->set && m->length > HEARTBEAT_BYTES;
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

static struct kind *kind_of(const struct moment *m) {
  static struct kind *slots[4 * MAX_KINDS];
  char name[KIND_BYTES];
  if (!(m->kind == MOMENT_MESSAGE ? name_message
        : m->kind == MOMENT_LOG   ? name_log_message
                                  : name_disk_change)(m, name))
    return NULL;
  size_t slot = 0;
  for (const char *at = name; *at; at++) slot = slot * 31 + (unsigned char)*at;
  while (slots[slot %= 4 * MAX_KINDS] && strcmp(slots[slot]->name, name) != 0) slot++;
  if (!slots[slot] && observer.n_kinds < MAX_KINDS) {
    slots[slot] = &observer.kinds[observer.n_kinds++];
    memcpy(slots[slot]->name, name, strlen(name) + 1);
  }
  return slots[slot];
}

static void await_nothing(void) {
  for (int i = 0; i < observer.n_kinds; i++) observer.kinds[i].awaited = false;
}

static bool observe(const struct moment *m) {
  int elections = observer.elections;
  if (m->kind == MOMENT_LOG) check_line(m);
  struct kind *k = kind_of(m);
  if (!k) return false;
  k->last_time = virtual_now();
  k->of_disk = m->kind == MOMENT_DISK;
  if (!k->awaited || k->skipped-- > 0) return observer.wakes_at_election && observer.elections > elections;
  await_nothing();
  observer.found = *m;
  observer.found_kind = k;
  return true;
}

void observer_start(struct run *run) {
  observer.run = run;
  moment_observer = observe;
}

static bool await_replication(struct rng *rng) {
  for (struct kind *k = observer.kinds; k < observer.kinds + observer.n_kinds; k++) {
    if (strcmp(k->name, REPLICATION) != 0) continue;
    k->skipped = rng_below(rng, 12);
    return k->awaited = true;
  }
  return false;
}

static void await_random_kinds(struct rng *rng, bool of_disk) {
  for (int tries = 0, n = 0; observer.n_kinds && n < AWAITED_KINDS && tries < MAX_KINDS; tries++) {
    struct kind *k = &observer.kinds[rng_below(rng, observer.n_kinds)];
    if (virtual_now() - k->last_time > RECENT || (of_disk && !k->of_disk)) continue;
    k->awaited = true;
    k->skipped = n++ ? rng_below(rng, 8 * n) : rng_below(rng, 2);
  }
}

bool observer_await_election(int timeout_ms) {
  observer.wakes_at_election = true;
  bool elected = moment_await(timeout_ms * MILLISECOND);
  observer.wakes_at_election = false;
  return elected;
}

struct machine *observer_await_moment(struct rng *rng, bool of_disk, int timeout_ms) {
  if (of_disk || !rng_chance(rng, PERCENT_REPLICATION) || !await_replication(rng)) await_random_kinds(rng, of_disk);
  bool found = moment_await(timeout_ms * MILLISECOND);
  await_nothing();
  if (!found) return NULL;
  const struct moment *m = &observer.found;
  (void)fprintf(observer.run->report.log, "moment: %s: %s\n", m->machine->name, observer.found_kind->name);
  (void)fflush(observer.run->report.log);
  bool takes_peer = m->peer && m->peer->index && (!m->machine->index || rng_chance(rng, 50));
  return takes_peer ? m->peer : m->machine;
}
