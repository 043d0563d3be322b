// Shows each prediction beside its measurement, in every format of the report.
#include <math.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "deploy/cli/markup.h"
#include "deploy/cli/plan/rehearsal/rehearsal.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/text.h"

enum { FIGURES = MEASURES + 1, TERMINAL_WIDTH = 120 };

static const struct {
  const char *label, *field, *shares_field;
} figures[FIGURES] = {
    [MEASURE_DATA] = {"largest share of the data", "largestDataShare", "dataShares"},
    [MEASURE_INSERTS] = {"largest share of the inserts", "largestInsertShare", "insertShares"},
    [MEASURE_QUERIES] = {"largest share of the queries", "largestQueryShare", "queryShares"},
    [MEASURES] = {"targeted queries", "targetedShare"},
};

static double figure(const struct layout *l, int which) {
  return which < MEASURES ? l->largest[which] : l->targeted;
}

static const char *predicted(struct arena *a, const struct rehearsed_collection *c, int which) {
  return percent_text(a, figure(c->key->layouts, which));
}

static const char *measured(struct arena *a, const struct rehearsed_collection *c, int which) {
  return percent_text(a, figure(&c->measured, which));
}

static const char *title(struct arena *a, const struct rehearsal *r) {
  return r->n_collections ? arena_printf(a, "Rehearsal on %zu shards", r->shards) : "Nothing to rehearse";
}

static const char *heading(struct arena *a, const struct rehearsed_collection *c) {
  return arena_printf(a, "%s by %s", c->plan->ns, c->key->text);
}

static const char *facts(struct arena *a, const struct rehearsed_collection *c) {
  if (c->error) return c->error;
  const char *sample = c->sample_rate < 1 ? arena_printf(a, " (a sample of %.3g%%)", 100 * c->sample_rate) : "";
  const char *jumbo =
      c->jumbo_chunks ? arena_printf(a, ", including %s", text_count(a, c->jumbo_chunks, "jumbo chunk")) : "";
  return arena_printf(a, "%s%s in %s%s", text_count(a, c->documents, "document"), sample,
                      text_count(a, c->chunks, "chunk"), jumbo);
}

void rehearsal_format_terminal(const struct plan *p, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct rehearsal *r = p->rehearsal;
  if (!r) return;
  buf_printf(out, "\n%s\n\n", title(a, r));
  for (const struct rehearsed_collection *c = r->collections; c < r->collections + r->n_collections; c++) {
    buf_printf(out, "%s   %s\n\n", text_plain(a, heading(a, c)), text_plain(a, facts(a, c)));
    if (c->error) continue;
    buf_printf(out, "  %-28s  predicted  measured\n", "");
    for (int i = 0; i < FIGURES; i++)
      buf_printf(out, "  %-28s  %9s  %8s\n", figures[i].label, predicted(a, c, i), measured(a, c, i));
    buf_printf(out, "\n");
  }
  for (size_t i = 0; i < r->n_notes; i++) {
    buf_printf(out, "Note: ");
    text_add_wrapped(out, text_plain(a, r->notes[i]), strlen("Note: "), TERMINAL_WIDTH);
  }
}

void rehearsal_format_markdown(const struct plan *p, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct rehearsal *r = p->rehearsal;
  if (!r) return;
  buf_printf(out, "\n## %s\n", title(a, r));
  for (const struct rehearsed_collection *c = r->collections; c < r->collections + r->n_collections; c++) {
    buf_printf(out, "\n### %s\n\n%s\n", text_markdown(a, heading(a, c)), text_markdown(a, facts(a, c)));
    if (c->error) continue;
    buf_printf(out, "\n| Figure | Predicted | Measured |\n| --- | ---: | ---: |\n");
    for (int i = 0; i < FIGURES; i++)
      buf_printf(out, "| %s | %s | %s |\n", figures[i].label, predicted(a, c, i), measured(a, c, i));
  }
  for (size_t i = 0; i < r->n_notes; i++)
    buf_printf(out, "%s- Note: %s\n", i ? "" : "\n", text_markdown(a, r->notes[i]));
}

