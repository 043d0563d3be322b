// See full_disk.h.
#include "common/repl/full_disk.h"

#include "common/base/log.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/repl_internal.h"
#include "common/store/files/disk_space.h"

// A member with a full disk still accepts this many bytes of entries. A set whose members share one disk thus keeps its
// primary.
enum { BACKLOG_BYTES = 1 << 20 };

// Returns true if the member is already serving. A member that is still recovering or stepping up keeps applying
// entries with the remaining space, because it could not even serve reads otherwise.
static bool serves(const struct repl *r) {
  return r->role.state == MEMBER_PRIMARY ||
         (r->role.state == MEMBER_SECONDARY && !r->role.leading && !consensus_alone(r->consensus));
}

static bool has_long_backlog(const struct repl *r) {
  uint64_t commit = consensus_commit(r->consensus);
  if (r->role.leading || commit <= r->apply.index || commit == r->apply.pending_at) return false;
  return raft_log_bytes_after(r->log, r->apply.index) - raft_log_bytes_after(r->log, commit) > r->retention.log_bytes;
}

// Applies the backlog in steps that fit into the remaining space. A snapshot follows each step, and frees its entries.
static void unclog(struct repl *r) {
  bool waited = !r->pause.may_unclog;
  r->pause.may_unclog = r->pause.is_clogged && store_may_commit(r->store) &&
                        pacing_bytes_since_snapshot(r) <= store_free_bytes(r->store) / 4;
  if (r->pause.may_unclog && waited) event_signal(&r->pause.resumed);
}

void full_disk_notice(struct repl *r) {
  bool full = serves(r) && store_is_full(r->store);
  // The leader's new entries would take the first megabytes that become free.
  bool is_short = full || (r->pause.is_clogged && store_free_bytes(r->store) < LEAST_FREE_BYTES);
  bool is_clogged = is_short && has_long_backlog(r);
  if (is_clogged && !r->pause.is_clogged) raft_log_empty_wal(r->log); // makes room for the first step
  r->pause.is_clogged = is_clogged;
  unclog(r);
  full |= is_clogged;
  if (full == r->pause.disk_full) return;
  r->pause.disk_full = full;
  if (full) {
    log_error("STORAGE", "The disk is full; this member serves only reads until space is available", "leastFreeBytes:d",
              FULL_BYTES);
  } else {
    log_info("STORAGE", "Disk space is available again; accepting writes", NULL);
    event_signal(&r->pause.resumed);
  }
}

bool full_disk_refuses(const struct repl *r, const struct consensus_message *m) {
  if (m->kind == RAFT_MSG_SNAPSHOT || m->kind == RAFT_MSG_TIMEOUT_NOW) return r->pause.disk_full;
  if (m->kind != RAFT_MSG_APPEND || !m->n_entries) return false;
  if (r->pause.disk_full) return raft_log_bytes_after(r->log, r->apply.index) > BACKLOG_BYTES;
  // A replay must not fill the last megabytes, because the member needs them to apply its backlog afterwards.
  return r->apply.replay_target && m->index > r->apply.replay_target && store_is_full(r->store) &&
         raft_log_bytes_after(r->log, r->apply.replay_target) > r->retention.log_bytes;
}

enum space_level full_disk_level(const struct repl *r) {
  return space_level_of(store_free_bytes(r->store));
}

struct electorate {
  struct voter_space voters[CONSENSUS_MAX_MEMBERS];
  const char *hosts[CONSENSUS_MAX_MEMBERS];
  size_t n;
};

static void list_voters(const struct repl *r, struct electorate *e) {
  const struct members *m = consensus_members(r->consensus);
  e->n = 0;
  for (const struct member *c = m->list; c < m->list + m->n; c++) {
    if (c->role != ROLE_VOTER) continue;
    struct voter_space v = {.reachable = c->id == r->id || transport_reaches(r->transport, c->id),
                            .arbiter = arbiter_is_at(r, c->address)};
    if (v.reachable) v.level = c->id == r->id ? full_disk_level(r) : transport_report(r->transport, c->id)->space;
    e->hosts[e->n] = c->address;
    e->voters[e->n++] = v;
  }
}

[[nodiscard]] static bool majority_admits(const struct repl *r, enum space_level needed, unsigned megabytes,
                                          struct error *err) {
  struct electorate e;
  list_voters(r, &e);
  if (!space_lacks_majority(e.voters, e.n, needed)) return true;
  __attribute__((cleanup(buf_cleanup))) struct buf hosts = {0};
  for (size_t i = 0; i < e.n; i++)
    if (e.voters[i].reachable && e.voters[i].level < needed)
      buf_printf(&hosts, "%s%s", hosts.len ? ", " : "", e.hosts[i]);
  return error_set(err, ERR_OutOfDiskSpace,
                   "Writes are rejected, because the other available members are too few for a majority, and less than "
                   "%u MiB or %u inodes are free on %s",
                   megabytes, megabytes, buf_str(&hosts));
}

bool full_disk_admits(const struct repl *r, enum space_level needed, struct error *err) {
  unsigned megabytes = (unsigned)(needed == SPACE_FOR_DELETES ? DELETE_FREE_BYTES : LEAST_FREE_BYTES) >> 20;
  if (full_disk_level(r) < needed)
    return error_set(
        err, ERR_OutOfDiskSpace,
        "less than %u MiB or %u inodes are free in the file system of the data directory: writes are refused",
        megabytes, megabytes);
  return !r->consensus || !transport_any_lacks_space(r->transport, needed) ||
         majority_admits(r, needed, megabytes, err);
}

bool full_disk_favors_transfer(const struct repl *r) {
  enum space_level own = full_disk_level(r);
  struct electorate e;
  if (own >= SPACE_FOR_WRITES) return false;
  list_voters(r, &e);
  return space_favors_transfer(e.voters, e.n, own);
}

void full_disk_append_status(const struct repl *r, bson_t *reply) {
  if (full_disk_level(r) >= SPACE_FOR_WRITES) return;
  BCON_APPEND(reply, "lowDiskSpace", "{", "availableBytes", BCON_INT64((int64_t)store_free_bytes(r->store)),
              "requiredBytes", BCON_INT64(LEAST_FREE_BYTES), "}");
}
