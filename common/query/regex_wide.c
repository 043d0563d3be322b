// See regex_wide.h.
#define PCRE2_CODE_UNIT_WIDTH 32
#include "common/query/regex_wide.h"

#include <pcre2.h>
#include <stdlib.h>
#include <string.h>
#include <unicode/utf8.h>

#include "common/base/buf.h"
#include "common/base/memory.h"

enum {
  FEW_ENTRIES = 16,
  BITMAP_CHARACTERS = 256, // a class without properties finds these in a bitmap
  CHARACTERS_A_UNIT = 64,  // of the budget
};

struct wide_text {
  uint32_t *characters; // NULL = none
  size_t n, beyond_bitmap;
  size_t at, at_byte; // a position in both encodings, from which other positions are converted
};

struct wide_regex {
  pcre2_general_context *memory;
  pcre2_match_context *context;
  pcre2_code *code;
  uint32_t flags;
  struct wide_text pattern, text;
  bool changes_options; // an item may then match differently by itself
  struct budget *budget;
  struct {
    size_t position, entries;
    bool has_property;
    pcre2_code *alone; // NULL = not compiled yet
  } class;             // the last class that a search has reached
};

// --- UTF-32 ---

// Returns 0, or PCRE2's code for invalid UTF-8 or for an interruption.
static int widen(const char *text, size_t len, struct budget *b, struct wide_text *out) {
  struct wide_text t = {.characters = memory_resize(NULL, (len + 1) * sizeof *t.characters)};
  for (size_t i = 0; i < len;) {
    UChar32 c;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
    U8_NEXT((const uint8_t *)text, i, len, c);
#pragma GCC diagnostic pop
    if (c < 0 || (t.n % CHARACTERS_A_UNIT == 0 && !budget_spend(b, 1, NULL))) {
      memory_free(t.characters);
      return c < 0 ? PCRE2_ERROR_UTF8_ERR1 : PCRE2_ERROR_CALLOUT;
    }
    t.characters[t.n++] = (uint32_t)c;
    t.beyond_bitmap += c >= BITMAP_CHARACTERS;
  }
  *out = t;
  return 0;
}

static void step_forward(struct wide_text *t) {
  t->at_byte += (size_t)U8_LENGTH(t->characters[t->at]);
  t->at++;
}

static void step_back(struct wide_text *t) {
  t->at--;
  t->at_byte -= (size_t)U8_LENGTH(t->characters[t->at]);
}

static size_t position_of(struct wide_text *t, size_t byte) {
  while (t->at_byte > byte) step_back(t);
  while (t->at_byte < byte && t->at < t->n) step_forward(t);
  return t->at;
}

static size_t byte_of(struct wide_text *t, size_t position) {
  while (t->at > position) step_back(t);
  while (t->at < position) step_forward(t);
  return t->at_byte;
}

// --- classes ---

static bool is_one_of(uint32_t c, const char *letters) {
  return c && c < 0x80 && strchr(letters, (int)c);
}

// Returns the entries that the character `c` of a pattern can add to a class.
static size_t entries_of(uint32_t before, uint32_t c) {
  enum { SPACE_RANGES = 8 };
  if (c >= 0x80) return 1;
  if (before == '[') return c == ':';
  if (before != '\\') return 0;
  return is_one_of(c, "hHvV") ? SPACE_RANGES : is_one_of(c, "pPxoNdDsSwW1234567");
}

size_t regex_class_entries(const char *pattern, size_t len) {
  const uint8_t *p = memchr(pattern, '[', len), *end = (const uint8_t *)pattern + len;
  size_t entries = 0;
  for (; p && p + 1 < end; p++) entries += U8_IS_TRAIL(p[1]) ? 0 : entries_of(p[0], p[1]);
  return entries > FEW_ENTRIES ? entries : 0;
}

static pcre2_code *compile(const struct wide_regex *w, size_t from, size_t n, uint32_t flags) {
  int code;
  PCRE2_SIZE at;
  pcre2_compile_context *context = pcre2_compile_context_create(w->memory);
  pcre2_code *compiled = pcre2_compile(w->pattern.characters + from, n, w->flags | flags, &code, &at, context);
  pcre2_compile_context_free(context);
  return compiled;
}

static void reach_class(struct wide_regex *w, size_t position, size_t len) {
  const uint32_t *item = w->pattern.characters + position;
  if (w->class.position == position) return;
  pcre2_code_free(w->class.alone);
  w->class = (typeof(w->class)){.position = position, .has_property = w->changes_options};
  for (size_t i = 1; i < len; i++) {
    w->class.entries += entries_of(item[i - 1], item[i]);
    w->class.has_property |= item[i - 1] == '\\' && is_one_of(item[i], "pP");
  }
}

