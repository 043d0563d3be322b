// Writes a plan as one page with inline SVG. It has no scripts, and it uses the colours of the live view.
#include <math.h>

#include "deploy/cli/markup.h"
#include "deploy/cli/plan/formats.h"
#include "deploy/cli/plan/input_notes.h"
#include "deploy/cli/plan/rehearsal/rehearsal.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

enum { CHART_WIDTH = 170, CHART_HEIGHT = 76, DRAWN_COLLECTIONS = 50, SUMMARY_ROWS = 15 };
static const double OVERLOAD = 0.2; // a bar is highlighted if it exceeds an even share by this much

static const char page_start[] =
    "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
    "<title>Shard key plan</title>\n<style>\n"
    ":root { color-scheme: light dark; --ground: #faf9f6; --row: #f0eee9; --text: #15191d; --quiet: #59626c;\n"
    "  --line: #dcd9d2; --card: #ffffff; --edge: #5d768d; --blue: #0a5fc2; --orange: #b54700; }\n"
    "@media (prefers-color-scheme: dark) { :root { --ground: #0e1114; --row: #232b33; --text: #eceef0;\n"
    "  --quiet: #9da7b1; --line: #2a3138; --card: #161b20; --edge: #86a3bc; --blue: #74b6ff; --orange: #ff9c52; } }\n"
    "body { background: var(--ground); color: var(--text); max-width: 1160px; margin: 0 auto; padding: 20px;\n"
    "  font: 14px/1.4 system-ui, \"Liberation Sans\", sans-serif; font-variant-numeric: tabular-nums;\n"
    "  overflow-wrap: anywhere; }\n"
    "h1 { font-size: 25px; margin: 0; } h2 { font-size: 20px; margin: 32px 0 0; } p { margin: 4px 0; }\n"
    "h3 { font: 600 15px ui-monospace, \"Liberation Mono\", monospace; margin: 0 0 4px; }\n"
    ".quiet, figure { color: var(--quiet); } .reason { font-size: 16px; margin-bottom: 12px; }\n"
    ".key { display: flex; flex-wrap: wrap; gap: 10px 24px; margin: 8px 0; padding: 12px 16px; break-inside: avoid;\n"
    "  background: var(--card); border: 1px solid var(--line); border-radius: 6px; }\n"
    ".best { border-color: var(--blue); box-shadow: inset 4px 0 var(--blue); }\n"
    ".mark { color: var(--blue); font-weight: 700; } .problem b { color: var(--orange); }\n"
    ".about { flex: 1 1 260px; } .charts { display: flex; flex-wrap: wrap; gap: 6px 20px; }\n"
    ".layouts { display: grid; gap: 8px; } figure { margin: 0; width: 170px; }\n"
    "figure { font-size: 12px; } figure b { color: var(--text); } figure div::first-letter { text-transform: "
    "uppercase; }\n"
    "svg { display: block; background: var(--row); margin: 3px 0; } rect { fill: var(--edge); }\n"
    "rect.over { fill: var(--orange); } line { stroke: var(--text); stroke-dasharray: 3 3; }\n"
    "summary { cursor: pointer; color: var(--blue); } table { border-collapse: collapse; margin-top: 8px; }\n"
    "td, th { padding: 4px 24px 4px 0; text-align: left; vertical-align: top; } a { color: var(--blue); }\n"
    "td { border-top: 1px solid var(--line); } .shapes { flex-basis: 100%; } .shapes td:not(:last-child) {\n"
    "  white-space: nowrap; } code { font-family: ui-monospace, \"Liberation Mono\", monospace; }\n"
    ".notes { border-left: 4px solid var(--orange); padding-left: 12px; margin: 8px 0; }\n"
    "</style>\n<h1>Shard key plan</h1>\n";

static const char legend[] =
    "<p class=\"quiet\">Each bar is one shard, on a scale from 0 to 100%. The dashed line marks an even share, and an "
    "orange bar exceeds it by more than 20 points. A query counts for every shard that it reaches. The last picture "
    "compares the largest values of the key with the chunk size, on a logarithmic scale.</p>\n";

struct page {
  struct arena *arena;
  const struct plan *plan;
  const struct collection_plan *collection;
  struct buf *out;
  double smallest_bytes, largest_bytes; // the scale that a collection's pictures of values share
};

// --- pictures ---

static void begin_chart(const struct page *p, const char *title, const char *description) {
  buf_printf(p->out, "<figure><div>%s</div><svg role=\"img\" aria-label=\"%s\" width=\"%d\" height=\"%d\">", title,
             description, CHART_WIDTH, CHART_HEIGHT);
}

