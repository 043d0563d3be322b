#include "common/workload/generated_names.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum {
  MAX_NAME = 255,   // no valid namespace is longer
  MAX_COMMON = 11,  // the length of the longest common word
  MIN_RANDOM = 4,   // the length of the shortest random id; without digits, it needs one more letter
  MAX_DOUBTFUL = 7, // a longer random id rarely has only one oddity, but a compound often has
  STEM = 6,         // a random id rarely starts with so many letters without an oddity
  RANDOM_ODDITIES = 2,
  LETTERS_PER_ODDITY = 5,
};

// How a character of a name looks. A word is a sequence of letters and digits.
enum look {
  COMMON,   // in a word that is common in the names of collections
  PLAIN,    // in another word that could be English, or between words
  ODD,      // in a word with an oddity (see count_oddities())
  DOUBTFUL, // in a short word with an oddity that is not a number at its end
  NUMBER,
  RANDOM,
};

struct name {
  const char *text;
  size_t len;
  unsigned char looks[MAX_NAME + 1]; // the terminator is COMMON
};

// --- words ---

// For each letter, the letters that follow it in at least five words of this project's documents and headers.
static const char *const successors[] = {"abcdfgijklmnprstuvwxy",
                                         "abeijlorstuy",
                                         "acehiklorstuy",
                                         "abdegilmnorsuvy",
                                         "abcdefghijklmnopqrstuvwxyz",
                                         "aefilorstuy",
                                         "aeghilmnorsuy",
                                         "aeimorstuvy",
                                         "abcdefghjklmnoprstvxz",
                                         "aeou",
                                         "aeiknopsu",
                                         "abdefgiklopstuvy",
                                         "abeilmopsu",
                                         "abcdefghijklmnoprstuvwy",
                                         "abcdefgiklmnoprstuvwxy",
                                         "aehiloprstuy",
                                         "u",
                                         "abcdefgiklmnoprstuvwy",
                                         "acefhiklmnopstuwyz",
                                         "acdehilnoprstuwy",
                                         "abcdefgilmnoprst",
                                         "aeio",
                                         "aehilnors",
                                         "aceipt",
                                         "aeilmnopstw",
                                         "aeio"};

// A random id spells one of these words too rarely to matter. Each word also stands for its plural with "s".
// The list is sorted.
static const char *const common_words[] = {
    "account",  "action",  "active",   "added",   "address",    "admin",    "agenda",  "alert",   "archive",
    "archived", "article", "asset",    "audit",   "author",     "backup",   "batch",   "blob",    "book",
    "booking",  "bucket",  "cache",    "cart",    "categories", "chunk",    "client",  "coll",    "collection",
    "comment",  "config",  "contact",  "counter", "coupon",     "customer", "daily",   "data",    "dead",
    "delayed",  "deleted", "device",   "doc",     "document",   "done",     "draft",   "email",   "entries",
    "error",    "event",   "export",   "failed",  "feed",       "file",     "group",   "history", "i18n",
    "image",    "import",  "inbox",    "index",   "invoice",    "item",     "job",     "key",     "ledger",
    "lock",     "log",     "mail",     "member",  "message",    "meta",     "metric",  "model",   "note",
    "oauth2",   "offer",   "order",    "outbox",  "page",       "payment",  "pending", "people",  "photo",
    "plan",     "player",  "post",     "price",   "product",    "profile",  "project", "queue",   "queued",
    "record",   "refund",  "report",   "result",  "retries",    "review",   "role",    "running", "sale",
    "session",  "setting", "snapshot", "stat",    "state",      "status",   "stock",   "store",   "stream",
    "tag",      "task",    "team",     "temp",    "tenant",     "test",     "ticket",  "tmp",     "token",
    "topic",    "user",    "view",     "wallet",  "worker"};

static int compare_with_word(const void *text, const void *word) {
  return strcasecmp(text, *(const char *const *)word);
}

static bool is_common(const char *word, size_t len) {
  char text[MAX_COMMON + 1] = "";
  size_t n = sizeof common_words / sizeof *common_words;
  if (len == 0 || len > MAX_COMMON) return false;
  memcpy(text, word, len);
  if (bsearch(text, common_words, n, sizeof *common_words, compare_with_word) != NULL) return true;
  text[len - 1] = '\0';
  return word[len - 1] == 's' && bsearch(text, common_words, n, sizeof *common_words, compare_with_word) != NULL;
}

