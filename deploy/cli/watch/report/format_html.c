// Writes the report as one HTML page, whose first screen has the verdict, the picture and the table.
#include <stdlib.h>
#include <string.h>

#include "deploy/cli/markup.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/report/formats.h"
#include "deploy/cli/watch/report/picture.h"
#include "deploy/cli/watch/report/report.h"

enum { FIRST_PANELS = 3 };

// On a phone, a line's fault and its remarks take the whole width, and its figures keep their columns.
static const char style[] =
    "body { margin: 1rem auto; } h1 { font-size: 1.4rem; line-height: 1.3; margin: 0; overflow-wrap: anywhere; }\n"
    "h1.passed { color: light-dark(#146c2e, #6dd58c); } h2 { font-size: 1.15rem; } h4 { margin: .6rem 0 0; } ul { "
    "margin: .2rem 0; }\n"
    "table { table-layout: auto; margin-top: .6rem; font-size: 14px; font-variant-numeric: tabular-nums; }\n"
    "th, td { padding: .1rem .5rem; } td { border: 0; } tr { break-inside: avoid; } tr.first { border-top: 1px solid "
    "var(--line); }\n"
    ".n { text-align: right; white-space: nowrap; } .app { min-width: 6rem; } tr.over { background: #e76f5122; "
    "print-color-adjust: exact; }\n"
    "tr.over .remarks { color: var(--failing); font-weight: 600; } summary, p { overflow-wrap: anywhere; } details { "
    "margin: .3rem 0; }\n"
    "@media screen and (max-width: 45rem) { h1 { font-size: 1.15rem; } table, thead, tbody { display: block; "
    "font-size: 12px; }\n"
    "  tr { display: grid; grid-template-columns: minmax(0, 1.5fr) repeat(var(--figures), minmax(0, 1fr)); border: 0; "
    "padding: 0; }\n"
    "  th, td { display: block; border: 0; padding: .05rem .1rem; } .fault, .remarks { grid-column: 1 / -1; } .app { "
    "min-width: 0; }\n"
    "  td.fault { font-weight: 600; font-size: 13px; padding-top: .25rem; } th.fault, .fault:empty, .remarks:empty { "
    "display: none; } }\n"
    "@media screen and (max-width: 30rem) { th { font-weight: normal; } table, thead, tbody { font-size: 11px; } }\n"
    "@media print { th { display: table-cell; } td { display: table-cell; } tr { display: table-row; border-bottom: 0; "
    "} table { font-size: 11px; }\n"
    "  body { font-size: 12px; } summary { font-weight: 600; list-style: none; break-after: avoid; } "
    "details::details-content { content-visibility: visible; } }\n";

// --- the verdict and the picture ---

// The sentences about gaps follow the heading in a paragraph.
static void add_verdict(struct arena *a, const bson_t *report, struct buf *out) {
  const char *text = game_day_verdict(report), *gaps = strstr(text, ". " INCOMPLETE_TEXT);
  const char *class = !verdict_is_ok(report) ? "failing" : !strncmp(text, "PASSED", strlen("PASSED")) ? "passed" : "";
  buf_printf(out, "<h1 class=\"%s\">%s</h1>\n", class,
             text_html(a, gaps ? arena_strndup(a, text, (size_t)(gaps - text) + 1) : text));
  if (gaps) buf_printf(out, "<p>%s</p>\n", text_html(a, gaps + 2));
  buf_printf(out, "<p class=\"small minor\">%s</p>\n", text_html(a, run_summary(a, report)));
}

struct ranked_panel {
  struct picture_panel panel;
  bool exceeds;
  int64_t calls;
};

static int compare_panels(const void *left, const void *right) {
  const struct ranked_panel *a = left, *b = right;
  if (a->exceeds != b->exceeds) return b->exceeds - a->exceeds;
  return a->calls != b->calls ? (a->calls < b->calls ? 1 : -1) : strcmp(a->panel.name, b->panel.name);
}

// Puts the applications that have exceeded a limit first, and then the busiest.
static const struct picture_panel *panels_of(struct arena *a, const bson_t *report, const struct table *t,
                                             const struct call_series *series, size_t *n) {
  const bson_t **apps = array_docs(a, report, "applications", n);
  struct ranked_panel *ranked = arena_alloc(a, (*n + 1) * sizeof *ranked);
  struct picture_panel *panels = arena_alloc(a, (*n + 1) * sizeof *panels);
  for (size_t i = 0; i < *n; i++) {
    ranked[i] = (struct ranked_panel){
        {application_name(doc_str(apps[i], "app", "")), &series[i]}, false, doc_i64(apps[i], "calls", 0)};
    for (size_t line = i; line < t->n; line += *n) ranked[i].exceeds |= t->lines[line].exceeds;
  }
  qsort(ranked, *n, sizeof *ranked, compare_panels);
  for (size_t i = 0; i < *n; i++) panels[i] = ranked[i].panel;
  return panels;
}

