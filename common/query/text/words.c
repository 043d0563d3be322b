// See words.h.
#include "common/query/text/words.h"

#include <libstemmer.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/utf16.h>

#include "common/base/budget.h"
#include "common/base/log.h"
#include "common/base/map.h"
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

const struct language *language_named(const char *name) {
  for (size_t i = 0; i < sizeof LANGUAGES / sizeof *LANGUAGES; i++) {
    if (strcasecmp(LANGUAGES[i].name, name) == 0 || strcasecmp(LANGUAGES[i].code, name) == 0) return &LANGUAGES[i];
  }
  return NULL;
}

// --- characters ---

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
  for (const char *at = text; at < text + len; at = bson_utf8_next_char(at)) {
    UChar32 c = (UChar32)bson_utf8_get_char(at);
    if (!(form & WORDS_DIACRITICS) && c >= 0x80) {
      c = without_diacritic(c);
      if (u_charType(c) == U_NON_SPACING_MARK) continue;
    }
    append_character(out, form & WORDS_CASE ? c : u_tolower(c));
  }
}

// --- words ---

static bool is_stop_word(const struct language *l, const char *word, size_t len) {
  for (const char *at = l->stop_words; at && (at = memmem(at, strlen(at), word, len)); at++) {
    if (at[-1] == ' ' && at[len] == ' ') return true; // the list begins and ends with a blank
  }
  return false;
}

// A long text has most of its words many times, and an index reads it while nobody else runs.
enum { LONG_TEXT = 4096, MOST_KNOWN = 100000 };

struct known_word {
  bool counts; // it is no stop word
  size_t len;
  char stem[];
};

struct reader {
  const struct language *language;
  struct sb_stemmer *stemmer; // NULL: words stay as they are
  int form;
  struct buf lower, given;
  struct map *known; // word -> struct known_word; NULL: the text is short
};

// Leaves the word as it is to be given in r->given. false: it does not count.
static bool make_stem(struct reader *r, const char *word, size_t len) {
  buf_clear(&r->lower);
  buf_clear(&r->given);
  text_fold(word, len, WORDS_DIACRITICS, &r->lower);
  if (!r->lower.len || is_stop_word(r->language, buf_str(&r->lower), r->lower.len)) return false;
  const char *stem = r->form & WORDS_CASE ? word : buf_str(&r->lower);
  size_t n = r->form & WORDS_CASE ? len : r->lower.len;
  if (r->stemmer && n < 1000) {
    const sb_symbol *stemmed = sb_stemmer_stem(r->stemmer, (const sb_symbol *)stem, (int)n);
    if (!stemmed) memory_exhausted(0);
    stem = (const char *)stemmed;
    n = (size_t)sb_stemmer_length(r->stemmer);
  }
  text_fold(stem, n, r->form | WORDS_CASE, &r->given); // the case is as it should be
  return true;
}

static void remember(struct reader *r, const char *word, size_t len, bool counts) {
  struct known_word *k = object_new(sizeof *k + r->given.len);
  *k = (struct known_word){.counts = counts, .len = r->given.len};
  if (k->len) memcpy(k->stem, r->given.data, k->len);
  map_put(r->known, word, len, k);
}

static void give(struct reader *r, const char *word, size_t len, void (*fn)(void *ctx, const char *word, size_t len),
                 void *ctx) {
  const struct known_word *k = r->known ? map_get(r->known, word, len) : NULL;
  if (k) {
    if (k->counts) fn(ctx, k->stem, k->len);
    return;
  }
  bool counts = make_stem(r, word, len);
  if (r->known && map_count(r->known) < MOST_KNOWN) remember(r, word, len, counts);
  if (counts) fn(ctx, buf_str(&r->given), r->given.len);
}

// Words without stems would silently differ from the stored ones, so the process cannot continue without a stemmer.
static struct sb_stemmer *new_stemmer(const struct language *l) {
  struct sb_stemmer *stemmer = sb_stemmer_new(l->name, NULL);
  if (!stemmer) log_fatal("INDEX", "The Snowball library cannot provide a stemmer", "language:s", l->name);
  return stemmer;
}

void words_each(const struct language *l, const char *text, size_t len, int form,
                void (*fn)(void *ctx, const char *word, size_t len), void *ctx) {
  struct reader r = {.language = l, .form = form};
  if (l->stop_words) r.stemmer = new_stemmer(l);
  budget_owe(len / 2);
  if (len >= LONG_TEXT) r.known = map_new();
  const char *begun = NULL;
  for (const char *at = text; at < text + len; at = bson_utf8_next_char(at)) {
    bool between = is_delimiter(l, (UChar32)bson_utf8_get_char(at));
    if (between && begun) give(&r, begun, (size_t)(at - begun), fn, ctx);
    begun = between ? NULL : begun ? begun : at;
  }
  if (begun) give(&r, begun, (size_t)(text + len - begun), fn, ctx);
  if (r.stemmer) sb_stemmer_delete(r.stemmer);
  map_free(r.known, free);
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
    for (int i = 0, n = sb_stemmer_length(stemmer); i <= n; i++)
      hash = (hash ^ (i < n ? stem[i] : 0)) * UINT64_C(0x100000001B3); // FNV-1a
  }
  return hash;
}

static void compute_version(void) {
  uint64_t hash = 1;
  for (size_t i = 0; i < sizeof LANGUAGES / sizeof *LANGUAGES; i++) {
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
