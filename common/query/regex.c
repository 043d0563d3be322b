// Regular expressions over PCRE2.
#define PCRE2_CODE_UNIT_WIDTH 8
#include "common/query/regex.h"

#include <pcre2.h>
#include <stdatomic.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/query/regex_wide.h"

// PCRE2 can be interrupted only at callouts, which cost as much as the matching itself. They are therefore used only
// for searches that may take long: in a long text, or after a search without them has backtracked too much.
enum { BRIEF_BYTES = 1024, BRIEF_LIMIT = 5000 };
// The limit applies to each start position, and each item of the pattern can walk the rest of the text from there.
enum { BRIEF_STEPS = 1 << 27 };

// A short pattern that is searched for often is compiled to machine code. That memory is charged to no command, so the
// number of such patterns is limited.
enum { JIT_AFTER_SEARCHES = 256, JIT_PATTERN_BYTES = 256, JIT_PATTERNS = 64 };
static atomic_int jit_patterns;

enum { MAX_PATTERN_BYTES = 32764 }; // MongoDB's limit

enum { SHARED_GROUPS = 32 };

struct regex {
  const char *pattern;
  size_t len;
  uint32_t flags;
  pcre2_code *code;
  bool prepared;       // a long search has been made, and the next two fields are set
  pcre2_code *watched; // with callouts; NULL if the pattern is too long for them
  size_t class_entries;
  struct wide_regex *wide; // compiled when it is needed
  bool jit;                // `code` has machine code, and it counts in jit_patterns
  size_t brief_searches;
  pcre2_match_context *context;
  size_t groups;
  PCRE2_SIZE *offsets; // of the last match: two for each group, and two for the whole match
};

// Match data keeps 20 KB or more of backtracking frames, so searches reuse one block instead of each regex having its
// own. A search that finds the block taken allocates another one.
static pcre2_match_data *_Atomic spare_match_data;

// Compiles a pattern into memory that is charged to the command. Returns NULL and sets *code if it is invalid.
static pcre2_code *compile(const char *pattern, size_t len, uint32_t flags, int *code) {
  PCRE2_SIZE at;
  pcre2_general_context *memory = pcre2_general_context_create(regex_allocate, regex_release, NULL);
  pcre2_compile_context *context = pcre2_compile_context_create(memory);
  pcre2_code *compiled = pcre2_compile((PCRE2_SPTR)pattern, len, flags, code, &at, context);
  pcre2_compile_context_free(context);
  pcre2_general_context_free(memory);
  return compiled;
}

static void regex_free(void *arg) {
  struct regex *r = arg;
  pcre2_match_context_free(r->context);
  wide_regex_free(r->wide);
  pcre2_code_free(r->watched);
  pcre2_code_free(r->code);
  if (r->jit) jit_patterns--;
}

[[nodiscard]] static bool parse_options(const char *options, uint32_t *flags, struct error *err) {
  *flags = PCRE2_UTF;
  for (const char *o = options; *o; o++) {
    switch (*o) {
    case 'i': *flags |= PCRE2_CASELESS; break;
    case 'm': *flags |= PCRE2_MULTILINE; break;
    case 's': *flags |= PCRE2_DOTALL; break;
    case 'x': *flags |= PCRE2_EXTENDED; break;
    case 'u': break; // Unicode is always on
    default: return error_set(err, 51108, "invalid flag in regex options: %c", *o);
    }
  }
  return true;
}

struct regex *regex_compile(struct arena *a, const char *pattern, size_t len, const char *options, struct error *err) {
  uint32_t flags = 0;
  if (!parse_options(options, &flags, err) || !memory_check(err)) return NULL;
  int code = 0;
  if (len > MAX_PATTERN_BYTES)
    return error_null(err, 51091,
                      "Regular expression is invalid: pattern string is longer than the limit set by the application");
  pcre2_code *compiled = compile(pattern, len, flags, &code);
  budget_owe(len);
  if (!compiled) {
    char text[128];
    pcre2_get_error_message(code, (PCRE2_UCHAR *)text, sizeof text);
    return error_null(err, 51091, "Regular expression is invalid: %s", text);
  }
  struct regex *r = arena_zalloc(a, sizeof *r);
  *r = (struct regex){.pattern = arena_strndup(a, pattern, len), .len = len, .flags = flags, .code = compiled};
  r->context = pcre2_match_context_create(NULL);
  arena_on_free(a, regex_free, r);
  if (!r->context) memory_exhausted(0);
  pcre2_set_heap_limit(r->context, HEAP_LIMIT_KIB);
  uint32_t groups = 0;
  pcre2_pattern_info(compiled, PCRE2_INFO_CAPTURECOUNT, &groups);
  r->groups = groups;
  r->offsets = arena_alloc(a, 2 * (r->groups + 1) * sizeof *r->offsets);
  return r;
}

