// Writes the report as JUnit XML and Markdown.
#include <string.h>

#include "deploy/cli/junit.h"
#include "deploy/cli/markup.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/reading.h"

enum { URGENT_ISSUES = 8, SHOWN_SITES = 5 };

const char *issue_status(const struct issue *issue) {
  return issue->fails ? "fails the run" : issue->known ? "in the baseline" : "";
}

// Returns the sentences of a list that ends with NULL as one paragraph.
static const char *paragraph(const struct report *r, const char *const *sentences) {
  const char *text = "";
  for (; *sentences; sentences++) text = arena_printf(r->arena, "%s%s%s", text, *text ? " " : "", *sentences);
  return text;
}

const char *issue_origin(struct arena *a, const struct issue *issue) {
  const struct finding *f = issue->first;
  const char *text =
      *f->callers ? arena_printf(a, " %s: %s.", issue->sites.n > 1 ? "The first line" : "Source", f->callers) : "";
  if (*f->labels) text = arena_printf(a, "%s Labels: %s.", text, f->labels);
  if (*f->app_names) text = arena_printf(a, "%s Applications: %s.", text, f->app_names);
  return *text ? text + 1 : text;
}

// --- JUnit XML ---

// Without --failOn, a new finding is a failure, so that a CI server shows it.
static bool is_junit_failure(const struct report *r, const struct issue *issue) {
  return r->settings->fail_on[0] ? issue->fails : !issue->known;
}

static void junit_add_issue(const struct report *r, struct junit_suite *suite, const struct issue *issue) {
  struct arena *a = r->arena;
  const struct finding *f = issue->first;
  const char *name =
      finding_is_unhandled(f) ? f->group : arena_printf(a, "%s %s %s", f->kind->name, f->ns, f->operation);
  const char *sites = issue->sites.n && !finding_is_unhandled(f)
                          ? arena_printf(a, "Sent by %s. ", sites_text(a, &issue->sites, SHOWN_SITES))
                          : "";
  const char *details = arena_printf(a, "%s %s Count: %lld. %s%s", f->explanation, f->remedy, (long long)issue->count,
                                     sites, issue_origin(a, issue));
  const char *excuse = f->known ? "The baseline has this finding." : "This kind does not fail the run.";
  bool fails = is_junit_failure(r, issue);
  junit_add_case(suite, &(struct junit_case){f->kind->name, name, fails ? f->kind->name : NULL, !fails,
                                             fails ? f->explanation : excuse, details});
}

static const char *const *junit_output(const struct report *r) {
  struct arena *a = r->arena;
  struct sentences lines = {};
  const char *const closing[] = {r->errors, r->chaos, r->chaos_advice, r->untested, r->verdict};
  if (r->incomplete) sentences_add(a, &lines, r->incomplete);
  if (r->warning) sentences_add(a, &lines, r->warning);
  sentences_add(a, &lines, arena_printf(a, "%s.", r->headline));
  for (const char *const *gap = r->gaps; *gap; gap++) sentences_add(a, &lines, *gap);
  for (const char *const *line = r->of_tests; *line; line++)
    sentences_add(a, &lines, arena_printf(a, "Not counted: %s", *line));
  for (const char *const *note = r->notes; *note; note++) sentences_add(a, &lines, *note);
  for (size_t i = 0; i < sizeof closing / sizeof *closing; i++)
    if (closing[i]) sentences_add(a, &lines, closing[i]);
  return sentences_finish(a, &lines);
}

void format_junit(const struct report *r, struct buf *out) {
  struct junit_suite suite = {r->arena, r->title};
  if (r->missing)
    junit_add_case(&suite,
                   &(struct junit_case){"records", "complete records", "missing-records", .message = r->missing});
  if (r->incomplete)
    junit_add_case(&suite,
                   &(struct junit_case){"errors", "untried operations", .is_skipped = true, .message = r->incomplete});
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++) {
    const char *summary =
        !r->advises_keys ? "" : arena_printf(r->arena, "%s. %s %s", c->sharding, c->advice, paragraph(r, c->details));
    junit_add_case(&suite, &(struct junit_case){"collections", c->ns, .output = summary});
  }
  for (size_t i = 0; i < r->n_issues; i++) junit_add_issue(r, &suite, &r->issues[i]);
  junit_finish(&suite, junit_output(r), out);
}

// --- Markdown ---

static const char *markdown(const struct report *r, const char *text) {
  return text_markdown(r->arena, text);
}

