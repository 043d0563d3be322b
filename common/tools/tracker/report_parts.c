#include "common/tools/tracker/report_parts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/tools/tracker/stale_reads.h"

enum { FINDINGS_BYTES = 9 * 1024 * 1024, MAX_SUSPECTS = 200, SUSPECTS_BYTES = 512 * 1024 };

static bool collect(void *ctx, const void *key, size_t len, void *value) {
  struct pointers *p = ctx;
  p->list[p->n++] = value;
  return true;
}

static struct pointers sorted_values(struct arena *a, struct map *m, int (*compare)(const void *, const void *)) {
  struct pointers p = {.list = arena_alloc(a, map_count(m) * sizeof(void *))};
  map_each(m, collect, &p);
  qsort(p.list, p.n, sizeof(void *), compare);
  return p;
}

static int compare_collections(const void *a, const void *b) {
  return strcmp((*(struct collection_record *const *)a)->ns, (*(struct collection_record *const *)b)->ns);
}

struct pointers draft_collections(const struct report_draft *x) {
  return sorted_values(x->arena, x->all->collections, compare_collections);
}

struct report_draft report_draft_new(struct arena *a) {
  return (struct report_draft){.arena = a,
                               .all = records_new(),
                               .notes.bson = arena_bson(a),
                               .missing.bson = arena_bson(a),
                               .answered = map_in_arena(a)};
}

void tracker_export(struct tracker *t, bool clear, bson_t *out) {
  records_export(t->records, out);
  BSON_APPEND_UTF8(out, "id", t->id);
  if (!clear) return;
  records_free(t->records);
  t->records = records_new();
  t->clears++;
}

// The list is limited, because a daemon in a crash loop leaves one entry for each start.
static void note_missing(struct report_draft *x, const char *sentence) {
  enum { MAX_REASONS = 10 };
  if (x->missing.n < MAX_REASONS) bson_array_add_str(&x->missing, sentence);
}

void draft_note_loss(struct report_draft *x, const char *process) {
  note_missing(
      x, arena_printf(x->arena, "Records of %s may be missing, because it has exited or did not answer.", process));
}

void draft_import(struct report_draft *x, const char *process, const bson_t *exported, bool other_cluster) {
  records_import(x->all, exported, other_cluster);
  if (doc_bool(exported, "truncated", false))
    note_missing(x, arena_printf(x->arena, "The records of %s are too large and were cut.", process));
  if (doc_bool(exported, "beganLate", false))
    note_missing(x, arena_printf(x->arena,
                                 "Records of %s may be missing, because it has restarted or began to record late.",
                                 process));
}

void draft_merge(struct report_draft *x, const char *role, const char *name, const bson_t *exported) {
  const char *id = doc_str(exported, "id", "");
  map_puts(x->answered, id, x);
  map_puts(x->answered, name, x);
  map_puts(x->answered, arena_printf(x->arena, "%s %s", name, id), x);
  draft_import(x, arena_printf(x->arena, "the %s %s", role, name), exported, false);
}

// A few operations without a site do not show that an application exists outside the test files.
void draft_append_totals(struct report_draft *x, bson_t *reply) {
  enum { FEW_PERCENT = 10 };
  struct records *all = x->all;
  bool adopt =
      all->from_application == 0 && all->from_tests > 0 && 100 * all->without_site <= FEW_PERCENT * all->from_tests;
  bool may_have_lagged = stale_reads_judge(all);
  if (adopt) records_adopt_tests(all);
  doc_append_num(reply, "operations", all->operations);
  doc_append_num(reply, "transactions", all->transactions);
  if (may_have_lagged) BSON_APPEND_BOOL(reply, "staleReadsOnSecondaries", true);
  doc_append_num(reply, "testOperations", all->from_tests + all->clean_ups);
  BSON_APPEND_BOOL(reply, "testsAreApplication", adopt);
  if (adopt)
    bson_array_add_str(&x->notes, "All operations came from test files, so the tests are treated as the application.");
}

static int compare_findings(const void *first, const void *second) {
  const struct finding *a = *(struct finding *const *)first, *b = *(struct finding *const *)second;
  if (a->kind != b->kind) return a->kind < b->kind ? -1 : 1;
  if (a->application.count != b->application.count) return a->application.count > b->application.count ? -1 : 1;
  return a->id < b->id ? -1 : a->id > b->id;
}

