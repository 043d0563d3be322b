// Implements $lookup, which adds to each document an array of matching documents from another collection. It matches by
// equal fields, by a pipeline, or by both.
#include <string.h>

#include "common/base/cache_memory.h"
#include "common/base/tunables.h"
#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/splice.h"
#include "common/query/pipeline/rewrite/rewrite.h"
#include "common/query/pipeline/stages/lookup_join.h"
#include "common/query/pipeline/stages/foreign.h"
#include "common/query/pipeline/stages/lookup_prefix.h"
#include "common/query/type_names.h"
#include "common/query/variables.h"

// Limits the total size of one document's results. The documents of a reply have a separate limit.
enum { RESULT_MAX_BYTES = 100 * 1024 * 1024 };

struct let_variable {
  const char *name;
  struct expression *value;
};

// Results that are the same for every document.
struct kept {
  struct cache_memory *memory;
  const bson_t **docs;
  size_t n, cap, bytes;
  const bson_t *array; // an array of all results, in the arena; NULL until it is needed, or if they are large
  bool whole;          // all results have been stored
  bool refused;        // the results are not kept, because they are too many or can differ
};

struct lookup {
  const char *from;                 // NULL: the pipeline makes its own documents
  const char *as, *local, *foreign; // `local` and `foreign` are NULL if only the pipeline joins
  const bson_t *stages;             // NULL if only the fields join
  struct let_variable *let;
  size_t n_let;
  // The stage has absorbed an $unwind of its results, so it returns them one by one and builds no array.
  bool unwinds, preserve;
  const char *index_path;
  struct splice *splice; // NULL until the stage runs

  struct join *join;  // joins by the fields, in batches
  struct arena *held; // without `join`, holds the current document and its pipeline
  struct foreign_read *read;
  struct kept kept;
  size_t next_kept;
  struct lookup_prefix *prefix; // NULL if no stage can be constant, or if all are
  struct pipeline *rest;        // in `held`; replaces `read` if the results of the prefix are cached

  const bson_t *doc; // the document whose results are being returned, or NULL
  int64_t given;
};

// --- parsing ---

static bool string_option(struct stage_parser *p, const char *name, const bson_value_t *v, const char **to) {
  if (!value_is_string(v)) {
    return error_set(p->err, ERR_FailedToParse, "$lookup argument '%s' must be a string, found %s: %s", name,
                     value_text(p->arena, v), type_name(v->value_type));
  }
  *to = v->value.v_utf8.str;
  return true;
}

static bool take_let(struct stage_parser *p, struct lookup *l, const bson_value_t *v) {
  if (!value_is_doc(v)) {
    return error_set(p->err, ERR_FailedToParse, "$lookup argument 'let: %s' must be an object, is type %s",
                     value_text(p->arena, v), type_name(v->value_type));
  }
  const bson_t *names = VALUE_DOC(v);
  if (!variables_new(p->arena, names, 0, p->err)) return false;
  l->let = arena_alloc(p->arena, (bson_count_keys(names) + 1) * sizeof *l->let);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); l->n_let++) {
    struct expression *e = expression_parse(p->arena, bson_iter_value(&it), p->vars, p->err);
    if (!e) return false;
    l->let[l->n_let] = (struct let_variable){arena_strdup(p->arena, bson_iter_key(&it)), e};
  }
  return true;
}

static bool take_option(struct stage_parser *p, struct lookup *l, const char *name, const bson_value_t *v) {
  if (strcmp(name, "from") == 0) return stage_take_collection(p, "$lookup", "from", v, &l->from);
  if (strcmp(name, "let") == 0) return take_let(p, l, v);
  if (strcmp(name, "pipeline") == 0) {
    if (!value_is_array(v))
      return error_set(p->err, ERR_TypeMismatch, "'pipeline' option must be specified as an array");
    l->stages = arena_bson_view(p->arena, v->value.v_doc.data, v->value.v_doc.data_len);
    return true;
  }
  const char **to = strcmp(name, "as") == 0             ? &l->as
                    : strcmp(name, "localField") == 0   ? &l->local
                    : strcmp(name, "foreignField") == 0 ? &l->foreign
                                                        : NULL;
  const char *text = NULL;
  if (!string_option(p, name, v, &text)) return false;
  if (!to) return error_set(p->err, ERR_FailedToParse, "unknown argument to $lookup: %s", name);
  if (!*text) return true; // an empty string counts as absent
  *to = text;
  return stage_check_path(v, p->err);
}

