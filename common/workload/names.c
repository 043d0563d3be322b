#include "common/workload/names.h"

#include <ctype.h>
#include <string.h>

#include "common/workload/name_families.h"

enum { GENERATED_DIGITS = 6, GENERATED_LENGTH = 8, UNPRONOUNCEABLE = 4, MAX_WORD = 32 };

// --- generated names ---

static bool is_generated_word(const char *word, size_t len) {
  size_t digits = 0, hexadecimal = 0, changes = 0;
  for (size_t i = 0; i < len; i++) {
    digits += isdigit((unsigned char)word[i]) != 0;
    hexadecimal += isxdigit((unsigned char)word[i]) != 0;
    changes += i > 0 && !isdigit((unsigned char)word[i]) != !isdigit((unsigned char)word[i - 1]);
  }
  return digits >= GENERATED_DIGITS || (len >= GENERATED_LENGTH && (hexadecimal == len || changes >= 3));
}

const char *collection_name_pattern(struct arena *a, const char *name) {
  for (const char *word = name; *word != '\0';) {
    size_t len = 0, letters = 0;
    while (isalnum((unsigned char)word[len])) len++;
    while (isalpha((unsigned char)word[letters])) letters++;
    if (is_generated_word(word, len)) {
      bool is_suffix = len - letters >= GENERATED_LENGTH + 2 && letters + strspn(word + letters, "0123456789") == len;
      return arena_printf(a, "%.*s*", (int)((size_t)(word - name) + (is_suffix ? letters : 0)), name);
    }
    word += len > 0 ? len : 1;
  }
  return name;
}

// A pattern that is too wide does little harm, so any digit counts, such as that of a worker's number.
static bool database_may_be_generated(const char *name) {
  size_t consonants = 0;
  for (size_t i = 0; name[i] != '\0'; i++) {
    unsigned char c = (unsigned char)name[i];
    consonants = isalpha(c) && strchr("aeiou", tolower(c)) == NULL ? consonants + 1 : 0;
    if (isdigit(c) || consonants == UNPRONOUNCEABLE) return true;
  }
  return false;
}

const char *namespace_collection(const char *ns) {
  const char *dot = strchr(ns, '.');
  return dot != NULL ? dot + 1 : "";
}

const char **namespace_patterns(struct arena *a, const char *const *namespaces, size_t n) {
  const char **databases = arena_zalloc(a, n * sizeof *databases), **names = arena_zalloc(a, n * sizeof *names);
  for (size_t i = 0; i < n; i++) {
    databases[i] = arena_strndup(a, namespaces[i], strcspn(namespaces[i], "."));
    names[i] = namespace_collection(namespaces[i]);
  }
  const char **of_databases = family_patterns(a, databases, n), **patterns = family_patterns(a, names, n);
  for (size_t i = 0; i < n; i++) {
    const char *database = of_databases[i] != NULL || database_may_be_generated(databases[i]) ? "*" : databases[i];
    const char *name = patterns[i] != NULL ? patterns[i] : collection_name_pattern(a, names[i]);
    patterns[i] = *name != '\0' ? arena_printf(a, "%s.%s", database, name) : namespaces[i];
  }
  return patterns;
}

bool namespace_suggests_small(const char *ns) {
  static const char *const names[] = {"settings", "config",       "configs",      "configuration", "configurations",
                                      "roles",    "migrations",   "countries",    "currencies",    "languages",
                                      "features", "featureflags", "feature_flags"};
  const char *dot = strrchr(ns, '.');
  for (size_t i = 0; dot != NULL && i < sizeof names / sizeof *names; i++) {
    if (strcasecmp(dot + 1 + (dot[1] == '_'), names[i]) == 0) return true;
  }
  return false;
}

// --- roles of fields ---

static const struct {
  enum field_role role;
  const char *words;
} vocabulary[] = {
    {ROLE_OWNER, " account author client company customer merchant org organisation organization owner project shop "
                 "team tenant user workspace "},
    {ROLE_IDENTIFIER, " guid id oid uid uuid "},
    {ROLE_CATEGORY,
     " action active archived category class country currency deleted disabled enabled event flag gender "
     "kind lang language level locale locked method mode phase priority region result role severity "
     "source stage state status t type v version visibility "},
    {ROLE_TEXT, " body comment content description label message name note subject summary text title topic "},
    {ROLE_TIME, " at created date day expires hour modified month on time timestamp updated week year "},
};

struct word {
  char text[MAX_WORD + 3]; // in lower case, between two spaces
};

// Removes the last word from the first *len bytes of a name in camelCase or snake_case, and returns it.
static struct word take_last_word(const char *name, size_t *len) {
  while (*len > 0 && !isalpha((unsigned char)name[*len - 1])) --*len;
  size_t end = *len, n = 0;
  while (*len > 0 && isalpha((unsigned char)name[*len - 1])) {
    --*len;
    if (*len > 0 && isupper((unsigned char)name[*len]) && islower((unsigned char)name[*len - 1])) break;
  }
  struct word word = {" "};
  for (; *len + n < end && n < MAX_WORD; n++) word.text[n + 1] = (char)tolower((unsigned char)name[*len + n]);
  word.text[n + 1] = ' ';
  return word;
}

static enum field_role role_of_word(struct word word) {
  for (size_t i = 0; i < sizeof vocabulary / sizeof *vocabulary; i++) {
    if (strstr(vocabulary[i].words, word.text) != NULL) return vocabulary[i].role;
  }
  return ROLE_UNKNOWN;
}

enum field_role field_role_of(const char *path) {
  size_t len = strlen(path);
  enum field_role last = role_of_word(take_last_word(path, &len)), before = role_of_word(take_last_word(path, &len));
  if (last == ROLE_IDENTIFIER) {
    bool is_entity = strcasestr(path, "event") != NULL || strcasestr(path, "source") != NULL;
    return before == ROLE_OWNER || (before == ROLE_CATEGORY && !is_entity) ? before : ROLE_IDENTIFIER;
  }
  if (last == ROLE_TEXT && before == ROLE_OWNER && strcasestr(path, "name") != NULL) return ROLE_IDENTIFIER;
  return last;
}

bool role_identifies(enum field_role role) {
  return role == ROLE_OWNER || role == ROLE_IDENTIFIER;
}

bool field_is_counter(const char *path) {
  static const char counters[] =
      " attempt attempts clock count counter depth generation idx index iteration offset ordinal "
      "pos position rank retries rev revision round seq seqno sequence step ver version ";
  size_t len = strlen(path);
  struct word word = take_last_word(path, &len);
  if (strstr(" no nr num number ", word.text) != NULL) {
    word = take_last_word(path, &len);
    if (strstr(" chunk line page part row ", word.text) != NULL) return true;
  }
  return strstr(counters, word.text) != NULL;
}

bool field_is_creation_time(const char *path) {
  static const char *const names[] = {"at", "t", "ts", "time", "timestamp", "@timestamp"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (strcasecmp(path, names[i]) == 0) return true;
  }
  return field_role_of(path) == ROLE_TIME && (strcasestr(path, "creat") != NULL || strcasestr(path, "insert") != NULL);
}
