// _shardletRangeInUse reports whether an operation or a cursor on this member can still read a range. A primary waits
// only for its own readers before it deletes orphans, so the router's chaos asks all members before it shortens the delay.
#include "common/bson/doc.h"
#include "shardd/metadata/metadata.h"

[[nodiscard]] static bool range_in_use(struct request *r, bson_t *reply, struct error *err) {
  const char *ns = doc_str(r->body, "_shardletRangeInUse", NULL);
  struct arena *a = r->op->arena;
  bson_t min, max;
  if (!ns || !doc_doc(r->body, "min", &min) || !doc_doc(r->body, "max", &max))
    return error_set(err, ERR_BadValue, "_shardletRangeInUse requires a namespace and the documents 'min' and 'max'");
  BSON_APPEND_BOOL(reply, "inUse",
                   metadata_has_older_users(shard_of(r)->metadata, ns, bound_key(a, &min), bound_end(a, &max)));
  return true;
}

const struct command shardd_range_use_commands[] = {
    {"_shardletRangeInUse", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, range_in_use,
     "Reports whether an operation or a cursor on this member can still read a range."},
    {0},
};
