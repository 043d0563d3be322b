// Raft's messages between members. Each member opens a connection to each other one and sends on it; what it receives
// comes on the connections that others opened. A connection begins with the command _raftStream {set, id, host, to,
// replicaSetId} and then carries encoded messages (consensus_message.c), reports (report.h), roll calls
// (roll_call.h) and the majority commit point. The frame of the point has the byte POINT_KIND and a BSON document.
//
// Any message may be lost, because Raft repeats those that matter. Messages are therefore queued only in the socket,
// and while a connection is being opened.
#include "common/repl/consensus/transport.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/bson/structure.h"
#include "common/net/remote/stream_peer.h"
#include "common/repl/distance.h"
#include "common/repl/full_disk.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/arbiter.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/send_window.h"
#include "common/repl/writes/majority_point.h"

enum {
  MAX_PEERS = 64,
  PENDING_BYTES = 1 << 20,  // the queue limit while a connection is being opened
  BACKLOG_BYTES = 32 << 20, // the queue limit for a member that does not read; further messages are dropped
  HELD_BYTES = 16 << 20,    // the limit on the messages that are held back while a vote is written
  WINDOW_BYTES = 64 << 20,  // the limit on a member's unacknowledged entries, which wait in its memory
  APPEND_ENTRIES = 256,     // the entries that are looked up or read at once
  // The size of the largest message. Appends are split at tunables.append_bytes, but a single entry can be larger.
  FRAME_BYTES = 1 << 30,
  BUSY_BYTES = 1 << 20, // a follower that has this much to write repeats its last acknowledgement
  RETRY_MS = 200,
  FORGET_MS = 30000,
  NOTE_BYTES = 16,
  PING_MS = 2000,
  PING_VALID_MS = 2 * PING_MS,
  DIAGNOSE_MS = 2000,
  POINT_KIND = ROLL_ANSWER_KIND + 1,
};

struct peer {
  struct transport *t;
  uint64_t id;
  char *host;
  struct stream *out;
  bool open, reading;        // `reading` is set while a job reads entries for this peer from the disk
  struct send_window window; // of `out`
  int64_t retry_at, heard;
  struct consensus_message acknowledged; // the last successful append result that was sent to it; term 0 = none
  int64_t answered;                      // loop_now_ms() of the last append result that was sent to it
  bool is_outdated;                      // it ran a release that is too old when `out` last opened
  int64_t ping_at;                       // loop_now_ms() at which the next ping is due
  int64_t pinged_us;                     // clock_mono_us() of the last ping
  int64_t answers_until;                 // loop_now_ms() until which its last answer to a ping counts
  int64_t round_trip_ms;                 // of the last answered ping
  int64_t diagnose_at;                   // loop_now_ms() from which a failed connection is diagnosed again
  char *mismatch;                        // why the process at `host` is not this member; NULL = no such reason is known
  bool told_prompt;                      // `prompt` in the last report that was sent to it
  bool reported;
  const char *logged_state; // a static name; NULL while the member is down
  struct report report;
};

struct incoming { // a connection that another member opened
  struct transport *t;
  struct connection *c;
  uint64_t id;
  char *host;
  struct buf data;
  bool closed;
  struct incoming *next;
};

struct transport {
  struct repl *r;
  transport_receiver *receive;
  transport_closed *closed;
  struct peer *peers[MAX_PEERS];
  size_t n_peers;
  size_t holding; // the number of writes of a term or vote that are not durable yet
  struct held {
    struct peer *to;
    struct buf bytes;
  } *held;
  size_t n_held, cap_held, held_bytes;
  struct incoming *incoming;
  uint64_t diagnosed; // the id of the peer that a job is diagnosing, or 0
};

struct transport *transport_new(struct repl *r, transport_receiver *receive, transport_closed *closed) {
  struct transport *t = object_new(sizeof *t);
  t->r = r;
  t->receive = receive;
  t->closed = closed;
  return t;
}

static struct peer *find_peer(const struct transport *t, uint64_t id) {
  for (size_t i = 0; i < t->n_peers; i++)
    if (t->peers[i]->id == id) return t->peers[i];
  return NULL;
}

