#include "mongos/tools/live_view/demo_balancer.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "mongos/tools/live_view/narration.h"
#include "mongos/routing/routing_cache.h"

enum {
  ORDER_BYTES = 10000,
  BATCH = 50,
  ORDERS_PER_SHARD = 1100, // makes the balancer's threshold small compared with a shard's data
  MOST_ORDERS = 4400,      // limits the duration, because the balancer migrates one chunk per second
  CLASSIC_ORDERS = 1200,
  JUMBO_ORDERS = 400, // exceeds the largest migration (two chunk sizes) and the balancer's threshold (three)
  POLL_MS = 500,
  READING_MS = 7000,
  PATIENCE_MS = 60000,        // starts again after each migration
  WINDOW_PATIENCE_MS = 20000, // applies if the balancer has a window, and may therefore not run at all
};

struct lesson {
  struct view *view;
  const char *collection, *ns;
  int shards;      // excludes the draining ones
  bool classic;    // balancerClassicPolicy is set
  bool has_window; // only the config servers know whether it is open, because it is in their time zone
};

typedef bool lesson_step(struct operation *op, const struct lesson *l, struct error *err);
typedef bool lesson_goal(struct operation *op, const struct lesson *l, bool *reached, struct error *err);

// --- preconditions ---

[[nodiscard]] static bool check_shards(struct operation *op, struct lesson *l, struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_all(op, l->view->rt->shards, true, &shards, &n, err)) return false;
  for (size_t i = 0; i < n; i++) l->shards += !shards[i].draining;
  return l->shards >= 2 ||
         error_set(err, ERR_IllegalOperation, "This demonstration requires two shards that are not draining.");
}

[[nodiscard]] static bool check_balancer(struct operation *op, const struct lesson *l, struct error *err) {
  const bson_t *reply;
  if (!demo_command(op, l->view, "admin", &reply, err, "{'balancerStatus':1}")) return false;
  return strcmp(doc_str(reply, "mode", ""), "off") != 0 ||
         error_set(err, ERR_IllegalOperation,
                   "The balancer is stopped. The demonstration does not start it, because it could then move your own "
                   "data. Select \"Start balancer\" first.");
}

[[nodiscard]] static bool read_settings(struct operation *op, struct lesson *l, struct error *err) {
  bson_t *get = arena_bson(op->arena), *filter = arena_bson(op->arena);
  const bson_t *reply, **rows;
  size_t n;
  BCON_APPEND(get, "getParameter", BCON_INT32(1), "balancerClassicPolicy", BCON_INT32(1));
  BSON_APPEND_UTF8(filter, "_id", "balancer");
  if (!config_call(op, l->view->rt, "admin", get, true, &reply, err) ||
      !catalog_find(op, l->view->rt->config, "settings", filter, NULL, 1, &rows, &n, err))
    return false;
  l->classic = doc_bool(reply, "balancerClassicPolicy", false);
  l->has_window = n && doc_has(rows[0], "activeWindow");
  return true;
}

// --- the collection ---

[[nodiscard]] static bool drop(struct operation *op, const struct lesson *l, struct error *err) {
  return sample_claim(op, l->view, l->collection, err) &&
         demo_command(op, l->view, VIEW_DB, NULL, err, "{'drop':'%s'}", l->collection);
}

// Enables or disables the balancing of this collection alone. The command also starts the balancer's next round.
[[nodiscard]] static bool set_balancing(struct operation *op, const struct lesson *l, bool on, struct error *err) {
  return demo_command(op, l->view, "admin", NULL, err,
                      "{'configureCollectionBalancing':'%s','chunkSize':1,'enableBalancing':%s}", l->ns,
                      on ? "true" : "false");
}

[[nodiscard]] static bool create(struct operation *op, const struct lesson *l, struct error *err) {
  if (!drop(op, l, err) || !sample_claim(op, l->view, l->collection, err) ||
      !demo_command(op, l->view, "admin", NULL, err, "{'shardCollection':'%s','key':{'customerId':1}}", l->ns) ||
      !set_balancing(op, l, false, err))
    return false;
  narration_show(l->view, l->ns);
  return true;
}

[[nodiscard]] static bool split(struct operation *op, const struct lesson *l, int customer, struct error *err) {
  return demo_command(op, l->view, "admin", NULL, err, "{'split':'%s','middle':{'customerId':%d}}", l->ns, customer);
}

