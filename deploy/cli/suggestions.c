#include "deploy/cli/suggestions.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_WORD = 32 };

// --- commands ---

// The names are those of Docker, systemd and the shell, separated by spaces.
static const struct {
  const char *names, *advice;
} equivalents[] = {
    {"start run", "Use 'shardlet up' to start a cluster, or 'shardlet revive TARGET' to start a killed daemon."},
    {"stop shutdown", "Use 'shardlet down' to stop the cluster, or 'shardlet kill --clean TARGET' to stop a daemon."},
    {"resume unpause cont", "Use 'shardlet continue' to resume paused daemons."},
    {"suspend freeze", "Use 'shardlet pause TARGET' to freeze a daemon."},
    {"version -v", "Use 'shardlet --version' to print the version."},
    {"ps ls list", "Use 'shardlet status' to list the daemons."},
};

// Counts the insertions, deletions, replacements and swaps of neighbours that turn one word into the other.
static size_t edit_distance(const char *x, const char *y) {
  size_t nx = strlen(x), ny = strlen(y), d[MAX_WORD + 1][MAX_WORD + 1];
  if (nx > MAX_WORD || ny > MAX_WORD) return MAX_WORD;
  for (size_t i = 0; i <= nx; i++) {
    for (size_t k = 0; k <= ny; k++) {
      d[i][k] = i + k;
      if (!i || !k) continue;
      d[i][k] = BSON_MIN(d[i - 1][k - 1] + (x[i - 1] != y[k - 1]), BSON_MIN(d[i - 1][k], d[i][k - 1]) + 1);
      if (i > 1 && k > 1 && x[i - 1] == y[k - 2] && x[i - 2] == y[k - 1])
        d[i][k] = BSON_MIN(d[i][k], d[i - 2][k - 2] + 1);
    }
  }
  return d[nx][ny];
}

// Returns NULL if no command is close. The beginning of a command counts as one mistake.
static const char *nearest_command(const char *word, const char *const *commands) {
  size_t len = strlen(word), limit = len < 2 ? 0 : len < 6 ? 1 : 2;
  const char *nearest = NULL;
  for (; *commands; commands++) {
    size_t distance = edit_distance(word, *commands);
    if (distance > 1 && len > 2 && !strncmp(word, *commands, len)) distance = 1;
    if (distance > limit || (nearest && distance == limit)) continue;
    nearest = *commands;
    limit = distance;
  }
  return nearest;
}

const char *suggest_command(struct arena *a, const char *word, const char *const *commands) {
  char *lower = arena_strdup(a, word);
  for (char *at = lower; *at; at++) *at = (char)tolower((unsigned char)*at);
  for (size_t i = 0; i < sizeof equivalents / sizeof *equivalents; i++)
    if (strstr(arena_printf(a, " %s ", equivalents[i].names), arena_printf(a, " %s ", lower)))
      return equivalents[i].advice;
  const char *nearest = nearest_command(lower + strspn(lower, "-"), commands);
  if (nearest) return arena_printf(a, "Did you mean 'shardlet %s'?", nearest);
  return *word == '-' ? "Options follow the command. Use 'shardlet help' to list the commands."
                      : "Use 'shardlet help' to list the commands.";
}

// --- signals ---

static const struct signal_command {
  int number;
  const char *name, *command;
} signal_commands[] = {
    {SIGKILL, "KILL", "kill"},
    {SIGTERM, "TERM", "kill --clean"},
    {SIGSTOP, "STOP", "pause"},
    {SIGCONT, "CONT", "continue"},
};

static const struct signal_command *find_signal(const char *text) {
  char *end;
  long number = strtol(text, &end, 10);
  if (!strncasecmp(text, "SIG", 3)) text += 3;
  for (size_t i = 0; i < sizeof signal_commands / sizeof *signal_commands; i++)
    if (!strcasecmp(text, signal_commands[i].name) || (!*end && number == signal_commands[i].number))
      return &signal_commands[i];
  return NULL;
}

const char *suggest_for_signal(struct arena *a, char *const *arguments) {
  const struct signal_command *signal = NULL;
  const char *target = "TARGET";
  bool names_signal = false, is_value = false;
  for (; *arguments; arguments++) {
    const char *word = *arguments, *name = word + strspn(word, "-");
    bool is_signal_option = !strcmp(word, "-s") || !strcmp(word, "--signal");
    if (is_signal_option && arguments[1]) name = *++arguments;
    if (!strncmp(word, "--signal=", strlen("--signal="))) name = word + strlen("--signal=");
    if (*word != '-') {
      if (!is_value && !strpbrk(word, "=@")) target = word; // Another word may contain a password.
    } else if (is_signal_option || find_signal(name) || isdigit((unsigned char)*name) ||
               (word[1] != '-' && isupper((unsigned char)*name))) {
      names_signal = true;
      signal = find_signal(name);
    }
    is_value = !is_signal_option && !strncmp(word, "--", 2) && !strchr(word, '=') && !find_signal(name) &&
               strcmp(word, "--clean") != 0 && strcmp(word, "--json") != 0;
  }
  if (!names_signal) return NULL;
  if (!signal)
    return "Use 'kill' for SIGKILL, 'kill --clean' for SIGTERM, 'pause' for SIGSTOP or 'continue' for SIGCONT.";
  return arena_printf(a, "To send SIG%s, use 'shardlet %s %s'.", signal->name, signal->command, target);
}
