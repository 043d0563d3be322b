#include "deploy/cli/watch/report/report.h"

#include <math.h>
#include <string.h>
#include <time.h>

#include "common/base/arena_map.h"
#include "deploy/cli/markup.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/output.h"

static const char method[] =
    "A request counts if it failed, was retried after a failure, or took 100 ms. It is listed with an incident of that "
    "time, even if it had another cause. Each command counts, even if a retry "
    "has hidden its failure from your application. A write is in doubt if no record shows whether, or how far, it was "
    "applied. The time that a driver spends looking for a server is not recorded.";

struct page {
  struct arena *a;
  bool is_html;
  struct buf *out;
};

// --- sentences ---

static const char *time_of(struct arena *a, const bson_t *doc, const char *field) {
  return clock_text(a, doc_i64(doc, field, 0));
}

static const char *length_of(struct arena *a, const bson_t *doc) {
  long long ms = doc_i64(doc, "ms", 0);
  const char *length =
      ms < 120000 ? duration_text(a, ms) : arena_printf(a, "%lld min %lld s", ms / 60000, ms / 1000 % 60);
  return arena_printf(a, "%s%s", doc_bool(doc, "ended", true) ? "" : "at least ", length);
}

static const char *summary_text(struct arena *a, const bson_t *report) {
  char date[64];
  size_t n;
  (void)strftime(date, sizeof date, "%F at %T %Z",
                 localtime_r(&(time_t){doc_i64(report, "start", 0) / 1000}, &(struct tm){0}));
  (void)array_docs(a, report, "incidents", &n);
  const char *text = arena_printf(a, "The run began on %s and took %s, in %s mode. %s %s observed.", date,
                                  length_of(a, report), doc_str(report, "mode", ""),
                                  n ? text_count(a, (int64_t)n, "incident") : "No incident", n > 1 ? "were" : "was");
  if (doc_has(report, "interrupted")) text = join_sentences(a, text, "The run was interrupted.");
  if (!doc_has(report, "exitCode")) return text;
  return arena_printf(a, "%s The command exited with %lld.", text, (long long)doc_i64(report, "exitCode", 0));
}

static const char *application_text(struct arena *a, const bson_t *app) {
  static const char *const counts[][2] = {
      {"waited", "waited"}, {"failed", "failed"}, {"unfinished", "had no reply when last seen"}};
  struct bson_array parts = {.bson = arena_bson(a)};
  int64_t doubts = doc_i64(app, "inDoubt", 0);
  bson_t errors;
  for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
    int64_t n = doc_i64(app, counts[i][0], 0);
    bool has_errors = i == 1 && doc_doc(app, "errors", &errors);
    if (n)
      bson_array_add_str(&parts, arena_printf(a, "%s %s%s", text_count(a, n, parts.n ? NULL : "request"), counts[i][1],
                                              has_errors ? arena_printf(a, " (%s)", list_text(a, &errors)) : ""));
  }
  const char *name = doc_str(app, "app", "");
  return arena_printf(
      a, "%s: %s. The longest took %s.%s", *name ? name : "Clients without an appName", list_text(a, parts.bson),
      duration_text(a, doc_i64(app, "longestMs", 0)),
      doubts ? arena_printf(a, " %s %s in doubt.", text_count(a, doubts, "write"), doubts > 1 ? "are" : "is") : "");
}

// Returns the lines about an incident's requests. The list ends with NULL.
static const char **cost_lines(struct arena *a, const bson_t *incident) {
  size_t n;
  const bson_t **apps = array_docs(a, incident, "applications", &n);
  const char **lines = arena_zalloc(a, (n + 3) * sizeof *lines);
  for (size_t i = 0; i < n; i++) lines[i] = application_text(a, apps[i]);
  if (!n) lines[n++] = "No troubled request was recorded.";
  if (doc_has(incident, "gaps")) lines[n] = arena_printf(a, "Incomplete: %s", doc_str(incident, "gaps", ""));
  return lines;
}