// Inserts BATCH orders, whose customers begin at `customer` and increase by `step`.
[[nodiscard]] static bool insert_batch(struct operation *op, const struct lesson *l, int customer, int step,
                                       struct error *err) {
  bson_t *body = arena_bson(op->arena), *reply = arena_bson(op->arena), order, failure;
  const char *note = arena_printf(op->arena, "%*s", ORDER_BYTES, "");
  BSON_APPEND_UTF8(body, "insert", l->collection);
  struct bson_array documents = BSON_ARRAY_BEGIN(body, "documents");
  for (int i = 0; i < BATCH; i++) {
    bson_array_begin_doc(&documents, &order);
    BCON_APPEND(&order, "customerId", BCON_INT32(customer + i * step), "note", BCON_UTF8(note));
    bson_array_end_doc(&documents, &order);
  }
  bson_array_end(body, &documents);
  if (!dispatch_local(l->view->rt->dispatcher, op, VIEW_DB, body, reply, err)) return false;
  struct array_reader failures = array_at(reply, "writeErrors");
  return !array_next_doc(&failures, &failure) ||
         error_set(err, ERR_OperationFailed, "An insert into %s failed: %s", l->ns, doc_str(&failure, "errmsg", ""));
}

// --- observing the balancer ---

[[nodiscard]] static bool is_balanced(struct operation *op, const struct lesson *l, bool *reached, struct error *err) {
  const bson_t *reply;
  if (!demo_command(op, l->view, "admin", &reply, err, "{'balancerCollectionStatus':'%s'}", l->ns)) return false;
  *reached = doc_bool(reply, "balancerCompliant", false);
  return true;
}

static bool find_jumbo(void *found, const struct chunk *c) {
  *(bool *)found = c->jumbo;
  return !c->jumbo;
}

// Reads the pages' map, so that the narration does not precede the picture.
[[nodiscard]] static bool has_jumbo(struct operation *op, const struct lesson *l, bool *reached, struct error *err) {
  const struct routing *r = map_watch_truth(l->view, l->ns);
  if (r && !r->tracked) return error_set(err, ERR_NamespaceNotSharded, "%s was dropped.", l->ns);
  if (r) chunk_map_all(r->chunks, find_jumbo, reached);
  return true;
}

// Returns the collection's major version, which each migration raises, or 0 if it is unknown.
static uint32_t major_version(const struct lesson *l) {
  const struct routing *r = map_watch_truth(l->view, l->ns);
  return r && r->tracked ? chunk_map_version(r->chunks).major : 0;
}

[[nodiscard]] static bool balance_until(struct operation *op, const struct lesson *l, lesson_goal *goal,
                                        struct error *err) {
  int patience_ms = l->has_window ? WINDOW_PATIENCE_MS : PATIENCE_MS;
  int64_t until_ms = loop_now_ms(op->loop) + patience_ms;
  uint32_t major = major_version(l);
  if (!set_balancing(op, l, true, err)) return false;
  while (loop_now_ms(op->loop) < until_ms) {
    bool reached = false;
    if (!op_sleep(op, POLL_MS, err) || !goal(op, l, &reached, err)) return false;
    if (reached) return true;
    if (!view_has_page(l->view)) return error_set(err, ERR_Interrupted, "The last page was closed.");
    if (!check_balancer(op, l, err)) return false;
    if (major_version(l) > major) {
      major = major_version(l);
      until_ms = loop_now_ms(op->loop) + patience_ms;
    }
  }
  return error_set(err, ERR_ExceededTimeLimit, "The balancer has made no progress with %s for %d seconds. %s", l->ns,
                   patience_ms / 1000,
                   l->has_window ? "It runs only during the activeWindow in config.settings."
                                 : "A fault, a hold or the migrations of another collection can delay it.");
}

// Narrates after the watchers have had the time to report the new map and sizes. The router discards its routing
// table, because a stale one would distract from the balancer.
[[nodiscard]] static bool explain(struct operation *op, const struct lesson *l, const char *headline, const char *text,
                                  struct error *err) {
  routing_cache_forget(l->view->rt->cache, l->ns);
  if (!op_sleep(op, 3L * POLL_MS, err)) return false;
  narration_say(l->view, l->ns, headline, text);
  return true;
}

// --- the demonstrations ---

