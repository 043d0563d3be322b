// Writes a plan for the terminal and as Markdown.
#include <string.h>

#include "deploy/cli/markup.h"
#include "deploy/cli/plan/formats.h"
#include "deploy/cli/plan/input_notes.h"
#include "deploy/cli/plan/rehearsal/rehearsal.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

enum { WIDTH = 120, MAX_KEY_WIDTH = 40, FIGURES_WIDTH = 51, SHOWN_SHAPES = 5, SHOWN_TABLES = 12, SHOWN_LINES = 20 };

static const char *row_remarks(struct arena *a, const struct plan *p, const struct collection_plan *c,
                               const struct candidate *x) {
  const char *text = status_text(a, c, x);
  add_sentence(a, &text, "%s", candidate_remarks(a, p, x));
  return text;
}

// Calls fn for each key of the verdict, and for each requested key, that does not target all queries.
static void add_shape_lists(struct arena *a, struct buf *out, const struct collection_plan *c,
                            void (*fn)(struct arena *a, struct buf *out, const struct candidate *x)) {
  const struct candidate *keys[MAX_FEATURED];
  size_t n = featured_keys(c, keys);
  for (size_t i = 0; i < n; i++) {
    if (keys[i]->n_shapes) fn(a, out, keys[i]);
  }
  for (size_t i = 0; i < c->n_candidates; i++) {
    const struct candidate *x = &c->candidates[i];
    bool is_listed = false;
    for (size_t j = 0; j < n; j++) is_listed |= keys[j]->position == x->position;
    if (x->is_requested && x->n_shapes && !is_listed) fn(a, out, x);
  }
}

// --- the terminal ---

static void add_wrapped(struct arena *a, struct buf *out, const char *indent, const char *text) {
  buf_printf(out, "%s", indent);
  text_add_wrapped(out, text_plain(a, text), strlen(indent), WIDTH);
}

// The command has a line of its own, so that the user can copy it.
void remedy_format_terminal(struct arena *a, const struct remedy *r, struct buf *out) {
  add_wrapped(a, out, "  ", r->instructions);
  buf_printf(out, "\n    %s\n\n", r->command);
}

static void add_row(struct arena *a, const struct plan *p, struct buf *out, const struct collection_plan *c,
                    const struct candidate *x, int width) {
  const char *key = text_plain(a, x->text), *remarks = text_plain(a, row_remarks(a, p, c, x));
  buf_printf(out, "%c %-*s", x == c->recommended ? '>' : ' ', width, key);
  if (strlen(key) > (size_t)width) buf_printf(out, "\n  %*s", width, "");
  for (size_t i = 0; i < p->settings.n_layouts; i++) {
    const struct layout *l = &x->layouts[i];
    if (i) buf_printf(out, "\n  %*s", width, "");
    buf_printf(out, "  %6zu  %5s  %7s  %7s  %4s  %8s", l->shards, percent_text(a, l->largest[MEASURE_DATA]),
               percent_text(a, l->largest[MEASURE_INSERTS]), percent_text(a, l->largest[MEASURE_QUERIES]),
               percent_text(a, l->load), percent_text(a, l->targeted));
  }
  if (*remarks) buf_printf(out, "  ");
  text_add_wrapped(out, remarks, 2 + (size_t)width + FIGURES_WIDTH, WIDTH);
}

static void add_shapes(struct arena *a, struct buf *out, const struct candidate *x) {
  size_t shown = BSON_MIN(x->n_shapes, SHOWN_SHAPES), others = x->n_shapes - shown + x->unlisted_shapes;
  buf_printf(out, "\n  Queries that %s does not target:\n", text_plain(a, x->text));
  for (const struct affected_shape *s = x->shapes; s < x->shapes + shown; s++)
    buf_printf(out, "  %5s  %-14s  %s\n", small_percent_text(a, s->share), effect_text(s->effect),
               text_plain(a, affected_text(a, s)));
  if (others) buf_printf(out, "         and %s\n", text_count(a, (int64_t)others, "more shape"));
}

