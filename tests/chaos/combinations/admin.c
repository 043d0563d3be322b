// Creating collections, moving their data and building indexes.
#include <string.h>

#include "tests/chaos/combinations/operations.h"

#define SIMPLE "'collation':{'locale':'simple'}"
#define BUILT_PREFIX "built_"

enum { PERCENT_SPLIT = 30, INITIAL_SPLITS = 2 };

static enum result run(struct actor *a, const char *db, const char *command) {
  return reply_code(actor_call(a, db, command)) ? RESULT_FAILED : RESULT_DONE;
}

// --- placement ---

static const char *random_shard(struct actor *a) {
  return TEXT(a, "sh%d", 1 + rng_below(&a->rng, a->run->fleet.plan.shards));
}

// Returns a random shard other than `than`, so that the move is never a no-op.
static const char *other_shard(struct actor *a, const char *than) {
  const char *shard;
  do shard = random_shard(a);
  while (!strcmp(shard, than));
  return shard;
}

static const char *random_fixed_filter(struct actor *a, const struct collection *c) {
  return exact_filter(a, c, FIXED_OWNER * NUMBERS_PER_OWNER + rng_below(&a->rng, FIXED_DOCUMENTS));
}

const char *owning_shard(struct actor *a, const struct collection *c, const char *filter) {
  const char *command =
      TEXT(a, "'explain':{'find':'%s','filter':%s," SIMPLE "},'verbosity':'queryPlanner'", c->name, filter);
  const bson_t *reply = actor_call(a, c->db, command);
  bson_iter_t it;
  return find_path(reply, "queryPlanner.winningPlan.shards.0.shardName", &it) ? bson_iter_utf8(&it, NULL) : "";
}

static void split_somewhere(struct actor *a, const struct collection *c) {
  (void)run(a, "admin", TEXT(a, "'split':'%s','find':%s", c->ns, random_fixed_filter(a, c)));
}

enum result run_migration(struct actor *a, struct collection *c) {
  if (rng_chance(&a->rng, PERCENT_SPLIT)) split_somewhere(a, c);
  const char *filter = random_fixed_filter(a, c), *to = other_shard(a, owning_shard(a, c, filter));
  return run(a, "admin", TEXT(a, "'moveChunk':'%s','find':%s,'to':'%s'", c->ns, filter, to));
}

enum result run_move_primary(struct actor *a, struct collection *c) {
  struct documents found;
  if (actor_read(a, "config", TEXT(a, "'find':'databases','filter':{'_id':'%s'}", c->db), &found) || found.n != 1)
    return RESULT_FAILED;
  const char *to = other_shard(a, doc_str(found.list[0], "primary", ""));
  return run(a, "admin", TEXT(a, "'movePrimary':'%s','to':'%s'", c->db, to));
}

enum result run_move_collection(struct actor *a, struct collection *c) {
  const char *to = other_shard(a, owning_shard(a, c, "{}"));
  return run(a, "admin", TEXT(a, "'moveCollection':'%s','toShard':'%s'", c->ns, to));
}

enum result run_reshard(struct actor *a, struct collection *c) {
  // The other key contains u, which is neither the meta field nor the time field.
  bool other = !collection_has(c, TRAIT_TIME_SERIES) && !atomic_load(&c->resharded) && rng_chance(&a->rng, 60);
  atomic_store(&c->resharded, other);
  const struct property *key = c->description.key;
  return run(a, "admin",
             TEXT(a, "'reshardCollection':'%s','key':{%s},'numInitialChunks':%d,'forceRedistribution':true," SIMPLE,
                  c->ns, other ? key->other_key : key->shard_key, rng_between(&a->rng, 2, 5)));
}

// --- index builds ---

// Drops the indexes of earlier builds. A build that failed may have left its index on some shards only.
static void drop_built(struct actor *a, const struct collection *c) {
  struct documents found;
  (void)actor_read(
      a, c->db,
      TEXT(a, "'aggregate':'%s','pipeline':[{'$indexStats':{}},{'$group':{'_id':'$name'}}],'cursor':{}", c->name),
      &found);
  for (size_t i = 0; i < found.n; i++) {
    const char *name = doc_str(found.list[i], "_id", "");
    if (!strncmp(name, BUILT_PREFIX, strlen(BUILT_PREFIX)))
      (void)run(a, c->db, TEXT(a, "'dropIndexes':'%s','index':'%s'", c->name, name));
  }
}

// Every build has a new name, so that a delayed dropIndexes cannot remove a later index.
static const char *new_index_name(struct actor *a) {
  return TEXT(a, BUILT_PREFIX "%llx", (unsigned long long)rng_next(&a->rng));
}