static struct peer *need_peer(struct transport *t, uint64_t id, const char *host) {
  struct peer *p = find_peer(t, id);
  if (p || t->n_peers == MAX_PEERS) return p;
  p = object_new(sizeof *p);
  const char *moved = addresses_find(t->r->config, id);
  *p = (struct peer){.t = t, .id = id, .host = string_new("%s", moved ? moved : host), .heard = -1};
  t->peers[t->n_peers++] = p;
  return p;
}

const struct report *transport_report(const struct transport *t, uint64_t id) {
  const struct peer *p = find_peer(t, id);
  return p && p->reported ? &p->report : NULL;
}

int64_t transport_heard(const struct transport *t, uint64_t id) {
  const struct peer *p = find_peer(t, id);
  return p ? p->heard : -1;
}

bool transport_is_connected(const struct transport *t, uint64_t id) {
  for (const struct incoming *in = t->incoming; in; in = in->next)
    if (in->id == id) return true;
  return false;
}

bool transport_reaches(const struct transport *t, uint64_t id) {
  const struct peer *p = find_peer(t, id);
  int64_t now = loop_now_ms(t->r->loop);
  return p && p->open && now < p->answers_until && now - p->heard < PING_MS && transport_is_connected(t, id);
}

bool transport_any_lacks_space(const struct transport *t, enum space_level needed) {
  for (size_t i = 0; i < t->n_peers; i++)
    if (t->peers[i]->reported && t->peers[i]->report.space < needed) return true;
  return false;
}

int64_t transport_round_trip_ms(const struct transport *t, uint64_t id) {
  const struct peer *p = find_peer(t, id);
  return p ? p->round_trip_ms : 0;
}

const char *transport_mismatch(const struct transport *t, uint64_t id) {
  const struct peer *p = find_peer(t, id);
  return p ? p->mismatch : NULL;
}

// --- members that reject the connection ---

static void set_mismatch(struct peer *p, const char *reason) {
  if (reason && (!p->mismatch || strcmp(p->mismatch, reason) != 0))
    log_warn("REPL", "The process at a member's address cannot take part in this replica set", "host:s reason:s",
             p->host, reason);
  free(p->mismatch);
  p->mismatch = reason ? string_new("%s", reason) : NULL;
}

static void diagnose(struct operation *op, void *arg) {
  struct transport *t = arg;
  struct peer *p = find_peer(t, t->diagnosed);
  struct identity identity;
  struct error err = {0};
  bool foreign = p && !identity_ask(op, t->r, arena_strdup(op->arena, p->host), &identity, &err) &&
                 (err.code == ERR_UnsupportedFormat || err.code == ERR_NewReplicaSetConfigurationIncompatible ||
                  err.code == ERR_InvalidReplicaSetConfig);
  p = find_peer(t, t->diagnosed); // it may have been removed meanwhile
  if (p && !p->open) set_mismatch(p, foreign ? err.message : NULL);
  t->diagnosed = 0;
}

// Asks the process at a peer's address for its identity, after a connection has failed to open.
static void diagnose_if_due(struct peer *p) {
  struct transport *t = p->t;
  int64_t now = loop_now_ms(t->r->loop);
  if (t->diagnosed || now < p->diagnose_at || !t->r->config) return;
  p->diagnose_at = now + DIAGNOSE_MS;
  if (repl_job(t->r, "replDiagnose", diagnose, t)) t->diagnosed = p->id;
}

// --- sending ---

static void on_open(void *ctx) {
  struct peer *p = ctx;
  p->is_outdated = stream_peer_is_outdated(p->out);
  if (p->is_outdated) {
    stream_close(p->out); // on_close() finds out the reason
    return;
  }
  p->open = true;
  p->ping_at = 0;
  set_mismatch(p, NULL);
}

static void peer_free(struct peer *p) {
  free(p->mismatch);
  free(p->host);
  free(p);
}

static void on_close(void *ctx) {
  struct peer *p = ctx;
  if (!p->t) {
    peer_free(p); // the transport has already dropped this peer
    return;
  }
  if (!p->open) diagnose_if_due(p);
  p->out = NULL;
  p->open = false;
  p->window = (struct send_window){0};
  p->retry_at = loop_now_ms(p->t->r->loop) + RETRY_MS;
}

