#include "deploy/cli/test/repetition.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/arguments.h"
#include "deploy/cli/text.h"

// Appends a word for a shell. A word with control characters gets the quotes $'...', so that it stays on one line.
static void add_quoted(struct arena *a, struct buf *out, const char *word) {
  static const char safe[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-+=:,./@%";
  const char *quote = *word && !word[strspn(word, safe)] ? "" : "'";
  bool escapes = strcmp(text_plain(a, word), word) != 0;
  buf_printf(out, "%s%s", escapes ? "$" : "", quote);
  for (const unsigned char *c = (const unsigned char *)word; *c; c++) {
    if (escapes && (*c < ' ' || *c > '~' || strchr("'\\", *c)))
      buf_printf(out, "\\%03o", *c);
    else
      buf_printf(out, *c == '\'' ? "'\\'%c" : "%c", *c);
  }
  buf_printf(out, "%s", quote);
}

// Returns a copy of the words in which the letter x replaces each password. Sets *hidden if there was one.
static char **without_passwords(struct arena *a, char *const *words, bool *hidden) {
  size_t n = 0;
  bool has_user = false;
  for (; words[n]; n++)
    has_user |=
        !strncmp(words[n], "-u", 2) || !strncmp(words[n], "--user", strlen("--user")) || strstr(words[n], "://");
  char **shown = arena_zalloc(a, (n + 1) * sizeof *shown);
  for (size_t i = 0; i < n; i++) shown[i] = arena_strdup(a, words[i]);
  (void)arguments_hide_passwords(a, (int)n, shown);
  for (size_t i = 0; i < n; i++) {
    // For pytest, Mocha and `go test`, the option -p has other meanings.
    if (i && !has_user && !strcmp(words[i - 1], "-p")) shown[i] = words[i];
    *hidden |= strcmp(shown[i], words[i]) != 0;
  }
  return shown;
}

// --- package managers ---

// A package manager runs a script in the folder of its package. Returns that folder, relative to the user's folder if
// it lies within, or NULL if the folders are the same.
static const char *folder_of_script(struct arena *a) {
  char folder[PATH_MAX];
  const char *users = getenv("INIT_CWD");
  if (!users || !getcwd(folder, sizeof folder) || !strcmp(folder, users)) return NULL;
  size_t len = strlen(users);
  return !strncmp(folder, users, len) && folder[len] == '/' ? arena_printf(a, ".%s", folder + len)
                                                            : arena_strdup(a, folder);
}

// Appends an assignment with the existing folders that the package manager has put at the start of PATH.
static void add_path(struct arena *a, struct buf *out) {
  const char *path = getenv("PATH"), *before = "PATH=";
  for (char *rest = arena_strdup(a, path ? path : ""), *folder; (folder = strsep(&rest, ":"));) {
    if (!strstr(folder, "/node_modules/.bin") || access(folder, X_OK) != 0) continue;
    buf_printf(out, "%s", before);
    add_quoted(a, out, folder);
    before = ":";
  }
  if (*before == ':') buf_printf(out, ":\"$PATH\" ");
}

// A package manager adds the project's test runners to PATH. It can start shardlet again only if the project has
// installed the package, because npx would otherwise download it. `manager` is its user agent, or NULL.
static void add_program(struct arena *a, struct buf *out, const char *manager) {
  const char *program = program_invocation_name;
  if (manager && strstr(program, "/node_modules/shardlet/npm/dist/bin/") && !strstr(program, "/_npx/") &&
      !strstr(program, "/dlx")) {
    bool is_pnpm = !strncmp(manager, "pnpm/", strlen("pnpm/")),
         has_no_bin_folder = strstr(program, "/.yarn/unplugged/") != NULL;
    buf_printf(out, "%s shardlet", is_pnpm ? "pnpm exec" : has_no_bin_folder ? "yarn run -B" : "npx");
    return;
  }
  if (manager) add_path(a, out);
  add_quoted(a, out, program);
}

// --- the command ---

const char *repetition_text(const struct command_line *line) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  struct arena *a = line->arena;
  const struct setting *seed = command_line_next(line, "seed", NULL);
  bool hidden = false, needs_seed = seed && seed->source != FROM_COMMAND_LINE;
  const char *manager = getenv("npm_config_user_agent"), *folder = manager ? folder_of_script(a) : NULL;
  if (folder) {
    buf_printf(&out, "(cd ");
    add_quoted(a, &out, folder);
    buf_printf(&out, " && ");
  }
  for (const struct option_variable *v = option_variables; v->option; v++) {
    char *value[] = {getenv(v->variable), NULL};
    if (!*value) continue;
    buf_printf(&out, "%s=", v->variable);
    add_quoted(a, &out, *without_passwords(a, value, &hidden));
    buf_add_byte(&out, ' ');
  }
  add_program(a, &out, manager);
  for (char **word = without_passwords(a, line->arguments, &hidden); *word; word++) {
    if (needs_seed && !strcmp(*word, "--")) {
      buf_printf(&out, " --seed %ld", options_int(line->options, "seed", 0));
      needs_seed = false;
    }
    buf_add_byte(&out, ' ');
    add_quoted(a, &out, *word);
  }
  if (folder) buf_add_byte(&out, ')');
  return arena_printf(a, "To repeat the run%s:\n  %s\n", hidden ? ", replace the hidden passwords in this command" : "",
                      buf_str(&out));
}
