#include "deploy/cli/test/errors/wording.h"

#include <string.h>

#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/text.h"

enum { WIDTH = 120, SHOWN_CALLERS = 2, SHOWN_UNTRIED = 10 };

void append_failed_operation(struct arena *a, const bson_t *entry, bson_t *out) {
  BCON_APPEND(out, "ns", BCON_UTF8(doc_str(entry, "ns", "")), "method", BCON_UTF8(doc_str(entry, "method", "")));
  BSON_APPEND_ARRAY(out, "frames", part_at(a, entry, "frames"));
  if (doc_has(entry, "library")) BSON_APPEND_UTF8(out, "library", doc_str(entry, "library", ""));
}

const char *failed_operation_text(struct arena *a, const bson_t *operation) {
  const char *text = arena_printf(a, "%s on %s", doc_str(operation, "method", ""), doc_str(operation, "ns", ""));
  const bson_t **frames = array_docs(a, operation, "frames", NULL);
  if (!frames[0] && doc_has(operation, "library"))
    return arena_printf(a, "%s, through %s", text, doc_str(operation, "library", ""));
  for (size_t i = 0; frames[i] && i <= SHOWN_CALLERS; i++)
    text = arena_printf(a, "%s%s%s", text,
                        i == 0   ? ", at "
                        : i == 1 ? ", called from "
                                 : " < ",
                        position_text(a, frames[i]));
  return text;
}

static const char *summary_of(struct arena *a, const bson_t *errors) {
  int64_t operations = doc_i64(errors, "operations", 0), accepted = doc_i64(errors, "accepted", 0);
  const char *spared =
      accepted ? arena_printf(a, " The baseline spared %s.", text_count(a, accepted, "operation")) : "";
  if (!operations && !accepted)
    return "No operation came from outside the test files, so nothing was tested. --testFiles selects those files.";
  return arena_printf(a, "Tried %s of %s in %s.%s Work that stops without an error is not detected.",
                      text_count(a, doc_i64(errors, "tried", 0), NULL), text_count(a, operations, "operation"),
                      text_count(a, doc_i64(errors, "runs", 0), "run"), spared);
}

void read_errors(struct report *r, struct sentences *notes) {
  struct arena *a = r->arena;
  bson_t errors;
  if (!doc_doc(r->source, "errors", &errors)) return;
  r->errors = summary_of(a, &errors);
  r->incomplete = doc_str(&errors, "incomplete", NULL);
  sentences_add_array(a, notes, &errors, "notes");
  for (const bson_t **x = array_docs(a, &errors, "untried", NULL); *x; x++)
    sentences_add(a, notes, arena_printf(a, "Not tried: %s.", failed_operation_text(a, *x)));
}

// --- the terminal ---

static void add_paragraph(struct arena *a, struct buf *out, size_t indent, const char *text) {
  buf_printf(out, "%*s", (int)indent, "");
  text_add_wrapped(out, text_plain(a, text), indent, WIDTH);
}

static void add_finding(struct arena *a, const struct finding *f, struct buf *out) {
  const char *code = doc_str(f->source, "code", NULL);
  buf_printf(out, "  %s%s\n", text_plain(a, doc_str(f->source, "problem", "")), code ? ":" : ".");
  if (code) buf_printf(out, "      %s\n", text_plain(a, code));
  add_paragraph(
      a, out, 4,
      arena_printf(a, "The failed operation was %s.", failed_operation_text(a, part_at(a, f->source, "operation"))));
  add_paragraph(a, out, 4, f->remedy);
}

static void add_findings(const struct report *r, struct buf *out) {
  struct arena *a = r->arena;
  const struct finding *all = r->findings + r->n_findings - r->n_unhandled; // the new ones come first
  size_t n = r->n_new_unhandled;
  if (n)
    buf_printf(out, "%s reached no handler. In production, such an error ends a process, a thread or a task.\n\n",
               text_count(a, (int64_t)n, "database error"));
  else if (doc_i64(part_at(a, r->source, "errors"), "tried", 0) && !(r->settings->new_baseline.path && r->n_unhandled))
    buf_printf(out,
               r->incomplete ? "The tried operations had no %sunhandled error.\n" : "No %sunhandled error was found.\n",
               r->settings->baseline ? "new " : "");
  for (size_t i = 0; i < n; i++) add_finding(a, &all[i], out);
  if (n) buf_add_byte(out, '\n');
}

void format_errors(const struct report *r, struct buf *out) {
  struct arena *a = r->arena;
  const bson_t *errors = part_at(a, r->source, "errors");
  struct array_reader notes = array_at(errors, "notes");
  size_t n;
  const bson_t **untried = array_docs(a, errors, "untried", &n);
  add_findings(r, out);
  for (const char *note; array_next_str(&notes, &note);) {
    buf_printf(out, "Note: ");
    text_add_wrapped(out, text_plain(a, note), strlen("Note: "), WIDTH);
  }
  if (n) buf_printf(out, "Not tried:\n");
  for (size_t i = 0; i < n && i < SHOWN_UNTRIED; i++) add_paragraph(a, out, 2, failed_operation_text(a, untried[i]));
  if (n > SHOWN_UNTRIED)
    buf_printf(out, "  ... and %zu more. --report report.html lists all of them.\n", n - SHOWN_UNTRIED);
  add_paragraph(a, out, 0, r->errors);
}