static void open_stream(struct peer *p) {
  struct repl *r = p->t->r;
  if (p->out || !r->remotes || r->shutdown.stopping || loop_now_ms(r->loop) < p->retry_at) return;
  if (addresses_are_withheld(r, p->host)) return;
  p->retry_at = loop_now_ms(r->loop) + RETRY_MS;
  bson_t hello = BSON_INITIALIZER;
  BSON_APPEND_INT32(&hello, "_raftStream", 1);
  BSON_APPEND_UTF8(&hello, "set", r->set_name);
  BSON_APPEND_INT64(&hello, "id", (int64_t)r->id);
  BSON_APPEND_UTF8(&hello, "host", r->self);
  BSON_APPEND_INT64(&hello, "to", (int64_t)p->id);
  bson_oid_t own;
  if (config_set_id(r->config, &own)) BSON_APPEND_OID(&hello, "replicaSetId", &own);
  p->out = remote_stream(r->remotes, p->host, "admin", &hello, on_open, on_close, p);
  bson_destroy(&hello);
}

static void peer_send(struct peer *p, const struct buf *bytes) {
  open_stream(p);
  if (p->out && stream_backlog(p->out) < (p->open ? BACKLOG_BYTES : PENDING_BYTES))
    stream_send(p->out, bytes->data, bytes->len);
}

// Sends the bytes, or holds them back while a term or vote is not durable yet.
static void pass(struct peer *p, struct buf *bytes) {
  struct transport *t = p->t;
  if (!t->holding) {
    peer_send(p, bytes);
  } else if (t->held_bytes < HELD_BYTES) {
    ARRAY_PUSH(t->held, t->n_held, t->cap_held, (struct held){p, *bytes});
    t->held_bytes += bytes->len;
    *bytes = (struct buf){0};
  }
  buf_free(bytes);
}

void transport_hold(struct transport *t) {
  t->holding++;
}

void transport_release(struct transport *t, size_t votes) {
  t->holding -= votes;
  if (t->holding) return;
  for (size_t i = 0; i < t->n_held; i++) {
    peer_send(t->held[i].to, &t->held[i].bytes);
    buf_free(&t->held[i].bytes);
  }
  t->n_held = t->held_bytes = 0;
}

static void send_encoded(struct peer *p, const struct consensus_message *m) {
  struct buf bytes = {0};
  message_encode(&bytes, m);
  pass(p, &bytes);
}

// Returns false if the member is disconnected or does not read. Entries are then neither read nor encoded for it, and a
// later append delivers them.
static bool takes_entries(const struct peer *p) {
  return p->open && stream_backlog(p->out) < BACKLOG_BYTES;
}

// Sends entries in messages of a bounded size.
static void send_append(struct peer *p, const struct consensus_message *m, struct entry **entries, size_t n) {
  struct consensus_message part = *m;
  for (size_t at = 0; at < n && takes_entries(p);) {
    size_t k = 0, bytes = 0;
    while (at + k < n && (!k || bytes + entries[at + k]->len <= (size_t)tunables.append_bytes))
      bytes += entries[at + k++]->len;
    part.entries = entries + at;
    part.n_entries = (uint32_t)k;
    send_encoded(p, &part);
    send_window_sent(&p->window, &part);
    part.index += k;
    part.index_term = entries[at + k - 1]->term;
    at += k;
  }
}

// --- entries that are not in memory any more ---

struct fetch {
  struct peer *p;
  struct consensus_message m;
};

static void send_due(struct peer *p, struct consensus_message m);

// Makes `m` an append that continues the window, and returns true if entries are due. libraft takes all entries that it
// has asked for as sent, so those that one step has not covered would otherwise wait for the next heartbeat.
static bool continues(const struct peer *p, struct consensus_message *m) {
  if (p->window.term != m->term || p->window.sent >= p->window.asked) return false;
  m->index = p->window.sent;
  m->index_term = p->window.sent_term;
  m->n_entries = 0;
  return true;
}

