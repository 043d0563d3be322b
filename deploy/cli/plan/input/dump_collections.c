// The list of a dump's collections, which the readers of directories and of archives fill.
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/plan/input/dump.h"
#include "deploy/cli/plan/input/json_dialect.h"

static bool has_option(const struct dump_collection *c, const char *name) {
  bson_t options;
  return c->metadata && doc_doc(c->metadata, "options", &options) && doc_has(&options, name);
}

bool dump_is_view(const struct dump_collection *c) {
  return has_option(c, "viewOn") && !dump_is_time_series(c);
}

bool dump_is_time_series(const struct dump_collection *c) {
  return has_option(c, "timeseries");
}

bool dump_is_profile(const struct dump_collection *c) {
  return !strcmp(c->name, "system.profile") || (!strcmp(c->db, "system") && !strcmp(c->name, "profile"));
}

struct dump_collection *dump_add(struct dump *d, const char *db, const char *name) {
  d->collections = arena_grow(d->arena, d->collections, d->n, &d->cap, sizeof *d->collections);
  d->collections[d->n] =
      (struct dump_collection){.db = arena_strdup(d->arena, db), .name = arena_strdup(d->arena, name)};
  return &d->collections[d->n++];
}

const bson_t *dump_parse_metadata(struct arena *a, const char *text, size_t len) {
  bson_t *parsed = json_to_document(text, len);
  const bson_t *metadata = parsed ? doc_copy(a, parsed) : NULL;
  bson_destroy(parsed);
  return metadata;
}
