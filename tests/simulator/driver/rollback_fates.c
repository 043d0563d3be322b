// Follows each write of the clients through the members' logs, until it commits or is rolled back. See rollbacks.h.
//
// This file reads log entries and rollback files with its own code, so that it cannot share a mistake with the daemons.
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "tests/simulator/driver/rollbacks.h"
#include "tests/simulator/rules/situations.h"

enum { MAX_CHANGES = 1 << 14, MAX_REPORTS = 1 << 13, MAX_SAVED = 1 << 10, MAX_INDEX = 1 << 16 };

struct version {
  int slot;
  int write;                  // the last element of the history; 0 for a deleted document
  int unique;                 // the field `u`, which has a unique index on a plain set; 0 if it is absent
  uint64_t history, previous; // the digests of the history with and without that element; 0 if it is empty
};

struct logged_change {
  struct version version;
  int set;
  uint64_t index, term, entry; // `entry` is a digest
  uint64_t replicas;           // a bit for each machine that has stored the entry in the entry's own term
  bool stored, acknowledged, committed;
  // When a primary had applied it; INT64_MAX before that. A secondary can apply it earlier, but no reply depends on that.
  int64_t effective_at;
  const struct logged_change *next; // the committed change that follows on the same document
};

struct saved_version { // belongs in a member's rollback files
  struct version version;
  int least, most; // the bounds of its occurrences, because a crash or a full disk can interrupt a rollback
  int unfinished;  // the occurrences that the running batch adds
  int found;
};

struct member_log {
  uint64_t current_term, last;
  uint64_t last_at_start; // no later entry precedes the member's last start
  uint32_t terms[MAX_INDEX];
  struct saved_version saved[MAX_SAVED];
  int n_saved;
  bool truncating;
  bool disk_was_full, has_failed; // during that truncation
};

struct report_of_client {
  int slot, write;
  bool must_commit; // otherwise it must not
};

static struct fleet *fleet; // NULL unless the checks are active
static struct logged_change changes[MAX_CHANGES];
static struct report_of_client reports[MAX_REPORTS];
static struct member_log logs[MAX_DAEMONS + 1];
static int n_changes, n_reports, starts;
static uint64_t applied[MAX_SETS];
static struct {
  struct logged_change *first, *last; // of the committed changes
  const struct logged_change *acknowledged;
} documents[RISKED_DOCUMENTS];

// --- reading ---

// Returns -1 for a document of another workload.
static int slot_in(const bson_t *doc, const char *field) {
  bson_iter_t it;
  if (!bson_iter_init_find(&it, doc, field) || !BSON_ITER_HOLDS_INT32(&it)) return -1;
  int64_t slot = (int64_t)bson_iter_int32(&it) - FIRST_RISKED_ID;
  return slot >= 0 && slot < RISKED_DOCUMENTS ? (int)slot : -1;
}

static struct version version_of(const bson_t *doc) {
  struct version v = {.slot = slot_in(doc, "_id"), .unique = (int)doc_i64(doc, "u", 0)};
  bson_iter_t list, it;
  bool has_history = v.slot >= 0 && bson_iter_init_find(&list, doc, "h") && bson_iter_recurse(&list, &it);
  while (has_history && bson_iter_next(&it)) {
    v.write = bson_iter_int32(&it);
    v.previous = v.history;
    v.history = hash_mix(v.history + (uint64_t)v.write);
  }
  if (v.slot >= 0 && (!v.write || slot_in(doc, "k") != v.slot)) run_fail("document %d is incomplete", v.slot);
  return v;
}

static bool same_version(const struct version *a, const struct version *b) {
  return a->slot == b->slot && a->history == b->history;
}

// Calls fn for the clients' changes in a log entry. A migration's changes have `m`, and a delete with `q` is the first
// half of an update.
static void each_version(const struct moment *m, void (*fn)(const struct moment *m, const struct version *v)) {
  bson_t entry, change, doc;
  bson_iter_t list, it;
  if (!m->data || !bson_init_static(&entry, (const uint8_t *)m->data, m->length)) return;
  for (bool ok = bson_iter_init_find(&list, &entry, "c") && bson_iter_recurse(&list, &it); ok && bson_iter_next(&it);) {
    iter_doc(&change, &it);
    const char *kind = doc_str(&change, "k", "");
    if (doc_has(&change, "m") || doc_has(&change, "q")) continue;
    bool is_ours = doc_doc(&change, "d", &doc) && slot_in(&doc, "_id") >= 0;
    if (is_ours && !strcmp(kind, "patch")) run_fail("%s has logged a patch, which no file can save", m->machine->name);
    struct version v = {.slot = !strcmp(kind, "d") ? slot_in(&change, "i") : -1};
    if (is_ours && !strcmp(kind, "p")) v = version_of(&doc);
    if (v.slot >= 0) fn(m, &v);
  }
}

