// $regexMatch, $regexFind, $regexFindAll and $replaceOne, $replaceAll.
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/query/expression/expression_families.h"
#include "common/query/regex.h"

enum { ARG_INPUT, ARG_REGEX, ARG_OPTIONS };

[[nodiscard]] static bool pattern_of(struct error *err, const char *name, const bson_value_t *regex,
                                     const bson_value_t *options, const char **pattern, size_t *len,
                                     const char **flags) {
  *flags = "";
  if (regex->value_type == BSON_TYPE_REGEX) {
    *pattern = regex->value.v_regex.regex;
    *len = strlen(*pattern);
    *flags = regex->value.v_regex.options;
  } else if (value_is_string(regex)) {
    *pattern = regex->value.v_utf8.str;
    *len = regex->value.v_utf8.len;
    if (memchr(*pattern, 0, *len)) {
      return error_set(err, 51109, "%s: regular expression cannot contain an embedded null byte", name);
    }
  } else {
    return error_set(err, 51105, "%s needs 'regex' to be of type string or regex", name);
  }
  if (value_is_nullish(options)) return true;
  if (!value_is_string(options)) return error_set(err, 51106, "%s needs 'options' to be of type string", name);
  if (**flags)
    return error_set(err, 51107, "%s found regex option(s) specified in both 'regex' and 'option' fields", name);
  *flags = options->value.v_utf8.str;
  return true;
}

// Compiles the pattern. An invalid pattern has a different error code here than in a filter.
[[nodiscard]] static struct regex *compile(struct arena *a, const char *name, const char *pattern, size_t len,
                                           const char *flags, struct error *err) {
  struct regex *regex = regex_compile(a, pattern, len, flags, err);
  if (!regex && err && err->code == 51091) {
    err->code = 51111;
    error_prefix(err, "Invalid Regex in %s", name);
  }
  return regex;
}

// A constant pattern is compiled when the expression is parsed.
static bool check_regex(struct expr_parser *p, struct expression *e) {
  const struct expression *regex = e->args[ARG_REGEX], *options = e->args[ARG_OPTIONS];
  if (!expr_is_constant(regex) || (options && !expr_is_constant(options))) return true;
  if (value_is_nullish(&regex->constant)) return true;
  bson_value_t none = value_missing();
  const char *pattern, *flags;
  size_t len;
  struct error *err = expr_is_checked(p, regex) ? p->err : NULL;
  if (pattern_of(err, e->op->name, &regex->constant, options ? &options->constant : &none, &pattern, &len, &flags))
    e->extra = compile(p->arena, e->op->name, pattern, len, flags, err);
  return e->extra || !expr_is_checked(p, regex);
}

// Checks the input of a call and provides its regex. Sets *none if either is nullish, in which case nothing matches.
static bool prepare(const struct expr_call *c, struct regex **regex, bool *none) {
  const bson_value_t *input = &c->args[ARG_INPUT], *re = &c->args[ARG_REGEX];
  *none = value_is_nullish(input) || value_is_nullish(re);
  *regex = (struct regex *)c->e->extra; // not const, because a search changes its match data
  if (!value_is_nullish(input) && !value_is_string(input)) {
    return error_set(c->v->err, 51104, "%s needs 'input' to be of type string", c->e->op->name);
  }
  if (value_is_nullish(re) || *regex) return true;
  const char *pattern, *flags;
  size_t len;
  if (!pattern_of(c->v->err, c->e->op->name, re, &c->args[ARG_OPTIONS], &pattern, &len, &flags)) return false;
  *regex = compile(c->v->scratch, c->e->op->name, pattern, len, flags, c->v->err);
  return *regex != NULL;
}

static bool call_regex_match(const struct expr_call *c, bson_value_t *out) {
  struct regex *regex;
  bool none;
  *out = value_bool(false);
  if (!prepare(c, &regex, &none)) return false;
  if (none) return true;
  const bson_value_t *input = &c->args[ARG_INPUT];
  int found = regex_search(regex, input->value.v_utf8.str, input->value.v_utf8.len, 0, c->v->budget, c->v->err);
  *out = value_bool(found == 1);
  return found >= 0;
}

