// The plots stretch to any width, so the labels are HTML and keep their size on a phone.
#include "deploy/cli/watch/report/picture.h"

#include <math.h>

#include "deploy/cli/markup.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/output.h"
#include "deploy/cli/watch/report/wording.h"

enum {
  WIDTH = 2000, // of a plot's own coordinates
  HEIGHT = 100,
  DECADES = 5, // of the durations, from 1 ms
  TICKS = 4,
};

const char picture_style[] =
    ".picture { position: relative; margin: .6rem 0 0 3.6rem; padding-top: 1.1rem; font-size: 12px; line-height: 1.25; "
    "break-inside: avoid; print-color-adjust: exact; }\n"
    ".band, .gap { position: absolute; top: 0; bottom: 1.2rem; min-width: 2px; background: #e9c46a55; color: inherit; "
    "white-space: nowrap; text-indent: 2px; box-shadow: inset 1px 0 #8886; }\n"
    ".band.over { background: #e76f5144; } .gap { top: auto; bottom: .95rem; height: 4px; background: #888; }\n"
    ".picture h3 { position: relative; font-size: 13px; margin: .25rem 0 .3rem -3.6rem; overflow-wrap: anywhere; "
    "pointer-events: none; }\n"
    ".plot { position: relative; height: 44px; margin-bottom: .45rem; border-bottom: 1px solid var(--line); "
    "pointer-events: none; }\n"
    ".plot svg { display: block; width: 100%; height: 100%; overflow: visible; }\n"
    ".plot span { position: absolute; right: 100%; padding-right: .4rem; translate: 0 -50%; white-space: nowrap; "
    "opacity: .7; }\n"
    ".plot path { vector-effect: non-scaling-stroke; fill: none; } .plot .grid { stroke: var(--line); }\n"
    ".plot .done { fill: #2a7ab9; opacity: .75; } .plot .failed { stroke: var(--failing); stroke-width: 5; "
    "stroke-linecap: round; }\n"
    ".plot .median { stroke: #2a7ab9; stroke-width: 1.5; } .plot .longest { stroke: currentColor; stroke-width: 3; "
    "stroke-linecap: round; opacity: .65; }\n"
    ".axis { display: flex; justify-content: space-between; opacity: .7; height: 1rem; align-items: end; }\n"
    "@media (max-width: 30rem) { .axis span:nth-child(even) { visibility: hidden; width: 0; } }\n";

struct picture {
  struct arena *arena;
  struct buf *out;
  int64_t start_ms, ms;
};

static double fraction_of(const struct picture *p, int64_t at_ms) {
  return fmin(1, fmax(0, (double)(at_ms - p->start_ms) / (double)BSON_MAX(p->ms, 1)));
}

// `halves` counts half steps from the start of the series.
static int x_of(const struct picture *p, const struct call_series *s, size_t halves) {
  return (int)lround(WIDTH * fraction_of(p, s->start_ms + (int64_t)halves * s->step_ms / 2));
}

static void begin_plot(const struct picture *p, const char *label) {
  buf_printf(p->out, "<svg role=\"img\" aria-label=\"%s\" viewBox=\"0 0 %d %d\" preserveAspectRatio=\"none\">", label,
             WIDTH, HEIGHT);
}

static void add_throughput(const struct picture *p, const struct call_series *s) {
  int64_t most = 1;
  for (size_t i = 0; i < s->n; i++) most = BSON_MAX(most, BSON_MAX(s->points[i].completed, s->points[i].failed));
  double rate = (double)most * 1000 / (double)BSON_MAX(s->step_ms, 1);
  buf_printf(p->out, "<div class=\"plot\"><span style=\"top:12%%\">%s/s</span>",
             rate < 10 ? arena_printf(p->arena, "%.2g", rate) : text_count(p->arena, llround(rate), nullptr));
  begin_plot(p, "Completed calls a second");
  buf_printf(p->out, "<path class=\"done\" d=\"M%d %d", x_of(p, s, 0), HEIGHT);
  for (size_t i = 0; i < s->n; i++)
    buf_printf(p->out, "V%dH%d", (int)(HEIGHT - HEIGHT * s->points[i].completed / most), x_of(p, s, 2 * i + 2));
  buf_printf(p->out, "V%dz\"/><path class=\"failed\" d=\"", HEIGHT);
  for (size_t i = 0; i < s->n; i++)
    if (s->points[i].failed)
      buf_printf(p->out, "M%d %dh0", x_of(p, s, 2 * i + 1), (int)(HEIGHT - HEIGHT * s->points[i].failed / most));
  buf_printf(p->out, "\"/></svg></div>\n");
}