void rehearsal_format_html(const struct plan *p, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct rehearsal *r = p->rehearsal;
  if (!r) return;
  buf_printf(out, "<section>\n<h2>%s</h2>\n", title(a, r));
  for (const struct rehearsed_collection *c = r->collections; c < r->collections + r->n_collections; c++) {
    buf_printf(out, "<h3>%s</h3>\n<p>%s</p>\n", text_html(a, heading(a, c)), text_html(a, facts(a, c)));
    if (c->error) continue;
    buf_printf(out, "<table>\n<tr><th>Figure</th><th>Predicted</th><th>Measured</th></tr>\n");
    for (int i = 0; i < FIGURES; i++)
      buf_printf(out, "<tr><td>%s</td><td>%s</td><td>%s</td></tr>\n", figures[i].label,
                 text_html(a, predicted(a, c, i)), text_html(a, measured(a, c, i)));
    buf_printf(out, "</table>\n");
  }
  for (size_t i = 0; i < r->n_notes; i++) buf_printf(out, "<p>%s</p>\n", text_html(a, r->notes[i]));
  buf_printf(out, "</section>\n");
}

// --- JSON ---

static double rounded(double share) {
  return round(share * 1e4) / 1e4;
}

static const bson_t *figures_document(struct arena *a, const struct layout *l) {
  bson_t *doc = arena_bson(a);
  for (int i = 0; i < FIGURES; i++) BSON_APPEND_DOUBLE(doc, figures[i].field, rounded(figure(l, i)));
  for (int m = 0; m < MEASURES; m++) {
    struct bson_array shares = {.bson = arena_bson(a)};
    for (size_t i = 0; l->shares[m] && i < l->shards; i++)
      bson_array_add_value(&shares, value_real(rounded(l->shares[m][i])));
    BSON_APPEND_ARRAY(doc, figures[m].shares_field, shares.bson);
  }
  return doc;
}

static const bson_t *collection_document(struct arena *a, const struct rehearsed_collection *c) {
  bson_t *doc = ARENA_BCON(a, "ns", BCON_UTF8(c->plan->ns), "key", BCON_DOCUMENT(c->key->key));
  if (c->error) BSON_APPEND_UTF8(doc, "error", c->error);
  BSON_APPEND_INT64(doc, "documents", c->documents);
  BSON_APPEND_DOUBLE(doc, "sampleRate", c->sample_rate);
  BSON_APPEND_INT64(doc, "chunkBytes", c->chunk_bytes);
  BSON_APPEND_INT64(doc, "chunks", c->chunks);
  BSON_APPEND_INT64(doc, "jumboChunks", c->jumbo_chunks);
  BSON_APPEND_DOCUMENT(doc, "predicted", figures_document(a, c->key->layouts));
  BSON_APPEND_DOCUMENT(doc, "measured", figures_document(a, &c->measured));
  return doc;
}

void rehearsal_format_json(const struct plan *p, struct buf *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct rehearsal *r = p->rehearsal;
  if (!r) return;
  struct bson_array collections = {.bson = arena_bson(a)};
  bson_t *doc = arena_bson(a);
  struct bson_array notes = {.bson = arena_bson(a)};
  for (size_t i = 0; i < r->n_collections; i++)
    bson_array_add(&collections, collection_document(a, &r->collections[i]));
  for (size_t i = 0; i < r->n_notes; i++) bson_array_add_str(&notes, r->notes[i]);
  BSON_APPEND_INT32(doc, "shards", (int32_t)r->shards);
  BSON_APPEND_ARRAY(doc, "collections", collections.bson);
  BSON_APPEND_ARRAY(doc, "notes", notes.bson);
  buf_printf(out, ",\n  \"rehearsal\": ");
  json_add_document(a, out, doc);
  out->len--; // the caller continues the line
}