// Returns {match, idx, captures} for the last search. `idx` counts characters.
static bson_value_t describe_match(struct arena *a, struct regex *regex, const char *text, int64_t characters) {
  bson_t *doc = arena_bson(a);
  size_t from, to;
  regex_group(regex, 0, &from, &to);
  bson_append_utf8(doc, "match", -1, text + from, (int)(to - from));
  bson_append_int32(doc, "idx", -1, (int32_t)characters);
  struct bson_array captures = BSON_ARRAY_BEGIN(doc, "captures");
  for (size_t i = 1; i <= regex_group_count(regex); i++) {
    const char *key = bson_array_next_key(&captures);
    if (regex_group(regex, i, &from, &to))
      bson_append_utf8(captures.bson, key, -1, text + from, (int)(to - from));
    else
      bson_append_null(captures.bson, key, -1);
  }
  bson_array_end(doc, &captures);
  return value_doc(doc);
}

static int64_t characters_between(const char *s, size_t from, size_t to) {
  int64_t n = 0;
  for (; from < to; from++) n += ((unsigned char)s[from] & 0xC0) != 0x80;
  return n;
}

// Checks that the groups of the last match can be added to a result that has `used` bytes. \C can end a group inside a
// character, which would make a string that is not UTF-8.
static bool check_groups(const struct expr_call *c, const struct regex *regex, size_t used) {
  enum { MAX_RESULT = 64 * 1024 * 1024 };
  const char *text = c->args[ARG_INPUT].value.v_utf8.str;
  size_t len = c->args[ARG_INPUT].value.v_utf8.len, from, to;
  for (size_t i = 0; i <= regex_group_count(regex); i++) {
    if (!regex_group(regex, i, &from, &to)) continue;
    if ((from < len && (text[from] & 0xC0) == 0x80) || (to < len && (text[to] & 0xC0) == 0x80))
      return error_set(c->v->err, ERR_BadValue, "%s matched only a part of a UTF-8 character", c->e->op->name);
    used += to - from;
  }
  return used <= MAX_RESULT ||
         error_set(c->v->err, 51151, "%s: the size of buffer to store output exceeded the 64MB limit", c->e->op->name);
}

static bool call_regex_find(const struct expr_call *c, bson_value_t *out) {
  struct regex *regex;
  bool none;
  size_t from, to;
  *out = value_null();
  if (!prepare(c, &regex, &none)) return false;
  if (none) return true;
  const char *text = c->args[ARG_INPUT].value.v_utf8.str;
  int found = regex_search(regex, text, c->args[ARG_INPUT].value.v_utf8.len, 0, c->v->budget, c->v->err);
  if (found != 1) return found == 0;
  if (!check_groups(c, regex, 0)) return false;
  regex_group(regex, 0, &from, &to);
  *out = describe_match(c->v->scratch, regex, text, characters_between(text, 0, from));
  return true;
}

static bool call_regex_find_all(const struct expr_call *c, bson_value_t *out) {
  struct regex *regex;
  bool none;
  struct array_builder list;
  array_begin(&list, c->v);
  *out = array_end(&list);
  if (!prepare(c, &regex, &none)) return false;
  if (none) return true;
  array_restart(&list);
  const char *text = c->args[ARG_INPUT].value.v_utf8.str;
  size_t len = c->args[ARG_INPUT].value.v_utf8.len, at = 0, counted = 0;
  int64_t characters = 0;
  do { // no search starts at the end of the text, unless the text is empty
    size_t from, to;
    int found = regex_search(regex, text, len, at, c->v->budget, c->v->err);
    if (found < 0) return false;
    if (found == 0) break;
    if (!check_groups(c, regex, list.bytes->len + 1)) return false;
    regex_group(regex, 0, &from, &to);
    characters += characters_between(text, counted, from);
    counted = from;
    bson_value_t match = describe_match(c->v->scratch, regex, text, characters);
    array_add(&list, &match);
    if (c->v->stopped) return false;
    // After an empty match, the search continues at the next character.
    at = to;
    if (to == from) {
      do at++;
      while (at < len && ((unsigned char)text[at] & 0xC0) == 0x80);
    }
  } while (at < len);
  *out = array_end(&list);
  return true;
}

