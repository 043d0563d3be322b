// See entry_events.h.
#include "common/store/entry_events.h"

#include <string.h>

#include "common/bson/doc.h"

struct search {
  uint8_t named[16]; // the user collection that a change has named last
  bool has_named, found;
};

static bool is_user_namespace(const char *ns) {
  static const char *const internal[] = {"admin.", "config.", "local."};
  for (size_t i = 0; i < sizeof internal / sizeof *internal; i++)
    if (!strncmp(ns, internal[i], strlen(internal[i]))) return false;
  return *ns != 0;
}

// The entry that creates an internal collection names it too.
static bool is_user_write(struct search *s, const struct change *c) {
  if (doc_has(&c->raw, "ns")) {
    memcpy(s->named, c->uuid, sizeof s->named);
    s->has_named = is_user_namespace(doc_str(&c->raw, "ns", ""));
  }
  return s->has_named && !memcmp(s->named, c->uuid, sizeof s->named);
}

static bool is_user_ddl(const struct change *c) {
  if (!strcmp(c->kind, "create")) return is_user_namespace(doc_str(&c->raw, "ns", ""));
  bool reported = doc_has(&c->raw, "e") || !strcmp(c->kind, "drop") || !strcmp(c->kind, "rename");
  return reported && is_user_namespace(doc_str(&c->raw, "from", ""));
}

static bool look_at(void *ctx, const struct change *c) {
  struct search *s = ctx;
  bool write = !strcmp(c->kind, "p") || !strcmp(c->kind, "d");
  s->found = (write ? is_user_write(s, c) : is_user_ddl(c)) && !doc_bool(&c->raw, "m", false);
  return !s->found;
}

uint64_t entry_event_time(const bson_t *entry) {
  struct search s = {0};
  uint64_t at;
  changes_each(entry, look_at, &s);
  if (!s.found) return 0;
  return doc_timestamp(entry, "at", &at) ? at : entry_ts(entry);
}
