// See text.h. In the score of a word, each occurrence counts half as much as the previous one. The score is higher if
// the word makes up much of its field, and a tenth higher if it is the whole field.
#include "common/query/text/text.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/breath.h"
#include "common/base/map.h"
#include "common/bson/key.h"
#include "common/query/type_names.h"
#include "common/query/values.h"

// --- the fields of an index ---

struct weight {
  const char *path;
  double value;
};

struct text_fields {
  struct weight *weights; // sorted by path
  size_t n_weights;
  double others; // the weight of all other fields, from "$**"; 0 if they are not indexed
  const struct language *language;
  const char *language_field;
};

static int compare_with_path(const void *path, const void *weight) {
  return strcmp(path, ((const struct weight *)weight)->path);
}

static int by_path(const void *a, const void *b) {
  return compare_with_path(((const struct weight *)a)->path, b);
}

// Returns 0 if the weighted field lies below the path.
static int compare_with_parent(const void *path, const void *weight) {
  const uint8_t *x = path, *y = (const uint8_t *)((const struct weight *)weight)->path;
  for (; *x && *x == *y; x++) y++;
  return (*x ? *x : '.') - *y;
}

const struct text_fields *text_fields_read(struct arena *a, const bson_t *spec) {
  struct text_fields *f = arena_zalloc(a, sizeof *f);
  bson_t *weights = arena_alloc(a, sizeof *weights);
  if (!doc_doc(spec, "weights", weights)) weights = arena_bson(a);
  f->weights = arena_alloc(a, bson_count_keys(weights) * sizeof *f->weights);
  for (bson_iter_t it = doc_iter(weights); bson_iter_next(&it);)
    f->weights[f->n_weights++] = (struct weight){bson_iter_key(&it), value_double(bson_iter_value(&it))};
  qsort(f->weights, f->n_weights, sizeof *f->weights, by_path);
  f->others = doc_double(weights, "$**", 0);
  f->language = language_named(doc_str(spec, "default_language", "english"));
  if (!f->language) f->language = language_named("none");
  f->language_field = arena_strdup(a, doc_str(spec, "language_override", "language"));
  return f;
}

struct text { // one string of a document
  const char *text;
  size_t len;
  double weight;
  const struct language *language;
};

struct walk {
  const struct text_fields *fields;
  struct buf path; // the path of the current value
  void (*fn)(void *ctx, const struct text *t);
  void *ctx;
  struct error *err;
};

// These two run for each value of a document, so their cost must not grow with the length of its path.
static double weight_of(const struct text_fields *f, const char *path) {
  const struct weight *w = bsearch(path, f->weights, f->n_weights, sizeof *w, compare_with_path);
  return w ? w->value : f->others;
}

// Returns whether a weighted field lies below the path.
static bool leads_on(const struct text_fields *f, const char *path) {
  return f->others > 0 || bsearch(path, f->weights, f->n_weights, sizeof *f->weights, compare_with_parent);
}

// Returns the next top-level element that can affect the words, or a length of 0 at the end.
static struct key next_relevant(const struct text_fields *f, bson_iter_t *it) {
  while (bson_iter_next(it)) {
    const char *name = bson_iter_key(it);
    if (strcmp(name, f->language_field) == 0 || leads_on(f, name) || weight_of(f, name) > 0)
      return (struct key){it->raw + it->off, it->next_off - it->off};
  }
  return (struct key){0};
}

// The order of the fields matters too, because it can change the rounding of a score.
bool text_fields_unchanged(const struct text_fields *f, const bson_t *before, const bson_t *after) {
  bson_iter_t x, y;
  if (!bson_iter_init(&x, before) || !bson_iter_init(&y, after)) return false;
  for (;;) {
    struct key element = next_relevant(f, &x);
    if (key_compare(element, next_relevant(f, &y)) != 0) return false;
    if (!element.len) return true;
  }
}