static int set_of(const struct machine *m) {
  return daemon_on(fleet, m)->set;
}

// --- the members' logs ---

static struct logged_change *find_logged(const struct moment *m, const struct version *v) {
  uint64_t entry = fnv1a_64(FNV1A_64_BASIS, m->data, m->length);
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->index == m->index && c->entry == entry && c->set == set_of(m->machine) && same_version(&c->version, v))
      return c;
  }
  return NULL;
}

static void log_version(const struct moment *m, const struct version *v) {
  if (find_logged(m, v)) return;
  if (n_changes == MAX_CHANGES) run_fail("the model has too many changes");
  changes[n_changes++] = (struct logged_change){.version = *v,
                                                .set = set_of(m->machine),
                                                .index = m->index,
                                                .term = m->term,
                                                .entry = fnv1a_64(FNV1A_64_BASIS, m->data, m->length),
                                                .effective_at = INT64_MAX};
}

static void note_position(struct member_log *log, const struct moment *m) {
  if (m->index >= MAX_INDEX) run_fail("the model has too many log entries");
  log->terms[log->last = m->index] = (uint32_t)m->term;
}

static void note_stored(struct member_log *log, const struct moment *m) {
  if (!m->index) {
    log->current_term = m->term;
    return;
  }
  note_position(log, m);
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->index != m->index || c->term != m->term || c->set != set_of(m->machine)) continue;
    c->stored = true;
    if (log->current_term == m->term) c->replicas |= UINT64_C(1) << m->machine->index;
  }
}

bool fates_is_committed(int slot, int write) {
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->committed && c->version.slot == slot && c->version.write == write) return true;
  }
  return false;
}

static void commit_version(const struct moment *m, const struct version *v) {
  struct logged_change *c = find_logged(m, v), *before = documents[v->slot].last;
  const char *name = m->machine->name;
  if (!c) run_fail("U1: %s applies write %d of document %d, which no member has stored", name, v->write, v->slot);
  if (v->write && fates_is_committed(v->slot, v->write))
    run_fail("%s applies write %d of document %d a second time", name, v->write, v->slot);
  if (v->write ? v->previous != (before ? before->version.history : 0) : !before || !before->version.write)
    run_fail("U2: %s applies write %d of document %d, which did not start from the committed version of write %d", name,
             v->write, v->slot, before ? before->version.write : 0);
  for (int slot = 0; v->unique && slot < RISKED_DOCUMENTS; slot++)
    if (slot != v->slot && documents[slot].last && documents[slot].last->version.unique == v->unique)
      run_fail("U2: %s gives document %d the unique key of document %d", name, v->slot, slot);
  c->committed = true;
  if (before)
    before->next = c;
  else
    documents[v->slot].first = c;
  documents[v->slot].last = c;
}

static void note_applied(const struct moment *m) {
  int set = set_of(m->machine);
  if (m->index > applied[set]) each_version(m, commit_version);
  applied[set] = BSON_MAX(applied[set], m->index);
  if (observer_last_primary(set) != daemon_on(fleet, m->machine)) return;
  for (struct logged_change *c = changes; c < changes + n_changes; c++)
    if (c->committed && c->set == set && c->index <= m->index && c->effective_at == INT64_MAX)
      c->effective_at = virtual_now();
}

// --- rollback files ---

static bool disk_is_limited(const struct machine *m) {
  return m->disk_bytes != scenario.machine.disk_bytes || m->disk_files != scenario.machine.disk_files;
}

static struct saved_version *find_saved(struct member_log *log, const struct version *v) {
  for (struct saved_version *s = log->saved; s < log->saved + log->n_saved; s++)
    if (same_version(&s->version, v)) return s;
  return NULL;
}