// Called before each item of the pattern. It spends for the whole match so far, because PCRE2 may have scanned that
// text since the last callout.
static int on_callout(pcre2_callout_block *block, void *ctx) {
  enum { BYTES_A_UNIT = 64 };
  size_t walked = block->current_position > block->start_match ? block->current_position - block->start_match : 0;
  return budget_spend(ctx, 1 + walked / BYTES_A_UNIT, NULL) ? 0 : PCRE2_ERROR_CALLOUT;
}

// Compiles the pattern with callouts, if that has not been tried. Returns true if only regex_wide.h can make a search of
// this text interruptible.
static bool needs_wide(struct regex *r, size_t len) {
  int code;
  if (!r->prepared) {
    r->watched = compile(r->pattern, r->len, r->flags | PCRE2_AUTO_CALLOUT, &code);
    r->class_entries = regex_class_entries(r->pattern, r->len);
    r->prepared = true;
  }
  if (r->watched && (uint64_t)r->class_entries * len <= CLASS_WORK_LIMIT) return false;
  if (!r->wide) r->wide = wide_regex_new(r->pattern, r->len, r->flags);
  return true;
}

// Prepares a search that spends from `b`, or one without callouts if `b` is NULL. Returns the pattern to run.
static const pcre2_code *prepare(struct regex *r, struct budget *b, uint32_t match_limit) {
  pcre2_set_match_limit(r->context, match_limit);
  pcre2_set_callout(r->context, b ? on_callout : NULL, b);
  return b ? r->watched : r->code;
}

static pcre2_match_data *take_match_data(const struct regex *r) {
  pcre2_match_data *data = r->groups < SHARED_GROUPS ? atomic_exchange(&spare_match_data, NULL) : NULL;
  if (!data) data = pcre2_match_data_create((uint32_t)BSON_MAX(r->groups + 1, SHARED_GROUPS), NULL);
  if (!data) memory_exhausted(0);
  return data;
}

static void return_match_data(pcre2_match_data *data) {
  pcre2_match_data_free(atomic_exchange(&spare_match_data, data));
}

// Reports whether this library's machine code finds a match that the machine code of an unpatched PCRE2 10.45 to 10.47
// misses. The version number cannot decide this, because distributions add the fix to those versions.
static bool probe_machine_code(void) {
  static const char pattern[] = "room[0-9]{0,2}|hall", text[] = "the hall";
  int error;
  pcre2_code *code = compile(pattern, sizeof pattern - 1, PCRE2_UTF, &error);
  pcre2_match_data *data = pcre2_match_data_create(1, NULL);
  bool found = code && data && pcre2_jit_compile(code, PCRE2_JIT_COMPLETE) == 0 &&
               pcre2_match(code, (PCRE2_SPTR)text, sizeof text - 1, 0, 0, data, NULL) > 0;
  pcre2_match_data_free(data);
  pcre2_code_free(code);
  return found;
}

static bool machine_code_works(void) {
  enum { UNTESTED, WORKS, FAILS };
  static atomic_int verdict; // concurrent probes are harmless
  if (verdict == UNTESTED) verdict = probe_machine_code() ? WORKS : FAILS;
  return verdict == WORKS;
}

// Patterns with groups stay with the interpreter, because their machine code is far more complex and needs a stack. If
// the compilation fails, for example because the system forbids executable memory, the interpreter is used too.
static void compile_to_machine_code(struct regex *r) {
  if (r->len > JIT_PATTERN_BYTES || memchr(r->pattern, '(', r->len) || jit_patterns >= JIT_PATTERNS) return;
  if (!machine_code_works()) return;
  r->jit = pcre2_jit_compile(r->code, PCRE2_JIT_COMPLETE) == 0;
  if (r->jit) jit_patterns++;
}

void regex_keep_interpreted(struct regex *r) {
  r->brief_searches = JIT_AFTER_SEARCHES;
}

