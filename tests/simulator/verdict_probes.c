// Follows each write and commit of an application through the daemons to its log entries, for rules/verdicts.h. The path
// rests on the messages' ports and ids, and on the fiber that proposes an entry. It uses none of the trace's marks.
#include <stdlib.h>
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/net/remote/remote_internal.h"
#include "common/repl/writes/proposal.h"
#include "common/service/profiling/request_log.h"
#include "common/service/profiling/verdict.h"
#include "common/store/change_reader.h"
#include "proto/reply.h"
#include "tests/simulator/kernel/control.h"
#include "tests/simulator/probes.h"
#include "tests/simulator/rules/verdicts.h"

WRAPPED(request_log_begin);
WRAPPED(request_log_end);
WRAPPED(exchange);
WRAPPED(proposal_send);
WRAPPED(proposal_send_entry);

// Each simulated process has its own copy of these variables.
static struct loop *loop;    // NULL before the first request
static struct map *followed; // struct followed_request *, by the id of the operation that serves it

static uint64_t session_key(const uint8_t lsid[16], int64_t txn_number) {
  return fnv1a_64(fnv1a_64(FNV1A_64_BASIS, lsid, 16), &txn_number, sizeof txn_number);
}

// The daemons write to these databases by themselves, so a change there need not be the application's.
static bool is_internal(const char *ns) {
  return !strncmp(ns, "config.", strlen("config.")) || !strncmp(ns, "admin.", strlen("admin."));
}

// --- requests ---

static struct followed_request *served_by(const struct operation *op) {
  while (op->parent) op = op->parent;
  return followed ? map_get(followed, &op->id, sizeof op->id) : NULL;
}

static struct followed_request *follow(const struct request *r) {
  if (!connection_is_from_application(r->conn))
    return verdicts_begin_part((int)strtol(strrchr(connection_remote(r->conn), ':') + 1, NULL, 10),
                               r->message->request_id);
  bool commits = !strcmp(r->command->name, "commitTransaction");
  if (!commits && !command_is(r->command, TRAIT_WRITES_DOCUMENTS | TRAIT_MAY_WRITE)) return NULL;
  if (r->ns && is_internal(r->ns)) return NULL;
  return verdicts_begin(r->command->name, r->has_txn_number ? session_key(r->lsid, r->txn_number) : 0, commits,
                        !strncmp(machine_current()->name, "mongos", strlen("mongos")));
}

void __wrap_request_log_begin(struct request *r) {
  struct followed_request *f = r->conn ? follow(r) : NULL;
  loop = r->op->loop;
  if (!followed) followed = map_new();
  if (f) (void)map_put(followed, &r->op->id, sizeof r->op->id, f);
  __real_request_log_begin(r);
}

// The reply of findAndModify does not say whether an update has changed the document.
static int64_t changed_documents(const struct request *r, const bson_t *reply) {
  bson_t part;
  if (doc_doc(reply, "lastErrorObject", &part))
    return doc_bool(&part, "updatedExisting", false) ? 0 : doc_i64(&part, "n", 0);
  if (!strcmp(r->command->name, "update"))
    return doc_i64(reply, "nModified", 0) + (doc_doc(reply, "upserted", &part) ? bson_count_keys(&part) : 0);
  return doc_i64(reply, "n", 0) + doc_i64(reply, "nInserted", 0) + doc_i64(reply, "nModified", 0) +
         doc_i64(reply, "nUpserted", 0) + doc_i64(reply, "nDeleted", 0);
}

void __wrap_request_log_end(struct request *r, const bson_t *reply) {
  struct followed_request *f = r->conn && followed ? map_remove(followed, &r->op->id, sizeof r->op->id) : NULL;
  int32_t code = f ? reply_first_error(reply) : 0;
  if (f && connection_is_from_application(r->conn))
    verdicts_check(f, verdict_name(verdict_of(r->trace, r, reply, code)), changed_documents(r, reply));
  else if (f)
    verdicts_end_part(f, !code);
  __real_request_log_end(r, reply);
}

bool __wrap_exchange(struct operation *op, struct remotes *r, struct channel *c, const struct remote_command *cmd,
                     int64_t until_ms, bool *sent, const bson_t **reply, struct error *err) {
  struct sockaddr_in local;
  int size = sizeof local;
  if (!uv_tcp_getsockname(&c->tcp, (struct sockaddr *)&local, &size))
    verdicts_note_call(served_by(op), ntohs(local.sin_port), c->last_id + 1);
  return __real_exchange(op, r, c, cmd, until_ms, sent, reply, err);
}

// --- log entries ---

// Two primaries can choose the same cluster time, so the key covers the content too.
static uint64_t entry_key(const bson_t *entry) {
  enum { SAMPLED_BYTES = 256 };
  size_t n = BSON_MIN(entry->len, SAMPLED_BYTES);
  const uint8_t *data = bson_get_data(entry);
  return fnv1a_64(fnv1a_64(FNV1A_64_BASIS, data, n), data + entry->len - n, n);
}

struct entry_scan {
  const char *ns; // only the first of a collection's consecutive changes names it
  uint8_t uuid[16];
  struct entry_effects effects;
};

static bool note_change(void *ctx, const struct change *c) {
  struct entry_scan *s = ctx;
  if (c->kind == CHANGE_SESSION && c->session.stmt_id < 0)
    s->effects.committed = session_key(c->session.lsid, c->session.txn_number);
  if (c->ns) s->ns = c->ns;
  if (c->ns) memcpy(s->uuid, c->uuid, sizeof s->uuid);
  if (!change_kind_is_write(c->kind) || c->of_move || memcmp(s->uuid, c->uuid, sizeof s->uuid) != 0) return true;
  s->effects.documents += !is_internal(s->ns);
  return true;
}

static bool find_running(void *found, struct operation *op) {
  if (op->fiber == fiber_current(op->loop) && served_by(op)) *(struct followed_request **)found = served_by(op);
  return true;
}

// Call this before the proposal, because the process can be killed as soon as the entry has left it.
static void note_proposal(const bson_t *entry) {
  struct followed_request *f = NULL;
  struct entry_scan scan = {.ns = ""};
  if (loop) operations_each(loop, find_running, &f);
  changes_each(entry, note_change, &scan);
  scan.effects.decides = doc_has(entry, "at");
  verdicts_note_proposal(f, entry_key(entry), scan.effects);
}

bool __wrap_proposal_send(struct proposals *ps, struct proposal *p, const bson_t *doc, uint64_t ts) {
  note_proposal(doc);
  return __real_proposal_send(ps, p, doc, ts);
}

bool __wrap_proposal_send_entry(struct proposals *ps, struct proposal *p, struct entry *e, uint64_t ts) {
  bson_t doc;
  entry_doc(e, &doc);
  note_proposal(&doc);
  return __real_proposal_send_entry(ps, p, e, ts);
}

void probe_verdict_entry(const bson_t *entry) {
  verdicts_note_applied(entry_key(entry));
}