static void fetch_entries(struct operation *op, void *arg) {
  struct fetch f = *(struct fetch *)arg;
  free(arg);
  struct entry **entries = arena_alloc(op->arena, f.m.n_entries * sizeof(struct entry *));
  size_t n = raft_log_read(op, f.p->t->r->log, f.m.index + 1, f.m.n_entries, (size_t)tunables.append_bytes, entries);
  f.p->reading = false;
  if (n && consensus_term(f.p->t->r->consensus) == f.m.term) {
    send_append(f.p, &f.m, entries, n);
    if (continues(f.p, &f.m)) send_due(f.p, f.m);
  }
  for (size_t i = 0; i < n; i++) entry_unref(entries[i]);
}

static void fetch_and_send(struct peer *p, const struct consensus_message *m) {
  struct fetch *f = object_new(sizeof *f);
  *f = (struct fetch){p, *m};
  p->reading = repl_job(p->t->r, "replFetch", fetch_entries, f) != NULL;
  if (!p->reading) free(f);
}

static bool has_room(const struct peer *p, uint64_t term) {
  const struct repl *r = p->t->r;
  if (!takes_entries(p) || p->reading) return false;
  if (p->window.term != term) return true;
  uint64_t stored = BSON_MAX(consensus_match(r->consensus, p->id), p->window.from);
  return raft_log_bytes_after(r->log, stored) < raft_log_bytes_after(r->log, p->window.sent) + WINDOW_BYTES;
}

static void send_due(struct peer *p, struct consensus_message m) {
  struct raft_log *log = p->t->r->log;
  struct entry *entries[APPEND_ENTRIES];
  do {
    size_t n = 0;
    send_window_fit(&p->window, &m, raft_log_first(log), has_room(p, m.term) ? APPEND_ENTRIES : 0);
    while (n < m.n_entries && (entries[n] = raft_log_get(log, m.index + 1 + n))) n++;
    if (!m.n_entries) return send_encoded(p, &m);
    if (!n) return fetch_and_send(p, &m);
    send_append(p, &m, entries, n);
  } while (has_room(p, m.term) && continues(p, &m));
}

static void tell_one(struct peer *p, bool pong);

void transport_send(struct transport *t, const struct consensus_message *m) {
  struct peer *p = need_peer(t, m->peer, m->address);
  if (!p) return;
  if (m->kind == RAFT_MSG_SNAPSHOT) {
    struct consensus_message whole = *m;
    uint8_t note[NOTE_BYTES] = {0};
    whole.snapshot = entry_new(ENTRY_COMMAND, m->index_term, note, sizeof note);
    send_encoded(p, &whole);
    entry_unref(whole.snapshot);
    return;
  }
  if (m->kind == RAFT_MSG_APPEND_RESULT) {
    // The leader must learn of a new lag before it counts these entries (distance_will_apply()).
    if (!t->r->apply.mid_entry && p->told_prompt != distance_applies_promptly(t->r, p->host)) tell_one(p, false);
    p->acknowledged = (struct consensus_message){.kind = m->kind, .term = m->rejected ? 0 : m->term, .last = m->last};
    p->answered = loop_now_ms(t->r->loop);
  }
  if (m->kind == RAFT_MSG_APPEND)
    send_due(p, *m);
  else
    send_encoded(p, m);
}

// A follower answers an append when it has synced the entries. With a large transaction, that can take so long that the
// leader steps down for lack of answers. The follower therefore repeats its last answer, which Raft treats as a
// duplicate.
static void acknowledge_if_busy(struct peer *p) {
  const struct repl *r = p->t->r;
  if (!p->acknowledged.term || loop_now_ms(r->loop) - p->answered < 2 * HEARTBEAT_MS) return;
  if (!r->consensus || r->shutdown.stopping || r->pause.disk_full) return;
  if (p->acknowledged.term != consensus_term(r->consensus) || p->id != consensus_leader(r->consensus)) return;
  if (raft_log_bytes_after(r->log, raft_log_durable(r->log)) < BUSY_BYTES) return;
  p->answered = loop_now_ms(r->loop);
  send_encoded(p, &p->acknowledged);
}

// --- reports ---

// Returns true and starts the measurement if a ping is due.
static bool begin_ping(struct peer *p) {
  int64_t now = loop_now_ms(p->t->r->loop);
  if (!p->open || now < p->ping_at) return false;
  p->ping_at = now + PING_MS;
  p->pinged_us = clock_mono_us();
  return true;
}

