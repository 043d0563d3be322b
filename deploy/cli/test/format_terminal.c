// Writes the short report. It shows as much as fits into MAX_LINES.
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/test/errors/wording.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { WIDTH = 120, MAX_LINES = 40, MAX_ISSUES = 10, MAX_COLLECTIONS = 10, MAX_NOTES = 4, MAX_COLUMN = 44 };
enum { MIN_ISSUES = 3, MIN_COLLECTIONS = 2, MAX_OPERATION = 100 };
enum { MAX_CAUSES = 4, MAX_PLAIN_CAUSES = 6 }; // in each list; the report of a plain set needs no room for keys

struct layout {
  size_t issues, collections, notes;
  size_t details; // lines below the advice for a collection
};

static void add_paragraph(const struct report *r, struct buf *out, size_t indent, const char *text) {
  buf_printf(out, "%*s", (int)indent, "");
  text_add_wrapped(out, text_plain(r->arena, text), indent, WIDTH);
}

static size_t widened(size_t column, const char *text) {
  return strlen(text) > column && strlen(text) <= MAX_COLUMN ? strlen(text) : column;
}

static const char *shortened(struct arena *a, const char *text, size_t limit) {
  if (strlen(text) <= limit) return text_plain(a, text);
  while ((text[limit] & 0xC0) == 0x80) limit--;
  return text_plain(a, arena_printf(a, "%.*s...", (int)limit, text));
}

// --- findings ---

static const char *place_of(struct arena *a, const struct issue *issue) {
  const char *first = sites_text(a, &(struct sites){issue->sites.all, issue->sites.n > 0}, 1);
  return text_plain(a, issue->sites.n > 1 ? arena_printf(a, "%s (+%zu)", first, issue->sites.n - 1) : first);
}

static void add_issues(const struct report *r, const struct layout *l, struct buf *out) {
  struct arena *a = r->arena;
  const struct issue *shown[MAX_ISSUES];
  size_t omitted, n = report_most_urgent(r, l->issues, shown, &omitted), titles = 0, places = 0;
  for (size_t i = 0; i < n; i++) {
    titles = widened(titles, shown[i]->first->kind->title);
    places = widened(places, place_of(a, shown[i]));
  }
  if (n) buf_printf(out, "\nFix first\n");
  for (size_t i = 0; i < n; i++) {
    const struct finding *f = shown[i]->first;
    const char *place = place_of(a, shown[i]), *advice = issue_advice(a, shown[i]);
    buf_printf(out, "%3zu. %-*s   %-*s%s%s", i + 1, (int)titles, text_plain(a, f->kind->title), (int)places, place,
               places || *place ? "   " : "", shortened(a, issue_text(a, shown[i]), MAX_OPERATION));
    if (!*place && *f->labels) buf_printf(out, "   in: %s", shortened(a, f->few_labels, MAX_OPERATION));
    buf_add_byte(out, '\n');
    if (*f->callers) buf_printf(out, "     %s\n", text_plain(a, f->callers));
    // The entries of a kind share their advice, unless they have different remedies or are different rejections.
    bool continues = i + 1 < n && shown[i + 1]->first->kind == f->kind &&
                     (f->kind->advice || !strcmp(f->remedy, shown[i + 1]->first->remedy)) &&
                     (f->kind != finding_kinds || !strcmp(advice, issue_advice(a, shown[i + 1])));
    bool is_shared = i && shown[i - 1]->first->kind == f->kind && strcmp(advice, issue_advice(a, shown[i - 1])) != 0;
    if (!continues)
      add_paragraph(
          r, out, 5,
          arena_printf(a, "%s: %s", f->kind->name, is_shared && f->kind != finding_kinds ? f->remedy : advice));
  }
  if (omitted) buf_printf(out, "     ... and %zu more. --report report.html lists all of them.\n", omitted);
}

// --- shard keys ---

static bool has_advice(const struct collection_summary *c) {
  if (c->has_better_key) return true;
  return !c->keep_unsharded && !c->has_no_rule && !c->lacks_operations &&
         (c->operations || c->is_probe || !c->is_sharded);
}