[[nodiscard]] static bool play_balancer(struct operation *op, const struct lesson *l, struct error *err) {
  const char *rule = l->classic
                         ? "With balancerClassicPolicy, the balancer compares numbers of chunks. It migrates one if a "
                           "shard has at least two more than another."
                         : "The chunk size is 1 MiB, but inserts split no chunk. If two shards differ by three chunk "
                           "sizes, the balancer splits off a range and migrates it.";
  const char *result = l->classic ? "The shards own similar numbers of chunks, so the balancer moves no more."
                                  : "The shards differ by less than three chunk sizes, so the balancer moves no more "
                                    "data. It compares sizes without orphans, and not the numbers of chunks.";
  int orders = l->classic ? CLASSIC_ORDERS : BSON_MIN(l->shards * ORDERS_PER_SHARD, MOST_ORDERS);
  for (int i = 0; i < orders; i += BATCH)
    if (!insert_batch(op, l, i, 1, err)) return false;
  // The classic policy moves only whole chunks.
  for (int i = 2 * BATCH; l->classic && i < orders; i += 2 * BATCH)
    if (!split(op, l, i, err)) return false;
  return explain(op, l, "One shard has all the data", rule, err) && op_sleep(op, READING_MS, err) &&
         balance_until(op, l, is_balanced, err) && explain(op, l, "The collection is balanced", result, err);
}

// A jumbo chunk must not remain, because it would keep removeShard from completing.
[[nodiscard]] static bool resolve_jumbo(struct operation *op, const struct lesson *l, struct error *err) {
  static const char key[] = "{'customerId':1,'_id':1}";
  return set_balancing(op, l, false, err) &&
         demo_command(op, l->view, VIEW_DB, NULL, err, "{'createIndexes':'%s','indexes':[{'key':%s,'name':'refined'}]}",
                      l->collection, key) &&
         demo_command(op, l->view, "admin", NULL, err, "{'refineCollectionShardKey':'%s','key':%s}", l->ns, key) &&
         explain(op, l, "The shard key is refined",
                 "refineCollectionShardKey has added _id to the shard key. The orders of customer 1 now have different "
                 "values, so their chunk can be split.",
                 err) &&
         op_sleep(op, READING_MS, err) && balance_until(op, l, is_balanced, err) &&
         explain(op, l, "No jumbo chunk remains",
                 "The balancer can now divide one customer's orders between shards. A shard key needs many values, and "
                 "none of them should be very frequent.",
                 err);
}

[[nodiscard]] static bool play_jumbo(struct operation *op, const struct lesson *l, struct error *err) {
  if (!split(op, l, 2, err)) return false;
  for (int i = 0; i < JUMBO_ORDERS; i += BATCH)
    if (!insert_batch(op, l, 1, 0, err)) return false;
  return insert_batch(op, l, 2, 1, err) &&
         explain(
             op, l, "One customer fills a chunk",
             "The orders of customer 1 take almost four times the chunk size. The balancer will try to migrate them.",
             err) &&
         op_sleep(op, READING_MS, err) && balance_until(op, l, has_jumbo, err) &&
         explain(op, l, "The balancer has marked the chunk as jumbo",
                 "The chunk is too large to migrate. It cannot be split, because all its documents have the same shard "
                 "key value.",
                 err) &&
         op_sleep(op, READING_MS, err) && balance_until(op, l, is_balanced, err) &&
         explain(op, l, "The shards stay uneven",
                 "The balancer skips the jumbo chunk, and it can move only the other customers.", err) &&
         op_sleep(op, 2L * READING_MS, err) && resolve_jumbo(op, l, err);
}

[[nodiscard]] static bool run(struct operation *op, struct view *v, const char *collection, lesson_step *play,
                              struct error *err) {
  struct lesson l = {.view = v, .collection = collection, .ns = arena_printf(op->arena, VIEW_DB ".%s", collection)};
  struct error ignored;
  if (!check_shards(op, &l, err) || !check_balancer(op, &l, err) || !read_settings(op, &l, err)) return false;
  if (create(op, &l, err) && play(op, &l, err)) return true;
  (void)drop(op, &l, &ignored); // The user needs the first error, and the next run drops the collection again.
  return false;
}

bool demo_balancer(struct operation *op, struct view *v, struct error *err) {
  return run(op, v, "balanced", play_balancer, err);
}

bool demo_jumbo(struct operation *op, struct view *v, struct error *err) {
  return run(op, v, "jumbo", play_jumbo, err);
}