// Returns the length of the longest common word with which a word starts or ends, or 0.
static size_t length_of_affix(const char *word, size_t len, bool at_end) {
  for (size_t n = len; n == len || n >= MIN_RANDOM; n--) {
    if (is_common(at_end ? word + len - n : word, n)) return n;
  }
  return 0;
}

// Counts the oddities, which are the pairs of adjacent characters that are unusual in English and in camelCase.
static size_t count_oddities(const char *word, size_t len) {
  size_t oddities = 0;
  for (size_t i = 1, hump = 0; i < len; i++) {
    unsigned char before = (unsigned char)word[i - 1], c = (unsigned char)word[i];
    if (isdigit(before) || isdigit(c)) {
      oddities += !isdigit(before) != !isdigit(c);
    } else if (islower(before) && isupper(c)) {
      oddities += i - hump < MIN_RANDOM - 1;
      hump = i;
    } else if (isupper(before) && islower(c) && i - hump > 1) {
      oddities++; // as at the end of an acronym
      hump = i - 1;
    } else {
      oddities += strchr(successors[tolower(before) - 'a'], tolower(c)) == NULL;
    }
  }
  return oddities;
}

static bool is_random(const char *word, size_t len) {
  size_t oddities = count_oddities(word, len), digits = 0, hexadecimal = 0;
  for (size_t i = 0; i < len; i++) {
    digits += isdigit((unsigned char)word[i]) != 0;
    hexadecimal += isxdigit((unsigned char)word[i]) != 0;
  }
  if (len < MIN_RANDOM || digits == len) return false;
  return hexadecimal == len ||
         (len >= MIN_RANDOM + (digits == 0) && oddities >= RANDOM_ODDITIES && oddities * LETTERS_PER_ODDITY >= len);
}

// Judges a word that has no common word at either end.
static void judge_rest(const char *word, size_t len, unsigned char *looks) {
  size_t stem = len;
  while (stem > 0 && isdigit((unsigned char)word[stem - 1])) stem--;
  bool is_version = stem == 1 && len < MIN_RANDOM && tolower((unsigned char)*word) == 'v';
  bool is_doubtful = stem > MIN_RANDOM && stem <= MAX_DOUBTFUL && count_oddities(word, stem) > 0;
  memset(looks, is_doubtful ? DOUBTFUL : count_oddities(word, len) > 0 ? ODD : PLAIN, len);
  if (!is_version) memset(looks + stem, NUMBER, len - stem);
  if (is_random(word, len)) memset(looks, RANDOM, len);
}

// An id may adjoin a common word, or follow the first word of a name, without a separator. In the second case, the end
// of that word is unknown, so only its stem counts.
static void judge_word(const char *word, size_t len, bool is_first, unsigned char *looks) {
  size_t start = length_of_affix(word, len, false);
  size_t end = start < len ? len - length_of_affix(word + start, len - start, true) : len;
  bool has_stem = is_first && start == 0 && end > STEM + MIN_RANDOM && count_oddities(word, STEM) == 0;
  if (has_stem && isalpha((unsigned char)*word) && is_random(word + STEM, end - STEM)) start = STEM;
  memset(looks, start == end ? COMMON : PLAIN, len);
  judge_rest(word + start, end - start, looks + start);
}

// --- names ---

static bool is_generated(unsigned char look) {
  return look >= NUMBER;
}

static bool is_joint(char c) {
  return c == '_' || c == '-';
}

static size_t length_of_word(const char *text) {
  size_t len = 0;
  while (isalnum((unsigned char)text[len])) len++;
  return len;
}

static bool is_random_with_capitals(const struct name *n, size_t start, size_t end) {
  for (size_t i = start; i < end; i++) {
    if (n->looks[i] == RANDOM && isupper((unsigned char)n->text[i])) return true;
  }
  return false;
}

