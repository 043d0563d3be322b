// See words.h.
#include "common/query/text/words.h"

#include <lucene++/src/contrib/snowball/libstemmer_c/include/libstemmer.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/utf16.h>
#include <unicode/utf8.h>

#include "common/base/budget.h"
#include "common/base/compute.h"
#include "common/base/fast_hash.h"
#include "common/base/memory.h"
#include "common/query/text/languages.h"

enum { N_LANGUAGES = sizeof LANGUAGES / sizeof *LANGUAGES };

const struct language *language_named(const char *name) {
  for (size_t i = 0; i < N_LANGUAGES; i++) {
    if (strcasecmp(LANGUAGES[i].name, name) == 0 || strcasecmp(LANGUAGES[i].code, name) == 0) return &LANGUAGES[i];
  }
  return NULL;
}

int language_form(const struct language *l) {
  return strcmp(l->code, "tr") == 0 ? WORDS_DOTLESS_I : 0;
}

// --- characters ---

// Reads the character at *at, and advances. The stemmers can cut a character of four bytes, so the text may be invalid.
static UChar32 take_character(const char *text, size_t len, size_t *at) {
  const uint8_t *bytes = (const uint8_t *)text + *at;
  int32_t n = 0, most = (int32_t)BSON_MIN(len - *at, U8_MAX_LENGTH);
  UChar32 c;
  U8_NEXT_OR_FFFD(bytes, n, most, c);
  *at += (size_t)n;
  return c;
}

static bool is_in(const int32_t *bounds, size_t n, UChar32 c) {
  size_t low = 0;
  while (low < n) {
    size_t middle = (low + n) / 2;
    if (bounds[middle] <= c)
      low = middle + 1;
    else
      n = middle;
  }
  return low % 2;
}

