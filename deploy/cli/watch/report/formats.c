// Writes the report for the terminal, as Markdown and as JUnit XML.
#include "deploy/cli/watch/report/formats.h"

#include <string.h>

#include "deploy/cli/junit.h"
#include "deploy/cli/markup.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/report/report.h"

// --- the terminal ---

enum { MAX_COLUMN_WIDTH = 48 }; // After a longer cell, the row continues on the next line.

static size_t width_of(const char *text) {
  size_t n = 0;
  for (; *text; text++) n += (*text & 0xc0) != 0x80;
  return n;
}

static void add_text_line(struct arena *a, const struct table *t, const char *const *cells, const size_t *widths,
                          struct buf *out) {
  size_t indent = 0;
  for (enum column c = 0; c < COLUMNS; c++) {
    if (!table_shows(t, c)) continue;
    const char *cell = text_plain(a, cells[c]);
    int padding = (int)(widths[c] - BSON_MIN(widths[c], width_of(cell)));
    buf_printf(out, "%*s%s%*s  ", column_is_numeric(c) ? padding : 0, "", cell, column_is_numeric(c) ? 0 : padding, "");
    indent += widths[c] + 2;
    if (c == COLUMN_REMARKS || width_of(cell) <= widths[c]) continue;
    out->len -= 2;
    buf_printf(out, "\n%*s", (int)indent, "");
  }
  while (out->data[out->len - 1] == ' ') out->len--;
  buf_printf(out, "\n");
}

void game_day_text(struct arena *a, const bson_t *report, struct buf *out) {
  struct table t = table_of(a, report);
  size_t widths[COLUMNS];
  for (enum column c = 0; c < COLUMNS; c++) {
    widths[c] = strlen(column_names[c]);
    for (size_t i = 0; i < t.n; i++) {
      size_t width = width_of(text_plain(a, t.lines[i].cells[c]));
      if (width <= MAX_COLUMN_WIDTH) widths[c] = BSON_MAX(widths[c], width);
    }
  }
  buf_printf(out, "\n%s\n\n", text_plain(a, game_day_verdict(report)));
  add_text_line(a, &t, column_names, widths, out);
  for (struct table_line *l = t.lines; l < t.lines + t.n; l++) {
    if (!l->is_first) l->cells[COLUMN_FAULT] = "";
    add_text_line(a, &t, l->cells, widths, out);
  }
  buf_printf(out, "\n%s\n%s\n", t.legend, text_plain(a, run_summary(a, report)));
  for (const bson_t **gap = array_docs(a, report, "gaps", nullptr); *gap; gap++)
    buf_printf(out, "Gap at %s\n", text_plain(a, gap_text(a, *gap)));
}

// --- Markdown ---

static const char *markdown_line(struct arena *a, const struct table *t, const struct table_line *l) {
  __attribute__((cleanup(buf_cleanup))) struct buf line = {};
  buf_printf(&line, "| %s |", l->number ? arena_printf(a, "%zu", l->number) : "");
  for (enum column c = 0; c < COLUMNS; c++)
    if (table_shows(t, c))
      buf_printf(&line, l->exceeds && c == COLUMN_REMARKS ? " **%s** |" : " %s |", text_markdown(a, l->cells[c]));
  return arena_printf(a, "%s\n", buf_str(&line));
}

// If the lines do not fit, those that exceed a limit take precedence, and then the totals.
static void add_markdown_table(struct arena *a, const struct table *t, struct buf *out) {
  const char **shown = arena_zalloc(a, t->n * sizeof *shown);
  size_t bytes = out->len, omitted = t->n;
  for (int rank = 0; rank < 3; rank++) {
    for (size_t i = 0; i < t->n; i++) {
      if (rank != (t->lines[i].exceeds ? 0 : t->lines[i].is_total ? 1 : 2) || bytes > MARKDOWN_MAX_BYTES * 2 / 3)
        continue;
      shown[i] = markdown_line(a, t, &t->lines[i]);
      bytes += strlen(shown[i]);
      omitted--;
    }
  }
  buf_printf(out, "\n| # |");
  for (enum column c = 0; c < COLUMNS; c++)
    if (table_shows(t, c)) buf_printf(out, " %s |", column_names[c]);
  buf_printf(out, "\n| ---: |");
  for (enum column c = 0; c < COLUMNS; c++)
    if (table_shows(t, c)) buf_printf(out, column_is_numeric(c) ? " ---: |" : " --- |");
  buf_printf(out, "\n");
  for (size_t i = 0; i < t->n; i++)
    if (shown[i]) buf_printf(out, "%s", shown[i]);
  buf_printf(out, "\n%s\n", text_markdown(a, t->legend));
  if (omitted)
    buf_printf(out, "The table omits %s, which the HTML report has.\n", text_count(a, (int64_t)omitted, "line"));
}