static bool check_options(struct stage_parser *p, const struct lookup *l) {
  if (!l->from && !(l->stages && stages_make_documents(l->stages)))
    return error_set(p->err, ERR_FailedToParse, "must specify 'pipeline' when 'from' is empty");
  if (!l->as) return error_set(p->err, ERR_FailedToParse, "must specify 'as' field for a $lookup");
  if (l->stages) {
    return !l->local == !l->foreign ||
           error_set(p->err, ERR_FailedToParse,
                     "$lookup requires both or neither of 'localField' and 'foreignField' to be specified");
  }
  if (!l->local || !l->foreign) {
    return error_set(p->err, ERR_FailedToParse,
                     "$lookup requires either 'pipeline' or both 'localField' and 'foreignField' to be specified");
  }
  return !l->let || error_set(p->err, ERR_FailedToParse, "$lookup with a 'let' argument must also specify 'pipeline'");
}

static void end_read(struct stage *s, struct lookup *l) {
  if (l->read) stage_host(s)->end(l->read);
  l->read = NULL;
}

static void free_lookup(void *arg) {
  struct stage *s = arg;
  struct lookup *l = s->state;
  end_read(s, l);
  arena_free(l->held);
}

static bool parse_lookup(struct stage_parser *p, struct stage *s, bool *added) {
  struct lookup *l = arena_zalloc(p->arena, sizeof *l);
  s->state = l;
  l->held = arena_new();
  l->kept.memory = cache_memory_new(p->arena);
  arena_on_free(p->arena, free_lookup, s);
  if (!value_is_doc(&s->spec)) {
    return error_set(p->err, ERR_FailedToParse, "the $lookup stage specification must be an object, but found %s",
                     type_name(s->spec.value_type));
  }
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);)
    if (!take_option(p, l, bson_iter_key(&it), bson_iter_value(&it))) return false;
  if (!check_options(p, l)) return false;
  if (!l->stages) {
    l->join = join_new(s, l->from, l->local, l->foreign);
    return true;
  }
  l->kept.refused = l->n_let || l->local || stages_are_random(l->stages);
  bson_t *names = arena_bson(p->arena);
  for (size_t i = 0; i < l->n_let; i++) bson_append_null(names, l->let[i].name, -1);
  if (l->kept.refused && l->from && !l->local) l->prefix = lookup_prefix_new(s, l->from, names);
  return stage_check_sub_pipeline(p, "$lookup", l->stages, names);
}

void stage_lookup_absorb(struct stage *s, struct stage *behind) {
  const char *path, *index_path;
  bool preserve;
  if (s->type->parse != parse_lookup || !stage_unwind_of(behind, &path, &index_path, &preserve)) return;
  struct lookup *l = s->state;
  if (strcmp(path, l->as) != 0) return;
  l->unwinds = behind->absorbed = true;
  l->preserve = preserve;
  l->index_path = index_path;
}

void stage_lookup_restrict(struct stage *s, const bson_t *filter) {
  struct lookup *l = s->state;
  if (l->join)
    join_restrict(l->join, doc_copy(s->pipeline->arena, filter), 0);
  else
    l->stages = stages_with_match(s->pipeline->arena, l->stages, filter);
}

// --- running a pipeline for a document ---

