#include "deploy/cli/cluster/process_records.h"

#include <string.h>
#include <sys/wait.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/bson/record_ring.h"
#include "common/service/faults/fault_timers.h"
#include "deploy/cli/cluster/cut_links.h"
#include "deploy/cli/cluster/folder.h"

static struct record_ring ring;

enum daemon_status process_condition(const struct member *m) {
  if (!m->pid && !m->external) {
    if (m->how == -1) return DAEMON_NOT_STARTED;
    return WIFSIGNALED(m->how) && WTERMSIG(m->how) == SIGKILL ? DAEMON_KILLED : DAEMON_ENDED;
  }
  if (member_paused(m)) return DAEMON_PAUSED;
  if (m->stop_signal) return DAEMON_STOPPING;
  return m->cut ? DAEMON_CUT_OFF : DAEMON_UNKNOWN;
}

void process_records_expect(struct member *m) {
  m->expected_us = clock_mono_us();
}

static bson_t *describe(struct arena *a, const struct member *m) {
  const struct fleet *f = m->set->fleet;
  enum daemon_status condition = process_condition(m);
  struct bson_array peers = {.bson = arena_bson(a)};
  bson_t *row = arena_bson(a);
  for (size_t i = 0; f->n_cut_links && i < f->n; i++)
    if (members_are_cut(m, &f->members[i])) bson_array_add_str(&peers, f->members[i].name);
  BCON_APPEND(row, "host", BCON_UTF8(m->configured_as && !m->removed ? m->configured_as : m->host), "name",
              BCON_UTF8(m->name), "state", BCON_UTF8(daemon_status_name(condition ? condition : DAEMON_RUNNING)),
              "cutFrom", BCON_ARRAY(peers.bson), "pid", BCON_INT64(m->pid));
  fault_timers_append(a, m, NULL, row);
  if (!doc_has(row, "timers")) BSON_APPEND_ARRAY(row, "timers", arena_bson(a));
  BSON_APPEND_BOOL(row, "failed", m->failed);
  return row;
}

void process_records_update(struct fleet *f) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  for (struct member *m = f->members; m < f->members + f->n; m++) {
    bool is_exiting = m->pid && strchr("Z", process_state(m->pid)); // The launcher does not know its wait status yet.
    if (is_exiting && m->recorded) continue;
    bson_t *row = describe(a, m);
    if (!m->recorded) m->recorded = arena_bson(f->arena);
    if (bson_equal(row, m->recorded)) continue;
    const char *before = m->pid == doc_i64(m->recorded, "pid", 0) ? doc_str(m->recorded, "state", "") : "";
    bool keeps_state = !strcmp(before, doc_str(row, "state", "")), was_paused = !strcmp(before, "paused");
    bson_reinit(m->recorded);
    (void)bson_concat(m->recorded, row);
    if (keeps_state) BSON_APPEND_BOOL(row, "sameState", true);
    if (was_paused && !keeps_state) BSON_APPEND_BOOL(row, "resumed", true);
    if (m->how != -1 || m->pid)
      record_ring_add(&ring, m->expected_us && !keeps_state ? m->expected_us : clock_mono_us(), 0, row);
    if (!keeps_state) m->expected_us = 0;
  }
}

void process_records_note(const struct command_note *note) {
  if (!note->fields) return;
  bson_t *record = BCON_NEW("command", BCON_DOCUMENT(note->fields));
  record_ring_add(&ring, clock_mono_us(), 0, record);
  bson_destroy(record);
}

bool process_records_end_note(struct command_note *note, bool ok, const bson_t *reply) {
  command_note_end(note, ok ? reply : nullptr);
  process_records_note(note);
  return ok;
}

void process_records_reply(struct fleet *f, const bson_t *request, bson_t *reply) {
  process_records_update(f);
  record_ring_reply(&ring, clock_mono_us(), request, reply);
  struct bson_array rows = BSON_ARRAY_BEGIN(reply, "daemons");
  for (const struct member *m = f->members; m < f->members + f->n; m++) {
    struct bson_array row = BSON_ARRAY_BEGIN(rows.bson, bson_array_next_key(&rows));
    for (bson_iter_t it = doc_iter(m->recorded); bson_iter_next(&it);) bson_array_add_iter(&row, &it);
    bson_array_end(rows.bson, &row);
  }
  bson_array_end(reply, &rows);
}
