// Parses the $text operator.
#include "common/query/match/match_internal.h"
#include "common/query/text/text.h"

struct match_node *match_parse_text(struct match_parser *p, const char *name, const bson_value_t *arg) {
  if (p->sub_document) return error_null(p->err, ERR_BadValue, "$text can only be applied to the top-level document");
  // _fts is the field of the index key that holds the words
  struct match_node *n = match_node_new(p, MATCH_TEXT, name, "_fts");
  n->value = *arg;
  n->text = text_query_parse(p->arena, arg, p->err);
  return n->text ? n : NULL;
}

bool match_test_text(const struct match_node *n, const bson_t *doc) {
  struct arena *scratch = match_scratch(n->runtime);
  bool matches = text_query_matches(n->text, scratch, doc, n->runtime->budget);
  arena_reset(scratch);
  return match_spend(n->runtime) && matches;
}

static const struct match_node *find_text(const struct match_node *n, bool *in_or) {
  if (n->kind == MATCH_TEXT) return n;
  for (size_t i = 0; i < n->n; i++) {
    const struct match_node *found = find_text(n->children[i], in_or);
    if (found && n->kind != MATCH_AND) *in_or = true;
    if (found) return found;
  }
  return NULL;
}

static size_t count_text(const struct match_node *n, bool negated, bool *wrong) {
  size_t count = n->kind == MATCH_TEXT;
  *wrong = *wrong || (count && negated);
  for (size_t i = 0; i < n->n; i++)
    count += count_text(n->children[i], negated || n->kind == MATCH_NOR || n->kind == MATCH_NOT, wrong);
  return count;
}

bool match_check_text(const struct match_node *root, struct error *err) {
  bool negated = false;
  size_t n = count_text(root, false, &negated);
  if (negated) return error_set(err, ERR_BadValue, "text expression not allowed in nor");
  return n <= 1 || error_set(err, ERR_BadValue, "Too many text expressions");
}

struct text_query *match_text(const struct match *m, bool *in_or) {
  *in_or = false;
  const struct match_node *n = find_text(m->root, in_or);
  return n ? n->text : NULL;
}