// Evaluates the variables that the sub-pipeline sees. They are its own and those of the enclosing pipeline.
[[nodiscard]] static bool evaluate_let(const struct stage *s, const struct lookup *l, const bson_t **values,
                                       struct error *err) {
  const bson_t *outer = stage_let(s);
  bson_t *let = arena_bson(l->held);
  for (size_t i = 0; i < l->n_let; i++) {
    bson_value_t v;
    if (!expression_eval(l->let[i].value, l->held, l->doc, &v, err)) return false;
    if (value_is_missing(&v)) v.value_type = BSON_TYPE_UNDEFINED; // let_evaluate() does the same
    doc_append_value(let, l->let[i].name, &v);
  }
  for (bson_iter_t it = doc_iter(outer); bson_iter_next(&it);) {
    if (!budget_check(pipeline_budget(s->pipeline), err)) return false;
    if (!doc_has(let, bson_iter_key(&it))) doc_append_iter(let, NULL, &it);
  }
  *values = let;
  return true;
}

// Returns the pipeline for the current document, with a $match on the join fields if there are any.
[[nodiscard]] static const bson_t *stages_for(const struct lookup *l, struct error *err) {
  if (!l->local) return l->stages;
  const bson_t *filter = join_filter(l->held, l->foreign, join_values(l->held, l->doc, l->local), err);
  if (!filter) return NULL;
  struct bson_array stages = {.bson = arena_bson(l->held)};
  bson_iter_t it;
  bool more = bson_iter_init(&it, l->stages), matched = false;
  for (more = more && bson_iter_next(&it); more || !matched;) {
    // Without `from`, the first stage produces the documents, so the $match must follow it.
    if (!matched && (stages.n > 0 || l->from)) {
      bson_t *stage = BSON_ARRAY_BEGIN_DOC(&stages);
      bson_append_document(stage, "$match", -1, filter);
      bson_array_end_doc(&stages, stage);
      matched = true;
      continue;
    }
    bson_array_add_iter(&stages, &it);
    more = bson_iter_next(&it);
  }
  return stages.bson;
}

[[nodiscard]] static bool next_by_pipeline(struct stage *s, struct lookup *l, struct error *err) {
  const struct pipeline_host *host = stage_host(s);
  const bson_t *let;
  end_read(s, l);
  if (!stage_pull(s, &l->doc, err)) return false;
  if (!l->doc) return true;
  arena_reset(l->held);
  l->doc = arena_bson_copy(l->held, bson_get_data(l->doc), l->doc->len);
  l->next_kept = 0;
  if (l->kept.whole) return true;
  l->kept.n = 0;
  const bson_t *stages = stages_for(l, err);
  if (!stages || !evaluate_let(s, l, &let, err)) return false;
  if (l->prefix && !lookup_prefix_start(l->prefix, l->held, stages, let, &l->rest, err)) return false;
  return l->rest || host->open(host->ctx, l->from, stages, let, &l->read, err);
}

static void keep(struct kept *k, const bson_t *doc) {
  if (k->refused) return;
  k->bytes += doc->len;
  k->refused = k->bytes > RESULT_MAX_BYTES || !cache_memory_admits(k->memory, doc->len);
  if (k->refused) {
    cache_memory_clear(k->memory);
    return;
  }
  ARENA_PUSH(k->memory->arena, k->docs, k->n, k->cap, arena_bson_copy(k->memory->arena, bson_get_data(doc), doc->len));
}

[[nodiscard]] static bool result_of_pipeline(struct stage *s, struct lookup *l, const bson_t **result,
                                             struct error *err) {
  if (l->rest) return pipeline_next(l->rest, result, err);
  if (l->kept.whole) {
    *result = l->next_kept < l->kept.n ? l->kept.docs[l->next_kept++] : NULL;
    return true;
  }
  if (!stage_host(s)->next(l->read, result, err)) return false;
  if (*result) {
    keep(&l->kept, *result);
  } else if (!l->kept.refused) {
    l->kept.whole = true;
    l->next_kept = l->kept.n; // the current document has already received all results
  }
  return true;
}

// --- the stage ---