static int build(struct actor *a, const struct collection *c, const char *name, const char *specification) {
  drop_built(a, c);
  return reply_code(
      actor_call(a, c->db, TEXT(a, "'createIndexes':'%s','indexes':[{'name':'%s',%s}]", c->name, name, specification)));
}

// Builds an index while the clients write, and reads the fixed documents through it.
enum result run_index_build(struct actor *a, struct collection *c) {
  static const char *const specifications[] = {"'key':{'role':1,'v':1}", "'key':{'role':-1,'p':1}",
                                               "'key':{'role':1,'k':'hashed'}",
                                               "'key':{'role':1,'order':1},'sparse':true"};
  const char *name = new_index_name(a);
  if (build(a, c, name, specifications[rng_below(&a->rng, sizeof specifications / sizeof *specifications)]))
    return RESULT_FAILED;
  struct documents found;
  const char *command =
      TEXT(a, "'find':'%s','filter':{'role':'fixed'},'hint':'%s',%s", c->name, name, actor_read_concern(a, "majority"));
  if (actor_read(a, c->db, command, &found)) return RESULT_FAILED;
  model_check(a, c, (struct selection){FIXED_OWNER, -1, -1}, &found, command);
  return RESULT_DONE;
}

// Builds a unique index while the clients insert duplicates. If the build succeeds, no duplicate may exist.
enum result run_unique_build(struct actor *a, struct collection *c) {
  int code = build(a, c, new_index_name(a), "'key':{'k':1,'u':1,'absent':1},'unique':true," SIMPLE);
  struct documents twins = {0};
  const char *command = TEXT(a, "'find':'%s','filter':{'role':'twin'},%s", c->name, actor_read_concern(a, "majority"));
  if (!code) code = actor_read(a, c->db, command, &twins);
  if (twins.n)
    violation(a, c, VIOLATION_UNIQUE, "a unique index was built despite %s", doc_text(a->arena, twins.list[0]));
  drop_built(a, c);
  return !code || code == ERR_DuplicateKey ? RESULT_DONE : RESULT_FAILED;
}

// --- setting up ---

const bson_t *create_like(struct actor *a, const struct collection *c, const char *name) {
  const char *create = TEXT(a, "'create':'%s'", name), *indexes = "";
  for (int i = 0; i < n_properties; i++) {
    const struct property *p = &properties[i];
    if (!description_has(&c->description, i)) continue;
    if (p->option) create = actor_join(a, create, p->option);
    if (p->index) indexes = actor_join(a, indexes, TEXT(a, "{'name':'%s',%s}", p->name, p->index));
  }
  const bson_t *reply = actor_call(a, c->db, create);
  if (reply_code(reply) || !*indexes) return reply;
  return actor_call(a, c->db, TEXT(a, "'createIndexes':'%s','indexes':[%s]", name, indexes));
}

static bool succeeded(struct actor *a, const struct collection *c, const bson_t *reply) {
  if (reply_code(reply)) violation(a, c, VIOLATION_CATALOG, "the setup failed with %s", doc_text(a->arena, reply));
  return !reply_code(reply);
}

bool collection_create(struct actor *a, struct collection *c) {
  const char *key = c->description.key->shard_key;
  return succeeded(a, c, create_like(a, c, c->name)) &&
         (!key ||
          succeeded(a, c, actor_call(a, "admin", TEXT(a, "'shardCollection':'%s','key':{%s}," SIMPLE, c->ns, key))));
}

// Takes the owner's first numbers, and inserts the first `present` of them.
static bool fill_owner(struct actor *a, struct collection *c, int owner, int numbers, int present) {
  const char *list = "";
  for (int i = 0; i < present; i++) {
    struct change change = change_write(a, c, owner * NUMBERS_PER_OWNER + i);
    (void)model_settle(&change, 1, true);
    list = actor_join(a, list, document_json(a, c, change.number, &change.next));
  }
  c->used[owner] = numbers;
  return succeeded(a, c,
                   actor_call(a, c->db, TEXT(a, "'insert':'%s','documents':[%s],'ordered':false", c->name, list)));
}

bool collection_fill(struct actor *a, struct collection *c) {
  if (!fill_owner(a, c, FIXED_OWNER, FIXED_DOCUMENTS, FIXED_DOCUMENTS)) return false;
  for (int client = 0; client < CLIENTS; client++) {
    if (!fill_owner(a, c, client, ACCOUNTS + SLOTS, ACCOUNTS + SLOTS / 2)) return false;
    for (int i = 0; i < SLOTS; i++) c->slots[client][i] = client * NUMBERS_PER_OWNER + ACCOUNTS + i;
  }
  for (int i = 0; collection_has(c, TRAIT_SHARDED) && i < INITIAL_SPLITS; i++) {
    split_somewhere(a, c);
    (void)run_migration(a, c);
  }
  return true;
}
