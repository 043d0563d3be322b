// See words.h.
#include "common/query/text/words.h"

#include <libstemmer.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/utf16.h>

#include "common/base/budget.h"
#include "common/base/compute.h"
#include "common/base/fast_hash.h"
#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/query/text/stop_words.h"

struct language {
  const char *name, *code;
  const char *stop_words; // between blanks; NULL = none
};

static const struct language LANGUAGES[] = {
    {"none", "none", NULL},
    {"danish", "da", STOP_DANISH},
    {"dutch", "nl", STOP_DUTCH},
    {"english", "en", STOP_ENGLISH},
    {"finnish", "fi", STOP_FINNISH},
    {"french", "fr", STOP_FRENCH},
    {"german", "de", STOP_GERMAN},
    {"hungarian", "hu", STOP_HUNGARIAN},
    {"italian", "it", STOP_ITALIAN},
    {"norwegian", "nb", STOP_NORWEGIAN},
    {"portuguese", "pt", STOP_PORTUGUESE},
    {"romanian", "ro", STOP_ROMANIAN},
    {"russian", "ru", STOP_RUSSIAN},
    {"spanish", "es", STOP_SPANISH},
    {"swedish", "sv", STOP_SWEDISH},
    {"turkish", "tr", STOP_TURKISH},
};

enum { N_LANGUAGES = sizeof LANGUAGES / sizeof *LANGUAGES };

const struct language *language_named(const char *name) {
  for (size_t i = 0; i < N_LANGUAGES; i++) {
    if (strcasecmp(LANGUAGES[i].name, name) == 0 || strcasecmp(LANGUAGES[i].code, name) == 0) return &LANGUAGES[i];
  }
  return NULL;
}

// --- characters ---

static UChar32 character_at(const char *at) {
  return (uint8_t)*at < 0x80 ? *at : (UChar32)bson_utf8_get_char(at);
}

static const char *next_character(const char *at) {
  return (uint8_t)*at < 0x80 ? at + 1 : bson_utf8_next_char(at);
}

