// Writes the short report. It shows as much as fits into a fixed number of lines.
#include <string.h>

#include "deploy/cli/test/errors/wording.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { WIDTH = 120, MAX_COLUMN = 44, MAX_OPERATION = 100 };
enum { PASSED_LINES = 30, FAILED_LINES = 20 };
enum { MAX_CAUSES = 6, MAX_ISSUES = 10, MAX_ADVICE = 6, MAX_DETAILS = 3, MAX_NOTES = 3, NAMED_COLLECTIONS = 3 };

// The limit of each part.
struct layout {
  size_t causes, issues, advice, notes;
  size_t details; // lines below the advice for a collection
  bool brief;     // an issue has its remedy without the explanation
};

static void add_paragraph(const struct report *r, struct buf *out, size_t indent, const char *text) {
  buf_printf(out, "%*s", (int)indent, "");
  text_add_wrapped(out, text_plain(r->arena, text), indent, WIDTH);
}

static void add_item(const struct report *r, struct buf *out, const char *mark, const char *text) {
  buf_printf(out, "%s", mark);
  text_add_wrapped(out, text_plain(r->arena, text), strlen(mark), WIDTH);
}

static size_t widened(size_t column, const char *text) {
  return strlen(text) > column && strlen(text) <= MAX_COLUMN ? strlen(text) : column;
}

static const char *shortened(struct arena *a, const char *text, size_t limit) {
  if (strlen(text) <= limit) return text_plain(a, text);
  const char *space = memrchr(text + limit / 2, ' ', limit - limit / 2);
  if (space) limit = (size_t)(space + 1 - text);
  while ((text[limit] & 0xC0) == 0x80) limit--;
  return text_plain(a, arena_printf(a, "%.*s...", (int)limit, text));
}

// --- findings ---

static const char *advice_of(struct arena *a, const struct layout *l, const struct issue *issue) {
  const struct finding *f = issue->first;
  // Only the explanation tells rejections apart.
  bool is_whole = f->kind->advice || !l->brief || kind_is(f->kind, FINDING_REJECTED);
  return arena_printf(a, "%s: %s", f->kind->name, is_whole ? issue_advice(a, issue) : f->remedy);
}

// Returns the advice of an issue, or NULL if the next entry shares it. Entries with the same remedy share their advice,
// unless they are different rejections. `previous` and `next` may be NULL.
static const char *advice_between(struct arena *a, const struct layout *l, const struct issue *previous,
                                  const struct issue *issue, const struct issue *next) {
  const struct finding *f = issue->first;
  bool is_rejection = kind_is(f->kind, FINDING_REJECTED);
  const char *advice = advice_of(a, l, issue);
  if (next && next->first->kind == f->kind &&
      (!strcmp(advice, advice_of(a, l, next)) || (!is_rejection && !strcmp(f->remedy, next->first->remedy))))
    return NULL;
  bool is_shared = previous && previous->first->kind == f->kind && !strcmp(f->remedy, previous->first->remedy) &&
                   strcmp(advice, advice_of(a, l, previous)) != 0;
  return is_shared ? advice_of(a, &(struct layout){.brief = true}, issue) : advice;
}

static const char *place_of(struct arena *a, const struct issue *issue) {
  const char *first = sites_text(a, &(struct sites){issue->sites.all, issue->sites.n > 0}, 1);
  return text_plain(a, issue->sites.n > 1 ? arena_printf(a, "%s (+%zu)", first, issue->sites.n - 1) : first);
}

static const char *labels_of(struct arena *a, const struct issue *issue) {
  const struct finding *f = issue->first;
  return issue->sites.n || !*f->labels ? "" : arena_printf(a, "   in: %s", shortened(a, f->few_labels, MAX_OPERATION));
}

static const char *operation_of(struct arena *a, const struct issue *issue) {
  const char *operation = arena_printf(a, "%s %s", issue->ns, issue->first->operation);
  return arena_printf(a, "%s%s%s", shortened(a, operation, MAX_OPERATION), issue_repetitions(a, issue),
                      labels_of(a, issue));
}

static void add_issues(const struct report *r, const struct layout *l, struct buf *out) {
  struct arena *a = r->arena;
  const struct issue *shown[MAX_ISSUES];
  size_t omitted, n = report_most_urgent(r, l->issues, shown, &omitted), titles = 0, places = 0;
  for (size_t i = 0; i < n; i++) {
    titles = widened(titles, shown[i]->first->kind->title);
    places = widened(places, place_of(a, shown[i]));
  }
  if (n) buf_printf(out, "%s%s\n", r->failure ? "" : "\n", r->n_causes ? "Other findings" : "Fix first");
  for (size_t i = 0; i < n; i++) {
    const struct finding *f = shown[i]->first;
    const char *place = place_of(a, shown[i]);
    const char *operation = operation_of(a, shown[i]);
    size_t start = out->len;
    buf_printf(out, "%3zu. %-*s   %-*s", i + 1, (int)titles, text_plain(a, f->kind->title), (int)places, place);
    bool fits = out->len - start + strlen("   ") + strlen(operation) <= WIDTH;
    while (!fits && out->data[out->len - 1] == ' ') out->len--;
    buf_printf(out, "%s%s\n", !fits ? "\n     " : places || *place ? "   " : "", operation);
    if (*f->callers) buf_printf(out, "     %s\n", text_plain(a, f->callers));
    const char *advice = advice_between(a, l, i ? shown[i - 1] : NULL, shown[i], i + 1 < n ? shown[i + 1] : NULL);
    if (advice) add_paragraph(r, out, 5, advice);
  }
  if (n && omitted) buf_printf(out, "     ... and %zu more. --report report.html lists all of them.\n", omitted);
  if (!n && omitted)
    buf_printf(out, "--report report.html lists %s.\n", text_count(a, (int64_t)omitted, "other finding"));
}

