#include "common/tools/tracker/occurrences.h"

#include "common/bson/doc.h"

struct finding describe_statement(enum finding_kind kind, const struct statement *s, const bson_t *shape) {
  return (struct finding){.kind = kind,
                          .ns = s->ns,
                          .command = method_command(s->method),
                          .method = method_name(s->method),
                          .shape = shape};
}

void finding_count_from(struct tracker *t, const struct origin *origin, struct finding *f) {
  if (f == NULL) {
    t->records->overflow++;
    return;
  }
  struct tally *tally = origin->is_test ? &f->tests : &f->application;
  t->records->firsts += tally->count == 0;
  tally_add(t->records->arena, tally, origin);
  records_add_name(t->records, &f->labels, t->settings.label);
}

static void add_request_names(const struct request *r, struct finding *f) {
  struct records *all = process_tracker->records;
  records_add_name(all, &f->app_names, app_name_of(r));
  if (r->comment != NULL) records_add_name(all, &f->labels, doc_str(r->comment, "comment", NULL));
}

void finding_count_request(const struct request *r, const struct origin *origin, struct finding *f) {
  finding_count_from(process_tracker, origin, f);
  if (f != NULL) add_request_names(r, f);
}

void finding_count(const struct request *r, struct finding *f) {
  struct origin origin = origin_of(r);
  finding_count_request(r, &origin, f);
}

struct finding *finding_note(const struct request *r, const struct finding *description) {
  struct tracker *t = process_tracker;
  if (!t->settings.record || request_is_exempt(r)) return NULL;
  struct finding *f = records_finding(t->records, description);
  finding_count(r, f);
  return f;
}

void finding_note_optional(const struct request *r, const struct origin *origin, const struct finding *description) {
  struct tracker *t = process_tracker;
  struct finding *f = t->settings.record && !request_is_exempt(r) ? records_finding(t->records, description) : NULL;
  if (f == NULL) return;
  tally_add(t->records->arena, &f->optional, origin);
  records_add_name(t->records, &f->labels, t->settings.label);
  add_request_names(r, f);
}

void finding_note_rejection(const struct request *r, const struct finding *description) {
  struct origin origin = origin_of(r);
  if (finding_note(r, description) != NULL) finding_note_optional(r, &origin, description);
}

struct subject_search {
  struct arena *arena;
  struct finding *finding;
};

// A batch is not retryable if any statement changes many documents, so such a statement represents the batch.
static bool take_statement(void *ctx, const struct statement *s) {
  const struct subject_search *x = ctx;
  bool multi = s->method == METHOD_UPDATE_MANY || s->method == METHOD_DELETE_MANY;
  if (s->index > 0 && !multi) return true;
  struct buf shape __attribute__((cleanup(buf_cleanup))) = {0};
  if (s->method != METHOD_INSERT) shape_append(&shape, s->filter, false);
  bool fits = shape.len > 0 && shape.len <= MAX_SHAPE_BYTES;
  *x->finding = describe_statement(x->finding->kind, s,
                                   fits ? arena_bson_copy(x->arena, shape.data, shape.len) : arena_bson(x->arena));
  return !multi && s->method >= METHOD_INSERT;
}

struct finding describe_request(const struct request *r, enum finding_kind kind) {
  struct arena *a = r->op->arena;
  const char *cursor_on = is_command(r, "getMore") ? doc_str(r->body, "collection", NULL) : NULL;
  struct finding f = {.kind = kind, .command = r->command->name, .method = r->command->name, .shape = arena_bson(a)};
  f.ns = r->ns != NULL ? r->ns : cursor_on != NULL ? arena_printf(a, "%s.%s", r->db, cursor_on) : r->db;
  (void)statements_each(r, take_statement, &(struct subject_search){a, &f});
  return f;
}

void suspect_note(const struct request *r, const char *cause) {
  struct tracker *t = process_tracker;
  if (!t->settings.record) return;
  struct finding f = describe_request(r, FINDING_SUSPECT);
  f.cause = cause;
  f.explanation = f.remedy = "";
  finding_count(r, records_finding(t->records, &f));
}