static bool language_of(const struct walk *w, const bson_t *doc, const struct language **language) {
  bson_value_t v;
  if (!doc_value(doc, w->fields->language_field, &v)) return true;
  if (!value_is_string(&v))
    return error_set(w->err, 17261, "found language override field in document with non-string type");
  const struct language *found = language_named(v.value.v_utf8.str);
  if (!found) return error_set(w->err, 17262, "language override unsupported: %s", v.value.v_utf8.str);
  *language = found;
  return true;
}

static bool walk_document(struct walk *w, const bson_value_t *doc, const struct language *language);

static bool walk_value(struct walk *w, const bson_value_t *v, const struct language *language) {
  double weight;
  if (value_is_string(v) && (weight = weight_of(w->fields, buf_str(&w->path))) > 0) {
    w->fn(w->ctx, &(struct text){v->value.v_utf8.str, v->value.v_utf8.len, weight, language});
  } else if (value_is_doc(v) && leads_on(w->fields, buf_str(&w->path))) {
    return walk_document(w, v, language);
  } else if (value_is_array(v)) {
    for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
      if (BSON_ITER_HOLDS_ARRAY(&it) && w->fields->others == 0) continue; // Only "$**" enters nested arrays.
      if (!walk_value(w, bson_iter_value(&it), language)) return false;
    }
  }
  return true;
}

// The recursion is bounded by the document's nesting depth.
static bool walk_document(struct walk *w, const bson_value_t *doc, const struct language *language) {
  size_t parent_len = w->path.len;
  const bson_t *view = VALUE_DOC(doc);
  if (!language_of(w, view, &language)) return false;
  for (bson_iter_t it = doc_iter(view); bson_iter_next(&it);) {
    if (w->fields->others > 0 && strcmp(bson_iter_key(&it), w->fields->language_field) == 0) continue;
    if (parent_len) buf_add_byte(&w->path, '.');
    buf_add(&w->path, bson_iter_key(&it), bson_iter_key_len(&it));
    if (!walk_value(w, bson_iter_value(&it), language)) return false;
    w->path.len = parent_len;
    if (w->path.data) w->path.data[parent_len] = 0;
  }
  return true;
}

[[nodiscard]] static bool each_text(const struct text_fields *f, const bson_t *doc,
                                    void (*fn)(void *ctx, const struct text *t), void *ctx, struct error *err) {
  struct walk w = {.fields = f, .fn = fn, .ctx = ctx, .err = err};
  bson_value_t whole = value_doc(doc);
  bool ok = walk_document(&w, &whole, f->language);
  buf_free(&w.path);
  return ok;
}

// --- scores ---

struct counted {
  struct text_word word; // its score is the sum over all of the document's strings
  double count, frequency, factor;
  struct counted *next; // the next word of the current string
};

enum { FEW_WORDS = 32 }; // A linear search of this many words is faster than building a map.

struct word_list {
  struct text_word *list;
  size_t n, cap;
};

static bool listed(const struct word_list *l, const char *word, size_t len);

struct scoring {
  struct arena *arena;
  struct counted *first; // the first FEW_WORDS words
  struct map *all;       // all words; NULL until there are more
  size_t n;
  struct counted *here; // the words of the current string
  double tokens;
  const struct word_list *only; // the words to score; NULL = all
};

static struct counted *find_or_add(struct scoring *s, const char *word, size_t len) {
  for (struct counted *c = s->first; !s->all && c < s->first + s->n; c++) {
    if (c->word.len == len && (!len || c->word.word[len - 1] == word[len - 1]) && memcmp(c->word.word, word, len) == 0)
      return c;
  }
  if (s->n == FEW_WORDS && !s->all) {
    s->all = map_new();
    for (struct counted *c = s->first; c < s->first + s->n; c++) map_put(s->all, c->word.word, c->word.len, c);
  }
  struct counted *c = s->all ? map_get(s->all, word, len) : NULL;
  if (c) return c;
  c = s->all ? arena_alloc(s->arena, sizeof *c) : &s->first[s->n];
  *c = (struct counted){.word = {arena_strndup(s->arena, word, len), len, 0}};
  if (s->all) map_put(s->all, word, len, c);
  s->n++;
  return c;
}

