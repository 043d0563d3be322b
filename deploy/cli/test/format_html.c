// Writes the report as one HTML page without scripts.
#include <string.h>

#include "deploy/cli/markup.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/text.h"

enum { URGENT_ISSUES = 8, SHOWN_SITES = 5 };

const char report_html_head[] =
    "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
    "<style>\n"
    ":root { color-scheme: light dark; --line: #8884; --failing: light-dark(#b3261e, #ff8a80); }\n"
    "body { font: 15px/1.5 system-ui, sans-serif; max-width: 75rem; margin: 2rem auto; padding: 0 1rem; }\n"
    "h1 { margin-bottom: 0; } h2 { margin: 2rem 0 .5rem; } h3 { margin: 1.5rem 0 0; } p { margin: .3rem 0; }\n"
    "a { color: light-dark(#0b57d0, #8ab4f8); text-decoration: none; } a:hover { text-decoration: underline; }\n"
    "table { border-collapse: collapse; width: 100%; table-layout: fixed; }\n"
    "th, td { border-bottom: 1px solid var(--line); padding: .4rem .6rem; text-align: left; vertical-align: top; }\n"
    "td, li { overflow-wrap: anywhere; unicode-bidi: isolate; } td p { margin: 0 0 .2rem; } ol li { margin: .3rem 0; "
    "}\n"
    "tr:target { background: #fc03; } code { font: 13px ui-monospace, monospace; } summary { cursor: pointer; }\n"
    ".tiles { display: flex; flex-wrap: wrap; gap: .7rem; margin: 1rem 0; }\n"
    ".tile { border: 1px solid var(--line); border-radius: .5rem; padding: .5rem 1rem; color: inherit; }\n"
    ".tile b { display: block; font-size: 1.6rem; line-height: 1.2; }\n"
    ".bar { display: flex; margin-bottom: .3rem; height: .7rem; border-radius: .2rem; overflow: hidden; background: "
    "var(--line); }\n"
    ".targeted { background: #2a9d8f; } .several { background: #e9c46a; } .broadcast { background: #e76f51; }\n"
    ".swatch { display: inline-block; width: .7rem; height: .7rem; border-radius: .2rem; margin: 0 .3rem 0 .8rem; }\n"
    ".count { width: 5.5rem; text-align: right; } .wide { width: 42%; } .small { font-size: 13px; }\n"
    ".failing { color: var(--failing); font-weight: 600; } .minor { opacity: .7; }\n"
    "@media (max-width: 45rem) { th { display: none; } td { display: block; border: 0; padding: .1rem 0; }\n"
    "  tr { display: block; border-bottom: 1px solid var(--line); padding: .4rem 0; } .count { text-align: left; } }\n"
    "</style>\n";

static const char *html(const struct report *r, const char *text) {
  return text_html(r->arena, text);
}

static void add_list(const struct report *r, struct buf *out, const char *const *items, const char *tag) {
  buf_printf(out, "<ul>\n");
  for (; *items; items++) buf_printf(out, "<li><%s>%s</%s></li>\n", tag, html(r, *items), tag);
  buf_printf(out, "</ul>\n");
}

// --- the summary ---

static void add_tiles(const struct report *r, struct buf *out) {
  int64_t keys = 0, others = 0;
  buf_printf(out, "<div class=\"tiles\">\n");
  for (size_t start = 0, end = 0; start < r->n_issues; start = end) {
    const struct kind_description *kind = r->issues[start].first->kind;
    size_t n = 0;
    for (; end < r->n_issues && r->issues[end].first->kind == kind; end++) n += issue_is_urgent(&r->issues[end]);
    if (n)
      buf_printf(out, "<a class=\"tile\" href=\"#kind-%s\"><b>%zu</b>%s</a>\n", html(r, kind->name), n,
                 html(r, kind->title));
  }
  for (size_t i = 0; i < r->n_issues; i++) others += !issue_is_urgent(&r->issues[i]);
  if (others)
    buf_printf(out, "<a class=\"tile minor\" href=\"#findings\"><b>%lld</b>In the baseline, or clean-up</a>\n",
               (long long)others);
  for (size_t i = 0; i < r->n_collections; i++) keys += r->collections[i].has_better_key;
  buf_printf(out, "</div>\n");
  if (r->advises_keys)
    buf_printf(out, "<p><a href=\"#keys\">%s</a></p>\n", text_count(r->arena, keys, "suggested shard key"));
}

