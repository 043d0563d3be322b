// Translates the members' log entries and reads into the events of rules/rules.h.
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/node/internal.h"
#include "common/node/transactions/prepared.h"
#include "common/repl/writes/confirm.h"
#include "common/store/change.h"
#include "common/store/change_reader.h"
#include "common/store/session_index.h"
#include "shardd/migration/migration_documents.h"
#include "shardd/transactions/coordinator.h"
#include "tests/simulator/kernel/control.h"
#include "tests/simulator/probes.h"
#include "tests/simulator/rules/rules.h"
#include "tests/simulator/rules/situations.h"

WRAPPED(node_enter);
WRAPPED(node_still);
WRAPPED(repl_confirm);

struct applying {
  struct store *store;
  struct arena *arena;
  const bson_t *entry;
  int set;
};

// --- conversions ---

// Accepts the name of a replica set or of a member, such as "sh2-1".
static int set_number(const char *name) {
  return strncmp(name, "sh", 2) != 0 ? 0 : (int)strtol(name + 2, NULL, 10);
}

// FNV-1a has no seed, so all daemons compute the same value.
static uint64_t digest(const uint8_t *data, size_t length) {
  uint64_t hash = 0xcbf29ce484222325;
  for (size_t i = 0; i < length; i++) hash = (hash ^ data[i]) * 0x100000001b3;
  return hash;
}

static uint64_t name_digest(const char *ns) {
  return digest((const uint8_t *)ns, strlen(ns));
}

static uint64_t value_digest(const bson_value_t *v) {
  if (v->value_type == BSON_TYPE_BINARY) return digest(v->value.v_binary.data, v->value.v_binary.data_len);
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  key_append(&key, v, false);
  return digest(key.data, key.len);
}

static uint64_t field_digest(const bson_t *doc, const char *name) {
  bson_value_t v;
  return doc_value(doc, name, &v) ? value_digest(&v) : 0;
}

static uint64_t time_field(const bson_t *doc, const char *name) {
  uint64_t time;
  return doc_timestamp(doc, name, &time) ? time : 0;
}

static struct rule_key key_of(struct key key) {
  struct rule_key padded = {0};
  memcpy(padded.bytes, key.data, BSON_MIN(key.len, sizeof padded.bytes));
  return padded;
}

static struct rule_range range_of(const struct collection *c, const bson_t *pattern) {
  bson_value_t v = {.value_type = BSON_TYPE_DOCUMENT, .value.v_doc.data_len = pattern->len};
  v.value.v_doc.data = (uint8_t *)bson_get_data(pattern);
  return (struct rule_range){digest(c->uuid, sizeof c->uuid), value_digest(&v)};
}

static void set_bounds(struct arena *a, struct rule_range *range, const bson_t *min, const bson_t *max) {
  range->min = key_of(bound_key(a, min));
  range->max = key_of(bound_end(a, max));
}

// --- the documents of the protocols; `doc` is NULL for a delete ---

static void on_collection(const struct applying *x, uint64_t id, const bson_t *doc) {
  rules_collection(id, doc ? field_digest(doc, "uuid") : 0, doc ? field_digest(doc, "key") : 0);
}

static void on_chunk(const struct applying *x, uint64_t id, const bson_t *doc) {
  bson_t min, max;
  if (!doc || !doc_doc(doc, "min", &min) || !doc_doc(doc, "max", &max)) return rules_chunk(id, NULL, 0, 0);
  struct rule_range range = {field_digest(doc, "uuid")};
  set_bounds(x->arena, &range, &min, &max);
  rules_chunk(id, &range, set_number(doc_str(doc, "shard", "")), time_field(doc, "lastmod"));
}

