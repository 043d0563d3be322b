// A shard: its real metadata, version check, critical section, commit and recovery, without documents.
#include <string.h>

#include "common/bson/doc.h"
#include "common/repl/writes/confirm.h"
#include "shardd/ddl/move_primary.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/version_check.h"
#include "shardd/migration/migration_recovery.h"
#include "shardd/migration/donor.h"
#include "shardd/peer.h"
#include "shardd/ranges/range_deleter.h"
#include "tests/simulator/scale/simulation.h"

enum { CLONE_MS = 200, PART_PER_MILLE = 100, DOOMED_PER_MILLE = 20, LATE_COMMIT_MS = 8000 };

struct model {
  struct sim_node node;
  struct shard shard;
  struct migration_donor *donor;     // that runs
  struct migration_donor *undecided; // its coordinator document, which outlives a crash
};

// --- in place of raft and the store: it is always the primary, and a write is applied at once ---

bool repl_is_primary(const struct repl *r) {
  return true;
}

bool repl_in_office(const struct repl *r) {
  return true;
}

bool repl_barrier(struct operation *op, struct repl *r, struct error *err) {
  return op_check(op, err);
}

bool repl_confirm(struct operation *op, struct repl *r, struct error *err) {
  return op_check(op, err);
}

struct write *write_begin(struct operation *op, struct repl *r) {
  return NULL;
}

void write_yields_to_transactions(struct write *w) {}

bool write_await_namespace(struct operation *op, struct write *w, const char *ns, bool exclusive, struct error *err) {
  return op_check(op, err);
}

void write_abandon(struct write *w) {}

void cache_flush_soon(struct shard *sh, const char *ns) {}

void range_deleter_wake(struct range_deleter *d) {}

// A thousand tables of a million chunks fit into no test's memory: shards share them. A refresh takes its trip to the
// config server, and brings the oldest table that a real one could.
bool catalog_load_routing(struct operation *op, struct replica_set *config, const char *ns, struct routing *known,
                          struct routing **out, bool *incremental, struct error *err) {
  struct routing *then = routing_ref(sim_truth());
  const bson_t **rows;
  size_t n;
  bool ok = catalog_find(op, config, "collections", arena_bson(op->arena), NULL, 1, &rows, &n, err);
  *incremental = known;
  *out = ok ? then : NULL;
  if (!ok) routing_unref(then);
  return ok;
}

// --- a move ---

static void release(struct migration_donor **d) {
  if (--(*d)->refs == 0) arena_free((*d)->arena);
  *d = NULL;
}

bool migration_decide_all_of(struct operation *op, struct shard *sh, const char *ns, struct error *err) {
  struct model *m = sh->node.daemon;
  if (!m->undecided || (m->undecided == m->donor && !m->donor->op->killed)) return true;
  if (!decision_find(op, sh, &m->undecided->doc, err) || !op_check(op, err)) return false;
  sim.count.recovered++;
  release(&m->undecided);
  return true;
}

static bool prepare(struct operation *op, struct migration_donor *d, struct error *err) {
  struct routing *r;
  struct chunk chunk;
  const bson_t *min;
  if (!metadata_load(op, d->sh->metadata, SIM_NS, &r, err)) return false;
  chunk_map_find(r->chunks, bound_point(op->arena, d->doc.min), &chunk);
  chunk_docs(r->chunks, d->arena, &chunk, &min, &d->doc.max);
  if (sim_chance(PART_PER_MILLE)) d->doc.max = sim_bound(d->arena, sim_key(d->doc.min) + 1);
  d->doc.before = d->collection_version = chunk_map_version(r->chunks);
  d->doc.before.major = chunk.major;
  d->doc.before.minor = chunk.minor;
  bool own = !strcmp(chunk.shard, d->sh->name);
  routing_unref(r);
  return own || error_set(err, ERR_IncompatibleShardingMetadata, "the range is not here");
}

static bool copy(struct operation *op, struct model *m, struct migration_donor *d, struct error *err) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  // Slow after a crash: else the repeated move would be over before a late commit of the first one arrives.
  bool cold = m->node.down_until_ms && loop_now_ms(op->loop) < m->node.down_until_ms + LATE_COMMIT_MS;
  if (!op_sleep(op, sim_below(cold ? LATE_COMMIT_MS / 2 : CLONE_MS), err) ||
      !section_enter(op, d->sh, SIM_NS, d->doc.session_id, "a move", false, err))
    return false;
  for (int key = sim_key(d->doc.min); key < sim_key(d->doc.max); key++) sim.copied[key] = sim.writes[key];
  BSON_APPEND_UTF8(body, "_recvChunkCommit", SIM_NS);
  return remote_call(op, m->node.remotes, d->request.to, &(struct remote_command){.body = body}, &reply, err) ||
         error_set(err, ERR_OperationFailed, "the recipient does not answer");
}

static void crash_soon(struct operation *op, void *node) {
  sim_sleep(op, 1);
  sim_crash(node);
}