// The alphabet of nanoid and of base64url includes "_" and "-", so such an id falls into short fragments. Marks the
// fragments and joints around a random word with capitals, but not the joint that borders on an ordinary word.
static void join_fragments(struct name *n) {
  for (size_t start = 0, end; start < n->len; start = end + 1) {
    for (end = start; end < n->len; end++) {
      size_t len = length_of_word(n->text + end);
      bool is_word = n->looks[end] == COMMON || (n->looks[end] == PLAIN && len >= MIN_RANDOM);
      if (len > 0 ? is_word && (end == 0 || !isalnum((unsigned char)n->text[end - 1])) : !is_joint(n->text[end])) break;
    }
    size_t first = start + (start > 0 && is_joint(n->text[start]));
    size_t last = end - (end > first && isalnum((unsigned char)n->text[end]));
    if (is_random_with_capitals(n, first, last)) memset(n->looks + first, RANDOM, last - first);
    if (length_of_word(n->text + end) > 0) end += length_of_word(n->text + end) - 1;
  }
}

// A name that is too long has no generated part.
static void judge_name(const char *text, struct name *n) {
  *n = (struct name){.text = text, .len = strlen(text)};
  if (n->len > MAX_NAME) n->len = 0;
  memset(n->looks, PLAIN, n->len);
  for (size_t i = 0; i < n->len; i++) {
    size_t len = length_of_word(text + i);
    if (len > 0) judge_word(text + i, len, i == 0, n->looks + i);
    i += len;
  }
  join_fragments(n);
  for (size_t i = 1; i < n->len; i++) {
    if (is_joint(text[i]) && is_generated(n->looks[i - 1]) && is_generated(n->looks[i + 1])) n->looks[i] = RANDOM;
  }
}

bool name_looks_generated(const char *name) {
  struct name n;
  judge_name(name, &n);
  for (size_t i = 0; i < n.len; i++) {
    if (is_generated(n.looks[i])) return true;
  }
  return false;
}

const char *name_with_wildcards(struct arena *a, const char *name) {
  struct name n;
  char *pattern = arena_strdup(a, name), *end = pattern;
  judge_name(name, &n);
  for (size_t i = 0; i < n.len; i++) {
    if (!is_generated(n.looks[i]))
      *end++ = name[i];
    else if (i == 0 || !is_generated(n.looks[i - 1]))
      *end++ = '*';
  }
  if (n.len > 0) *end = '\0';
  return pattern;
}

// --- comparison ---

// A number stands only for another generated part. A random id can also stand for a word that is not common.
static bool may_differ(unsigned char left, unsigned char right) {
  if (left == RANDOM || right == RANDOM) return left != COMMON && right != COMMON;
  return left == NUMBER && right == NUMBER;
}

// Two doubtful words in the same position are as much evidence as one random word.
static bool agree_by_position(const struct name *x, const struct name *y) {
  for (size_t i = 0; x->len == y->len && i < x->len; i++) {
    bool both_doubtful = x->looks[i] == DOUBTFUL && y->looks[i] == DOUBTFUL;
    if (x->text[i] != y->text[i] && !both_doubtful && !may_differ(x->looks[i], y->looks[i])) return false;
  }
  return x->len == y->len;
}

// Returns the length of the generated part, or of the rest of the word, that starts at a position.
static size_t length_of_part(const struct name *n, size_t start, bool spans_words) {
  size_t word = length_of_word(n->text + start), len = 0;
  if (!is_generated(n->looks[start])) return word;
  while (is_generated(n->looks[start + len]) && (spans_words || len < word)) len++;
  return len;
}

// Returns by how much the length of a part may differ from that of the generated part that it stands for.
static size_t slack_of(unsigned char look) {
  return is_generated(look) ? MAX_NAME : look != PLAIN;
}

static bool agree_by_part(const struct name *x, const struct name *y, bool spans_words) {
  size_t i = 0, j = 0;
  while (i < x->len && j < y->len) {
    size_t left = length_of_part(x, i, spans_words), right = length_of_part(y, j, spans_words);
    size_t difference = left > right ? left - right : right - left;
    bool skips = left > 0 && right > 0 && may_differ(x->looks[i], y->looks[j]) && difference <= slack_of(x->looks[i]) &&
                 difference <= slack_of(y->looks[j]);
    if (!skips && x->text[i] != y->text[j]) return false;
    i += skips ? left : 1;
    j += skips ? right : 1;
  }
  return i == x->len && j == y->len;
}

bool names_are_variants(const char *left, const char *right) {
  struct name x, y;
  if (strcmp(left, right) == 0) return true;
  judge_name(left, &x);
  judge_name(right, &y);
  return x.len > 0 && y.len > 0 &&
         (agree_by_position(&x, &y) || agree_by_part(&x, &y, false) || agree_by_part(&x, &y, true));
}