// The array `changes` has the order of every log, because a member stores an entry only after its predecessors.
static void expect_files(struct member_log *log, const struct moment *m) {
  const struct member_daemon *d = daemon_on(fleet, m->machine);
  const struct logged_change *last[RISKED_DOCUMENTS] = {0};
  if (d->member >= fleet_data_members(fleet, d->set)) return;
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->set != d->set || c->index < m->index || c->index > log->last || log->terms[c->index] != c->term) continue;
    if (c->committed) run_fail("%s removes the committed entry %llu", m->machine->name, (unsigned long long)c->index);
    if (c->index <= log->last_at_start) situations_note(SITUATION_ROLLBACK_AT_RESTART);
    last[c->version.slot] = c;
  }
  for (int slot = 0; slot < RISKED_DOCUMENTS; slot++) {
    if (!last[slot] || !last[slot]->version.write) continue;
    struct saved_version *s = find_saved(log, &last[slot]->version);
    if (!s && log->n_saved == MAX_SAVED) run_fail("the model has too many lost versions");
    if (!s) *(s = &log->saved[log->n_saved++]) = (struct saved_version){.version = last[slot]->version};
    s->most++;
    s->unfinished++;
  }
  log->last_at_start = BSON_MIN(log->last_at_start, m->index - 1);
  log->truncating = true;
  log->disk_was_full |= disk_is_limited(m->machine);
}

static void read_file(void *machine, const char *name, const void *data, size_t length) {
  const struct machine *m = machine;
  for (size_t at = 0; at < length;) {
    uint32_t size = 0;
    bson_t doc;
    memcpy(&size, (const char *)data + at, BSON_MIN(sizeof size, length - at));
    if (size > length - at || !bson_init_static(&doc, (const uint8_t *)data + at, size) ||
        !bson_validate(&doc, BSON_VALIDATE_NONE, NULL))
      run_fail("the rollback file %s of %s is damaged at byte %zu", name, m->name, at);
    at += size;
    struct version v = version_of(&doc);
    if (v.slot < 0) continue;
    struct saved_version *s = find_saved(&logs[m->index], &v);
    if (!s || ++s->found > s->most)
      run_fail("the rollback file %s of %s has a surplus version of document %d, from write %d", name, m->name, v.slot,
               v.write);
  }
}

// A file has its final name only if it is complete.
static void read_if_named(void *machine, const char *name, const void *data, size_t length) {
  const char *extension = strrchr(name, '.');
  if (extension && !strcmp(extension, ".bson")) read_file(machine, name, data, length);
}

void fates_check_files(const struct machine *m) {
  struct member_log *log = &logs[m->index];
  if (!fleet) return;
  for (int i = 0; i < log->n_saved; i++) log->saved[i].found = 0;
  machine_each_durable_file(m, "rollback", read_if_named, (void *)m);
  for (const struct saved_version *s = log->saved; s < log->saved + log->n_saved; s++)
    if (s->found < s->least)
      run_fail("the durable rollback files of %s lack write %d of document %d", m->name, s->version.write,
               s->version.slot);
}

// If `is_complete` is false, the files of the last truncation may be missing.
static void end_truncation(struct member_log *log, const struct machine *m, bool is_complete) {
  for (struct saved_version *s = log->saved; s < log->saved + log->n_saved; s++) {
    if (is_complete) s->least += s->unfinished;
    s->unfinished = 0;
  }
  log->truncating = log->disk_was_full = log->has_failed = false;
  fates_check_files(m);
}

// --- moments ---

static bool contains(const struct moment *m, const char *text) {
  return memmem(m->data, m->length, text, strlen(text)) != NULL;
}

static void scan_line(struct member_log *log, const struct moment *m) {
  if (contains(m, "Started to show writes that no majority has stored")) tallies_add(TALLY_OVERLAYS);
  if (contains(m, "Rolled back writes that no majority had stored")) tallies_add(TALLY_ROLLBACKS);
  if (!contains(m, "Failed to write a rollback file")) return;
  if (!log->disk_was_full && !disk_is_limited(m->machine))
    run_fail("%s logged %.*s", m->machine->name, (int)m->length - 1, m->data);
  log->has_failed = true;
}

void fates_observe(const struct moment *m) {
  if (!fleet || !m->machine || !m->machine->index || set_of(m->machine) < 1) return;
  struct member_log *log = &logs[m->machine->index];
  switch (m->kind) {
  case MOMENT_LOG: return scan_line(log, m);
  case MOMENT_TRUNCATING: return expect_files(log, m);
  case MOMENT_APPENDING: note_position(log, m); return each_version(m, log_version);
  case MOMENT_STORED: return note_stored(log, m);
  case MOMENT_WRITTEN:
    if (log->truncating) end_truncation(log, m->machine, !log->has_failed);
    return;
  case MOMENT_ENTRY: return note_applied(m);
  default: return;
  }
}

void fates_start(struct fleet *f) {
  fleet = f;
}

void fates_stop(void) {
  fleet = NULL;
}

void fates_start_member(const struct machine *m) {
  struct member_log *log = &logs[m->index];
  starts++;
  log->last_at_start = log->last;
  end_truncation(log, m, false);
}