// In English an apostrophe belongs to its word.
static bool is_delimiter(const struct language *l, UChar32 c) {
  static const UProperty kinds[] = {UCHAR_WHITE_SPACE, UCHAR_DASH, UCHAR_QUOTATION_MARK, UCHAR_PATTERN_SYNTAX,
                                    UCHAR_TERMINAL_PUNCTUATION};
  if (c == '\'') return strcmp(l->name, "english") != 0;
  if (c < 0x80) return !(c == '_' || (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z'));
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
    if (u_hasBinaryProperty(c, kinds[i])) return true;
  }
  return false;
}

static void append_character(struct buf *out, UChar32 c) {
  char bytes[6];
  uint32_t n;
  bson_utf8_from_unichar((bson_unichar_t)c, bytes, &n);
  buf_add(out, bytes, n);
}

static UChar32 without_diacritic(UChar32 c) {
  UErrorCode status = U_ZERO_ERROR;
  const UNormalizer2 *nfd = unorm2_getNFDInstance(&status);
  UChar parts[8];
  int32_t n = U_SUCCESS(status) ? unorm2_getDecomposition(nfd, c, parts, 8, &status) : -1;
  if (U_FAILURE(status) || n < 1) return c;
  return n > 1 && U16_IS_LEAD(parts[0]) ? (UChar32)U16_GET_SUPPLEMENTARY(parts[0], parts[1]) : parts[0];
}

void text_fold(const char *text, size_t len, int form, struct buf *out) {
  // Documents are valid UTF-8.
  for (const char *at = text; at < text + len; at = next_character(at)) {
    UChar32 c = character_at(at);
    if (c < 0x80) {
      buf_add_byte(out, (uint8_t)(!(form & WORDS_CASE) && c >= 'A' && c <= 'Z' ? c | 32 : c));
      continue;
    }
    if (!(form & WORDS_DIACRITICS)) {
      c = without_diacritic(c);
      if (u_charType(c) == U_NON_SPACING_MARK) continue;
    }
    append_character(out, form & WORDS_CASE ? c : u_tolower(c));
  }
}

// --- stop words ---

static uint32_t hash_word(const char *word, size_t len) {
  uint32_t hash = fnv1a_32(word, len);
  return hash ^ hash >> 16;
}

// For each language, a hash table of offsets into its list of stop words. The offset 0 marks a free slot.
enum { STOP_SLOTS = 1024 };
static uint16_t stop_slots[N_LANGUAGES][STOP_SLOTS];

// Returns the slot of the word, or the free slot at which its search ends.
static uint16_t *stop_slot(const struct language *l, const char *word, size_t len) {
  for (uint32_t i = hash_word(word, len);; i++) {
    uint16_t *slot = &stop_slots[l - LANGUAGES][i % STOP_SLOTS];
    const char *listed = l->stop_words + *slot;
    if (!*slot || (strncmp(listed, word, len) == 0 && listed[len] == ' ')) return slot;
  }
}

static void hash_stop_words(void) {
  for (const struct language *l = LANGUAGES; l < LANGUAGES + N_LANGUAGES; l++) {
    size_t len;
    for (const char *at = l->stop_words; at && *(at += strspn(at, " ")); at += len) {
      len = strcspn(at, " ");
      *stop_slot(l, at, len) = (uint16_t)(at - l->stop_words);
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
  bool counts;                // it is no stop word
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

// Words without stems would silently differ from the stored ones, so the process cannot continue without a stemmer.
static struct sb_stemmer *new_stemmer(const struct language *l) {
  struct sb_stemmer *stemmer = sb_stemmer_new(l->name, NULL);
  if (!stemmer) log_fatal("INDEX", "The Snowball library cannot provide a stemmer", "language:s", l->name);
  return stemmer;
}

// Leaves the word as it is to be given in r->given. false: it does not count.
static bool make_stem(struct reader *r, const char *word, size_t len) {
  buf_clear(&r->lower);
  buf_clear(&r->given);
  text_fold(word, len, WORDS_DIACRITICS, &r->lower);
  if (!r->lower.len || is_stop_word(r->language, buf_str(&r->lower), r->lower.len)) return false;
  const char *stem = r->form & WORDS_CASE ? word : buf_str(&r->lower);
  size_t n = r->form & WORDS_CASE ? len : r->lower.len;
  if (r->language->stop_words && n < 1000) {
    if (!r->stemmer) r->stemmer = new_stemmer(r->language);
    const sb_symbol *stemmed = sb_stemmer_stem(r->stemmer, (const sb_symbol *)stem, (int)n);
    if (!stemmed) memory_exhausted(0);
    stem = (const char *)stemmed;
    n = (size_t)sb_stemmer_length(r->stemmer);
  }
  text_fold(stem, n, r->form | WORDS_CASE, &r->given); // the case is as it should be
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
  const char *begun = NULL;
  for (const char *at = text; at < text + len; at = next_character(at)) {
    bool between = is_delimiter(l, character_at(at));
    if (between && begun && !budget_check(b, NULL)) {
      begun = NULL;
      break;
    }
    if (between && begun) give(&r, begun, (size_t)(at - begun), fn, ctx);
    begun = between ? NULL : begun ? begun : at;
  }
  if (begun) give(&r, begun, (size_t)(text + len - begun), fn, ctx);
  if (shared)
    atomic_flag_clear_explicit(&shared_cache_in_use, memory_order_release);
  else if (!own)
    free(r.cache);
  if (r.stemmer) sb_stemmer_delete(r.stemmer);
  buf_free(&r.lower);
  buf_free(&r.given);
}

// --- the version ---

// Words whose stems differ between releases of Snowball, and inflected words of each language. Every stemmer also stems
// its own stop words.
static const char PROBES[] =
    " university organization evening added emergency pastor lateral geologist generously dying skies news running"
    " lichamelijk mogelijkheden gelopen huisje opheffende häuser schueler studentinnen systeme gebildet ergebnisse"
    " l'organisation ambiguë jaloux continuellement françaises dell'università divano abbandonerebbero informacion"
    " rápidamente organizações felizmente învăţătură învățătură naționale всё зелёный прочитавшие flickorna husets"
    " kärlekens undersøgelsen virksomhetens spørsmålers taloissakin edellyttäen házakban könyveinket kitaplarımızdan ";

static char version[64];

static uint64_t hash_stems(uint64_t hash, struct sb_stemmer *stemmer, const char *words) {
  for (size_t len; *(words += strspn(words, " ")); words += len) {
    len = strcspn(words, " ");
    const sb_symbol *stem = sb_stemmer_stem(stemmer, (const sb_symbol *)words, (int)len);
    if (!stem) memory_exhausted(0);
    hash = fnv1a_64(fnv1a_64(hash, stem, (size_t)sb_stemmer_length(stemmer)), "", 1);
  }
  return hash;
}

static void compute_version(void) {
  uint64_t hash = 1;
  for (size_t i = 0; i < N_LANGUAGES; i++) {
    if (!LANGUAGES[i].stop_words) continue;
    struct sb_stemmer *stemmer = new_stemmer(&LANGUAGES[i]);
    hash = hash_stems(hash_stems(hash, stemmer, PROBES), stemmer, LANGUAGES[i].stop_words);
    sb_stemmer_delete(stemmer);
  }
  UVersionInfo unicode;
  u_getUnicodeVersion(unicode);
  (void)snprintf(version, sizeof version, "Unicode %d.%d, stems %016llx", unicode[0], unicode[1],
                 (unsigned long long)hash);
}

const char *words_version(void) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  (void)pthread_once(&once, compute_version);
  return version;
}
