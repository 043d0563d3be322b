// Writes the report as JUnit XML, Markdown and HTML.
#include <ctype.h>
#include <string.h>

#include "deploy/launcher/testing/formats.h"
#include "deploy/launcher/text.h"

// Escapes text for XML and HTML, both in content and in a quoted attribute.
static const char *xml(const struct report *r, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  for (const char *c = text_plain(r->arena, text); *c; c++) {
    const char *entity = *c == '&' ? "&amp;" : *c == '<' ? "&lt;" : *c == '>' ? "&gt;" : *c == '"' ? "&quot;" : NULL;
    if (entity)
      buf_printf(&out, "%s", entity);
    else
      buf_add_byte(&out, (uint8_t)*c);
  }
  return arena_strdup(r->arena, buf_str(&out));
}

static const char *status_of(const struct finding *f) {
  return f->fails ? "fails the run" : f->known ? "in the baseline" : "";
}

static bool starts_kind(const struct report *r, const struct finding *f) {
  return f == r->findings || strcmp(f->kind, f[-1].kind) != 0;
}

static bool ends_kind(const struct report *r, const struct finding *f) {
  return f + 1 == r->findings + r->n_findings || starts_kind(r, f + 1);
}

// Returns the sentences of a list that ends with NULL as one paragraph.
static const char *paragraph(const struct report *r, const char *const *sentences) {
  const char *text = "";
  for (; *sentences; sentences++) text = arena_printf(r->arena, "%s%s%s", text, *text ? " " : "", *sentences);
  return text;
}

// Returns the labels and application names of a finding as sentences.
static const char *origin_of(const struct report *r, const struct finding *f) {
  const char *labels = *f->labels ? arena_printf(r->arena, "Labels: %s.", f->labels) : "";
  return *f->app_names ? arena_printf(r->arena, "%s%sApplications: %s.", labels, *labels ? " " : "", f->app_names)
                       : labels;
}

// --- JUnit XML ---

// Without --failOn, every new finding is a failure, so that a CI server shows it.
static bool is_junit_failure(const struct report *r, const struct finding *f) {
  return r->settings->fail_on[0] ? f->fails : !f->known;
}

static void junit_add_finding(const struct report *r, struct buf *out, const struct finding *f) {
  struct arena *a = r->arena;
  const char *name = arena_printf(a, "%s %s %s", f->kind, f->ns, f->operation);
  const char *details =
      xml(r, arena_printf(a, "%s %s Count: %lld. %s", f->explanation, f->remedy, (long long)f->count, origin_of(r, f)));
  buf_printf(out, "    <testcase classname=\"shardlet.%s\" name=\"%s\">\n", xml(r, f->kind), xml(r, name));
  if (is_junit_failure(r, f))
    buf_printf(out, "      <failure type=\"%s\" message=\"%s\">%s</failure>\n", xml(r, f->kind), xml(r, f->explanation),
               details);
  else
    buf_printf(out, "      <skipped message=\"%s\"/>\n      <system-out>%s</system-out>\n",
               f->known ? "The baseline has this finding." : "--failOn does not name this kind.", details);
  buf_printf(out, "    </testcase>\n");
}

void format_junit(const struct report *r, struct buf *out) {
  size_t failures = 0;
  for (size_t i = 0; i < r->n_findings; i++) failures += is_junit_failure(r, &r->findings[i]);
  const char *totals =
      arena_printf(r->arena, "tests=\"%zu\" failures=\"%zu\" errors=\"0\"", r->n_findings + r->n_collections, failures);
  buf_printf(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"shardlet\" %s>\n", totals);
  buf_printf(out, "  <testsuite name=\"Sharding report\" %s skipped=\"%zu\">\n", totals, r->n_findings - failures);
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++) {
    const char *summary = arena_printf(r->arena, "%s. %s%s%s", c->sharding, c->targeting, *c->targeting ? ". " : "",
                                       paragraph(r, c->advice));
    buf_printf(out, "    <testcase classname=\"shardlet.collections\" name=\"%s\">\n", xml(r, c->ns));
    buf_printf(out, "      <system-out>%s</system-out>\n    </testcase>\n", xml(r, summary));
  }
  for (size_t i = 0; i < r->n_findings; i++) junit_add_finding(r, out, &r->findings[i]);
  buf_printf(out, "    <system-out>%s.\n", r->headline);
  for (const char *const *note = r->notes; *note; note++) buf_printf(out, "%s\n", xml(r, *note));
  if (r->chaos) buf_printf(out, "%s\n", xml(r, r->chaos));
  buf_printf(out, "%s</system-out>\n  </testsuite>\n</testsuites>\n", xml(r, r->verdict));
}

// --- Markdown ---

// Returns whether the character would start markup, an automatic link, an emoji code or a table cell. `text` is the
// start of the string. Text never starts a line, so block markup is no concern.
static bool is_markdown_syntax(const char *text, const char *c) {
  bool in_word = c > text && isalnum((unsigned char)c[-1]) && isalnum((unsigned char)c[1]);
  if (*c == '_') return !in_word;
  if (*c == ':') return c[1] && c[1] != ' ';
  if (*c == '.') return c - text >= 3 && !strncasecmp(c - 3, "www", 3);
  return strchr("\\`*[]|~$@#", *c) != NULL;
}

static const char *markdown(const struct report *r, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  text = text_plain(r->arena, text);
  for (const char *c = text; *c; c++) {
    if (strchr("&<>", *c))
      buf_printf(&out, "%s", xml(r, (char[]){*c, 0}));
    else if (*c == '|')
      buf_printf(&out, "&#124;");
    else
      buf_printf(&out, is_markdown_syntax(text, c) ? "\\%c" : "%c", *c);
  }
  return arena_strdup(r->arena, buf_str(&out));
}

