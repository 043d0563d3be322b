// Checks the order of a migration's steps across the donor, the recipient and the config servers. See rules.h.
#include "tests/simulator/kernel/control.h"
#include "tests/simulator/rules/rules.h"

enum { MAX_MIGRATIONS = 2048, MAX_RECORDS = 4096 }; // further ones are not checked

static struct migration {
  uint64_t id, name;
  uint64_t version; // of the chunk at the start
  struct rule_range range;
  int donor, recipient;
  bool adopted; // the recipient has the range and awaits the decision
  bool commit_sent, committed, decided;
  bool written_after_adoption;
} migrations[MAX_MIGRATIONS];

// Only the records of each session's latest write are kept, because earlier writes cannot be retried.
static struct retry_record {
  uint64_t session;
  int64_t txn_number;
  int statement;
  uint64_t name; // the namespace of the write, which a rename does not change
  struct rule_range at;
  unsigned shards; // a bit for each shard that has stored the record
} records[MAX_RECORDS];

static int n_migrations, n_records;

static struct migration *find_migration(uint64_t id) {
  for (int i = 0; i < n_migrations; i++)
    if (migrations[i].id == id) return &migrations[i];
  return NULL;
}

static void require(bool holds, const struct migration *m, const char *violation) {
  if (!holds) run_fail("in a migration from sh%d to sh%d, %s", m->donor, m->recipient, violation);
}

void rules_migration_started(uint64_t id, uint64_t name, const struct rule_range *range, int donor, int recipient,
                             uint64_t version) {
  if (find_migration(id) || n_migrations == MAX_MIGRATIONS) return;
  migrations[n_migrations++] = (struct migration){id, name, version, *range, donor, recipient};
}

void rules_migration(uint64_t id, int shard, enum migration_event event) {
  struct migration *m = find_migration(id);
  uint64_t version = 0;
  if (!m) return;
  int owner = rules_owner(&m->range, &version);
  m->decided |= event == MIGRATION_COMMIT_STORED || event == MIGRATION_ABORT_STORED;
  if (event == MIGRATION_ADOPTED || event == MIGRATION_RELEASED) m->adopted = event == MIGRATION_ADOPTED;
  if (!owner) return; // the collection was dropped or has a new key
  bool may_commit = m->commit_sent && !m->committed && version <= m->version;
  switch (event) {
  case MIGRATION_COMMIT_STORED: return require(m->committed, m, "the donor has stored a commit that never happened");
  case MIGRATION_ABORT_STORED:
    require(!m->committed, m, "the donor has aborted after the commit");
    return require(!may_commit, m, "the donor has aborted although its commit can still succeed");
  case MIGRATION_DELETION_READY:
    return require(owner != shard && !may_commit, m, "a shard may delete a range that it owns or may still get");
  case MIGRATION_RELEASED: return require(!may_commit, m, "the recipient has stopped waiting before the decision");
  case MIGRATION_FORGOTTEN: return require(!m->adopted, m, "the donor has forgotten a decision that is still awaited");
  default: return;
  }
}

void rules_commit_sent(int donor) {
  int i = n_migrations - 1;
  while (i >= 0 && migrations[i].donor != donor) i--;
  if (i >= 0 && !migrations[i].decided) migrations[i].commit_sent = true;
}

// Returns true if a retry of the statement would be routed to the migration's range. A retry names the same namespace as
// the first attempt, so it does not reach a collection that has been renamed since.
static bool receives_retry(const struct migration *m, const struct retry_record *r) {
  return r->name == m->name && r->at.pattern == m->range.pattern && rules_contains(&m->range, &r->at);
}

static void check_commit(const struct migration *m, uint64_t version) {
  require(m->adopted, m, "the new owner does not have the range");
  require(!m->written_after_adoption, m, "the donor has applied a write after the last transfer");
  uint32_t major = (uint32_t)(version >> 32), of_donor = rules_major_version(m->range.collection, m->donor);
  require(major > m->version >> 32 && (!of_donor || of_donor == major), m, "a shard has kept its major version");
  for (const struct retry_record *r = records; r < records + n_records; r++) {
    if (!(r->shards & 1U << m->donor) || !receives_retry(m, r)) continue;
    require(r->shards & 1U << m->recipient, m, "the new owner lacks the record of a retryable write");
  }
}

// Returns true if a later migration may have moved the range.
static bool is_superseded(const struct migration *of) {
  for (const struct migration *m = of + 1; m < migrations + n_migrations; m++)
    if (rules_contains(&m->range, &of->range)) return true;
  return false;
}

void rules_placement_changed(void) {
  for (struct migration *m = migrations; m < migrations + n_migrations; m++) {
    uint64_t version = 0;
    if (m->committed || rules_owner(&m->range, &version) != m->recipient) continue;
    if (m->decided) {
      require(is_superseded(m), m, "the config servers have committed after the abort");
      continue;
    }
    m->committed = true;
    check_commit(m, version);
  }
}

void rules_write(int shard, const struct rule_range *at) {
  uint64_t version;
  int owner = rules_owner(at, &version);
  if (owner && owner != shard) run_fail("sh%d has applied a write to a range that sh%d owns", shard, owner);
  for (struct migration *m = migrations; m < migrations + n_migrations; m++)
    if (m->adopted && m->donor == shard && rules_contains(&m->range, at)) m->written_after_adoption = true;
}

void rules_retry_record(int shard, uint64_t session, int64_t txn_number, int statement, uint64_t name,
                        const struct rule_range *at) {
  for (int i = n_records - 1; i >= 0; i--) {
    struct retry_record *r = &records[i];
    if (r->session != session) continue;
    if (r->txn_number > txn_number) return;
    if (r->txn_number < txn_number) {
      *r = records[--n_records];
    } else if (r->statement == statement) {
      r->shards |= 1U << shard;
      if (at->collection) r->at = *at;
      return;
    }
  }
  if (n_records < MAX_RECORDS)
    records[n_records++] = (struct retry_record){session, txn_number, statement, name, *at, 1U << shard};
}
