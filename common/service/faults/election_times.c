#include "common/service/faults/election_times.h"

#include "common/bson/doc.h"

static const char exit_field[] = "electionAfterExitMs", silence_field[] = "electionAfterSilenceMs";
static int64_t after_exit_ms, after_silence_ms;

void election_times_note(int64_t exit_ms, int64_t silence_ms) {
  after_exit_ms = exit_ms;
  after_silence_ms = silence_ms;
}

void election_times_append(bson_t *faults) {
  if (!after_silence_ms) return;
  BSON_APPEND_INT64(faults, exit_field, after_exit_ms);
  BSON_APPEND_INT64(faults, silence_field, after_silence_ms);
}

int64_t election_times_read(const bson_t *faults, bool exited) {
  return doc_i64(faults, exited ? exit_field : silence_field, 0);
}