static void count_word(void *ctx, const char *word, size_t len) {
  struct scoring *s = ctx;
  breath_tick();
  s->tokens++;
  if (s->only && !listed(s->only, word, len)) return;
  struct counted *c = find_or_add(s, word, len);
  if (c->count == 0) {
    c->next = s->here;
    s->here = c;
  }
  c->factor = c->factor > 0 ? c->factor * 2 : 1;
  c->frequency += 1 / c->factor;
  c->count++;
}

static void score_text(void *ctx, const struct text *t) {
  struct scoring *s = ctx;
  s->here = NULL;
  s->tokens = 0;
  words_each(t->language, t->text, t->len, WORDS_PLAIN, NULL, count_word, s);
  for (struct counted *c = s->here; c; c = c->next) {
    double share = (0.5 * c->count / s->tokens) + 0.5;
    double whole = c->word.len == t->len && strncasecmp(c->word.word, t->text, t->len) == 0 ? 1.1 : 1;
    c->word.score += t->weight * c->frequency * share * whole;
    c->count = c->frequency = c->factor = 0;
  }
}

static int by_bytes(const void *a, const void *b) {
  const struct text_word *x = a, *y = b;
  int order = memcmp(x->word, y->word, x->len < y->len ? x->len : y->len);
  return order ? order : (x->len > y->len) - (x->len < y->len);
}

struct listing {
  struct text_word *list;
  size_t n;
};

static bool list_word(void *ctx, const void *key, size_t len, void *value) {
  struct listing *l = ctx;
  l->list[l->n++] = ((const struct counted *)value)->word;
  return true;
}

[[nodiscard]] static bool score_words(const struct text_fields *f, const struct word_list *only, struct arena *a,
                                      const bson_t *doc, struct text_word **out, size_t *n, struct error *err) {
  struct counted first[FEW_WORDS];
  struct scoring s = {.arena = a, .first = first, .only = only};
  bool ok = each_text(f, doc, score_text, &s, err);
  struct listing l = {.list = arena_alloc(a, s.n * sizeof *l.list)};
  if (s.all) map_each(s.all, list_word, &l);
  for (; l.n < s.n; l.n++) l.list[l.n] = first[l.n].word;
  map_free(s.all, NULL);
  qsort(l.list, l.n, sizeof *l.list, by_bytes);
  *out = l.list;
  *n = ok ? l.n : 0;
  return ok;
}

bool text_words(const struct text_fields *f, struct arena *a, const bson_t *doc, struct text_word **out, size_t *n,
                struct error *err) {
  return score_words(f, NULL, a, doc, out, n, err);
}

// --- $text ---

// The words of a search are stemmed while the query is planned, which cannot yield.
enum { MAX_SEARCH_BYTES = 1024 * 1024 };

struct phrase {
  struct key folded[2]; // the phrase folded for other languages, and for Turkish
  bool negated;
};

struct text_query {
  struct arena *arena;
  const char *search;
  size_t len;
  const struct language *language; // NULL = the index's default language
  int form;
  const struct text_fields *fields;
  struct word_list plain, wanted, refused; // `plain` has the wanted words in the form that the index stores
  struct phrase *phrases;
  size_t n_phrases, cap_phrases;
};

