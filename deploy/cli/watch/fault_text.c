#include "deploy/cli/watch/fault_text.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/observer/verdict_text.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/output.h"

const char *fail_command_text(struct arena *a, const bson_t *fail_command) {
  __attribute__((cleanup(buf_cleanup))) struct buf details = {0};
  const bson_t *f = fail_command;
  bson_t names;
  const char *commands = doc_bool(f, "all", false) ? "all commands" : "no command";
  if (doc_doc(f, "commands", &names) && !bson_empty(&names)) commands = list_text(a, &names);
  if (doc_has(f, "appName")) buf_printf(&details, ", app:%s", doc_str(f, "appName", ""));
  if (doc_has(f, "namespace")) buf_printf(&details, ", on %s", doc_str(f, "namespace", ""));
  if (doc_has(f, "blockTimeMS")) buf_printf(&details, ", waits %s", duration_text(a, doc_i64(f, "blockTimeMS", 0)));
  if (doc_has(f, "errorCode")) buf_printf(&details, ", error %lld", (long long)doc_i64(f, "errorCode", 0));
  if (doc_bool(f, "closeConnection", false)) buf_printf(&details, ", closes the connection");
  if (doc_has(f, "activationProbability"))
    buf_printf(&details, ", probability %g", doc_double(f, "activationProbability", 0));
  return details.len ? arena_printf(a, "%s (%s)", commands, buf_str(&details) + strlen(", ")) : commands;
}

const bson_t *timer_with_remainder(struct arena *a, const bson_t *timer) {
  bson_t *copy = arena_bson(a);
  int64_t remaining_ms = doc_i64(timer, "endsAtMs", 0) - clock_wall_ms();
  bson_copy_to_excluding_noinit(timer, copy, "remainingMs", NULL);
  BSON_APPEND_INT64(copy, "remainingMs", BSON_MAX(remaining_ms, 0));
  return copy;
}

void timers_append_remaining(struct arena *a, const bson_t *timers, bson_t *row) {
  struct bson_array copies = {.bson = arena_bson(a)};
  bson_iter_t it;
  bson_t timer;
  for (bool valid = bson_iter_init(&it, timers); valid && bson_iter_next(&it);) {
    iter_doc(&timer, &it);
    bson_array_add(&copies, timer_with_remainder(a, &timer));
  }
  if (copies.n) BSON_APPEND_ARRAY(row, "timers", copies.bson);
}

const char *timer_text(struct arena *a, const bson_t *timer) {
  return arena_printf(a, "%s%s%s ends in %s", doc_str(timer, "fault", "fault"), doc_has(timer, "from") ? " from " : "",
                      doc_str(timer, "from", ""), duration_text(a, doc_i64(timer, "remainingMs", 0)));
}

const bson_t *untimed_cuts(struct arena *a, const bson_t *row) {
  struct bson_array names = {.bson = arena_bson(a)};
  const char *peer;
  bson_t timer;
  for (struct array_reader r = array_at(row, "cutFrom"); array_next_str(&r, &peer);)
    if (!array_find_doc(row, "timers", "from", peer, &timer)) bson_array_add_str(&names, peer);
  return names.bson;
}

static bool ends_client_cut(struct arena *a, const bson_t *row, const bson_t *timer) {
  bson_t cut;
  for (struct array_reader r = array_at(row, "clientCuts"); array_next_doc(&r, &cut);)
    if (!strcmp(client_cut_peer(a, &cut), doc_str(timer, "from", ""))) return true;
  return false;
}

void fault_remarks_add(struct arena *a, const bson_t *row, const char *separator, struct buf *to) {
  static const char *const durations[][2] = {{"delayMs", "delay"}, {"jitterMs", "jitter"}, {"lagMs", "lag"}};
  bson_t one, timer;
  for (struct array_reader r = array_at(row, "clientCuts"); array_next_doc(&r, &one);) {
    buf_printf(to, "%scut from %s (%s)", separator, client_cut_peer(a, &one),
               doc_bool(&one, "close", false) ? "closed" : "silent");
    if (array_find_doc(row, "timers", "from", client_cut_peer(a, &one), &timer))
      buf_printf(to, " ends in %s", duration_text(a, doc_i64(&timer, "remainingMs", 0)));
  }
  for (size_t i = 0; i < sizeof durations / sizeof *durations; i++)
    if (doc_has(row, durations[i][0]))
      buf_printf(to, "%s%s %lld ms", separator, durations[i][1], (long long)doc_i64(row, durations[i][0], 0));
  if (doc_has(row, "secondaryDelaySecs"))
    buf_printf(to, "%sconfigured delay %lld s", separator, (long long)doc_i64(row, "secondaryDelaySecs", 0));
  if (doc_has(row, "pendingWrites"))
    buf_printf(to, "%s%s", separator, text_count(a, doc_i64(row, "pendingWrites", 0), "pending write"));
  if (doc_has(row, "lowDiskSpace")) buf_printf(to, "%stoo little disk space", separator);
  if (doc_has(row, "quiescing")) buf_printf(to, "%sin quiesce mode, serves only open connections", separator);
  if (doc_has(row, "stalled")) buf_printf(to, "%sstalled", separator);
  if (doc_has(row, "fsyncLocked")) buf_printf(to, "%slocked by fsyncLock", separator);
  if (doc_doc(row, "failCommand", &one)) buf_printf(to, "%sfailCommand for %s", separator, fail_command_text(a, &one));
  for (struct array_reader r = array_at(row, "timers"); array_next_doc(&r, &one);)
    if (!ends_client_cut(a, row, &one)) buf_printf(to, "%s%s", separator, timer_text(a, &one));
}