// `height` is between 0 and 1, and `title` is escaped already.
static void add_bar(const struct page *p, size_t position, size_t bars, double height, bool highlighted,
                    const char *title) {
  double slot = (double)CHART_WIDTH / (double)bars, pixels = fmax(1, fmin(1, height) * CHART_HEIGHT);
  buf_printf(p->out, "<rect%s x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\"><title>%s</title></rect>",
             highlighted ? " class=\"over\"" : "", slot * ((double)position + 0.12), CHART_HEIGHT - pixels, slot * 0.76,
             pixels, title);
}

static void end_chart(const struct page *p, double line_height, const char *figure, const char *caption) {
  double y = CHART_HEIGHT * (1 - line_height);
  buf_printf(p->out, "<line x1=\"0\" x2=\"%d\" y1=\"%.1f\" y2=\"%.1f\"/>", CHART_WIDTH, y, y);
  buf_printf(p->out, "</svg><figcaption><b>%s</b> %s</figcaption></figure>\n", figure, caption);
}

static void add_shares(const struct page *p, const struct layout *l, enum measure m) {
  struct arena *a = p->arena;
  double even = 1 / (double)l->shards;
  if (!l->shares[m]) return;
  const char *largest = percent_text(a, l->largest[m]);
  begin_chart(p, arena_printf(a, "%s on %zu shards", measure_name(m), l->shards),
              arena_printf(a, "The largest of %zu shards has %s of the %s", l->shards, largest, measure_name(m)));
  for (size_t i = 0; i < l->shards; i++)
    add_bar(p, i, l->shards, l->shares[m][i], l->shares[m][i] > even + OVERLOAD,
            arena_printf(a, "Shard %zu: %s", i + 1, percent_text(a, l->shares[m][i])));
  const char *targeted =
      m == MEASURE_QUERIES ? arena_printf(a, ", <b>%s</b> targeted", percent_text(a, l->targeted)) : "";
  end_chart(p, even, largest, arena_printf(a, "peak%s", targeted));
}

static double height_of(const struct page *p, double bytes) {
  return log(bytes / p->smallest_bytes) / log(p->largest_bytes / p->smallest_bytes);
}

static void add_values(const struct page *p, const struct candidate *c) {
  struct arena *a = p->arena;
  double chunk = (double)p->plan->settings.chunk_bytes;
  if (!c->n_largest) return;
  const char *largest = size_text(a, c->largest[0].future_bytes);
  begin_chart(p, "largest values",
              arena_printf(a, "The largest value has %s, and a chunk has %s", largest, size_text(a, chunk)));
  for (size_t i = 0; i < c->n_largest; i++) {
    const struct value_size *v = &c->largest[i];
    const char *name = v->value ? text_html(a, value_label(a, v)) : arena_printf(a, "Value %zu", i + 1);
    add_bar(p, i, LARGEST_VALUES, height_of(p, v->future_bytes), v->future_bytes > chunk,
            arena_printf(a, "%s: %s", name, size_text(a, v->future_bytes)));
  }
  end_chart(p, height_of(p, chunk), largest, arena_printf(a, "(chunk: %s)", size_text(a, chunk)));
}

// --- text ---

// Explains the orange bars that no problem of the key accounts for.
static void add_bar_remarks(const struct page *p, const struct candidate *c) {
  const char *const *problems = c->problems;
  if (problems[PROBLEM_HOT_SHARD] || problems[PROBLEM_JUMBO_VALUE] || problems[PROBLEM_MONOTONIC_KEY]) return;
  for (const struct layout *l = c->layouts; l < c->layouts + p->plan->settings.n_layouts; l++) {
    double limit = 1 / (double)l->shards + OVERLOAD;
    const char *text = NULL;
    if (l->largest[MEASURE_DATA] > limit || l->largest[MEASURE_INSERTS] > limit)
      add_sentence(p->arena, &text, "There are too few chunks or documents to fill %zu shards evenly.", l->shards);
    if (l->largest[MEASURE_QUERIES] > limit && !problems[PROBLEM_BROADCASTS]) {
      add_sentence(p->arena, &text, "One of %zu shards gets %s of the queries.", l->shards,
                   percent_text(p->arena, l->largest[MEASURE_QUERIES]));
      if (l->targeted < 0.995) // a smaller remainder would be rounded away
        add_sentence(p->arena, &text, "The %s that are not targeted count for several shards.",
                     percent_text(p->arena, 1 - l->targeted));
    }
    if (text) buf_printf(p->out, "<p>%s</p>\n", text);
  }
}

