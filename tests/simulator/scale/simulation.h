// A cluster in one process, on a clock of its own: see README.md.
//
// Each model is linked with its daemon's real objects, and a function that it defines takes the place of the real one
// of that name. Only names that begin with sim_ are seen by the others.
#ifndef SHARDLET_SIMULATION_H
#define SHARDLET_SIMULATION_H

#include "common/service/requests/command.h"
#include "common/sharding/catalog_client.h"

#define SIM_DB "sim"
#define SIM_NS SIM_DB ".orders"
#define SIM_CONFIG "config/config:1"

// The keys are 0 to keys - 1, and each stands for half a chunk of documents.
enum { SIM_CHUNK_KEYS = 2, SIM_KEY_BYTES = 64 * 1024 * 1024, SIM_MOVING = 32 };

// A process; for a replica set, whoever is its primary.
struct sim_node {
  char name[24];
  struct remotes *remotes;
  bool (*answer)(struct request *r, bson_t *reply, struct error *err); // r->daemon is the node
  void (*crashed)(struct sim_node *n);                                 // forgets what was in memory only; may be NULL
  bool (*serves)(struct sim_node *n); // of a shard: a read would get in now, by the table that it has
  int64_t down_until_ms;
  int64_t next_delay_ms; // its next command is on its way for so long; 0: as chance has it
  struct map *running;   // its operations, which a crash ends
  bool has_table;        // a router or balancer that has no reason to read all chunks
};

struct sim {
  struct loop *loop;
  int shards, keys;
  int zone_shards, zone_keys; // the first so many keys belong on the first so many shards
  bool faults;
  bool sender_had_table;  // when it sent the command whose answer begins
  int moving[SIM_MOVING]; // keys of recent moves
  uint32_t *writes;       // how often each key was written
  uint32_t *copied;       // ... when a move last took it
  struct {
    int64_t messages, lost, late, crashes;
    int64_t rounds, moves, moved_keys, recovered, fenced;
    int64_t requests, failed, stale, refreshes, full_loads, rows;
  } count;
};
extern struct sim sim; // the replaced functions have no argument for it

// --- world.c: time, chance, the network ---
void sim_begin(uint64_t seed);
int sim_below(int n);
bool sim_chance(int per_mille);
void sim_sleep(struct operation *op, int64_t ms);                                         // less when it is killed
void sim_require(bool holds, const char *fmt, ...) __attribute__((format(printf, 2, 3))); // else the run ends
void sim_node_add(struct sim_node *n, const char *name);
struct sim_node *sim_node_of(const char *name);
void sim_crash(struct sim_node *n);                // away for as long as an election takes
const bson_t *sim_bound(struct arena *a, int key); // 0 is MinKey, `keys` MaxKey
int sim_key(const bson_t *bound);
const char *sim_shard_name(struct arena *a, int shard);
int sim_shard_number(const char *name);

// --- configsvr_catalog.c ---
struct sim_node *sim_catalog_start(int empty_shards); // the last so many have no chunk yet
struct routing *sim_truth(void);                      // the routing table as of now; not referenced
int sim_owner(int key);                               // by the catalog's rows, without any routing table
int sim_keys_of(int shard);
void sim_drain(int shard);                                        // it is removed when it is empty
bool sim_is_leaving(int shard);                                   // or has left
void sim_check_table(const struct routing *r, const char *whose); // against the rows, chunk by chunk

// --- configsvr_balancer.c ---
void sim_balance(struct operation *op, int64_t most_rounds); // until it finds nothing to do
void sim_balancer_crash(void);
void sim_move(struct operation *op, int key, int to); // from that key on, as an operator would

// --- shardd_model.c ---
struct sim_node *sim_shard_start(int shard);

// --- mongos_model.c ---
struct sim_node *sim_router_start(int number);
bool sim_write(struct operation *op, struct sim_node *router, int key);
bool sim_read(struct operation *op, struct sim_node *router, int from, int to);    // keys in [from, to)
struct routing *sim_router_refresh(struct operation *op, struct sim_node *router); // referenced

#endif
