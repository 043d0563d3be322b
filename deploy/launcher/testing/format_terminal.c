#include <string.h>

#include "deploy/launcher/testing/formats.h"
#include "deploy/launcher/text.h"

enum { WIDTH = 110, MAX_COLLECTIONS = 20, MAX_FINDINGS_OF_KIND = 10, MAX_NOTES = 10, MAX_NS_COLUMN = 48 };

static void add_paragraph(const struct report *r, struct buf *out, size_t indent, const char *text) {
  buf_printf(out, "%*s", (int)indent, "");
  text_add_wrapped(out, text_plain(r->arena, text), indent, WIDTH);
}

static void add_omitted(const struct report *r, struct buf *out, size_t n, const char *what) {
  buf_printf(out, "... and %s. Use --report FILE to see all of them.\n", text_count(r->arena, (int64_t)n, what));
}

static void add_collections(const struct report *r, struct buf *out) {
  struct arena *a = r->arena;
  size_t shown = r->n_collections < MAX_COLLECTIONS ? r->n_collections : MAX_COLLECTIONS, column = 0;
  bool better = false;
  for (size_t i = 0; i < shown; i++) {
    size_t len = strlen(r->collections[i].ns);
    if (len > column && len <= MAX_NS_COLUMN) column = len;
  }
  if (shown) buf_add_byte(out, '\n');
  for (const struct collection_summary *c = r->collections; c < r->collections + shown; c++) {
    buf_printf(out, "%-*s   %s%s%s\n", (int)column, text_plain(a, c->ns), text_plain(a, c->sharding),
               *c->targeting ? "   " : "", c->targeting);
    for (const char *const *sentence = c->advice; *sentence; sentence++) add_paragraph(r, out, 2, *sentence);
    better |= c->has_better_key;
  }
  if (shown < r->n_collections) add_omitted(r, out, r->n_collections - shown, "more collection");
  if (better && !r->settings->keys.path) buf_printf(out, "\nRun with --saveKeys shardlet.yaml to keep these keys.\n");
}

static void add_finding(const struct report *r, struct buf *out, const struct finding *f) {
  struct arena *a = r->arena;
  const char *times = f->count == 1 ? "once" : text_count(a, f->count, "time");
  const char *line =
      arena_printf(a, "%s   %s   %s   %s%s", f->kind, f->ns, f->operation, times, f->known ? " (in the baseline)" : "");
  buf_printf(out, "%s\n", text_plain(a, line));
  if (*f->labels) add_paragraph(r, out, 4, arena_printf(a, "Labels: %s", f->few_labels));
}

static bool has_same_advice(const struct finding *x, const struct finding *y) {
  return !strcmp(x->explanation, y->explanation) && !strcmp(x->remedy, y->remedy);
}

// Findings with the same advice are listed together, and the advice follows once.
static void add_findings_of_kind(const struct report *r, struct buf *out, const struct finding *all, size_t n) {
  bool printed[MAX_FINDINGS_OF_KIND] = {false};
  size_t shown = n < MAX_FINDINGS_OF_KIND ? n : MAX_FINDINGS_OF_KIND;
  for (size_t first = 0; first < shown; first++) {
    if (printed[first]) continue;
    buf_add_byte(out, '\n');
    for (size_t i = first; i < shown; i++) {
      if (!has_same_advice(&all[first], &all[i])) continue;
      add_finding(r, out, &all[i]);
      printed[i] = true;
    }
    add_paragraph(r, out, 2, arena_printf(r->arena, "%s %s", all[first].explanation, all[first].remedy));
  }
  if (shown < n)
    add_omitted(r, out, n - shown, arena_printf(r->arena, "more %s finding", text_plain(r->arena, all->kind)));
}

static void add_findings(const struct report *r, struct buf *out) {
  for (size_t start = 0, end = 0; start < r->n_findings; start = end) {
    while (end < r->n_findings && !strcmp(r->findings[end].kind, r->findings[start].kind)) end++;
    add_findings_of_kind(r, out, r->findings + start, end - start);
  }
}

static void add_notes(const struct report *r, struct buf *out) {
  size_t n = 0;
  if (r->notes[0]) buf_add_byte(out, '\n');
  for (; r->notes[n]; n++) {
    if (n >= MAX_NOTES) continue;
    buf_printf(out, "Note: ");
    text_add_wrapped(out, text_plain(r->arena, r->notes[n]), strlen("Note: "), WIDTH);
  }
  if (n > MAX_NOTES) add_omitted(r, out, n - MAX_NOTES, "more note");
}

void format_terminal(const struct report *r, struct buf *out) {
  buf_printf(out, "Sharding report: %s\n", r->headline);
  add_collections(r, out);
  add_findings(r, out);
  add_notes(r, out);
  buf_add_byte(out, '\n');
  if (r->chaos) add_paragraph(r, out, 0, r->chaos);
  buf_printf(out, "%s\n", r->verdict);
}