// Uses a batched join if the pipeline has only a $match and a $limit, which need no query for each document. A batch
// applies the filter to more documents, so the filter must be unable to fail.
static void join_if_simple(struct stage *s, struct lookup *l) {
  struct rewrite r = {s->pipeline->arena, s->pipeline->vars};
  bson_value_t filter;
  bson_t stage;
  bool filters = doc_doc(l->stages, "0", &stage) && doc_value(&stage, "$match", &filter);
  int64_t limit = doc_doc(l->stages, filters ? "1" : "0", &stage) ? doc_i64(&stage, "$limit", 0) : 0;
  if (bson_count_keys(l->stages) != (uint32_t)(filters + (limit > 0)) || !stages_are_repeatable(l->stages)) return;
  if (filters && !filter_is_safe(&r, &filter)) return;
  l->join = join_new(s, l->from, l->local, l->foreign);
  join_restrict(l->join, filters ? doc_copy(r.arena, VALUE_DOC(&filter)) : NULL, limit);
}

[[nodiscard]] static bool next_doc(struct stage *s, struct lookup *l, struct error *err) {
  if (!l->join && !l->read && l->from && l->local && !l->n_let) join_if_simple(s, l);
  l->given = 0;
  return l->join ? join_next(l->join, &l->doc, err) : next_by_pipeline(s, l, err);
}

[[nodiscard]] static bool next_result(struct stage *s, struct lookup *l, const bson_t **result, struct error *err) {
  return l->join ? join_partner(l->join, result, err) : result_of_pipeline(s, l, result, err);
}

[[nodiscard]] static bool next_unwound(struct stage *s, struct lookup *l, const bson_t **doc, struct error *err) {
  bson_value_t missing = value_missing(), null = value_null();
  if (!l->splice) l->splice = splice_new(s->pipeline->arena, l->as, l->index_path);
  for (*doc = NULL; !*doc; l->doc = NULL) {
    if (!l->doc && !next_doc(s, l, err)) return false;
    if (!l->doc) return true;
    const bson_t *result;
    if (!next_result(s, l, &result, err)) return false;
    if (!l->given) arena_reset(s->scratch);
    if (result) {
      if (!l->given++) (void)splice_begin(l->splice, doc_with_path(s->scratch, l->doc, l->as, &null));
      *doc = splice_next(l->splice, BSON_TYPE_DOCUMENT, bson_get_data(result), result->len);
      return true;
    }
    if (l->given || !l->preserve) continue;
    // Create the parents of the path, as the $lookup would if it had not absorbed the $unwind.
    if (strchr(l->as, '.')) l->doc = doc_with_path(s->scratch, l->doc, l->as, &null);
    *doc = doc_with_path(s->scratch, l->doc, l->as, &missing);
    if (l->index_path) *doc = doc_with_path(s->scratch, *doc, l->index_path, &null);
  }
  return true;
}

[[nodiscard]] static bool next_lookup(struct stage *s, const bson_t **doc, struct error *err) {
  struct lookup *l = s->state;
  if (l->unwinds) return next_unwound(s, l, doc, err);
  if (!next_doc(s, l, err)) return false;
  *doc = NULL;
  if (!l->doc) return true;
  arena_reset(s->scratch);
  struct bson_array list = {.bson = arena_bson(s->scratch)};
  const bson_t *result;
  while (!l->kept.array) {
    if (!next_result(s, l, &result, err)) return false;
    if (!result) break;
    if ((size_t)list.bson->len + result->len > RESULT_MAX_BYTES) {
      return error_set(err, 4568, "Total size of documents in %s matching pipeline's $lookup stage exceeds %d bytes",
                       l->from ? l->from : "the $documents", RESULT_MAX_BYTES);
    }
    bson_array_add(&list, result);
  }
  if (l->kept.whole && !l->kept.array && list.bson->len <= tunables.lookup_array_bytes &&
      cache_memory_admits(l->kept.memory, list.bson->len))
    l->kept.array = doc_copy(l->kept.memory->arena, list.bson);
  bson_value_t v = value_array(l->kept.array ? l->kept.array : list.bson);
  *doc = doc_with_path(s->scratch, l->doc, l->as, &v);
  return true;
}

const struct stage_type STAGES_LOOKUP[] = {
    {"$lookup", parse_lookup, next_lookup, .placement = PLACE_MERGER, .on_router = true, .foreign = true},
    {NULL},
};