static const char *gap_text(struct arena *a, const bson_t *gap) {
  return arena_printf(a, "For %s: %s", length_of(a, gap), doc_str(gap, "text", ""));
}

void game_day_print(struct arena *a, const bson_t *report) {
  const struct output out = {0};
  (void)puts("");
  output_summary(&out, NULL, summary_text(a, report));
  for (const bson_t **x = array_docs(a, report, "incidents", NULL); *x; x++) {
    (void)puts("");
    output_paragraph(time_of(a, *x, "start"), arena_printf(a, "%s %s (%s)", doc_str(*x, "fault", ""),
                                                           doc_str(*x, "reaction", ""), length_of(a, *x)));
    for (const char **line = cost_lines(a, *x); *line; line++) output_paragraph("", *line);
  }
  (void)puts("");
  for (const bson_t **app = array_docs(a, report, "outside.applications", NULL); *app; app++)
    output_paragraph("Otherwise", application_text(a, *app));
  for (const bson_t **gap = array_docs(a, report, "gaps", NULL); *gap; gap++)
    output_paragraph(time_of(a, *gap, "start"), gap_text(a, *gap));
}

// --- the timeline ---

enum { WIDTH = 1100, LEFT = 170, PLOT = 880, LANE = 64, TICKS = 8 };

static const char style[] =
    "<title>Game day</title>\n<style>\n"
    "svg { width: 100%; margin: 1rem 0 0; font-size: 14px; } text { fill: currentColor; } line { stroke: var(--line); "
    "}\n"
    "rect { fill: #e9c46a; opacity: .45; } rect.gap { fill: #888; opacity: .35; } .axis { font-size: 11px; opacity: "
    ".7; }\n"
    "path { stroke: #2a7ab9; stroke-width: 7; stroke-linecap: round; } path.failed { stroke: var(--failing); }\n"
    "th:nth-child(1) { width: 1.5rem; } th:nth-child(2), th:nth-child(5) { width: "
    "4.5rem; }\n"
    "th:nth-child(3) { width: 18%; } h2 { font-size: 1.15rem; } table { margin: 1rem 0; }\n"
    "</style>\n</head>\n<body>\n";

static int x_of(const struct run_record *r, int64_t at_ms) {
  return LEFT +
         (int)((double)PLOT * fmin(1, fmax(0, (double)(at_ms - r->start_ms) / (double)(r->end_ms - r->start_ms + 1))));
}

// The scale is logarithmic, from 10 ms at the bottom of a lane to 100 s at its top.
static int height_of(int64_t ms) {
  return LANE - 5 - (int)((LANE - 10) * fmin(1, log10(fmax(1, (double)ms / 10)) / 4));
}

static int top_of(struct map *tops, const char *lane) {
  const int *top = map_gets(tops, lane);
  return top ? *top : 0;
}

// Each position is drawn once, so the size of the picture does not grow with the number of requests.
static void add_dots(const struct page *p, const struct run_record *r, struct map *tops, bool failed) {
  uint8_t (*drawn)[WIDTH / 2] = arena_zalloc(p->a, (r->lanes.n + 1) * LANE / 2 * sizeof *drawn);
  buf_printf(p->out, "<path%s d=\"", failed ? " class=\"failed\"" : "");
  for (size_t i = 0; i < r->n_requests; i++) {
    const struct kept_request *k = &r->requests[i];
    int x = x_of(r, k->start_ms),
        y = top_of(tops, r->has_routers ? k->story->set : doc_str(r->lanes.bson, "0", "")) + height_of(k->ms);
    if ((*k->story->error != 0) != failed || drawn[y / 2][x / 2]) continue;
    drawn[y / 2][x / 2] = true;
    buf_printf(p->out, "M%d %dh0", x, y);
  }
  buf_printf(p->out, "\"/>\n");
}

static void add_band(const struct page *p, const struct run_record *r, const bson_t *span, int top, int height,
                     const char *text) {
  int64_t start_ms = doc_i64(span, "start", 0);
  int left = x_of(r, start_ms), right = x_of(r, start_ms + doc_i64(span, "ms", 0));
  buf_printf(p->out, "<rect%s x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\"><title>%s</title></rect>",
             doc_has(span, "lane") ? "" : " class=\"gap\"", left, top, BSON_MAX(right - left, 2), height,
             text_html(p->a, text));
}