// Returns true if the class at the callout stays within CLASS_WORK_LIMIT. If the rest of the text is too long to be sure
// of that, it matches the class by itself against the part that the limit allows.
static bool class_is_affordable(struct wide_regex *w, const pcre2_callout_block *block) {
  reach_class(w, block->pattern_position, block->next_item_length);
  if (w->class.entries <= FEW_ENTRIES) return true;
  size_t most = CLASS_WORK_LIMIT / w->class.entries;
  if (w->text.n - block->current_position <= most || (!w->class.has_property && w->text.beyond_bitmap <= most))
    return true;
  if (w->changes_options) return false;
  if (!w->class.alone) w->class.alone = compile(w, block->pattern_position, block->next_item_length, PCRE2_ANCHORED);
  if (!w->class.alone) return true; // the bracket is quoted
  pcre2_match_data *data = pcre2_match_data_create(1, w->memory);
  int rc = pcre2_match(w->class.alone, w->text.characters + block->current_position, most, 0,
                       PCRE2_PARTIAL_HARD | PCRE2_NO_UTF_CHECK, data, NULL);
  pcre2_match_data_free(data);
  return rc != PCRE2_ERROR_PARTIAL;
}

// --- searches ---

// Called before each item of the pattern.
static int on_callout(pcre2_callout_block *block, void *regex) {
  struct wide_regex *w = regex;
  if (!budget_spend(w->budget, 1, NULL)) return PCRE2_ERROR_CALLOUT;
  bool at_class = block->next_item_length && w->pattern.characters[block->pattern_position] == '[';
  return !at_class || class_is_affordable(w, block) ? 0 : PCRE2_ERROR_MATCHLIMIT;
}

void *regex_allocate(size_t size, void *ctx) {
  return memory_resize(NULL, size);
}

void regex_release(void *block, void *ctx) {
  memory_free(block);
}

static bool may_change_options(const struct wide_text *pattern) {
  for (const uint32_t *p = pattern->characters; p + 2 < pattern->characters + pattern->n; p++)
    if (p[0] == '(' && (p[1] == '*' || (p[1] == '?' && is_one_of(p[2], "imnsxJU^-")))) return true;
  return false;
}

struct wide_regex *wide_regex_new(const char *pattern, size_t len, uint32_t flags) {
  struct wide_regex *w = object_new(sizeof *w);
  w->flags = flags;
  w->class.position = SIZE_MAX;
  w->memory = pcre2_general_context_create(regex_allocate, regex_release, NULL);
  w->context = pcre2_match_context_create(w->memory);
  pcre2_set_match_limit(w->context, MATCH_LIMIT);
  pcre2_set_heap_limit(w->context, HEAP_LIMIT_KIB);
  pcre2_set_callout(w->context, on_callout, w);
  if (!widen(pattern, len, NULL, &w->pattern)) w->code = compile(w, 0, w->pattern.n, PCRE2_AUTO_CALLOUT);
  w->changes_options = w->code && may_change_options(&w->pattern);
  if (w->code) return w;
  wide_regex_free(w);
  return NULL;
}

void wide_regex_forget_text(struct wide_regex *w) {
  if (!w) return;
  memory_free(w->text.characters);
  w->text = (struct wide_text){0};
}

void wide_regex_free(struct wide_regex *w) {
  if (!w) return;
  wide_regex_forget_text(w);
  memory_free(w->pattern.characters);
  pcre2_code_free(w->class.alone);
  pcre2_code_free(w->code);
  pcre2_match_context_free(w->context);
  pcre2_general_context_free(w->memory);
  free(w);
}

static int begin(struct wide_regex *w, const char *text, size_t len, struct budget *b) {
  w->budget = b;
  return w->text.characters ? 0 : widen(text, len, b, &w->text);
}

int wide_regex_search(struct wide_regex *w, const char *text, size_t len, size_t start, size_t *offsets,
                      size_t n_offsets, struct budget *b) {
  int rc = begin(w, text, len, b);
  if (rc) return rc;
  pcre2_match_data *data = pcre2_match_data_create_from_pattern(w->code, w->memory);
  rc = pcre2_match(w->code, w->text.characters, w->text.n, position_of(&w->text, start), PCRE2_NO_UTF_CHECK, data,
                   w->context);
  const PCRE2_SIZE *found = pcre2_get_ovector_pointer(data);
  for (size_t i = 0; rc > 0 && i < n_offsets; i++) {
    offsets[i] = found[i] == PCRE2_UNSET ? PCRE2_UNSET : byte_of(&w->text, found[i]);
    if (!budget_check(b, NULL)) rc = PCRE2_ERROR_CALLOUT;
  }
  pcre2_match_data_free(data);
  return rc;
}

int wide_regex_test(struct wide_regex *w, const char *text, size_t len, struct budget *b) {
  int rc = begin(w, text, len, b);
  if (rc) return rc;
  int *workspace = memory_resize(NULL, DFA_WORKSPACE * sizeof *workspace);
  pcre2_match_data *data = pcre2_match_data_create(1, w->memory);
  rc = pcre2_dfa_match(w->code, w->text.characters, w->text.n, 0, PCRE2_DFA_SHORTEST | PCRE2_NO_UTF_CHECK, data,
                       w->context, workspace, DFA_WORKSPACE);
  pcre2_match_data_free(data);
  memory_free(workspace);
  return rc;
}