// --- the causes of a failure ---

static void add_causes(const struct report *r, const struct layout *l, struct buf *out) {
  struct arena *a = r->arena;
  size_t n = BSON_MIN(r->n_causes, l->causes);
  add_paragraph(r, out, 0, r->failure);
  for (const struct cause *c = r->causes; c < r->causes + n; c++) {
    const char *advice = c->advice;
    add_item(r, out, "  - ", shortened(a, cause_text(a, c), 3 * (size_t)MAX_OPERATION));
    if (c->issue) {
      const struct issue *previous = c > r->causes ? c[-1].issue : NULL,
                         *next = c + 1 < r->causes + n ? c[1].issue : NULL;
      advice = advice_between(a, l, previous, c->issue, next);
      if (advice && c->advice) advice = arena_printf(a, "%s %s", advice, c->advice);
    }
    if (advice) add_paragraph(r, out, 4, advice);
  }
  if (n < r->n_causes)
    buf_printf(out, "    ... and %zu more. --report report.html lists all of them.\n", r->n_causes - n);
}

// --- shard keys ---

static void add_key(const struct report *r, const struct layout *l, const struct collection_summary *c,
                    struct buf *out) {
  struct arena *a = r->arena;
  buf_printf(out, "  ");
  text_add_wrapped(out, text_plain(a, arena_printf(a, "%s: %s", c->ns, c->advice)), 4, WIDTH);
  for (size_t k = 0; k < l->details && c->details[k]; k++)
    add_paragraph(r, out, 4, shortened(a, c->details[k], 3 * (size_t)MAX_OPERATION));
}

// Names the collections that have findings under the default key, but no better key. Returns NULL if there are none.
static const char *names_without_key(const struct report *r) {
  const char *names = NULL;
  size_t n = 0;
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++) {
    if (!c->suffers_from_probe || c->has_better_key) continue;
    if (n++ < NAMED_COLLECTIONS) names = names ? arena_printf(r->arena, "%s, %s", names, c->ns) : c->ns;
  }
  return n > NAMED_COLLECTIONS ? arena_printf(r->arena, "%s and %zu more", names, n - NAMED_COLLECTIONS) : names;
}

// Shows only the supported keys. Other advice asks for no action, so it appears only in the report files.
static void add_advice(const struct report *r, const struct layout *l, struct buf *out) {
  const char *without_key = r->failure ? NULL : names_without_key(r);
  size_t n = 0, shown = 0;
  bool saves = false;
  for (size_t i = 0; i < r->n_collections; i++) n += r->collections[i].has_better_key;
  if (!l->advice || (!n && !without_key)) return;
  buf_printf(out, "%sShard keys\n", r->failure ? "" : "\n");
  for (const struct collection_summary *c = r->collections; c < r->collections + r->n_collections; c++) {
    if (!c->has_better_key) continue;
    saves |= c->best_key != NULL;
    if (shown == l->advice) continue;
    add_key(r, l, c, out);
    shown++;
  }
  if (shown < n)
    buf_printf(out, "  ... and %zu more. --report report.html has advice on all collections.\n", n - shown);
  if (saves && !r->settings->keys.path) buf_printf(out, "  Run with --saveKeys shardlet.yaml to keep these keys.\n");
  if (without_key)
    add_paragraph(r, out, 2,
                  arena_printf(r->arena, "The run suggests no new key for %s. --report report.html gives the reasons.",
                               without_key));
}

// Names every collection that the run has left unsharded. Collections with the same reason share an entry.
static void add_unsharded(const struct report *r, struct buf *out) {
  struct arena *a = r->arena;
  const struct collection_summary *end = r->collections + r->n_collections;
  struct map *reasons = map_in_arena(a);
  for (const struct collection_summary *c = r->collections; c < end; c++) {
    if (!c->obstacle || map_puts(reasons, c->obstacle, reasons)) continue;
    __attribute__((cleanup(buf_cleanup))) struct buf names = {0};
    for (const struct collection_summary *same = c; same < end; same++)
      if (same->obstacle && !strcmp(same->obstacle, c->obstacle))
        buf_printf(&names, "%s%s", same > c ? ", " : "", same->ns);
    add_item(r, out, "Not sharded: ", arena_printf(a, "%s (%s).", buf_str(&names), c->obstacle));
  }
}

