#include "deploy/cli/cluster/events.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/base/clock.h"
#include "common/service/requests/known_fields.h"
#include "deploy/cli/cluster/control.h"
#include "deploy/cli/cluster/process_records.h"
#include "deploy/cli/text.h"

// The text may contain a namespace, which a client has chosen.
static void print(const struct fleet *f, const char *json, const char *text) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  char now[16];
  time_t seconds = time(NULL);
  struct tm parts;
  (void)strftime(now, sizeof now, "%H:%M:%S", localtime_r(&seconds, &parts));
  if (f->settings.json)
    (void)printf("%s\n", json);
  else
    (void)printf("%s  %s\n", now, text_plain(a, text));
  (void)fflush(stdout);
}

static void publish(struct fleet *f, const char *what, const char *name, const char *set, const char *text) {
  bson_t event = BSON_INITIALIZER;
  bson_append_int64(&event, "at", -1, clock_wall_ms());
  bson_append_utf8(&event, "event", -1, what, -1);
  bson_append_utf8(&event, "name", -1, name, -1);
  bson_append_utf8(&event, "set", -1, set, -1);
  bson_append_utf8(&event, "text", -1, text, -1);
  char *json = bson_as_relaxed_extended_json(&event, NULL);
  print(f, json, text);
  control_tell(f, json);
  bson_free(json);
  bson_destroy(&event);
}

void event_say(struct fleet *f, const char *what, const struct member *about, const char *fmt, ...) {
  char text[2 * PATH_MAX];
  va_list ap;
  va_start(ap, fmt);
  (void)vsnprintf(text, sizeof text, fmt, ap);
  va_end(ap);
  for (size_t n = strlen(text); n && !bson_utf8_validate(text, n, false);) text[--n] = 0; // it may have been truncated
  process_records_update(f);
  if (!about->muted_events || !known_fields_contain(about->muted_events, what))
    publish(f, what, about->name, about->set->name, text);
}

void event_say_of_region(struct fleet *f, const char *what, const char *region, const char *text) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  process_records_update(f);
  publish(f, what, arena_printf(a, "region:%s", region), "", text);
}
