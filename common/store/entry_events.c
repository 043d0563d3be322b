// See entry_events.h.
#include "common/store/entry_events.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/store/change_reader.h"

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
  if (c->ns) {
    memcpy(s->named, c->uuid, sizeof s->named);
    s->has_named = is_user_namespace(c->ns);
  }
  return s->has_named && !memcmp(s->named, c->uuid, sizeof s->named);
}

static bool is_user_event(struct search *s, const struct change *c) {
  switch (c->kind) {
  case CHANGE_PUT:
  case CHANGE_DELETE: return is_user_write(s, c);
  case CHANGE_CREATE: return is_user_namespace(change_ns(c));
  case CHANGE_DROP:
  case CHANGE_RENAME: return is_user_namespace(c->old_ns);
  case CHANGE_NOOP: return c->event != CHANGE_EVENT_NONE && is_user_namespace(c->old_ns);
  case CHANGE_COPY:
  case CHANGE_UNCOPY:
  case CHANGE_SESSION:
  case CHANGE_OPTIONS:
  case CHANGE_SHARD_KEY:
  case CHANGE_INDEX:
  case CHANGE_BUILD:
  case CHANGE_READY:
  case CHANGE_RESPEC:
  case CHANGE_UNINDEX:
  case CHANGE_FILE:
  case CHANGE_ADOPT:
  case CHANGE_MERGE:
  case CHANGE_UNFILE:
  case CHANGE_RANGE:
  case CHANGE_DEPART:
  case CHANGE_UNKNOWN: break;
  }
  return false;
}

static bool look_at(void *ctx, const struct change *c) {
  struct search *s = ctx;
  s->found = is_user_event(s, c) && !c->of_move;
  return !s->found;
}

uint64_t entry_event_time(const bson_t *entry) {
  struct search s = {0};
  uint64_t at;
  changes_each(entry, look_at, &s);
  if (!s.found) return 0;
  return doc_timestamp(entry, "at", &at) ? at : entry_ts(entry);
}