static bool is_ascii(const char *text, size_t len) {
  uint64_t bits = 0, word;
  size_t at = 0;
  for (; at + sizeof word <= len; at += sizeof word) {
    memcpy(&word, text + at, sizeof word);
    bits |= word;
  }
  for (; at < len; at++) bits |= (uint8_t)text[at];
  return !(bits & UINT64_C(0x8080808080808080));
}

static int search_narrow(struct regex *r, const char *text, size_t len, size_t start, struct budget *b,
                         uint32_t match_limit) {
  // Skip the check for valid UTF-8 if the text is ASCII, or if an earlier search has checked it.
  uint32_t options = start || is_ascii(text, len) ? PCRE2_NO_UTF_CHECK : 0;
  if (match_limit != BRIEF_LIMIT) options |= PCRE2_NO_JIT; // machine code counts differently against the limit
  pcre2_match_data *data = take_match_data(r);
  int rc = pcre2_match(prepare(r, b, match_limit), (PCRE2_SPTR)text, len, start, options, data, r->context);
  if (rc > 0) memcpy(r->offsets, pcre2_get_ovector_pointer(data), 2 * (r->groups + 1) * sizeof *r->offsets);
  return_match_data(data);
  return rc;
}

// Returns the result of pcre2_match().
static int search(struct regex *r, const char *text, size_t len, size_t start, struct budget *b) {
  if (!budget_check(b, NULL)) return PCRE2_ERROR_CALLOUT;
  size_t rest = len - start;
  if (!start) wide_regex_forget_text(r->wide);
  if (r->len > BRIEF_BYTES) budget_owe(r->len);
  if (b && rest <= BRIEF_BYTES && (uint64_t)rest * rest * r->len <= BRIEF_STEPS) {
    if (++r->brief_searches == JIT_AFTER_SEARCHES) compile_to_machine_code(r);
    int rc = search_narrow(r, text, len, start, NULL, BRIEF_LIMIT);
    if (rc != PCRE2_ERROR_MATCHLIMIT && rc != PCRE2_ERROR_JIT_STACKLIMIT) return rc;
  }
  if (!b || !needs_wide(r, len)) return search_narrow(r, text, len, start, b, MATCH_LIMIT);
  return r->wide ? wide_regex_search(r->wide, text, len, start, r->offsets, 2 * (r->groups + 1), b)
                 : PCRE2_ERROR_NOMEMORY;
}

// Reports whether the pattern may have a construct that forbids backtracking, which the DFA algorithm treats
// differently: an atomic group, a possessive quantifier, a verb or a recursion. A false alarm is harmless.
static bool restricts_backtracking(const struct regex *r) {
  static const char *const marks[] = {"(*", "++", "*+", "?+", "}+", "\\g", "\\R", "\\X"};
  for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
    if (memmem(r->pattern, r->len, marks[i], strlen(marks[i]))) return true;
  }
  for (const char *at = r->pattern; (at = strstr(at, "(?")); at++) {
    if (!strchr(":=!<ims", at[2])) return true;
  }
  return r->flags & PCRE2_EXTENDED; // white space can stand inside those constructs
}

// Decides without backtracking whether the text matches. Returns the result of pcre2_dfa_match().
static int search_without_backtracking(struct regex *r, const char *text, size_t len, struct budget *b) {
  if (b && needs_wide(r, len)) return wide_regex_test(r->wide, text, len, b);
  int *workspace = memory_resize(NULL, DFA_WORKSPACE * sizeof *workspace);
  pcre2_match_data *data = take_match_data(r);
  int rc = pcre2_dfa_match(prepare(r, b, MATCH_LIMIT), (PCRE2_SPTR)text, len, 0, PCRE2_DFA_SHORTEST, data, r->context,
                           workspace, DFA_WORKSPACE);
  return_match_data(data);
  memory_free(workspace);
  return rc;
}

// Converts a result of PCRE2 to the result of regex_search().
[[nodiscard]] static int conclude(int rc, struct budget *b, struct error *err) {
  if (rc >= 0) return 1;
  if (rc == PCRE2_ERROR_NOMATCH) return 0;
  // A stored text that is not valid UTF-8 matches nothing.
  if (rc <= PCRE2_ERROR_UTF8_ERR1 && rc >= PCRE2_ERROR_UTF8_ERR21) return 0;
  if (rc == PCRE2_ERROR_CALLOUT) {
    (void)budget_spend(b, 0, err); // sets the budget's error
    return -1;
  }
  char why[128];
  pcre2_get_error_message(rc, (PCRE2_UCHAR *)why, sizeof why);
  error_set(err, 51156, "Error occurred while executing the regular expression. Result code: %s", why);
  return -1;
}