void fates_erase_member(const struct machine *m) {
  logs[m->index].n_saved = 0;
  logs[m->index].last = 0;
  for (struct logged_change *c = changes; c < changes + n_changes; c++) c->replicas &= ~(UINT64_C(1) << m->index);
}

int fates_interruptions(void) {
  return starts + observer_failovers();
}

// --- the clients' reports ---

void fates_acknowledged(int slot, int write) {
  const struct logged_change *found = NULL;
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (!c->stored || c->version.slot != slot || c->version.write != write) continue;
    c->acknowledged = true;
    found = c;
  }
  if (!found) run_fail("write %d of document %d was acknowledged before any member had stored it", write, slot);
  documents[slot].acknowledged = found;
}

static void add_report(int slot, int write, bool must_commit) {
  if (n_reports == MAX_REPORTS) run_fail("the model has too many reports");
  reports[n_reports++] = (struct report_of_client){slot, write, must_commit};
}

void fates_promised(int slot, int write, bool at_once) {
  if (fates_is_committed(slot, write)) return;
  if (at_once) run_fail("U5: write %d of document %d has satisfied its write concern before its commit", write, slot);
  add_report(slot, write, true);
}

void fates_missed(int slot, int write) {
  add_report(slot, write, false);
}

bool fates_has_pending(int slot) {
  return documents[slot].acknowledged && !documents[slot].acknowledged->committed;
}

static const struct logged_change *find_committed(const struct version *v) {
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->committed && same_version(&c->version, v)) return c;
  }
  return NULL;
}

int fates_check_visible(const bson_t *doc, const char *command) {
  struct version v = version_of(doc);
  bson_iter_t list, it;
  int occurrences = 0;
  if (v.slot < 0) run_fail("%s returned a foreign document", command);
  for (bool ok = bson_iter_init_find(&list, doc, "h") && bson_iter_recurse(&list, &it); ok && bson_iter_next(&it);)
    occurrences += bson_iter_int32(&it) == v.write;
  if (occurrences > 1) run_fail("%s returned document %d, which has write %d twice", command, v.slot, v.write);
  if (!find_committed(&v)) situations_note(SITUATION_PENDING_READ);
  return v.slot;
}

static bool is_effective(const struct logged_change *c, int64_t time) {
  return c && c->effective_at < time;
}

void fates_check_committed(const bson_t *doc, int64_t since, const char *command) {
  struct version v = version_of(doc);
  const struct logged_change *c = find_committed(&v);
  if (!c) run_fail("U1: %s returned write %d of document %d, which has not committed", command, v.write, v.slot);
  if (is_effective(c->next, since))
    run_fail("%s returned write %d of document %d, which a committed write had replaced", command, v.write, v.slot);
}

void fates_check_existence(int slot, bool exists, int64_t since, const char *command) {
  if (!exists && !is_effective(documents[slot].first, since)) return;
  for (const struct logged_change *c = documents[slot].first; c; c = c->next)
    if (exists == (c->version.write != 0) && !is_effective(c->next, since)) return;
  run_fail("U5: the reply to %s implies that document %d %s, but no such write has committed", command, slot,
           exists ? "exists" : "does not exist");
}

// --- the end ---

static void check_loss(const struct logged_change *lost) {
  const struct version *v = &lost->version;
  int members = fleet_members(fleet, lost->set);
  if (!scenario.reconfigures && __builtin_popcountll(lost->replicas) > members / 2)
    run_fail("write %d of document %d was lost although a majority had stored it", v->write, v->slot);
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->committed && c->set == lost->set && c->term == lost->term && c->index >= lost->index)
      run_fail("write %d of document %d was lost, but the same primary's later write %d has survived", v->write,
               v->slot, c->version.write);
  }
  tallies_add(TALLY_LOST_WRITES);
  if (scenario.arbiter) situations_note(SITUATION_ROLLBACK_WITH_ARBITER);
  if (members == 5) situations_note(SITUATION_ROLLBACK_OF_FIVE);
  if (fleet_is_sharded(fleet)) situations_note(SITUATION_ROLLBACK_OF_SHARD);
}

void fates_check_losses(void) {
  for (struct logged_change *c = changes; c < changes + n_changes; c++) {
    if (c->acknowledged && !c->committed) check_loss(c);
  }
  for (const struct report_of_client *r = reports; r < reports + n_reports; r++) {
    if (fates_is_committed(r->slot, r->write) == r->must_commit) continue;
    run_fail(r->must_commit ? "write %d of document %d has satisfied its write concern, but it was lost"
                            : "U6, U7: a read missed write %d of document %d, which its primary had acknowledged",
             r->write, r->slot);
  }
}