static void markdown_add_summary(const struct report *r, struct buf *out) {
  const struct issue *urgent[URGENT_ISSUES];
  size_t omitted, n = report_most_urgent(r, URGENT_ISSUES, urgent, &omitted);
  buf_printf(out, "# %s\n\n", r->title);
  if (r->missing) buf_printf(out, "**%s**\n\n", markdown(r, r->missing));
  if (r->incomplete) buf_printf(out, "**%s**\n\n", markdown(r, r->incomplete));
  if (r->warning) buf_printf(out, "**%s**\n\n", markdown(r, r->warning));
  buf_printf(out, "%s. %s %s\n", r->headline, r->verdict, r->uncounted ? markdown(r, r->uncounted) : "");
  for (const char *const *gap = r->gaps; *gap; gap++) buf_printf(out, "\n%s\n", markdown(r, *gap));
  if (r->errors) buf_printf(out, "\n%s\n", markdown(r, r->errors));
  if (r->chaos) buf_printf(out, "\n%s\n", markdown(r, r->chaos));
  if (r->chaos_advice) buf_printf(out, "\n%s\n", markdown(r, r->chaos_advice));
  if (r->untested) buf_printf(out, "\n%s\n", markdown(r, r->untested));
  if (r->failure) buf_printf(out, "\n**%s**\n%s", r->failure, r->n_causes ? "\n" : "");
  for (const struct cause *c = r->causes; c < r->causes + r->n_causes; c++)
    buf_printf(out, "- %s. %s\n", markdown(r, cause_text(r->arena, c)), markdown(r, c->advice ? c->advice : ""));
  if (n) buf_printf(out, "\n## Fix first\n\n| | Problem | Source | Operation |\n| ---: | --- | --- | --- |\n");
  for (size_t i = 0; i < n; i++)
    buf_printf(out, "| %zu | %s | %s | %s |\n", i + 1, markdown(r, urgent[i]->first->kind->title),
               markdown(r, issue_place(r->arena, urgent[i])), markdown(r, issue_text(r->arena, urgent[i])));
}

static void markdown_add_issues(const struct report *r, struct buf *out) {
  struct arena *a = r->arena;
  const struct kind_description *kind = NULL;
  const char *explained = "";
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
    if (!kind) buf_printf(out, "\n## Findings\n");
    if (issue->first->kind != kind) {
      kind = issue->first->kind;
      explained = kind->advice ? kind->advice : issue->first->remedy;
      buf_printf(out, "\n### %s\n\n%s. %s\n\n| Operation | Source | Count | Remarks |\n| --- | --- | ---: | --- |\n",
                 markdown(r, kind->name), markdown(r, kind->title), markdown(r, explained));
    }
    const struct finding *f = issue->first;
    const char *own = kind->advice ? "" : !strcmp(f->remedy, explained) ? f->explanation : issue_advice(a, issue);
    buf_printf(out, "| %s | %s | %lld | %s%s |\n", markdown(r, issue_text(a, issue)),
               markdown(r, sites_text(a, &issue->sites, SHOWN_SITES)), (long long)issue->count,
               *issue_status(issue) ? arena_printf(a, "**(%s)** ", issue_status(issue)) : "",
               markdown(r, arena_printf(a, "%s %s", own, issue_origin(a, issue))));
  }
}

static void markdown_add_section(const struct report *r, struct buf *out, const char *heading,
                                 const char *const *items) {
  if (*items) buf_printf(out, "\n## %s\n\n", heading);
  for (; *items; items++) buf_printf(out, "- %s\n", markdown(r, *items));
}

static void markdown_add_collections(const struct report *r, struct buf *out) {
  if (r->n_collections)
    buf_printf(out,
               "\n## Collections\n\n| Collection | Shard key | Operations | Advice |\n| --- | --- | ---: | --- |\n");
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++)
    buf_printf(out, "| %s | %s | %lld | %s %s |\n", markdown(r, c->ns), markdown(r, c->sharding),
               (long long)c->operations, markdown(r, c->advice), markdown(r, paragraph(r, c->details)));
}

void format_markdown(const struct report *r, struct buf *out) {
  markdown_add_summary(r, out);
  if (r->advises_keys) markdown_add_collections(r, out);
  markdown_add_issues(r, out);
  markdown_add_section(r, out, r->errors ? "Spared by the baseline" : "Spared by chaos", r->spared);
  markdown_add_section(r, out, "Queries of the tests (not counted)", r->of_tests);
  markdown_add_section(r, out, "Injected faults", r->faults);
  if (r->notes[0]) buf_printf(out, "\n## Notes\n\n");
  for (const char *const *note = r->notes; *note; note++) buf_printf(out, "- Note: %s\n", markdown(r, *note));
}
