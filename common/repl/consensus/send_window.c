// See send_window.h.
#include "common/repl/consensus/send_window.h"

void send_window_fit(struct send_window *w, struct consensus_message *m, uint64_t first, uint32_t most) {
  if (w->term != m->term || m->index < w->from || m->index > w->asked || w->sent + 1 < first)
    *w = (struct send_window){
        .term = m->term, .from = m->index, .sent = m->index, .asked = m->index, .sent_term = m->index_term};
  if (m->index + m->n_entries > w->asked) w->asked = m->index + m->n_entries;
  m->index = w->sent;
  m->index_term = w->sent_term;
  m->n_entries = w->asked - w->sent < most ? (uint32_t)(w->asked - w->sent) : most;
}

void send_window_sent(struct send_window *w, const struct consensus_message *m) {
  if (!m->n_entries || m->term != w->term || m->index != w->sent) return;
  w->sent += m->n_entries;
  w->sent_term = m->entries[m->n_entries - 1]->term;
  // The window may have been reset while these entries were read from the disk.
  if (w->sent > w->asked) w->asked = w->sent;
}

void send_window_heard(struct send_window *w, const struct consensus_message *m) {
  if (m->kind == RAFT_MSG_APPEND_RESULT && m->rejected && m->rejected <= w->sent) *w = (struct send_window){0};
}