static void add_timeline(const struct page *p, const struct run_record *r, const bson_t *report) {
  struct map *tops = map_in_arena(p->a);
  int bottom = 0, n = 0, *free_from = arena_zalloc(p->a, (r->lanes.n + 1) * sizeof *free_from);
  const char *lane;
  buf_printf(p->out, "<svg role=\"img\" aria-label=\"The timeline of the incidents\" viewBox=\"0 0 %d %d\">\n", WIDTH,
             (int)r->lanes.n * LANE + 32);
  for (struct array_reader lanes = array_at(report, "lanes"); array_next_str(&lanes, &lane); bottom += LANE) {
    (void)map_puts(tops, lane, arena_memdup(p->a, &bottom, sizeof bottom));
    buf_printf(p->out, "<text y=\"%d\">%s</text><line x2=\"%d\" y1=\"%d\" y2=\"%d\"/>", bottom + LANE / 2 + 5,
               text_html(p->a, lane), WIDTH, bottom + LANE, bottom + LANE);
    for (int ms = 100; ms <= 10000; ms *= 10)
      buf_printf(p->out, "<text class=\"axis\" x=\"%d\" y=\"%d\">%g s</text>", LEFT + PLOT + 12,
                 bottom + height_of(ms) + 4, ms / 1e3);
  }
  for (int i = 0; i <= TICKS; i++)
    buf_printf(p->out, "<text class=\"axis\" text-anchor=\"middle\" x=\"%d\" y=\"%d\">%s</text>\n",
               LEFT + PLOT * i / TICKS, bottom + 26,
               clock_text(p->a, r->start_ms + (r->end_ms - r->start_ms) * i / TICKS));
  for (const bson_t **gap = array_docs(p->a, report, "gaps", NULL); *gap; gap++)
    add_band(p, r, *gap, bottom + 2, 9, gap_text(p->a, *gap));
  for (const bson_t **x = array_docs(p->a, report, "incidents", NULL); *x; x++) {
    int top = top_of(tops, doc_str(*x, "lane", "")), left = x_of(r, doc_i64(*x, "start", 0));
    const char *kind = doc_str(*x, "kind", "");
    bool has_room = x_of(r, doc_i64(*x, "start", 0) + doc_i64(*x, "ms", 0)) - left > 7 * (int)strlen(kind) + 16;
    buf_printf(p->out, "<a href=\"#incident-%d\">", ++n);
    add_band(p, r, *x, top + 1, LANE - 2, doc_str(*x, "fault", ""));
    // A number that would cover the previous one of its lane is left out. Its band is still a link.
    const char *label = has_room ? arena_printf(p->a, "%d %s", n, kind) : arena_printf(p->a, "%d", n);
    if (left >= free_from[top / LANE]) {
      buf_printf(p->out, "<text x=\"%d\" y=\"%d\">%s</text>", left + 3, top + 15, label);
      free_from[top / LANE] = left + (has_room ? 7 : 9) * (int)strlen(label) + 8;
    }
    buf_printf(p->out, "</a>\n");
  }
  add_dots(p, r, tops, false);
  add_dots(p, r, tops, true);
  buf_printf(
      p->out,
      "</svg>\n<p class=\"small minor\">A yellow band is an incident, and a grey mark above the times is a gap in the "
      "evidence. A dot is a request, at its start and in the lane that it waited for. Higher dots took "
      "longer, and red ones failed.</p>\n");
}

// --- Markdown and HTML ---

// Appends an element, whose Markdown begins with `prefix`.
static void add(const struct page *p, const char *tag, const char *prefix, const char *text) {
  if (p->is_html)
    buf_printf(p->out, "<%s>%s</%s>\n", tag, text_html(p->a, text), tag);
  else
    buf_printf(p->out, "%s%s\n", prefix, text_markdown(p->a, text));
}