static void markdown_add_finding(const struct report *r, struct buf *out, const struct finding *f) {
  if (starts_kind(r, f))
    buf_printf(out,
               "\n### %s\n\n| Collection | Operation | Count | Explanation and remedy |\n| --- | --- | ---: | --- |\n",
               markdown(r, f->kind));
  const char *details = arena_printf(r->arena, "%s %s %s", f->explanation, f->remedy, origin_of(r, f));
  buf_printf(out, "| %s | %s | %lld | %s%s |\n", markdown(r, f->ns), markdown(r, f->operation), (long long)f->count,
             *status_of(f) ? arena_printf(r->arena, "**(%s)** ", status_of(f)) : "", markdown(r, details));
}

void format_markdown(const struct report *r, struct buf *out) {
  buf_printf(out, "# Sharding report\n\n%s. %s\n", r->headline, r->verdict);
  if (r->chaos) buf_printf(out, "\n%s\n", markdown(r, r->chaos));
  if (r->n_collections)
    buf_printf(out, "\n## Collections\n\n| Collection | Shard key | Targeting | Advice |\n| --- | --- | --- | --- |\n");
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++)
    buf_printf(out, "| %s | %s | %s | %s |\n", markdown(r, c->ns), markdown(r, c->sharding), c->targeting,
               markdown(r, paragraph(r, c->advice)));
  if (r->n_findings) buf_printf(out, "\n## Findings\n");
  for (size_t i = 0; i < r->n_findings; i++) markdown_add_finding(r, out, &r->findings[i]);
  if (r->notes[0]) buf_printf(out, "\n## Notes\n\n");
  for (const char *const *note = r->notes; *note; note++) buf_printf(out, "- Note: %s\n", markdown(r, *note));
}

// --- HTML ---

static const char html_head[] =
    "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
    "<title>Sharding report</title>\n<style>\n"
    ":root { color-scheme: light dark; --line: #8884; --failing: light-dark(#b3261e, #ff8a80); }\n"
    "body { font: 15px/1.5 system-ui, sans-serif; max-width: 75rem; margin: 2rem auto; padding: 0 1rem; }\n"
    "table { border-collapse: collapse; width: 100%; table-layout: fixed; }\n"
    "th, td { border-bottom: 1px solid var(--line); padding: .4rem .6rem; text-align: left; vertical-align: top; }\n"
    "td, li { overflow-wrap: anywhere; unicode-bidi: isolate; }\n"
    "td p { margin: 0 0 .2rem; }\n"
    "code { font: 13px ui-monospace, monospace; }\n"
    "summary { cursor: pointer; font-weight: 600; font-size: 1.1rem; margin: 1.2rem 0 .4rem; }\n"
    ".count { width: 4rem; text-align: right; } .wide { width: 42%; }\n"
    ".failing { color: var(--failing); font-weight: 600; } .origin, .known { opacity: .7; }\n"
    "</style>\n</head>\n<body>\n<h1>Sharding report</h1>\n";

static void html_add_collections(const struct report *r, struct buf *out) {
  if (!r->n_collections) return;
  buf_printf(out, "<h2>Collections</h2>\n<table>\n<tr><th>Collection</th><th>Shard key</th><th>Targeting</th>"
                  "<th>Advice</th></tr>\n");
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++)
    buf_printf(out, "<tr><td><code>%s</code></td><td>%s</td><td>%s</td><td>%s</td></tr>\n", xml(r, c->ns),
               xml(r, c->sharding), c->targeting, xml(r, paragraph(r, c->advice)));
  buf_printf(out, "</table>\n");
}

static void html_add_finding(const struct report *r, struct buf *out, const struct finding *f) {
  if (starts_kind(r, f))
    buf_printf(out,
               "<details open><summary>%s</summary>\n<table>\n<tr><th>Collection</th><th>Operation</th>"
               "<th class=\"count\">Count</th><th class=\"wide\">Explanation and remedy</th></tr>\n",
               xml(r, f->kind));
  buf_printf(out, "<tr><td><code>%s</code>", xml(r, f->ns));
  if (*status_of(f)) buf_printf(out, "<p class=\"%s\">%s</p>", f->fails ? "failing" : "known", status_of(f));
  buf_printf(out, "</td><td><code>%s</code></td><td class=\"count\">%s</td>", xml(r, f->operation),
             text_count(r->arena, f->count, NULL));
  buf_printf(out, "<td><p>%s</p><p>%s</p><p class=\"origin\">%s</p></td></tr>\n", xml(r, f->explanation),
             xml(r, f->remedy), xml(r, origin_of(r, f)));
  if (ends_kind(r, f)) buf_printf(out, "</table>\n</details>\n");
}

static void html_add_list(const struct report *r, struct buf *out, const char *heading, const char *const *items) {
  if (!*items) return;
  buf_printf(out, "<h2>%s</h2>\n<ul>\n", heading);
  for (; *items; items++) buf_printf(out, "<li>%s</li>\n", xml(r, *items));
  buf_printf(out, "</ul>\n");
}

void format_html(const struct report *r, struct buf *out) {
  buf_printf(out, "%s<p>%s. <span%s>%s</span></p>\n", html_head, r->headline, r->n_failing ? " class=\"failing\"" : "",
             xml(r, r->verdict));
  if (r->chaos) buf_printf(out, "<p>%s</p>\n", xml(r, r->chaos));
  html_add_collections(r, out);
  if (r->n_findings) buf_printf(out, "<h2>Findings</h2>\n");
  for (size_t i = 0; i < r->n_findings; i++) html_add_finding(r, out, &r->findings[i]);
  html_add_list(r, out, "Notes", r->notes);
  html_add_list(r, out, "Injected faults", r->events);
  buf_printf(out, "</body>\n</html>\n");
}