// --- the whole ---

static bool lacks_line(const struct report *r) {
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++)
    if (issue_is_urgent(issue) && !issue->sites.n) return true;
  return false;
}

static void add_summary(const struct report *r, const struct layout *l, struct buf *out) {
  if (!r->failure) {
    buf_add_byte(out, '\n');
    for (size_t i = 0; i < r->n_main_notes && i < l->notes; i++) add_item(r, out, "Note: ", r->notes[i]);
  }
  if (r->failure && r->delay_note) add_item(r, out, "Note: ", r->delay_note);
  if (r->repairable_gap && l->notes && (r->failure || lacks_line(r))) add_item(r, out, "Note: ", r->repairable_gap);
  if (r->chaos) add_paragraph(r, out, 0, r->chaos);
  if (r->chaos_advice) add_paragraph(r, out, 0, r->chaos_advice);
  if (r->advises_keys) add_unsharded(r, out);
  if (r->untested) buf_printf(out, "%s\n", text_plain(r->arena, r->untested));
  if (!r->errors && (!r->failure || report_fails(r))) buf_printf(out, "%s\n", r->verdict);
}

static size_t count_lines(const char *text) {
  size_t n = 0;
  for (; *text; text++) n += *text == '\n';
  return n;
}

// Lowers one limit towards its floor. Returns false if it is already there.
static bool lower(size_t *limit, size_t floor) {
  if (*limit <= floor) return false;
  --*limit;
  return true;
}

// Removes the least useful part. Returns false if the layout is already the smallest.
static bool shrink(const struct report *r, struct layout *l) {
  enum { FEW = 3 };
  if (lower(&l->notes, 1) || lower(&l->details, 2)) return true;
  // After a failure, the user looks for its reason, so the advice on keys can wait.
  if ((r->failure || r->n_failing) && (lower(&l->details, 0) || lower(&l->advice, 0) || lower(&l->notes, 0)))
    return true;
  if (r->failure && lower(&l->issues, r->n_failing > 0)) return true;
  if (l->advice > l->issues / 2 && lower(&l->advice, 2)) return true;
  if (lower(&l->issues, FEW + 2) || lower(&l->causes, FEW + 1) || lower(&l->advice, 2)) return true;
  if (!l->brief) return l->brief = true;
  return lower(&l->issues, r->failure ? 1 : 2) || lower(&l->causes, 1) || lower(&l->details, 0) || lower(&l->notes, 0);
}

static const struct layout largest = {
    .causes = MAX_CAUSES, .issues = MAX_ISSUES, .advice = MAX_ADVICE, .notes = MAX_NOTES, .details = MAX_DETAILS};

static void add_overview(const struct report *r, struct buf *out) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const struct report_settings *s = r->settings;
  struct layout l = largest;
  size_t limit = r->failure || r->n_failing ? FAILED_LINES : PASSED_LINES;
  // The other lines announce the run, precede the report, name its files, and repeat the run.
  size_t other_lines = count_lines(report_repetition(r)) + 2 + (s->n_files > 0) + (s->keys.path != NULL);
  do {
    buf_clear(&text);
    if (r->missing && !r->errors) add_paragraph(r, &text, 0, r->missing);
    if (r->warning) add_paragraph(r, &text, 0, r->warning);
    buf_printf(&text, "%s: %s\n", r->title, r->headline);
    if (r->failure) add_causes(r, &l, &text);
    add_issues(r, &l, &text);
    if (r->advises_keys) add_advice(r, &l, &text);
    add_summary(r, &l, &text);
  } while (count_lines(buf_str(&text)) + other_lines > limit && shrink(r, &l));
  buf_add(out, text.data, text.len);
}

void format_failure(const struct report *r, struct buf *out) {
  struct layout l = largest;
  l.causes = MAX_CAUSES - 2;
  if (r->failure) add_causes(r, &l, out);
}

// Under --errors, the overview appears only if the run without errors has findings of its own.
static void add_errors(const struct report *r, struct buf *out) {
  struct report first_run = *r;
  first_run.n_main_notes = 0;
  if (r->missing) add_paragraph(r, out, 0, r->missing);
  if (r->incomplete) add_paragraph(r, out, 0, r->incomplete);
  while (first_run.n_issues && finding_is_unhandled(r->issues[first_run.n_issues - 1].first)) first_run.n_issues--;
  if (first_run.n_issues) add_overview(&first_run, out);
  format_errors(r, out);
  if (!first_run.n_issues) format_failure(r, out);
  if (first_run.n_issues || r->missing) buf_printf(out, "%s\n", r->verdict);
}

void format_terminal(const struct report *r, struct buf *out) {
  if (r->errors)
    add_errors(r, out);
  else
    add_overview(r, out);
}