static void encode_point(struct buf *out, const struct repl *r) {
  bson_t message = BSON_INITIALIZER;
  if (majority_point_write_message(r, &message)) {
    buf_add_u32le(out, 1 + message.len);
    buf_add_byte(out, POINT_KIND);
    buf_add(out, bson_get_data(&message), message.len);
  }
  bson_destroy(&message);
}

static bool take_point(struct repl *r, const uint8_t *data, size_t len) {
  if (!doc_validate_structure(data, len, NULL)) return false;
  const bson_t *message = DOC_VIEW(data, len);
  majority_point_read_message(r, message);
  return true;
}

static void tell_one(struct peer *p, bool pong) {
  const struct repl *r = p->t->r;
  struct report own = {.state = repl_state(r),
                       .applied = r->apply.index,
                       .last = repl_last_applied(r),
                       .wall_ms = r->apply.last_wall_ms,
                       .electable = r->election.electable,
                       .disk_full = r->pause.disk_full,
                       .space = full_disk_level(r),
                       .in_minority = r->election.in_minority,
                       .prompt = distance_applies_promptly(r, p->host),
                       .ping = !pong && begin_ping(p),
                       .pong = pong};
  struct buf bytes = {0};
  p->told_prompt = own.prompt;
  report_encode(&bytes, &own);
  if (p->open) encode_point(&bytes, r);
  peer_send(p, &bytes);
  buf_free(&bytes);
}

void transport_tell(struct transport *t, uint64_t id) {
  for (size_t i = 0; i < t->n_peers; i++)
    if (!id || t->peers[i]->id == id) tell_one(t->peers[i], false);
}

// Reconnects to a member that has moved.
static void follow_address(struct peer *p, const char *host) {
  if (!p || !strcmp(p->host, host)) return;
  free(p->host);
  p->host = string_new("%s", host);
  if (p->out) stream_close(p->out); // on_close() follows
}

static void log_state(struct peer *p) {
  const struct repl *r = p->t->r;
  const char *state = status_is_healthy(r, p->id) ? member_state_name(p->report.state) : NULL;
  if (state && p->report.state == MEMBER_SECONDARY && arbiter_is_at(r, p->host)) state = "ARBITER";
  if (state && (!p->logged_state || strcmp(state, p->logged_state) != 0))
    log_info("REPL", "Member is in new state", "hostAndPort:s newState:s", p->host, state);
  if (!state && p->logged_state)
    log_info("REPL", "Member is now in state DOWN", "hostAndPort:s heartbeatMessage:s", p->host,
             transport_is_connected(p->t, p->id) ? "it has fallen silent" : "its connection has closed");
  p->logged_state = state;
}

void transport_keep(struct transport *t, const struct members *m) {
  int64_t now = loop_now_ms(t->r->loop);
  // Add all members as peers. Two secondaries exchange only reports, so no Raft message would connect them.
  for (size_t i = 0; i < m->n; i++)
    if (m->list[i].id != t->r->id) follow_address(need_peer(t, m->list[i].id, m->list[i].address), m->list[i].address);
  for (size_t i = t->n_peers; i-- > 0 && !t->holding;) {
    struct peer *p = t->peers[i];
    if (t->r->config && members_find(m, p->id)) log_state(p);
    if (p->reading || members_find(m, p->id) || (p->heard >= 0 && now - p->heard < FORGET_MS)) continue;
    t->peers[i] = t->peers[--t->n_peers];
    p->t = NULL;
    if (p->out)
      stream_close(p->out); // on_close() frees the peer
    else
      peer_free(p);
  }
}

static bool take_report(struct peer *p, const uint8_t *data, size_t len) {
  if (!report_decode(data, len, &p->report)) return false;
  p->reported = true;
  majority_point_advance(p->t->r);
  if (p->report.pong && p->pinged_us) p->round_trip_ms = (clock_mono_us() - p->pinged_us) / 1000;
  if (p->report.pong) p->answers_until = loop_now_ms(p->t->r->loop) + PING_VALID_MS;
  if (p->report.ping && !p->t->r->apply.mid_entry && !p->t->r->shutdown.stopping) tell_one(p, true);
  event_signal(&p->t->r->progressed);
  return true;
}