// In English an apostrophe belongs to its word.
static bool is_delimiter(const struct language *l, UChar32 c) {
  if (c >= 0x80) return is_in(DELIMITERS, sizeof DELIMITERS / sizeof *DELIMITERS, c);
  if (c == '\'') return strcmp(l->code, "en") != 0;
  if (c < ' ' || c == 0x7f) return c >= '\t' && c <= '\r';
  return !(c == '_' || (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z'));
}

static bool is_diacritic(UChar32 c) {
  return c < 0x80 ? c == '^' || c == '`' : is_in(DIACRITICS, sizeof DIACRITICS / sizeof *DIACRITICS, c);
}

static bool is_in_unicode_8(UChar32 c) {
  UVersionInfo age;
  u_charAge(c, age);
  return age[0] <= 8;
}

static UChar32 without_case(UChar32 c, int form) {
  if (c < 0x80 && c != 'I') return c >= 'A' && c <= 'Z' ? c | 32 : c;
  if (c == 0x1FD3 || c == 0x1FE3 || c == 0xFB05) return c; // Unicode 15.1 began to fold these.
  UChar32 folded = u_foldCase(c, form & WORDS_DOTLESS_I ? U_FOLD_CASE_EXCLUDE_SPECIAL_I : U_FOLD_CASE_DEFAULT);
  return folded != c && is_in_unicode_8(c) ? folded : c;
}

// Decomposes the character, and recomposes the parts that are not diacritics. Returns it unchanged unless they form a
// single character.
static UChar32 without_diacritics(UChar32 c) {
  UErrorCode status = U_ZERO_ERROR;
  const UNormalizer2 *nfd = unorm2_getNFDInstance(&status), *nfc = unorm2_getNFCInstance(&status);
  UChar parts[8];
  int32_t n = U_SUCCESS(status) ? unorm2_getDecomposition(nfd, c, parts, 8, &status) : -1;
  UChar32 rest = 0;
  if (U_FAILURE(status) || n < 1 || !is_in_unicode_8(c)) return c;
  for (int32_t i = 0; i < n && rest >= 0;) {
    UChar32 part = parts[i++];
    if (U16_IS_LEAD((uint32_t)part)) part = U16_GET_SUPPLEMENTARY(part, parts[i++]);
    if (!is_diacritic(part)) rest = rest ? unorm2_composePair(nfc, rest, part) : part;
  }
  return rest > 0 ? rest : c;
}

void text_fold(const char *text, size_t len, int form, struct buf *out) {
  for (size_t at = 0; at < len;) {
    UChar32 c = take_character(text, len, &at);
    if (!(form & WORDS_CASE)) c = without_case(c, form);
    if (!(form & WORDS_DIACRITICS) && is_diacritic(c)) continue;
    if (c < 0x80) {
      buf_add_byte(out, (uint8_t)c);
    } else if (c != 0xFEFF) { // MongoDB ignores byte order marks.
      char bytes[6];
      uint32_t n;
      bson_utf8_from_unichar((bson_unichar_t)(form & WORDS_DIACRITICS ? c : without_diacritics(c)), bytes, &n);
      buf_add(out, bytes, n);
    }
  }
}

// --- stop words ---

static uint32_t hash_word(const char *word, size_t len) {
  uint32_t hash = fnv1a_32(word, len);
  return hash ^ hash >> 16;
}

// For each language, a hash table of offsets into its stop words. They are stored plus one, so that 0 marks a free slot.
enum { STOP_SLOTS = 1024 };
static uint16_t stop_slots[N_LANGUAGES][STOP_SLOTS];

// Returns the slot of the word, or the free slot at which its search ends.
static uint16_t *stop_slot(const struct language *l, const char *word, size_t len) {
  for (uint32_t i = hash_word(word, len);; i++) {
    uint16_t *slot = &stop_slots[l - LANGUAGES][i % STOP_SLOTS];
    if (!*slot) return slot;
    const char *listed = l->stop_words + *slot - 1;
    if (strcspn(listed, " ") == len && memcmp(listed, word, len) == 0) return slot;
  }
}

static bool is_exception(const struct language *l, const char *word, size_t len) {
  for (const char *at = l->exceptions; at && *at; at = strchr(at, ' ') + 1) {
    if (strncmp(at, word, len + 1) == 0) return true; // including the blank
  }
  return false;
}

static void hash_stop_words(void) {
  for (const struct language *l = LANGUAGES; l < LANGUAGES + N_LANGUAGES; l++) {
    size_t len;
    for (const char *at = l->stop_words; at && *(at += strspn(at, " ")); at += len) {
      len = strcspn(at, " ");
      if (!is_exception(l, at, len)) *stop_slot(l, at, len) = (uint16_t)(at - l->stop_words + 1);
    }
  }
}

static bool is_stop_word(const struct language *l, const char *word, size_t len) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  if (!l->stop_words) return false;
  (void)pthread_once(&once, hash_stop_words);
  return *stop_slot(l, word, len) != 0;
}

// --- words ---

enum { CACHED_BYTES = 27, CACHE_SETS = 8192, LONG_TEXT = 16384 };

struct cached_stem {
  uint32_t hash;
  uint8_t language, form;
  uint8_t word_len, stem_len; // word_len 0: the entry is free
  bool counts;                // it is not a stop word
  char word[CACHED_BYTES], stem[CACHED_BYTES];
};

// Recently stemmed words. A new word replaces the older of the two entries in its set, so colliding words cost no more
// than uncached ones.
struct stem_cache {
  struct cached_stem sets[CACHE_SETS][2];
};

// Texts are also read in the thread pool. A thread that finds the process's cache in use works without it.
static struct stem_cache shared_cache;
static atomic_flag shared_cache_in_use = ATOMIC_FLAG_INIT;

// A compute thread reads many texts in a row, so it has a cache of its own. The cache is freed when the thread ends.
static pthread_key_t thread_cache_key;

static void create_thread_cache_key(void) {
  if (pthread_key_create(&thread_cache_key, free) != 0) memory_exhausted(0);
}

static struct stem_cache *thread_cache(void) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  (void)pthread_once(&once, create_thread_cache_key);
  struct stem_cache *cache = pthread_getspecific(thread_cache_key);
  if (cache) return cache;
  cache = object_new(sizeof *cache);
  if (pthread_setspecific(thread_cache_key, cache) != 0) memory_exhausted(0);
  return cache;
}

struct reader {
  const struct language *language;
  struct sb_stemmer *stemmer; // is created for the first word that needs it
  int form;
  struct buf lower, given;
  struct stem_cache *cache; // may be NULL
};

