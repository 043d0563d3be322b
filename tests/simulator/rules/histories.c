#include "tests/simulator/rules/histories.h"

#include <limits.h>

#include "tests/simulator/kernel/kernel.h"
#include "tests/simulator/rules/rules.h"

enum { RECENT_VOTES = 1024 };

static struct vote {
  int voter, candidate;
  uint64_t term;
} votes[RECENT_VOTES];
static size_t n_votes;

// The events stay in memory, so that saving them cannot change the run.
static struct set_events {
  char set[32];
  FILE *stream; // NULL if the place is free
  char *text;
  size_t length;
} sets[RULE_SETS];

void histories_add_vote(int voter, int candidate, uint64_t term) {
  votes[n_votes++ % RECENT_VOTES] = (struct vote){voter, candidate, term};
}

bool histories_has_vote(int voter, int candidate, uint64_t term) {
  for (const struct vote *v = votes; v < votes + RECENT_VOTES; v++)
    if (v->voter == voter && v->candidate == candidate && v->term == term) return true;
  return false;
}

void histories_add_event(const char *set, const char *json) {
  struct set_events *s = sets;
  while (s < sets + RULE_SETS && s->stream && strcmp(s->set, set) != 0) s++;
  if (s == sets + RULE_SETS) run_fail("the histories name more than %d replica sets", RULE_SETS);
  const char *separator = s->stream ? "," : "[";
  if (!s->stream) {
    (void)snprintf(s->set, sizeof s->set, "%s", set);
    s->stream = open_memstream(&s->text, &s->length);
    if (!s->stream) abort();
  }
  (void)fprintf(s->stream, "%s\n%s", separator, json);
}

static bool save_set(struct set_events *s, const char *folder) {
  char path[PATH_MAX];
  (void)snprintf(path, sizeof path, "%s/history-%s.json", folder, s->set);
  make_folders(path);
  FILE *file = fflush(s->stream) == 0 ? fopen(path, "w") : NULL;
  if (!file) return false;
  bool written = fwrite(s->text, 1, s->length, file) == s->length && fputs("\n]\n", file) >= 0;
  return fclose(file) == 0 && written;
}

bool histories_save(const char *folder) {
  for (struct set_events *s = sets; s < sets + RULE_SETS && s->stream; s++)
    if (!save_set(s, folder)) return false;
  return true;
}