static void on_coordinator(const struct applying *x, uint64_t id, const bson_t *doc) {
  if (!doc) return rules_migration(id, x->set, MIGRATION_FORGOTTEN);
  if (doc_has(doc, "decision")) {
    bool committed = !strcmp(doc_str(doc, "decision", ""), "committed");
    return rules_migration(id, x->set, committed ? MIGRATION_COMMIT_STORED : MIGRATION_ABORT_STORED);
  }
  bson_t bounds, min, max, version;
  if (!doc_doc(doc, "range", &bounds) || !doc_doc(&bounds, "min", &min) || !doc_doc(&bounds, "max", &max) ||
      !doc_doc(doc, "preMigrationChunkVersion", &version))
    run_fail("cannot read the coordinator document %s", doc_text(x->arena, doc));
  const struct collection *c = store_collection(x->store, doc_str(doc, "nss", ""));
  if (!c) return;
  struct rule_range range = range_of(c, c->shard_key);
  set_bounds(x->arena, &range, &min, &max);
  int recipient = set_number(doc_str(doc, "recipientShardId", ""));
  rules_migration_started(id, name_digest(c->ns), &range, x->set, recipient, time_field(&version, "v"));
}

static void on_recipient(const struct applying *x, uint64_t id, const bson_t *doc) {
  rules_migration(id, x->set, doc ? MIGRATION_ADOPTED : MIGRATION_RELEASED);
}

static void on_range_deletion(const struct applying *x, uint64_t id, const bson_t *doc) {
  if (doc && !doc_bool(doc, "pending", false)) rules_migration(id, x->set, MIGRATION_DELETION_READY);
}

static void on_prepare_record(const struct applying *x, uint64_t id, const bson_t *doc) {
  if (doc)
    rules_prepared(id, x->set, time_field(doc, "time"));
  else
    rules_resolved(id, x->set, doc_has(x->entry, "prepared") ? time_field(x->entry, "at") : 0);
}

static void on_decision(const struct applying *x, uint64_t id, const bson_t *doc) {
  bson_t shards;
  bson_iter_t it;
  unsigned participants = 0;
  if (!doc) return rules_decision_removed(id);
  for (bool more = doc_doc(doc, "shards", &shards) && bson_iter_init(&it, &shards); more && bson_iter_next(&it);)
    participants |= 1U << set_number(bson_iter_utf8(&it, NULL));
  rules_decided(id, participants, time_field(doc, "time"));
}

static const struct {
  const char *ns;
  void (*report)(const struct applying *x, uint64_t id, const bson_t *doc);
} protocol_collections[] = {
    {"config.collections", on_collection},
    {"config.chunks", on_chunk},
    {COORDINATORS_NS, on_coordinator},
    {RECIPIENTS_NS, on_recipient},
    {RANGE_DELETIONS_NS, on_range_deletion},
    {PREPARED_NS, on_prepare_record},
    {DECISIONS_NS, on_decision},
};

// --- log entries ---

static void on_write(const struct applying *x, const struct collection *c, const bson_t *doc) {
  struct shard_point point;
  if (bson_empty(c->shard_key) || !path_shard_point(x->arena, doc, c->shard_key, &point, NULL)) return;
  struct rule_range at = range_of(c, c->shard_key);
  at.min = key_of(point.key);
  rules_write(x->set, &at);
}

// A delete has the field `key` unless the _id determines the shard key.
static void on_delete(const struct applying *x, const struct collection *c, const struct change *change) {
  bson_t key, *id = arena_bson(x->arena);
  doc_append_value(id, "_id", &change->id);
  if (c->kind == COLLECTION_TIME_SERIES) return;
  if (change_doc_view(change->document_key, &key))
    on_write(x, c, &key);
  else if (bson_count_keys(c->shard_key) == 1 && doc_has(c->shard_key, "_id"))
    on_write(x, c, id);
}

// Returns the namespace that the statement named. The reply contains it only if the record is a copy from another shard.
static const char *record_name(const struct collection *c, const struct change_session *session) {
  const char *current = c ? c->ns : "";
  bson_t reply;
  return change_doc_view(session->reply, &reply) ? doc_str(&reply, RECORD_NAME_FIELD, current) : current;
}

static void on_retry_record(const struct applying *x, const struct collection *c,
                            const struct change_session *session) {
  struct rule_range at = {0};
  if (c && session->shard_key.len) {
    at = range_of(c, c->shard_key);
    at.min = key_of(session->shard_key);
  }
  rules_retry_record(x->set, digest(session->lsid, 16), session->txn_number, session->stmt_id,
                     name_digest(record_name(c, session)), &at);
}