// --- replacing text ---

struct replacing {
  const char *text, *find, *by;
  size_t len, find_len, by_len;
  bool all;
};

static size_t put(char *to, size_t at, const char *what, size_t n) {
  if (to && n) memcpy(to + at, what, n);
  return at + n;
}

// Returns the length of the new text, and writes it unless `to` is NULL. The result is invalid if `v` was stopped.
static size_t write_replaced(struct evaluation *v, const struct replacing *r, char *to) {
  size_t from = 0, n = 0;
  while (from <= r->len) {
    if (!expr_spend(v, 0)) return 0;
    const char *at = memmem(r->text + from, r->len - from, r->find, r->find_len);
    if (!at) break;
    n = put(to, n, r->text + from, (size_t)(at - r->text) - from);
    n = put(to, n, r->by, r->by_len);
    from = (size_t)(at - r->text) + r->find_len;
    if (!r->all) break;
    if (r->find_len == 0) { // the empty string matches before every character
      size_t next = from + 1;
      while (next < r->len && ((unsigned char)r->text[next] & 0xC0) == 0x80) next++;
      if (from < r->len) n = put(to, n, r->text + from, next - from);
      from = next;
    }
  }
  return from < r->len ? put(to, n, r->text + from, r->len - from) : n;
}

static bool replace(const struct expr_call *c, bool all, bson_value_t *out) {
  static const char *const names[] = {"input", "find", "replacement"};
  static const int codes[] = {51746, 51745, 51744};
  bool none = false;
  *out = value_null();
  for (size_t i = 0; i < 3; i++) {
    if (value_is_nullish(&c->args[i])) {
      none = true;
    } else if (!value_is_string(&c->args[i])) {
      return error_set(c->v->err, codes[i], "%s requires that '%s' be a string, found: %s", c->e->op->name, names[i],
                       value_text(c->v->scratch, &c->args[i]));
    }
  }
  if (none) return true;
  const struct replacing r = {.text = c->args[0].value.v_utf8.str,
                              .len = c->args[0].value.v_utf8.len,
                              .find = c->args[1].value.v_utf8.str,
                              .find_len = c->args[1].value.v_utf8.len,
                              .by = c->args[2].value.v_utf8.str,
                              .by_len = c->args[2].value.v_utf8.len,
                              .all = all};
  size_t len = write_replaced(c->v, &r, NULL);
  if (c->v->stopped || !expr_text_fits(c->v, len)) return false;
  char *text = arena_alloc(c->v->scratch, len + 1);
  write_replaced(c->v, &r, text);
  text[len] = 0;
  *out = value_strn(text, len);
  return true;
}

static bool call_replace_one(const struct expr_call *c, bson_value_t *out) {
  return replace(c, false, out);
}

static bool call_replace_all(const struct expr_call *c, bson_value_t *out) {
  return replace(c, true, out);
}

const struct expr_operator EXPR_TEXT_SEARCH[] = {
    {"$regexMatch", "input*31022 regex*31023 options", 0, 0, .call = call_regex_match, .fails = FAILS_LATE,
     .check = check_regex, .no_object = 51103, .no_such_field = 31024},
    {"$regexFind", "input*31022 regex*31023 options", 0, 0, .call = call_regex_find, .fails = FAILS_LATE,
     .check = check_regex, .no_object = 51103, .no_such_field = 31024},
    {"$regexFindAll", "input*31022 regex*31023 options", 0, 0, .call = call_regex_find_all, .fails = FAILS_LATE,
     .check = check_regex, .no_object = 51103, .no_such_field = 31024},
    {"$replaceOne", "input*51749 find*51748 replacement*51747", 0, 0, .call = call_replace_one, .fails = FAILS_LATE,
     .no_object = 51751, .no_such_field = 51750},
    {"$replaceAll", "input*51749 find*51748 replacement*51747", 0, 0, .call = call_replace_all, .fails = FAILS_LATE,
     .no_object = 51751, .no_such_field = 51750},
    {NULL},
};