static void add_summary(const struct report *r, struct buf *out) {
  const struct issue *urgent[URGENT_ISSUES];
  size_t omitted, n = report_most_urgent(r, URGENT_ISSUES, urgent, &omitted);
  if (r->missing) buf_printf(out, "<p class=\"failing\">%s</p>\n", html(r, r->missing));
  if (r->incomplete) buf_printf(out, "<p class=\"failing\">%s</p>\n", html(r, r->incomplete));
  if (r->warning) buf_printf(out, "<p class=\"failing\">%s</p>\n", html(r, r->warning));
  buf_printf(out, "<p>%s. <span%s>%s</span> %s</p>\n", r->headline, report_fails(r) ? " class=\"failing\"" : "",
             html(r, r->verdict), r->uncounted ? html(r, r->uncounted) : "");
  for (const char *const *gap = r->gaps; *gap; gap++) buf_printf(out, "<p>%s</p>\n", html(r, *gap));
  if (r->errors) buf_printf(out, "<p>%s</p>\n", html(r, r->errors));
  if (r->chaos) buf_printf(out, "<p>%s</p>\n", html(r, r->chaos));
  if (r->chaos_advice) buf_printf(out, "<p>%s</p>\n", html(r, r->chaos_advice));
  if (r->untested) buf_printf(out, "<p>%s</p>\n", html(r, r->untested));
  if (r->failure) buf_printf(out, "<p class=\"failing\">%s</p>\n", html(r, r->failure));
  if (r->n_causes) buf_printf(out, "<ol>\n");
  for (const struct cause *c = r->causes; c < r->causes + r->n_causes; c++)
    buf_printf(out, "<li>%s. %s</li>\n", html(r, cause_text(r->arena, c)), html(r, c->advice ? c->advice : ""));
  if (r->n_causes) buf_printf(out, "</ol>\n");
  add_tiles(r, out);
  if (!n) return;
  buf_printf(out, "<h2>Fix first</h2>\n<ol>\n");
  for (size_t i = 0; i < n; i++) {
    buf_printf(out, "<li><a href=\"#finding-%td\">%s</a> <code><b>%s</b> %s</code></li>\n", urgent[i] - r->issues,
               html(r, urgent[i]->first->kind->title), html(r, issue_place(r->arena, urgent[i])),
               html(r, issue_text(r->arena, urgent[i])));
  }
  buf_printf(out, "</ol>\n");
  if (omitted) buf_printf(out, "<p><a href=\"#findings\">%zu more</a></p>\n", omitted);
}

// --- collections ---

static void add_bar(struct buf *out, const char *label, int64_t all, int64_t targeted, int64_t broadcast) {
  const struct {
    const char *name;
    int64_t n;
  } parts[] = {{"targeted", targeted}, {"several", all - targeted - broadcast}, {"broadcast", broadcast}};
  buf_printf(out, "<p class=\"small\">%s: %lld targeted, %lld broadcast</p><div class=\"bar\">", label,
             (long long)targeted, (long long)broadcast);
  for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
    if (parts[i].n > 0)
      buf_printf(out, "<span class=\"%s\" style=\"width: %.1f%%\"></span>", parts[i].name,
                 100.0 * (double)parts[i].n / (double)all);
  }
  buf_printf(out, "</div>");
}

// Links to the first issue of each kind.
static void add_links(const struct report *r, struct buf *out, const struct collection_summary *c) {
  for (size_t i = 0; i < r->n_issues; i++) {
    const struct issue *first = &r->issues[i];
    size_t n = 0;
    if (first->collection != c) continue;
    for (; i < r->n_issues && r->issues[i].first->kind == first->first->kind; i++) n += r->issues[i].collection == c;
    buf_printf(out, "<p class=\"small\"><a href=\"#finding-%td\">%zu %s</a></p>", first - r->issues, n,
               html(r, first->first->kind->name));
    i--;
  }
}