static void add_table(struct arena *a, const struct plan *p, struct buf *out, const struct collection_plan *c) {
  const struct candidate *blocked = separate_blocked_key(c);
  int width = (int)strlen(blocked && strlen(blocked->text) <= MAX_KEY_WIDTH ? blocked->text : "key");
  int64_t hidden = 0;
  for (size_t i = 0; i < c->n_candidates; i++) {
    size_t len = strlen(text_plain(a, c->candidates[i].text));
    if (is_prominent(c, i) && len <= MAX_KEY_WIDTH && (int)len > width) width = (int)len;
    hidden += !is_prominent(c, i);
  }
  buf_printf(out, "%s   %s\n\n", text_plain(a, c->ns), collection_facts(a, c));
  add_wrapped(a, out, "  ", verdict_text(a, c));
  if (c->verdict != VERDICT_LEAVE_UNSHARDED) add_wrapped(a, out, "  ", c->reason);
  if (c->warning) add_wrapped(a, out, "  Warning: ", c->warning);
  if (c->remedy) remedy_format_terminal(a, c->remedy, out);
  add_wrapped(a, out, "  ", mix_text(a, c));
  buf_printf(out, "\n  %*s           largest share of one shard:   targeted\n", width, "");
  buf_printf(out, "  %-*s  shards   data  inserts  queries  work   queries  remarks\n", width, "key");
  for (size_t i = 0; i < c->n_candidates; i++) {
    if (is_prominent(c, i)) add_row(a, p, out, c, &c->candidates[i], width);
  }
  if (blocked) add_row(a, p, out, c, blocked, width);
  if (hidden) buf_printf(out, "  A full report (--report FILE) has %s.\n", text_count(a, hidden, "more key"));
  for (size_t i = 0; i < c->n_excluded; i++) {
    const struct candidate *x = &c->excluded[i];
    if (blocked && !strcmp(blocked->first_path, x->first_path)) continue;
    add_wrapped(a, out, "  ", arena_printf(a, "%s is excluded. %s", x->text, candidate_remarks(a, p, x)));
  }
  add_shape_lists(a, out, c, add_shapes);
  buf_add_byte(out, '\n');
}

static void add_brief_verdict(struct arena *a, struct buf *out, const struct collection_plan *c) {
  buf_printf(out, "%s   %s. %s\n", text_plain(a, c->ns), collection_facts(a, c), text_plain(a, verdict_text(a, c)));
  if (c->verdict == VERDICT_NO_GOOD_KEY || c->verdict == VERDICT_CHOICE) add_wrapped(a, out, "  ", c->reason);
  if (c->warning) add_wrapped(a, out, "  Warning: ", c->warning);
}

void plan_format_terminal(const struct plan *p, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  __attribute__((cleanup(buf_cleanup))) struct buf lines = {0};
  int64_t tables = 0, others = 0;
  for (size_t i = 0; i < p->n_collections; i++, arena_reset(a)) {
    const struct collection_plan *c = &p->collections[i];
    if (is_empty_collection(c)) continue; // the summary counts them
    if (is_worth_comparing(c) && tables++ < SHOWN_TABLES)
      add_table(a, p, out, c);
    else if (others++ < SHOWN_LINES)
      add_brief_verdict(a, &lines, c);
  }
  if (others > SHOWN_LINES)
    buf_printf(&lines, "A full report (--report FILE) has %s.\n",
               text_count(a, others - SHOWN_LINES, "more collection"));
  if (others) buf_printf(out, "%s\n", buf_str(&lines));
  for (size_t i = 0; i < p->n_sources; i++) add_wrapped(a, out, "", source_text(a, &p->sources[i]));
  for (size_t i = 0; i < p->n_notes; i++) add_wrapped(a, out, "Note: ", p->notes[i]);
}

// --- Markdown ---

