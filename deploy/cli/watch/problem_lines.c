#include "deploy/cli/watch/problem_lines.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"

static void print_commands(struct arena *a, const bson_t *problem) {
  const char *command;
  for (struct array_reader r = array_at(problem, "commands"); array_next_str(&r, &command);)
    (void)printf("  %s\n", text_plain(a, command));
  (void)fflush(stdout);
}

void problems_print(struct arena *a, const bson_t *status) {
  bson_t problem;
  for (struct array_reader r = array_at(status, "problems"); array_next_doc(&r, &problem);) {
    (void)puts("");
    output_summary(&(struct output){0}, NULL, doc_str(&problem, "text", ""));
    print_commands(a, &problem);
  }
}

// The text does not count, because its numbers and examples change while the problem lasts.
static bool is_same(const bson_t *one, const bson_t *other) {
  static const char *const fields[] = {"kind", "set", "name", "ns"};
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    if (strcmp(doc_str(one, fields[i], ""), doc_str(other, fields[i], "")) != 0) return false;
  return true;
}

static bool lists(const bson_t *doc, const bson_t *problem) {
  bson_t each;
  for (struct array_reader r = array_at(doc, "problems"); array_next_doc(&r, &each);)
    if (is_same(&each, problem)) return true;
  return false;
}

static const bson_t *event_fields(struct arena *a, const bson_t *problem, bool lasts) {
  bson_t *fields = arena_bson(a);
  bson_copy_to_excluding_noinit(problem, fields, "text", NULL);
  BSON_APPEND_BOOL(fields, "lasts", lasts);
  return fields;
}

// A problem also disappears when the daemon that reported it fails, so its end does not claim a repair.
void problems_report(struct arena *a, const struct output *out, const bson_t *current, bson_t *reported) {
  bson_t p;
  for (struct array_reader r = array_at(reported, "problems"); array_next_doc(&r, &p);)
    if (!lists(current, &p))
      output_event(out, "problem", event_fields(a, &p, false), "No longer reported: %s", doc_str(&p, "summary", ""));
  for (struct array_reader r = array_at(current, "problems"); array_next_doc(&r, &p);) {
    if (lists(reported, &p)) continue;
    output_event(out, "problem", event_fields(a, &p, true), "%s", doc_str(&p, "text", ""));
    if (!out->json) print_commands(a, &p);
  }
  bson_reinit(reported);
  (void)bson_concat(reported, current);
}