static void add_shapes(const struct page *p, const struct candidate *c, bool is_open) {
  struct arena *a = p->arena;
  if (!c->n_shapes) return;
  buf_printf(p->out, "<details class=\"shapes\"%s><summary>Queries that this key does not target</summary><table>\n",
             is_open ? " open" : "");
  for (const struct affected_shape *s = c->shapes; s < c->shapes + c->n_shapes; s++)
    buf_printf(p->out, "<tr><td>%s</td><td>%s</td><td><code>%s</code> %s</td></tr>\n",
               text_html(a, small_percent_text(a, s->share)), effect_text(s->effect), text_html(a, affected_text(a, s)),
               s->restriction ? s->restriction->explanation : "");
  if (c->unlisted_shapes)
    buf_printf(p->out, "<tr><td colspan=\"3\">%s</td></tr>\n",
               text_count(a, (int64_t)c->unlisted_shapes, "more shape"));
  buf_printf(p->out, "</table></details>");
}

static void add_about(const struct page *p, const struct candidate *c, const char *status) {
  struct arena *a = p->arena;
  buf_printf(p->out, "<div class=\"about\"><h3>%s</h3>\n<p class=\"quiet\"><span class=\"mark\">%s</span> %s",
             text_html(a, c->text), status, c->is_requested ? "Requested. " : "");
  if (c->has_values) buf_printf(p->out, "%s.", text_count(a, c->distinct_values, "distinct value"));
  buf_printf(p->out, "</p>\n");
  if (!isnan(c->layouts[0].load))
    buf_printf(p->out, "<p>The busiest of %zu shards does <b>%s</b> of the work.</p>\n", c->layouts[0].shards,
               percent_text(a, c->layouts[0].load));
  add_bar_remarks(p, c);
  for (enum problem_kind kind = 0; kind < PROBLEM_KINDS; kind++) {
    if (c->problems[kind])
      buf_printf(p->out, "<p class=\"problem\"><b>%s</b> %s</p>\n", problem_name(kind),
                 text_html(a, c->problems[kind]));
  }
  buf_printf(p->out, "<p class=\"quiet\">%s</p></div>\n", text_html(a, value_remarks(a, p->plan, c)));
}

static void add_candidate(const struct page *p, const struct candidate *c) {
  const char *status = status_text(p->arena, p->collection, c);
  buf_printf(p->out, "<section class=\"key%s\">", c == p->collection->recommended ? " best" : "");
  add_about(p, c, status);
  buf_printf(p->out, "<div class=\"layouts\">");
  for (size_t i = 0; i < p->plan->settings.n_layouts; i++) {
    buf_printf(p->out, "<div class=\"charts\">\n");
    for (enum measure m = 0; m < MEASURES; m++) add_shares(p, &c->layouts[i], m);
    if (i == 0) add_values(p, c);
    buf_printf(p->out, "</div>");
  }
  buf_printf(p->out, "</div>");
  add_shapes(p, c, *status || c->is_requested || c == p->collection->candidates);
  buf_printf(p->out, "</section>\n");
}

static void add_verdict(const struct page *p, const struct collection_plan *c) {
  struct arena *a = p->arena;
  buf_printf(p->out, "<h2 id=\"c%td\">%s</h2>\n<p class=\"quiet\">%s. %s</p>\n", c - p->plan->collections,
             text_html(a, c->ns), collection_facts(a, c), text_html(a, mix_text(a, c)));
  buf_printf(p->out, "<p class=\"reason\"><b>%s</b> %s</p>\n", text_html(a, verdict_text(a, c)),
             c->verdict == VERDICT_LEAVE_UNSHARDED ? "" : text_html(a, c->reason));
  if (c->warning) buf_printf(p->out, "<p class=\"notes\">%s</p>\n", text_html(a, c->warning));
  if (c->remedy)
    buf_printf(p->out, "<p>%s</p>\n<p><code>%s</code></p>\n", text_html(a, c->remedy->instructions),
               text_html(a, c->remedy->command));
}