// --- roll calls ---

static struct peer *callable_peer(const struct transport *t, const struct member *m) {
  struct peer *p = m->role == ROLE_VOTER ? find_peer(t, m->id) : NULL;
  return p && p->open ? p : NULL;
}

bool transport_can_call_roll(const struct transport *t, const struct members *m) {
  size_t n = 1;
  for (size_t i = 0; i < m->n; i++) n += callable_peer(t, &m->list[i]) != NULL;
  return 2 * n > members_voters(m);
}

static void send_roll_frame(struct peer *p, const struct roll_call_frame *frame) {
  struct buf bytes = {0};
  roll_call_encode(&bytes, frame);
  peer_send(p, &bytes);
  buf_free(&bytes);
}

void transport_call_roll(struct transport *t, const struct members *m, const struct roll_call_frame *call) {
  for (size_t i = 0; i < m->n; i++) {
    struct peer *p = callable_peer(t, &m->list[i]);
    if (p) send_roll_frame(p, call);
  }
}

// A member that ignores Raft's messages for a forced reconfiguration must not confirm its leader either.
static bool take_roll_frame(struct peer *p, const uint8_t *data, size_t len) {
  struct repl *r = p->t->r;
  struct roll_call_frame frame;
  if (!roll_call_decode(data, len, &frame)) return false;
  if (!r->consensus || r->shutdown.stopping || loop_now_ms(r->loop) < r->forced.suspended_until) return true;
  if (frame.kind == ROLL_ANSWER_KIND) {
    roll_call_note(&r->roll_call, p->id, &frame);
    event_signal(&r->progressed);
  } else if (frame.term == consensus_term(r->consensus) && p->open) {
    frame.kind = ROLL_ANSWER_KIND;
    send_roll_frame(p, &frame);
  }
  return true;
}

// --- receiving ---

static void incoming_free(struct incoming *in) {
  if (in->t) {
    struct incoming **at = &in->t->incoming;
    while (*at != in) at = &(*at)->next;
    *at = in->next;
  }
  buf_free(&in->data);
  free(in->host);
  free(in);
}

static void on_incoming_close(void *ctx) {
  struct incoming *in = ctx;
  if (in->t && !in->closed) in->t->closed(in->t->r, in->id);
  incoming_free(in);
}