// Stores the word's final form in r->given. Returns false for a stop word. Both the stop words and the stemmers need
// the diacritics, so these are removed last.
static bool make_stem(struct reader *r, const char *word, size_t len) {
  buf_clear(&r->lower);
  buf_clear(&r->given);
  text_fold(word, len, WORDS_DIACRITICS | language_form(r->language), &r->lower);
  if (!r->lower.len) return false;
  if (!(r->form & WORDS_STOP_WORDS) && is_stop_word(r->language, buf_str(&r->lower), r->lower.len)) return false;
  if (r->form & WORDS_CASE) {
    buf_clear(&r->lower);
    text_fold(word, len, WORDS_DIACRITICS | WORDS_CASE, &r->lower);
  }
  const char *stem = buf_str(&r->lower);
  size_t n = r->lower.len;
  if (r->language->stop_words && n < 1000) {
    if (!r->stemmer) r->stemmer = sb_stemmer_new(r->language->name, NULL);
    stem = r->stemmer ? (const char *)sb_stemmer_stem(r->stemmer, (const sb_symbol *)stem, (int)n) : NULL;
    if (!stem) memory_exhausted(0);
    n = (size_t)sb_stemmer_length(r->stemmer);
  }
  text_fold(stem, n, r->form | WORDS_CASE, &r->given); // the case has already been handled above
  return true;
}

static bool is_entry_of(const struct cached_stem *e, const struct reader *r, uint32_t hash, const char *word,
                        size_t len) {
  return e->hash == hash && e->word_len == len && e->language == r->language - LANGUAGES && e->form == r->form &&
         memcmp(e->word, word, len) == 0;
}

static void give(struct reader *r, const char *word, size_t len, void (*fn)(void *ctx, const char *word, size_t len),
                 void *ctx) {
  bool cached = r->cache && len <= CACHED_BYTES;
  uint32_t hash = cached ? hash_word(word, len) : 0;
  struct cached_stem *set = cached ? r->cache->sets[hash % CACHE_SETS] : NULL;
  for (int i = 0; set && i < 2; i++) {
    if (!is_entry_of(&set[i], r, hash, word, len)) continue;
    if (set[i].counts) fn(ctx, set[i].stem, set[i].stem_len);
    return;
  }
  bool counts = make_stem(r, word, len);
  if (set && r->given.len <= CACHED_BYTES) {
    set[1] = set[0];
    set[0] = (struct cached_stem){.hash = hash,
                                  .language = (uint8_t)(r->language - LANGUAGES),
                                  .form = (uint8_t)r->form,
                                  .word_len = (uint8_t)len,
                                  .stem_len = (uint8_t)r->given.len,
                                  .counts = counts};
    memcpy(set->word, word, len);
    memcpy(set->stem, buf_str(&r->given), r->given.len);
  }
  if (counts) fn(ctx, buf_str(&r->given), r->given.len);
}

void words_each(const struct language *l, const char *text, size_t len, int form, struct budget *b,
                void (*fn)(void *ctx, const char *word, size_t len), void *ctx) {
  struct reader r = {.language = l, .form = form};
  bool own = compute_is_current_thread();
  bool shared = !own && !atomic_flag_test_and_set_explicit(&shared_cache_in_use, memory_order_acquire);
  r.cache = own ? thread_cache() : shared ? &shared_cache : len >= LONG_TEXT ? object_new(sizeof *r.cache) : NULL;
  budget_owe(len / 2);
  len = strnlen(text, len); // a null byte ends the text, as on MongoDB
  for (size_t begun = 0, at = 0; at < len;) {
    size_t end = at;
    if (!is_delimiter(l, take_character(text, len, &at))) {
      if (at < len) continue;
      end = len;
    }
    if (end > begun && !budget_check(b, NULL)) break;
    if (end > begun) give(&r, text + begun, end - begun, fn, ctx);
    begun = at;
  }
  if (shared)
    atomic_flag_clear_explicit(&shared_cache_in_use, memory_order_release);
  else if (!own)
    free(r.cache);
  if (r.stemmer) sb_stemmer_delete(r.stemmer);
  buf_free(&r.lower);
  buf_free(&r.given);
}

const char *words_version(void) {
  return "words 2";
}