static void add_markdown_rows(struct arena *a, const struct plan *p, struct buf *out, const struct collection_plan *c,
                              const struct candidate *x) {
  for (const struct layout *l = x->layouts; l < x->layouts + p->settings.n_layouts; l++) {
    buf_printf(out, "| %s | %zu |", l == x->layouts ? text_markdown(a, x->text) : "", l->shards);
    for (int m = 0; m < MEASURES; m++) buf_printf(out, " %s |", percent_text(a, l->largest[m]));
    buf_printf(out, " %s | %s | %s |\n", percent_text(a, l->load), percent_text(a, l->targeted),
               l == x->layouts ? text_markdown(a, row_remarks(a, p, c, x)) : "");
  }
}

static void add_markdown_shapes(struct arena *a, struct buf *out, const struct candidate *x) {
  buf_printf(out, "\n| Queries that %s does not target | Share | Result |\n| --- | ---: | --- |\n",
             text_markdown(a, x->text));
  for (const struct affected_shape *s = x->shapes; s < x->shapes + x->n_shapes; s++)
    buf_printf(out, "| %s | %s | %s |\n", text_markdown(a, affected_text(a, s)),
               text_markdown(a, small_percent_text(a, s->share)), effect_text(s->effect));
  if (x->unlisted_shapes) buf_printf(out, "| %s | | |\n", text_count(a, (int64_t)x->unlisted_shapes, "more shape"));
}

static void add_markdown_table(struct arena *a, const struct plan *p, struct buf *out,
                               const struct collection_plan *c) {
  const struct candidate *blocked = separate_blocked_key(c);
  buf_printf(out, "\n## %s\n\n%s\n\n%s. %s\n\n", text_markdown(a, c->ns), text_markdown(a, verdict_paragraph(a, c)),
             collection_facts(a, c), text_markdown(a, mix_text(a, c)));
  buf_printf(out, "| Key | Shards | Data | Inserts | Queries | Work | Targeted queries | Remarks |\n"
                  "| --- | ---: | ---: | ---: | ---: | ---: | ---: | --- |\n");
  for (size_t i = 0; i < c->n_candidates; i++) add_markdown_rows(a, p, out, c, &c->candidates[i]);
  if (blocked) add_markdown_rows(a, p, out, c, blocked);
  add_shape_lists(a, out, c, add_markdown_shapes);
  for (size_t i = 0; i < c->n_excluded; i++)
    buf_printf(out, "\n%s is excluded. %s\n", text_markdown(a, c->excluded[i].text),
               text_markdown(a, candidate_remarks(a, p, &c->excluded[i])));
}

void plan_format_markdown(const struct plan *p, struct buf *out, FILE *file) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  __attribute__((cleanup(buf_cleanup))) struct buf others = {0};
  buf_printf(out, "# Shard key plan\n\nData, inserts, queries and work are the largest share that one shard gets. "
                  "Work is the logged mix of inserts and queries.\n");
  for (size_t i = 0; i < p->n_collections; i++, arena_reset(a)) {
    const struct collection_plan *c = &p->collections[i];
    if (is_worth_comparing(c))
      add_markdown_table(a, p, out, c);
    else
      buf_printf(&others, "| %s | %s | %s |\n", text_markdown(a, c->ns), collection_facts(a, c),
                 text_markdown(a, verdict_paragraph(a, c)));
    move_to_file(out, file);
  }
  if (others.len)
    buf_printf(out, "\n## Other collections\n\n| Collection | Size | Verdict |\n| --- | --- | --- |\n%s",
               buf_str(&others));
  if (p->n_sources + p->n_notes) buf_printf(out, "\n## Notes\n\n");
  for (size_t i = 0; i < p->n_sources; i++) buf_printf(out, "- %s\n", text_markdown(a, source_text(a, &p->sources[i])));
  // A note can start with the name of a file, which must not be at the start of a block.
  for (size_t i = 0; i < p->n_notes; i++) buf_printf(out, "- Note: %s\n", text_markdown(a, p->notes[i]));
  rehearsal_format_markdown(p, out);
}