static uint32_t frame_length(const uint8_t *p) {
  return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

// Checks the length and the terminator of each entry that is a BSON document, because the store does not check them.
static bool documents_valid(const struct consensus_message *m) {
  for (uint32_t i = 0; i < m->n_entries; i++) {
    const struct entry *e = m->entries[i];
    if (e->type == ENTRY_COMMAND && (e->len < 5 || frame_length(e->data) != e->len || e->data[e->len - 1] != 0))
      return false;
  }
  return true;
}

// Handles one frame. Returns false if it is malformed.
static bool take_message(struct incoming *in, struct peer *p, const uint8_t *data, size_t len) {
  struct consensus_message m;
  if (len && data[0] == REPORT_KIND) return take_report(p, data, len);
  if (len && data[0] == POINT_KIND) return take_point(in->t->r, data + 1, len - 1);
  if (len && (data[0] == ROLL_CALL_KIND || data[0] == ROLL_ANSWER_KIND)) return take_roll_frame(p, data, len);
  if (!message_decode(data, len, &m)) return false;
  struct repl *r = in->t->r;
  bool ok = documents_valid(&m);
  m.peer = in->id;
  m.address = in->host;
  send_window_heard(&p->window, &m);
  if (m.kind == RAFT_MSG_APPEND || m.kind == RAFT_MSG_SNAPSHOT) r->role.led_ms = loop_now_ms(r->loop);
  if (ok && m.kind == RAFT_MSG_SNAPSHOT && m.index > r->apply.index) {
    initial_sync_wanted(r, &m); // Raft receives the snapshot only after the data has been copied
  } else if (ok) {
    initial_sync_heard(r, &m);
    r->transport->receive(r, &m);
  }
  message_clear(&m);
  return ok;
}

// Heartbeats wait behind a large append, whose transfer can take longer than the election timeout. Its arriving bytes
// therefore count as heartbeats, and the replies also keep the leader from stepping down.
static void hear_partial_append(struct incoming *in) {
  struct repl *r = in->t->r;
  struct consensus_message m;
  if (in->data.len <= 4 || in->data.data[4] != RAFT_MSG_APPEND) return;
  if (loop_now_ms(r->loop) - r->role.led_ms < HEARTBEAT_MS) return;
  if (!r->consensus || !consensus_implied_heartbeat(r->consensus, in->id, &m)) return;
  m.address = in->host;
  r->role.led_ms = loop_now_ms(r->loop);
  in->t->receive(r, &m);
}

static void on_incoming_data(void *ctx, const uint8_t *data, size_t len) {
  struct incoming *in = ctx;
  if (in->closed || !in->t) return;
  struct peer *p = need_peer(in->t, in->id, in->host);
  if (!p) return;
  // The peer's request for the stream does not state its release, so it could not be rejected earlier.
  if (p->is_outdated) {
    in->closed = true;
    connection_close(in->c);
    return;
  }
  p->heard = loop_now_ms(in->t->r->loop);
  buf_add(&in->data, data, len);
  size_t at = 0;
  while (!in->closed && in->data.len - at >= 4) {
    uint32_t n = frame_length(in->data.data + at);
    if (n > FRAME_BYTES)
      in->closed = true;
    else if (in->data.len - at - 4 < n)
      break;
    else
      in->closed = !take_message(in, p, in->data.data + at + 4, n);
    at += 4 + (size_t)n;
  }
  if (in->closed) {
    log_warn("REPL", "Closing a member's connection because it sent an invalid message", "host:s", in->host);
    connection_close(in->c);
    return;
  }
  acknowledge_if_busy(p);
  in->data.len -= at;
  if (at) memmove(in->data.data, in->data.data + at, in->data.len);
  if (in->t) hear_partial_append(in);
}

bool repl_accept(struct repl *r, struct connection *c, const bson_t *hello, struct error *err) {
  const char *set = doc_str(hello, "set", ""), *host = doc_str(hello, "host", "");
  uint64_t id = (uint64_t)doc_i64(hello, "id", 0), to = (uint64_t)doc_i64(hello, "to", 0);
  if (strcmp(set, r->set_name) != 0)
    return error_set(err, ERR_InvalidReplicaSetConfig, "this is a member of the replica set %s, not %s", r->set_name,
                     set);
  if (!id || !*host || strlen(host) > 300)
    return error_set(err, ERR_BadValue, "a member's connection needs its id and host");
  if (!r->id || !r->config || to != r->id)
    return error_set(err, ERR_NodeNotFound, "another member of %s was expected here", set);
  if (!identity_same_set(r, hello, host, err)) return false;
  // The sender may be a backup from before the move. If it is the member itself, it reconnects when both know the move.
  const char *moved = addresses_find(r->config, id);
  if (moved && strcmp(moved, host) != 0)
    return error_set(err, ERR_NodeNotFound, "the member at %s has moved to %s", host, moved);
  struct incoming *in = object_new(sizeof *in);
  *in = (struct incoming){
      .t = r->transport, .c = c, .id = id, .host = string_new("%s", host), .next = r->transport->incoming};
  r->transport->incoming = in;
  connection_upgrade(c, on_incoming_data, on_incoming_close, in);
  return true;
}

void transport_reset(struct transport *t) {
  for (struct incoming *in = t->incoming; in; in = in->next) {
    in->closed = true;
    connection_close(in->c);
  }
  for (size_t i = 0; i < t->n_peers; i++)
    if (t->peers[i]->out) stream_close(t->peers[i]->out); // on_close() follows
}

void transport_free(struct transport *t) {
  if (!t) return;
  // The close callbacks run later, when the transport has been freed, so each connection is detached from it.
  for (struct incoming *in = t->incoming; in; in = in->next) {
    in->t = NULL;
    connection_close(in->c);
  }
  for (size_t i = 0; i < t->n_held; i++) buf_free(&t->held[i].bytes);
  for (size_t i = 0; i < t->n_peers; i++) {
    struct peer *p = t->peers[i];
    p->t = NULL;
    if (p->out)
      stream_close(p->out);
    else
      peer_free(p);
  }
  free(t->held);
  free(t);
}