static int y_of(double ms) {
  return (int)lround(HEIGHT * (1 - fmin(1, log10(fmax(1, ms)) / DECADES)));
}

static void add_durations(const struct picture *p, const struct call_series *s) {
  buf_printf(p->out, "<div class=\"plot\"><span style=\"top:%d%%\">10 s</span><span style=\"top:%d%%\">10 ms</span>",
             y_of(10000), y_of(10));
  begin_plot(p, "Durations of the calls");
  buf_printf(p->out, "<path class=\"grid\" d=\"M0 %dH%dM0 %dH%d\"/><path class=\"median\" d=\"", y_of(10000), WIDTH,
             y_of(10), WIDTH);
  for (size_t i = 0; i < s->n; i++)
    if (s->points[i].longest_ms > 0)
      buf_printf(p->out, "%c%d %d", i && s->points[i - 1].longest_ms > 0 ? 'L' : 'M', x_of(p, s, 2 * i + 1),
                 y_of(s->points[i].median_ms));
  buf_printf(p->out, "\"/><path class=\"longest\" d=\"");
  for (size_t i = 0; i < s->n; i++)
    if (s->points[i].longest_ms > 0)
      buf_printf(p->out, "M%d %dh0", x_of(p, s, 2 * i + 1), y_of(s->points[i].longest_ms));
  buf_printf(p->out, "\"/></svg></div>\n");
}

static const char *position_of(const struct picture *p, const bson_t *span) {
  double left = fraction_of(p, doc_i64(span, "start", 0)),
         right = fraction_of(p, doc_i64(span, "start", 0) + doc_i64(span, "ms", 0));
  return arena_printf(p->arena, "style=\"left:%.2f%%;width:%.2f%%\"", 100 * left, 100 * (right - left));
}

static bool has_excess(const bson_t *incident) {
  bson_t app;
  for (struct array_reader apps = array_at(incident, "applications"); array_next_doc(&apps, &app);)
    if (doc_has(&app, "exceeded")) return true;
  return false;
}

static void add_bands(const struct picture *p, const bson_t *report) {
  const double label_width = 0.06; // of the picture, on a phone
  double free_from = 0;
  size_t number = 0;
  for (const bson_t **x = array_docs(p->arena, report, "incidents", nullptr); *x; x++) {
    double left = fraction_of(p, doc_i64(*x, "start", 0));
    buf_printf(p->out, "<a class=\"band%s\" href=\"#incident-%zu\" title=\"%s\" %s>", has_excess(*x) ? " over" : "",
               ++number, text_html(p->arena, incident_title(*x)), position_of(p, *x));
    // A number that would cover the previous one is left out. Its band is still a link.
    if (left >= free_from) {
      buf_printf(p->out, "%zu", number);
      free_from = left + label_width;
    }
    buf_printf(p->out, "</a>\n");
  }
  for (const bson_t **gap = array_docs(p->arena, report, "gaps", nullptr); *gap; gap++)
    buf_printf(p->out, "<div class=\"gap\" %s></div>\n", position_of(p, *gap));
}

void picture_add(struct arena *a, const bson_t *report, const struct picture_panel *panels, size_t n, struct buf *out) {
  const struct picture *p = &(struct picture){a, out, doc_i64(report, "start", 0), doc_i64(report, "ms", 0)};
  buf_printf(out, "<div class=\"picture\">\n");
  add_bands(p, report);
  for (size_t i = 0; i < n; i++) {
    buf_printf(out, "<h3>%s</h3>\n", text_html(a, panels[i].name));
    add_throughput(p, panels[i].series);
    add_durations(p, panels[i].series);
  }
  if (!n) buf_printf(out, "<h3>No call was seen.</h3>\n");
  buf_printf(out, "<div class=\"axis\">");
  for (int i = 0; i <= TICKS; i++) buf_printf(out, "<span>%s</span>", clock_text(a, p->start_ms + p->ms * i / TICKS));
  buf_printf(out, "</div></div>\n");
}
