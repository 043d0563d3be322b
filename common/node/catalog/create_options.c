// The options of collections. See create_options.h.
#include "common/node/catalog/create_options.h"

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/node/catalog/clustered.h"
#include "common/node/catalog/images.h"
#include "common/node/catalog/storage_engine.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/commands.h"
#include "common/node/crud/capped.h"
#include "common/node/crud/validation.h"
#include "common/node/internal.h"

static const char *const refused_options[] = {"encryptedFields", NULL};

[[nodiscard]] static bool check_view(const bson_t *body, struct error *err) {
  const char *target = doc_str(body, "viewOn", NULL);
  if (!target && doc_has(body, "pipeline"))
    return error_set(err, ERR_InvalidOptions, "'pipeline' requires 'viewOn' to also be specified");
  return !target || *target || error_set(err, ERR_BadValue, "'viewOn' cannot be empty");
}

bool create_options_check(struct arena *a, const char *ns, const bson_t *body, struct error *err) {
  const bson_t *options;
  bool time_series = doc_bool(body, "timeseries", false);
  if (time_series && !time_series_create_options(a, body, &options, err)) return false;
  if (!check_view(body, err)) return false;
  if (doc_has(body, "viewOn")) return collation_append(a, body, arena_bson(a), err); // a view has no other options
  for (size_t i = 0; refused_options[i]; i++) {
    bson_iter_t it;
    if (!doc_get(body, refused_options[i], &it) || BSON_ITER_HOLDS_NULL(&it)) continue;
    if (BSON_ITER_HOLDS_BOOL(&it) && !bson_iter_bool(&it)) continue;
    if (BSON_ITER_HOLDS_DOCUMENT(&it) && (!bson_iter_recurse(&it, &it) || !bson_iter_next(&it))) continue; // {}
    return error_set(err, ERR_CommandNotSupported, "create option '%s' is not supported", refused_options[i]);
  }
  if (!storage_engine_check(body, err)) return false;
  if (time_series) return true;
  return capped_check(body, err) && clustered_check(body, err) && collation_append(a, body, arena_bson(a), err) &&
         validation_check(a, ns, body, err) && images_check("create", body, err);
}

bool collation_append(struct arena *a, const bson_t *holder, bson_t *to, struct error *err) {
  const struct collation *c;
  if (!collation_of(a, holder, &c, err)) return false;
  if (c) BSON_APPEND_DOCUMENT(to, "collation", collation_spec(a, c));
  return true;
}

// collation_append() cannot fail here, because the command has passed create_options_check().
const bson_t *create_options(struct arena *a, const bson_t *command) {
  const bson_t *options;
  if (doc_bool(command, "timeseries", false) && time_series_create_options(a, command, &options, NULL)) return options;
  bson_t *out = arena_bson(a), stages = BSON_INITIALIZER;
  const char *view_on = doc_str(command, "viewOn", NULL);
  if (view_on) {
    BSON_APPEND_UTF8(out, "viewOn", view_on);
    (void)doc_doc(command, "pipeline", &stages);
    doc_append_array(out, "pipeline", &stages);
    (void)collation_append(a, command, out, NULL);
    return out;
  }
  capped_append(command, out);
  storage_engine_append(command, out);
  bson_concat(out, images_options(a, validation_options(a, arena_bson(a), command, false), command));
  (void)collation_append(a, command, out, NULL);
  clustered_append(a, command, out);
  return out;
}

// The order of the options and the types of their numbers do not matter.
static bool same_options(const bson_t *x, const bson_t *y) {
  bson_value_t other;
  for (bson_iter_t it = doc_iter(x); bson_iter_next(&it);)
    if (!doc_value(y, bson_iter_key(&it), &other) || value_compare(bson_iter_value(&it), &other) != 0) return false;
  return bson_count_keys(x) == bson_count_keys(y);
}

bool create_is_same(struct arena *a, const struct collection *there, const bson_t *command, struct error *err) {
  return same_options(there->options, create_options(a, command)) ||
         error_set(err, ERR_NamespaceExists, "namespace %s already exists, but with different options: %s", there->ns,
                   doc_text(a, there->options));
}