// --- the table and the stories ---

static const char *class_of(enum column c) {
  return column_is_numeric(c) ? "n" : c == COLUMN_REMARKS ? "remarks" : column_names[c];
}

static void add_table(struct arena *a, const struct table *t, struct buf *out) {
  buf_printf(out, "<table style=\"--figures:%d\">\n<thead><tr>", COLUMN_BEFORE - COLUMN_CALLS + t->has_before);
  for (enum column c = 0; c < COLUMNS; c++)
    if (table_shows(t, c)) buf_printf(out, "<th class=%s>%s</th>", class_of(c), column_names[c]);
  buf_printf(out, "</thead>\n<tbody>\n");
  for (const struct table_line *l = t->lines; l < t->lines + t->n; l++) {
    const char *title = l->is_first ? text_html(a, l->cells[COLUMN_FAULT]) : "";
    if (l->is_first && l->number)
      title = arena_printf(a, "<a href=\"#incident-%zu\">%zu.</a> %s", l->number, l->number, title);
    buf_printf(out, "<tr class=\"%s%s\">", l->is_first ? "first" : "", l->exceeds ? " over" : "");
    for (enum column c = 0; c < COLUMNS; c++)
      if (table_shows(t, c))
        buf_printf(out, "<td class=%s>%s", class_of(c), c == COLUMN_FAULT ? title : text_html(a, l->cells[c]));
    buf_printf(out, "</tr>\n");
  }
  buf_printf(out, "</tbody></table>\n<p class=\"small minor\">%s</p>\n", text_html(a, t->legend));
}

// A link to an element inside opens the story.
static void add_story(struct arena *a, const struct table_line *l, struct buf *out) {
  struct story_section sections[STORY_SECTIONS];
  bool is_empty = true;
  story_of(a, l->part, sections);
  for (size_t i = 0; i < STORY_SECTIONS; i++) is_empty &= !*sections[i].items;
  if (is_empty) return;
  buf_printf(out, "<details><summary>%s%s</summary><div id=\"incident-%zu\">\n",
             l->number ? arena_printf(a, "%zu. ", l->number) : "", text_html(a, l->cells[COLUMN_FAULT]), l->number);
  for (const struct story_section *s = sections; s < sections + STORY_SECTIONS; s++) {
    if (!*s->items) continue;
    if (s->heading) buf_printf(out, "<h4>%s</h4>", s->heading);
    buf_printf(out, "<ul>\n");
    for (const char **item = s->items; *item; item++) buf_printf(out, "<li>%s</li>\n", text_html(a, *item));
    buf_printf(out, "</ul>\n");
  }
  buf_printf(out, "</div></details>\n");
}

static void add_gaps(struct arena *a, const bson_t *report, struct buf *out) {
  const bson_t **gap = array_docs(a, report, "gaps", nullptr);
  if (!*gap) return;
  buf_printf(out, "<details><summary>Gaps in the evidence</summary><ul>\n");
  for (; *gap; gap++) buf_printf(out, "<li>%s</li>\n", text_html(a, gap_text(a, *gap)));
  buf_printf(out, "</ul></details>\n");
}

void game_day_html(struct arena *a, const bson_t *report, const struct call_series *series, struct buf *out) {
  struct table t = table_of(a, report);
  size_t n;
  const struct picture_panel *panels = panels_of(a, report, &t, series, &n);
  buf_printf(out, "%s<title>Game day</title>\n<style>\n%s%s</style>\n</head>\n<body>\n", report_html_head,
             picture_style, style);
  add_verdict(a, report, out);
  picture_add(a, report, panels, BSON_MIN(n, FIRST_PANELS), out);
  buf_printf(out, "<p class=\"small minor\">Bands are faults. The upper plot has the completed calls a second, and red "
                  "dots for failed "
                  "ones. The lower plot has their median duration, and dots for the longest. Grey marks on the axis "
                  "are gaps in the evidence.</p>\n");
  add_table(a, &t, out);
  buf_printf(out, "<h2>What happened</h2>\n");
  for (const struct table_line *l = t.lines; l < t.lines + t.n; l++)
    if (l->is_first && !l->is_total) add_story(a, l, out);
  add_gaps(a, report, out);
  if (n > FIRST_PANELS) {
    buf_printf(out, "<details><summary>The picture for %s</summary>\n",
               text_count(a, (int64_t)(n - FIRST_PANELS), "further application"));
    picture_add(a, report, panels + FIRST_PANELS, n - FIRST_PANELS, out);
    buf_printf(out, "</details>\n");
  }
  buf_printf(out, "<p class=\"small minor\">%s</p>\n</body>\n</html>\n", text_html(a, method_text));
}
