// Collections that are not in the catalog yet. See draft.h.
#include "common/store/catalog/draft.h"

#include "common/store/internal.h"

static void drop_draft(void *arg) {
  struct collection_core *c = arg, **at = &c->store->drafts;
  while (*at && *at != c) at = &(*at)->next_draft;
  // The draft is not in the list if an initial sync has replaced the store's content meanwhile.
  if (*at) *at = c->next_draft;
  core_set_dropped(c);
  collection_unref(&c->newest->shown);
  c->newest = NULL;
  core_unref(c);
}

struct collection *draft_new(struct arena *a, struct store *s, const uint8_t uuid[16], const char *ns,
                             const bson_t *options, uint32_t file) {
  struct collection_core *c = core_unlisted(s, uuid, ns, options, arena_bson(a));
  c->draft_file = (struct range_file){.id = file, .state = FILE_ACTIVE};
  c->next_draft = s->drafts;
  s->drafts = c;
  core_add_id_index(c);
  core_show(c);
  arena_on_free(a, drop_draft, c);
  return &c->newest->shown;
}

void draft_add_index(struct collection *draft, uint32_t id, const bson_t *spec) {
  struct collection_core *c = core_of(draft);
  core_add_index(c, id, spec, true);
  core_show(c);
}

bool draft_was_written(const struct collection *draft) {
  return core_of(draft)->rid_counter != 0;
}

bool collection_is_draft(const struct collection *c) {
  return core_of(c)->draft_file.id != 0;
}