static void add_markdown_story(struct arena *a, const struct table_line *l, struct buf *out) {
  struct story_section sections[STORY_SECTIONS];
  bool has_title = false;
  story_of(a, l->part, sections);
  for (const struct story_section *s = sections; s < sections + STORY_SECTIONS; s++) {
    if (!*s->items) continue;
    if (!has_title)
      buf_printf(out, "\n### %s%s\n", l->number ? arena_printf(a, "%zu. ", l->number) : "",
                 text_markdown(a, l->cells[COLUMN_FAULT]));
    has_title = true;
    buf_printf(out, "\n%s", s->heading ? arena_printf(a, "%s:\n\n", s->heading) : "");
    for (const char **item = s->items; *item; item++) buf_printf(out, "- %s\n", text_markdown(a, *item));
  }
}

void game_day_markdown(struct arena *a, const bson_t *report, struct buf *out) {
  struct table t = table_of(a, report);
  size_t omitted = 0;
  buf_printf(out, "## Game day\n\n**%s**\n\n%s\n", text_markdown(a, game_day_verdict(report)),
             text_markdown(a, run_summary(a, report)));
  add_markdown_table(a, &t, out);
  buf_printf(out, "\n<details><summary>What happened</summary>\n");
  for (const struct table_line *l = t.lines; l < t.lines + t.n; l++) {
    size_t before = out->len;
    if (!l->is_first || l->is_total) continue;
    if (!omitted) add_markdown_story(a, l, out);
    if (!omitted && out->len <= MARKDOWN_MAX_BYTES - strlen(method_text) - 200) continue;
    out->len = before;
    omitted++;
  }
  if (omitted) buf_printf(out, "\nThe HTML report has the remaining %s.\n", text_count(a, (int64_t)omitted, "section"));
  buf_printf(out, "\n%s\n\n</details>\n", method_text);
}

// --- JUnit XML ---

// The first case stands for the verdict, which also fails for an absent application or a failed script.
void game_day_junit(struct arena *a, const bson_t *report, struct buf *out) {
  struct table t = table_of(a, report);
  struct junit_suite suite = {a, "Game day"};
  const char *verdict = game_day_verdict(report);
  junit_add_case(&suite, &(struct junit_case){"game-day", "verdict",
                                              .failure_type = verdict_is_ok(report) ? nullptr : "verdict",
                                              .message = verdict, .output = verdict});
  for (const struct table_line *l = t.lines; l < t.lines + t.n; l++) {
    if (!l->figures || l->is_total) continue;
    const char *name = l->number ? arena_printf(a, "%zu. %s", l->number, l->cells[COLUMN_FAULT]) : "outside the faults";
    const char *details = figures_text(a, l->figures, doc_has(l->part, "gaps"));
    if (doc_has(l->part, "gaps"))
      details = arena_printf(a, "%s " INCOMPLETE_TEXT "%s", details, doc_str(l->part, "gaps", ""));
    junit_add_case(&suite, &(struct junit_case){arena_printf(a, "game-day.%s", l->cells[COLUMN_APP]), name,
                                                .failure_type = l->exceeds ? "limit" : nullptr,
                                                .message = l->cells[COLUMN_REMARKS], .output = details});
  }
  junit_finish(&suite, (const char *const[]){run_summary(a, report), nullptr}, out);
}