// An error that a test's own operation has met is no finding, but it may explain why the test has failed.
static void add_suspect(struct report_draft *x, const struct finding *f, struct bson_array *list) {
  bool is_error = f->kind == FINDING_REJECTED || f->kind == FINDING_STALE_READ || kind_concerns_chaos(f->kind);
  struct tally t = {0};
  if (f->kind == FINDING_STALE_READ && f->application.count > 0) return; // it is a finding
  if (list->n >= MAX_SUSPECTS && f->spares.n == 0) return;
  if (f->kind != FINDING_SUSPECT && (!is_error || f->tests.count == 0)) return;
  if (!is_error) tally_merge(x->all->arena, &t, &f->application);
  tally_merge(x->all->arena, &t, &f->tests);
  bson_t *doc =
      ARENA_BCON(x->arena, "cause", BCON_UTF8(is_error || f->cause == NULL ? finding_kind_name(f->kind) : f->cause),
                 "ns", BCON_UTF8(f->ns), "method", BCON_UTF8(f->method), "shape", BCON_DOCUMENT((bson_t *)f->shape));
  tally_append(&t, doc);
  names_append(&f->labels, "labels", doc);
  if (f->spares.n > 0) names_append(&f->spares, "spares", doc);
  if (list->bytes < SUSPECTS_BYTES) bson_array_add(list, doc);
}

// Writes the occurrences that are a finding, and returns false if there are none.
static bool append_finding(const struct finding *f, bool is_obsolete, bson_t *out) {
  struct finding shown = *f;
  bool is_optional = is_obsolete || f->application.count == 0;
  if (is_optional) shown.application = f->optional;
  if (f->kind == FINDING_SUSPECT || shown.application.count == 0) return false;
  finding_append(&shown, out);
  return !is_optional || BSON_APPEND_UTF8(out, "check", REJECTED_REQUEST);
}

void draft_append_findings(struct report_draft *x, bool (*is_obsolete)(const void *ctx, const struct finding *f),
                           const void *ctx, bson_t *reply) {
  struct pointers all = sorted_values(x->arena, x->all->findings, compare_findings);
  struct bson_array list = {.bson = arena_bson(x->arena)}, suspects = {.bson = arena_bson(x->arena)};
  struct bson_array spared = {.bson = arena_bson(x->arena)};
  size_t omitted = 0;
  for (size_t i = 0; i < all.n; i++) {
    const struct finding *f = all.list[i];
    bool obsolete = is_obsolete != NULL && f->kind != FINDING_STALE_READ && is_obsolete(ctx, f);
    bool is_spared = f->kind == FINDING_SUSPECT && f->cause != NULL && strcmp(f->cause, "spared") == 0;
    if (!obsolete) add_suspect(x, f, is_spared ? &spared : &suspects);
    bson_t doc = BSON_INITIALIZER;
    if (!append_finding(f, obsolete, &doc)) continue;
    if (list.bytes < FINDINGS_BYTES)
      bson_array_add(&list, &doc);
    else
      omitted++;
    bson_destroy(&doc);
  }
  if (omitted > 0) note_missing(x, arena_printf(x->arena, "%zu findings did not fit into the report.", omitted));
  BSON_APPEND_ARRAY(reply, "findings", list.bson);
  BSON_APPEND_ARRAY(reply, "suspects", suspects.bson);
  BSON_APPEND_ARRAY(reply, "spared", spared.bson);
}

void draft_append_notes(struct report_draft *x, bson_t *reply) {
  struct arena *a = x->arena;
  if (!process_tracker->settings.record && x->all->operations == 0)
    note_missing(x, "Recording is off. Start the cluster with --record, or send {shardletConfigure: 1, record: true}.");
  else if (x->all->unrecorded > 0)
    note_missing(
        x, arena_printf(a, "Recording was off during %" PRId64 " of the application's requests.", x->all->unrecorded));
  if (x->all->overflow > 0) {
    bson_array_add_str(&x->notes,
                       arena_printf(a,
                                    "The limit of 10,000 shapes, or of the size of a shape, was reached. %" PRId64
                                    " operations were counted without their shapes.",
                                    x->all->overflow));
  }
  BSON_APPEND_BOOL(reply, "recording", process_tracker->settings.record);
  doc_append_num(reply, "overflow", x->all->overflow);
  BSON_APPEND_ARRAY(reply, "notes", x->notes.bson);
  if (x->missing.n > 0) BSON_APPEND_ARRAY(reply, "missing", x->missing.bson);
}
