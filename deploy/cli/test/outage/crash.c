#include "deploy/cli/test/outage/crash.h"

#include "common/workload/error_journal.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/errors/escapes.h"
#include "deploy/cli/text.h"

struct search {
  struct arena *arena;
  const char *text;
};

static void take_entry(void *search, const bson_t *entry) {
  struct search *s = search;
  struct arena *a = s->arena;
  const char *problem = doc_has(entry, "crash") ? escape_problem(a, entry) : NULL;
  if (!problem) return;
  const char *code = doc_str(part_at(a, entry, doc_has(entry, "emitter") ? "creator" : "site"), "code", "");
  s->text = arena_printf(a, "An error that reached no handler %s:\n  %s%s%s\n",
                         doc_bool(entry, "crash", false) ? "ended its process" : "preceded the exit",
                         text_plain(a, problem), *code ? ":\n      " : ".", text_plain(a, code));
}

const char *crash_text(struct arena *a, const char *run) {
  __attribute__((cleanup(error_journal_close))) struct error_journal journal = {.fd = -1};
  struct search s = {.arena = a};
  if (error_journal_open(&journal, run, false)) error_journal_read(&journal, take_entry, &s);
  return s.text;
}