// Keys to adopt get half of the room, and the rest goes to the busiest collections.
static const bool *choose_collections(const struct report *r, size_t limit) {
  bool *chosen = arena_zalloc(r->arena, r->n_collections + 1);
  size_t n = 0;
  for (size_t i = 0; i < r->n_collections && 2 * (n + 1) <= limit; i++)
    n += chosen[i] = r->collections[i].has_better_key;
  for (size_t i = 0; i < r->n_collections && n < limit; i++) {
    if (!chosen[i]) n += chosen[i] = has_advice(&r->collections[i]);
  }
  return chosen;
}

static void add_rest(const struct report *r, const bool *chosen, struct buf *out) {
  struct arena *a = r->arena;
  int64_t advised = 0, lacking = 0, unsharded = 0;
  const char *text = "";
  for (size_t i = 0; i < r->n_collections; i++) {
    const struct collection_summary *c = &r->collections[i];
    if (!chosen[i]) ++*(has_advice(c) ? &advised : c->keep_unsharded || c->has_no_rule ? &unsharded : &lacking);
  }
  if (advised)
    text = arena_printf(a, " --report report.html has advice on %s.", text_count(a, advised, "more collection"));
  if (lacking)
    text = arena_printf(a, "%s %s had too few operations for advice.", text, text_count(a, lacking, "collection"));
  if (unsharded)
    text = arena_printf(a, "%s The rules leave %s unsharded.", text, text_count(a, unsharded, "collection"));
  if (*text) add_paragraph(r, out, 2, text + 1);
}

static void add_collections(const struct report *r, const struct layout *l, struct buf *out) {
  struct arena *a = r->arena;
  const bool *chosen = choose_collections(r, l->collections);
  size_t column = 0;
  for (size_t i = 0; i < r->n_collections; i++) column = chosen[i] ? widened(column, r->collections[i].ns) : column;
  if (r->n_collections) buf_printf(out, "\nShard keys\n");
  for (size_t i = 0; i < r->n_collections; i++) {
    const struct collection_summary *c = &r->collections[i];
    if (!chosen[i]) continue;
    buf_printf(out, "  %-*s   %s\n", (int)column, text_plain(a, c->ns), text_plain(a, c->advice));
    size_t details = c == r->keyless ? SIZE_MAX : l->details; // keeps the next step
    for (size_t k = 0; k < details && c->details[k]; k++)
      buf_printf(out, "  %*s   %s\n", (int)column, "", shortened(a, c->details[k], 2 * (size_t)MAX_OPERATION));
  }
  add_rest(r, chosen, out);
}

// --- the whole ---

static void add_notes(const struct report *r, const struct layout *l, struct buf *out) {
  bool suggests = false, saves = false;
  size_t n = 0;
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++) {
    suggests |= c->has_better_key;
    saves |= c->has_better_key && c->best_key;
  }
  buf_add_byte(out, '\n');
  if (r->uncounted) add_paragraph(r, out, 0, r->uncounted);
  for (const char *const *gap = r->gaps; *gap; gap++) add_paragraph(r, out, 0, *gap);
  if (r->unlisted) add_paragraph(r, out, 0, r->unlisted);
  if (suggests)
    buf_printf(
        out,
        "Test data cannot show whether a key's values are evenly spread. 'shardlet plan' checks that on a dump.\n");
  if (saves && !r->settings->keys.path) buf_printf(out, "Run with --saveKeys shardlet.yaml to keep these keys.\n");
  for (; r->notes[n]; n++) {
    if (n >= l->notes) continue;
    buf_printf(out, "Note: ");
    text_add_wrapped(out, text_plain(r->arena, r->notes[n]), strlen("Note: "), WIDTH);
  }
  if (n > l->notes)
    buf_printf(out, "The report files have %s.\n", text_count(r->arena, (int64_t)(n - l->notes), "more note"));
}