[[nodiscard]] static bool take_argument(struct text_query *q, const bson_iter_t *at, struct error *err) {
  static const char *const names[] = {"$search", "$language", "$caseSensitive", "$diacriticSensitive"};
  bson_iter_t it = *at;
  const bson_value_t *v = bson_iter_value(&it);
  const char *name = bson_iter_key(&it);
  size_t which = 0;
  while (which < 4 && strcmp(name, names[which]) != 0) which++;
  if (which == 4) return error_set(err, ERR_BadValue, "extra fields in $text");
  bool fits = which < 2 ? value_is_string(v) : v->value_type == BSON_TYPE_BOOL;
  if (!fits)
    return error_set(err, ERR_TypeMismatch, "\"%s\" had the wrong type. Expected %s, found %s", name,
                     which < 2 ? "string" : "bool", type_name(v->value_type));
  if (which == 0 && v->value.v_utf8.len > MAX_SEARCH_BYTES)
    return error_set(err, ERR_BadValue, "The $search string of $text is longer than the limit of %d bytes",
                     MAX_SEARCH_BYTES);
  if (which == 0) {
    q->search = arena_strndup(q->arena, v->value.v_utf8.str, v->value.v_utf8.len);
    q->len = v->value.v_utf8.len;
  } else if (which == 1) {
    q->language = language_named(v->value.v_utf8.str);
    return q->language ||
           error_set(err, ERR_BadValue, "unsupported language: \"%s\" for text index version 3", v->value.v_utf8.str);
  } else if (v->value.v_bool) {
    q->form |= which == 2 ? WORDS_CASE : WORDS_DIACRITICS;
  }
  return true;
}

struct text_query *text_query_parse(struct arena *a, const bson_value_t *argument, struct error *err) {
  struct text_query *q = arena_zalloc(a, sizeof *q);
  q->arena = a;
  if (!value_is_doc(argument)) return error_null(err, ERR_BadValue, "$text expects an object");
  for (bson_iter_t it = value_elements(argument); bson_iter_next(&it);) {
    if (!take_argument(q, &it, err)) return NULL;
  }
  if (q->search) return q;
  return error_null(err, ERR_NoSuchKey, "Missing expected field \"$search\"");
}

struct collecting {
  struct arena *arena;
  struct word_list *to;
};

static void collect(void *ctx, const char *word, size_t len) {
  struct collecting *c = ctx;
  struct word_list *l = c->to;
  ARENA_PUSH(c->arena, l->list, l->n, l->cap, (struct text_word){arena_strndup(c->arena, word, len), len, 0});
}

static void collect_words(struct text_query *q, const struct buf *text, int form, struct word_list *to) {
  struct collecting c = {q->arena, to};
  words_each(q->language, buf_str((struct buf *)text), text->len, form, NULL, collect, &c);
  if (!to->n) return;
  qsort(to->list, to->n, sizeof *to->list, by_bytes);
  size_t n = 1;
  for (size_t i = 1; i < to->n; i++) {
    if (by_bytes(&to->list[i], &to->list[n - 1]) != 0) to->list[n++] = to->list[i];
  }
  to->n = n;
}

// As on MongoDB, a phrase in a Turkish text always ignores case.
static void fold_phrase(const struct text_query *q, bool turkish, const char *text, size_t len, struct buf *out) {
  text_fold(text, len, turkish ? (q->form & ~WORDS_CASE) | WORDS_DOTLESS_I : q->form, out);
}

static void add_phrase(struct text_query *q, const char *text, size_t len, bool negated) {
  q->phrases = arena_grow(q->arena, q->phrases, q->n_phrases, &q->cap_phrases, sizeof *q->phrases);
  struct phrase *p = &q->phrases[q->n_phrases++];
  p->negated = negated;
  for (int turkish = 0; turkish < 2; turkish++) {
    struct buf folded __attribute__((cleanup(buf_cleanup))) = {0};
    fold_phrase(q, turkish, text, len, &folded);
    p->folded[turkish] =
        (struct key){(const uint8_t *)arena_strndup(q->arena, buf_str(&folded), folded.len), folded.len};
  }
}

static bool is_blank(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r');
}