int regex_search(struct regex *r, const char *text, size_t len, size_t start, struct budget *b, struct error *err) {
  return conclude(search(r, text, len, start, b), b, err);
}

int regex_test(struct regex *r, const char *text, size_t len, struct budget *b, struct error *err) {
  int rc = search(r, text, len, 0, b);
  bool gave_up = rc == PCRE2_ERROR_MATCHLIMIT || rc == PCRE2_ERROR_HEAPLIMIT || rc == PCRE2_ERROR_DEPTHLIMIT;
  if (gave_up && !restricts_backtracking(r)) {
    int second = search_without_backtracking(r, text, len, b);
    if (second >= PCRE2_ERROR_NOMATCH || second == PCRE2_ERROR_CALLOUT) rc = second;
  }
  wide_regex_forget_text(r->wide);
  return conclude(rc, b, err);
}

size_t regex_group_count(const struct regex *r) {
  return r->groups;
}

bool regex_group(const struct regex *r, size_t i, size_t *from, size_t *to) {
  if (i > r->groups) return false;
  const PCRE2_SIZE *at = r->offsets;
  if (at[2 * i] == PCRE2_UNSET) return false;
  *from = at[2 * i];
  *to = at[2 * i + 1];
  return true;
}

static bool is_quantifier(char c) {
  return c == '*' || c == '?' || c == '+' || c == '{';
}

// Reads the literal character at *p, and advances *p. Returns false if the pattern has anything else there.
static bool literal_at(const char **p, const char *end, char *c) {
  if (**p == '\\') {
    if (*p + 1 >= end) return false;
    char next = (*p)[1];
    // An escaped letter or digit has a meaning of its own; other escaped characters stand for themselves.
    bool plain = !((next >= 'a' && next <= 'z') || (next >= 'A' && next <= 'Z') || (next >= '0' && next <= '9'));
    if (!plain || (unsigned char)next >= 0x80) return false;
    *c = next;
    *p += 2;
    return true;
  }
  if (strchr("^$.[]()|*+?{}", **p)) return false;
  *c = **p;
  *p += 1;
  return true;
}

// True when what is left after the prefix accepts everything: the end, or ".*" to the end with dots matching newlines.
static bool rest_accepts_all(const char *p, const char *end, bool dotall) {
  return p == end || (dotall && end - p == 2 && p[0] == '.' && p[1] == '*');
}

const char *regex_prefix(struct arena *a, const char *pattern, size_t pattern_len, const char *options, size_t *len,
                         bool *exact) {
  const char *p = pattern, *end = pattern + pattern_len;
  char *out = arena_alloc(a, pattern_len + 1);
  size_t n = 0;
  *len = 0;
  *exact = false;
  out[0] = 0;
  bool dotall = false;
  for (const char *o = options; *o; o++) {
    if (*o == 's')
      dotall = true;
    else if (*o != 'u')
      return out; // i, m and x change what the letters mean
  }
  // An alternative anywhere may start differently.
  if (memchr(pattern, '|', pattern_len)) return out;
  if (pattern_len >= 1 && *p == '^')
    p++;
  else if (pattern_len >= 2 && p[0] == '\\' && p[1] == 'A')
    p += 2;
  else
    return out;
  while (p < end) {
    const char *before = p;
    char c;
    if (!literal_at(&p, end, &c)) break;
    if (p < end && is_quantifier(*p)) {
      // A quantified character is no part of the prefix. Nor are the earlier bytes of the same UTF-8 character.
      p = before;
      while (n > 0 && ((unsigned char)c & 0xC0) == 0x80) c = out[--n];
      out[n] = 0;
      *len = n;
      return out;
    }
    out[n++] = c;
  }
  out[n] = 0;
  *len = n;
  *exact = n > 0 && rest_accepts_all(p, end, dotall);
  return out;
}

const char *regex_version(struct arena *a) {
  char *text = arena_alloc(a, (size_t)pcre2_config(PCRE2_CONFIG_VERSION, NULL));
  pcre2_config(PCRE2_CONFIG_VERSION, text);
  return arena_printf(a, "PCRE2 %s", text);
}