static bool on_change(void *ctx, const struct change *change) {
  const struct applying *x = ctx;
  const struct collection *c = store_collection_by_uuid(x->store, change->uuid);
  bool put = change->kind == CHANGE_PUT;
  if (change->kind == CHANGE_SESSION) on_retry_record(x, c, &change->session);
  if (!c || !change_kind_is_write(change->kind)) return true;
  bool of_client = !c->internal && !change->of_move;
  if (of_client && put) on_write(x, c, &change->doc);
  if (of_client && !put) on_delete(x, c, change);
  for (size_t i = 0; c->internal && i < sizeof protocol_collections / sizeof *protocol_collections; i++)
    if (!strcmp(c->ns, protocol_collections[i].ns))
      protocol_collections[i].report(x, value_digest(&change->id), put ? &change->doc : NULL);
  return true;
}

void probe_sharding_entry(struct store *s, uint64_t index, const bson_t *entry) {
  const struct machine *m = machine_current();
  int set = set_number(m->name);
  if (!rules_apply(m->index, set, index)) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  changes_each(entry, on_change, &(struct applying){s, a, entry, set});
  if (!set) rules_placement_changed();
}

// --- requests ---

// The shard usually retries after this error, so no reply contains it.
bool __wrap_node_still(struct node *n, const struct access *x, bool write, struct error *err) {
  bool holds = __real_node_still(n, x, write, err);
  if (!holds && err) situations_scan(err->message, strlen(err->message));
  return holds;
}

static bool serves(void *access, const struct rule_key *key) {
  const struct access *x = access;
  return !x->filtered || chunk_map_owned_by(x->owner_map, (struct shard_point){{key->bytes, RULE_KEY_BYTES}}, x->shard);
}

static void note_last_member(const struct request *r, const struct node *n) {
  static int64_t served_term = -1; // the last term in which this process has served a request as primary
  if (repl_in_office(n->repl)) served_term = repl_term(n->repl);
  if (repl_in_office(n->repl) || strcmp(doc_str(r->body, "comment", ""), CONSTANTS_COMMENT) != 0) return;
  bson_t *hello = arena_bson(r->op->arena);
  repl_hello(n->repl, hello);
  if (!doc_has(hello, "primary"))
    situations_note(served_term == repl_term(n->repl) ? SITUATION_LAST_PRIMARY : SITUATION_LAST_SECONDARY);
}

// A request that is in node_enter().
static struct entering {
  const struct request *request;
  const char *ns;
  struct access **access;
  bool is_checked;
  struct entering *prev, *next;
} *entering;

// Snapshots, secondaries and former primaries may serve an earlier placement.
static void check_read(struct entering *e) {
  struct access *x = *e->access;
  const struct node *n = request_node(e->request);
  const struct collection *c = store_collection(n->store, e->ns);
  bool is_due = !e->is_checked && c && x->owner_map && !x->view && repl_is_primary(n->repl);
  e->is_checked = true;
  if (!is_due) return;
  struct rule_range all = range_of(c, chunk_map_key(x->owner_map)->pattern);
  if (rules_is_current(machine_current()->index, set_number(x->shard)))
    rules_read(set_number(x->shard), &all, serves, x);
}

// A read is accepted before it waits for rule V9. A range may migrate during that wait, as during any running read.
bool __wrap_repl_confirm(struct operation *op, struct repl *r, struct error *err) {
  for (struct entering *e = entering; e; e = e->next)
    if (e->request->op == op && (*e->access)->owner_map && e->request->read_level != LEVEL_SNAPSHOT) check_read(e);
  return __real_repl_confirm(op, r, err);
}

bool __wrap_node_enter(struct request *r, struct arena *a, const char *ns, bool write, struct access **out,
                       struct error *err) {
  struct entering e = {r, ns, out, .is_checked = write};
  DL_APPEND(entering, &e);
  bool ok = __real_node_enter(r, a, ns, write, out, err);
  DL_DELETE(entering, &e);
  if (!ok) return false;
  note_last_member(r, request_node(r));
  if (!write) probe_lag_read(r, *out);
  check_read(&e);
  return true;
}