static void add_collection(struct page *p, const struct collection_plan *c) {
  struct arena *a = p->arena;
  const struct candidate *blocked = separate_blocked_key(c);
  int64_t folded = 0;
  p->collection = c;
  p->largest_bytes = 4 * (double)p->plan->settings.chunk_bytes;
  p->smallest_bytes = (double)p->plan->settings.chunk_bytes / 100;
  for (size_t i = 0; i < c->n_candidates; i++) {
    if (c->candidates[i].n_largest) p->largest_bytes = fmax(p->largest_bytes, c->candidates[i].largest[0].future_bytes);
  }
  add_verdict(p, c);
  if (c == p->plan->collections) buf_printf(p->out, "%s", legend);
  for (size_t i = 0; i < c->n_candidates; i++) {
    if (is_prominent(c, i))
      add_candidate(p, &c->candidates[i]);
    else
      folded++;
  }
  if (blocked) add_candidate(p, blocked);
  if (folded) buf_printf(p->out, "<details><summary>%s</summary>\n", text_count(a, folded, "more key"));
  for (size_t i = 0; i < c->n_candidates; i++) {
    if (!is_prominent(c, i)) add_candidate(p, &c->candidates[i]);
  }
  if (folded) buf_printf(p->out, "</details>\n");
  for (size_t i = 0; i < c->n_excluded; i++)
    buf_printf(p->out, "<p class=\"quiet\">%s is excluded. %s</p>\n", text_html(a, c->excluded[i].text),
               text_html(a, candidate_remarks(a, p->plan, &c->excluded[i])));
}

// --- the start of the page ---

// If no collection needs sharding, the pictures still show how the keys of the largest one would behave.
static bool is_drawn(const struct plan *plan, size_t position) {
  const struct collection_plan *c = &plan->collections[position];
  return (position < DRAWN_COLLECTIONS || c->has_requested_key) &&
         (is_worth_comparing(c) || (position == 0 && c->n_candidates));
}

static void add_summary_table(const struct page *p, size_t start, size_t end) {
  struct arena *a = p->arena;
  buf_printf(p->out, "<table>\n<tr><th>Collection</th><th>Input</th><th>Verdict</th></tr>\n");
  for (size_t i = start; i < end; i++, arena_reset(a)) {
    const struct collection_plan *c = &p->plan->collections[i];
    if (is_drawn(p->plan, i))
      buf_printf(p->out, "<tr><td><a href=\"#c%zu\">%s</a></td><td>%s</td><td><b>%s</b>%s</td></tr>\n", i,
                 text_html(a, c->ns), collection_facts(a, c), text_html(a, verdict_text(a, c)),
                 c->warning_labels ? arena_printf(a, " Warning: %s.", c->warning_labels) : "");
    else
      buf_printf(p->out, "<tr><td>%s</td><td>%s</td><td>%s</td></tr>\n", text_html(a, c->ns), collection_facts(a, c),
                 text_html(a, verdict_paragraph(a, c)));
  }
  buf_printf(p->out, "</table>\n");
}

static void add_summary(const struct page *p) {
  size_t n = p->plan->n_collections;
  if (!n) return;
  buf_printf(p->out, "<h2>Summary</h2>\n");
  add_summary_table(p, 0, BSON_MIN(n, SUMMARY_ROWS));
  if (n <= SUMMARY_ROWS) return;
  buf_printf(p->out, "<details><summary>%s</summary>\n",
             text_count(p->arena, (int64_t)(n - SUMMARY_ROWS), "more collection"));
  add_summary_table(p, SUMMARY_ROWS, n);
  buf_printf(p->out, "</details>\n");
}

static void add_notes(const struct page *p) {
  const struct plan *plan = p->plan;
  if (plan->n_sources + plan->n_notes) buf_printf(p->out, "<h2>About the input</h2>\n");
  for (size_t i = 0; i < plan->n_notes; i++)
    buf_printf(p->out, "<p class=\"notes\">%s</p>\n", text_html(p->arena, plan->notes[i]));
  for (size_t i = 0; i < plan->n_sources; i++)
    buf_printf(p->out, "<p class=\"quiet\">%s</p>\n", text_html(p->arena, source_text(p->arena, &plan->sources[i])));
}

void plan_format_html(const struct plan *plan, struct buf *out, FILE *file) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct page p = {.arena = a, .plan = plan, .out = out};
  buf_printf(out, "%s", page_start);
  add_summary(&p);
  add_notes(&p);
  rehearsal_format_html(plan, out);
  for (size_t i = 0; i < plan->n_collections; i++, arena_reset(a)) {
    if (is_drawn(plan, i)) add_collection(&p, &plan->collections[i]);
    move_to_file(out, file);
  }
  buf_printf(out, "</html>\n");
}
