// Writes the summary that ends the report in the terminal. It must fit on one screen for any number of collections.
#include <string.h>

#include "deploy/cli/plan/formats.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

enum { WIDTH = 120, MAX_NAME_WIDTH = 36, BYTES_WIDTH = 9, MAX_ROW_LINES = 22, MAX_NAMES_LENGTH = 60 };

struct tally {
  int64_t unlisted[VERDICTS], small, empty;
  const char *small_names;
  bool has_cut_names;
};

static bool has_row(const struct collection_plan *c) {
  return c->verdict != VERDICT_LEAVE_UNSHARDED || c->has_requested_key;
}

static size_t count_lines(const struct buf *text) {
  size_t n = 0;
  for (size_t i = 0; i < text->len; i++) n += text->data[i] == '\n';
  return n;
}

static int name_width(struct arena *a, const struct plan *p) {
  size_t width = 0;
  for (size_t i = 0, rows = 0; i < p->n_collections && rows < MAX_ROW_LINES; i++) {
    if (!has_row(&p->collections[i])) continue;
    size_t len = strlen(text_plain(a, p->collections[i].ns));
    width = BSON_MAX(width, BSON_MIN(len, MAX_NAME_WIDTH));
    rows++;
  }
  return (int)width;
}

static void add_row(struct arena *a, struct buf *out, const struct collection_plan *c, int width) {
  const char *text = verdict_text(a, c);
  if (c->verdict == VERDICT_NOT_ENOUGH_EVIDENCE && !c->evidence.bias)
    add_sentence(a, &text, "The input has too few %s.", c->remedy ? "queries" : "documents");
  if (c->warning_labels) add_sentence(a, &text, "Warning: %s.", c->warning_labels);
  buf_printf(out, "  %-*s %*s  ", width, text_plain(a, c->ns), BYTES_WIDTH,
             c->has_data ? size_text(a, (double)c->bytes) : "-");
  text_add_wrapped(out, text_plain(a, text), (size_t)width + BYTES_WIDTH + 5, WIDTH);
}

static void count_unsharded(struct arena *a, struct tally *t, const struct collection_plan *c) {
  if (is_empty_collection(c)) {
    t->empty++;
    return;
  }
  t->small++;
  if (t->has_cut_names) return;
  t->has_cut_names = t->small > 1 && strlen(t->small_names) + strlen(c->ns) > MAX_NAMES_LENGTH;
  t->small_names =
      arena_printf(a, "%s%s %s", t->small_names, t->small > 1 ? "," : ":", t->has_cut_names ? "..." : c->ns);
}

static void add_unlisted(struct arena *a, struct buf *out, const struct tally *t) {
  static const char *const phrases[VERDICTS] = {"with a recommended key", "with a choice", "without a good key",
                                                "without enough evidence", "too small to shard"};
  const char *list = "";
  for (int v = 0; v < VERDICTS; v++) {
    if (t->unlisted[v])
      list = arena_printf(a, "%s%s%s %s", list, *list ? ", " : "", text_count(a, t->unlisted[v], NULL), phrases[v]);
  }
  if (!*list) return;
  buf_printf(out, "  ");
  text_add_wrapped(out, arena_printf(a, "A full report (--report FILE) has more collections: %s.", list), 2, WIDTH);
}

// The command for a filter also serves the other biases, and the instructions for a bias also serve too few queries.
static const struct remedy *common_remedy(const struct plan *p) {
  const struct collection_plan *chosen = NULL;
  for (size_t i = 0; i < p->n_collections; i++) {
    const struct collection_plan *c = &p->collections[i];
    if (!c->remedy || (chosen && chosen->evidence.bias == BIAS_FILTER)) continue;
    if (!chosen || c->evidence.bias == BIAS_FILTER || (c->evidence.bias && !chosen->evidence.bias)) chosen = c;
  }
  return chosen ? chosen->remedy : NULL;
}

void plan_format_summary(const struct plan *p, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  __attribute__((cleanup(buf_cleanup))) struct buf rows = {0};
  struct tally t = {.small_names = ""};
  int width = name_width(a, p);
  size_t lines = 0;
  if (!p->n_collections) return;
  for (const struct collection_plan *c = p->collections; c < p->collections + p->n_collections; c++) {
    if (!has_row(c)) {
      count_unsharded(a, &t, c);
    } else if (lines >= MAX_ROW_LINES) {
      t.unlisted[c->verdict]++;
    } else {
      add_row(a, &rows, c, width);
      lines = count_lines(&rows);
    }
  }
  buf_printf(out, "\nSummary\n\n%s", buf_str(&rows));
  add_unlisted(a, out, &t);
  if (t.small)
    buf_printf(
        out, "  %s no key%s\n",
        arena_printf(a, "%s %s", text_count(a, t.small, "small or capped collection"), t.small == 1 ? "needs" : "need"),
        text_plain(a, t.small_names));
  if (t.empty) buf_printf(out, "  %s %s empty.\n", text_count(a, t.empty, "collection"), t.empty == 1 ? "is" : "are");
  buf_add_byte(out, '\n');
  const struct remedy *remedy = common_remedy(p);
  if (remedy) remedy_format_terminal(a, remedy, out);
}