static bool commit(struct operation *op, struct model *m, struct migration_donor *d, struct error *err) {
  const bson_t *reply = NULL;
  m->undecided = d;
  d->refs++;
  if (sim.faults && sim_chance(DOOMED_PER_MILLE)) { // the worst moment, which chance alone would hardly find
    m->node.next_delay_ms = 1 + sim_below(LATE_COMMIT_MS);
    (void)operation_start(sim.loop, "crash", crash_soon, &m->node);
  }
  section_block_reads(d->sh, SIM_NS, d->doc.session_id);
  section_outcome_unknown(d->sh, SIM_NS, d->doc.session_id, true);
  bool committed = commit_tell(op, d, &reply, err) || commit_find_outcome(op, d, err);
  if (committed) commit_learn(op, d, reply);
  if (!op->killed) release(&m->undecided);
  return committed;
}

static bool donate(struct request *r, struct model *m, struct error *err) {
  bson_t min;
  if (m->donor) return error_set(err, ERR_ConflictingOperationInProgress, "another move runs");
  sim_require(doc_doc(r->body, "min", &min), "a move without a bound");
  struct arena *a = arena_new();
  struct migration_donor *d = m->donor = arena_alloc(a, sizeof *d);
  *d = (struct migration_donor){.sh = &m->shard,
                                .arena = a,
                                .refs = 1,
                                .op = r->op,
                                .request = {.ns = SIM_NS, .to = doc_str(r->body, "toShard", "")},
                                .doc = {.ns = SIM_NS, .session_id = "move", .min = doc_copy(a, &min)}};
  sim.moving[sim_below(SIM_MOVING)] = sim_key(&min);
  bool ok = prepare(r->op, d, err) && copy(r->op, m, d, err) && commit(r->op, m, d, err);
  section_leave(d->sh, SIM_NS, d->doc.session_id);
  release(&m->donor);
  return ok;
}

// --- requests ---

// Reads or writes the keys from..to that the real code takes for this shard's, and says how many they were.
static bool serve(struct request *r, struct shard *sh, bool write, bson_t *reply, struct error *err) {
  struct access access = {0};
  struct arena *a = r->op->arena;
  int n = 0;
  if (!sh->node.hooks.enter(r->op, sh, r, SIM_NS, write, &access, err)) return false;
  for (int key = (int)doc_i64(r->body, "from", 0); key < doc_i64(r->body, "to", 0) && !r->op->killed; key++) {
    if (!chunk_map_owned_by(access.owner_map, bound_point(a, sim_bound(a, key)), sh->name)) continue;
    sim_require(sim_owner(key) == sim_shard_number(sh->name), "%s serves key %d, which is sh%d's", sh->name, key,
                sim_owner(key));
    sim.writes[key] += write;
    n++;
  }
  sh->node.hooks.leave(sh, &access);
  return BSON_APPEND_INT32(reply, "n", n);
}

static bool answer(struct request *r, bson_t *reply, struct error *err) {
  struct model *m = r->daemon;
  bool write = !strcmp(r->name, "update");
  if (write || !strcmp(r->name, "count")) return serve(r, &m->shard, write, reply, err);
  if (!strcmp(r->name, "_shardsvrMoveRange")) return donate(r, m, err);
  if (!strcmp(r->name, "_recvChunkCommit")) return true;
  sim_require(!strcmp(r->name, "_shardsvrGetStatsForBalancing"), "shards have no model of %s", r->name);
  int64_t bytes = (int64_t)sim_keys_of(sim_shard_number(m->shard.name)) * SIM_KEY_BYTES;
  BCON_APPEND(reply, "stats", "[", "{", "namespace", SIM_NS, "collSize", BCON_INT64(bytes), "}", "]");
  return true;
}

static bool serves(struct sim_node *node) {
  const struct ns_metadata *n = metadata_find_ns(((struct model *)node)->shard.metadata, SIM_NS);
  return n && n->routing && !section_blocks(n, false);
}

static void crashed(struct sim_node *n) {
  metadata_forget_all(((struct model *)n)->shard.metadata);
}

struct sim_node *sim_shard_start(int shard) {
  struct arena *a = arena_new();
  struct model *m = arena_zalloc(a, sizeof *m);
  struct shard *sh = &m->shard;
  m->node = (struct sim_node){.answer = answer, .crashed = crashed, .serves = serves};
  sim_node_add(&m->node, sim_shard_name(a, shard));
  sh->loop = sim.loop;
  sh->name = m->node.name;
  sh->node.daemon = m;
  sh->config = replica_set_watch(sim.loop, m->node.remotes, SIM_CONFIG, NULL);
  static const struct metadata_hooks hooks = {migration_decide_all_of, move_primary_settle, cache_flush_soon};
  sh->metadata = metadata_new(sh, &hooks);
  version_check_hooks(sh, &sh->node.hooks);
  return &m->node;
}
