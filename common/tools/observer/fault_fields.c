#include "common/tools/observer/fault_fields.h"

#include <string.h>

#include "common/tools/control/duration.h"
#include "common/tools/control/list_text.h"

// A paused process keeps its faults. Its links can be repaired meanwhile, so only their other ends report them.
void faults_keep(bson_t **kept, const bson_t *reply, enum daemon_status failure) {
  bson_t *before = *kept;
  *kept = reply ? bson_copy(reply) : bson_new();
  if (!reply && before && failure == DAEMON_UNRESPONSIVE)
    bson_copy_to_excluding_noinit(before, *kept, "cutFrom", "isolated", NULL);
  bson_destroy(before);
}

void fault_copy(const bson_t *faults, const char *field, bson_t *to) {
  bson_value_t value;
  bson_t nested;
  if (!doc_value(faults, field, &value)) return;
  if (doc_doc(faults, field, &nested) ? !bson_empty(&nested) : value_truthy(&value))
    doc_append_value(to, field, &value);
}

void faults_copy_own(const bson_t *faults, bson_t *to) {
  static const char *const fields[] = {
      "delayMs",       "jitterMs",  "lagMs",        "clientCuts",         "stalled",  "fsyncLocked", "failCommand",
      "pendingWrites", "rollbacks", "lowDiskSpace", "secondaryDelaySecs", "quiescing"};
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) fault_copy(faults, fields[i], to);
}

void faults_copy_all(const bson_t *faults, bson_t *to) {
  static const char *const fields[] = {"cutFrom",
                                       "mode",
                                       "timers",
                                       "hold",
                                       "ineligible",
                                       "signaled",
                                       "indexBuildWaits",
                                       "lacksShardList",
                                       "majorityPoint",
                                       "unreached",
                                       "frozenWaits",
                                       "shardWaits",
                                       "criticalSections",
                                       "uninitiated",
                                       "syncNeedsMB",
                                       "balancerObstacles",
                                       "linkDelays",
                                       "delayedLinks",
                                       "halt"};
  faults_copy_own(faults, to);
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) fault_copy(faults, fields[i], to);
}

bson_t *fields_override(struct arena *a, const bson_t *doc, const bson_t *changes) {
  bson_t *result = arena_bson(a);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);)
    if (!doc_has(changes, bson_iter_key(&it))) doc_append_iter(result, NULL, &it);
  for (bson_iter_t it = doc_iter(changes); bson_iter_next(&it);)
    if (!BSON_ITER_HOLDS_NULL(&it)) doc_append_iter(result, NULL, &it);
  return result;
}

const char *client_cut_peer(struct arena *a, const bson_t *cut) {
  return doc_has(cut, "app") ? arena_printf(a, "app:%s", doc_str(cut, "app", "")) : "clients";
}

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
