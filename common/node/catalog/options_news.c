// See options_news.h.
#include "common/node/catalog/options_news.h"

#include "common/bson/compare.h"
#include "common/bson/doc.h"

static bool differs(const bson_t *before, const bson_t *after, const char *field) {
  bson_value_t x, y;
  bool had = doc_value(before, field, &x), has = doc_value(after, field, &y);
  return had != has || (has && value_compare(&x, &y) != 0);
}

static void append_bucketing(const bson_t *series, bson_t *to) {
  const char *granularity = doc_str(series, "granularity", NULL);
  bson_t *part = DOC_BEGIN(to, "timeseries");
  if (granularity)
    BSON_APPEND_UTF8(part, "granularity", granularity);
  else
    bson_copy_to_excluding_noinit(series, part, "timeField", "metaField", NULL);
  bson_append_document_end(to, part);
}

void options_announce(struct arena *a, struct change_list *l, const struct collection *c, const bson_t *options) {
  // Each of these options has the value with which collMod removes it.
  bson_t *removals = arena_bson(a), *command = arena_bson(a), *about = arena_bson(a), series;
  bson_iter_t given;
  BCON_APPEND(removals, "validator", "{", "}", "validationLevel", "strict", "validationAction", "error",
              "expireAfterSeconds", "off", "changeStreamPreAndPostImages", "{", "enabled", BCON_BOOL(false), "}");
  for (bson_iter_t it = doc_iter(removals); bson_iter_next(&it);)
    if (differs(c->options, options, bson_iter_key(&it)))
      doc_append_iter(command, NULL, doc_get(options, bson_iter_key(&it), &given) ? &given : &it);
  if (c->traits->capped && doc_get(options, "size", &given)) doc_append_iter(command, "cappedSize", &given);
  if (c->traits->capped && doc_get(options, "max", &given)) doc_append_iter(command, "cappedMax", &given);
  if (differs(c->options, options, "timeseries") && doc_doc(options, "timeseries", &series))
    append_bucketing(&series, command);
  BCON_APPEND(about, "operationDescription", BCON_DOCUMENT(command), "stateBeforeChange", "{", "collectionOptions",
              BCON_DOCUMENT(c->options), "}");
  change_announce(l, "modify", c->uuid, c->ns, about);
}
