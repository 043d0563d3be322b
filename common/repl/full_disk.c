// See full_disk.h.
#include "common/repl/full_disk.h"

#include "common/base/log.h"
#include "common/repl/repl_internal.h"
#include "common/store/files/disk_space.h"

// Some entries are taken: a set whose members share the disk keeps its primary so.
enum { BACKLOG_BYTES = 1 << 20 };
enum { TAKEOVER_MARGIN_BYTES = 8 << 20 };

// Who is on the way to serving goes on with what room there is, or nothing could be read.
static bool serves(const struct repl *r) {
  return r->role.state == MEMBER_PRIMARY ||
         (r->role.state == MEMBER_SECONDARY && !r->role.leading && !consensus_alone(r->consensus));
}

void full_disk_notice(struct repl *r) {
  bool full = serves(r) && store_is_full(r->store);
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
  if (!r->pause.disk_full) return false;
  return m->kind == RAFT_MSG_SNAPSHOT || m->kind == RAFT_MSG_TIMEOUT_NOW ||
         (m->kind == RAFT_MSG_APPEND && m->n_entries && raft_log_bytes_after(r->log, r->apply.index) > BACKLOG_BYTES);
}

bool full_disk_rejects_writes(const struct repl *r) {
  return store_free_bytes(r->store) < LEAST_FREE_BYTES;
}

bool full_disk_bars_takeover(const struct repl *r) {
  return store_free_bytes(r->store) < LEAST_FREE_BYTES + TAKEOVER_MARGIN_BYTES;
}

void full_disk_append_status(const struct repl *r, bson_t *reply) {
  if (!full_disk_rejects_writes(r)) return;
  BCON_APPEND(reply, "lowDiskSpace", "{", "availableBytes", BCON_INT64((int64_t)store_free_bytes(r->store)),
              "requiredBytes", BCON_INT64(LEAST_FREE_BYTES), "}");
}
