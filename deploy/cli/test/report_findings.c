// Compares the findings with the baseline, and groups them into issues.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { FEW_LABELS = 3 };

bool finding_is_unhandled(const struct finding *f) {
  return !strcmp(f->kind->name, UNHANDLED_ERROR);
}

static void read_finding(const struct report *r, const bson_t *doc, struct finding *f) {
  struct arena *a = r->arena;
  *f = (struct finding){.source = doc,
                        .kind = kind_named(a, doc_str(doc, "kind", "")),
                        .ns = doc_str(doc, "ns", ""),
                        .explanation = doc_str(doc, "explanation", ""),
                        .remedy = doc_str(doc, "remedy", ""),
                        .group = finding_group(a, doc),
                        .operation = operation_text(a, doc),
                        .callers = all_callers_text(a, doc),
                        .app_names = joined_strings(a, doc, "appNames", SIZE_MAX),
                        .labels = joined_strings(a, doc, "labels", SIZE_MAX),
                        .few_labels = joined_strings(a, doc, "labels", FEW_LABELS),
                        .count = doc_i64(doc, "count", 1)};
  sites_add(a, &f->sites, doc);
  const struct baseline *baseline = r->settings->baseline;
  f->known = baseline && baseline_has(baseline, doc, f->group);
  // Without a baseline, newer checks are lenient only in the kinds of run that existed before those checks.
  bool all_checks = !baseline && (r->plain_set || doc_has(part_at(a, r->source, "chaos.counts"), "conflicts"));
  const struct collection_summary *c = map_gets(r->collection_of, f->ns);
  f->fails = !f->known && report_settings_fails_on(r->settings, f->kind->name) &&
             (all_checks || !baseline_predates(baseline, doc, c ? c->key : NULL));
  f->fails |= !f->known && finding_is_unhandled(f); // --errors is itself the request to fail
}

// The router orders the findings by kind and then by count. This keeps that order otherwise.
static void put_new_findings_first(struct report *r) {
  const struct finding *given = arena_memdup(r->arena, r->findings, r->n_findings * sizeof *given);
  struct finding *next = r->findings;
  for (size_t start = 0, end = 0; start < r->n_findings; start = end) {
    while (end < r->n_findings && !strcmp(given[end].kind->name, given[start].kind->name)) end++;
    for (size_t i = start; i < end; i++)
      if (!given[i].known) *next++ = given[i];
    for (size_t i = start; i < end; i++)
      if (given[i].known) *next++ = given[i];
  }
}

// --- issues ---

bool finding_is_of_probe(const struct report *r, const struct finding *f) {
  const struct collection_summary *c = map_gets(r->collection_of, f->ns);
  return c && c->is_probe && f->kind->depends_on_key;
}

static struct issue *begin_issue(struct report *r, const struct finding *f, const struct collection_summary *c) {
  struct issue *issue = &r->issues[r->n_issues++];
  *issue = (struct issue){.first = f, .collection = c, .ns = c ? c->ns : f->ns, .known = f->known, .fails = f->fails};
  issue->of_probe = finding_is_of_probe(r, f);
  issue->is_clean_up = !strcmp(f->kind->name, "broadcast-write"); // until a variant with a filter joins it
  return issue;
}

// Findings belong together if they have the same identity, or if the same line and callers send them most often.
static void group_findings(struct report *r) {
  struct arena *a = r->arena;
  struct map *issues = map_in_arena(a), *variants = map_in_arena(a);
  r->issues = arena_zalloc(a, r->n_findings * sizeof *r->issues);
  for (const struct finding *f = r->findings; f < r->findings + r->n_findings; f++) {
    const struct collection_summary *c = map_gets(r->collection_of, f->ns);
    const char *scope = arena_printf(a, "%d%d %p %s %s", f->known, f->fails, (const void *)c, f->kind->name,
                                     doc_str(f->source, "cause", ""));
    const char *group = arena_printf(a, "%s %s", scope, f->group);
    const char *line = f->sites.n ? arena_printf(a, "%s %s:%lld %s", scope, f->sites.all->file,
                                                 (long long)f->sites.all->line, callers_text(a, f->source))
                                  : group;
    struct issue *issue = map_gets(issues, line);
    if (!issue) issue = map_gets(issues, group);
    if (!issue) issue = begin_issue(r, f, c);
    (void)map_puts(issues, line, issue);
    (void)map_puts(issues, group, issue);
    issue->is_clean_up &= !strcmp(f->operation, "deleteMany {}");
    issue->count += f->count;
    issue->findings++;
    issue->variants += !map_puts(variants, arena_printf(a, "%p %s", (void *)issue, f->operation), issue);
    sites_add(a, &issue->sites, f->source);
  }
}

void read_findings(struct report *r) {
  const bson_t **all = array_docs(r->arena, r->source, "findings", &r->n_findings);
  r->findings = arena_zalloc(r->arena, r->n_findings * sizeof *r->findings);
  for (size_t i = 0; i < r->n_findings; i++) {
    read_finding(r, all[i], &r->findings[i]);
    r->n_known += r->findings[i].known;
    r->n_failing += r->findings[i].fails;
    r->n_unhandled += finding_is_unhandled(&r->findings[i]);
    r->n_new_unhandled += finding_is_unhandled(&r->findings[i]) && !r->findings[i].known;
  }
  put_new_findings_first(r);
  group_findings(r);
}

bool issue_is_urgent(const struct issue *issue) {
  return issue->fails || !(issue->known || issue->of_probe || issue->is_clean_up);
}

size_t report_most_urgent(const struct report *r, size_t limit, const struct issue **out, size_t *omitted) {
  bool *chosen = arena_zalloc(r->arena, r->n_issues + 1);
  size_t n = 0;
  for (int failing = 1; failing >= 0; failing--) {
    // Each round takes the next issue of each kind.
    for (size_t before = SIZE_MAX; n < limit && n != before;) {
      const struct kind *taken = NULL;
      before = n;
      for (size_t i = 0; i < r->n_issues && n < limit; i++) {
        const struct issue *issue = &r->issues[i];
        if (chosen[i] || !issue_is_urgent(issue) || issue->fails != failing || issue->first->kind == taken) continue;
        taken = issue->first->kind;
        chosen[i] = true;
        n++;
      }
    }
  }
  *omitted = 0;
  for (int failing = 1; failing >= 0; failing--) {
    for (size_t i = 0; i < r->n_issues; i++) {
      if (r->issues[i].fails != failing) continue;
      if (chosen[i]) *out++ = &r->issues[i];
      *omitted += !chosen[i] && issue_is_urgent(&r->issues[i]);
    }
  }
  return n;
}

const char *issue_text(struct arena *a, const struct issue *issue) {
  const char *more =
      issue->variants > 1 ? arena_printf(a, " and %s", text_count(a, issue->variants - 1, "variant")) : "";
  return arena_printf(a, "%s %s%s", issue->ns, issue->first->operation, more);
}

const char *issue_place(struct arena *a, const struct issue *issue) {
  const char *site = sites_text(a, &issue->sites, 1), *callers = issue->first->callers;
  return arena_printf(a, "%s%s%s", site, *site && *callers ? ", " : "", callers);
}

const char *issue_advice(struct arena *a, const struct issue *issue) {
  const struct finding *f = issue->first;
  return f->kind->advice ? f->kind->advice : arena_printf(a, "%s %s", f->explanation, f->remedy);
}