static void add_collection(const struct report *r, struct buf *out, const struct collection_summary *c) {
  buf_printf(out, "<tr id=\"collection-%td\"><td><code><b>%s</b></code><p class=\"small minor\">%s</p>",
             c - r->collections, html(r, c->ns), html(r, c->sharding));
  add_links(r, out, c);
  buf_printf(out, "</td><td>");
  if (c->is_sharded && c->operations)
    add_bar(out, c->is_probe ? "Default key" : "Current key", c->operations, c->targeted_now, c->broadcast_now);
  if (c->has_better_key) add_bar(out, "Suggested key", c->operations, c->targeted, c->broadcast);
  if (!c->is_sharded && !c->has_better_key && c->operations)
    buf_printf(out, "<p class=\"small\">Unsharded: %s</p><div class=\"bar\"></div>",
               text_count(r->arena, c->operations, "operation"));
  buf_printf(out, "</td><td><p%s>%s</p>", c->lacks_operations ? " class=\"minor\"" : "", html(r, c->advice));
  for (const char *const *detail = c->details; *detail; detail++)
    buf_printf(out, "<p class=\"small\">%s</p>", html(r, *detail));
  if (c->remaining[0]) {
    buf_printf(out, "<details class=\"small\"><summary>Operations without the key</summary>");
    add_list(r, out, c->remaining, "code");
    buf_printf(out, "</details>");
  }
  buf_printf(out, "</td></tr>\n");
}

static void add_collections(const struct report *r, struct buf *out) {
  buf_printf(
      out,
      "<h2 id=\"keys\">Shard keys</h2>\n<p class=\"small\">The bars show the application's reads, updates and deletes:"
      "<span class=\"swatch targeted\"></span>one key value<span class=\"swatch several\"></span>several values"
      "<span class=\"swatch broadcast\"></span>every shard</p>\n"
      "<table>\n<tr><th>Collection</th><th>Operations</th><th class=\"wide\">Advice</th></tr>\n");
  for (size_t i = 0; i < r->n_collections; i++) add_collection(r, out, &r->collections[i]);
  buf_printf(out, "</table>\n");
}

// --- findings ---

static void add_issue(const struct report *r, struct buf *out, const struct issue *issue, const char *explained) {
  struct arena *a = r->arena;
  buf_printf(out, "<tr id=\"finding-%td\"><td><code>%s</code>", issue - r->issues, html(r, issue_text(a, issue)));
  if (strcmp(issue_advice(a, issue), explained) != 0)
    buf_printf(out, "<p class=\"small\">%s</p>", html(r, issue_advice(a, issue)));
  if (*issue_status(issue))
    buf_printf(out, "<p class=\"small %s\">%s</p>", issue->fails ? "failing" : "minor", issue_status(issue));
  buf_printf(out, "</td><td><code>%s</code><p class=\"small minor\">%s</p></td><td class=\"count\">%s</td></tr>\n",
             html(r, sites_text(a, &issue->sites, SHOWN_SITES)), html(r, issue_origin(a, issue)),
             text_count(a, issue->count, NULL));
}

static void add_issues(const struct report *r, struct buf *out) {
  const struct kind_description *kind = NULL;
  const char *explained = "";
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
    if (!kind) buf_printf(out, "<h2 id=\"findings\">Findings</h2>\n");
    if (issue->first->kind != kind) {
      if (kind) buf_printf(out, "</table>\n");
      kind = issue->first->kind;
      explained = issue_advice(r->arena, issue);
      buf_printf(out, "<h3 id=\"kind-%s\">%s <code class=\"minor\">%s</code></h3>\n<p>%s</p>\n", html(r, kind->name),
                 html(r, kind->title), html(r, kind->name), html(r, explained));
      buf_printf(out,
                 "<table>\n<tr><th>Operation</th><th class=\"wide\">Source</th><th class=\"count\">Count</th></tr>\n");
    }
    add_issue(r, out, issue, explained);
  }
  if (kind) buf_printf(out, "</table>\n");
}

static void add_section(const struct report *r, struct buf *out, const char *heading, const char *const *items) {
  if (!*items) return;
  buf_printf(out, "<h2>%s</h2>\n", heading);
  add_list(r, out, items, "span");
}

void format_html(const struct report *r, struct buf *out) {
  buf_printf(out, "%s<title>%s</title>\n</head>\n<body>\n<h1>%s</h1>\n", report_html_head, r->title, r->title);
  add_summary(r, out);
  if (r->advises_keys) add_collections(r, out);
  add_issues(r, out);
  add_section(r, out, "Notes", r->notes);
  add_section(r, out, r->errors ? "Spared by the baseline" : "Spared by chaos", r->spared);
  add_section(r, out, "Queries of the tests (not counted)", r->of_tests);
  add_section(r, out, "Injected faults", r->events);
  buf_printf(out, "</body>\n</html>\n");
}