// "a phrase", -word, -"a phrase": a minus after a blank negates everything up to the next blank outside a phrase.
void text_query_bind(struct text_query *q, const struct text_fields *f) {
  struct buf wanted __attribute__((cleanup(buf_cleanup))) = {0}, refused __attribute__((cleanup(buf_cleanup))) = {0};
  if (q->fields) return;
  q->fields = f;
  if (!q->language) q->language = f->language;
  const char *quote = NULL;
  bool negated = false;
  for (const char *c = q->search; c < q->search + q->len; c++) {
    if (!quote && !is_blank(*c) && (c == q->search || is_blank(c[-1]))) negated = *c == '-';
    if (*c == '"') {
      if (quote) add_phrase(q, quote + 1, (size_t)(c - quote - 1), negated);
      quote = quote ? NULL : c;
    }
    if (!negated || !quote || *c == '"') buf_add(negated ? &refused : &wanted, c, 1);
  }
  collect_words(q, &wanted, WORDS_PLAIN, &q->plain);
  if (q->form != WORDS_PLAIN) collect_words(q, &wanted, q->form, &q->wanted);
  collect_words(q, &refused, q->form, &q->refused);
}

void text_query_bind_index(struct text_query *q, const bson_t *spec) {
  if (!q->fields) text_query_bind(q, text_fields_read(q->arena, doc_copy(q->arena, spec)));
}

bool text_query_bound(const struct text_query *q) {
  return q->fields != NULL;
}

size_t text_query_words(const struct text_query *q, const struct text_word **out) {
  *out = q->plain.list;
  return q->plain.n;
}

// --- a document ---

struct search {
  const struct text_query *query;
  struct budget *budget;
  bool indexed, found, refused;
  bool *phrases; // for each phrase, whether it was found
};

static bool listed(const struct word_list *l, const char *word, size_t len) {
  struct text_word key = {word, len, 0};
  return l->n && bsearch(&key, l->list, l->n, sizeof key, by_bytes);
}

static void look_at_key(void *ctx, const char *word, size_t len) {
  struct search *s = ctx;
  s->indexed = s->indexed || listed(&s->query->plain, word, len);
}

static void look_at_word(void *ctx, const char *word, size_t len) {
  struct search *s = ctx;
  s->found = s->found || listed(&s->query->wanted, word, len);
  s->refused = s->refused || listed(&s->query->refused, word, len);
}

static void look_at_text(void *ctx, const struct text *t) {
  struct search *s = ctx;
  const struct text_query *q = s->query;
  if (!budget_check(s->budget, NULL)) return;
  if (!s->indexed) words_each(t->language, t->text, t->len, WORDS_PLAIN, s->budget, look_at_key, s);
  // As on MongoDB, this second check also stems the document's stop words.
  if (!s->found || q->refused.n)
    words_each(t->language, t->text, t->len, q->form | WORDS_STOP_WORDS, s->budget, look_at_word, s);
  if (!q->n_phrases) return;
  struct buf folded __attribute__((cleanup(buf_cleanup))) = {0};
  bool turkish = language_form(t->language);
  fold_phrase(q, turkish, t->text, t->len, &folded);
  for (size_t i = 0; i < q->n_phrases && budget_check(s->budget, NULL); i++) {
    struct key p = q->phrases[i].folded[turkish];
    s->phrases[i] = s->phrases[i] || memmem(buf_str(&folded), folded.len, p.data, p.len);
  }
}

bool text_query_matches(const struct text_query *q, struct arena *a, const bson_t *doc, struct budget *b) {
  struct search s = {
      .query = q, .budget = b, .found = q->form == WORDS_PLAIN, .phrases = arena_zalloc(a, q->n_phrases)};
  if (!q->fields || !each_text(q->fields, doc, look_at_text, &s, NULL) || !s.indexed || !s.found || s.refused)
    return false;
  for (size_t i = 0; i < q->n_phrases; i++) {
    if (s.phrases[i] == q->phrases[i].negated) return false;
  }
  return true;
}

double text_query_score(const struct text_query *q, struct arena *a, const bson_t *doc) {
  struct text_word *words;
  size_t n;
  double score = 0;
  if (!q->fields || !score_words(q->fields, &q->plain, a, doc, &words, &n, NULL)) return 0;
  for (size_t i = 0; i < n; i++) score += words[i].score;
  return score;
}