// Returns the source lines of the causes in a short form, such as ", at shop.js:9, 4; cart.js:7". Any cause may be the
// true one, and a user can recognize the lines that the failed test has used.
static const char *lines_of_causes(const struct report *r, const char *const *items) {
  struct arena *a = r->arena;
  struct map *seen = map_in_arena(a);
  const char *text = "", *last_file = "";
  for (; *items; items++) {
    const bson_t *site = map_gets(r->site_of_cause, *items);
    if (!site || bson_empty(site)) continue;
    const char *file = doc_str(site, "file", "");
    long long line = doc_i64(site, "line", 0);
    if (map_puts(seen, arena_printf(a, "%s:%lld", file, line), seen)) continue;
    if (strlen(text) > (size_t)(r->plain_set ? 3 : 1) * WIDTH) return arena_printf(a, "%s and elsewhere", text);
    text = strcmp(file, last_file) != 0 ? arena_printf(a, "%s%s %s:%lld", text, *text ? ";" : ", at", file, line)
                                        : arena_printf(a, "%s, %lld", text, line);
    last_file = file;
  }
  return text;
}

static void add_causes(const struct report *r, const struct causes *causes, size_t limit, struct buf *out) {
  size_t n = 0;
  if (*causes->items) buf_printf(out, "%s\n", causes->heading);
  for (; causes->items[n]; n++) {
    if (n >= limit) continue;
    buf_printf(out, "  - ");
    text_add_wrapped(out, text_plain(r->arena, causes->items[n]), strlen("  - "), WIDTH);
  }
  if (n > limit)
    add_paragraph(
        r, out, 4,
        arena_printf(r->arena,
                     "... and %zu more%s. Run the failed test alone, or list all of them with --report report.html.",
                     n - limit, lines_of_causes(r, causes->items + limit)));
}

void format_failure(const struct report *r, struct buf *out) {
  if (r->failure) add_paragraph(r, out, 0, r->failure);
  for (size_t i = 0; i < CAUSE_LISTS; i++)
    add_causes(r, &r->causes[i], r->plain_set ? MAX_PLAIN_CAUSES : MAX_CAUSES, out);
  if ((r->failure || r->n_failing) && r->settings->repetition) buf_printf(out, "%s", r->settings->repetition);
}

static size_t count_lines(const struct buf *text) {
  size_t n = 0;
  for (size_t i = 0; i < text->len; i++) n += text->data[i] == '\n';
  return n;
}

// Returns false if the layout is already the smallest.
static bool shrink(struct layout *l) {
  if (l->notes > 1) return l->notes--;
  if (l->details > 2) return l->details--;
  if (l->collections > MIN_COLLECTIONS && (l->collections > l->issues / 2 || l->issues == MIN_ISSUES))
    return l->collections--;
  if (l->issues > MIN_ISSUES) return l->issues--;
  return l->notes ? l->notes-- : false;
}

static void add_overview(const struct report *r, struct buf *out) {
  __attribute__((cleanup(buf_cleanup))) struct buf failure = {0}, text = {0};
  struct layout l = {.issues = MAX_ISSUES, .collections = MAX_COLLECTIONS, .notes = MAX_NOTES, .details = 4};
  format_failure(r, &failure);
  // The other lines are the empty one before the report and those that name the files.
  size_t other_lines = 1 + count_lines(&failure) + r->settings->n_files + (r->settings->keys.path != NULL);
  do {
    buf_clear(&text);
    if (r->warning) add_paragraph(r, &text, 0, r->warning);
    buf_printf(&text, "%s: %s\n", r->title, r->headline);
    add_issues(r, &l, &text);
    if (!r->plain_set) add_collections(r, &l, &text);
    add_notes(r, &l, &text);
    if (r->chaos) add_paragraph(r, &text, 0, r->chaos);
    if (r->chaos_advice) add_paragraph(r, &text, 0, r->chaos_advice);
    if (!r->errors) buf_printf(&text, "%s\n", r->verdict);
  } while (count_lines(&text) + other_lines > MAX_LINES && shrink(&l));
  buf_add(out, text.data, text.len);
}

// Under --errors, the overview appears only if the run without errors has findings of its own.
static void add_errors(const struct report *r, struct buf *out) {
  struct report first_run = *r;
  const char *no_notes[] = {NULL};
  first_run.notes = no_notes;
  while (first_run.n_issues && finding_is_unhandled(r->issues[first_run.n_issues - 1].first)) first_run.n_issues--;
  if (first_run.n_issues) add_overview(&first_run, out);
  format_errors(r, out);
  if (first_run.n_issues) buf_printf(out, "%s\n", r->verdict);
}

void format_terminal(const struct report *r, struct buf *out) {
  if (r->errors)
    add_errors(r, out);
  else
    add_overview(r, out);
}