static void add_table(const struct page *p, const bson_t **incidents) {
  const char *(*escape)(struct arena *, const char *) = p->is_html ? text_html : text_markdown,
                                                   *bar = p->is_html ? "<td>" : " | ";
  buf_printf(p->out, "%s",
             p->is_html ? "<table>\n<tr><th>#<th>Time<th>Fault<th>What the cluster did<th>Duration<th>Requests\n"
                        : "\n| # | Time | Fault | What the cluster did | Duration | Requests |\n| ---: | --- | --- | "
                          "--- | --- | --- |\n");
  for (int n = 1; *incidents; n++) {
    const bson_t *x = *incidents++;
    buf_printf(p->out, p->is_html ? "<tr><td><a href=\"#incident-%1$d\">%1$d</a>" : "| %d", n);
    const char *cells[] = {time_of(p->a, x, "start"), doc_str(x, "fault", ""), doc_str(x, "reaction", ""),
                           length_of(p->a, x), ""};
    for (size_t i = 0; i < sizeof cells / sizeof *cells; i++) buf_printf(p->out, "%s%s", bar, escape(p->a, cells[i]));
    for (const char **line = cost_lines(p->a, x); *line; line++)
      buf_printf(p->out, "%s%s", escape(p->a, *line), line[1] ? "<br>" : p->is_html ? "\n" : " |\n");
  }
  if (p->is_html) buf_printf(p->out, "</table>\n");
}

// Lists the elements of an array with their times. `intro` may be NULL.
static void add_list(const struct page *p, const bson_t *doc, const char *field, const char *intro) {
  const bson_t **item = array_docs(p->a, doc, field, NULL);
  if (!*item) return;
  if (intro) add(p, "p", "\n", intro);
  buf_printf(p->out, p->is_html ? "<ul>\n" : "\n");
  for (; *item; item++) {
    const char *text = doc_has(*item, "app") ? arena_printf(p->a, "For %s", application_text(p->a, *item))
                       : doc_has(*item, "at")
                           ? arena_printf(p->a, "%s %s", time_of(p->a, *item, "at"), doc_str(*item, "text", ""))
                           : arena_printf(p->a, "%s %s", time_of(p->a, *item, "start"), gap_text(p->a, *item));
    add(p, "li", "- ", text);
  }
  if (p->is_html) buf_printf(p->out, "</ul>\n");
}

static void add_story(const struct page *p, const bson_t *x, int number) {
  if (p->is_html) buf_printf(p->out, "<div id=\"incident-%d\"></div>", number);
  add(p, "h2", "\n## ", arena_printf(p->a, "Incident %d: %s", number, doc_str(x, "fault", "")));
  add_list(p, x, "events", NULL);
  if (doc_has(x, "omittedEvents"))
    add(p, "p", "\n",
        arena_printf(p->a, "The list omits %s.", text_count(p->a, doc_i64(x, "omittedEvents", 0), "later event")));
  add_list(p, x, "examples", "Examples of the requests:");
}

void game_day_format(const struct run_record *r, const bson_t *report, enum report_format format, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct page *p = &(struct page){a, format == FORMAT_HTML, out};
  const bson_t **incidents = array_docs(a, report, "incidents", NULL);
  bson_t writes;
  if (format == FORMAT_JSON) {
    json_add_report(a, out, report);
    return;
  }
  if (p->is_html) buf_printf(out, "%s%s", report_html_head, style);
  add(p, "h1", "# ", "Game day");
  add(p, "p", "\n", summary_text(a, report));
  if (doc_doc(report, "writes", &writes)) add(p, "p", "\n", doc_str(&writes, "text", ""));
  if (p->is_html) add_timeline(p, r, report);
  if (*incidents) add_table(p, incidents);
  add_list(p, report, "outside.applications", "These requests met no incident:");
  add_list(p, report, "outside.examples", "Examples:");
  add_list(p, report, "gaps", "The evidence has these gaps:");
  add(p, "p", "\n", method);
  for (int i = 0; incidents[i]; i++) add_story(p, incidents[i], i + 1);
}
