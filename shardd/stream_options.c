#include "shardd/stream_options.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "common/service/parameters/cluster_parameters.h"

enum { REFRESH_MS = 10000 };

// Counts the refreshes that have begun, and names the latest one that has reached its write.
static uint64_t begun, written;

[[nodiscard]] static bool refresh(struct operation *op, struct shard *sh, struct error *err) {
  static const char ns[] = "config." CLUSTER_PARAMETERS;
  const uint64_t own = ++begun;
  const bson_t **found, *stored;
  size_t n;
  bson_value_t id = value_str(CHANGE_STREAM_OPTIONS);
  bson_t *filter = doc_of_str(op->arena, "_id", CHANGE_STREAM_OPTIONS);
  if (!catalog_find(op, sh->config, CLUSTER_PARAMETERS, filter, NULL, 1, &found, &n, err)) return false;
  if (own < written) return true; // A later refresh has read newer options.
  written = own;
  if (!local_find_id(&sh->node, op->arena, ns, &id, &stored)) stored = NULL;
  const bson_t *doc = change_stream_options_after(op->arena, stored, n ? found[0] : NULL);
  return doc == stored || local_put_now(op, &sh->node, ns, doc, err);
}

bool stream_options_refresh_run(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!shard_enabled(sh)) return error_set(err, ERR_ShardingStateNotInitialized, "Sharding is not enabled");
  return refresh(r->op, sh, err);
}

void stream_options_keep(struct operation *op, void *shard) {
  struct shard *sh = shard;
  do {
    struct error err = {0};
    arena_reset(op->arena);
    if (shard_enabled(sh) && !refresh(op, sh, &err))
      log_debug("SHARDING", "Failed to refresh changeStreamOptions; retrying", "error:e", &err);
  } while (op_sleep_periodic(op, REFRESH_MS, NULL));
}
